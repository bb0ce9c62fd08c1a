/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The queries with which gateways count each other's subscriptions. No I/O.
 *
 * A name is a length byte and that many bytes. A query is an operation, an enum channel_kind, and
 * names. A reply is a byte that is 1 if a list continues, and entries. An entry is a name and its
 * number of subscribers, in four big-endian bytes.
 */
#ifndef RINGAPP_REDIS_CENSUS_QUERY_H
#define RINGAPP_REDIS_CENSUS_QUERY_H

#include "channels.h"

#define TALLY_COUNT_SIZE	4

enum tally_op {
	TALLY_COUNT = 'c',	/* the entries of the names that have subscribers */
	TALLY_LIST = 'l',	/* two names: the entries that match a pattern, after a channel */
};

/* The sum of replies. Set @kind, and zero the rest. */
struct tally {
	enum channel_kind kind;
	GTree *entries;		/* of struct tally_entry; or NULL */
	size_t bytes;		/* at most, for their names in RESP */
	const struct topic_key *last;	/* of the last reply, if that list continues; or NULL */
};

struct tally_entry {
	struct topic_key key;
	__u64 count;
};

void tally_begin_query(GString *query, enum tally_op op, enum channel_kind kind);

/* @len is at most DMRING_TOPIC_MAX. */
void tally_put_name(GString *query, const char *name, size_t len);

/* Fills @reply, with at most @max bytes. Returns 0, -EINVAL or -EMSGSIZE. */
int tally_answer(GString *reply, size_t max, const char *query, size_t len);

/* Returns false if the reply is invalid. */
bool tally_add(struct tally *t, const char *reply, size_t len);

void tally_clear(struct tally *t);

#endif /* RINGAPP_REDIS_CENSUS_QUERY_H */
