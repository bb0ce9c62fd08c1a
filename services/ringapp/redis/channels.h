/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The subscriptions of Redis clients
 *
 * A census counts the subscribers of the whole ring, by sending a query to each Redis gateway.
 */
#ifndef RINGAPP_REDIS_CHANNELS_H
#define RINGAPP_REDIS_CHANNELS_H

#include "util/util.h"
#include "client.h"

#define ERR_NO_QUORUM	"this host has no quorum; see \"ringctl health\""

/* A channel or pattern that has a subscriber in this gateway */
struct channel {
	struct topic_key key;	/* key.kind is an enum channel_kind */
	struct topic_link link;
	GQueue subscriptions;
};

/* Attaches the member that reads for all clients. Returns why it cannot deliver now, or NULL. */
const char *channels_attach(void);

/* Delivers the messages that have arrived. No client may be in the middle of a reply. */
void channels_read(void);

/*
 * Subscribes the client. Needs the attached member, and a name of valid length. Returns 0, -EEXIST,
 * or another -errno with a message in *@reason.
 */
int channels_add(struct client *c, const struct topic_key *key, const char **reason);

/* Ends one subscription of the client, if it exists. */
void channels_remove(struct client *c, const struct topic_key *key);
void channels_remove_all(struct client *c);

/* Returns one of the client's subscriptions of @kind, valid until it is removed; or NULL. */
const struct topic_key *channels_any_of(const struct client *c, enum channel_kind kind);

/* These return the channel of @key, and the next channel of the same kind, or NULL. */
const struct channel *channels_find(const struct topic_key *key);
const struct channel *channels_after(const struct topic_key *key);

/* Returns how often this gateway would deliver a message on @topic. */
unsigned int channels_count_receivers(const char *topic, size_t len);

/*
 * census-query.c: The queries with which gateways count each other's subscriptions. No I/O.
 *
 * A name is a length byte and that many bytes. A query is an operation, an enum channel_kind, and
 * names. A reply is a byte that is 1 if a list continues, and entries. An entry is a name and its
 * number of subscribers, in four big-endian bytes.
 */

#define CENSUS_COUNT_SIZE	4

enum census_op {
	CENSUS_COUNT = 'c',	/* asks for the entries of those names that have subscribers */
	CENSUS_LIST = 'l',	/* asks for the entries that match name 1 and follow name 2 */
};

/* The sum of the gateways' replies. The caller sets @kind, and zeroes the other members. */
struct census_result {
	enum channel_kind kind;
	GTree *entries;		/* of struct census_entry; or NULL */
	size_t bytes;		/* an upper bound for the size of their names in RESP */
	const struct topic_key *last;	/* where an incomplete list continues; or NULL */
};

struct census_entry {
	struct topic_key key;
	__u64 count;
};

void census_query_begin(GString *query, enum census_op op, enum channel_kind kind);

/* Appends a name to @query. @len is at most DMRING_TOPIC_MAX. */
void census_query_add_name(GString *query, const char *name, size_t len);

/* Answers @query in @reply, with at most @max bytes. Returns 0, -EINVAL or -EMSGSIZE. */
int census_query_answer(GString *reply, size_t max, const char *query, size_t len);

/* Adds one gateway's reply to @t. Returns false if the reply is invalid. */
bool census_result_add(struct census_result *t, const char *reply, size_t len);

void census_result_clear(struct census_result *t);

/* census.c: Counting the subscriptions of all Redis gateways of the ring */

/* Makes this gateway known to the others, now or as soon as the ring exists. */
void census_init(void);

/* Makes this gateway known at once, without waiting for a retry. Returns an error or NULL. */
const char *census_attach(void);

/* This callback gets the result or an error, valid during the call. It may start the next count. */
typedef void census_fn(const struct census_result *result, const char *error);

/*
 * Starts to count; only one count may run. @done runs later, in the event loop. Takes ownership of
 * @names, each a struct topic_key of valid length: the pattern for CENSUS_LIST, or else distinct
 * channels.
 */
void census_start(enum census_op op, enum channel_kind kind, GPtrArray *names, census_fn *done);

#endif /* RINGAPP_REDIS_CHANNELS_H */
