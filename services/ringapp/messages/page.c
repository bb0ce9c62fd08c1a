// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Web pages as members
 *
 * A web page receives through an event stream from one gateway. Its next HTTP request may reach any
 * gateway. So its commands are ring requests to the process that holds its stream: one line of
 * JSON, followed by data. A page becomes a member with its own slot when it first offers a service
 * or sets a status. A page that only sends and receives needs no slot.
 */
#include <stdio.h>

#include "protocol/ring.h"
#include "status/status.h"
#include "messages.h"

#define UNREAD_MAX	(256 << 10)	/* bytes of unread requests per page */

struct page {
	__u64 id;		/* a secret known only to the page */
	struct sse *sse;
	struct filter *filter;
	struct member member;
	struct page_offers offers;
	__u64 last_change;	/* the highest "change" number of its commands */
	struct ev_timer reply_timer;	/* runs from a request until the page's next command */
};

struct command {
	__u64 cap;
	struct page_command in;
	const char *reason;	/* error message; NULL to use the library's */
	char *denial;		/* an allocated @reason, which must be freed; or NULL */
};

static GHashTable *pages;
static char own_name[DMRING_NAME_SIZE];

/* IDs are strings because JavaScript numbers have only 53 bits. */
static void set_id(struct json_object *o, const char *name, __u64 id)
{
	g_autofree char *text = g_strdup_printf("%llx", id);

	field_set_text(o, name, text);
}

static __u64 get_id(struct json_object *o, const char *name)
{
	return g_ascii_strtoull(field_text(o, name), NULL, 16);
}

static void detach_page(struct page *p)
{
	counters_all.page_members -= !!p->member.r;
	member_detach(&p->member);
}

/* Detaches a page that does not reply. A frozen page would keep getting its share of requests. */
static void on_reply_timeout(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct page *p = container_of(w, struct page, reply_timer);

	detach_page(p);
	sse_end(p->sse, "the page did not reply in time and has missed requests");
}

static int on_request(struct member *m, const struct dmring_msg *msg)
{
	g_autofree char *coded = NULL;
	struct page *p = container_of(m, struct page, member);
	struct sse *sse = p->sse;
	struct json_object *event;
	const char *service;

	service = msg->type == DMRING_REC_REQUEST ? page_offer_admit(&p->offers, msg) : NULL;
	if (!service)
		return 0;
	if (sse->queued && sse->queued->len > UNREAD_MAX) {
		sse_end(sse, "the page reads its requests too slowly and has missed some");
		return -ENOBUFS;
	}
	if (msg->ref && !ev_is_active(&p->reply_timer))
		timer_set(&p->reply_timer, ringapp_opts.timeout);
	coded = base64_new(msg->data, msg->len);
	event = json_object_new_object();
	set_id(event, "request", msg->ref);
	field_set_text(event, "service", service);
	field_set_text(event, "data", coded);
	sse_send(sse, "request", NULL, event);
	return 0;
}

static void on_page_lost(struct member *m, const char *reason)
{
	counters_all.page_members--;
	sse_end(container_of(m, struct page, member)->sse, reason);
}

/* DMRING_UNRESERVED keeps a page from offering the names reserved for the gateway's user. */
static const struct member_ops page_ops = {
	.flags = MEMBER_CALLS | DMRING_UNWILLING | DMRING_UNRESERVED | DMRING_FOREIGN_NAMES,
	.space = 64 << 10,
	.message = on_request, .lost = on_page_lost,
};

static int fail(struct command *c, int err, const char *reason)
{
	c->reason = reason;
	return err;
}

static int attach_page(struct page *p, struct command *c)
{
	int err;

	if (p->member.r)
		return 0;
	if (counters_all.page_members >= ringapp_opts.members)
		return fail(c, -EUSERS, "too many pages: the \"members\" limit is reached");
	err = member_attach(&p->member, ringapp_opts.ring);
	if (err)
		return fail(c, err, p->member.reason);
	counters_all.page_members++;
	return 0;
}

static int do_offer(struct page *p, struct command *c)
{
	return page_offer_add(&p->offers, field_text(c->in.args, "service"), c->cap, &c->reason);
}

static int do_withdraw(struct page *p, struct command *c)
{
	return page_offer_withdraw(&p->offers, field_text(c->in.args, "service"));
}

/* Sidecars and monitors act on a sidecar's status, so a page must not publish one. */
static int do_status(struct page *p, struct command *c)
{
	const char *text = field_text(c->in.args, "text");
	__u32 state = field_number(c->in.args, "state");
	char subject[DMRING_STATUS_SIZE];

	if (offer_state_read(state, text, subject))
		return fail(c, -EINVAL,
			    "this text and state are reserved for a sidecar's report; change either");
	return dmring_status_set(p->member.r, state, field_number(c->in.args, "progress"), text);
}

static int do_reply(struct page *p, struct command *c)
{
	return dmring_reply(p->member.r, get_id(c->in.args, "request"), c->in.data, c->in.len);
}

/* The caller must get an answer even if the page's code or headers are invalid. */
static int do_refuse(struct page *p, struct command *c)
{
	g_autofree char *text = g_strndup(c->in.data, c->in.len);
	struct json_object *args = c->in.args;
	int error = field_flag(args, "application") ? DMRING_EAPPLICATION : EIO;
	int err = dmring_refuse_with(p->member.r, get_id(args, "request"), error,
				     field_text(args, "code"), text, 0,
				     field_text(args, "headers"));

	if (err == -EINVAL || err == -EMSGSIZE)
		return dmring_refuse_why(p->member.r, get_id(args, "request"), err,
					 "the page has failed with an invalid code or headers");
	return err == -ETIMEDOUT ? -EAGAIN : err;
}

