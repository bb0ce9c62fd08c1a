// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The life of a table and its transactions in an event loop
 *
 * No function of a table multiplexer blocks, so this needs no thread. At the end of a worker
 * thread, the library closes the table in the background.
 */
#include <errno.h>
#include <stdlib.h>

#include "table.h"

/* ---- transactions ---- */

struct dmring_txn *dmring_node_txn_take(struct transaction *x)
{
	struct dmring_txn *txn = x->txn;

	if (!txn)
		return NULL;

	*x->link = x->next;
	if (x->next)
		x->next->link = x->link;
	x->txn = NULL;
	return txn;
}

static void on_txn_collected(napi_env env, void *data, void *hint)
{
	dmring_table_abort(dmring_node_txn_take(data));
	free(data);
}

napi_value dmring_node_txn_wrap(struct table *t, struct dmring_txn *txn)
{
	struct transaction *x = malloc(sizeof(*x));
	napi_value handle;

	if (!x || napi_create_external(t->env, x, on_txn_collected, NULL, &handle) != napi_ok) {
		dmring_table_abort(txn);
		free(x);
		return dmring_js_result(t->env, -ENOMEM, "");
	}

	*x = (struct transaction){ txn, t, t->transactions, &t->transactions };
	if (x->next)
		x->next->link = &x->next;
	t->transactions = x;
	return handle;
}

/* ---- closing ---- */

static void put_table(struct table *t)
{
	if (!--t->users)
		free(t);
}

static void on_collected(napi_env env, void *data, void *hint)
{
	put_table(data);
}

static void on_handle_closed(uv_handle_t *readable)
{
	struct table *t = readable->data;
	napi_async_cleanup_hook_handle cleanup = t->cleanup;

	if (t->on_batch)
		napi_delete_reference(t->env, t->on_batch);
	put_table(t);
	napi_remove_async_cleanup_hook(cleanup);
}

void dmring_node_table_close(struct table *t)
{
	if (t->is_closing)
		return;

	t->is_closing = true;
	while (t->transactions)
		dmring_table_abort(dmring_node_txn_take(t->transactions));
	dmring_table_mux_close(t->mux);
}

void dmring_node_table_free(struct table *t)
{
	if (!t->mux)
		return;

	dmring_node_table_close(t);
	uv_close((uv_handle_t *)&t->readable, on_handle_closed);
	dmring_table_mux_free(t->mux);
	t->mux = NULL;
}

/* Node.js runs the loop until the hook is removed. */
static void on_environment_end(napi_async_cleanup_hook_handle cleanup, void *data)
{
	dmring_node_table_free(data);
}

/* ---- reading ---- */

static void pass_batch(struct table *t, int ret, const struct dmring_table_batch *batch)
{
	struct dmring_mux_batch records = { batch->records, batch->size };
	napi_handle_scope scope;
	napi_value arg;

	if (napi_open_handle_scope(t->env, &scope) != napi_ok)
		return;

	if (ret < 0)
		arg = dmring_js_result(t->env, ret, "");
	else
		arg = dmring_js_batch(t->env, &records);
	if (arg)
		dmring_node_call(t->env, t->on_batch, arg);

	napi_close_handle_scope(t->env, scope);
}

static void on_readable(uv_poll_t *readable, int status, int events)
{
	struct table *t = readable->data;
	struct dmring_table_batch batch;
	int ret;

	do {
		ret = dmring_table_mux_read(t->mux, &batch);
		pass_batch(t, ret, &batch);
	} while (ret > 0 && t->mux);
}

/* ---- opening ---- */

static int add_to_loop(struct table *t)
{
	uv_loop_t *loop;
	int ret;

	if (napi_get_uv_event_loop(t->env, &loop) != napi_ok)
		return -EINVAL;

	ret = uv_poll_init(loop, &t->readable, dmring_table_mux_fd(t->mux));
	if (ret)
		return ret;

	t->readable.data = t;
	t->users = 1;
	napi_add_async_cleanup_hook(t->env, on_environment_end, t, &t->cleanup);
	return 0;
}

static int link_to_js(struct table *t, napi_value on_batch, napi_value *handle)
{
	if (napi_create_external(t->env, t, on_collected, NULL, handle) != napi_ok)
		return -EINVAL;

	t->users++;
	if (napi_create_reference(t->env, on_batch, 1, &t->on_batch) != napi_ok)
		return -EINVAL;
	return uv_poll_start(&t->readable, UV_READABLE, on_readable);
}

napi_value dmring_node_table_open(napi_env env, __u64 id, const char *name, unsigned int flags,
				  unsigned int scope, napi_value on_batch)
{
	struct table *t = calloc(1, sizeof(*t));
	napi_value handle;
	int ret;

	if (!t)
		return dmring_js_result(env, -ENOMEM, "");

	t->env = env;
	ret = dmring_table_mux_open(&t->mux, id, name, flags, scope);
	if (ret < 0) {
		free(t);
		return dmring_js_result(env, ret, dmring_why());
	}

	ret = add_to_loop(t);
	if (ret) {
		dmring_table_mux_free(t->mux);
		free(t);
		return dmring_js_result(env, ret, "");
	}

	ret = link_to_js(t, on_batch, &handle);
	if (ret) {
		dmring_node_table_free(t);
		return dmring_js_result(env, ret, "");
	}
	return handle;
}
