// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Output fields of the kernel's objects
 *
 * ringapp serves the OUT_PUBLIC() fields over HTTP. A field is not public if it would reveal who
 * sends how much, or help to impersonate a host. A public field that the kernel does not tell every
 * user needs OUT_OWNER or OUT_ADMIN.
 */
#include <stdio.h>
#include <time.h>

#include <json-c/json.h>
#include <linux/dmring.h>
#include <linux/dmring_netlink.h>

#include "format.h"
#include "ring-options.h"

/* Like out_uint(), but omits a missing attribute. */
static struct json_object *optional_uint(const struct out_field *f, const struct nlattr *attr)
{
	return attr ? out_uint(f, attr) : NULL;
}

#define RING(name)	DMRING_A_RING_##name
#define PROXY(name)	DMRING_A_PROXY_##name
#define PEER(name)	DMRING_A_PEER_##name
#define MEMBER(name)	DMRING_A_MEMBER_##name
#define VIEW(name)	DMRING_A_VIEW_##name
#define HOST(name)	DMRING_A_VIEW_HOST_##name
#define SERVICE(name)	DMRING_A_SERVICE_##name
#define STATUS(name)	DMRING_A_STATUS_##name
#define EVENT(name)	DMRING_A_EVENT_##name

#define STAT(word, name) \
	OUT_PUBLIC(word, out_nullable, DMRING_A_STAT_##name, .flags = OUT_OWNER)
#define OPTIONS(line)		OUT("options", NULL, 0, .flags = OUT_FLAT, .bit = (line), \
				    .get_sub = ring_options_fields)

const struct out_field fields_proxy[] = {
	OUT_PUBLIC("member", out_nullable, PROXY(MEMBER)),
	OUT_PUBLIC("pid", out_nullable, PROXY(PID)),
	OUT_PUBLIC("term", out_nullable, PROXY(TERM)),
	OUT_PUBLIC("since_ms", out_nullable, PROXY(SINCE_MS)),
	OUT_PUBLIC("reason", out_enum, PROXY(REASON), .names = names_term),
	OUT_PUBLIC("terms", out_nullable, PROXY(TERMS), .flags = OUT_STATS),
	OUT_PUBLIC("served_ms", out_nullable, PROXY(SERVED_MS), .flags = OUT_STATS),
	OUT("carried", out_nullable, PROXY(CARRIED), .flags = OUT_STATS),
	OUT("carried_bytes", out_nullable, PROXY(CARRIED_BYTES), .flags = OUT_STATS),
	OUT_PUBLIC("takeover_ns", out_nullable, PROXY(TAKEOVER_NS), .flags = OUT_STATS),
	OUT_PUBLIC("takeover_at", out_nullable, PROXY(TAKEOVER_AT), .flags = OUT_STATS),
	{ }
};

static const struct out_field stat_fields[] = {
	STAT("messages", MESSAGES),
	STAT("bytes", BYTES),
	STAT("log_used", LOG_USED),
	STAT("full", FULL),
	STAT("dropped", DROPPED),
	STAT("left", LEFT),
	STAT("killed", KILLED),
	STAT("evicted", EVICTED),
	STAT("rejected", REJECTED),
	STAT("wakes", WAKES),
	STAT("sent", SENT),
	STAT("sent_bytes", SENT_BYTES),
	STAT("received", RECEIVED),
	STAT("received_bytes", RECEIVED_BYTES),
	STAT("duplicates", DUPLICATES),
	STAT("link_ups", LINK_UPS),
	STAT("link_errors", LINK_ERRORS),
	STAT("refused", REFUSED),
	STAT("events_lost", EVENTS_LOST),
	STAT("calls", CALLS),
	STAT("calls_replied", CALLS_REPLIED),
	STAT("calls_failed", CALLS_FAILED),
	STAT("calls_open", CALLS_OPEN),
	STAT("served", SERVED),
	STAT("stale", STALE),
	STAT("direct_links", DIRECT_LINKS),
	STAT("direct_sent", DIRECT_SENT),
	STAT("direct_relayed", DIRECT_RELAYED),
	STAT("direct_failures", DIRECT_FAILURES),
	STAT("direct_down", DIRECT_DOWN),
	STAT("express_copies", EXPRESS_COPIES),
	STAT("gaps", GAPS),
	STAT("buffered", BUFFERED),
	STAT("max_lag_ms", MAX_LAG_MS),
	STAT("lagging", LAGGING),
	STAT("undelivered", UNDELIVERED),
	STAT("undelivered_recent", UNDELIVERED_RECENT),
	{ }
};

