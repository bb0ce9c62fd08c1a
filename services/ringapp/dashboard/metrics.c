// SPDX-License-Identifier: GPL-2.0-or-later
/* GET /metrics, in the Prometheus text format */
#include <unistd.h>

#include "common/util/prometheus.h"
#include "httpd/httpd.h"
#include "messages/messages.h"
#include "monitor/monitor.h"
#include "status/status.h"
#include "dashboard.h"

#define TYPE_METRICS		"text/plain; version=0.0.4; charset=utf-8"
#define SERVICE_REQUESTS	"ringapp_service_requests_total"
#define SERVICE_LATENCY		"ringapp_service_latency_seconds"
#define RINGWIDE		"dmring_ringwide_service_"
#define OTHER			"@other"
#define NAME_SIZE		64

/*
 * Each metric is found by a JSON pointer into the ring's status. Only its owner and root see
 * /stats.
 */
static const struct {
	const char *name;
	const char *pointer;
	const char *help;
} of_ring[] = {
	{ "dmring_members", "/members", "Members on this host" },
	{ "dmring_hosts", "/hosts", "Hosts in the view" },
	{ "dmring_view", "/view", "Current view number" },
	{ "dmring_elections_total", "/proxy/term", "Proxy elections on this host" },
	{ "dmring_messages_total", "/stats/messages", "Messages in this host's log" },
	{ "dmring_bytes_total", "/stats/bytes", "Payload bytes in this host's log" },
	{ "dmring_log_used_bytes", "/stats/log_used", "Log space not yet released" },
	{ "dmring_waits_total", "/stats/full", "Times a sender waited for space" },
	{ "dmring_dropped_total", "/stats/dropped", "Records skipped for slow readers" },
	{ "dmring_gaps_total", "/stats/gaps", "Times a reader was skipped" },
	{ "dmring_backlog_messages", "/stats/buffered", "Unread messages in the readers' memory" },
	{ "dmring_lagging_readers", "/stats/lagging", "Readers that are over the limit on lag" },
	{ "dmring_evicted_total", "/stats/evicted", "Members evicted" },
	{ "dmring_link_sent_bytes_total", "/stats/sent_bytes", "Bytes sent to the next host" },
	{ "dmring_link_received_bytes_total", "/stats/received_bytes",
	  "Bytes received from the previous host" },
	{ "dmring_link_ups_total", "/stats/link_ups", "Links that came up" },
	{ "dmring_link_errors_total", "/stats/link_errors", "Links that failed" },
	{ "dmring_direct_links", "/stats/direct_links", "Direct links that are up" },
	{ "dmring_direct_failures_total", "/stats/direct_failures",
	  "Direct links that could not be opened, or stalled" },
	{ "dmring_calls_replied_total", "/stats/calls_replied", "Requests that got a reply" },
	{ "dmring_calls_failed_total", "/stats/calls_failed", "Requests failed by the ring" },
};

/* The figures of the links with each neighbour */
static const struct link_metric {
	const char *name;
	const char *member;
	double per_unit;
	const char *help;
} of_link[] = {
	{ "dmring_link_rtt_seconds", "rtt_us", 1e6, "Smoothed round-trip time to a neighbour" },
	{ "dmring_link_retransmits_total", "retransmits", 1,
	  "TCP segments retransmitted to a neighbour" },
	{ "dmring_link_backlog_bytes", "backlog", 1, "Bytes waiting for the link to a neighbour" },
};

/* The figures of a service's calls, by their offsets in struct service_stats */
static const struct call_metric {
	const char *name;
	size_t offset;
	const char *help;
} of_calls[] = {
	{ "calls_total", offsetof(struct service_stats, calls),
	  "Calls that have ended" },
	{ "timeouts_total", offsetof(struct service_stats, timeouts),
	  "Calls whose deadline has passed" },
	{ "one_way_total", offsetof(struct service_stats, one_way),
	  "One-way requests" },
	{ "dropped_total", offsetof(struct service_stats, dropped),
	  "One-way requests that reached no server" },
	{ "jobs_done_total", offsetof(struct service_stats, jobs_done),
	  "Jobs that a worker has finished" },
	{ "jobs_failed_total", offsetof(struct service_stats, jobs_failed),
	  "Jobs that a worker has refused" },
	{ "jobs_unknown_total", offsetof(struct service_stats, jobs_unknown),
	  "Jobs that may have run, but whose worker is lost" },
	{ "jobs_waiting", offsetof(struct service_stats, jobs_waiting),
	  "Jobs that have been accepted and have not ended" },
	{ "pending_calls", offsetof(struct service_stats, pending),
	  "Calls that have not ended" },
	{ "backlog_requests", offsetof(struct service_stats, backlog),
	  "Requests that wait for a free server" },
};

