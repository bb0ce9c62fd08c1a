// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The background queries behind "health" in "?status"
 *
 * A snapshot is the kernel's status of the ring. Its health also depends on answers from ringd,
 * from the agents that run functions, and from other hosts. A snapshot is judged by the previous
 * answers, and starts the next queries. Without clients a timer takes snapshots, because
 * the services of a host must be known before that host dies.
 */
#include <stdlib.h>

#include "common/proto/json-parse.h"
#include "common/proto/ringd-client.h"
#include "forward/forward.h"
#include "status/status.h"
#include "util/util.h"
#include "dashboard.h"

#define BUSY_PERIOD_S	0.5
#define IDLE_PERIOD_S	5
#define CALL_TIMEOUT_S	5
#define OUTDATED_S	20	/* older answers are dropped; a private gateway has no timer */

static struct facts facts;
static double started;
static struct ev_timer idle;

/* While @busy is set, a worker thread owns the other members. */
static struct {
	bool busy;
	int err;
	struct json_object *response;
	char *why;
} ringd;

static struct call functions_call, name_call;
static bool functions_busy;
static bool functions_known;	/* a recent call has ended, even if it has failed */
static __u32 name_busy;		/* the host that is being asked, or 0 */
static GHashTable *answered;	/* the hosts that have answered the query for their name */

/* Asking ringd */

static void query_ringd(struct work *work)
{
	ringd.err = ringd_request("show", ringapp_opts.ring, 0, &ringd.response, &ringd.why);
}

static void forget_ringd(void)
{
	g_clear_pointer(&facts.ringd, json_object_put);
	g_clear_pointer(&facts.ringd_error, free);
}

static void on_ringd(struct work *work)
{
	ringd.busy = false;
	forget_ringd();
	if (ringd.err)
		facts.ringd_error = ringd.why;
	else
		facts.ringd = ringd.response;
}

static void ask_ringd(struct json_object *ring)
{
	static struct worker_pool pool = { .name = "survey", .max_threads = 1 };
	static struct work work = { query_ringd, on_ringd };

	if (ringd.busy || !strcmp(field_text(ring, "state"), "up"))
		return;
	ringd.busy = work_start(&pool, &work);
	if (ringd.busy)
		return;
	forget_ringd();
	facts.ringd_error = strdup(NO_WORKER);
}

/* Asking the agents, and the ringapps of the other hosts */

static struct json_object *parse_reply(const struct dmring_msg *msg)
{
	if (msg->error || msg->flags & DMRING_REPLY_MORE)
		return NULL;
	return json_parse(msg->data, msg->len, JSON_ALLOW_BYTES, NULL);
}

static void send_call(struct call *c, const char *service)
{
	g_strlcpy(c->service, service, sizeof(c->service));
	c->deadline = now() + CALL_TIMEOUT_S;
	call_start(c);
}

static void on_functions(struct call *c, const struct dmring_msg *msg)
{
	call_stop(c);
	functions_busy = false;
	functions_known = true;
	json_object_put(facts.functions);
	facts.functions = parse_reply(msg);
	out_clean_strings(facts.functions);
}

static void ask_functions(struct json_object *all)
{
	if (!*field_text(all, "functions"))
		g_clear_pointer(&facts.functions, json_object_put);
	if (functions_busy || !*field_text(all, "functions"))
		return;
	functions_busy = true;
	send_call(&functions_call, SERVICE_OF_FUNCTIONS);
}

static void set_name(__u32 node, const char *name)
{
	g_autofree char *key = g_strdup_printf("%u", node);

	json_object_object_add(facts.names, key, out_string(name, strnlen(name, HOST_NAME_MAX)));
}

static void on_name(struct call *c, const struct dmring_msg *msg)
{
	struct json_object *host = parse_reply(msg);

	call_stop(c);
	if (host) {
		g_hash_table_add(answered, GUINT_TO_POINTER(name_busy));
		set_name(name_busy, field_text(host, "name"));
	}
	name_busy = 0;
	json_object_put(host);
}

/* A host that has left is asked again when it returns, because it may be another machine. */
static gboolean has_left(void *node, void *unused, void *all)
{
	struct json_object *host = report_find_node(all, "hosts", GPOINTER_TO_UINT(node));

	return !*field_text(host, "service");
}

/* Hosts take turns, so that one that never answers does not hide the names of the others. */
static void ask_name(struct json_object *all)
{
	struct json_object *hosts = field(all, "hosts", json_type_array), *host;
	size_t i, count = json_object_array_length(hosts);
	static size_t turn;

	g_hash_table_foreach_remove(answered, has_left, all);
	for (i = 0; i < count && !name_busy; i++) {
		host = json_object_array_get_idx(hosts, turn++ % count);
		if (field_flag(host, "self") || !*field_text(host, "service") ||
		    g_hash_table_contains(answered, GUINT_TO_POINTER(field_number(host, "node"))))
			continue;
		name_busy = field_number(host, "node");
		send_call(&name_call, field_text(host, "service"));
	}
}

/*
 * Snapshots
 */

static void add_cluster(struct json_object *all, unsigned int hidden)
{
	struct json_object *ring = field_item(all, "rings", 0);

	facts.hidden = hidden;
	facts.calls = NULL;
	facts.survey = NULL;
	if (hidden & STATUS_HIDE_CLUSTER)
		return;

	cluster_refresh(ring);
	json_object_object_add(all, "cluster", cluster_describe(all, hidden));
	facts.calls = cluster_calls(ring, hidden);
	facts.survey = cluster_survey();
}

static void review(struct json_object *all, unsigned int hidden)
{
	struct json_object *ring = field_item(all, "rings", 0);

	if (now() > started + OUTDATED_S) {
		forget_ringd();
		g_clear_pointer(&facts.functions, json_object_put);
		functions_known = false;
	}
	set_name(field_number(ring, "node"), g_get_host_name());
	add_cluster(all, hidden);
	json_object_object_add(all, "health", verdict_of(all, &facts));
	if (now() < started + BUSY_PERIOD_S)
		return;
	started = now();
	ask_ringd(ring);
	ask_functions(all);
	ask_name(all);
}

bool survey_is_pending(void)
{
	return (ringd.busy && !facts.ringd && !facts.ringd_error) ||
	       (functions_busy && !functions_known) || cluster_is_pending() ||
	       table_health_is_pending();
}

static void on_idle(struct ev_loop *loop, struct ev_timer *w, int events)
{
	const struct member *host_member = w->data;

	facts.is_watched = false;
	if (host_member->r)
		json_object_put(status_snapshot(STATUS_HIDE_CLUSTER));
	facts.is_watched = true;
}

void survey_start(struct member *host_member)
{
	answered = g_hash_table_new(NULL, NULL);
	facts.is_watched = true;
	facts.names = json_object_new_object();
	call_init(&functions_call, on_functions);
	call_init(&name_call, on_name);
	status_set_review(review);
	/* A manager's private gateway needs no timer, and a host may run hundreds of managers. */
	if (ringapp_opts.private_gateway)
		return;
	ev_timer_init(&idle, on_idle, 0, IDLE_PERIOD_S);
	idle.data = host_member;
	ev_timer_start(EV_DEFAULT, &idle);
}