const struct out_field fields_ring[] = {
	OUT_PUBLIC("name", out_str, RING(NAME), .text = "ring"),
	OPTIONS(OPTION_LINE_NETWORK),
	OUT("auth", out_enum, RING(AUTH), .names = names_auth),
	OUT_PUBLIC("state", out_enum, RING(STATE), .names = names_state, .words = WORDS_RING),
	OUT_PUBLIC("members", out_uint, RING(MEMBERS), .flags = OUT_LINE),
	OUT_PUBLIC("hosts", out_uint, RING(HOSTS)),
	OUT_PUBLIC("view", out_uint, RING(VIEW)),
	OUT("incarnation", out_hex, RING(INCARNATION)),
	OUT_PUBLIC("proxy", out_nest, RING(PROXY), .sub = fields_proxy),
	OPTIONS(OPTION_LINE_LIMITS),
	OPTIONS(OPTION_LINE_ACCESS),
	OUT_PUBLIC("default_owner", out_bool, RING(DEFAULT_OWNER), .flags = OUT_STATS),
	OUT("unreadable", out_flag, RING(UNREADABLE), .flags = OUT_STATS),
	OUT_PUBLIC("mem_ring", out_uint, RING(MEM_RING), .flags = OUT_LINE),
	OUT_PUBLIC("mem_member", out_uint, RING(MEM_MEMBER)),
	OUT_PUBLIC("stats", out_nest, RING(STATS), .flags = OUT_LINE | OUT_STATS,
		   .sub = stat_fields),
	OUT_PUBLIC("rejections", optional_uint, RING(REJECTIONS), .flags = OUT_LINE),
	OUT_PUBLIC("rejection_ms", optional_uint, RING(REJECTION_MS)),
	OUT_PUBLIC("rejection_why", out_str, RING(REJECTION_WHY)),
	OUT_PUBLIC("held_by", optional_uint, RING(HELD_BY), .flags = OUT_LINE),
	OUT_PUBLIC("why", out_str, RING(WHY), .flags = OUT_LINE, .words = WORDS_REASON),
	{ }
};

static const struct out_field link_figures[] = {
	OUT_PUBLIC("rtt_us", out_nullable, PEER(RTT)),
	OUT_PUBLIC("retransmits", out_nullable, PEER(RETRANSMITS)),
	OUT_PUBLIC("backlog", out_nullable, PEER(BACKLOG), .words = WORDS_LINK),
	{ }
};

const struct out_field fields_link[] = {
	OUT_PUBLIC("node", out_uint, PEER(NODE)),
	OUT("link", NULL, 0, .flags = OUT_FLAT, .sub = link_figures),
	{ }
};

const struct out_field fields_peer[] = {
	OUT_PUBLIC("ring", out_str, PEER(RING)),
	OUT_PUBLIC("node", out_uint, PEER(NODE)),
	OUT_PUBLIC("addr", out_addr, PEER(ADDR)),
	OUT_PUBLIC("out", out_enum, PEER(OUT), .names = names_link),
	OUT_PUBLIC("in", out_enum, PEER(IN), .names = names_link),
	OUT("incarnation", out_hex, PEER(INCARNATION)),
	OUT("link", NULL, 0, .flags = OUT_FLAT, .sub = link_figures),
	OUT("have", out_nullable, PEER(HAVE), .flags = OUT_STATS),
	OUT("stable", out_nullable, PEER(STABLE), .flags = OUT_STATS),
	OUT("carried", out_nullable, PEER(CARRIED), .flags = OUT_STATS),
	OUT_PUBLIC("why", out_str, PEER(WHY), .flags = OUT_LINE, .words = WORDS_REASON),
	{ }
};

