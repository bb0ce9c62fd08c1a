// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The sidecar's side of HTTP over the ring
 *
 * An exchange is one request to the application (upstream), with its response. The gateway drives
 * it by a series of ring calls, each with one part of the request or response. advance() gives each
 * call exactly one reply. A response that trickles continues on a relay, a byte stream that needs
 * no calls.
 */
#include "options/options.h"
#include "relay/relay.h"
#include "util/util.h"
#include "sidecar.h"

/*
 * How long a response head waits for its body. A response in one part is cheaper, and the request
 * can still be retried elsewhere if the application dies. The longer time applies if the body is
 * known to fit.
 */
#define LINGER_S	0.02
#define LINGER_SMALL_S	0.5
#define INTERIMS_MAX	8	/* further interim responses of one request are dropped */
#define HUNG_S		1	/* a client that leaves after this long has timed out */
#define POLL_S		5	/* a call without data gets an empty reply after this time */
#define DEADLINE_MARGIN_S	0.1	/* lets the ring fail a call at its deadline first */

struct exchange {
	__u64 id;
	struct upstream *up;
	char *cookie;		/* the Set-Cookie header for the option "sticky"; or NULL */
	bool plain;		/* the caller is not a gateway, and sent only a body */
	bool call_pending;		/* a call is waiting for its reply */
	__u64 cap;		/* the capability to reply to that call; 0 if it is one-way */
	bool is_first_call;	/* that is a gateway's first call, to the service's name */
	bool is_at_fault;	/* the ring shall avoid this instance because of this request */
	__u16 url;		/* errors_url(); 0 for TCP */
	__u64 held;		/* the capability of the first call while it is kept open; or 0 */
	double began;
	bool head_sent;
	unsigned int interims;
	double silent_since;	/* when the response began to stall; or 0 */
	struct ev_idle progress;	/* never started; invoke_soon() runs it */
	struct ev_timer due;	/* replies with the data received so far */
	struct ev_timer expires;
};

static struct {
	GTree *all;		/* the exchanges, by their ID */
	GString *reply;
	struct member *member;
	struct hub hub;
	__u64 answered;
	__u64 succeeded;
} server;

static void release(void *arg)
{
	struct exchange *x = arg;

	g_clear_pointer(&x->up, upstream_free);
	g_free(x->cookie);
	ev_idle_stop(EV_DEFAULT, &x->progress);
	ev_timer_stop(EV_DEFAULT, &x->due);
	ev_timer_stop(EV_DEFAULT, &x->expires);
	g_free(x);
}

static struct exchange *find(__u64 id)
{
	return g_tree_lookup(server.all, &id);
}

static void end(struct exchange *x)
{
	g_tree_remove(server.all, &x->id);
}

static void reject(struct exchange *x, int error, const char *reason)
{
	if (x->call_pending)
		member_refuse(server.member, x->cap, error, reason);
	if (x->held)
		dmring_refuse_why(server.member->r, x->held, x->is_at_fault ? ETIMEDOUT : error,
				  "");
	end(x);
}

/*
 * The ring judges an instance by the calls to the service's name. So the first call of an upload in
 * several parts stays open until the response begins. It may time out meanwhile, which is no error.
 */
static void send_reply(struct exchange *x)
{
	bool is_http = !ringapp_opts_at_is_tcp();
	bool holds = x->is_first_call && (x->head_sent ? x->is_at_fault : is_http);
	const GString *data = server.reply;

	if (holds && !dmring_reply_part(server.member->r, x->cap, data->str, data->len))
		x->held = x->cap;
	else
		member_reply(server.member, x->cap, data->str, data->len);
	x->is_first_call = false;
	if (!x->held || !x->head_sent)
		return;

	if (x->is_at_fault)
		dmring_refuse_why(server.member->r, x->held, ETIMEDOUT, KEEPS_FAILING);
	else
		dmring_reply(server.member->r, x->held, "", 0);
	x->held = 0;
}

static void reply(struct exchange *x, struct part *p)
{
	int err = p->flags & PART_MORE ? hub_offer(&server.hub) : 0;

	if (err) {
		reject(x, err, member_strerror(err));
		return;
	}
	p->server = server.hub.id;
	p->exchange = x->id;
	part_write(server.reply, p);
	send_reply(x);
	if (!(p->flags & PART_MORE)) {
		end(x);
		return;
	}
	x->call_pending = false;
	ev_timer_stop(EV_DEFAULT, &x->due);
	timer_set(&x->expires, ringapp_opts.idle + POLL_S);
	upstream_consume(x->up, p->len);
}

