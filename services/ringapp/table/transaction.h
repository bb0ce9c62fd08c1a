/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Table transactions for clients. Anything that may block runs in a worker thread. */
#ifndef RINGAPP_TABLE_TRANSACTION_H
#define RINGAPP_TABLE_TRANSACTION_H

#include "replica.h"

/* Result of transaction.run: a precondition is not met, so the transaction is aborted */
#define TRANSACTION_DECLINED	1

/**
 * struct transaction - owned by a worker from transaction_start() until @done is called
 * @replica: the table
 * @run: reads and writes, possibly several times; returns 0, TRANSACTION_DECLINED or -errno
 * @call: replaces @run with library calls that commit; runs once, and returns -errno on failure
 * @done: called in the loop thread, possibly from within transaction_start()
 * @commits: false for a read-only transaction on the local replica
 * @syncs: first wait until the replica has caught up with all commits
 * @deadline: on the clock of now()
 * @result: the result of @run, or the error of the commit
 * @version: the table's version after the commit
 * @reason: the error message, which the caller frees; @run and @call may set it
 */
struct transaction {
	struct replica *replica;
	int (*run)(struct transaction *t, struct dmring_txn *txn);
	__s64 (*call)(struct transaction *t);
	void (*done)(struct transaction *t);
	bool commits;
	bool syncs;
	double deadline;
	int result;
	__u64 version;
	char *reason;
};

void transaction_start(struct transaction *t);
int transaction_left_ms(const struct transaction *t);

/* Writes an entry, which expires unless @ttl_ms is 0. */
int transaction_put(struct dmring_txn *txn, const GString *key, const GString *value, __u64 ttl_ms);

#endif /* RINGAPP_TABLE_TRANSACTION_H */