/* Each gateway has the same ring-wide figures, so they must not share a name with one host's. */
struct call_family {
	const char *prefix;
	const char *help;
};

static const struct call_family of_host = { "dmring_service_", "this host" };
static const struct call_family of_whole_ring = {
	RINGWIDE, "all hosts; take the max over gateways, never the sum"
};

/* The series of one name in the kernel's statistics */
struct called {
	char service[DMRING_NAME_SIZE];
	const char *protocol;
	bool has_server;
	struct service_stats stats;
};

/*
 * The variable arguments are pairs of label name and value, followed by NULL. Gateways that share a
 * port add the label "pid", so that their counters do not form one series.
 */
static void sample(FILE *to, const char *name, double value, ...)
{
	bool is_own = g_str_has_prefix(name, "ringapp_") || g_str_has_prefix(name, RINGWIDE);
	static char pid[sizeof("-2147483648")];
	const char *const common[] = {
		"ring", ringapp_opts.ring, is_own ? "pid" : NULL, pid, NULL
	};
	va_list labels;

	if (!*pid)
		snprintf(pid, sizeof(pid), "%d", getpid());

	va_start(labels, value);
	prometheus_sample(to, name, value, common, labels);
	va_end(labels);
}

static void single(FILE *to, const char *name, double value, const char *help)
{
	prometheus_describe(to, name, help);
	sample(to, name, value, NULL);
}

static const char *node_of(struct json_object *o)
{
	return json_object_get_string(field(o, "node", json_type_int));
}

static void add_link(FILE *to, struct json_object *host, const char *direction)
{
	const char *state = field_text(host, direction);

	if (state[0] && strcmp(state, "none"))
		sample(to, "dmring_link_up", !strcmp(state, "up"), "node", node_of(host),
		       "direction", direction, NULL);
}

static void add_link_metric(FILE *to, const struct link_metric *m, struct json_object *all)
{
	struct json_object *host;

	prometheus_describe(to, m->name, m->help);
	report_for_each(host, all, "hosts")
		if (field(host, m->member, json_type_int))
			sample(to, m->name, field_number(host, m->member) / m->per_unit, "node",
			       node_of(host), NULL);
}

static void add_host_problems(FILE *to, struct json_object *health)
{
	struct json_object *host;

	prometheus_describe(to, "dmring_host_problem", "Whether ringd reports a problem of a host");
	report_for_each(host, health, "hosts")
		sample(to, "dmring_host_problem", field_flag(host, "problem"), "node",
		       node_of(host), NULL);
}

static void add_links(FILE *to, struct json_object *all)
{
	struct json_object *host;

	prometheus_describe(to, "dmring_link_up", "Whether a link to or from a neighbour is up");
	report_for_each(host, all, "hosts") {
		add_link(to, host, "in");
		add_link(to, host, "out");
	}
}

/* @offered is the result of services_offered(), here and below. */
static void add_servers(FILE *to, struct json_object *offered)
{
	struct json_object_iter service, host;

	prometheus_describe(to, "dmring_servers", "Members that offer a service");
	json_object_object_foreachC(offered, service)
		json_object_object_foreachC(field(service.val, "hosts", json_type_object), host)
			sample(to, "dmring_servers", json_object_get_double(host.val), "node",
			       host.key, "service", service.key, NULL);
}

static void add_lag(FILE *to, struct json_object *stats)
{
	if (field(stats, "max_lag_ms", json_type_int))
		single(to, "dmring_max_lag_seconds", field_number(stats, "max_lag_ms") / 1e3,
		       "Age of the oldest message that a reader has yet to read");
}

