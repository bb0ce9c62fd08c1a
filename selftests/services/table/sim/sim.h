/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The simulator of a table's keepers. It runs the library's rules, election and disk thread.
 *
 *     host 0            host 1      ...   host 4
 *     keeper  replica   keeper            keeper        members.c: join, elect, follow
 *       |  \     |       /  |              /  |
 *       |   '----+------'---+-------------'   |         ring.c: an ideal total order with views
 *     file, floor       file, floor       file, floor   disk.c
 *
 * All replicas compute the same state at each place in the order. So it is computed once, as a
 * *step*, and a member only has a cursor. schedule.c injects the faults, and check.c judges.
 */
#ifndef SELFTESTS_TABLE_SIM_H
#define SELFTESTS_TABLE_SIM_H

#include <setjmp.h>
#include <stdio.h>
#include <sys/param.h>

#include "replica/replica.h"

#define HOSTS		5
#define MEMBERS		(HOSTS + 1)	/* the last is the replica without a disk */
#define STEPS		8192
#define EPOCHS		512
#define REPORTS		4		/* of one keeper, on their way */
#define SECOND		1000000ULL
#define SALVAGE_GAP	0x100000	/* versions; the manual promises this */
#define BIT(n)		(1U << (n))

/**
 * struct image - a state of a table
 * @version: 0 if there is none
 * @commit: the last one; stands for the contents
 * @async: the hosts whose keepers had the option nosync when they last joined
 * @revision: this image as the library sees it, with @origin; see state_show()
 */
struct image {
	__u64 id;
	__u64 version;
	int commit;
	int epoch;
	unsigned int async;
	struct dmt_voters voters;
	struct dmring_table_origin origin;
	struct dmt_revision revision;
};

/* Commits form a tree, whose root is number 0. @durable: acknowledged or read as durable */
struct commit {
	int parent;
	int epoch;
	__u64 version;
	bool acknowledged;
	bool durable;
};

/* @published: the step that readers see. @durable: the last commit that they may rely on */
struct step {
	int published;
	int durable;
	struct image state;
};

/**
 * struct epoch - the life of a table from one election to the next
 * @table: the epoch that has created it
 * @era: epochs of one era and table must keep each other's durable commits
 * @skips: the number of elections so far that may have lost versions
 * @lossless: the election has promised all durable commits and their versions
 * @forced: by the option wait; in the first epoch of a table, in any of its epochs
 * @reach: it has to begin at or above this version
 * @base: the commit with which it begins
 * @founded: its first state
 * @lowest: of the versions that were read; 0 for none. Likewise @highest
 */
struct epoch {
	int table;
	int era;
	int skips;
	bool lossless;
	bool forced;
	__u64 began;
	__u64 reach;
	int base;
	int durable;
	const struct image *founded;
	__u64 lowest;
	__u64 highest;
};

struct report {
	__u64 began;
	struct dmt_voter voter;
};

/* The most that a keeper has reported: a state of @table, and a promise */
struct debt {
	int table;
	__u64 began;
	__u64 position;
	__u64 promised;
};

/**
 * struct disk - a host's files
 * @synced: the floor that a power cut may leave
 * @touched: by a fault, since the keeper has last brought both files up to date
 * @unmounted: the keeper sees an empty directory; @hidden and @hidden_floor are the real files
 * @mounts: how often they have come back
 * @loaded: what the running keeper has found in @file at its start
 * @rewrites: the keeper is writing a new file, instead of appending
 * @settles: the keeper has begun to sync both files since it last slept
 */
struct disk {
	struct image file;
	struct dmt_floor floor;
	struct dmt_floor synced;
	struct image old_file;
	struct dmt_floor old_floor;
	struct debt debt;
	bool damaged;
	bool full;
	bool slow;
	bool touched;
	bool unmounted;
	int mounts;
	struct image hidden;
	struct dmt_floor hidden_floor;

	struct image loaded;
	bool rewrites;
	bool settles;
	struct report sent[REPORTS];
	int in_flight;
};

enum phase { DOWN, SEEKING, LIVE };

/**
 * struct member - a keeper, or the replica
 * @flags: DMT_CREATES, DMT_UNSYNCED and DMT_IMPATIENT
 * @cursor: the last step that it has applied. It remains the offer to the disk.
 * @end: the step after which it loses the table; 0 while the table lists it
 * @record: that of its host when it has sent @bid
 * @has_bid: the last election has counted its @bid, which describes @fallback
 */
struct member {
	int host;
	struct disk *disk;
	enum phase phase;
	__u32 flags;
	bool stopped;
	int cursor;
	int end;
	__u64 record;
	bool has_bid;
	struct image fallback;
	struct dmt_bid bid;
	struct dmt_link link;
	struct dmt_replica *replica;
};

struct totals {
	unsigned long durable, cuts, restores, forced, salvages, rollbacks, rollback_losses;
	unsigned long provisional, set_aside, repeats, comebacks;
};

