/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The subscriptions of an event stream. No I/O. */
#ifndef RINGAPP_MESSAGES_FILTER_H
#define RINGAPP_MESSAGES_FILTER_H

#include "util/topic-map.h"

#define FILTER_MAX	4096
#define FILTER_FULL	"a stream may have " G_STRINGIFY(FILTER_MAX) " subscriptions; use prefixes"

/* Initialize it with zeros. */
struct filter {
	GTree *subscriptions;	/* NULL if there are none */
	bool paused;		/* a page is still restoring its subscriptions */
};

/*
 * Both take the result of topic_query_parse(), and ignore keys that need no change. filter_add()
 * adds nothing and returns false if that would exceed FILTER_MAX.
 */
bool filter_add(struct filter *f, const GPtrArray *keys);
void filter_remove(struct filter *f, const GPtrArray *keys);

void filter_clear(struct filter *f);
bool filter_matches(const struct filter *f, const char *topic, size_t len);

/* Calls @fn at least once for each filter that matches. */
void filter_each(const char *topic, size_t len, void (*fn)(struct filter *f));

#endif /* RINGAPP_MESSAGES_FILTER_H */
