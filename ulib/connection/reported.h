/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the failures that the program knows of, and that closing does not report again */
#ifndef DMRING_CONNECTION_REPORTED_H
#define DMRING_CONNECTION_REPORTED_H

#include <sys/param.h>

#include "connection.h"

/* The program gets an error because messages may be lost. */
static inline void note_reported_loss(struct connection *c)
{
	c->reported.messages = MAX(c->reported.messages, tally_of(c)->doubtful);
}

/*
 * The program gets a timeout for the messages from @first to @last. That says nothing about
 * earlier ones, so it counts only if closing has nothing to report about those.
 */
static inline void note_reported_timeout(struct connection *c, __u64 first, __u64 last)
{
	__u64 known = c->reported.messages;

	if (!c->member || tally_of(c)->doubtful > known)
		return;
	if (first <= MAX(known, decided_of(c)) + 1)
		c->reported.messages = MAX(known, last);
}

/* The program gets a timeout for all messages and one-way requests that it has sent. */
static inline void note_all_reported(struct connection *c)
{
	c->reported.messages = tally_of(c)->accepted;
	c->reported.one_way_sent = c->one_way_sent;
	c->reported.member = c->members;
}

#endif /* DMRING_CONNECTION_REPORTED_H */
