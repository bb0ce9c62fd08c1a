// SPDX-License-Identifier: GPL-2.0-or-later
/* Rings whose listener is bound to an address that this host has lost */
#include "common/proto/functions.h"
#include "registry.h"

static bool is_usable(const struct ifaddr_list *local, const struct addr *at)
{
	return addr_is_any(at) || addr_is_loopback(at) || ifaddr_has(local, at);
}

bool relocate_is_needed(struct kernel *kernel, const struct conf_ring *conf)
{
	struct ifaddr_list local = { NULL };
	struct kernel_ring has;
	bool needed;

	if (!conf_has_ports(conf) || conf->like || conf_has_tunnel(conf))
		return false;
	if (kernel_ring_get(kernel, conf->name, &has))
		return false;
	if (!has.at.len || tunnel_is_of(conf->name, has.dev))
		return false;

	ifaddr_read(&local);
	needed = local.list && !is_usable(&local, &has.at) && is_usable(&local, &conf->self.at);
	ifaddr_free(&local);
	return needed;
}

static void delete_ring(struct provision *p, const char *name)
{
	int err = provision_delete(p, name);

	if (err && err != -ENOENT)
		log_ring(name, "cannot delete the ring: %s", kernel_error(p->kernel, err));
}

void relocate_delete(struct provision *p, const struct conf_ring *conf)
{
	char at[ADDR_TEXT_SIZE], control[DMRING_NAME_SIZE];
	const struct conf_ring *other;

	log_ring(conf->name, "this host has lost the ring's address; recreating the ring at %s",
		 addr_text(&conf->self.at, at));

	for (other = p->file->first; other; other = other->next)
		if (other->base == conf)
			delete_ring(p, other->name);
	if (conf->functions)
		delete_ring(p, control_name(conf->name, control));
	delete_ring(p, conf->name);
}
