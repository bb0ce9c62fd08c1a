// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: offering services, and replying to their requests
 */
#include "../announce.h"
#include "../failure.h"
#include "api.h"

static int offer(struct dmring *r, const char *service, bool end, __u32 *handle)
{
	char name[DMRING_NAME_SIZE];
	int ret = dmring_check_calls(r) ?: dmring_service_name(service, name);

	if (ret)
		return ret;

	ret = is_connection(r) ? dmring_connection_offer(r, name, end, handle) :
				 r->ops->offer(r, name, end, handle);
	return ret ? dmring_name_in_full(ret, service) : 0;
}

int dmring_offer_start(struct dmring *r, const char *service, __u32 *handle)
{
	__u32 unused;

	return offer(r, service, false, handle ? handle : &unused);
}

static int offers_known(struct dmring *r, __u64 *mark)
{
	return is_connection(r) ? dmring_connection_offers_known(r, mark) :
				  r->ops->offers_known(r, mark);
}

int dmring_offer_wait(struct dmring *r, int timeout_ms)
{
	return dmring_api_enter(r) ?: dmring_await_offers(r, offers_known, deadline_in(timeout_ms));
}

int dmring_offer(struct dmring *r, const char *service, __u32 *handle)
{
	int ret = dmring_offer_start(r, service, handle);

	if (!ret)
		dmring_finish_offers(r, offers_known, 0);
	return ret;
}

int dmring_withdraw(struct dmring *r, const char *service)
{
	__u32 unused;

	return offer(r, service, true, &unused);
}

/* A server need not know whether its client wants a reply. */
static __attribute((cold)) int reply_to_nobody(struct dmring *r, int error)
{
	if (!is_connection(r))
		return dmring_fail(-EINVAL, "cannot reply to a one-way request (capability 0)");

	if (error)
		dmring_connection_fail_job(r, error);
	return 0;
}

static int send_reply(struct dmring *r, __u64 cap, int error, __u32 flags, const void *data,
		      size_t len)
{
	struct dmring_in_reply p = {
		.cap = cap,
		.error = error,
		.flags = flags,
	};
	int ret = dmring_check_payload(r, len);

	if (ret)
		return ret;
	if (!cap)
		return reply_to_nobody(r, error);
	if (is_connection(r))
		return check_unreserved(r) ?: dmring_connection_reply(r, &p, data, len);

	ret = begin_send(r);
	if (ret)
		return ret;

	ret = r->ops->reply(r, &p, data, len);
	end_send(r);
	return ret ?: submit_for_member(r);
}

int dmring_reply(struct dmring *r, __u64 cap, const void *data, size_t len)
{
	return send_reply(r, cap, 0, 0, data, len);
}

struct blocked_reply {
	struct resend resend;
	__u64 cap;
	__u32 flags;
	const void *data;
};

static int try_reply(struct dmring *r, const struct resend *s)
{
	const struct blocked_reply *p = container_of(s, struct blocked_reply, resend);

	return send_reply(r, p->cap, 0, p->flags, p->data, s->len);
}

static inline int reply_or_wait(struct dmring *r, __u64 cap, __u32 flags, const void *data,
				size_t len, int timeout_ms)
{
	int ret = send_reply(r, cap, 0, flags, data, len);
	struct blocked_reply p;

	if (ret != -EAGAIN)
		return ret;

	p = (struct blocked_reply){ { try_reply, len, deadline_in(timeout_ms) }, cap, flags, data };
	return dmring_resend(r, &p.resend);
}

int dmring_reply_wait(struct dmring *r, __u64 cap, const void *data, size_t len, int timeout_ms)
{
	return reply_or_wait(r, cap, 0, data, len, timeout_ms);
}

int dmring_reply_with(struct dmring *r, __u64 cap, const void *data, size_t len, int timeout_ms,
		      const char *headers)
{
	struct dmring_body_space space;
	struct dmring_body body;
	int ret = dmring_body_init(&body, &space, data, len, headers);

	if (!ret)
		ret = reply_or_wait(r, cap, body.flags, body.data, body.len, timeout_ms);
	dmring_body_free(&body);
	return ret;
}

int dmring_reply_part(struct dmring *r, __u64 cap, const void *data, size_t len)
{
	return send_reply(r, cap, 0, DMRING_REPLY_MORE, data, len);
}

/* A member's input space may be too small for the whole payload. The client marks the cut. */
static int send_failure(struct dmring *r, __u64 cap, const struct failure_reply *f)
{
	size_t len = f->len;
	int ret;

	while ((ret = send_reply(r, cap, f->error, 0, f->payload, len)) == -EMSGSIZE &&
	       len / 2 >= DMRING_WHY_SIZE)
		len /= 2;
	return ret;
}

struct blocked_failure {
	struct resend resend;
	__u64 cap;
	struct failure_reply reply;
};

static int try_failure(struct dmring *r, const struct resend *s)
{
	const struct blocked_failure *p = container_of(s, struct blocked_failure, resend);

	return send_failure(r, p->cap, &p->reply);
}

int dmring_refuse_with(struct dmring *r, __u64 cap, int error, const char *code, const char *text,
		       int timeout_ms, const char *headers)
{
	struct blocked_failure p;
	int ret = dmring_failure_encode(&p.reply, error, code, text, headers);

	if (ret)
		return ret;

	ret = send_failure(r, cap, &p.reply);
	if (ret != -EAGAIN)
		return ret;

	p.resend = (struct resend){ try_failure, p.reply.len, deadline_in(timeout_ms) };
	p.cap = cap;
	return dmring_resend(r, &p.resend);
}

int dmring_refuse_why(struct dmring *r, __u64 cap, int error, const char *why)
{
	struct failure_reply reply;
	int ret = dmring_failure_encode(&reply, errno_without_code(error), NULL, why, NULL);

	return ret ?: send_failure(r, cap, &reply);
}

int dmring_refuse(struct dmring *r, __u64 cap, int error)
{
	return dmring_refuse_why(r, cap, error, NULL);
}

