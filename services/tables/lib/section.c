// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Critical sections: the locks that guard a thread's writes
 *
 * A section ties a thread to a lock. It applies to all handles of the lock's table, so the process
 * has one list of sections. There are three kinds:
 *
 * - dmring_table_lock() begins an automatic one. It ends with the unlock, or when the thread gets
 *   the same lock again. No error ends it, because the program might just repeat its write.
 * - dmring_table_lock_enter() begins one that lasts until dmring_table_lock_leave().
 * - A handle inherits the locks in the environment, for all threads and for its whole life.
 */
#include <stdlib.h>
#include <unistd.h>

#include "table.h"

#define ALL_THREADS	0

/**
 * struct section - protected by the lock of struct sections
 * @table: the handle through which the section began; closing it ends the section
 * @thread: the value of this_thread, or ALL_THREADS for an inherited lock
 */
struct section {
	struct cds_hlist_node node;
	struct dmring_table *table;
	__u64 thread;
	__u64 token;
	bool is_automatic;
	size_t len;
	char key[];
};

/* All zeros is the empty state, in which fork() leaves the child. */
struct sections {
	pthread_mutex_t lock;
	struct cds_hlist_head list;
};

/* Set once, and NULL until the first section begins; atomic */
static struct sections *sections;
/* The thread's number from its first section on. Unlike a pthread_t, it is never used again. */
static __thread __u64 this_thread;

#define for_each_section(s, next, all) \
	cds_hlist_for_each_entry_safe_2(s, next, &(all)->list, node)

static void create_list(void)
{
	/* Pairs with lock_list(). */
	store_release(&sections, dmt_map_wipe_on_fork(sizeof(*sections)));
}

/* Returns NULL if the process has never had a section. */
static struct sections *lock_list(void)
{
	struct sections *all = load_acquire(&sections);

	if (all)
		pthread_mutex_lock(&all->lock);
	return all;
}

static struct dmt_bytes key_of(const struct section *s)
{
	return DMT_BYTES(s->key, s->len);
}

static bool is_for(const struct section *s, const struct dmring_table *t, struct dmt_bytes key)
{
	return s->table == t && !dmt_compare(key_of(s), key);
}

static bool is_own(const struct section *s)
{
	return this_thread && s->thread == this_thread;
}

static void end_locked(struct section *s)
{
	cds_hlist_del(&s->node);
	free(s);
}

/* ---- beginning ---- */

static int begin(const struct section *like, struct dmt_bytes key)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct sections *all;
	struct section *s;

	pthread_once(&once, create_list);
	s = load_acquire(&sections) ? malloc(sizeof(*s) + key.len) : NULL;
	if (!s)
		return dmring_fail(-ENOMEM, "cannot enter the lock's section: out of memory");

	*s = *like;
	s->len = key.len;
	memcpy(s->key, key.data, key.len);

	all = lock_list();
	cds_hlist_add_head(&s->node, &all->list);
	pthread_mutex_unlock(&all->lock);
	return 0;
}

static int begin_own(struct dmring_table *t, struct dmt_bytes key, __u64 token, bool is_automatic)
{
	static __u64 threads;

	if (!this_thread)
		this_thread = __atomic_add_fetch(&threads, 1, __ATOMIC_RELAXED);

	return begin(&(struct section){
		.table = t, .thread = this_thread, .token = token, .is_automatic = is_automatic,
	}, key);
}

int dmring_table_lock_enter(struct dmring_table *t, const void *key, size_t key_len,
			    uint64_t token)
{
	int ret = dmt_usable(t) ?: dmt_check_key(key_len);

	if (ret)
		return ret;
	if (!token || token > DMT_VERSION_MAX)
		return dmring_fail(-EINVAL, "%llu is not a lock's token", (__u64)token);

	return begin_own(t, DMT_BYTES(key, key_len), token, false);
}

/* @variable is the text "TOKEN=TABLE/KEY". */
static int inherit(struct dmring_table *t, const char *variable)
{
	size_t name_len = strlen(t->link.name);
	struct section like = { .table = t, .thread = ALL_THREADS };
	const char *key;
	char *end;

	like.token = strtoull(variable, &end, 10);
	if (*end != '=' || strncmp(end + 1, t->link.name, name_len) || end[1 + name_len] != '/')
		return 0;

	key = end + name_len + 2;
	if (!like.token || like.token > DMT_VERSION_MAX || !dmt_sizes_valid(strlen(key), 0))
		return dmring_fail(-EINVAL, "the variable %s%.60s names no lock; unset it",
				   DMRING_TABLE_LOCK_ENV, variable);

	t->inherits_locks = true;
	return begin(&like, DMT_BYTES(key, strlen(key)));
}

int dmt_sections_inherit(struct dmring_table *t)
{
	const size_t len = strlen(DMRING_TABLE_LOCK_ENV);
	char **variable;
	int ret = 0;

	if (t->link.scope == DMRING_PROCESS)
		return 0;

	for (variable = environ; variable && *variable && !ret; variable++) {
		if (!strncmp(*variable, DMRING_TABLE_LOCK_ENV, len))
			ret = inherit(t, *variable + len);
	}

	if (ret)
		dmt_sections_free(t);
	return ret;
}

/* ---- checking ---- */

static bool is_same_text(const char *a, const char *b)
{
	return !strcmp(a ?: "", b ?: "");
}

static bool is_same_table(const struct dmt_link *a, const struct dmt_link *b)
{
	return a->scope == b->scope && is_same_text(a->name, b->name) &&
	       is_same_text(a->device, b->device) && is_same_text(a->daemon, b->daemon);
}

