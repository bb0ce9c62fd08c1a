/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The part of the addon that has <dmring_table_mux.h>, for lib/table-native.cjs */
#ifndef DMRING_NODE_TABLE_H
#define DMRING_NODE_TABLE_H

#include <dmring_table_mux.h>

#include "addon.h"

/* JavaScript owns it. Closing the table ends it, and then @txn is NULL. */
struct transaction {
	struct dmring_txn *txn;
	struct table *table;		/* valid while @txn is set */
	struct transaction *next;
	struct transaction **link;	/* the pointer to this one */
};

struct table {
	napi_env env;
	struct dmring_table_mux *mux;	/* NULL once it is freed */
	struct dmring_table *handle;	/* for direct reads; NULL until the first one */
	struct transaction *transactions;
	napi_ref on_batch;
	napi_async_cleanup_hook_handle cleanup;
	uv_poll_t readable;		/* keeps the event loop alive */
	bool is_closing;
	int users;			/* the loop and JavaScript */
};

/* table.c: returns the handle, or else a failure. */
napi_value dmring_node_table_open(napi_env env, __u64 id, const char *name, unsigned int flags,
				  unsigned int scope, napi_value on_batch);
void dmring_node_table_close(struct table *t);
/* No callback follows. */
void dmring_node_table_free(struct table *t);
/* Takes @txn. Returns its handle, or else a failure. */
napi_value dmring_node_txn_wrap(struct table *t, struct dmring_txn *txn);
/* Returns the library's transaction, which the caller then owns, or NULL if it has ended. */
struct dmring_txn *dmring_node_txn_take(struct transaction *x);

#endif /* DMRING_NODE_TABLE_H */