static void add_ring(FILE *to, struct json_object *all, struct json_object *offered)
{
	struct json_object *ring = NULL, *value;
	size_t i;

	if (all)
		ring = json_object_array_get_idx(field(all, "rings", json_type_array), 0);
	single(to, "dmring_up", health_ring_is_up(ring),
	       "The ring exists, and all its links are up");
	if (!ring)
		return;
	for (i = 0; i < G_N_ELEMENTS(of_ring); i++)
		if (!json_pointer_get(ring, of_ring[i].pointer, &value) && value)
			single(to, of_ring[i].name, json_object_get_double(value), of_ring[i].help);
	add_lag(to, field(ring, "stats", json_type_object));
	add_links(to, all);
	add_servers(to, offered);

	for (i = 0; i < G_N_ELEMENTS(of_link); i++)
		add_link_metric(to, &of_link[i], all);
	add_host_problems(to, field(all, "health", json_type_object));
}

/* Names that nobody serves, or has called recently, must not stay in the metrics for ever. */
static bool is_current(const struct called *c, struct json_object *offered)
{
	return c->has_server ||
	       (!service_is_notice(offered, c->service) && calls_are_recent(&c->stats));
}

static void read_calls(GArray *list, struct json_object *totals, struct json_object *offered)
{
	struct called c;

	json_object_object_foreach(totals, name, total) {
		if (!service_subject(name, c.service))
			continue;

		service_stats_read_net(total, &c.stats);
		c.protocol = strcmp(name, c.service) ? "http" : "native";
		c.has_server = field(offered, c.service, json_type_object);
		if (!is_current(&c, offered))
			continue;

		/* A user may have chosen the name of the further services. */
		if (!*name && field(totals, OTHER, json_type_object))
			continue;
		if (!*name)
			strcpy(c.service, OTHER);
		g_array_append_val(list, c);
	}
}

/* Adds a sample with the labels of @c, and with one further label unless @key is NULL. */
static void sample_of(FILE *to, const char *name, const struct called *c, double value,
		      const char *key, const char *text)
{
	sample(to, name, value, "service", c->service, "protocol", c->protocol, key, text, NULL);
}

static void add_call_latency(FILE *to, const char *name, const struct called *c)
{
	g_autofree char *bucket = g_strconcat(name, "_bucket", NULL);
	g_autofree char *sum = g_strconcat(name, "_sum", NULL);
	g_autofree char *total = g_strconcat(name, "_count", NULL);
	char le[G_ASCII_DTOSTR_BUF_SIZE];
	__u64 count = 0, bound;

	for (int i = 0; i < SERVICE_BUCKETS; i++) {
		count += c->stats.latency[i];
		bound = service_stats_bound_us(i);
		sample_of(to, bucket, c, count, "le",
			  bound ? g_ascii_formatd(le, sizeof(le), "%.9g", bound / 1e6) : "+Inf");
	}

	sample_of(to, sum, c, c->stats.latency_sum_ns / 1e9, NULL, NULL);
	sample_of(to, total, c, count, NULL, NULL);
}

/* Also sets @name to the metric's full name. */
static void describe_calls(FILE *to, char name[NAME_SIZE], const struct call_family *family,
			   const char *suffix, const char *help)
{
	g_autofree char *text = g_strdup_printf("%s (%s)", help, family->help);

	g_snprintf(name, NAME_SIZE, "%s%s", family->prefix, suffix);
	prometheus_describe(to, name, text);
}

static void add_call_series(FILE *to, const struct call_family *family,
			    const struct called *list, size_t count)
{
	const struct call_metric *m;
	char name[NAME_SIZE];
	size_t i;

	for (m = of_calls; m < of_calls + G_N_ELEMENTS(of_calls); m++) {
		describe_calls(to, name, family, m->name, m->help);
		for (i = 0; i < count; i++)
			sample_of(to, name, &list[i],
				  G_STRUCT_MEMBER(__u64, &list[i].stats, m->offset), NULL, NULL);
	}

	describe_calls(to, name, family, "errors_total", "Calls that have ended with an error");
	for (i = 0; i < count; i++)
		for (int kind = 0; kind < SERVICE_ERRORS; kind++)
			sample_of(to, name, &list[i], list[i].stats.errors[kind], "kind",
				  service_error_names[kind]);

	describe_calls(to, name, family, "failing", "Whether the calls are judged as failing");
	for (i = 0; i < count; i++)
		sample_of(to, name, &list[i], calls_are_failing(&list[i].stats, list[i].has_server),
			  NULL, NULL);

	describe_calls(to, name, family, "latency_seconds", "Time from a call to its reply");
	for (i = 0; i < count; i++)
		add_call_latency(to, name, &list[i]);
}

