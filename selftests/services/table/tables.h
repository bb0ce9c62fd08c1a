/* SPDX-License-Identifier: GPL-2.0-only */
/* Helpers for tests of the table "t" in process scope */
#ifndef SELFTESTS_TABLE_TABLES_H
#define SELFTESTS_TABLE_TABLES_H

#include <semaphore.h>

#include "table.h"
#include "../../lib/kself.h"
#include "../../lib/rig-process.h"

#define S(text)		(text), strlen(text)
#define LONG		60000	/* ms, for events that must happen */
#define SHORT		50	/* ms, for events that must not happen */
#define CREATE		DMRING_TABLE_CREATE
#define NOWAIT		DMRING_TABLE_NOWAIT

#define EVENTUALLY(cond)	CHECK(rig_within(LONG, cond))

static inline int try_open(struct dmring_table **t, __u32 flags,
			   const struct dmring_table_kept *kept)
{
	struct dmring_table_opts o = {
		.size = sizeof(o), .flags = flags, .scope = DMRING_PROCESS, .kept = kept,
	};

	return dmring_table_open(t, "t", &o, LONG);
}

static inline struct dmring_table *join(__u32 flags)
{
	struct dmring_table *t;

	ASSERT_EQ(0, try_open(&t, flags, NULL)) TH_LOG("%s", dmring_why());
	return t;
}

static inline void leave(struct dmring_table *a, struct dmring_table *b)
{
	CHECK(!dmring_table_close(a));
	CHECK(!b || !dmring_table_close(b));
}

static inline struct dmring_txn *begin(struct dmring_table *t)
{
	struct dmring_txn *txn;

	CHECK(!dmring_table_begin(t, &txn));
	return txn;
}

static inline int64_t put(struct dmring_table *t, const char *key, const char *value)
{
	int64_t version = dmring_table_put(t, S(key), S(value), LONG);

	CHECK(version > 0);
	return version;
}

static inline int64_t lock(struct dmring_table *t, const char *key)
{
	return dmring_table_put_if(t, S(key), S("l"), DMRING_TABLE_ABSENT, DMRING_TABLE_LEASE,
				   LONG);
}

static inline struct dmring_table_info info(struct dmring_table *t)
{
	struct dmring_table_info i;

	CHECK(!dmring_table_stat(t, &i, sizeof(i)));
	return i;
}

static inline void make_stale(struct dmring_table *t)
{
	CHECK(!dmt_link_send_head(&t->link, DMT_GONE, 1, info(t).session));
}

/* A callback that blocks stops its replica. */
static sem_t replica_paused, replica_resumed;

static inline void block_replica(struct dmring_table *t, const struct dmring_table_event *ev,
				 void *arg)
{
	if (ev->what != DMRING_TABLE_EV_PUT)
		return;
	sem_post(&replica_paused);
	sem_wait(&replica_resumed);
}

static inline void pause_replica(struct dmring_table *t)
{
	sem_init(&replica_paused, 0, 0);
	sem_init(&replica_resumed, 0, 0);
	CHECK(dmring_table_watch(t, S("pause"), block_replica, NULL) > 0);
	CHECK(dmring_table_put(t, S("pause"), S(""), 0) == -EINPROGRESS);
	sem_wait(&replica_paused);
}

static inline void resume_replica(void)
{
	sem_post(&replica_resumed);
}

static inline int print(const struct dmring_entry *e, void *text)
{
	sprintf(strchr(text, 0), "%s=%s ", e->key, e->value ?: "-");
	return 0;
}

static inline bool holds(struct dmring_table *t, const char *wanted)
{
	char text[1000] = "";

	return dmring_table_sync(t, LONG) > 0 && !dmring_table_each(t, NULL, 0, print, text) &&
	       !strcmp(text, wanted);
}

#endif /* SELFTESTS_TABLE_TABLES_H */
