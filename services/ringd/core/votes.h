/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * This host's promises and accepted records, in its kernel and in its state file
 *
 * A vote is written to disk before other hosts learn of it, so it survives a reboot. A rebooted
 * host still votes for the view that it was in. It has lost its messages, so it can only enter the
 * next view as a new host.
 *
 * Writes run in the background. Until a change is durable, the functions here change nothing else,
 * and return -EINPROGRESS.
 *
 * A vote needs only the disk, so a host may be unable to carry out the record that is chosen. Such
 * a host *learns* the view: it stores the view, and then acts like a rebooted host of that view.
 * With quorum majority, so do the hosts outside the view.
 */
#ifndef RINGD_CORE_VOTES_H
#define RINGD_CORE_VOTES_H

#include "report.h"

/**
 * struct persistent_state - the state that must survive a reboot
 * @id: random ID of this state file
 * @cluster_id: see struct report
 * @node: this host's node ID
 * @view: the last view of this host; view 1 lists the hosts that may form the ring, and has no
 *	incarnations
 * @promised: the highest attempt promised for the view after @view
 * @accepted: the record that this host accepted last; number 0 for none
 * @next_cluster_id: cluster ID of @accepted
 * @voters: those of @view
 * @next_voters: those of @accepted
 * @obsolete: report_view_hash() of a view that the kernel is in, but that this host has left; or 0
 */
struct persistent_state {
	u64 id;
	u64 cluster_id;
	u32 node;
	struct dmring_view view;
	u32 promised;
	struct dmring_view_record accepted;
	u64 next_cluster_id;
	struct voters voters;
	struct voters next_voters;
	u64 obsolete;
};

/* Access to the kernel and the disk. Each function returns 0 or a negative errno. */
struct votes_ops {
	/* Read the kernel's state, or run a step. -EAGAIN from install: try again. */
	int (*get_view)(void *host, struct kernel_view *k);
	int (*prepare)(void *host, u32 number, u32 attempt, bool joins);
	int (*fill)(void *host, const struct dmring_view_record *rec);
	int (*install)(void *host, u32 number, u32 attempt, bool all_prepared);
	/* Returns 0 only if @ps is durable. After -EINPROGRESS, coordinator_on_stored() follows. */
	int (*store)(void *host, const struct persistent_state *ps);
};

/* The arguments of the kernel's prepare step, and the node ID of the host that has asked for it */
struct promise {
	u32 leader;
	u32 number;
	u32 attempt;
	bool joins;
};

/**
 * struct state_change - the next content of the state file
 * @is_pending: it is not durable yet; otherwise the other members are outdated
 * @state: the content
 * @cut_hash: that of its view
 * @promise: what the kernel prepares afterwards, unless its leader is 0
 */
struct state_change {
	bool is_pending;
	struct persistent_state state;
	u64 cut_hash;
	struct promise promise;
};

enum write_kind { WRITE_NONE, WRITE_TEST, WRITE_CHANGE };

struct votes {
	const struct votes_ops *ops;
	void *host;
	struct persistent_state disk;
	struct state_change change;
	u8 write;		/* enum write_kind of the write in flight */
	struct kernel_view k;
	u64 cut_hash;		/* see struct report; a restart forgets it */
	u32 leader;		/* node ID of the host that got the last promise */
	u32 all_prepared;	/* the last view for which a request had that flag */
	bool must_install;	/* the kernel has told this host to repeat the install step */
	bool store_failed;	/* the last write failed */
	bool fill_failed;	/* the kernel has rejected a record; the caller may clear it */
	bool live;		/* see votes_live() */
};

/* @ps: the content of the state file, or the initial state of a new host */
int votes_init(struct votes *v, const struct votes_ops *ops, void *host,
	       const struct persistent_state *ps);

/*
 * Reads the kernel's state. A newly installed view is written to disk first. After an error, the
 * caller must not report any new state.
 */
int votes_refresh(struct votes *v);

/* Runs the step that host @from requests. A rejection is no fault; the next report shows why. */
int votes_handle_request(struct votes *v, u32 from, const struct step_request *req);

/*
 * The accepted record has been chosen. Installs it if the kernel can, and otherwise learns its
 * view. Returns 0, or the error of the kernel or the disk.
 */
int votes_carry_out(struct votes *v);

/* Stores a view that another host has reported. Returns 0, or the error of the disk. */
int votes_learn(struct votes *v, u64 cluster_id, const struct dmring_view *view,
		const struct voters *voters, u64 cut_hash);

/*
 * Lets the hosts of @view decide on the first view, unless this host has already accepted one.
 * Returns 0, or the error of the disk.
 */
int votes_set_founders(struct votes *v, const struct dmring_view *view);

/* Writes the state file again, unless a write is in flight. A failure sets @v->store_failed. */
void votes_test_disk(struct votes *v);

/* The write in flight has ended, with 0 or a negative errno. */
void votes_on_stored(struct votes *v, int err);

/* A change is not durable yet. The caller must not report any new state. */
static inline bool votes_wait(const struct votes *v)
{
	return v->change.is_pending;
}

/* Fills in the part of @r that comes from the kernel and the state file. */
void votes_report(const struct votes *v, struct report *r);

/* The kernel is in this host's last view, and has that view's messages. */
static inline bool votes_live(const struct votes *v)
{
	return v->live;
}

/* A majority of the configured hosts decides, or may decide after the accepted record. */
static inline bool votes_by_majority(const struct votes *v)
{
	return v->disk.voters.count || (v->disk.accepted.number && v->disk.next_voters.count);
}

/* Is host @node in the kernel's view? */
static inline bool votes_has(const struct votes *v, u32 node)
{
	return dmring_view_index(&v->k.view, node) != DMRING_VIEW_NONE;
}

#endif /* RINGD_CORE_VOTES_H */
