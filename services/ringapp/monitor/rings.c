// SPDX-License-Identifier: GPL-2.0-or-later
/* What the monitor, ringapp's privileged helper, does on the rings of ringapp's command line */
#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <unistd.h>

#include <dmring.h>
#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/netlink/attr.h"
#include "common/netlink/genl.h"
#include "options/options.h"
#include "internal.h"

/* The monitor's copies of descriptors, as struct pollfd */
static GArray *held;

/* Closes the copies that are not attached. They would keep the module from being unloaded. */
static void prune(void)
{
	struct pollfd *all = (struct pollfd *)held->data;
	unsigned int i = held->len;

	if (poll(all, held->len, 0) <= 0)
		return;
	while (i--) {
		if (!(all[i].revents & POLLHUP))
			continue;
		close(all[i].fd);
		g_array_remove_index_fast(held, i);
	}
}

/*
 * Attaches @fd in the monitor's own name, so the member shows the monitor's PID. The member would
 * leave if the monitor closed the descriptor, so the monitor keeps a copy.
 */
static int attach_as_monitor(int fd, struct dmring_ioc_attach *args)
{
	struct pollfd copy = { .fd = fcntl(fd, F_DUPFD_CLOEXEC, 0) };

	if (copy.fd < 0)
		return -errno;
	held = held ?: g_array_new(false, false, sizeof(copy));
	g_array_append_val(held, copy);
	return dmring_delegate_attach(fd, args, false);
}

int rings_attach(int fd, struct dmring_ioc_attach *args)
{
	int err = ringapp_opts_serves(args->name) ? dmring_delegate_attach(fd, args, true) : -EBADF;

	if (err == -EBADF)
		return -EPERM;
	/* The monitor may lack CAP_NET_ADMIN. */
	if (err == -EPERM)
		err = attach_as_monitor(fd, args);

	/* ringapp keeps retrying while its ring is gone, so no timer is needed. */
	if (held)
		prune();
	return err;
}

static void restart_dump(void *objects)
{
	g_string_truncate(objects, 0);
}

static void add_if_served(const struct nlattr *nest, void *objects)
{
	const char *ring = attr_find_str(nest, REQUEST_ATTR_RING);

	if (ring && ringapp_opts_serves(ring))
		g_string_append_len(objects, (const char *)nest, MNL_ALIGN(nest->nla_len));
}

static int to_file(const GString *data)
{
	int fd = memfd_create("dump", MFD_CLOEXEC);

	if (fd < 0)
		return -errno;
	if (write(fd, data->str, data->len) == (ssize_t)data->len)
		return fd;
	close(fd);
	return -ENOSPC;
}

int rings_dump(int cmd, const char *name)
{
	static const __u16 object_of[] = {
		[DMRING_CMD_RING_GET] = DMRING_A_RING,
		[DMRING_CMD_PEER_GET] = DMRING_A_PEER,
		[DMRING_CMD_MEMBER_GET] = DMRING_A_MEMBER,
		[DMRING_CMD_VIEW_GET] = DMRING_A_VIEW,
		[DMRING_CMD_SERVICE_GET] = DMRING_A_SERVICE,
		[DMRING_CMD_SERVICE_STATS_GET] = DMRING_A_SERVICE,
		[DMRING_CMD_STATUS_GET] = DMRING_A_STATUS,
	};
	g_autoptr(GString) objects = g_string_new(NULL);
	char buf[NL_REQUEST_SIZE];

	if ((unsigned int)cmd >= G_N_ELEMENTS(object_of) || !object_of[cmd] ||
	    (*name && !ringapp_opts_serves(name)))
		return -EPERM;
	request_get(buf, cmd, NLM_F_DUMP, object_of[cmd], *name ? name : NULL);
	return nl_dump((void *)buf, add_if_served, restart_dump, objects) ? -EIO : to_file(objects);
}
