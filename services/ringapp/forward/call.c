// SPDX-License-Identifier: GPL-2.0-or-later
/* The gateway's asynchronous RPC calls */
#include "forward.h"

#define BACKOFF_MIN_S	0.002
#define BACKOFF_MAX_S	0.1
#define DEADLINE_MARGIN_S	1	/* the local timer is a fallback for a stalled ring */

static GHashTable *in_flight;	/* the calls in flight, by their cookie */

void call_stop(struct call *c)
{
	ev_timer_stop(EV_DEFAULT, &c->timer);
	if (c->cookie)
		g_hash_table_remove(in_flight, &c->cookie);
	c->cookie = 0;
}

static void deliver(struct call *c, const struct dmring_msg *msg)
{
	if (!(msg->flags & DMRING_REPLY_MORE))
		call_stop(c);
	if (msg->error == -EAGAIN && msg->flags == DMRING_REPLY_RING &&
	    now() + 2 * BACKOFF_MAX_S < c->deadline)
		call_retry(c);
	else
		c->reply(c, msg);
}

static void end(struct call *c, int err, unsigned int flags, const char *reason)
{
	deliver(c, &(struct dmring_msg){
		.error = err, .flags = DMRING_REPLY_RING | flags,
		.data = reason, .len = strlen(reason),
	});
}

static int on_reply(struct member *m, const struct dmring_msg *msg)
{
	struct call *c;

	if (hub_take(&call_hub, msg))
		return 0;
	if (msg->type == DMRING_REC_REQUEST)
		member_refuse(m, msg->ref, EPROTO, "this name only accepts trunks");
	if (msg->type != DMRING_REC_REPLY)
		return 0;
	c = g_hash_table_lookup(in_flight, &msg->ref);
	if (c)
		deliver(c, msg);
	return 0;
}

static void on_lost(struct member *m, const char *reason)
{
	GList *calls = in_flight ? g_hash_table_get_values(in_flight) : NULL, *link;

	hub_reset(&call_hub, reason);
	for (link = calls; link; link = link->next)
		end(link->data, -ENOTCONN, DMRING_REPLY_UNKNOWN, reason);
	g_list_free(calls);
}

static const struct member_ops caller_ops = {
	.flags = MEMBER_CALLS | DMRING_FOREIGN_NAMES, .space = 256 << 10,
	.message = on_reply, .lost = on_lost,
};

struct member call_member = { .ops = &caller_ops };
struct hub call_hub = { .member = &call_member, .ops = &relay_trunk_ops };

const char *call_prepare_relay(void)
{
	int err;

	if (member_attach(&call_member, ringapp_opts.ring))
		return call_member.reason;
	err = hub_offer(&call_hub);
	return err ? member_strerror(err) : NULL;
}

static int send_request(struct call *c)
{
	static __u64 cookies;
	double left = MAX(c->deadline - now(), 0);
	int err = member_attach(&call_member, ringapp_opts.ring);

	if (!err)
		err = dmring_call_start_with(call_member.r, c->service, c->data->str, c->data->len,
					     ++cookies, DMRING_REQUEST_RETURN, left * 1000,
					     c->headers);
	if (err)
		return err;
	c->cookie = cookies;
	g_hash_table_insert(in_flight, &c->cookie, c);
	timer_set(&c->timer, left + DEADLINE_MARGIN_S);
	return 0;
}

static void on_timer(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct call *c = container_of(w, struct call, timer);
	int err;

	if (c->cookie) {
		end(c, -ETIMEDOUT, DMRING_REPLY_UNKNOWN, "");
		return;
	}
	err = send_request(c);
	if (err)
		end(c, err, 0, dmring_why());
}

void call_start(struct call *c)
{
	/* c->reply must not run from here, so on_timer() tries again and reports the error. */
	if (send_request(c))
		invoke_soon(&c->timer);
}

void call_retry(struct call *c)
{
	timer_set(&c->timer, backoff_next(&c->backoff));
}

void call_notify(struct call *c)
{
	if (call_member.r)
		dmring_call_start(call_member.r, c->service, c->data->str, c->data->len, 0,
				  DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_RETURN, -1);
}

void call_init(struct call *c, void (*reply)(struct call *c, const struct dmring_msg *msg))
{
	if (!in_flight)
		in_flight = g_hash_table_new(g_int64_hash, g_int64_equal);
	*c = (struct call){
		.reply = reply, .data = g_string_new(NULL),
		.backoff = { .min = BACKOFF_MIN_S, .max = BACKOFF_MAX_S },
	};
	ev_init(&c->timer, on_timer);
}

void call_free(struct call *c)
{
	call_stop(c);
	g_string_free(c->data, true);
}