static void add_head(struct exchange *x, struct part *p)
{
	GString *head = x->up->head;

	if (x->head_sent || !head)
		return;
	if (x->cookie)
		head_add(head, "Set-Cookie", x->cookie);
	p->head = head->str;
	p->head_len = head->len;
}

/* A slow response would occupy one of the ring's limited calls, so the reply offers a relay. */
static unsigned int flags_of(const struct upstream *u, size_t len)
{
	if (u->done && !u->error && len == u->out->len && !spool_len(&u->rest))
		return 0;
	return u->done || upstream_is_full(u) ? PART_MORE : PART_MORE | PART_RELAY;
}

static void count_answer(struct exchange *x)
{
	bool failed = x->up->status >= HTTP_INTERNAL_SERVER_ERROR;

	server.answered++;
	server.succeeded += !failed;
	if (!x->url)
		x->is_at_fault = errors_drops_connections();
	else if (failed)
		x->is_at_fault = errors_note_failure(x->url);
	else
		errors_note_success(x->url);
}

/* An application that drops its connections fails as fast as one that answers with an error. */
static void reply_error(struct exchange *x)
{
	g_autofree char *reason = g_strconcat(KEEPS_FAILING, x->up->reason, NULL);
	const struct upstream *u = x->up;

	if (!x->head_sent && u->error != ECONNREFUSED)
		x->is_at_fault = errors_note_failure(x->url);

	if (x->is_at_fault && x->is_first_call)
		reject(x, ETIMEDOUT, reason);
	else
		reject(x, u->error, u->reason);
}

static void reply_data(struct exchange *x)
{
	size_t capacity = member_call_max(server.member) - PART_HEADER;
	const struct upstream *u = x->up;
	struct part p = {};

	add_head(x, &p);
	if (p.head_len > capacity) {
		reject(x, EPROTO, "the response headers exceed the ring's maximum reply size");
		return;
	}
	p.data = u->out->str;
	p.len = MIN(u->out->len, capacity - p.head_len);
	p.flags = flags_of(u, p.len);
	if (p.len || p.head_len)
		x->silent_since = 0;
	if (!x->head_sent)
		count_answer(x);
	x->head_sent = true;
	reply(x, &p);
}

static void reply_plain(struct exchange *x)
{
	g_autofree char *reason = g_strconcat("the application returned status ",
					      x->up->head->str, NULL);
	const struct upstream *u = x->up;

	count_answer(x);
	if (u->status / 100 != 2) {
		reject(x, EREMOTEIO, reason);
	} else if (!u->done || u->out->len > member_call_max(server.member)) {
		reject(x, EMSGSIZE, "the response exceeds the maximum reply size; use a gateway");
	} else {
		member_reply(server.member, x->cap, u->out->str, u->out->len);
		end(x);
	}
}

static void linger(struct exchange *x)
{
	bool small = x->up->length >= 0 && x->up->length < DMRING_DIRECT_MAX;

	if (!ev_is_active(&x->due) && !ev_is_pending(&x->due))
		timer_set(&x->due, small ? LINGER_SMALL_S : LINGER_S);
}

/*
 * Replies to the waiting call if there is something to say. A gateway cannot respond before the
 * upload has ended, so the response head is held back for as long as possible.
 */
static void advance(struct exchange *x)
{
	const struct upstream *u = x->up;
	bool is_early = !u->done && !u->in_ended && u->status / 100 == 2;
	bool is_blocked = upstream_is_full(u) && (!is_early || u->overflows);
	bool ready = u->switched || (u->head && (u->done || is_blocked));

	if (!x->call_pending)
		return;
	if (u->error == ECONNREFUSED)
		health_failed(u->reason);
	if (u->error && !(x->head_sent && u->out->len))
		reply_error(x);
	else if (ready && is_early)
		reject(x, EPROTO,
		       "the application sent more than \"buffer\" before reading the request body");
	else if (ready && x->plain)
		reply_plain(x);
	else if (ready || (x->head_sent && u->out->len))
		reply_data(x);
	else if (!x->head_sent && upstream_wants_more(u))
		reply(x, &(struct part){ .flags = PART_MORE });
	else if (u->head && u->in_ended && !x->plain)
		linger(x);
}

static void on_progress(struct ev_loop *loop, struct ev_idle *w, int events)
{
	advance(container_of(w, struct exchange, progress));
}