/* @totals is the result of service_stats_total(), or NULL. */
static void add_totals(FILE *to, const struct call_family *family, struct json_object *totals,
		       struct json_object *offered)
{
	g_autoptr(GArray) list = g_array_new(false, false, sizeof(struct called));
	char name[NAME_SIZE];

	describe_calls(to, name, family, "stats_available", "Whether this client gets the calls");
	sample(to, name, !!totals, NULL);
	if (!totals)
		return;

	read_calls(list, totals, offered);
	add_call_series(to, family, (const struct called *)list->data, list->len);
}

/* A client that gets this host's calls can add the hosts up itself, so no other host is asked. */
static bool wants_ringwide(struct json_object *ring, unsigned int hidden)
{
	return ring && !(hidden & STATUS_HIDE_CLUSTER) && !cluster_shows_host_calls(ring, hidden);
}

static void add_calls(FILE *to, struct json_object *ring, struct json_object *offered,
		      unsigned int hidden)
{
	struct json_object *services = NULL, *totals = json_object_new_object();

	if (ring && cluster_shows_host_calls(ring, hidden))
		services = service_stats_dump(monitor_dump, ringapp_opts.ring);

	/* Names that differ only in unprintable bytes have the same text, and become one series. */
	service_stats_total(totals, services);
	add_totals(to, &of_host, services ? totals : NULL, offered);
	json_object_put(totals);
	json_object_put(services);

	if (wants_ringwide(ring, hidden))
		add_totals(to, &of_whole_ring, cluster_totals(ring, hidden), offered);
}

static void add_requests(FILE *to)
{
	char text[G_ASCII_DTOSTR_BUF_SIZE];
	int i;

	prometheus_describe(to, "ringapp_requests_total", "HTTP requests by status code");
	for (i = 0; i < HTTP_STATUS_END; i++) {
		if (!counters_all.responses[i])
			continue;
		g_snprintf(text, sizeof(text), "%d", i);
		sample(to, "ringapp_requests_total", counters_all.responses[i], "code", text, NULL);
	}
	prometheus_describe(to, "ringapp_wait_seconds",
			    "Time from a service request to its response");
	for (i = 0; i < WAIT_BUCKETS; i++)
		sample(to, "ringapp_wait_seconds_bucket", counters_all.waits[i], "le",
		       g_ascii_formatd(text, sizeof(text), "%g", counters_wait_bounds[i]), NULL);
	sample(to, "ringapp_wait_seconds_bucket", counters_all.waits_count, "le", "+Inf", NULL);
	sample(to, "ringapp_wait_seconds_sum", counters_all.waits_sum, NULL);
	sample(to, "ringapp_wait_seconds_count", counters_all.waits_count, NULL);
	single(to, "ringapp_retries_total", counters_all.retries, "Retries after a server died");
	single(to, "ringapp_broken_total", counters_all.broken, "Truncated responses");
}

static void add_statuses(FILE *to, const char *name, const struct traffic *t)
{
	char code[sizeof("4294967295")];
	int i;

	for (i = 0; i < TRAFFIC_CODES && t->codes[i].count; i++) {
		g_snprintf(code, sizeof(code), "%u", t->codes[i].status);
		sample(to, name, t->codes[i].count, "service", t->service, "code", code, NULL);
	}
	for (i = 0; i < TRAFFIC_CLASSES; i++) {
		if (!t->classes[i])
			continue;
		g_snprintf(code, sizeof(code), "%dxx", i);
		sample(to, name, t->classes[i], "service", t->service, "code", code, NULL);
	}
}

static void add_latencies(FILE *to, const struct traffic *t)
{
	char text[G_ASCII_DTOSTR_BUF_SIZE];
	__u64 count = 0;
	int i;

	for (i = 0; i < TRAFFIC_BUCKETS; i++) {
		count += t->buckets[i];
		sample(to, SERVICE_LATENCY "_bucket", count, "service", t->service, "le",
		       g_ascii_formatd(text, sizeof(text), "%g", traffic_bounds[i]), NULL);
	}
	sample(to, SERVICE_LATENCY "_bucket", t->count, "service", t->service, "le", "+Inf", NULL);
	sample(to, SERVICE_LATENCY "_sum", t->seconds, "service", t->service, NULL);
	sample(to, SERVICE_LATENCY "_count", t->count, "service", t->service, NULL);
}

