// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: changing subscriptions
 */
#include "api.h"

static int check_change(struct dmring *r, const void *topic, size_t len, unsigned int flags)
{
	int ret = check_topic(r, topic, len, flags & DMRING_PREFIX);

	if (ret)
		return ret;
	if (flags & ~DMRING_PREFIX)
		return dmring_fail(-EINVAL, "unknown flags %#x", flags & ~DMRING_PREFIX);
	if (r->flags & DMRING_SEND_ONLY)
		return dmring_fail(-EOPNOTSUPP, "a send-only member cannot subscribe");
	return 0;
}

static int change(struct dmring *r, const void *topic, size_t len, unsigned int flags)
{
	return is_connection(r) ? dmring_connection_subscribe(r, topic, len, flags) :
				  r->ops->subscribe(r, topic, len, flags);
}

int dmring_subscribe(struct dmring *r, const void *topic, size_t len, unsigned int flags)
{
	return check_change(r, topic, len, flags) ?: change(r, topic, len, flags);
}

int dmring_unsubscribe(struct dmring *r, const void *topic, size_t len, unsigned int flags)
{
	return check_change(r, topic, len, flags) ?:
	       change(r, topic, len, flags | DMRING_SUBSCRIBE_END);
}

static int start_change(struct dmring *r, const void *topic, size_t len, unsigned int flags,
			__u64 cookie)
{
	if (!is_connection(r))
		return dmring_fail(-EOPNOTSUPP,
				   "subscribing without blocking needs a handle of dmring_connect()");
	return dmring_connection_subscribe_start(r, topic, len, flags, cookie);
}

int dmring_subscribe_start(struct dmring *r, const void *topic, size_t len, unsigned int flags,
			   __u64 cookie)
{
	return check_change(r, topic, len, flags) ?: start_change(r, topic, len, flags, cookie);
}

int dmring_unsubscribe_start(struct dmring *r, const void *topic, size_t len, unsigned int flags,
			     __u64 cookie)
{
	return check_change(r, topic, len, flags) ?:
	       start_change(r, topic, len, flags | DMRING_SUBSCRIBE_END, cookie);
}
