/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The arena, an append-only memory region that holds a table as a list of revisions
 *
 * One replica writes the arena. Any number of threads and processes read it without writing
 * anything, so a reader that stops or dies cannot block the writer. Nothing in an arena is freed.
 * The writer compacts the table into a new arena, and the kernel frees the old one with its last
 * mapping.
 *
 * Memory ordering: the writer stores the pointers in the header, dmt_revision.next and the index
 * slots with release semantics, after their targets are complete. Readers use dmt_load().
 */
#ifndef DMT_STORE_ARENA_H
#define DMT_STORE_ARENA_H

#include <sys/param.h>

#include "../rules/voters.h"

/*
 * Increase this when a structure in the arena changes. Readers reject an arena of another layout.
 */
#define DMT_LAYOUT	1
#define DMT_ALIGN	8
#define DMT_ARENA_MAX	MIN((__u64)INT32_MAX * DMT_ALIGN, SIZE_MAX / 2)
#define DMT_SECRET_SIZE	136
#define DMT_FUTEXES	64
#define DMT_FENCE_WORDS	64

/*
 * An offset from this field's own address, in units of DMT_ALIGN, so it is valid in every mapping.
 * Assignment would change its target: use dmt_get() and dmt_set().
 */
struct dmt_ptr {
	__s32 delta;
};

/**
 * struct dmt_entry - a key and its value; invariant
 * @owner: the session that holds the lease, or 0
 * @expires: when the entry expires, by the writer's CLOCK_BOOTTIME (ms); 0 for never
 * @hash: the key's hash, which gives its slot in the index and its priority in the tree
 * @data: key, NUL, value, NUL
 */
struct dmt_entry {
	__u64 version;
	__u64 owner;
	__u64 expires;
	__u32 hash;
	__u32 len;
	__u16 key_len;
	char data[];
};

struct dmt_change {
	struct dmt_ptr entry;
	__u32 deleted;
};

/* The result of a transaction: 0 or -errno. @session is 0 if nobody on this host waits for it. */
struct dmt_outcome {
	__u64 session;
	__u64 number;
	__s64 error;
};

/**
 * struct dmt_revision - a snapshot, and the changes since the previous one; only @next changes
 * @seq: numbers the revisions of one replica, and continues in its next arena
 * @position: the position in the table's history, as keepers report it; see voters.h
 * @bytes: the memory that the snapshot's entries take
 * @origin: points to a struct dmring_table_origin
 * @count: the number of elements in @change
 */
struct dmt_revision {
	__u64 seq;
	__u64 version;
	__u64 position;
	__u64 bytes;
	struct dmt_outcome outcome;
	struct dmt_ptr next;
	struct dmt_ptr root;
	struct dmt_ptr origin;
	__u32 count;
	struct dmt_change change[];
};

/**
 * struct dmt_status - the writer's state; each word is atomic, but not the structure as a whole
 * @heartbeat: the writer's CLOCK_BOOTTIME (ms); updated at least once a second
 * @skipped: the number of messages on the ring that were not table messages
 * @replicas: the number of handles that hold the table
 * @stall: 0, or why commits cannot become durable: an error of dmt_voters_stall(), -ESHUTDOWN while
 *         the writer is closing, or -ENOBUFS if too many revisions wait for the disks
 * @fence: a Bloom filter of the locks whose last holder may not know yet that it has lost them
 */
struct dmt_status {
	__u64 heartbeat;
	__u64 skipped;
	__u32 replicas;
	__s32 stall;
	__u64 fence[DMT_FENCE_WORDS];
	struct dmt_voters voters;
};

/**
 * struct dmt_progress - how far the writer has read the ring; each word is atomic
 * @position: it has applied the records before this index position, and published what is durable
 * @covered: until the next event, and while the ring's watermark is at most this position, no
 *           commit beyond both that watermark and @reported is visible; 0 if that may not hold
 * @reported: the highest position that any keeper has reported, also in earlier views
 * @futex: reads that wait sleep on this word, which changes after the others
 */
struct dmt_progress {
	__u64 position;
	__u64 covered;
	__u64 reported;
	__u32 futex;
};

/**
 * struct dmt_header - the start of an arena; the revisions form a list from @first to @head
 * @index: a struct dmt_index of the entries of @published, or NULL while there is none
 * @published: the last revision that is durable, and so may be read
 * @complete_from: compaction has dropped no revision from this sequence number on
 * @secret: the key of the hash function; invariant
 * @root: the tree that the writer is changing; readers must not use it
 * @tombstone: deleted index slots point here; it looks like an entry with an empty key
 * @notices: counts the messages that the writer has sent to its readers' sockets
 * @futex: readers sleep on these words. Word 0 changes with every published revision. Each other
 *         word changes when a commit of one of its sessions ends; see dmt_futex_of()
 * @progress: does not exist with dmt_arena.is_1_4
 */