/* A handle that has taken the lock itself is its new holder, whatever the old holder believes. */
static bool is_taken_over_locked(const struct section *old, const struct dmring_table *t)
{
	const struct section *s, *next;

	for_each_section(s, next, sections) {
		if (is_own(s) && is_for(s, t, key_of(old)) && s->token > old->token)
			return true;
	}
	return false;
}

static bool guards_locked(const struct section *s, const struct dmring_table *t)
{
	if (s->table == t)
		return is_own(s) || s->thread == ALL_THREADS;

	return is_own(s) && is_same_table(&s->table->link, &t->link) && !is_taken_over_locked(s, t);
}

static int refuse(const struct section *s, const char *why)
{
	return dmring_fail(-ENOLCK, "cannot write: the lock \"%.*s\" is lost, as %s; %s",
			   (int)(s->len < 60 ? s->len : 60), s->key, why,
			   "stop its work, and unlock it or take it again");
}

/*
 * Returns the version that the lock's entry must have, as far as @t knows, or -ENOLCK. The lock
 * may be newer than all that @t has seen, unless it @is_current.
 */
static __s64 version_in(struct dmring_table *t, const struct section *s, bool is_current)
{
	struct dmt_held held = dmt_held_find(t, key_of(s), s->token);
	struct dmring_quorum quorum;
	__u64 session;

	if (!held.is_known && !is_current)
		return s->token;
	if (!held.version)
		return refuse(s, "it was deleted, has expired or its holder was cut off");

	/* A stale handle still shows its own leases. */
	if (held.owner && held.owner == load_relaxed(&t->lock_session) &&
	    (dmt_confirm_session(t, &quorum, &session) || session != held.owner))
		return refuse(s, "its handle has lost the ring or the quorum");

	return held.version;
}

static int check_locked(const struct section *s, struct dmring_table *t, bool is_current,
			struct dmt_buf *conditions)
{
	struct dmt_op op = { .code = DMT_OP_EXPECT, .key = key_of(s) };
	__s64 ret = s->table == t ? 0 : version_in(s->table, s, false);

	if (ret >= 0)
		ret = version_in(t, s, is_current);
	if (ret < 0)
		return ret;

	op.number = ret;
	if (conditions)
		dmt_write_op(conditions, &op);
	return 0;
}

int dmt_sections_check(struct dmring_table *t, bool is_current, struct dmt_buf *conditions)
{
	struct sections *all = this_thread || t->inherits_locks ? lock_list() : NULL;
	struct section *s, *next;
	int ret = 0;

	if (!all)
		return 0;

	for_each_section(s, next, all) {
		if (!ret && guards_locked(s, t))
			ret = check_locked(s, t, is_current, conditions);
	}

	pthread_mutex_unlock(&all->lock);
	return ret;
}

/* ---- ending ---- */

/* The lock that a call names. @token may be DMRING_TABLE_ANY. */
struct lock_name {
	struct dmring_table *table;
	struct dmt_bytes key;
	__u64 token;
};

static bool is_named(const struct section *s, const struct lock_name *name)
{
	return s->token == name->token && is_for(s, name->table, name->key);
}

/* Ends the sections that @has_ended selects, or the newest. Returns the last one's token, or 0. */
static __u64 end_if(bool (*has_ended)(const struct section *s, const struct lock_name *name),
		    struct lock_name name, bool only_newest)
{
	struct sections *all = lock_list();
	struct section *s, *next;
	__u64 token = 0;

	if (!all)
		return 0;

	for_each_section(s, next, all) {
		if (!has_ended(s, &name))
			continue;

		token = s->token;
		end_locked(s);
		if (only_newest)
			break;
	}

	pthread_mutex_unlock(&all->lock);
	return token;
}

static bool is_left(const struct section *s, const struct lock_name *name)
{
	return is_own(s) && is_named(s, name);
}

/* This leaves dmring_why() alone, so that the caller can still report a failed write. */
void dmring_table_lock_leave(struct dmring_table *t, const void *key, size_t key_len,
			     uint64_t token)
{
	end_if(is_left, (struct lock_name){ t, { key, key_len }, token }, true);
}

/* Without the token, a deletion by another thread breaks the lock instead of releasing it. */
static bool is_unlocked(const struct section *s, const struct lock_name *name)
{
	if (name->token == DMRING_TABLE_ANY)
		return s->is_automatic && is_own(s) && is_for(s, name->table, name->key);

	return s->is_automatic && is_named(s, name);
}

__u64 dmt_section_unlock(struct dmring_table *t, struct dmt_bytes key, __u64 version)
{
	if (!load_relaxed(&t->lock_session))
		return 0;

	return end_if(is_unlocked, (struct lock_name){ t, key, version }, true);
}

static bool is_superseded(const struct section *s, const struct lock_name *name)
{
	return s->is_automatic && is_own(s) && is_for(s, name->table, name->key) &&
	       s->token != name->token;
}

int dmt_section_lock(struct dmring_table *t, struct dmt_bytes key, __u64 token)
{
	int ret = begin_own(t, key, token, true);

	if (!ret)
		end_if(is_superseded, (struct lock_name){ t, key, token }, false);
	return ret;
}

static bool is_closed(const struct section *s, const struct lock_name *name)
{
	return s->table == name->table;
}

void dmt_sections_free(struct dmring_table *t)
{
	end_if(is_closed, (struct lock_name){ .table = t }, false);
}