const struct out_field fields_member[] = {
	OUT_PUBLIC("ring", out_str, MEMBER(RING)),
	OUT_PUBLIC("id", out_uint, MEMBER(ID)),
	OUT_PUBLIC("pid", out_uint, MEMBER(PID)),
	OUT_PUBLIC("comm", out_str, MEMBER(COMM)),
	OUT_PUBLIC("uid", out_uint, MEMBER(UID)),
	OUT_PUBLIC("weight", out_uint, MEMBER(WEIGHT)),
	OUT_PUBLIC("willing", out_bool, MEMBER(WILLING)),
	OUT_PUBLIC("services", out_str, MEMBER(SERVICE), .flags = OUT_EACH),
	OUT_PUBLIC("more_services", optional_uint, MEMBER(MORE_SERVICES)),
	OUT_PUBLIC("backlog", out_nullable, MEMBER(BACKLOG), .flags = OUT_ADMIN,
		   .words = WORDS_MEMBER),
	OUT_PUBLIC("no_echo", out_bit, MEMBER(FLAGS), .bit = DMRING_ATTACH_NO_ECHO),
	OUT_PUBLIC("send_only", out_bit, MEMBER(FLAGS), .bit = DMRING_ATTACH_SEND_ONLY),
	OUT_PUBLIC("poll", out_bit, MEMBER(FLAGS), .bit = DMRING_ATTACH_POLL),
	OUT_PUBLIC("lossy", out_bool, MEMBER(LOSSY)),
	OUT_PUBLIC("buffered", out_nullable, MEMBER(BUFFERED), .flags = OUT_ADMIN),
	OUT_PUBLIC("lag_ms", out_nullable, MEMBER(LAG_MS), .flags = OUT_ADMIN),
	OUT_PUBLIC("gaps", out_nullable, MEMBER(GAPS), .flags = OUT_ADMIN),
	OUT_PUBLIC("terms", out_uint, MEMBER(TERMS), .flags = OUT_STATS),
	OUT_PUBLIC("served_ms", out_uint, MEMBER(SERVED_MS), .flags = OUT_STATS),
	OUT("carried", out_nullable, MEMBER(CARRIED), .flags = OUT_STATS),
	OUT("carried_bytes", out_nullable, MEMBER(CARRIED_BYTES), .flags = OUT_STATS),
	OUT("sent", out_nullable, MEMBER(SENT), .flags = OUT_STATS),
	OUT_PUBLIC("dropped", out_nullable, MEMBER(DROPPED), .flags = OUT_STATS | OUT_ADMIN),
	OUT("rejected", out_nullable, MEMBER(REJECTED), .flags = OUT_STATS),
	OUT("calls", out_nullable, MEMBER(CALLS), .flags = OUT_STATS),
	OUT("held", out_nullable, MEMBER(HELD), .flags = OUT_STATS, .words = WORDS_MEMBER),
	OUT_PUBLIC("mem", out_uint, MEMBER(MEM), .flags = OUT_STATS),
	OUT_PUBLIC("lossy_by_choice", out_flag, MEMBER(LOSSY_BY_CHOICE), .flags = OUT_STATS),
	{ }
};

static const struct out_field view_host_fields[] = {
	OUT_PUBLIC("node", out_uint, HOST(NODE), .flags = OUT_BARE),
	OUT("incarnation", out_hex, HOST(INCARNATION), .flags = OUT_BARE),
	OUT("have", out_nullable, HOST(SEQ)),
	{ }
};

static const struct out_field next_fields[] = {
	OUT("node", out_uint, HOST(NODE), .flags = OUT_BARE),
	OUT("incarnation", out_hex, HOST(INCARNATION), .flags = OUT_BARE),
	OUT("stays", out_flag, HOST(STAYS)),
	{ }
};

