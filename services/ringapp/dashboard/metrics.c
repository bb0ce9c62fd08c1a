// SPDX-License-Identifier: GPL-2.0-or-later
/* GET /metrics, in the Prometheus text format */
#include <unistd.h>

#include "common/health/service-stats.h"
#include "httpd/httpd.h"
#include "messages/messages.h"
#include "monitor/monitor.h"
#include "status/status.h"
#include "dashboard.h"

#define TYPE_METRICS		"text/plain; version=0.0.4; charset=utf-8"
#define SERVICE_REQUESTS	"ringapp_service_requests_total"
#define SERVICE_LATENCY		"ringapp_service_latency_seconds"
#define CALL_ERRORS		"dmring_service_errors_total"
#define CALL_LATENCY		"dmring_service_latency_seconds"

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

/* The figures of the calls of this host's members, by their offsets in struct service_stats */
static const struct call_metric {
	const char *name;
	size_t offset;
	const char *help;
} of_calls[] = {
	{ "dmring_service_calls_total", offsetof(struct service_stats, calls),
	  "Calls from this host that have ended" },
	{ "dmring_service_timeouts_total", offsetof(struct service_stats, timeouts),
	  "Calls from this host whose deadline has passed" },
	{ "dmring_service_one_way_total", offsetof(struct service_stats, one_way),
	  "One-way requests from this host" },
	{ "dmring_service_dropped_total", offsetof(struct service_stats, dropped),
	  "One-way requests from this host that reached no server" },
	{ "dmring_service_pending_calls", offsetof(struct service_stats, pending),
	  "Calls from this host that have not ended" },
	{ "dmring_service_backlog_requests", offsetof(struct service_stats, backlog),
	  "Requests that wait on this host for a free server" },
};

/* The series of one name in the kernel's statistics */
struct called {
	char *service;
	const char *protocol;
	struct service_stats stats;
};

