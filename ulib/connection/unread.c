// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the requests that a withdrawn service has left behind
 *
 * They are in the member, in the inbox or with the program, or they are own calls.
 */
#include "entry.h"
#include "inbox.h"
#include "results.h"
#include "settings.h"

static bool is_request_to(const struct connection *c, const struct item *item, __u32 number)
{
	if (!item || item->m.type != DMRING_REC_REQUEST)
		return false;
	if (item->is_claimed || item == c->loopback.request)
		return item->m.service == number;
	return dmring_conn_service_number(c, item->m.service) == number;
}

static bool is_in_list(const struct connection *c, struct cds_list_head *items, __u32 number)
{
	struct item *item;

	cds_list_for_each_entry(item, items, node) {
		if (is_request_to(c, item, number))
			return true;
	}
	return false;
}

static bool is_copied(struct connection *c, __u32 number)
{
	return is_in_list(c, &c->held, number) || is_in_list(c, &c->inbox.items, number) ||
	       is_in_list(c, &c->inbox.parked, number) ||
	       is_request_to(c, c->inbox.partial, number);
}

static bool is_called(struct connection *c, __u32 number)
{
	struct own_call *call;

	cds_list_for_each_entry(call, &c->queue.all, queued.node) {
		if (call->loop && call->service == number)
			return true;
	}
	return false;
}

/* While changes are deferred, the member may still offer the service. */
static bool is_in_member(struct connection *c, __u32 number)
{
	if (!c->member)
		return false;
	return c->settings.is_deferring ||
	       c->ops->has_request(c->member, dmring_conn_service_handle(c, number));
}

int dmring_has_request(struct dmring *r, __u32 number)
{
	struct connection *c;

	if (dmring_check_handle(r) || !is_connection(r))
		return 0;

	c = lock_connection(r);
	return unlock_with(c, is_copied(c, number) || is_called(c, number) ||
			      is_in_member(c, number));
}
