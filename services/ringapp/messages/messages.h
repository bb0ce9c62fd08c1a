/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sending and receiving the ring's messages over HTTP */
#ifndef RINGAPP_MESSAGES_MESSAGES_H
#define RINGAPP_MESSAGES_MESSAGES_H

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

#endif /* RINGAPP_MESSAGES_MESSAGES_H */
