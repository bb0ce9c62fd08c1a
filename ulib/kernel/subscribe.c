// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: subscriptions on a kernel ring
 *
 * Threads: any thread may subscribe. The areas are mapped before the first subscription, so the
 * receive side finds them when it sees a message.
 */
#include <errno.h>
#include <string.h>

#include "stream.h"

static int ioctl_subscribe(struct dmring_member *k, const void *topic, size_t len, __u32 flags)
{
	struct dmring_ioc_subscribe s = { .flags = flags, .len = len };

	if (len)
		memcpy(s.topic, topic, len);
	if (dmring_slot_ioctl(&k->s, DMRING_IOC_SUBSCRIBE, &s))
		return dmring_ioctl_error(k, s.why);
	return 0;
}

int dmring_member_subscribe(struct dmring *r, const void *topic, size_t len, unsigned int flags)
{
	struct dmring_member *k = dmring_member(r);
	int ret = 0;

	if (!load_acquire(&k->s.wanted))
		ret = ioctl_subscribe(k, NULL, 0, DMRING_SUBSCRIBE_PREPARE) ?:
		      dmring_slot_map_topics(&k->s);
	return ret ?: ioctl_subscribe(k, topic, len, flags);
}
