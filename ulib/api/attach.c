// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: attaching to a ring and detaching from it
 */
#include <stdio.h>

#include "../announce.h"
#include "api.h"

/* Offer all services, or detach again. Detaching can itself fail with -ENOMEM. */
static int offer_all(struct dmring **r, const char *const *services)
{
	char why[DMRING_WHY_SIZE];
	int ret = 0, err;

	for (; !ret && services && *services; services++)
		ret = dmring_offer_start(*r, *services, NULL);
	if (!ret && services)
		dmring_finish_offers(*r, (*r)->ops->offers_known, 0);
	if (!ret)
		return 0;

	snprintf(why, sizeof(why), "%s", dmring_why());
	err = (*r)->ops->free(*r, false);
	if (err)
		return err;
	*r = NULL;
	return dmring_fail(ret, "%s", why);
}

int dmring_attach(struct dmring **r, const char *name,
		  const struct dmring_opts *opts)
{
	struct dmring_opts o;
	int ret;

	if (!r)
		return dmring_fail(-EINVAL, "the pointer for the new handle is NULL");
	*r = NULL;

	ret = dmring_read_opts(&o, opts, name, 0);
	if (ret)
		return ret;
	if (o.max_requests)
		return dmring_fail(-E2BIG, "opts.max_requests needs dmring_connect()");
	if (o.backlog)
		return dmring_fail(-E2BIG, "opts.backlog needs dmring_connect()");

	return attach_member(r, name, &o) ?: offer_all(r, o.services);
}

static int free_member(struct dmring *r, bool forked)
{
	struct dmring_call_queue *retry_queue = r->retry_queue;
	int ret = r->ops->free(r, forked);

	if (!ret)
		dmring_retry_free(retry_queue);
	return ret;
}

/* The dispatch thread does the work of a drain, so it stops only afterwards. */
static int finish_work(struct dmring *r, __u64 *drain_until)
{
	if (is_connection(r) && !dmring_in_dispatch(r))
		*drain_until = dmring_connection_finish_drain(r);
	return r->dispatch ? dmring_dispatch_stop(r) : 0;
}

int dmring_detach(struct dmring *r)
{
	__u64 drain_until = 0;
	bool forked;
	int ret;

	why_clear();
	if (!r)
		return dmring_fail(-EINVAL, "invalid argument: the handle is NULL");

	forked = dmring_forked(r->generation);
	ret = forked ? 0 : finish_work(r, &drain_until);
	if (ret)
		return ret;
	if (!is_connection(r))
		return free_member(r, forked);

	return dmring_connection_close(r, drain_until ?: deadline_in(DMRING_LINGER_MS));
}
