/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The HTTP interface to key-value tables, at /RING/?table */
#ifndef RINGAPP_TABLE_TABLE_H
#define RINGAPP_TABLE_TABLE_H

#include "httpd/request.h"
#include "replica.h"

bool table_is_requested(struct request *req);
void table_serve(struct request *req, const char *ring);

/* query.c: The query of a table request: "table" or "table/KEY", followed by parameters */

#define QUERY_TTL_RANGE	"a number of seconds, from 0.001 to 10 years"

/* These bits of query.given tell which parameters are present. */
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
 * @entry: the query names one key
 * @given: the parameters that are present, as QUERY_* bits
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

/* Does the query string @text, which may be NULL, address a table? */
bool query_is_for_table(const char *text);

/* Returns NULL, or an error message that the caller frees. Sets q->key in both cases. */
char *query_parse(struct query *q, const char *text);

/* Returns the name of the first parameter in the set @params, which must not be empty. */
const char *query_name(unsigned int params);

/* Converts a time to live to milliseconds. Returns 0 if it is not in QUERY_TTL_RANGE. */
__u64 query_ttl_ms(double seconds);

/* job.c: Table requests that consist of one transaction */

/* Reads, writes or deletes one entry. */
void job_open_entry(struct request *req, struct replica *r, const struct query *q);
/* Renews or releases a lock. */
void job_open_held_lock(struct request *req, struct replica *r, const struct query *q);
/* Lists entries, or runs a list of operations. */
void job_open_table(struct request *req, struct replica *r, const struct query *q);
void job_open_del_prefix(struct request *req, struct replica *r, const struct query *q);

/* lock.c: Locks for HTTP clients */

/* Waits for the lock, and takes it. */
void lock_open(struct request *req, struct replica *r, const struct query *q);

/*
 * Returns the lock's time to live if the fencing @token holds it, or 0. Any thread may call this.
 */
__u64 lock_ttl_ms(const struct dmring_entry *e, __u64 token);

/* Tells the client that it holds the lock until @held_ms after its request. */
void lock_respond(struct request *req, __u64 token, __u64 held_ms);

/* stream.c: Table changes as server-sent events */

void table_stream_open(struct request *req, struct replica *r, const struct query *q);

#endif /* RINGAPP_TABLE_TABLE_H */
