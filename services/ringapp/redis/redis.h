/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The gateway for Redis publish/subscribe clients, and its commands */
#ifndef RINGAPP_REDIS_REDIS_H
#define RINGAPP_REDIS_REDIS_H

#include "socket/listen.h"
#include "util/util.h"
#include "client.h"

/* server.c: The gateway for Redis clients */

/* Accepts clients on @l, which is open and must stay valid. */
void redis_start(struct listener *l);

/* Closes the listener, if the gateway was started. */
void redis_retire(void);

/*
 * For a shutdown: runs no further commands. Returns the number of publishers that wait for a
 * confirmation. Closes all connections when that is 0.
 */
unsigned int redis_drain(void);

/* Returns the number of connections. */
unsigned int redis_count(void);

/* Disconnects the clients that have lost their access. */
void redis_recheck(void);

/* commands.c: The table of Redis commands */

extern const struct client_ops commands_ops;

/* names.c: How Redis channels travel as topics of the ring. Each key's kind is a channel_kind. */

#define CHANNEL_MAX	8192	/* bytes of a channel or pattern */
#define ERR_NAME_LEN	"a channel or pattern must have 1 to " G_STRINGIFY(CHANNEL_MAX) " bytes"

static inline struct topic_key name_take(struct resp_words *words, enum channel_kind kind)
{
	struct resp_string name = resp_take(words);

	return (struct topic_key){ name.data, name.len, kind };
}

static inline bool name_is_valid(const struct topic_key *key)
{
	return key->len && key->len <= CHANNEL_MAX;
}

/* Returns the topic of a valid channel, or the prefix for a pattern. It may point into @buf. */
struct topic_key name_to_topic(const struct topic_key *key, char buf[DMRING_TOPIC_MAX]);

/* So many bytes of the name are in that topic. The rest precedes the message in the payload. */
size_t name_head_len(const struct topic_key *key);

/* Returns a message's channel, valid until the next call, and removes its rest from @payload. */
struct topic_key name_from_topic(const char *topic, size_t len, struct resp_string *payload);

/* Does a subscription to the channel or pattern @want receive the messages of the channel @got? */
bool name_matches(const struct topic_key *want, const struct topic_key *got);

/* transaction.c: MULTI, EXEC and DISCARD */

void transaction_begin(struct client *c, struct resp_words args);
void transaction_execute(struct client *c, struct resp_words args);
void transaction_discard(struct client *c, struct resp_words args);

/* Queues a valid command. @words include its name. */
void transaction_add(struct client *c, struct resp_words words);

/* publish.c: The commands that publish */

/* Runs PUBLISH or SPUBLISH. @args are the channel and the message. */
void publish_run(struct client *c, struct resp_words args, enum channel_kind kind);

/* Replies with an error and returns false if the ring would reject that channel or message. */
bool publish_check(struct client *c, struct resp_words args, enum channel_kind kind);

/* Runs EVAL. It knows only the script with which Laravel publishes to several channels. */
void publish_script(struct client *c, struct resp_words args);

/* Hands the client's messages to the ring. Call it before their replies are sent. */
void publish_submit(struct client *c);

/* Stops waiting for the confirmation of the client's messages. */
void publish_forget(struct client *c);

/* subscribe.c: SUBSCRIBE and UNSUBSCRIBE, with their variants for patterns and shard channels */

/* Subscribes to all @names, or to none of them. A long command does so for each slice. */
void subscribe_add(struct client *c, struct resp_words names, enum channel_kind kind);

/* Without @names, ends all subscriptions of @kind. */
void subscribe_remove(struct client *c, struct resp_words names, enum channel_kind kind);

/* pubsub.c: The command PUBSUB, with the subscriptions of the whole ring */

/* Runs CHANNELS or SHARDCHANNELS, with an optional pattern; or NUMPAT for CHANNEL_PATTERN. */
void pubsub_list(struct client *c, struct resp_words args, enum channel_kind kind);

/* Runs NUMSUB or SHARDNUMSUB. */
void pubsub_count(struct client *c, struct resp_words names, enum channel_kind kind);

/* session.c: The commands about the connection. commands.c has counted their arguments. */

