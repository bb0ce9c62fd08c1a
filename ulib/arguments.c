// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the options of a handle and the arguments of a request, for both kinds of handle
 */
#include "arguments.h"
#include "clock.h"
#include "failure.h"

#define FLAGS	(DMRING_ATTACH_FLAGS | DMRING_EVENTS | DMRING_WEIGH | DMRING_BATCH | \
		 DMRING_UNRESERVED | DMRING_CONFIRMS | DMRING_LOSSY | DMRING_NO_LAG_LIMIT | \
		 DMRING_FOREIGN_NAMES)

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

int dmring_check_large(const struct dmring *r, size_t len)
{
	if (!is_connection(r))
		return dmring_fail(-EMSGSIZE,
				   "the request or reply is too large (at most %u bytes); dmring_connect() allows 1 MiB",
				   DMRING_DIRECT_MAX);
	if (len > DMRING_MSG_MAX)
		return dmring_fail(-EMSGSIZE,
				   "the request or reply is too large (at most %u bytes)",
				   DMRING_MSG_MAX);
	return 0;
}

int dmring_check_request(struct dmring *r, const char *service, size_t len, __u64 cookie,
			 unsigned int flags)
{
	int ret = dmring_check_payload(r, len);

	if (!ret)
		ret = dmring_check_service(service);
	if (ret)
		return ret;
	flags &= ~DMRING_REQUEST_RETURN;
	if (flags & ~DMRING_REQUEST_FLAGS)
		return dmring_fail(-EINVAL, "unknown flags %#x", flags & ~DMRING_REQUEST_FLAGS);
	if (flags & DMRING_REQUEST_EACH && !(flags & DMRING_REQUEST_ONE_WAY))
		return dmring_fail(-EINVAL, "DMRING_REQUEST_EACH requires DMRING_REQUEST_ONE_WAY");
	if (cookie & SYNC_COOKIE)
		return dmring_fail(-EINVAL, "the cookie's top bit is reserved for dmring_call()");
	return 0;
}

void dmring_init_request(struct dmring_in_request *q, const char *service, __u64 cookie,
			 unsigned int flags, int timeout_ms)
{
	memset(q, 0, sizeof(*q));
	q->cookie = cookie;
	q->deadline = timeout_ms < 0 ? 0 : now_ns() + timeout_ms * 1000000ULL;
	q->flags = flags;
	dmring_put_service(q->service, service);
}

int dmring_name_in_full(int err, const char *service)
{
	size_t len = service ? strlen(service) : 0;
	char name[DMRING_NAME_SIZE], why[WHY_SIZE], *at;

	if (len < DMRING_NAME_SIZE)
		return err;

	dmring_abbreviate(name, service, len);
	at = strstr(strcpy(why, dmring_why()), name);
	if (!at || strlen(why) - strlen(name) + len >= sizeof(why))
		return err;

	*at = '\0';
	return dmring_fail(err, "%s%s%s", why, service, at + strlen(name));
}

void dmring_response_fail(struct dmring_response *a, const struct dmring_msg *m)
{
	dmring_failure_summary(a->why, sizeof(a->why), m->data, m->len);
	if (a->failure && !(m->flags & DMRING_REPLY_RING))
		dmring_failure_parse(a->failure, m->error, m->data, m->len);
}

int dmring_call_error(const char *service, const struct dmring_response *a)
{
	if (a->flags & DMRING_REPLY_RING)
		return dmring_fail(a->error, "request to service \"%s\" failed: %s%s", service,
				   dmring_end_str(a->error),
				   a->flags & DMRING_REPLY_UNKNOWN ?
				   "; the outcome is unknown" : "");
	return dmring_fail(a->error, "service \"%s\" refused the request: %s", service,
			   a->why[0] ? a->why : dmring_strerror(a->error));
}