/* The next service that has a server or a recent request; see traffic_next() */
static const struct traffic *next_current(const struct traffic *t, struct json_object *offered)
{
	do
		t = traffic_next(t);
	while (t && !traffic_is_recent(t) && !field(offered, t->service, json_type_object) &&
	       strcmp(t->service, TRAFFIC_UNKNOWN));
	return t;
}

static void add_services(FILE *to, struct json_object *offered)
{
	const struct traffic *t = NULL;

	prometheus_describe(to, SERVICE_REQUESTS, "Requests by service and status code");
	while ((t = next_current(t, offered)))
		add_statuses(to, SERVICE_REQUESTS, t);

	prometheus_describe(to, SERVICE_LATENCY,
			    "Time from a request to the start of its response");
	while ((t = next_current(t, offered)))
		add_latencies(to, t);
}

static void add_messages(FILE *to)
{
	single(to, "ringapp_messages_total", counters_all.messages, "Messages read");
	single(to, "ringapp_bytes_total", counters_all.bytes, "Payload bytes read");
	single(to, "ringapp_message_rate", counters_of_second(1).messages,
	       "Messages read in the last second");
	single(to, "ringapp_posted_total", counters_all.posted, "Messages sent for clients");
	single(to, "ringapp_missed_total", counters_all.missed, "Gaps reported to clients");
	single(to, "ringapp_backlog_bytes", feed_state.history.bytes, "Size of the history");
	single(to, "ringapp_streams", counters_all.streams, "Open event streams");
	single(to, "ringapp_page_members", counters_all.page_members, "Pages with a slot");
}

/* The snapshot itself asks no other host. */
static struct json_object *snapshot_for(unsigned int hidden)
{
	bool is_checked = rights_are_checked(&ringapp_opts.http);

	return status_snapshot((is_checked ? hidden : 0) | STATUS_HIDE_CLUSTER);
}

static void print_all(FILE *to, struct json_object *all, unsigned int hidden)
{
	struct json_object *offered = services_offered(field(all, "services", json_type_array));

	add_ring(to, all, offered);
	add_calls(to, field_item(all, "rings", 0), offered, hidden);
	add_requests(to);
	if (!(hidden & STATUS_HIDE_NAMES))
		add_services(to, offered);
	add_messages(to);
	json_object_put(offered);
}

static void respond(struct request *req, struct json_object *all, unsigned int hidden)
{
	g_autofree char *text = NULL;
	bool is_complete = false;
	size_t len;
	FILE *to = open_memstream(&text, &len);

	if (to) {
		print_all(to, all, hidden);
		is_complete = !ferror(to);
		is_complete &= !fclose(to);
	}

	if (!is_complete)
		request_fail(req, -ENOMEM, "cannot print the metrics: out of memory");
	else
		request_respond(req, HTTP_OK, TYPE_METRICS, text, len);
}

/* The scrapes that wait for ringd's survey */
static GQueue waiting;

static void respond_to_waiting(void)
{
	struct json_object *all;
	struct request *req;
	unsigned int hidden;

	while ((req = g_queue_pop_head(&waiting))) {
		hidden = permission_hidden_fields(req);
		all = snapshot_for(hidden);
		respond(req, all, hidden);
		json_object_put(all);
	}
}

static void start_scrape(struct request *req)
{
	unsigned int hidden = permission_hidden_fields(req);
	struct json_object *all = snapshot_for(hidden), *ring = field_item(all, "rings", 0);

	if (wants_ringwide(ring, hidden) && !cluster_is_fresh()) {
		g_queue_push_tail(&waiting, req);
		cluster_await(ring, respond_to_waiting);
	} else {
		respond(req, all, hidden);
	}
	json_object_put(all);
}

static void forget_scrape(struct request *req)
{
	g_queue_remove(&waiting, req);
}

void metrics_respond(struct request *req)
{
	static const struct request_ops ops = { .body = start_scrape, .end = forget_scrape };

	request_set_handler(req, &ops, 0, 1);
}
