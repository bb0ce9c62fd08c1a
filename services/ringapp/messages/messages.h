/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sending and receiving the ring's messages over HTTP */
#ifndef RINGAPP_MESSAGES_MESSAGES_H
#define RINGAPP_MESSAGES_MESSAGES_H

#include <linux/types.h>

#include "common/ev/member.h"
#include "common/proto/json-parse.h"
#include "httpd/request.h"
#include "util/util.h"

/* post.c: POST /RING: sending the body as one message */

void post_open(struct request *req);

/* stream.c: GET /RING: the ring's messages as server-sent events */

void stream_init(void);
void stream_open(struct request *req);

/* topic-query.c: The parameters "topic" and "prefix" of a query string */

/* These add a struct topic_key to @keys, which is a GPtrArray that frees its elements. */
bool topic_query_take_topic(void *keys, const GString *value);
bool topic_query_take_prefix(void *keys, const GString *value);

/* Entries for a list of struct param */
#define PARAM_TOPIC \
	{ "topic", topic_query_take_topic, "at most 255 bytes, and not empty", .repeats = true }
#define PARAM_PREFIX	{ "prefix", topic_query_take_prefix, "at most 255 bytes", .repeats = true }

/*
 * Parses a query of @len bytes that has only those parameters. Returns the array of their keys, or
 * NULL and a message in *@error. The caller frees either.
 */
GPtrArray *topic_query_parse(const char *query, size_t len, char **error);

/* filter.c: The subscriptions of an event stream. No I/O. */

#define FILTER_MAX	4096
#define FILTER_FULL	"a stream may have " G_STRINGIFY(FILTER_MAX) " subscriptions; use prefixes"

/*
 * The topics and prefixes that one event stream subscribes to. An empty filter consists of zeros.
 */
struct filter {
	GTree *subscriptions;	/* NULL if there are none */
	bool paused;		/* deliver nothing yet: the client is restoring its subscriptions */
};

/*
 * Both take the result of topic_query_parse(), and ignore keys that need no change. filter_add()
 * adds nothing and returns false if that would exceed FILTER_MAX.
 */
bool filter_add(struct filter *f, const GPtrArray *keys);
void filter_remove(struct filter *f, const GPtrArray *keys);

void filter_clear(struct filter *f);
bool filter_matches(const struct filter *f, const char *topic, size_t len);

/* Calls @fn at least once for the filter of each stream that subscribes to @topic. */
void filter_each(const char *topic, size_t len, void (*fn)(struct filter *f));

/*
 * Web pages as ring members
 *
 * A page receives through an event stream from one gateway. It acts by sending commands to that
 * gateway, as ring requests. Its services and its status last as long as its event stream. A ticket
 * is a signed token that limits a page to some topics.
 */

struct page;

/*
 * Sends the client the event "page", with its secret ID and this gateway's name. The page's
 * commands change the stream's @filter. On failure, ends the stream and returns NULL.
 */
struct page *page_open(struct sse *sse, struct filter *filter);

/* Frees the page. Call it when the page's event stream has closed. */
void page_close(struct page *p);

/* page-command.c: The format of a page's commands, and the ones that a ticket allows. No I/O. */

/* A parsed command. Its text is one line of JSON, followed by data. */
struct page_command {
	struct json_object *args;	/* the JSON line; NULL if it is invalid */
	const char *op;			/* the member "op" of @args; "" if absent */
	const char *data;		/* what follows the JSON line */
	size_t len;
};

/* Returns a static error message or NULL. In both cases, the caller releases c->args. */
const char *page_command_read(struct page_command *c, const char *text, size_t len);

/* Is @c a valid batch of messages, "send" or "publish", whose lengths match its data? */
bool page_command_is_batch(const struct page_command *c);

/* Returns the length of message @i of a batch, including its topic of *@topic_len bytes. */
size_t page_command_message(const struct page_command *c, size_t i, size_t *topic_len);

/* Returns the number of messages in a batch. */
size_t page_command_count(const struct page_command *c);

/* Returns NULL if @t allows the command or is NULL; otherwise a message for g_free(). */
char *page_command_check(const struct page_command *c, const struct ticket *t);

/* ticket-quota.c: Counts @sender for @t. Returns NULL, or a message for g_free(). */
char *ticket_quota_take(const struct ticket *t, const char *sender);

/* page-copies.c: The copies of a retried command that wait for one result */

#define PAGE_COPIES_MAX	8

struct page_copies {
	__u64 caps[PAGE_COPIES_MAX];	/* their reply capabilities, oldest first */
	unsigned int count;
};

/* @m has received the copy. Beyond the limit, the oldest one is rejected. */
void page_copies_add(struct page_copies *p, struct member *m, __u64 cap);

/* Replies to all copies with @text, and forgets them. With @err, @text is the error message. */
void page_copies_answer(struct page_copies *p, struct member *m, int err, const char *text);

/* page-send.c: Batched sending of a page's messages, with deduplication of retries */

#define PAGE_SENDER_REMEMBER_S	300	/* much longer than dmring.js retries */
#define PAGE_SENDERS_MAX	100000
#define PAGE_SENDER_NAME_MAX	64

/* Executes the command "send" or "publish", and replies to @cap. */
void page_send_messages(struct member *m, __u64 cap, const struct page_command *c);

/* page-offer.c: The services that a page offers */

/* The offers of one page. The caller sets @page and @commands, and zeroes @list. */
struct page_offers {
	struct member *page;	/* offers the services */
	struct member *commands;	/* receives the page's commands */
	GQueue list;
};

/*
 * Runs the command "offer", whose reply capability is @cap. Returns 0, -EINPROGRESS if it will
 * reply later, or another -errno with a message in *@reason or dmring_why().
 */
