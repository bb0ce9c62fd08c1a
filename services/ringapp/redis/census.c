// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Counting the subscriptions of all Redis gateways of the ring
 *
 * Each gateway's member status names the service on which it answers queries. A count, or census,
 * asks the gateways one after the other. So it includes every confirmed subscription, although
 * subscribing sends nothing to other gateways.
 *
 * A gateway that does not answer soon is left out, also of later counts, until its query ends.
 */
#include "common/ev/member.h"
#include "protocol/ring.h"
#include "redis.h"

#define STATUS		"Redis gateway "	/* the status text; the service name follows */
#define STATE		1			/* with 0, release 1.4 sends another query format */
#define PATIENCE	MAX(1, ringapp_opts.timeout / 30)	/* seconds, for each reply */
#define SILENCE_MAX	(60 * PATIENCE)		/* a reply can be lost, so a query must end */

struct gateway {
	char service[DMRING_NAME_SIZE];
	__u64 cookie;		/* of the last query that it was sent */
};

static struct member member;
static char own_service[DMRING_NAME_SIZE];
static GArray *silent;		/* of struct gateway: they owe a reply to an earlier count */

static struct {
	census_fn *done;	/* NULL while no count runs */
	enum census_op op;
	GPtrArray *names;
	GArray *gateways;	/* those still to ask, the current one last */
	unsigned int next;	/* the first of @names that the current gateway was not asked for */
	double deadline;
	struct census_result result;
	struct ev_idle step;	/* never started; invoke_soon() runs it */
	struct ev_timer wait;	/* active while the current gateway owes a reply */
	char *error;		/* or NULL */
} count;

static struct gateway *current_gateway(void)
{
	return &g_array_index(count.gateways, struct gateway, count.gateways->len - 1);
}

static void next_gateway(void)
{
	g_array_set_size(count.gateways, count.gateways->len - 1);
	count.next = 0;
	count.result.last = NULL;
}

static void fail(const char *reason)
{
	if (!count.error)
		count.error = g_strdup_printf("cannot count the ring's subscriptions: %s", reason);
}

static void add_reply(const char *data, size_t len)
{
	struct census_result *t = &count.result;

	if (!census_result_add(t, data, len))
		fail("a gateway sent an invalid reply");
	else if (count.op == CENSUS_LIST && t->bytes > ringapp_opts.redis_buffer)
		fail("the list exceeds \"redis-buffer\"; use a pattern");
	else if (count.op == CENSUS_LIST ? !t->last : count.next == count.names->len)
		next_gateway();
}

/* Asks for as many names as the reply has space for, and for at least one. */
static void put_names(GString *query, size_t max)
{
	const struct topic_key *key;
	size_t reply_len = query->len;

	for (; count.next < count.names->len; count.next++) {
		key = count.names->pdata[count.next];
		reply_len += CENSUS_ENTRY_SIZE + key->len;
		if (reply_len > max && query->len > 2)
			return;
		census_add_name(query, key->name, key->len);
	}
}

static void make_query(GString *query, size_t max)
{
	const struct topic_key *pattern, *last = count.result.last;

	census_query_begin(query, count.op, count.result.kind);
	if (count.op == CENSUS_COUNT) {
		put_names(query, max);
		return;
	}
	pattern = count.names->pdata[0];
	census_add_name(query, pattern->name, pattern->len);
	census_add_name(query, last ? last->name : "", last ? last->len : 0);
}

/*
 * Returns true if a reply will follow. This gateway answers directly, as no member can call itself.
 */
static bool ask(void)
{
	g_autoptr(GString) query = g_string_new(NULL), reply = g_string_new(NULL);
	size_t max = member_call_max(&member);
	struct gateway *gateway = current_gateway();
	bool local = !strcmp(gateway->service, own_service);
	static __u64 cookies;
	int err;

	make_query(query, max);
	gateway->cookie = ++cookies;
	err = local ? census_query_answer(reply, max, query->str, query->len) :
		      dmring_call_start(member.r, gateway->service, query->str, query->len,
					gateway->cookie, 0, MIN(SILENCE_MAX * 1000, G_MAXINT));
	if (err)
		fail(local ? dmring_strerror(err) : member_strerror(err));
	else if (local)
		add_reply(reply->str, reply->len);
	else
		timer_set(&count.wait, PATIENCE);
	return !err && !local;
}

static void finish(void)
{
	g_autofree char *error = g_steal_pointer(&count.error);
	struct census_result result = count.result;
	census_fn *done = count.done;

	count.done = NULL;
	g_ptr_array_unref(count.names);
	g_array_unref(count.gateways);
	done(&result, error);
	census_result_clear(&result);
}

