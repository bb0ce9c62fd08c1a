/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parameters "topic" and "prefix" of a query string */
#ifndef RINGAPP_MESSAGES_TOPIC_QUERY_H
#define RINGAPP_MESSAGES_TOPIC_QUERY_H

#include "util/topic-map.h"

/*
 * Returns a struct topic_key for each of them, in an array that the caller frees. Ignores other
 * parameters. Returns NULL, and a static message in *@error, if a value is invalid. @query may be
 * NULL. It ends at a NUL, or after @len bytes.
 */
GPtrArray *topic_query_parse(const char *query, size_t len, const char **error);

#endif /* RINGAPP_MESSAGES_TOPIC_QUERY_H */
