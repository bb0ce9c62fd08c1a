// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The services of a snapshot
 *
 * A host can call more names than a snapshot has room for. Troubles get the room first, then the
 * host's offers, and then the statistics of the busiest services.
 */
#include "common/health/services.h"
#include "common/util/alloc.h"
#include "host-lists.h"

/**
 * struct candidate - an object of the list
 * @row: the object
 * @is_trouble: see calls_need_attention()
 * @is_failing: see calls_are_failing()
 * @load: its recent and its unfinished requests
 * @idle_ms: see struct service_stats
 * @size: bytes of its text with the statistics
 * @paid: bytes that it has got so far
 */
struct candidate {
	struct json_object *row;
	bool is_trouble;
	bool is_failing;
	__u64 load;
	__u64 idle_ms;
	size_t size;
	size_t paid;
};

static int compare(__u64 a, __u64 b)
{
	return (a > b) - (a < b);
}

static size_t size_of(struct json_object *value)
{
	size_t len = 0;

	json_object_to_json_string_length(value, JSON_C_TO_STRING_PLAIN, &len);
	return len + 1;
}

static struct candidate candidate_of(struct json_object *row)
{
	struct service_stats stats;

	service_stats_read_net(row, &stats);
	return (struct candidate){
		.row = row,
		.is_trouble = calls_need_attention(&stats),
		.is_failing = calls_are_failing(&stats, false),
		.load = stats.recent_calls + stats.pending + service_stats_backlog(&stats),
		.idle_ms = stats.idle_ms,
		.size = size_of(row),
	};
}

static int compare_candidates(const void *left, const void *right)
{
	const struct candidate *a = left, *b = right;

	return b->is_failing - a->is_failing ?: b->is_trouble - a->is_trouble ?:
	       compare(b->load, a->load) ?: compare(a->idle_ms, b->idle_ms);
}

/* Raises the bytes that @c has got to @size, if they fit into *@room. */
static void pay(struct candidate *c, size_t size, size_t *room)
{
	if (size <= c->paid || size - c->paid > *room)
		return;

	*room -= size - c->paid;
	c->paid = size;
}

static bool is_offer(const struct candidate *c)
{
	return field_number(c->row, "members");
}

/* The size of the row with empty statistics */
static size_t bare_size(const struct candidate *c)
{
	struct json_object *stats = field(c->row, "stats", json_type_object);

	return stats ? c->size - size_of(stats) + sizeof("{}") : c->size;
}

/* Troubles get at most half of the room at first, so that they cannot displace the offers. */
static void share_room(struct candidate *all, size_t count, size_t room)
{
	size_t for_troubles = room / 2;

	room -= for_troubles;
	for (size_t i = 0; i < count && all[i].is_trouble; i++)
		pay(&all[i], all[i].size, &for_troubles);

	room += for_troubles;
	for (size_t i = 0; i < count; i++)
		if (is_offer(&all[i]))
			pay(&all[i], bare_size(&all[i]), &room);

	for (size_t i = 0; i < count; i++)
		pay(&all[i], all[i].size, &room);
}

static void note_omission(struct json_object *snapshot, const struct candidate *c)
{
	json_object_object_del(c->row, "stats");
	field_set_flag(snapshot, "stats_cut", true);
	if (c->is_trouble)
		field_set_flag(snapshot, "troubles_cut", true);
}

void host_lists_fit_services(struct json_object *snapshot, struct json_object *rows, size_t room)
{
	size_t count = json_object_array_length(rows), total = 0;
	struct candidate *all = must_alloc((count + 1) * sizeof(*all));
	struct json_object *kept = report_add_list(snapshot, "services");

	for (size_t i = 0; i < count; i++)
		all[i] = candidate_of(json_object_array_get_idx(rows, i));
	qsort(all, count, sizeof(*all), compare_candidates);
	share_room(all, count, room);

	for (const struct candidate *c = all; c < all + count; c++) {
		if (c->paid < c->size)
			note_omission(snapshot, c);
		if (c->paid)
			json_object_array_add(kept, json_object_get(c->row));
		total += c->paid || is_offer(c);
	}

	field_set_number(json_object_object_get(snapshot, "totals"), "services", total);
	free(all);
}