void session_auth(struct client *c, struct resp_words args);
void session_hello(struct client *c, struct resp_words args);
void session_ping(struct client *c, struct resp_words args);
void session_echo(struct client *c, struct resp_words args);
void session_info(struct client *c, struct resp_words args);
void session_select(struct client *c, struct resp_words args);
void session_quit(struct client *c, struct resp_words args);
void session_reset(struct client *c, struct resp_words args);

/* The subcommands of CLIENT */
void session_id(struct client *c, struct resp_words args);
void session_get_name(struct client *c, struct resp_words args);
void session_set_name(struct client *c, struct resp_words args);
void session_set_info(struct client *c, struct resp_words args);
void session_set_reply(struct client *c, struct resp_words args);

/* client-list.c: CLIENT LIST, CLIENT INFO and CLIENT KILL */

void client_list_show(struct client *c, struct resp_words args);
void client_list_show_self(struct client *c, struct resp_words args);
void client_list_kill(struct client *c, struct resp_words args);

/*
 * channels.c: The subscriptions of Redis clients
 *
 * A census counts the subscribers of the whole ring, by sending a query to each Redis gateway.
 */

#define ERR_NO_QUORUM	"this host has no quorum; see \"ringctl health\""

/* A channel or pattern that has a subscriber in this gateway, or has just lost the last */
struct channel {
	struct topic_key key;	/* key.kind is an enum channel_kind */
	struct topic_link link;
	GQueue subscriptions;
	bool awaits_sweep;
};

/* Call this first. @outage is called when channels_attach() may have begun to fail. */
void channels_init(void (*outage)(void));

/* Attaches the member that reads for all clients. Returns why it cannot deliver now, or NULL. */
const char *channels_attach(void);

/* Delivers the messages that have arrived. No client may be in the middle of a reply. */
void channels_read(void);

/* The same, and disconnects all clients without a quorum. Returns false if messages remain. */
bool channels_catch_up(void);

/*
 * Subscribes the client. Needs the attached member, and a name of valid length. Returns 0, -EEXIST,
 * or another -errno with a message in *@reason.
 */
int channels_add(struct client *c, const struct topic_key *key, const char **reason);

/* Ends one subscription of the client, if it exists. */
void channels_remove(struct client *c, const struct topic_key *key);
void channels_remove_all(struct client *c);

/* Tells the other workers of the changed subscriptions. */
void channels_announce(void);

/* Returns one of the client's subscriptions of @kind, valid in this callback; or NULL. */
const struct topic_key *channels_any_of(const struct client *c, enum channel_kind kind);

/* These return the channel of @key, and the next channel of the same kind, or NULL. */
const struct channel *channels_find(const struct topic_key *key);
const struct channel *channels_after(const struct topic_key *key);

/* Returns how often this gateway would deliver a message on the valid @channel. */
unsigned int channels_count_receivers(const struct topic_key *channel);

/* Returns the number of channels or patterns that have a subscriber in this gateway. */
unsigned int channels_in_use(enum channel_kind kind);

/* other-workers.c: The subscribers of the gateway's other worker processes, after a reload */

/* The number of subscribers of @ch has changed. The next two functions publish such notes. */
void other_workers_note(const struct channel *ch);

/* Appends the notes to the journal. Returns true if most of its records are then outdated. */
bool other_workers_append(void);

/* Replaces the journal with the notes. */
void other_workers_replace(void);

/* Returns how often they would deliver a message on @channel, which travels as @topic. */
unsigned int other_workers_count(const struct topic_key *channel, const struct topic_key *topic);

/*
 * census-query.c: The queries with which gateways count each other's subscriptions. No I/O.
 *
 * A name is its length in two bytes, and that many bytes. A query is an operation, an enum
 * channel_kind, and names. A reply is a byte that is 1 if a list continues, and entries. An entry
 * is a name and its number of subscribers in four bytes. Numbers are big-endian.
 */

#define CENSUS_ENTRY_SIZE	6	/* bytes of an entry, without its name */

enum census_op {
	CENSUS_COUNT = 'C',	/* asks for the entries of those names that have subscribers */
	CENSUS_LIST = 'L',	/* asks for the entries that match name 1 and follow name 2 */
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

/* Appends a name to a query or a reply. @len is at most CHANNEL_MAX. */
void census_add_name(GString *to, const char *name, size_t len);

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

#endif /* RINGAPP_REDIS_REDIS_H */
