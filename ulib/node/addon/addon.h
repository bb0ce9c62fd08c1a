/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The Node-API addon: <dmring_mux.h> for lib/native.cjs, which has the types of its functions
 *
 * It has no global state, so each worker thread can load it. All members of its structures belong
 * to the thread of the event loop, unless they say otherwise.
 */
#ifndef DMRING_NODE_ADDON_H
#define DMRING_NODE_ADDON_H

#define NAPI_VERSION	8

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <dmring_mux.h>
#include <node_api.h>
#include <uv.h>

#define MAX_ARGS	8
#define WHY_SIZE	256	/* of the text of dmring_why() */

/* The arguments of a call from JavaScript. After a bad one, @error is set and the rest is empty. */
struct args {
	napi_env env;
	napi_value values[MAX_ARGS];
	int next;
	int error;		/* 0 or -errno; dmring_why() has the message */
	void *copies[MAX_ARGS];	/* strings that did not fit in @space */
	size_t used;
	char space[1024];
	char headers[DMRING_HEADERS_MAX + 1];
};

struct bytes {
	const char *data;	/* NULL for null and undefined */
	size_t len;
};

/*
 * A function that blocks runs in a thread of its own. A stopped daemon would otherwise fill libuv's
 * pool, and so delay the program's files and DNS queries.
 */
struct connection;
struct job {
	int (*run)(struct connection *c);	/* NULL if there is no job */
	pthread_t thread;
	bool has_thread;
	/* Set first by @thread if it reports its end, or by the loop if it abandons the job */
	atomic_bool is_claimed;
	/* These belong to @thread until it is joined. */
	char *name;
	int error;
	char why[WHY_SIZE];
};

/* The wait for confirmations at the end. The last job and the exit of the process may both ask. */
struct last_wait {
	int timeout_ms;		/* for the last job; not changed after its start */
	bool is_reported;	/* JavaScript has asked for the result */
	pthread_mutex_t lock;	/* protects the rest */
	bool is_due;		/* the multiplexer was open, and nobody has waited yet */
	int error;
	char why[WHY_SIZE];
};

struct connection {
	napi_env env;
	struct dmring_mux *mux;		/* written only by the jobs that open and close it */
	struct dmring_opts opts;
	struct job job;			/* one at a time */
	size_t offer_limit;		/* for the job that offers; set before it starts */
	struct last_wait linger;
	napi_ref on_batch;
	napi_ref on_job_end;
	napi_async_cleanup_hook_handle cleanup;
	uv_async_t job_ended;		/* keeps the event loop alive */
	uv_idle_t unread;		/* active while records wait for the next turn */
	uv_poll_t readable;		/* valid if @is_open */
	int handles;			/* those of libuv that are not closed yet */
	bool is_open;
	bool is_closing;
	bool is_abandoned;		/* JavaScript waits for no job any more */
	atomic_int users;		/* the loop, JavaScript, and an abandoned job */
};

/* values.c */
void dmring_args_begin(struct args *args, napi_env env, napi_callback_info info);
napi_value dmring_args_end(struct args *args, napi_value result);
napi_value dmring_arg(struct args *args);
void dmring_arg_check(struct args *args, napi_status status);
__s64 dmring_arg_number(struct args *args);
__u64 dmring_arg_bigint(struct args *args);
struct bytes dmring_arg_bytes(struct args *args);
const char *dmring_arg_string(struct args *args, const char *what);
const char *dmring_arg_headers(struct args *args);
napi_value dmring_js_number(napi_env env, double number);
napi_value dmring_js_string(napi_env env, const char *text);
napi_value dmring_js_result(napi_env env, int ret, const char *why);
napi_value dmring_js_batch(napi_env env, const struct dmring_mux_batch *batch);

/* cache.c */
void dmring_node_export_cache(napi_env env, napi_value exports);

/* table-exports.c */
void dmring_node_export_tables(napi_env env, napi_value exports);

/* connection.c */
void dmring_node_call(napi_env env, napi_ref callback, napi_value arg);
napi_value dmring_node_open(napi_env env, const char *name, const struct dmring_opts *opts,
			    int linger_ms, napi_value on_batch, napi_value on_job_end);
int dmring_node_set_service(struct connection *c, const char *service, bool is_offered,
			    size_t limit);
int dmring_node_linger(struct connection *c, int timeout_ms);
void dmring_node_close(struct connection *c, int timeout_ms);
void dmring_node_abandon(struct connection *c);

#endif /* DMRING_NODE_ADDON_H */