int page_offer_add(struct page_offers *all, const char *service, __u64 cap, const char **reason);

/* Returns 0, or -errno with dmring_why() set. */
int page_offer_withdraw(struct page_offers *all, const char *service);

/* Frees all offers. Call it after the page's member has detached. */
void page_offer_clear(struct page_offers *all);

/* Returns the service of a request for the page, or rejects the request and returns NULL. */
const char *page_offer_admit(struct page_offers *all, const struct dmring_msg *request);

/*
 * The ring's recent messages, as HTTP clients receive them
 *
 * The feed is the one member that reads the ring for all clients. It formats each message as a
 * server-sent event, and appends the event to the history. Each client's event stream reads the
 * history at its own pace.
 */

/* event-id.c: Event IDs: positions in the ring's message stream */

#define EVENT_ID_SIZE	88

/**
 * struct event_id - a position in the ring's message stream, identical on all gateways
 * @view: the number of the ring's membership view, as in struct dmring_position
 * @count: the number of messages without a topic in that view up to this position
 * @epoch: the view's epoch, as in struct dmring_position; 0 if unknown
 * @sum: checksum of the preceding message, 0 if unknown. A host that was excluded from the next
 *       view may have delivered different messages under the same numbers
 * @topics: like @count, for the messages with a topic
 * @topic_sum: like @sum, for the messages with a topic
 */
struct event_id {
	__u32 view;
	__u64 count;
	__u32 epoch;
	__u32 sum;
	__u64 topics;
	__u32 topic_sum;
};

void event_id_write(char to[EVENT_ID_SIZE], const struct event_id *id);
bool event_id_read(struct event_id *id, const char *text);

/* Returns @id as a client sees it. Without @topics, the client counts no messages with a topic. */
static inline struct event_id event_id_seen(struct event_id id, bool topics)
{
	return topics ? id : (struct event_id){ id.view, id.count, id.epoch, id.sum, 0, 0 };
}

/* Returns the number of messages between two positions, or -1 if that is unknown. */
__s64 event_id_distance(const struct event_id *from, const struct event_id *to);

bool event_id_is_before(const struct event_id *a, const struct event_id *b);

/* Are both epochs known, and different? */
bool event_id_epochs_differ(const struct event_id *a, const struct event_id *b);

/* history.c: The buffer of recent events. It does no I/O and reads no clock. */

/* The streams that receive an entry */
enum audience {
	FOR_ALL,
	FOR_PLAIN,		/* streams that take the messages without a topic */
	FOR_TOPIC,		/* streams that subscribe to the entry's topic */
	FOR_SUBSCRIBERS,	/* streams that have any subscription */
};

struct history_entry {
	struct event_id id;
	double time;
	GBytes *text;
	char *topic;		/* set only with FOR_TOPIC; not NUL-terminated */
	unsigned int topic_len;
	enum audience audience;
};

/* Zero it, then call history_reset(). The entries have the numbers @first to @next - 1. */
struct history {
	GArray *entries;
	size_t dropped;		/* number of dropped entries at the start of @entries */
	__u64 first;
	__u64 next;
	size_t bytes;
	struct event_id base;	/* the position before @first */
};

enum history_found {
	HISTORY_HERE,
	HISTORY_AHEAD,		/* this host has not reached the position yet */
	HISTORY_GONE,
};

/* Restarts at @base after a gap. All earlier entry numbers, including b->next, become invalid. */
void history_reset(struct history *b, const struct event_id *base);

/* Appends @e, and takes ownership of e->text and e->topic. */
void history_add(struct history *b, const struct history_entry *e);

/* Drops entries older than @time, and the oldest entries until at most @bytes remain. */
void history_trim(struct history *b, double time, size_t bytes);

/* Returns entry @no, valid until the history changes. It requires b->first <= @no < b->next. */
const struct history_entry *history_at(const struct history *b, __u64 no);

/* Returns the position before entry @no, which may be b->next. */
const struct event_id *history_before(const struct history *b, __u64 no);

/* With HISTORY_HERE, *@no is the entry that follows @id. @topics is as for event_id_seen(). */
enum history_found history_find(const struct history *b, const struct event_id *id, bool topics,
				__u64 *no);

/* event-mask.c: Encryption of the checksums in event IDs, for clients with limited rights */

/* Encrypts or decrypts the checksums. All gateways with the same "ticket-key" get the same ID. */
struct event_id event_mask(struct event_id id);

/* Returns a copy of the entry's text, with the encrypted ID. */
GBytes *event_mask_entry(const struct history_entry *e);

/* feed.c: The member that reads the ring's messages into the history, for all clients */

/**
 * struct feed_ops - the readers of the history
 * @before: called before @e is added; or with NULL, before the history is reset
 * @changed: the history has changed; one call may stand for several changes
 * @end: the ring was deleted or is no longer readable
 */
struct feed_ops {
	void (*before)(const struct history_entry *e);
	void (*changed)(void);
	void (*end)(const char *reason);
};

struct feed {
	const struct feed_ops *ops;
	struct member member;
	struct history history;
	struct event_id at;		/* position after the last message */
	bool subscribed;		/* @member has subscribed to all topics */
	bool counts_topics;		/* @at.topics is known, and so equal on all gateways */
	bool lacks_quorum;		/* as the clients were told last */
	struct ev_timer trim;
	struct ev_idle changed;		/* never started; invoke_soon() runs it */
};

extern struct feed feed_state;

void feed_init(const struct feed_ops *ops);

/* Makes the attached feed receive all topics. Returns 0, or -errno for member_strerror(). */
int feed_subscribe(void);

#endif /* RINGAPP_MESSAGES_MESSAGES_H */
