// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The gateway's replicas: local copies of tables, whose changes it passes to watchers in the loop
 */
#include "options/options.h"
#include "table.h"

#define ENTRY_BYTES	64	/* estimated size of an event without its key and value */

static GHashTable *replicas;	/* by name; each has a reference until its ring is deleted */

static void free_change(void *arg)
{
	struct change *c = arg;

	entries_free(&c->entries);
	g_free(c->why);
	g_free(c);
}

/* Returns why the replica is stale. The event has no reason, but the error of a read has one. */
static char *why_stale(struct dmring_table *t)
{
	return g_strdup(member_strerror(dmring_table_get_local(t, "-", 1, NULL, 0, NULL)));
}

/* Adds @ev to *@pending. Returns the change when it is complete; otherwise NULL. */
static struct change *collect(struct change **pending, struct dmring_table *t,
			      const struct dmring_table_event *ev)
{
	struct change *c = *pending ?: g_new0(struct change, 1);

	c->what = ev->what;
	c->version = ev->version;
	if (ev->what == DMRING_TABLE_EV_PUT || ev->what == DMRING_TABLE_EV_DEL)
		entries_add(&c->entries, &ev->entry);
	if (ev->what == DMRING_TABLE_EV_STALE)
		c->why = why_stale(t);
	*pending = ev->more ? c : NULL;
	return ev->more ? NULL : c;
}

/* Runs in the table library's thread, and queues each complete change for the event loop. */
static void on_event(struct dmring_table *t, const struct dmring_table_event *ev, void *arg)
{
	struct replica *r = arg;
	struct change *c = collect(&r->pending, t, ev);

	if (!c)
		return;
	g_async_queue_push(r->changes, c);
	ev_async_send(EV_DEFAULT, &r->changed);
}

/* The changes of a replay. on_replay() owns this structure until its watch is removed. */
struct replay {
	struct change *pending;
	GQueue changes;
	ssize_t space;
};

static void on_replay(struct dmring_table *t, const struct dmring_table_event *ev, void *arg)
{
	struct replay *replay = arg;
	struct change *c;

	if (replay->space < 0)
		return;
	replay->space -= ev->entry.key_len + ev->entry.len + ENTRY_BYTES;
	c = collect(&replay->pending, t, ev);
	if (c)
		g_queue_push_tail(&replay->changes, c);
}

int replica_replay(struct replica *r, const GString *prefix, __u64 version, size_t max,
		   struct replica_watcher *w)
{
	struct replay replay = { .space = max };
	int id = dmring_table_watch_from(r->table, prefix->str, prefix->len, version, on_replay,
					 &replay);
	int err = id < 0 ? id : dmring_table_unwatch(r->table, id);
	GList *link;

	if (replay.space < 0)
		err = -E2BIG;
	for (link = replay.changes.head; link && !err; link = link->next)
		w->changed(w, link->data);
	g_queue_clear_full(&replay.changes, free_change);
	g_clear_pointer(&replay.pending, free_change);
	return err;
}

static void notify_watchers(struct replica *r, const struct change *c)
{
	struct replica_watcher *w;
	GList *link;

	for (link = r->watchers.head; link; link = link->next) {
		w = container_of(link, struct replica_watcher, link);
		w->changed(w, c);
	}
}

void replica_flush(struct replica *r)
{
	int left = g_async_queue_length(r->changes);
	bool ended = false;
	struct change *c;

	while (left--) {
		c = g_async_queue_pop(r->changes);
		quiet_note_change(&r->deletions, c);
		notify_watchers(r, c);
		ended = c->what == DMRING_TABLE_EV_ENDED;
		free_change(c);
	}
	if (ended) {
		g_hash_table_remove(replicas, r->name);
		replica_put(r);
	}
}

static void on_changed(struct ev_loop *loop, struct ev_async *w, int events)
{
	replica_flush(container_of(w, struct replica, changed));
}

