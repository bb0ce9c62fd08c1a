/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A ring member in the libev loop. The ring may be created and deleted at any time. */
#ifndef COMMON_EV_MEMBER_H
#define COMMON_EV_MEMBER_H

#include <dmring.h>

#include "base.h"

#define MEMBER_CALLS	(DMRING_SEND_ONLY | DMRING_CALLS | DMRING_BATCH)

struct member;

/**
 * struct member_ops - attach options and callbacks; each callback may be NULL
 * @flags: as in struct dmring_opts
 * @space: input and output space in bytes, 0 for the library's defaults
 * @attached: returns 0, or -errno with dmring_why() set, which detaches the member again
 * @message: receives records of every type; must not detach. An error ends the membership
 * @writable: see member_wait_writable()
 * @lost: the membership has ended; the reason is a static string
 */
struct member_ops {
	__u32 flags;
	__u32 space;
	int (*attached)(struct member *m);
	int (*message)(struct member *m, const struct dmring_msg *msg);
	void (*writable)(struct member *m);
	void (*lost)(struct member *m, const char *reason);
};

/**
 * struct confirmation - a wait until messages of a member can no longer be lost
 * @done: gets NULL, or the reason why their outcome is unknown. It must not detach the member
 * @first: number of the first message, see dmring_accepted()
 *
 * Set these two and zero the rest.
 */
struct confirmation {
	void (*done)(struct confirmation *c, const char *error);
	__u64 first;
	__u64 last;
	double deadline;
	GList link;	/* in member.confirmations; link.data is set while it waits */
};

/* Set @ops and zero the rest. */
struct member {
	const struct member_ops *ops;
	struct dmring *r;		/* NULL while detached */
	char reason[2 * DMRING_WHY_SIZE];	/* error message of the last failed attach */
	const char *ring;		/* the ring of member_auto_attach(), or NULL */
	int logged_err;			/* the last attach error that was logged */
	struct ev_io readable;
	struct ev_io writable;
	struct ev_prepare submit;
	struct ev_timer retry;
	GQueue confirmations;		/* oldest first */
	struct ev_io confirmable;	/* these two wait for the oldest one */
	struct ev_timer overdue;
};

/* Attaches unless already attached. Returns 0, or -errno with a message in m->reason. */
int member_attach(struct member *m, const char *ring);

/* Attaches now or as soon as possible, and again after every loss. @ring must stay valid. */
void member_auto_attach(struct member *m, const char *ring);

/* Does not call ops->lost. */
void member_detach(struct member *m);

/*
 * Reads one batch without waiting for the loop. Returns true if more may be unread. @m must be
 * attached, and not in a callback.
 */
bool member_read(struct member *m);

/* Call after -EAGAIN: ops->writable runs once when a retry may succeed. */
void member_wait_writable(struct member *m);

/*
 * Waits up to @timeout seconds for the messages from c->first to the last accepted one. c->done may
 * run during the call, also for earlier confirmations. @m must be attached.
 */
void member_confirm(struct member *m, struct confirmation *c, double timeout);

/* Ends the wait, if there is one, without calling c->done. */
void member_cancel(struct member *m, struct confirmation *c);

/* The largest request or reply that can reach every host, in bytes. @m must be attached. */
size_t member_call_max(const struct member *m);

/* Both do nothing if @cap is 0, and log failures. */
void member_reply(struct member *m, __u64 cap, const void *data, size_t len);
void member_refuse(struct member *m, __u64 cap, int error, const char *reason);

/* The error message for the library call that has just failed with @err */
const char *member_strerror(int err);

#endif /* COMMON_EV_MEMBER_H */
