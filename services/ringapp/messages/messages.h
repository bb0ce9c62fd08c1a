/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sending and receiving the ring's messages over HTTP */
#ifndef RINGAPP_MESSAGES_MESSAGES_H
#define RINGAPP_MESSAGES_MESSAGES_H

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

/*
 * Returns an array, which the caller frees, with a struct topic_key for each "topic" and "prefix".
 * Returns NULL, and a static message in *@error, if a value is invalid. @query may be NULL. It ends
 * at a NUL, or after @len bytes.
 */
GPtrArray *topic_query_parse(const char *query, size_t len, const char **error);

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

/* Both return NULL if @t allows the command or is NULL; otherwise a message for g_free(). */
char *page_command_check(const struct page_command *c, const struct ticket *t);
char *page_command_check_text(const char *text, size_t len, const struct ticket *t);

/* page-send.c: Batched sending of a page's messages, with deduplication of retries */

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

#endif /* RINGAPP_MESSAGES_MESSAGES_H */