/* The table is stale on a cut-off host, but also during a copy. So a member asks for the quorum. */
int replica_check_quorum(struct replica *r)
{
	static const struct member_ops ops = {
		.flags = DMRING_SEND_ONLY, .space = DMRING_SPACE_MIN,
	};
	int err;

	r->member.ops = &ops;
	err = member_attach(&r->member, r->name);
	if (err == -ENOENT)
		return dmring_fail(-ENOLINK, "%s", r->member.reason);
	/* Go on without the member. A request on a cut-off host then fails after its timeout. */
	if (err)
		return 0;
	return dmring_quorum_get(r->member.r, NULL) == -ENOLINK ? -ENOLINK : 0;
}

static void release(void *arg)
{
	struct replica *r = arg;

	member_detach(&r->member);
	dmring_table_close(r->table);
	ev_async_stop(EV_DEFAULT, &r->changed);
	g_async_queue_unref(r->changes);
	quiet_forget(&r->deletions);
	g_free(r->name);
}

struct replica *replica_get(struct replica *r)
{
	return g_rc_box_acquire(r);
}

void replica_put(struct replica *r)
{
	g_rc_box_release_full(r, release);
}

static bool may_be_in_memory(const char *name)
{
	const char *const *names = (const char *const *)ringapp_opts.memory_tables;

	return names && g_strv_contains(names, name);
}

/* The handle waits if the table has keepers. If not, it ends, and the next request retries. */
static int add_replica(const char *name)
{
	const struct dmring_table_opts opts = {
		.size = sizeof(opts),
		.flags = DMRING_TABLE_CREATE | DMRING_TABLE_NOWAIT |
			 (may_be_in_memory(name) ? DMRING_TABLE_MEMORY : 0),
	};
	struct dmring_table *table;
	struct replica *r;
	int err = dmring_table_open(&table, name, &opts, 0);

	if (err)
		return err;
	r = g_rc_box_new0(struct replica);
	r->name = g_strdup(name);
	r->table = table;
	r->changes = g_async_queue_new_full(free_change);
	ev_async_init(&r->changed, on_changed);
	ev_async_start(EV_DEFAULT, &r->changed);
	err = dmring_table_watch(table, "", 0, on_event, r);
	if (err < 0)
		replica_put(r);
	else
		g_hash_table_insert(replicas, r->name, r);
	return MIN(err, 0);
}

const char *replica_write_problem(const char *name)
{
	const struct replica *r = replicas ? g_hash_table_lookup(replicas, name) : NULL;
	int err = r ? dmring_table_writable(r->table) : 0;

	return err == -EROFS || err == -EHOSTDOWN ? member_strerror(err) : NULL;
}

/* The other replicas may be stopping too, so even a table that has some is reported. */
static void report_unkept(void *name, void *replica, void *unused)
{
	const struct replica *r = replica;
	struct dmring_table_info info;

	if (dmring_table_stat(r->table, &info, sizeof(info)) || info.keepers || !info.entries)
		return;

	log_err("table \"%s\" has no keeper, so its entries are lost%s; %s", r->name,
		info.replicas > 1 ? " when its other replicas end too" : "",
		"to store a table, run \"ringctl table keep\"");
}

void replicas_report_unkept(void)
{
	if (replicas)
		g_hash_table_foreach(replicas, report_unkept, NULL);
}

int replica_find(struct replica **r, const char *name)
{
	int err;

	if (!replicas)
		replicas = g_hash_table_new(g_str_hash, g_str_equal);
	err = g_hash_table_contains(replicas, name) ? 0 : add_replica(name);
	if (!err)
		*r = g_hash_table_lookup(replicas, name);
	return err;
}

bool replica_is_quiet(struct replica *r, const GString *prefix, __u64 version)
{
	if (!quiet_since(r, prefix, version))
		return false;

	/* The table may be newer than the list of deletions. */
	return !replica_replay(r, prefix, r->deletions.until, 0, NULL);
}
