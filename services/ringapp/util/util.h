/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Helpers that do not depend on the rest of ringapp */
#ifndef RINGAPP_UTIL_UTIL_H
#define RINGAPP_UTIL_UTIL_H

#include <linux/types.h>
#include <dmring.h>

#include "common/ev/base.h"
#include "common/util/base64.h"

/* journal.c: The state that the worker processes of one master show to each other */

#define JOURNALS_MAX	64

/* For the master: creates the journals, and returns an exit status. */
int journal_setup(void);

/* For the master: gives a journal to the next child, and empties it after that child's exit. */
void journal_assign(unsigned int number);
void journal_clear(unsigned int number);

/* Returns the number of journals. It is 0 without a master; call nothing below then. */
unsigned int journal_count(void);

/* These write this worker's journal, which must stay below 2 GiB. The first returns its size. */
size_t journal_append(const GString *data);
void journal_replace(const GString *data);

/*
 * Returns what another worker has written after *@position, for the caller to free, or NULL.
 * Advances *@position, which starts at 0. With *@is_replaced, all earlier data is void.
 */
GString *journal_read(unsigned int number, __u64 *position, bool *is_replaced);

/* random.c: Random IDs */

/* Returns an unpredictable number other than 0. Only ringapp's main thread may call this. */
__u64 random_id(void);

/* topic-map.c: An index from a message's topic to the subscriptions that match it */

/* A topic or topic prefix as the key of a tree. In a topic_map, @kind is 0 or DMRING_PREFIX. */
struct topic_key {
	const char *name;
	size_t len;
	unsigned int kind;
};

/* One subscription to a topic or a prefix. The subscriber embeds it in its own structure. */
struct topic_link {
	GList link;
	struct topic_node *node;
};

/* An empty map consists of zeros. */
struct topic_map {
	GTree *nodes;
	/* How many prefixes of each length the map has. */
	unsigned int prefixes[DMRING_TOPIC_MAX + 1];
};

/* Returns a tree for structures from topic_key_alloc(), sorted by kind and then by name. */
GTree *topic_tree_new(void (*free_value)(void *value));

/* Returns a zeroed structure of @size bytes, for g_free(), that starts with a copy of @key. */
void *topic_key_alloc(size_t size, const struct topic_key *key);

/* These add or remove @link, and return true if it is the only link of its key, a valid topic. */
bool topic_map_add(struct topic_map *map, struct topic_link *link, const struct topic_key *key);
bool topic_map_remove(struct topic_map *map, struct topic_link *link);

/* Calls @fn for each link of @topic and of its prefixes. @fn must not change the map. */
void topic_map_each(const struct topic_map *map, const char *topic, size_t len,
		    void (*fn)(struct topic_link *link, void *arg), void *arg);

/* worker.c: Threads for work that must not block the event loop */

#define NO_WORKER	"cannot start a worker thread"

/* A worker owns the structure that contains this, from work_start() until @done is called. */
struct work {
	void (*run)(struct work *work);		/* runs in a worker thread */
	void (*done)(struct work *work);	/* runs afterwards in the event loop */
};

/* Work in one pool never waits for another pool. Set the first two members, and zero the rest. */
struct worker_pool {
	const char *name;		/* the name of its threads */
	unsigned int max_threads;
	GMutex lock;			/* protects the members below */
	GCond queued;			/* signalled when @queue grows */
	GQueue queue;			/* the work that no thread has taken yet */
	unsigned int threads;
	unsigned int idle;		/* the number of threads that wait for work */
	bool failing;			/* the last attempt to start a thread has failed */
};

/* Queues @work from the main thread. Returns false if the pool cannot start even one thread. */
bool work_start(struct worker_pool *pool, struct work *work);

/* Is @data UTF-8 without a NUL? */
static inline bool is_utf8_text(const char *data, size_t len)
{
	return utf8_is_valid(data, len) && !memchr(data, '\0', len);
}

/* Returns @data in base64, for g_free(). */
static inline char *base64_new(const void *data, size_t len)
{
	char *text = g_malloc(BASE64_SIZE(len));

	base64_encode(text, data, len);
	return text;
}

/* heap.c: from now on, the event loop returns freed memory to the system every few seconds. */
void heap_start_trimming(void);

#endif /* RINGAPP_UTIL_UTIL_H */