/**
 * struct world - one schedule. Sets of hosts and members are bit masks.
 * @running: the member whose code runs, or has run last
 * @keepers: the hosts that are configured to run one
 * @listed: the members of the live table; 0 if there is none
 * @dynamic: any view has a quorum
 * @forked: a loss was accepted, and some disk may still have the other history
 * @cached: some keeper has had the option nosync
 * @deceived: an exempt rollback has decided an election
 * @replanted: the operator has put a backup on a disk
 * @has_ringd: it raises the records when it sees a stored table
 * @record: of each host. The hosts of a view with a quorum share the highest.
 * @misjudged: the position at which the operator has last forced out a disk that still existed
 */
struct world {
	__u64 random;
	bool trace;
	struct member *running;
	int hosts;
	unsigned int keepers, view, listed;
	bool dynamic, quorum;
	__u64 now;
	__u64 behind[HOSTS];
	int sessions, copies, era, skips;
	bool forked, cached, deceived, replanted;
	__u64 misjudged;
	bool has_ringd;
	__u64 record[HOSTS];
	int steps, epochs, commits;

	struct totals totals;
	jmp_buf failed;
	struct image backup;
	struct disk disk[HOSTS];
	struct member member[MEMBERS];
	struct epoch epoch[EPOCHS];
	struct commit commit[STEPS];
	struct step step[STEPS];
};

extern struct world w;

#define trace(fmt, ...)	((void)(w.trace && printf("# " fmt "\n", ##__VA_ARGS__)))
#define fail(fmt, ...)	(printf("# " fmt "\n", ##__VA_ARGS__), longjmp(w.failed, 1))

#define for_each_host(h)	for (int h = 0; h < w.hosts; h++)
#define for_each_member(m)	for (struct member *m = w.member; m < w.member + MEMBERS; m++)

/* splitmix64 */
static inline unsigned int below(unsigned int n)
{
	__u64 z = w.random += 0x9e3779b97f4a7c15ULL;

	z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9ULL;
	z = (z ^ z >> 27) * 0x94d049bb133111ebULL;
	return (z >> 32) * n >> 32;
}

static inline bool one_in(unsigned int n)
{
	return !below(n);
}

static inline int number_of(const struct member *m)
{
	return m - w.member;
}

static inline bool is_on_ring(const struct member *m)
{
	return m->phase != DOWN && w.quorum && w.view & BIT(m->host);
}

static inline struct member *member_of(const struct dmt_bid *bid)
{
	return &w.member[bid->session % MEMBERS];
}

static inline const struct image *image_of(const struct dmt_revision *rev)
{
	return caa_container_of(rev, struct image, revision);
}

static inline struct image *head(void)
{
	return &w.step[w.steps].state;
}

static inline __u64 position_of(const struct image *i)
{
	return dmt_position(&i->voters, i->version);
}

static inline int table_of(const struct image *i)
{
	return i->version ? w.epoch[i->epoch].table : 0;
}

static inline void image_copy(struct image *to, const struct image *from)
{
	memcpy(to, from, offsetof(struct image, voters) + dmt_voters_size(&from->voters));
}

static inline void image_clear(struct image *i)
{
	memset(i, 0, offsetof(struct image, voters.voter));
}

/* ring.c: each call is a message or an event at the end of the order */
void ring_found(struct member *m, const struct dmt_voters *voters, enum dmt_recovery_action action);
void ring_join(struct member *m);
void ring_leave(struct member *m);
void ring_end_table(void);
void ring_commit(void);
void ring_report(struct member *m);
/* Returns whether no majority could agree to it */
bool ring_forget(int host);
/* The record that a member on @host reads */
__u64 ring_record(int host);
void ring_view(unsigned int hosts);
void trace_image(const char *what, int number, const struct image *i);

/* members.c */
void member_start(struct member *m, __u32 flags);
void member_kill(struct member *m);
void member_free(struct member *m);
/* Apply up to @count steps, or try to get the table */
void member_run(struct member *m, int count);
void member_go_live(struct member *m);
bool has_stored_table(const struct member *m);
void member_see_view(struct member *m);
int member_send(struct dmt_bytes message);

/* system.c: makes @s look like the state of a replica */
void state_show(struct dmt_state *s, struct image *latest, struct image *published);

/* disk.c: runs the thread until it yields. Returns false if it sleeps. */
bool disk_run(struct member *m);
int disk_report(struct member *m, struct dmt_msg *stored);
void disk_lose_power(struct disk *d);

/* check.c */
void check_election(const struct dmt_ballot *ballot, const struct dmt_decision *decision);
void check_reader(const struct step *step);
void check_joiner(const struct member *m);
void check_report(const struct member *m, const struct report *r);
void check_store(const struct image *taken);
void check_replacement(const struct image *file, const struct image *live, bool set_aside);
void check_history(void);
/* All keepers run and accept a loss, but the table waits. */
void check_nothing_is_left(void);
/* With the keepers that run now: must the live table commit, or must the table be restored? */
bool must_commit(void);
bool must_restore(void);
void accept_loss(void);

/* cases.c */
void cases_run(void);

/* schedule.c */
void schedule_run(__u64 seed);

#endif /* SELFTESTS_TABLE_SIM_H */
