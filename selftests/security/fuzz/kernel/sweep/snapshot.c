// SPDX-License-Identifier: GPL-2.0-only
/* Snapshots. An attribute is compared unless it is listed here, so new ones are included. */
#include <stdio.h>
#include <string.h>

#include "sweep.h"
#include "steps.h"

#define OF(object, attr)	{ DMRING_A_##object, DMRING_A_##object##_##attr, 0 }
#define PROXY(attr)		{ DMRING_A_RING, DMRING_A_RING_PROXY, DMRING_A_PROXY_##attr }
#define STAT(attr)		{ DMRING_A_RING, DMRING_A_RING_STATS, DMRING_A_STAT_##attr }

static const uint16_t omitted[][3] = {
	OF(RING, STATE), OF(RING, WHY), OF(RING, AGE_MS),
	/* The table for requests stays once it is allocated, even if that call fails later. */
	OF(RING, MEM_RING),
	/* These report the failure itself. */
	OF(RING, REJECTIONS), OF(RING, REJECTION_MS), OF(RING, REJECTION_WHY),
	PROXY(SINCE_MS), PROXY(SERVED_MS), PROXY(CARRIED), PROXY(CARRIED_BYTES), PROXY(TAKEOVER_NS),
	PROXY(TAKEOVER_AT),
	STAT(LOG_USED), STAT(WAKES), STAT(SENT), STAT(SENT_BYTES), STAT(RECEIVED),
	STAT(RECEIVED_BYTES), STAT(LINK_UPS), STAT(REFUSED),
	OF(PEER, OUT), OF(PEER, IN), OF(PEER, WHY), OF(PEER, INCARNATION), OF(PEER, HAVE),
	OF(PEER, STABLE),
	OF(PEER, RTT), OF(PEER, RETRANSMITS), OF(PEER, CARRIED), OF(PEER, BACKLOG),
	OF(MEMBER, BACKLOG), OF(MEMBER, SERVED_MS), OF(MEMBER, CARRIED), OF(MEMBER, CARRIED_BYTES),
	OF(MEMBER, LAG_MS), STAT(MAX_LAG_MS), OF(SERVICE, BUSY),
	OF(VIEW, ORDERED), OF(VIEW, SAFE), OF(VIEW, COMPLETE),
	{ DMRING_A_VIEW, DMRING_A_VIEW_HOST, DMRING_A_VIEW_HOST_INCARNATION },
	{ DMRING_A_VIEW, DMRING_A_VIEW_HOST, DMRING_A_VIEW_HOST_SEQ },
};

static uint64_t value_of(const struct nlattr *attr)
{
	const uint8_t *bytes = mnl_attr_get_payload(attr);
	uint64_t value = 0;
	int i;

	for (i = mnl_attr_get_payload_len(attr); i; i--)
		value = (value << 8 | value >> 56) ^ bytes[i - 1];
	return value;
}

static void add(struct snapshot *s, const uint16_t path[3], const struct nlattr *attr)
{
	unsigned int i;

	for (i = 0; i < ARRAY_SIZE(omitted); i++)
		if (!memcmp(omitted[i], path, sizeof(omitted[i])))
			return;
	if (s->count == SNAPSHOT_VALUES)
		step_finding("a snapshot has more than %d values", SNAPSHOT_VALUES);
	s->values[s->count++] = (struct snapshot_value){
		path[0], path[1], path[2], value_of(attr),
	};
}

static void add_object(const struct nlattr *object, void *snapshot)
{
	uint16_t path[3] = { mnl_attr_get_type(object) };
	const struct nlattr *attr, *inner;

	mnl_attr_for_each_nested(attr, object) {
		path[1] = mnl_attr_get_type(attr);
		path[2] = 0;
		if (!(attr->nla_type & NLA_F_NESTED)) {
			add(snapshot, path, attr);
			continue;
		}
		mnl_attr_for_each_nested(inner, attr) {
			path[2] = mnl_attr_get_type(inner);
			add(snapshot, path, inner);
		}
	}
}

void snapshot_take(struct snapshot *s, unsigned int host)
{
	struct rig_req r;
	int cmd, ret;

	s->count = 0;
	for (cmd = 0; cmd < FAMILY_COMMANDS; cmd++) {
		/* The statistics of services also count a call that has failed. */
		if (!family_command(cmd)->dumps || cmd == DMRING_CMD_SERVICE_STATS_GET)
			continue;
		family_request(&r, cmd, true, NULL);
		ret = family_send(&r, host, add_object, s);
		if (ret)
			step_finding("the dump of command %d has failed: %s", cmd, strerror(-ret));
	}
}

void snapshot_ignore_member_memory(struct snapshot *s)
{
	unsigned int i;

	for (i = 0; i < s->count; i++)
		if (s->values[i].object == DMRING_A_MEMBER &&
		    s->values[i].attr == DMRING_A_MEMBER_MEM)
			s->values[i].value = 0;
}

static bool same_place(const struct snapshot_value *a, const struct snapshot_value *b)
{
	return a->object == b->object && a->attr == b->attr && a->inner == b->inner;
}

const char *snapshot_compare(const struct snapshot *before, const struct snapshot *after)
{
	const struct snapshot_value *a = before->values, *b = after->values;
	static char text[160];
	unsigned int i;

	for (i = 0; i < before->count && i < after->count; i++, a++, b++) {
		if (same_place(a, b) && a->value == b->value)
			continue;
		snprintf(text, sizeof(text), "attribute %u.%u.%u = %#llx became %u.%u.%u = %#llx",
			 a->object, a->attr, a->inner, (unsigned long long)a->value,
			 b->object, b->attr, b->inner, (unsigned long long)b->value);
		return text;
	}
	return before->count == after->count ? NULL : "an object appeared or disappeared";
}
