/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: tables: the arena, an append-only memory region that holds a table
 *
 * One replica writes it. Any number of threads and processes read it without writing anything, so
 * a reader that stops or dies cannot block the writer. Nothing in an arena is freed. The writer
 * compacts the table into a new arena, and the kernel frees the old one with its last mapping.
 *
 * Memory ordering: the writer stores pointers in the header, dmt_step.next and the index slots with
 * release, after their targets are complete. Readers use dmt_load().
 */
#ifndef LIBDMRING_TABLE_STORE_ARENA_H
#define LIBDMRING_TABLE_STORE_ARENA_H

#include "../rules/voters.h"

/* Changes with any structure in an arena. A reader with another layout keeps a private replica. */
#define DMT_LAYOUT	1
#define DMT_ALIGN	8
#define DMT_SECRET_SIZE	136
#define DMT_BELLS	64
#define DMT_FENCE_WORDS	64

/* A self-relative pointer in units of DMT_ALIGN, valid in every mapping. It cannot be copied. */
struct dmt_ptr {
	__s32 delta;
};

/**
 * struct dmt_entry - a key and its value; invariant
 * @owner: the session that holds the lease, or 0
 * @expires: by the writer's CLOCK_BOOTTIME (ms), or 0
 * @hash: of the key; its place in the index and its priority in the tree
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
 * struct dmt_step - a snapshot of the table, and what led to it; invariant except for @next
 * @seq: counts the steps of one replica, across its arenas
 * @mark: the position that keepers report; see voters.h
 * @bytes: memory that the entries take
 * @origin: a struct dmring_table_origin
 * @count: of @change
 */
struct dmt_step {
	__u64 seq;
	__u64 version;
	__u64 mark;
	__u64 bytes;
	struct dmt_outcome outcome;
	struct dmt_ptr next;
	struct dmt_ptr root;
	struct dmt_ptr origin;
	__u32 count;
	struct dmt_change change[];
};

/**
 * struct dmt_status - the writer's state; each word is atomic, but they may disagree
 * @heartbeat: the writer's CLOCK_BOOTTIME (ms); updated at least once a second
 * @skipped: foreign messages on the ring
 * @replicas: handles that hold the table
 * @stall: as dmt_voters_stall(), or -ENOBUFS if too many steps wait for the disks
 * @fence: a Bloom filter of keys whose last holder may not know that it lost the lock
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
 * struct dmt_header - the start of an arena; the steps form a list from @first to @head
 * @index: a struct dmt_index that agrees with @published, or NULL
 * @published: the last step that is durable, and so may be read
 * @complete_from: no step is missing from this sequence number on
 * @secret: key of the hash function; invariant
 * @root: the tree that the writer is changing; private to it
 * @tombstone: target of deleted index slots; no key matches its zeros
 * @notices: counts the messages that the writer has sent to its readers' sockets
 * @bell: futex words. The first changes with every step, the others as dmt_bell_of() says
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
	__u32 bell[DMT_BELLS];
	struct dmt_status status;
};

/**
 * struct dmt_arena - a mapping of an arena; invariant except for @refs, which is atomic
 * @fd: of a writer's arena that other processes may map; otherwise -1
 */
struct dmt_arena {
	struct dmt_header *header;
	size_t size;
	unsigned int refs;
	int fd;
};

/* Holds a reference to @arena. All zero for none. */
struct dmt_snapshot {
	struct dmt_arena *arena;
	const struct dmt_step *step;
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

static inline const struct dmt_step *dmt_published(const struct dmt_arena *a)
{
	return dmt_load(&a->header->published);
}

static inline const struct dmring_table_origin *dmt_origin(const struct dmt_step *step)
{
	return dmt_get(&step->origin);
}

/* The bell that rings for the outcomes of @session */
static inline unsigned int dmt_bell_of(__u64 session)
{
	return 1 + session % (DMT_BELLS - 1);
}

/* With one reference, or NULL. @shared: try to make it mappable by other processes. */
struct dmt_arena *dmt_arena_create(__u64 size, bool shared);
/* Maps another process's arena read-only, with one reference, or returns NULL. Closes @fd. */
struct dmt_arena *dmt_arena_map(int fd);
/* Any thread. Both accept NULL. */
struct dmt_arena *dmt_arena_get(struct dmt_arena *a);
void dmt_arena_put(struct dmt_arena *a);

/* Replaces *@snap; @arena may be NULL */
void dmt_snapshot_set(struct dmt_snapshot *snap, struct dmt_arena *arena,
		      const struct dmt_step *step);

/* Copy @size bytes to or from a struct dmt_status, word by word */
void dmt_copy_words(void *to, const void *from, size_t size);
void dmt_arena_voters(const struct dmt_arena *a, struct dmt_voters *voters);

/* The writer: change the bells in the bit set @bells, and wake their waiters */
void dmt_arena_ring(struct dmt_arena *a, __u64 bells);
/* Wake the waiters of @bell without changing it */
void dmt_arena_wake(const struct dmt_arena *a, unsigned int bell);
/* Sleep while @bell has the value @seen */
void dmt_arena_wait(const struct dmt_arena *a, unsigned int bell, __u32 seen, int timeout_ms);

#endif /* LIBDMRING_TABLE_STORE_ARENA_H */
