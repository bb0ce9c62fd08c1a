// SPDX-License-Identifier: GPL-2.0-only
/*
 * A library for LD_PRELOAD. While the file $REJECTED_FILL exists, each fill step names an invalid
 * sequencer, so that the kernel rejects it.
 */
#include <dlfcn.h>
#include <stdlib.h>
#include <unistd.h>

#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>
#include <linux/genetlink.h>

#define UNKNOWN_NODE	99

void mnl_attr_put_u32(struct nlmsghdr *nlh, uint16_t type, uint32_t value)
{
	typeof(mnl_attr_put_u32) *put = dlsym(RTLD_NEXT, __func__);
	const struct genlmsghdr *header = (struct genlmsghdr *)(nlh + 1);

	if (header->cmd == DMRING_CMD_VIEW_FILL && type == DMRING_A_VIEW_SEQUENCER &&
	    !access(getenv("REJECTED_FILL"), F_OK))
		value = UNKNOWN_NODE;
	put(nlh, type, value);
}
