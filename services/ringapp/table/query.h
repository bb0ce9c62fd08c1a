/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The query of a table request: "table" or "table/KEY", followed by parameters */
#ifndef RINGAPP_TABLE_QUERY_H
#define RINGAPP_TABLE_QUERY_H

#include "common/ev/base.h"

#define QUERY_TTL_RANGE	"a number of seconds, from 0.001 to 10 years"

/* query.given */
#define QUERY_TOKEN	0x001
#define QUERY_SYNC	0x002
#define QUERY_PREFIX	0x004
#define QUERY_AFTER	0x008
#define QUERY_TTL	0x010
#define QUERY_WAIT	0x020
#define QUERY_LOCK	0x040
#define QUERY_RENEW	0x080
#define QUERY_UNLOCK	0x100

/**
 * struct query - a parsed query; absent parameters are 0
 * @entry: it names a key
 * @given: its parameters
 * @key: the key or the prefix; the caller frees it
 * @version: the value of "after", or the fencing token of "renew" and "unlock"
 * @ttl_ms: the value of "ttl"
 * @wait: the value of "wait"
 */
struct query {
	bool entry;
	unsigned int given;
	GString *key;
	__u64 version;
	__u64 ttl_ms;
	double wait;
};

/* @text may be NULL. */
bool query_is_for_table(const char *text);

/* Returns NULL, or an error message that the caller frees. Sets q->key in both cases. */
char *query_parse(struct query *q, const char *text);

/* The name of the first parameter in the set @params, which must not be empty */
const char *query_name(unsigned int params);

/* Converts a time to live to milliseconds. Returns 0 if it is not in QUERY_TTL_RANGE. */
__u64 query_ttl_ms(double seconds);

#endif /* RINGAPP_TABLE_QUERY_H */