/* Interim responses are only hints, so one is dropped if no call or no space is at hand. */
static void on_interim(struct upstream *u, const GString *head)
{
	struct exchange *x = container_of(u->progress, struct exchange, progress);

	if (!x->call_pending || !x->cap || x->interims++ >= INTERIMS_MAX ||
	    head->len > DMRING_DIRECT_MAX / INTERIMS_MAX)
		return;
	part_write(server.reply, &(struct part){ .head = head->str, .head_len = head->len });
	dmring_reply_part(server.member->r, x->cap, server.reply->str, server.reply->len);
}

static void on_due(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct exchange *x = container_of(w, struct exchange, due);

	if (x->head_sent && !x->up->out->len && !x->up->is_events &&
	    now() - x->silent_since >= ringapp_opts.idle)
		reject(x, ETIMEDOUT, "the application stalled during its response (\"idle\")");
	else
		reply_data(x);
}

static void on_expires(struct ev_loop *loop, struct ev_timer *w, int events)
{
	reject(container_of(w, struct exchange, expires), ETIMEDOUT, dmring_end_str(ETIMEDOUT));
}

static void take_call(struct exchange *x, const struct dmring_msg *msg, const struct part *p)
{
	double left = msg->left_ms < 0 ? ringapp_opts.timeout : msg->left_ms / 1e3;

	x->call_pending = true;
	x->cap = msg->ref;
	timer_set(&x->expires, left + DEADLINE_MARGIN_S);
	if (x->head_sent) {
		x->silent_since = x->silent_since ?: now();
		timer_set(&x->due, MIN(left / 2, MIN(POLL_S, ringapp_opts.idle)));
	} else if (!upstream_put(x->up, p->data, p->len, p->flags & PART_MORE)) {
		reject(x, EINVAL, "the body size does not match the announced length");
		return;
	}
	advance(x);
}

/* Replies with a complete 400 response, because a gateway would turn an error reply into a 502. */
static void reply_bad_request(__u64 cap, const char *reason)
{
	g_autofree char *text = g_strdup_printf("service \"%s\" is confined to a path: %s\n",
						ringapp_opts.service, reason);
	g_autoptr(GString) head = g_string_new(NULL);

	head_begin(head, "400", "", strlen(text));
	head_add(head, "Content-Type", "text/plain; charset=utf-8");
	part_write(server.reply, &(struct part){
		.head = head->str, .head_len = head->len, .data = text, .len = strlen(text),
	});
	member_reply(server.member, cap, server.reply->str, server.reply->len);
}

/* Uses the ID that the gateway proposes, so that it can cancel before it has had any reply. */
static struct exchange *exchange_new(const struct part *p, char *cookie)
{
	struct exchange *x = g_new(struct exchange, 1);

	*x = (struct exchange){
		.id = p->exchange && !find(p->exchange) ? p->exchange : random_id(),
		.up = g_new0(struct upstream, 1), .plain = !p->head, .cookie = cookie,
		.is_first_call = p->head, .began = ev_now(EV_DEFAULT),
	};
	ev_init(&x->progress, on_progress);
	ev_init(&x->due, on_due);
	ev_init(&x->expires, on_expires);
	g_tree_replace(server.all, &x->id, x);
	return x;
}

/* Adds SameSite to the cookie. Pages of other sites need SameSite=None, which requires HTTPS. */
static char *complete_cookie(const char *cookie, struct head h)
{
	const char *name, *value;
	bool secure = false;

	while (head_next(&h, &name, &value))
		secure |= !g_ascii_strcasecmp(name, "X-Forwarded-Proto") && !strcmp(value, "https");
	return g_strconcat(cookie, secure ? "; SameSite=None; Secure" : "; SameSite=Lax", NULL);
}

/* Starts an exchange for the request head @h, or for a TCP connection if @h is NULL. */
static void begin(const struct dmring_msg *msg, const struct head *h, const struct part *p,
		  const char *cookie)
{
	const char *escape = h && *target_app.prefix ? confine_check(*h) : NULL;
	struct exchange *x;

	if (!h != ringapp_opts_at_is_tcp()) {
		member_refuse(server.member, msg->ref, EPROTOTYPE,
			      h ? "it is a TCP service; connect to it through \"forward\"" :
				  "it is an HTTP application; \"forward\" needs \"at tcp://\"");
	} else if (escape) {
		reply_bad_request(msg->ref, escape);
	} else if (exchange_busy() >= ringapp_opts.connections) {
		member_refuse(server.member, msg->ref, ECONNREFUSED,
			      "the server has reached its \"connections\" limit");
	} else {
		x = exchange_new(p, cookie ? complete_cookie(cookie, *h) : NULL);
		x->url = h ? errors_url(h) : 0;
		x->up->interim = p->flags & PART_INTERIM ? on_interim : NULL;
		upstream_start(x->up, h, p->flags & PART_RELAY, &x->progress);
		take_call(x, msg, p);
	}
}

