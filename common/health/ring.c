// SPDX-License-Identifier: GPL-2.0-or-later
/* The health of a ring, its hosts and its links */
#include <stdlib.h>

#include "common/proto/ringd-client.h"
#include "health.h"

#define UNSAFE_BOOTSTRAP \
	"a host that starts cut off and without state can found a second ring, which breaks " \
	"locks, commits and singletons; set \"bootstrap manual\" in the \"ring\" line on all hosts"

#define KEEPS_DYNAMIC \
	"the ring keeps its stored rule \"quorum dynamic\", with which removing a running host " \
	"can split it; add \"quorum majority\" or \"quorum dynamic\" to the \"ring\" line"

/* A rejected member is a problem at first, and then a notice. */
#define REJECTION_PROBLEM_S	60
#define REJECTION_NOTICE_S	(24 * 3600)
#define REJECTION		"a member was rejected %llu s ago (%llu in all): %s"

static bool has_state(struct json_object *ring, enum dmring_ring_state state)
{
	return !strcmp(field_text(ring, "state"), names_state[state]);
}

bool health_ring_is_up(struct json_object *ring)
{
	return has_state(ring, DMRING_RING_UP) || has_state(ring, DMRING_RING_CLOSED);
}

static bool is_base_of(const char *base, struct json_object *ring)
{
	char control[DMRING_NAME_SIZE];

	return !strcmp(control_name(base, control), field_text(ring, "name")) ||
	       (*base && !strcmp(base, field_text(ring, "like")));
}

/* A host's problem usually affects the rings that follow its ring, too. It is listed once. */
static bool is_known(struct json_object *report, const struct subject *s)
{
	struct json_object *p;

	report_for_each(p, report, "problems")
		if (is_base_of(field_text(p, "ring"), s->ring) &&
		    !strcmp(field_text(p, "kind"), s->kind) &&
		    !strcmp(field_text(p, "name"), s->name))
			return true;
	return false;
}

static void add_ringd_problem(struct json_object *report, struct json_object *ring,
			      struct json_object *p)
{
	enum health health = field_flag(p, "unavailable") ? UNAVAILABLE : DEGRADED;
	struct subject s = { ring, "ring", field_text(ring, "name") };
	char name[NAME_OF_HOST_SIZE];
	struct json_object *added;

	if (field_number(p, "node")) {
		s.kind = "host";
		s.name = name_of_host(ring, field_number(p, "node"), name);
	}
	if (is_known(report, &s)) {
		report_lower(ring, health);
		return;
	}

	added = report_problem(report, &s, health, field_text(p, "hint"), "%s",
			       field_text(p, "cause"));
	if (*field_text(p, "step")) {
		report_set_text(added, "step", field_text(p, "step"));
		field_set_number(added, "awaited", field_number(p, "awaited"));
	}
}

/* This is no problem: the ring works, and its exit status must not change with an upgrade. */
void health_warn_bootstrap(struct json_object *report, struct json_object *ring)
{
	const char *base = field_text(ring, "unsafe_bootstrap");
	struct json_object *notice;

	if (!*base)
		return;

	report_for_each(notice, report, "notices")
		if (!strcmp(field_text(notice, "ring"), base) &&
		    !strcmp(field_text(notice, "text"), UNSAFE_BOOTSTRAP))
			return;
	report_notice(report, base, UNSAFE_BOOTSTRAP);
}

void health_check_rejection(struct json_object *report, struct json_object *ring,
			    struct json_object *status)
{
	const struct subject s = { ring, "ring", field_text(ring, "name") };
	const char *hint = field_text(status, "rejected");

	if (*hint)
		report_problem(report, &s, DEGRADED, hint,
			       "the ring does not run as the configuration file says");
}

static void add_from_ringd(struct json_object *report, struct json_object *ring,
			   struct json_object *status)
{
	struct json_object *item, *hosts = ringd_status_hosts(status);
	size_t i = json_object_array_length(hosts);

	while (i--)
		if (field_flag(field_item(status, "hosts", i), "removed"))
			json_object_array_del_idx(hosts, i, 1);
	json_object_object_add(ring, "hosts", hosts);
	report_for_each(item, ring, "hosts")
		json_object_object_del(item, "ring");
	report_set_text(ring, "quorum", field_text(status, "quorum"));
	report_for_each(item, status, "problems")
		add_ringd_problem(report, ring, item);
	health_check_rejection(report, ring, status);

	if (field_flag(status, "keeps_dynamic"))
		report_notice(report, field_text(ring, "name"), KEEPS_DYNAMIC);
	if (*field_text(status, "unsafe_bootstrap"))
		report_set_text(ring, "unsafe_bootstrap", field_text(status, "unsafe_bootstrap"));
	if (field_flag(status, "has_data"))
		health_warn_bootstrap(report, ring);
}

