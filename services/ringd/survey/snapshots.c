// SPDX-License-Identifier: GPL-2.0-or-later
/* This host's snapshots, and its answers to other hosts */
#include <assert.h>
#include <string.h>

#include "common/proto/json-parse.h"
#include "common/util/heap.h"
#include "internal.h"

#define KEEP_TIME	(2000 * DMRING_NS_PER_MS)
#define REST_FACTOR	3	/* the collector rests so much longer than it has worked */
#define ANSWER_INTERVAL	(DMRING_NS_PER_MS / 2)
#define ANSWER_BURST	32

/* The text of one list, in bytes. A round holds the lists of all hosts, so they share a budget. */
#define BUDGET_OF_RING	(2 << 20)
#define BUDGET_MIN	(32 << 10)
#define BUDGET_MAX	(256 << 10)

static_assert(SURVEY_LISTS * BUDGET_MAX + HOST_LISTS_RANKED * BUDGET_MAX / 4 + SURVEY_PART_SIZE <=
	      SURVEY_SNAPSHOT_MAX, "the largest snapshot can be transferred");

const struct snapshot *snapshots_find_recent(struct snapshots *all, unsigned int lists, u64 now)
{
	const struct snapshot *s = all->of;

	/* While the collector rests, its last snapshot is the best one. */
	if (s->text && !(lists & ~s->lists) && now < all->not_before)
		return s;

	if (lists & ~all->job.lists)
		all->wanted |= lists;
	return NULL;
}

static const struct snapshot *find_by_id(const struct snapshots *all, u64 id)
{
	for (const struct snapshot *s = all->of; s < all->of + SNAPSHOTS; s++)
		if (s->text && s->at == id)
			return s;
	return NULL;
}

void snapshots_answer(struct survey *s, struct survey_ring *r, const struct survey_message *ask,
		      u64 now)
{
	struct survey_message m = { .type = SURVEY_WAIT, .from = r->self, .round = ask->round };
	const struct snapshot *found = find_by_id(&r->snapshots, ask->snapshot);
	u8 buf[MESSAGE_MAX];

	if (found && survey_part_len(found->text->len, ask->index))
		m.index = ask->index;
	else
		found = snapshots_find_recent(&r->snapshots, ask->lists & SURVEY_ALL, now);

	/* Beyond the rate, the short answer keeps this host from counting as silent. */
	if (found && pace_take(&s->answer_pace, now, ANSWER_INTERVAL, ANSWER_BURST)) {
		m.type = SURVEY_PART;
		m.snapshot = found->at;
		m.total = found->text->len;
		m.data = (u8 *)found->text->data + (size_t)m.index * SURVEY_PART_SIZE;
	}
	s->send(s->arg, r->name, ask->from, buf, survey_message_put(buf, &m));
}

static struct survey_text *collect(void *arg)
{
	const struct survey_ring *r = arg;
	struct json_object *snapshot;
	const char *text;
	char *copy;

	snapshot = host_lists_collect(r->name, r->snapshots.job.lists, r->snapshots.job.budget);
	text = json_object_to_json_string_ext(snapshot, JSON_C_TO_STRING_PLAIN);
	copy = text ? strdup(text) : NULL;
	json_object_put(snapshot);

	return survey_text_new(copy, copy ? strlen(copy) : 0);
}

static void collected(void *arg, struct survey_text *text)
{
	struct survey_ring *r = arg;
	struct snapshots *all = &r->snapshots;
	u64 now = loop_now();

	if (text) {
		survey_text_put(all->of[SNAPSHOTS - 1].text);
		memmove(all->of + 1, all->of, (SNAPSHOTS - 1) * sizeof(*all->of));
		all->of[0] = (struct snapshot){ survey_text_get(text), all->job.lists, now };
	}

	/* A stall of the kernel or of dmring-host is no reason for a long rest. */
	all->not_before = now + min(max(SURVEY_FRESH, REST_FACTOR * (now - all->job.since)),
				    3 * SURVEY_FRESH);
	all->job.lists = 0;
}

static void start_collector(struct survey *s, struct survey_ring *r, u64 now)
{
	struct snapshots *all = &r->snapshots;
	size_t share = BUDGET_OF_RING / (r->hosts ?: 1);

	all->job.lists = all->wanted;
	all->job.budget = min_t(size_t, max_t(size_t, share, BUDGET_MIN), BUDGET_MAX);
	all->job.since = now;
	all->wanted = 0;
	worker_start(&s->collector, collect, collected, r);
}

/* Returns when the next snapshot expires. */
static u64 expire(struct snapshots *all, u64 now)
{
	bool had_snapshot = all->of[0].text;
	u64 due = NEVER;

	for (struct snapshot *s = all->of; s < all->of + SNAPSHOTS; s++) {
		if (s->text && now >= s->at + KEEP_TIME) {
			survey_text_put(s->text);
			s->text = NULL;
		}
		if (s->text)
			due = s->at + KEEP_TIME;
	}

	/* The surveys have ended. One live block would keep all that the collector has freed. */
	if (had_snapshot && !all->of[0].text)
		heap_trim();
	return due;
}

u64 snapshots_run(struct survey *s, struct survey_ring *r, u64 now)
{
	struct snapshots *all = &r->snapshots;
	u64 due = expire(all, now);

	if (!all->wanted || s->collector.arg)
		return due;
	if (now < all->not_before)
		return min(due, all->not_before);

	start_collector(s, r, now);
	return due;
}

bool snapshots_are_idle(const struct snapshots *all)
{
	return !all->of[0].text && !all->wanted && !all->job.lists;
}
