// SPDX-License-Identifier: GPL-2.0-or-later
/* The state of a table and its keepers */
#include <errno.h>
#include <poll.h>

#include "common/netlink/format.h"
#include "common/util/log.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"
#include "verbs.h"

#define CATCH_UP_NS	3000000000LL	/* a keeper that takes longer is behind */
#define OPEN_MS		10000
#define POLL_MS		20
#define VIEW_GAP	0x100000	/* the versions that a view change skips */

/**
 * struct sample - the table at one moment
 * @start: the table's version at the first sample
 * @info: its counters
 * @count: the number of elements in @keeper, or -errno
 * @keeper: its keepers
 */
struct sample {
	__u64 start;
	struct dmring_table_info info;
	int count;
	struct dmring_table_keeper keeper[DMRING_HOSTS_MAX];
};

/* Under load, every keeper lags. It is behind only if it lacks the version of the first sample. */
static bool is_behind(const struct sample *s, const struct dmring_table_keeper *k)
{
	const __u32 reports = DMRING_KEEPER_RUNNING | DMRING_KEEPER_STORED;

	return (k->flags & (reports | DMRING_KEEPER_LEGACY)) == reports && !k->error &&
	       k->lag > s->info.version - s->start;
}

static const char *state_of(const struct sample *s, const struct dmring_table_keeper *k)
{
	if (!(k->flags & DMRING_KEEPER_RUNNING))
		return KEEPER_STOPPED;
	if (k->error)
		return KEEPER_FAILED;
	if (k->flags & DMRING_KEEPER_LEGACY)
		return "legacy";
	if (k->flags & DMRING_KEEPER_NOSYNC)
		return is_behind(s, k) ? KEEPER_BEHIND : "nosync";
	if (~k->flags & (DMRING_KEEPER_COUNTS | DMRING_KEEPER_STORED))
		return "joining";
	return is_behind(s, k) ? KEEPER_BEHIND : "ok";
}

/* Returns the number of keepers that are behind, or -errno. */
static int take_sample(struct dmring_table *t, struct sample *s)
{
	int i, ret;

	s->count = dmring_table_keepers(t, s->keeper, DMRING_HOSTS_MAX);
	ret = s->count < 0 ? s->count : dmring_table_stat(t, &s->info, sizeof(s->info));
	if (ret)
		return ret;
	s->start = s->start ?: s->info.version;
	for (i = 0; i < s->count; i++)
		ret += is_behind(s, &s->keeper[i]);
	return ret;
}

static struct json_object *add_keeper(struct json_object *state, __u32 node, const char *word)
{
	struct json_object *keeper = json_object_new_object();

	json_object_array_add(field(state, "keeper_states", json_type_array), keeper);
	field_set_number(keeper, "node", node);
	field_set_text(keeper, "state", word);
	return keeper;
}

/* This process's own handle is not counted. */
static void describe(const struct sample *s, struct json_object *state)
{
	const struct dmring_table_keeper *k;
	struct json_object *keeper;

	field_set_number(state, "version", s->info.version);
	field_set_number(state, "entries", s->info.entries);
	field_set_number(state, "replicas", s->info.replicas - 1);
	field_set_number(state, "keepers", s->info.keepers);
	json_object_object_add(state, "keeper_states", json_object_new_array());
	for (k = s->keeper; k < s->keeper + s->count; k++) {
		/*
		 * Skip a stopped keeper that has no vote: it was forgotten, or never stored the
		 * table.
		 */
		if (!(k->flags & (DMRING_KEEPER_RUNNING | DMRING_KEEPER_COUNTS)))
			continue;
		keeper = add_keeper(state, k->node, state_of(s, k));
		if (k->flags & DMRING_KEEPER_STORED)
			field_set_number(keeper, "lag", k->lag / VIEW_GAP + k->lag % VIEW_GAP);
		if (k->error)
			field_set_text(keeper, "error", dmring_strerror(k->error));
	}
	field_set_flag(state, "writable", true);
}

static void set_error(struct json_object *state)
{
	field_set_flag(state, "writable", false);
	field_set_text(state, "error", dmring_why());
}

static int read_keepers(struct dmring_table *t, struct json_object *state)
{
	__s64 deadline = stop_deadline(CATCH_UP_NS);
	struct sample s = { 0 };
	int ret;

	while ((ret = take_sample(t, &s)) > 0 && stop_ms_left(deadline))
		poll(NULL, 0, POLL_MS);
	if (ret < 0)
		return ret;
	describe(&s, state);
	if (dmring_table_writable(t))
		set_error(state);
	return 0;
}

/* Sync first: only then is this handle certain to be in the count that describe() corrects. */
int table_state_read(struct dmring_table *t, int timeout_ms, struct json_object *state)
{
	__s64 ret = dmring_table_sync(t, timeout_ms);

	return ret < 0 ? ret : read_keepers(t, state);
}

void table_state_set_unavailable(struct json_object *state, const struct table_census *census)
{
	unsigned int i;

	json_object_object_add(state, "keeper_states", json_object_new_array());
	for (i = 0; i < census->keepers; i++)
		add_keeper(state, census->keeper[i].node,
			   census->keeper[i].loaded ? "unknown" : "waiting");
	set_error(state);
}

/*
 * The same after a commit that only raises the version. A keeper that hangs shows only when it has
 * something to store. If that commit fails, the keepers' states show why.
 */
static int probe(struct dmring_table *t, int timeout_ms, struct json_object *state)
{
	__s64 ret = dmring_table_sync(t, timeout_ms);

	if (ret < 0)
		return ret;
	if (!dmring_table_writable(t))
		dmring_table_advance(t, ret + 1, CATCH_UP_NS / 1000000);
	return read_keepers(t, state);
}

int table_state_print(const char *name)
{
	struct dmring_table_opts opts = { .size = sizeof(opts), .flags = DMRING_TABLE_LOCAL_READS };
	struct table_census census;
	struct json_object *state;
	struct dmring_table *t;
	int timeout_ms, ret;

	if (table_census_take(name, &census))
		return STATUS_FAILED;
	timeout_ms = census.loaded ? OPEN_MS : TABLE_EXPLAIN_MS;
	state = json_object_new_object();
	ret = dmring_table_open(&t, name, &opts, timeout_ms) ?: probe(t, timeout_ms, state);
	if (ret && ret != -EACCES && ret != -EPERM)
		table_state_set_unavailable(state, &census);
	if (t)
		dmring_table_close(t);
	out_json(state);
	json_object_put(state);
	return output_commit();
}