/* ETIMEDOUT makes the ring avoid this instance, also if no client waits until the deadline. */
static void cancel(__u64 id)
{
	struct exchange *x = find(id);

	if (x && x->up->in_ended && !x->up->head && ev_now(EV_DEFAULT) - x->began >= HUNG_S)
		reject(x, ETIMEDOUT, "the client stopped waiting");
	else if (x)
		reject(x, ECANCELED, "the client disconnected");
}

/* Any member may call the service. A request that is not a part becomes the body of "POST /". */
void exchange_take_first(const struct dmring_msg *msg, const char *cookie)
{
	struct head h = { .verb = "POST", .target = "/", .length = msg->len };
	struct part p = { .data = msg->data, .len = msg->len };
	int err = part_read(&p, msg->data, msg->len);

	if (!err && p.flags == PART_CANCEL && !msg->ref)
		cancel(p.exchange);
	else if (!msg->left_ms)
		member_refuse(server.member, msg->ref, ETIMEDOUT, dmring_end_str(ETIMEDOUT));
	else if (!err && p.flags == PART_RELAY && !p.head_len)
		begin(msg, NULL, &p, NULL);
	else if (err == -ENOMSG ||
		 (!err && head_read(&h, p.head, p.head_len) && head_is_target(h.target)))
		begin(msg, &h, &p, cookie);
	else
		member_refuse(server.member, msg->ref, EPROTO,
			      "malformed request or incompatible ringapp version");
}

void exchange_take_other(const struct dmring_msg *msg)
{
	struct exchange *x = NULL;
	struct part p;

	if (hub_take(&server.hub, msg) || msg->type != DMRING_REC_REQUEST)
		return;
	if (!part_read(&p, msg->data, msg->len))
		x = find(p.exchange);
	if (x && p.flags & PART_CANCEL && !msg->ref)
		cancel(x->id);
	else if (x && !x->call_pending && !x->up->switched)
		take_call(x, msg, &p);
	else
		member_refuse(server.member, msg->ref, ESTALE,
			      "the server no longer has this request");
}

static bool on_attach(struct trunk *t, __u64 id)
{
	struct exchange *x = find(id);

	if (!x || !x->head_sent || x->call_pending)
		return false;
	relayed_start(g_steal_pointer(&x->up), t, id);
	end(x);
	return true;
}

void exchange_init(struct member *m)
{
	server.all = id_tree_new(release);
	server.reply = g_string_new(NULL);
	server.member = m;
	server.hub = (struct hub){ .member = m, .ops = &relay_trunk_ops, .attach = on_attach };
}

void exchange_drop_all(void)
{
	tree_clear(server.all);
	hub_reset(&server.hub, "detached from the ring");
}

unsigned int exchange_busy(void)
{
	return server.all ? g_tree_nnodes(server.all) + relayed_count() : 0;
}

unsigned int exchange_drain(void)
{
	relayed_drain();
	pool_clear();
	return exchange_busy() + hub_is_sending(&server.hub);
}

/* Returns the exchange with the lowest ID above @id, or NULL. No exchange has the ID 0. */
static struct exchange *find_after(__u64 id)
{
	GTreeNode *node = server.all ? g_tree_upper_bound(server.all, &id) : NULL;

	return node ? g_tree_node_value(node) : NULL;
}

unsigned int exchange_expire(void)
{
	unsigned int requests = relayed_expire(ringapp_opts.command);
	struct exchange *x, *next;

	for (x = find_after(0); x; x = next) {
		next = find_after(x->id);
		x->up->is_overdue = ringapp_opts.command;
		if (x->up->is_events)
			reject(x, ECONNRESET, GRACE_OVER);
		else
			requests++;
	}
	return requests;
}

void exchange_cut_all(void)
{
	struct exchange *x;

	while ((x = find_after(0)))
		reject(x, ECONNRESET, GRACE_OVER);
	relayed_cut_all();
}

__u64 exchange_answered(void)
{
	return server.answered;
}

__u64 exchange_succeeded(void)
{
	return server.succeeded;
}