struct dmt_header {
	struct dmt_ptr index;
	struct dmt_ptr published;
	struct dmt_ptr first;
	struct dmt_ptr head;
	__u64 complete_from;
	__u8 secret[DMT_SECRET_SIZE];
	struct dmt_ptr root;
	__u32 notices;
	__u64 tombstone[5];
	__u32 futex[DMT_FUTEXES];
	struct dmt_status status;
	struct dmt_progress progress;
};

/**
 * struct dmt_arena - a mapping of an arena; invariant except for @refs, which is atomic
 * @fd: the memfd, if this process writes the arena and others may map it; otherwise -1
 * @is_1_4: a keeper of release 1.4 writes the arena
 * @clock_ahead: how far the writer's CLOCK_BOOTTIME is ahead of this process's (ns), because their
 *               time namespaces differ; unknown with @is_1_4
 */
struct dmt_arena {
	struct dmt_header *header;
	size_t size;
	unsigned int refs;
	int fd;
	bool is_1_4;
	__s64 clock_ahead;
};

/* A revision, with a reference that keeps its @arena mapped. Both are NULL if there is none. */
struct dmt_snapshot {
	struct dmt_arena *arena;
	const struct dmt_revision *rev;
};

static inline void *dmt_resolve(const struct dmt_ptr *p, __s32 delta)
{
	return delta ? (void *)(((uintptr_t)p / DMT_ALIGN + delta) * DMT_ALIGN) : NULL;
}

static inline __s32 dmt_distance(const struct dmt_ptr *p, const void *to)
{
	return to ? (uintptr_t)to / DMT_ALIGN - (uintptr_t)p / DMT_ALIGN : 0;
}

static inline void *dmt_get(const struct dmt_ptr *p)
{
	return dmt_resolve(p, p->delta);
}

static inline void dmt_set(struct dmt_ptr *p, const void *to)
{
	p->delta = dmt_distance(p, to);
}

static inline void *dmt_load(const struct dmt_ptr *p)
{
	return dmt_resolve(p, load_acquire(&p->delta));
}

static inline void dmt_store(struct dmt_ptr *p, const void *to)
{
	store_release(&p->delta, dmt_distance(p, to));
}

static inline const struct dmt_revision *dmt_published(const struct dmt_arena *a)
{
	return dmt_load(&a->header->published);
}

static inline const struct dmring_table_origin *dmt_origin(const struct dmt_revision *rev)
{
	return dmt_get(&rev->origin);
}

/*
 * Returns the time by the clock of dmt_entry.expires (ms). The heartbeat is up to a second behind,
 * so it hides no entry too early.
 */
static inline __u64 dmt_arena_now(const struct dmt_arena *a)
{
	if (a->is_1_4)
		return load_relaxed(&a->header->status.heartbeat);
	return (boottime_ns() + a->clock_ahead) / 1000000;
}

/* Returns the index of the futex that changes when a commit of @session has its outcome. */
static inline unsigned int dmt_futex_of(__u64 session)
{
	return 1 + session % (DMT_FUTEXES - 1);
}

/* Returns an arena with one reference, or NULL. @shared: try to let other processes map it. */
struct dmt_arena *dmt_arena_create(__u64 size, bool shared);
/* Maps another process's arena read-only, with one reference, or returns NULL. Closes @fd. */
struct dmt_arena *dmt_arena_map(int fd);
/* Only for the writer: allocates some pages after @used bytes. Call it again at the result. */
size_t dmt_arena_populate(struct dmt_arena *a, size_t used);
/* Take and drop a reference, in any thread. Both accept NULL. */
struct dmt_arena *dmt_arena_get(struct dmt_arena *a);
void dmt_arena_put(struct dmt_arena *a);

/* Takes a reference to @arena, which may be NULL, and drops the one that *@snap held. */
void dmt_snapshot_set(struct dmt_snapshot *snap, struct dmt_arena *arena,
		      const struct dmt_revision *rev);

/* Copies @size bytes to or from a struct dmt_status, with one atomic access for each word. */
void dmt_copy_words(void *to, const void *from, size_t size);
void dmt_arena_voters(const struct dmt_arena *a, struct dmt_voters *voters);

/* Only for the writer: increments each futex in the bit set @futexes, and wakes its waiters. */
void dmt_arena_notify(struct dmt_arena *a, __u64 futexes);
/* Wakes the waiters of @futex without changing it, so that a read-only mapping suffices. */
void dmt_arena_wake(const struct dmt_arena *a, unsigned int futex);
/* Only for the writer: increments @futex, a word of the header, and wakes its waiters. */
void dmt_futex_notify(__u32 *futex);
/* Sleeps until a wake-up or the timeout, unless @futex no longer has the value @seen. */
void dmt_futex_wait(const __u32 *futex, __u32 seen, int timeout_ms);

#endif /* DMT_STORE_ARENA_H */
