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

/* A channel or pattern that has a subscriber */
struct channel {
	struct topic_key key;	/* its kind is an enum channel_kind */
	struct topic_link link;
	GQueue subscriptions;
};

/* Attaches the member unless it is attached. Returns why it cannot deliver now, or NULL. */
const char *channels_attach(void);

/* Delivers the messages that have arrived. No client may be in the middle of a reply. */
void channels_read(void);

/*
 * Subscribes the client. Needs the attached member, and a name of valid length. Returns 0, -EEXIST,
 * or another -errno with a message in *@reason.
 */
int channels_add(struct client *c, const struct topic_key *key, const char **reason);

/* Does nothing without such a subscription. */
void channels_remove(struct client *c, const struct topic_key *key);
void channels_remove_all(struct client *c);

/* One of the client's subscriptions of @kind, valid until it is removed; or NULL */
const struct topic_key *channels_any_of(const struct client *c, enum channel_kind kind);

/* The channel of @key, and the next one of the same kind. NULL if there is none. */
const struct channel *channels_find(const struct topic_key *key);
const struct channel *channels_after(const struct topic_key *key);

/* How often this gateway would deliver a message on @topic */
unsigned int channels_count_receivers(const char *topic, size_t len);

/*
 * census-query.c: The queries with which gateways count each other's subscriptions. No I/O.
 *
 * A name is a length byte and that many bytes. A query is an operation, an enum channel_kind, and
 * names. A reply is a byte that is 1 if a list continues, and entries. An entry is a name and its
 * number of subscribers, in four big-endian bytes.
 */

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

/* census.c: Counting the subscriptions of all Redis gateways of the ring */

/* Makes this gateway known to the others, now or as soon as the ring exists. */
void census_init(void);

/* Does not wait for the next retry of that. Returns an error message or NULL. */
const char *census_attach(void);

/* Gets the result or an error message, valid during the call. It may start the next count. */
typedef void census_fn(const struct tally *result, const char *error);

/*
 * Starts to count; only one count may run. @done runs later, in the event loop. Takes ownership of
 * @names, each a struct topic_key of valid length: the pattern for TALLY_LIST, or else distinct
 * channels.
 */
void census_start(enum tally_op op, enum channel_kind kind, GPtrArray *names, census_fn *done);

#endif /* RINGAPP_REDIS_CHANNELS_H */