/* ringd also adopts rings that "ringctl up" has created, which are not marked as coordinated. */
static void ask_ringd(struct json_object *report, const struct subject *s, bool needs_ringd,
		      health_ringd_fn show)
{
	struct json_object *status;
	char *why;
	int err = show(s->name, &status, &why);

	if (!err) {
		add_from_ringd(report, s->ring, status);
		json_object_put(status);
		return;
	}
	if (err == -EACCES)
		report_unchecked(report, "control rings");
	else if (needs_ringd && err == -EINPROGRESS)
		report_unknown(report, s->ring,
			       "cannot check the hosts: ringd has not answered yet");
	else if (needs_ringd && ringd_is_out_of_reach(err))
		report_unchecked(report, UNCHECKED_HOSTS);
	else if (needs_ringd)
		report_problem(report, s, DEGRADED, SEE_RINGD,
			       "this host cannot take part in a view change: %s", why);
	free(why);
}

static void check_rejected_members(struct json_object *report, const struct subject *s,
				   struct json_object *shown)
{
	__u64 count = field_number(shown, "rejections");
	__u64 age = field_number(shown, "rejection_ms") / 1000;
	const char *why = field_text(shown, "rejection_why");

	if (!count)
		return;

	if (age < REJECTION_PROBLEM_S)
		report_problem(report, s, DEGRADED,
			       "raise that limit, or stop members; see \"ringctl member show\"",
			       REJECTION, age, count, why);
	else if (age < REJECTION_NOTICE_S)
		report_notice(report, s->name, REJECTION, age, count, why);
}

static void report_stall(struct json_object *report, const struct subject *s,
			 struct json_object *shown)
{
	__u32 node = field_number(shown, "held_by");
	char name[NAME_OF_HOST_SIZE];

	if (node)
		report_problem(report, s, DEGRADED, "\"ringctl health\" there names the process",
			       "senders wait for a slow reader on %s (node %u)",
			       name_of_host(s->ring, node, name), node);
	else
		report_problem(report, s, DEGRADED, "see \"ringctl member show\"", "%s",
			       field_text(shown, "why"));
}

/* Only the ring's owner and root get this figure. A gap harms no other member. */
static void check_readers(struct json_object *report, const struct subject *s,
			  struct json_object *stats)
{
	if (field_number(stats, "lagging"))
		report_notice(report, s->name,
			      "readers on this host that are over the limit on lag and miss messages: %llu; see \"ringctl member show\"",
			      field_number(stats, "lagging"));
}

static void check_one_way(struct json_object *report, const struct subject *s,
			  struct json_object *stats)
{
	if (field_number(stats, "undelivered_recent"))
		report_problem(report, s, DEGRADED,
			       "the log of the kernel or of dmring-host has the cause; \"ringctl service show\" lists the servers",
			       "one-way requests that were dropped in the last few minutes: %llu",
			       field_number(stats, "undelivered_recent"));
}

struct json_object *health_check_ring(struct json_object *report, struct json_object *shown,
				      health_ringd_fn show)
{
	const char *name = field_text(shown, "name"), *why = field_text(shown, "why");
	struct subject s = { report_add_ring(report, name), "ring", name };
	bool is_up = health_ring_is_up(shown);

	field_set_text(s.ring, "state", field_text(shown, "state"));
	if (*field_text(shown, "like"))
		field_set_text(s.ring, "like", field_text(shown, "like"));
	if (field_flag(shown, "insecure"))
		json_object_object_add(s.ring, "insecure", json_object_new_boolean(true));
	field_set_number(s.ring, "node", field_number(shown, "node"));
	field_set_number(s.ring, "members", field_number(shown, "members"));
	field_set_number(s.ring, "view", field_number(shown, "view"));
	if (!has_state(shown, DMRING_RING_UP))
		ask_ringd(report, &s, field_flag(shown, "coordinated"), show);
	if (is_up && field_number(field(shown, "stats", json_type_object), "direct_down"))
		report_notice(report, name,
			      "requests to some hosts go round the ring, because their direct links fail; the log of the kernel or of dmring-host has the cause");
	if (!is_up && report_health(s.ring) != UNAVAILABLE)
		report_problem(report, &s, UNAVAILABLE, "check that host, and the path to it",
			       "the ring is %s%s%s",
			       text_word(WORDS_RING, field_text(shown, "state")), *why ? ": " : "",
			       why);
	else if (is_up && *why && report_health(s.ring) != UNAVAILABLE)
		report_stall(report, &s, shown);
	check_readers(report, &s, field(shown, "stats", json_type_object));
	check_one_way(report, &s, field(shown, "stats", json_type_object));
	check_rejected_members(report, &s, shown);
	return s.ring;
}
