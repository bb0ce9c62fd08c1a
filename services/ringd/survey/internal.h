/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of the surveys; see survey.h */
#ifndef RINGD_SURVEY_INTERNAL_H
#define RINGD_SURVEY_INTERNAL_H

#include "core/coordinator.h"
#include "survey.h"
#include "transfer.h"

/* For so long, a snapshot serves new requests and a round accepts new clients. */
#define SURVEY_FRESH	(250 * DMRING_NS_PER_MS)
#define SNAPSHOTS	8	/* of one ring; older ones are kept for the running transfers */

/**
 * struct snapshot - the lists of this host at one time
 * @text: see host-lists.h; NULL if this entry is free
 * @lists: the set of lists in it
 * @at: when it was ready; also its ID
 */
struct snapshot {
	struct survey_text *text;
	unsigned int lists;
	u64 at;
};

/**
 * struct snapshots - what this host tells about itself
 * @of: the snapshots, newest first
 * @wanted: the set of lists that the next snapshot must have
 * @not_before: when the next one may be started
 * @job: the snapshot that the collector is making (invariant meanwhile)
 * @job.lists: its set of lists; 0 if there is no job
 * @job.budget: see host_lists_collect()
 * @job.since: when it was started
 */
struct snapshots {
	struct snapshot of[SNAPSHOTS];
	unsigned int wanted;
	u64 not_before;
	struct {
		unsigned int lists;
		size_t budget;
		u64 since;
	} job;
};

enum fetch_state { FETCH_RUNNING, FETCH_DONE, FETCH_SILENT, FETCH_SLOW };

/**
 * struct fetch - the part of a round that concerns one host
 * @node: its node ID
 * @state: see enum fetch_state
 * @transfer: the snapshot of another host
 * @own: the snapshot of this host, or NULL
 */
struct fetch {
	u32 node;
	enum fetch_state state;
	struct transfer transfer;
	struct survey_text *own;
};

/**
 * struct round - one fetch from all hosts. It is invariant while the composer reads it.
 * @number: identifies it in messages
 * @since: when it started
 * @lists: the set of lists
 * @outline: see survey_request()
 * @is_fetched: no fetch is running
 * @is_composing: the composer is making the response for @job
 * @job: a copy of a client
 * @turn: index of the host that is asked next
 * @count: entries in @of
 * @of: the hosts, in the order of @outline
 */
struct round {
	u32 number;
	u64 since;
	unsigned int lists;
	struct json_object *outline;
	bool is_fetched;
	bool is_composing;
	struct survey_client job;
	unsigned int turn;
	unsigned int count;
	struct fetch of[];
};

/**
 * struct survey_ring - the surveys of one ring. It does not depend on the ring's lifetime.
 * @next: in the list of struct survey
 * @name: ring name (invariant)
 * @self: this host's node ID
 * @hosts: number of the ring's hosts
 * @snapshots: see struct snapshots
 * @clients: the open requests
 * @outline: that of the latest request, until a round takes it
 * @round: the running round, or NULL
 * @round_at: when the next round may start
 */
struct survey_ring {
	struct survey_ring *next;
	char name[DMRING_NAME_SIZE];
	u32 self;
	unsigned int hosts;
	struct snapshots snapshots;
	struct survey_client *clients;
	struct json_object *outline;
	struct round *round;
	u64 round_at;
};

/*
 * A token bucket: one message each @interval, and @burst at once. *@pace is when the next one may
 * be sent. Returns false if that is after @now.
 */
static inline bool pace_take(u64 *pace, u64 now, u64 interval, unsigned int burst)
{
	if (*pace > now)
		return false;

	*pace = max(*pace + burst * interval, now) - (burst - 1) * interval;
	return true;
}

/*
 * worker.c: Jobs in threads, and their results
 */

/* Takes ownership of @data. Returns NULL if @data is NULL, or if there is no memory. */
struct survey_text *survey_text_new(char *data, size_t len);

/* Returns 0 or a negative errno. */
int worker_open(struct worker *w, int loop);

/* @w must be idle. If no thread can be started, this calls @done with NULL. */
void worker_start(struct worker *w, struct survey_text *(*work)(void *arg),
		  void (*done)(void *arg, struct survey_text *result), void *arg);

/*
 * snapshots.c: This host's snapshots, and its answers to other hosts
 */

/* A recent snapshot with the set @lists. If there is none, this orders one and returns NULL. */
const struct snapshot *snapshots_find_recent(struct snapshots *all, unsigned int lists, u64 now);

void snapshots_answer(struct survey *s, struct survey_ring *r, const struct survey_message *ask,
		      u64 now);

/* Returns when to call it again. Returns NEVER also while it waits for the collector. */
u64 snapshots_run(struct survey *s, struct survey_ring *r, u64 now);

bool snapshots_are_idle(const struct snapshots *all);

/*
 * round.c: Fetching the snapshots of all hosts
 */

/* Takes ownership of @outline. Returns NULL if there is no memory. */
struct round *round_new(struct json_object *outline, unsigned int lists, u64 now);
void round_free(struct round *round);

/* Handles an answer of another host. */
void round_receive(struct round *round, const struct survey_message *m, u64 now);

/* Advances @r->round until it is fetched. Returns when to call it again. */
u64 round_run(struct survey *s, struct survey_ring *r, u64 now);

/*
 * response.c: The response to a client
 */

/* Any thread may call it. Returns NULL if there is no memory. */
struct survey_text *response_compose(const struct round *round, const struct survey_client *c);

#endif /* RINGD_SURVEY_INTERNAL_H */
