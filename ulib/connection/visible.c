// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: whether a connection has read all confirmed messages, and whether all hosts know its
 * services, although its member can change
 */
#include "../kernel/cursor.h"
#include "backlog.h"
#include "entry.h"
#include "state.h"
#include "visible.h"

/* A new member misses messages until it is restored, and only then does the inbox get the gap. */
static int caught_up(struct connection *c, const void *topic, size_t len, __u64 *mark)
{
	int ret = is_ready(c) ? c->ops->caught_up(c->member, topic, len, mark) : -ENOTCONN;

	if (!ret && (has_backlog(c) || !cds_list_empty(&c->inbox.items)))
		return -EAGAIN;
	if (ret != -ENOTCONN)
		return ret;

	check_member(c);
	if (has_ended(c))
		return dmring_fail(-ENOTCONN, "%s", c->why);
	return dmring_fail(-ENOLINK, "messages may be missing: %s",
			   c->member ? "the subscriptions are not restored yet" : c->why);
}

int dmring_connection_caught_up(struct dmring *r, const void *topic, size_t len, __u64 *mark)
{
	struct connection *c = lock_connection(r);

	return unlock_with(c, caught_up(c, topic, len, mark));
}

void dmring_connection_skip(struct dmring *r)
{
	struct connection *c = lock_connection(r);

	if (c->kernel && is_ready(c)) {
		dmring_conn_skip_backlog(c);
		dmring_stream_skip(c->kernel);
	}
	pthread_mutex_unlock(&c->lock);
}

/* Only the member that has sent a message knows which hosts were excluded at its confirmation. */
static int excluded_until(struct connection *c, __u64 first, __u64 *until)
{
	if (!c->member || first <= tally_of(c)->base)
		return dmring_fail(-ECONNRESET,
				   "subscribers may have missed messages: the connection was lost; send them again");

	*until = c->ops->excluded_until(c->member);
	return 0;
}

int dmring_connection_excluded_until(struct dmring *r, __u64 first, __u64 *until)
{
	struct connection *c = lock_connection(r);

	return unlock_with(c, excluded_until(c, first, until));
}

int dmring_connection_offers_known(struct dmring *r, __u64 *mark)
{
	struct connection *c = lock_connection(r);
	int ret = -ENOTCONN;

	if (c->member && !c->settings.is_deferring)
		ret = c->ops->offers_known(c->member, mark);
	if (ret == -ENOTCONN && !has_ended(c))
		ret = dmring_fail(-ENOLINK, "the services are offered when the ring is available");
	else if (ret == -ENOTCONN)
		ret = dmring_fail(ret, "%s", c->why);
	return unlock_with(c, ret);
}
