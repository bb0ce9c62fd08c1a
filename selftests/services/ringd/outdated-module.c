// SPDX-License-Identifier: GPL-2.0-only
/* A library for LD_PRELOAD. It hides a command that release 1.4 has added to the module. */
#include <dlfcn.h>

#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>
#include <linux/genetlink.h>

#define UNKNOWN_COMMAND	255

/* Every request passes here, also one to dmring-host. */
void mnl_attr_nest_end(struct nlmsghdr *nlh, struct nlattr *start)
{
	typeof(mnl_attr_nest_end) *nest_end = dlsym(RTLD_NEXT, __func__);
	struct genlmsghdr *header = (struct genlmsghdr *)(nlh + 1);

	if (header->cmd == DMRING_CMD_SERVICE_STATS_GET)
		header->cmd = UNKNOWN_COMMAND;
	nest_end(nlh, start);
}