/* The command's data is a query string. Waking the stream sends the page an ID to resume from. */
static int do_subscribe(struct page *p, struct command *c)
{
	g_autoptr(GPtrArray) keys = topic_query_parse(c->in.data, c->in.len, &c->denial);
	int err = keys ? member_attach(&feed_state.member, ringapp_opts.ring) : -EINVAL;

	if (err)
		return fail(c, err, c->denial ?: feed_state.member.reason);
	err = feed_subscribe();
	if (err)
		return err;
	if (!filter_add(p->filter, keys))
		return fail(c, -E2BIG, FILTER_FULL);
	request_wake(p->sse->req);
	return 0;
}

static int do_unsubscribe(struct page *p, struct command *c)
{
	g_autoptr(GPtrArray) keys = topic_query_parse(c->in.data, c->in.len, &c->denial);

	if (!keys)
		return fail(c, -EINVAL, c->denial);
	filter_remove(p->filter, keys);
	return 0;
}

static int do_resume(struct page *p, struct command *c)
{
	p->filter->paused = false;
	request_wake(p->sse->req);
	return 0;
}

/* Every command must be idempotent, because it may be retried. */
static const struct {
	const char *name;
	int (*run)(struct page *p, struct command *c);
	bool needs_slot;
} verbs[] = {
	{ "offer", do_offer, true },
	{ "withdraw", do_withdraw, false },
	{ "status", do_status, true },
	{ "reply", do_reply, true },
	{ "refuse", do_refuse, true },
	{ "subscribe", do_subscribe, false },
	{ "unsubscribe", do_unsubscribe, false },
	{ "resume", do_resume, false },
};

/* A delayed copy of a retried command must not undo a later change. The numbers are optional. */
static int check_order(struct page *p, struct command *c)
{
	__u64 change = field_number(c->in.args, "change");

	if (change && change < p->last_change)
		return fail(c, -EALREADY, "a later command of the page has overtaken this one");

	p->last_change = MAX(p->last_change, change);
	return 0;
}

static int run(struct command *c)
{
	__u64 id = get_id(c->in.args, "page");
	struct page *p = g_hash_table_lookup(pages, &id);
	size_t i;
	int err;

	if (!p || p->sse->closing)
		return fail(c, -ESTALE, "unknown page: its event stream has ended");
	/*
	 * The other gateway has checked the command against the ticket (signed token) that came
	 * with it. That ticket may expire first, so the stream's ticket must allow it too.
	 */
	c->denial = page_command_check(&c->in, p->sse->req->ticket);
	if (c->denial)
		return fail(c, -EACCES, c->denial);

	err = check_order(p, c);
	if (err)
		return err;

	ev_timer_stop(EV_DEFAULT, &p->reply_timer);
	for (i = 0; i < G_N_ELEMENTS(verbs); i++) {
		if (strcmp(verbs[i].name, c->in.op))
			continue;
		err = verbs[i].needs_slot ? attach_page(p, c) : 0;
		return err ?: verbs[i].run(p, c);
	}
	return fail(c, -EINVAL, "unknown page command");
}

static void answer(struct member *m, struct command *c)
{
	int err = run(c);

	if (!err)
		member_reply(m, c->cap, NULL, 0);
	else if (err != -EINPROGRESS)
		member_refuse(m, c->cap, err, c->reason ?: member_strerror(err));
}

static int on_command(struct member *m, const struct dmring_msg *msg)
{
	struct command c = { .cap = msg->ref };
	const char *error;

	if (msg->type != DMRING_REC_REQUEST)
		return 0;
	error = page_command_read(&c.in, msg->data, msg->len);
	if (error)
		member_refuse(m, msg->ref, EINVAL, error);
	else if (!strcmp(c.in.op, "send") || !strcmp(c.in.op, "publish"))
		page_send_messages(m, msg->ref, &c.in);
	else
		answer(m, &c);
	json_object_put(c.in.args);
	g_free(c.denial);
	return 0;
}

static int on_attached(struct member *m)
{
	if (!pages) {
		pages = g_hash_table_new(g_int64_hash, g_int64_equal);
		service_of_process(own_name, random_id());
	}
	return dmring_offer_start(m->r, own_name, NULL);
}

static void end_page(void *id, void *page, void *reason)
{
	sse_end(((struct page *)page)->sse, reason);
}

static void on_lost(struct member *m, const char *reason)
{
	g_hash_table_foreach(pages, end_page, (void *)reason);
}

static const struct member_ops commands_ops = {
	.flags = MEMBER_CALLS | DMRING_CONFIRMS, .space = 128 << 10,
	.attached = on_attached, .message = on_command, .lost = on_lost,
};

static struct member commands = { .ops = &commands_ops };

struct page *page_open(struct sse *sse, struct filter *filter)
{
	struct json_object *event;
	struct page *p;

	if (member_attach(&commands, ringapp_opts.ring)) {
		sse_end(sse, commands.reason);
		return NULL;
	}
	p = g_new(struct page, 1);
	*p = (struct page){
		.id = random_id(), .sse = sse, .filter = filter, .member.ops = &page_ops,
		.offers = { .page = &p->member, .commands = &commands },
	};
	ev_init(&p->reply_timer, on_reply_timeout);
	g_hash_table_insert(pages, &p->id, p);
	event = json_object_new_object();
	set_id(event, "page", p->id);
	field_set_text(event, "gateway", own_name);
	field_set_number(event, "max", MIN(member_call_max(&commands), ringapp_opts.body));
	sse_send(sse, "page", NULL, event);
	return p;
}

void page_close(struct page *p)
{
	ev_timer_stop(EV_DEFAULT, &p->reply_timer);
	detach_page(p);
	page_offer_clear(&p->offers);
	g_hash_table_remove(pages, &p->id);
	g_free(p);
}
