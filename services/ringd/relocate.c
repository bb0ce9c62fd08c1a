// SPDX-License-Identifier: GPL-2.0-or-later
/* Rings whose listener the other hosts cannot reach */
#include "common/proto/functions.h"
#include "core/coordinator.h"
#include "registry.h"

static bool is_usable(const struct ifaddr_list *local, const struct addr *at)
{
	return addr_is_any(at) || addr_is_loopback(at) || ifaddr_has(local, at);
}

static bool has_lost_address(const struct addr *has, const struct addr *wanted)
{
	struct ifaddr_list local = { NULL };
	bool lost;

	ifaddr_read(&local);
	lost = local.list && !is_usable(&local, has) && is_usable(&local, wanted);
	ifaddr_free(&local);
	return lost;
}

static bool is_wildcard(const struct addr *at, sa_family_t family)
{
	return at->len && at->any.sa_family == family && addr_is_any(at);
}

/* [::] accepts IPv4 too. */
static bool is_wider(const struct addr *a, const struct addr *b)
{
	return is_wildcard(a, AF_INET6) && is_wildcard(b, AF_INET) && addr_port(a) == addr_port(b);
}

/* Returns false unless the ring exists, and has its own listener outside a tunnel. */
static bool get_listener(struct kernel *kernel, const struct conf_ring *conf, struct addr *at)
{
	struct kernel_ring has;

	if (!conf_has_ports(conf) || conf_has_tunnel(conf))
		return false;
	if (kernel_ring_get(kernel, conf->name, &has))
		return false;

	*at = has.at;
	return has.at.len && !tunnel_is_of(conf->name, has.dev);
}

static bool has_never_run(struct kernel *kernel, const char *name)
{
	struct kernel_view view;

	return !kernel_view_get(kernel, name, &view) && view.fresh;
}

bool relocate_is_needed(struct kernel *kernel, const struct conf_ring *conf)
{
	struct addr has;

	if (!get_listener(kernel, conf, &has))
		return false;

	/* A peer's name has resolved to IPv6 only after the ring was created. */
	if (is_wider(&conf->self.at, &has))
		return has_never_run(kernel, conf->name);

	return has_lost_address(&has, &conf->self.at);
}

void relocate_keep_ipv6(struct kernel *kernel, struct conf_ring *conf)
{
	struct addr has;

	if (get_listener(kernel, conf, &has) && is_wider(&has, &conf->self.at))
		conf->self.at = has;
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

	log_ring(conf->name,
		 "other hosts cannot reach the ring's listener; recreating the ring at %s",
		 addr_text(&conf->self.at, at));

	for (other = p->file->first; other; other = other->next)
		if (other->base == conf)
			delete_ring(p, other->name);
	if (conf->functions)
		delete_ring(p, control_name(conf->name, control));
	delete_ring(p, conf->name);
}