static const struct out_field cut_fields[] = {
	OUT("node", out_uint, HOST(NODE), .flags = OUT_BARE),
	OUT("messages", out_uint, HOST(SEQ), .flags = OUT_BARE),
	OUT("reason", out_enum, HOST(REASON), .names = names_away),
	{ }
};

static const struct out_field record_fields[] = {
	OUT("number", out_uint, VIEW(NUMBER)),
	OUT("attempt", out_uint, VIEW(ATTEMPT)),
	OUT("prev", out_uint, VIEW(PREV)),
	OUT("sequencer", out_uint, VIEW(SEQUENCER)),
	OUT("quorum", out_flag, VIEW(QUORUM)),
	OUT("ordered", out_uint, VIEW(ORDERED)),
	OUT("base", out_uint, VIEW(BASE)),
	OUT("hosts", NULL, VIEW(HOST), .flags = OUT_EACH, .sub = next_fields),
	OUT("cut", NULL, VIEW(CUT), .flags = OUT_EACH, .sub = cut_fields),
	{ }
};

static struct json_object *out_record(const struct out_field *f, const struct nlattr *attr)
{
	return attr ? out_object(f->sub, attr) : NULL;
}

const struct out_field fields_view[] = {
	OUT_PUBLIC("ring", out_str, VIEW(RING)),
	OUT("view", out_uint, VIEW(NUMBER)),
	OUT("quorum", out_flag, VIEW(QUORUM)),
	OUT("phase", out_enum, VIEW(PHASE), .names = names_phase),
	OUT("incarnation", out_hex, VIEW(INCARNATION)),
	OUT("sequencer", out_nullable, VIEW(SEQUENCER)),
	OUT("base", out_nullable, VIEW(BASE)),
	OUT("ordered", out_nullable, VIEW(ORDERED)),
	OUT("safe", out_nullable, VIEW(SAFE)),
	OUT_PUBLIC("hosts", NULL, VIEW(HOST), .flags = OUT_LINE | OUT_EACH,
		   .sub = view_host_fields),
	OUT("prepared", out_nullable, VIEW(PREPARED), .flags = OUT_LINE),
	OUT("attempt", out_nullable, VIEW(ATTEMPT)),
	OUT("joins", out_flag, VIEW(JOIN)),
	OUT("next_incarnation", out_hex, VIEW(NEXT_INCARNATION)),
	OUT("complete", out_flag, VIEW(COMPLETE)),
	OUT("gave_up", out_flag, VIEW(GAVE_UP)),
	OUT("record", out_record, VIEW(RECORD), .flags = OUT_LINE, .sub = record_fields),
	{ }
};

#define CALLS(word, attr, ...)	OUT_PUBLIC(word, out_uint, DMRING_A_CALLS_##attr, __VA_ARGS__)

static const struct out_field call_error_fields[] = {
	CALLS("handler", HANDLER_ERRORS),
	CALLS("no_server", NO_SERVER),
	CALLS("rejected", REJECTED),
	CALLS("unknown", UNKNOWN),
	CALLS("cancelled", CANCELLED),
	{ }
};

static const struct out_field call_fields[] = {
	CALLS("calls", CALLS),
	CALLS("succeeded", SUCCEEDED),
	OUT_PUBLIC("errors", NULL, 0, .sub = call_error_fields),
	CALLS("timeouts", TIMEOUTS),
	CALLS("one_way", ONE_WAY),
	CALLS("dropped", DROPPED),
	CALLS("jobs_done", JOBS_DONE),
	CALLS("jobs_failed", JOBS_FAILED),
	CALLS("jobs_unknown", JOBS_UNKNOWN),
	CALLS("jobs_waiting", JOBS_WAITING),
	CALLS("jobs_unknown_recent", JOBS_UNKNOWN_RECENT),
	CALLS("jobs_held", JOBS_HELD),
	CALLS("pending", PENDING),
	CALLS("backlog", BACKLOG),
	CALLS("recent_calls", RECENT_CALLS),
	CALLS("recent_failures", RECENT_FAILURES),
	CALLS("latency_sum_ns", LATENCY_SUM_NS),
	CALLS("latency", LATENCY, .flags = OUT_EACH),
	CALLS("idle_ms", IDLE_MS),
	CALLS("succeeded_ms", SUCCEEDED_MS),
	CALLS("failed_ms", FAILED_MS, .flags = OUT_EACH),
	{ }
};

