/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Locks for HTTP clients */
#ifndef RINGAPP_TABLE_LOCK_H
#define RINGAPP_TABLE_LOCK_H

#include "httpd/request.h"
#include "query.h"
#include "replica.h"

/* Waits for the lock, and takes it. */
void lock_open(struct request *req, struct replica *r, const struct query *q);

/* The lock's time to live, if @token holds the lock @e; otherwise 0. Any thread may call this. */
__u64 lock_ttl_ms(const struct dmring_entry *e, __u64 token);

/* Tells the client that it holds the lock until @held_ms after its request. */
void lock_respond(struct request *req, __u64 token, __u64 held_ms);

#endif /* RINGAPP_TABLE_LOCK_H */
