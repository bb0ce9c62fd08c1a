// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: attaching to a ring and detaching from it
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "../internal.h"

#define FLAGS	(DMRING_ATTACH_FLAGS | DMRING_EVENTS | DMRING_WEIGH | DMRING_BATCH | \
		 DMRING_UNRESERVED | DMRING_CONFIRMS | DMRING_LOSSY | DMRING_NO_LAG_LIMIT)

/* A caller built against a newer header must leave the unknown fields zero. */
static int copy_opts(struct dmring_opts *to, const struct dmring_opts *from)
{
	const __u8 *bytes = (const __u8 *)from;
	size_t i;

	memset(to, 0, sizeof(*to));
	if (!from)
		return 0;
	if (from->size < offsetof(struct dmring_opts, in_size))
		return dmring_fail(-EINVAL, "opts.size is too small; set it to sizeof(opts)");
	for (i = sizeof(*to); i < from->size; i++) {
		if (bytes[i])
			return dmring_fail(-E2BIG, "opts has unknown fields; update libdmring");
	}
	memcpy(to, from, from->size < sizeof(*to) ? from->size : sizeof(*to));
	return 0;
}

static int check_opts(const struct dmring_opts *o, const char *name, __u32 known)
{
	if (!name || !name[0])
		return dmring_fail(-EINVAL, "the ring name is empty");
	if (o->flags & ~known)
		return dmring_fail(-EINVAL, "unknown flags %#x", o->flags & ~known);
	if (o->flags & DMRING_SEND_ONLY && o->flags & (DMRING_NO_ECHO | DMRING_OWN))
		return dmring_fail(-EINVAL,
				   "DMRING_SEND_ONLY cannot be combined with DMRING_NO_ECHO or DMRING_OWN: a send-only member does not receive its own messages");
	if (o->scope > DMRING_PROCESS)
		return dmring_fail(-EINVAL, "unknown scope %u; use DMRING_KERNEL or DMRING_PROCESS",
				   o->scope);
	if (o->reserved)
		return dmring_fail(-EINVAL, "opts.reserved must be zero");
	return 0;
}

int dmring_read_opts(struct dmring_opts *to, const struct dmring_opts *from, const char *name,
		     __u32 more_flags)
{
	why_clear();
	return copy_opts(to, from) ?: check_opts(to, name, FLAGS | more_flags);
}

int dmring_attach_bare(struct dmring **r, const char *name, const struct dmring_opts *o)
{
	__u64 generation = dmring_fork_generation();
	int ret;

	if (!generation)
		return dmring_fail(-ENOMEM, "cannot attach: out of memory");

	if (o->scope == DMRING_PROCESS)
		ret = dmring_process_attach(r, name, o);
	else
		ret = dmring_kernel_attach(r, name, o);
	if (!ret)
		(*r)->generation = generation;
	return ret;
}

/* Offer all services, or detach again. Detaching can itself fail with -ENOMEM. */
static int offer_all(struct dmring **r, const char *const *services)
{
	char why[DMRING_WHY_SIZE];
	int ret = 0, err;

	for (; !ret && services && *services; services++)
		ret = dmring_offer(*r, *services, NULL);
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

	ret = dmring_attach_bare(r, name, &o);
	if (ret)
		return ret;
	if (o.scope != DMRING_PROCESS)
		dmring_adapt_to_host(*r);
	return offer_all(r, o.services);
}

int dmring_detach(struct dmring *r)
{
	struct dmring_call_queue *retry_queue;
	bool forked;
	int ret;

	why_clear();
	if (!r)
		return dmring_fail(-EINVAL, "invalid argument: the handle is NULL");
	forked = dmring_forked(r->generation);
	if (!forked && r->ops->finish && !dmring_in_dispatch(r))
		r->ops->finish(r);
	if (!forked && r->dispatch) {
		ret = dmring_dispatch_stop(r);
		if (ret)
			return ret;
	}
	retry_queue = r->retry_queue;
	ret = r->ops->free(r, forked);
	if (!ret)
		dmring_retry_free(retry_queue);
	return ret;
}