static void describe(GString *to, const char *name, const char *help)
{
	const char *type = g_str_has_suffix(name, "_total") ? "counter" : "gauge";

	if (g_str_has_suffix(name, "_wait_seconds") || g_str_has_suffix(name, "_latency_seconds"))
		type = "histogram";
	g_string_append_printf(to, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

/*
 * Escapes only quotes and backslashes, because ring and service names have no control characters.
 */
static void label(GString *to, const char *name, const char *value)
{
	g_string_append_printf(to, "%s=\"", name);
	for (; *value; value++) {
		if (*value == '"' || *value == '\\')
			g_string_append_c(to, '\\');
		g_string_append_c(to, *value);
	}
	g_string_append_c(to, '"');
}

/* Gateways that share a port add the label "pid", so that their counters do not form one series. */
static void label_process(GString *to, const char *metric)
{
	static pid_t pid;

	pid = pid ?: getpid();
	if (g_str_has_prefix(metric, "ringapp_"))
		g_string_append_printf(to, ",pid=\"%d\"", pid);
}

/* The variable arguments are pairs of label name and value, followed by NULL. */
static void sample(GString *to, const char *name, double value, ...)
{
	va_list labels;

	g_string_append_printf(to, "%s{", name);
	label(to, "ring", ringapp_opts.ring);
	label_process(to, name);
	va_start(labels, value);
	while ((name = va_arg(labels, const char *))) {
		g_string_append_c(to, ',');
		label(to, name, va_arg(labels, const char *));
	}
	va_end(labels);
	g_string_append_printf(to, "} %.16g\n", value);
}

static void single(GString *to, const char *name, double value, const char *help)
{
	describe(to, name, help);
	sample(to, name, value, NULL);
}

static const char *node_of(struct json_object *o)
{
	return json_object_get_string(field(o, "node", json_type_int));
}

static void add_link(GString *to, struct json_object *host, const char *direction)
{
	const char *state = field_text(host, direction);

	if (state[0] && strcmp(state, "none"))
		sample(to, "dmring_link_up", !strcmp(state, "up"), "node", node_of(host),
		       "direction", direction, NULL);
}

static void add_link_metric(GString *to, const struct link_metric *m, struct json_object *all)
{
	struct json_object *host;

	describe(to, m->name, m->help);
	report_for_each(host, all, "hosts")
		if (field(host, m->member, json_type_int))
			sample(to, m->name, field_number(host, m->member) / m->per_unit, "node",
			       node_of(host), NULL);
}

static void add_host_problems(GString *to, struct json_object *health)
{
	struct json_object *host;

	describe(to, "dmring_host_problem", "Whether ringd reports a problem of a host");
	report_for_each(host, health, "hosts")
		sample(to, "dmring_host_problem", field_flag(host, "problem"), "node",
		       node_of(host), NULL);
}

static void add_lists(GString *to, struct json_object *hosts, struct json_object *services)
{
	struct json_object *o;
	size_t i;

	describe(to, "dmring_link_up", "Whether a link to or from a neighbour is up");
	for (i = 0; (o = json_object_array_get_idx(hosts, i)); i++) {
		add_link(to, o, "in");
		add_link(to, o, "out");
	}
	describe(to, "dmring_servers", "Members that offer a service");
	for (i = 0; (o = json_object_array_get_idx(services, i)); i++)
		sample(to, "dmring_servers", field_number(o, "members"), "node", node_of(o),
		       "service", field_text(o, "service"), NULL);
}

static void add_lag(GString *to, struct json_object *stats)
{
	if (field(stats, "max_lag_ms", json_type_int))
		single(to, "dmring_max_lag_seconds", field_number(stats, "max_lag_ms") / 1e3,
		       "Age of the oldest message that a reader has yet to read");
}

static void add_ring(GString *to, struct json_object *all)
{
	struct json_object *ring = NULL, *value;
	const char *state;
	size_t i;

	if (all)
		ring = json_object_array_get_idx(field(all, "rings", json_type_array), 0);
	state = field_text(ring, "state");
	single(to, "dmring_up", !strcmp(state, "up") || !strcmp(state, "closed"),
	       "The ring exists, and all its links are up");
	if (!ring)
		return;
	for (i = 0; i < G_N_ELEMENTS(of_ring); i++)
		if (!json_pointer_get(ring, of_ring[i].pointer, &value) && value)
			single(to, of_ring[i].name, json_object_get_double(value), of_ring[i].help);
	add_lag(to, field(ring, "stats", json_type_object));
	add_lists(to, field(all, "hosts", json_type_array),
		  field(all, "services", json_type_array));

	for (i = 0; i < G_N_ELEMENTS(of_link); i++)
		add_link_metric(to, &of_link[i], all);
	add_host_problems(to, field(all, "health", json_type_object));
}

static void clear_called(void *called)
{
	g_free(((struct called *)called)->service);
}

/* Names that differ only in unprintable bytes have the same text, and must be one series. */
static void read_calls(GArray *list, struct json_object *services)
{
	struct json_object *totals = json_object_new_object();
	struct called c;
	bool is_http;

	service_stats_total(totals, services);
	json_object_object_foreach(totals, name, total) {
		service_stats_read(total, &c.stats);
		is_http = false;
		c.service = *name ? call_rates_subject(name, &c.stats, &is_http) :
				    g_strdup("@other");
		c.protocol = is_http ? "http" : "native";
		if (c.service)
			g_array_append_val(list, c);
	}
	json_object_put(totals);
}

/* Adds a sample with the labels of @c, and with one further label unless @key is NULL. */
static void sample_of(GString *to, const char *name, const struct called *c, double value,
		      const char *key, const char *text)
{
	sample(to, name, value, "service", c->service, "protocol", c->protocol, key, text, NULL);
}

static void add_call_latency(GString *to, const struct called *c)
{
	char le[G_ASCII_DTOSTR_BUF_SIZE];
	__u64 count = 0, bound;

	for (int i = 0; i < SERVICE_BUCKETS; i++) {
		count += c->stats.latency[i];
		bound = service_stats_bound_us(i);
		sample_of(to, CALL_LATENCY "_bucket", c, count, "le",
			  bound ? g_ascii_formatd(le, sizeof(le), "%.9g", bound / 1e6) : "+Inf");
	}

	sample_of(to, CALL_LATENCY "_sum", c, c->stats.latency_sum_ns / 1e9, NULL, NULL);
	sample_of(to, CALL_LATENCY "_count", c, count, NULL, NULL);
}

static void add_call_series(GString *to, const struct called *list, size_t count)
{
	const struct call_metric *m;
	size_t i;

	for (m = of_calls; m < of_calls + G_N_ELEMENTS(of_calls); m++) {
		describe(to, m->name, m->help);
		for (i = 0; i < count; i++)
			sample_of(to, m->name, &list[i],
				  G_STRUCT_MEMBER(__u64, &list[i].stats, m->offset), NULL, NULL);
	}

	describe(to, CALL_ERRORS, "Calls from this host that have ended with an error, by kind");
	for (i = 0; i < count; i++)
		for (int kind = 0; kind < SERVICE_ERRORS; kind++)
			sample_of(to, CALL_ERRORS, &list[i], list[i].stats.errors[kind], "kind",
				  service_error_names[kind]);

	describe(to, CALL_LATENCY, "Time from a call on this host to its server's reply");
	for (i = 0; i < count; i++)
		add_call_latency(to, &list[i]);
}

/* Only this host's counters appear, so that a sum over the hosts counts each call once. */
static void add_calls(GString *to, struct json_object *ring, unsigned int hidden)
{
	g_autoptr(GArray) list = g_array_new(false, false, sizeof(struct called));
	struct json_object *services = NULL;

	if (ring && cluster_shows_host_calls(ring, hidden))
		services = service_stats_dump(monitor_dump, ringapp_opts.ring);
	single(to, "dmring_service_stats_available", !!services,
	       "Whether this client gets the metrics of this host's calls");
	if (!services)
		return;

	g_array_set_clear_func(list, clear_called);
	read_calls(list, services);
	add_call_series(to, (const struct called *)list->data, list->len);
	json_object_put(services);
}

static void add_requests(GString *to)
{
	char text[G_ASCII_DTOSTR_BUF_SIZE];
	int i;

	describe(to, "ringapp_requests_total", "HTTP requests by status code");
	for (i = 0; i < HTTP_STATUS_END; i++) {
		if (!counters_all.responses[i])
			continue;
		g_snprintf(text, sizeof(text), "%d", i);
		sample(to, "ringapp_requests_total", counters_all.responses[i], "code", text, NULL);
	}
	describe(to, "ringapp_wait_seconds", "Time from a service request to its response");
	for (i = 0; i < WAIT_BUCKETS; i++)
		sample(to, "ringapp_wait_seconds_bucket", counters_all.waits[i], "le",
		       g_ascii_formatd(text, sizeof(text), "%g", counters_wait_bounds[i]), NULL);
	sample(to, "ringapp_wait_seconds_bucket", counters_all.waits_count, "le", "+Inf", NULL);
	sample(to, "ringapp_wait_seconds_sum", counters_all.waits_sum, NULL);
	sample(to, "ringapp_wait_seconds_count", counters_all.waits_count, NULL);
	single(to, "ringapp_retries_total", counters_all.retries, "Retries after a server died");
	single(to, "ringapp_broken_total", counters_all.broken, "Truncated responses");
}

static void add_statuses(GString *to, const char *name, const struct traffic *t)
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

static void add_latencies(GString *to, const struct traffic *t)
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

static void add_services(GString *to)
{
	const struct traffic *t;

	describe(to, SERVICE_REQUESTS, "Requests by service and status code");
	for (t = traffic_next(NULL); t; t = traffic_next(t))
		add_statuses(to, SERVICE_REQUESTS, t);
	describe(to, SERVICE_LATENCY, "Time from a request to the start of its response");
	for (t = traffic_next(NULL); t; t = traffic_next(t))
		add_latencies(to, t);
}

static void add_messages(GString *to)
{
	single(to, "ringapp_messages_total", counters_all.messages, "Messages read");
	single(to, "ringapp_bytes_total", counters_all.bytes, "Payload bytes read");
	single(to, "ringapp_message_rate", counters_of_second(1).messages,
	       "Messages read in the last second");
	single(to, "ringapp_posted_total", counters_all.posted, "Messages sent for clients");
	single(to, "ringapp_missed_total", counters_all.missed, "Gaps reported to clients");
	single(to, "ringapp_backlog_bytes", feed_state.backlog.bytes, "Size of the replay backlog");
	single(to, "ringapp_streams", counters_all.streams, "Open event streams");
	single(to, "ringapp_page_members", counters_all.page_members, "Pages with a slot");
}

void metrics_respond(struct request *req)
{
	unsigned int hidden = permission_hidden_fields(req);
	GString *text = g_string_new(NULL);
	struct json_object *all;

	/* A scrape asks no other host. */
	all = status_snapshot((rights_are_checked() ? hidden : 0) | STATUS_HIDE_CLUSTER);

	add_ring(text, all);
	add_calls(text, field_item(all, "rings", 0), hidden);
	add_requests(text);
	add_services(text);
	add_messages(text);
	request_respond(req, HTTP_OK, TYPE_METRICS, text->str, text->len);
	g_string_free(text, true);
	json_object_put(all);
}