static struct json_object *out_calls(const struct out_field *f, const struct nlattr *attr)
{
	struct json_object *stats = attr ? out_object(f->sub, attr) : NULL;

	if (stats)
		json_object_object_add(stats, "errors", out_object(call_error_fields, attr));
	return stats;
}

const struct out_field fields_service[] = {
	OUT_PUBLIC("ring", out_str, SERVICE(RING)),
	OUT_PUBLIC("service", out_str, SERVICE(NAME)),
	OUT_PUBLIC("node", out_uint, SERVICE(NODE)),
	OUT_PUBLIC("members", out_uint, SERVICE(MEMBERS)),
	OUT_PUBLIC("busy", out_nullable, SERVICE(BUSY), .flags = OUT_ADMIN),
	OUT("stats", out_calls, SERVICE(CALLS), .sub = call_fields, .flags = OUT_STATS),
	{ }
};

const struct out_field fields_reservation[] = {
	OUT("ring", out_str, DMRING_A_RESERVATION_RING),
	OUT("service", out_str, DMRING_A_RESERVATION_NAME),
	OUT("user", out_uint, DMRING_A_RESERVATION_UID),
	OUT("source", out_enum, DMRING_A_RESERVATION_SOURCE, .names = names_reserved_by),
	{ }
};

const struct out_field fields_status[] = {
	OUT_PUBLIC("ring", out_str, STATUS(RING)),
	OUT_PUBLIC("node", out_uint, STATUS(NODE)),
	OUT_PUBLIC("member", out_uint, STATUS(MEMBER)),
	OUT_PUBLIC("state", out_uint, STATUS(STATE)),
	OUT_PUBLIC("progress", out_uint, STATUS(PROGRESS)),
	OUT_PUBLIC("text", out_str, STATUS(TEXT)),
	{ }
};

static struct json_object *time_now(const struct out_field *f, const struct nlattr *attr)
{
	struct timespec ts;
	char text[32];

	(void)f;
	(void)attr;
	clock_gettime(CLOCK_REALTIME, &ts);
	snprintf(text, sizeof(text), "%lld.%06ld", (long long)ts.tv_sec, ts.tv_nsec / 1000);
	return json_object_new_double_s(ts.tv_sec + ts.tv_nsec / 1e9, text);
}

const struct out_field fields_event[] = {
	OUT_PUBLIC("time", time_now, 0, .flags = OUT_BARE),
	OUT_PUBLIC("ring", out_str, EVENT(RING)),
	OUT_PUBLIC("event", out_enum, EVENT(WHAT), .flags = OUT_BARE, .names = names_ntf,
		   .words = WORDS_RING),
	OUT_PUBLIC("member", optional_uint, EVENT(MEMBER)),
	OUT_PUBLIC("pid", optional_uint, EVENT(PID)),
	OUT_PUBLIC("reason", out_enum, EVENT(REASON), .names = names_reason),
	OUT_PUBLIC("term_reason", out_enum, EVENT(TERM_REASON), .names = names_term),
	OUT_PUBLIC("term", optional_uint, EVENT(TERM)),
	OUT_PUBLIC("duration_ms", optional_uint, EVENT(DURATION_MS)),
	OUT_PUBLIC("node", optional_uint, EVENT(NODE)),
	OUT_PUBLIC("view", optional_uint, EVENT(VIEW)),
	OUT_PUBLIC("why", out_str, EVENT(WHY), .words = WORDS_REASON),
	{ }
};