static void on_step(struct ev_loop *loop, struct ev_idle *w, int events)
{
	while (!count.error && count.gateways->len)
		if (now() > count.deadline)
			fail("it takes too long");
		else if (ask())
			return;
	finish();
}

static void on_silence(struct ev_loop *loop, struct ev_timer *w, int events)
{
	log_err("the Redis gateway %s does not answer; PUBSUB omits its subscribers until it does",
		current_gateway()->service);
	g_array_append_vals(silent, current_gateway(), 1);
	next_gateway();
	invoke_soon(&count.step);
}

static void on_late_reply(__u64 cookie)
{
	unsigned int i;

	for (i = 0; i < silent->len; i++)
		if (g_array_index(silent, struct gateway, i).cookie == cookie)
			g_array_remove_index_fast(silent, i);
}

/* Skips a gateway that has died, because it has no subscribers. Its earlier replies still count. */
static void on_reply(const struct dmring_msg *msg)
{
	int err = msg->error;

	ev_timer_stop(EV_DEFAULT, &count.wait);
	if (!err)
		add_reply(msg->data, msg->len);
	else if (err == -ESRCH || err == -EOWNERDEAD || err == -EHOSTDOWN)
		next_gateway();
	else
		fail(dmring_strerror(err));
	invoke_soon(&count.step);
}

static void on_query(const struct dmring_msg *msg)
{
	g_autoptr(GString) reply = g_string_new(NULL);
	int err = census_query_answer(reply, member_call_max(&member), msg->data, msg->len);

	if (err)
		member_refuse(&member, msg->ref, err, "cannot answer this query for subscriptions");
	else
		member_reply(&member, msg->ref, reply->str, reply->len);
}

static int on_message(struct member *m, const struct dmring_msg *msg)
{
	bool is_awaited = count.done && count.gateways->len &&
			  msg->ref == current_gateway()->cookie;

	if (msg->type == DMRING_REC_REQUEST)
		on_query(msg);
	else if (msg->type == DMRING_REC_REPLY && is_awaited)
		on_reply(msg);
	else if (msg->type == DMRING_REC_REPLY)
		on_late_reply(msg->ref);
	return 0;
}

static int on_attached(struct member *m)
{
	g_autofree char *status = g_strconcat(STATUS, own_service, NULL);

	return dmring_offer_start(m->r, own_service, NULL) ?:
	       dmring_status_set(m->r, STATE, 0, status);
}

static void on_lost(struct member *m, const char *reason)
{
	g_array_set_size(silent, 0);
	ev_timer_stop(EV_DEFAULT, &count.wait);
	if (count.done) {
		fail(reason);
		invoke_soon(&count.step);
	}
}

void census_init(void)
{
	static const struct member_ops ops = {
		.flags = MEMBER_CALLS, .space = 128 << 10,
		.attached = on_attached, .message = on_message, .lost = on_lost,
	};

	member.ops = &ops;
	service_of_process(own_service, random_id());
	silent = g_array_new(false, false, sizeof(struct gateway));
	ev_init(&count.step, on_step);
	ev_init(&count.wait, on_silence);
	member_auto_attach(&member, ringapp_opts.ring);
}

const char *census_attach(void)
{
	return member_attach(&member, ringapp_opts.ring) ? member.reason : NULL;
}

static bool contains(const GArray *gateways, const char *service)
{
	unsigned int i;

	for (i = 0; i < gateways->len; i++)
		if (!strcmp(g_array_index(gateways, struct gateway, i).service, service))
			return true;
	return false;
}

static void add_gateway(const char *service)
{
	struct gateway gateway = {};

	g_strlcpy(gateway.service, service, sizeof(gateway.service));
	if (!contains(count.gateways, service) && !contains(silent, service))
		g_array_append_val(count.gateways, gateway);
}

/* Any member can publish such a status, so only names of ringapp processes are accepted. */
static int on_status(const struct dmring_member_status *s, void *arg)
{
	const char *service = s->text + strlen(STATUS);

	if (g_str_has_prefix(s->text, STATUS) && service_is_process(service))
		add_gateway(service);
	return 0;
}

void census_start(enum census_op op, enum channel_kind kind, GPtrArray *names, census_fn *done)
{
	const char *error = census_attach();
	int err;

	count.done = done;
	count.op = op;
	count.names = names;
	count.gateways = g_array_new(false, false, sizeof(struct gateway));
	count.next = 0;
	count.deadline = now() + ringapp_opts.timeout;
	count.result = (struct census_result){ .kind = kind };
	add_gateway(own_service);
	err = error ? 0 : dmring_status_each(member.r, on_status, NULL);
	if (error || err < 0)
		fail(error ?: member_strerror(err));
	invoke_soon(&count.step);
}
