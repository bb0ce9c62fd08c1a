// SPDX-License-Identifier: LGPL-2.1-or-later
/* The functions and constants of tables that JavaScript sees */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "table.h"

#define ARRAY_SIZE(array)	(sizeof(array) / sizeof(*(array)))
/* A read stores the value in the caller's buffer, and the version as a double after that. */
#define SCRATCH_SIZE		(DMRING_TABLE_VALUE_MAX + sizeof(double))
/* The copy of a larger batch would delay the event loop. */
#define COPY_MAX		(1024 * 1024)

/* ---- arguments and results ---- */

static void *arg_external(struct args *args)
{
	void *data = NULL;

	dmring_arg_check(args, napi_get_value_external(args->env, dmring_arg(args), &data));
	return data;
}

/* Begin with the first argument, a handle. The result is valid unless @args has an error. */
static struct table *begin(struct args *args, napi_env env, napi_callback_info info)
{
	struct table *t;

	dmring_args_begin(args, env, info);
	t = arg_external(args);
	if (!args->error && t->is_closing)
		args->error = dmring_fail(-ENOTCONN, "the table is closed");
	return t;
}

static struct transaction *begin_txn(struct args *args, napi_env env, napi_callback_info info)
{
	struct transaction *x;

	dmring_args_begin(args, env, info);
	x = arg_external(args);
	if (!args->error && !x->txn)
		args->error = dmring_fail(-ENOTCONN,
					  "the transaction has ended, or the table is closed");
	return x;
}

static napi_value end(struct args *args, __s64 ret)
{
	if (ret < 0)
		return dmring_args_end(args, dmring_js_result(args->env, ret, dmring_why()));
	return dmring_args_end(args, dmring_js_number(args->env, ret));
}

static void free_records(napi_env env, void *records, void *hint)
{
	free(records);
}

/* A Buffer with the records, or undefined if there are none. It takes them. */
static napi_value end_with_batch(struct args *args, struct dmring_table_batch batch)
{
	struct dmring_mux_batch records = { batch.records, batch.size };
	napi_value value;

	if (batch.size > COPY_MAX &&
	    !napi_create_external_buffer(args->env, batch.size, batch.records, free_records, NULL,
					 &value))
		return dmring_args_end(args, value);

	value = dmring_js_batch(args->env, &records);
	free(batch.records);
	return dmring_args_end(args, value);
}

/* An array of holds, or undefined. Pass the result to free_guard(). */
static struct dmring_table_guard arg_guard(struct args *args)
{
	napi_value element, array = dmring_arg(args);
	struct dmring_table_hold **holds;
	napi_valuetype type = napi_undefined;
	unsigned int count = 0;

	napi_typeof(args->env, array, &type);
	if (type != napi_undefined)
		dmring_arg_check(args, napi_get_array_length(args->env, array, &count));
	if (!count)
		return (struct dmring_table_guard){};

	holds = calloc(count, sizeof(*holds));
	if (!holds)
		args->error = dmring_fail(-ENOMEM, "no memory for the locks of a write");

	for (unsigned int i = 0; i < count && !args->error; i++) {
		dmring_arg_check(args, napi_get_element(args->env, array, i, &element) ?:
				 napi_get_value_external(args->env, element, (void **)&holds[i]));
	}
	return (struct dmring_table_guard){ holds, count };
}

static void free_guard(struct dmring_table_guard *guard)
{
	free((void *)guard->holds);
}

static char *arg_scratch(struct args *args)
{
	struct bytes scratch = dmring_arg_bytes(args);

	if (scratch.len < SCRATCH_SIZE)
		dmring_arg_check(args, napi_invalid_arg);
	return (char *)scratch.data;
}

/* A missing key and a wait are common, so they are plain numbers instead of failures. */
static napi_value end_get(struct args *args, ssize_t ret, char *scratch, double version)
{
	if (ret == -ENOENT || ret == -EAGAIN)
		return dmring_args_end(args, dmring_js_number(args->env, ret));

	if (!args->error)
		memcpy(scratch + DMRING_TABLE_VALUE_MAX, &version, sizeof(version));
	return end(args, ret);
}

static struct dmring_table *handle_of(struct table *t)
{
	if (!t->handle)
		t->handle = dmring_table_mux_table(t->mux);
	return t->handle;
}

/* ---- the table ---- */

static napi_value js_open(napi_env env, napi_callback_info info)
{
	napi_value on_batch, handle = NULL;
	unsigned int flags, scope;
	struct args args;
	const char *name;
	__u64 id;

	dmring_args_begin(&args, env, info);
	id = dmring_arg_number(&args);
	name = dmring_arg_string(&args, "the name of the table");
	flags = dmring_arg_number(&args);
	scope = dmring_arg_number(&args);
	on_batch = dmring_arg(&args);

	if (!args.error)
		handle = dmring_node_table_open(env, id, name, flags, scope, on_batch);
	return dmring_args_end(&args, handle);
}

static napi_value js_close(napi_env env, napi_callback_info info)
{
	struct args args;
	struct table *t = begin(&args, env, info);

	if (t)
		dmring_node_table_close(t);
	return NULL;
}

static napi_value js_free(napi_env env, napi_callback_info info)
{
	struct args args;
	struct table *t = begin(&args, env, info);

	if (t)
		dmring_node_table_free(t);
	return NULL;
}

static napi_value js_cancel(napi_env env, napi_callback_info info)
{
	struct args args;
	struct table *t = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);

	if (!args.error)
		dmring_table_mux_cancel(t->mux, id);
	return NULL;
}

/* ---- reading ---- */

static napi_value js_get(napi_env env, napi_callback_info info)
{
	struct args args;
	struct table *t = begin(&args, env, info);
	struct bytes key = dmring_arg_bytes(&args);
	char *scratch = arg_scratch(&args);
	__auto_type get = dmring_arg_number(&args) ? dmring_table_get_local : dmring_table_try_get;
	__u64 version = 0;
	ssize_t ret = 0;

	if (!args.error)
		ret = get(handle_of(t), key.data, key.len, scratch, DMRING_TABLE_VALUE_MAX,
			  (uint64_t *)&version);
	return end_get(&args, ret, scratch, version);
}

static napi_value js_catch_up(napi_env env, napi_callback_info info)
{
	struct args args;
	struct table *t = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);
	int ret = 0;

	if (!args.error && dmring_table_catch_up(handle_of(t), NULL, 0, 0))
		ret = dmring_table_mux_catch_up(t->mux, id);
	return end(&args, ret);
}

static napi_value js_sync(napi_env env, napi_callback_info info)
{
	struct args args;
	struct table *t = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);

	return end(&args, args.error ?: dmring_table_mux_sync(t->mux, id));
}

/* ---- writing ---- */

static napi_value js_put(napi_env env, napi_callback_info info)
{
	struct args args;
	struct table *t = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);
	struct dmring_table_guard guard = arg_guard(&args);
	struct bytes key = dmring_arg_bytes(&args);
	struct bytes value = dmring_arg_bytes(&args);
	__u64 version = dmring_arg_number(&args);
	__u64 ttl_ms = dmring_arg_number(&args);
	unsigned int flags = dmring_arg_number(&args);
	int ret = 0;

	if (!args.error)
		ret = dmring_table_mux_put(t->mux, id, &guard, key.data, key.len, value.data,
					   value.len, version, ttl_ms, flags);
	free_guard(&guard);
	return end(&args, ret);
}

static napi_value js_delete(napi_env env, napi_callback_info info)
{
	struct args args;
	struct table *t = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);
	struct dmring_table_guard guard = arg_guard(&args);
	struct bytes key = dmring_arg_bytes(&args);
	__u64 version = dmring_arg_number(&args);
	unsigned int flags = dmring_arg_number(&args);
	int ret = 0;

	if (!args.error)
		ret = dmring_table_mux_del(t->mux, id, &guard, key.data, key.len, version, flags);
	free_guard(&guard);
	return end(&args, ret);
}

/* ---- transactions ---- */

static napi_value js_prepare(napi_env env, napi_callback_info info)
{
	struct args args;
	struct table *t = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);
	struct dmring_table_guard guard = arg_guard(&args);
	unsigned int conflicts = dmring_arg_number(&args);
	int ret = 0;

	if (!args.error)
		ret = dmring_table_mux_prepare(t->mux, id, &guard, conflicts);
	free_guard(&guard);
	return end(&args, ret);
}

static napi_value js_begin(napi_env env, napi_callback_info info)
{
	struct args args;
	struct table *t = begin(&args, env, info);
	struct dmring_txn *txn = NULL;
	int ret = args.error ?: dmring_table_begin_local(handle_of(t), &txn);

	return ret ? end(&args, ret) : dmring_args_end(&args, dmring_node_txn_wrap(t, txn));
}

static napi_value js_commit(napi_env env, napi_callback_info info)
{
	struct args args;
	struct transaction *x = begin_txn(&args, env, info);
	__u64 id = dmring_arg_number(&args);
	struct dmring_table_guard guard = arg_guard(&args);
	int ret = 0;

	if (!args.error)
		ret = dmring_table_mux_commit(x->table->mux, id, &guard, dmring_node_txn_take(x));
	free_guard(&guard);
	return end(&args, ret);
}

static napi_value js_abort(napi_env env, napi_callback_info info)
{
	struct args args;
	struct transaction *x = begin_txn(&args, env, info);

	if (!args.error)
		dmring_table_abort(dmring_node_txn_take(x));
	return NULL;
}

static napi_value js_txn_version(napi_env env, napi_callback_info info)
{
	struct args args;
	struct transaction *x = begin_txn(&args, env, info);

	return end(&args, args.error ?: (__s64)dmring_txn_version(x->txn));
}

static napi_value js_txn_get(napi_env env, napi_callback_info info)
{
	struct args args;
	struct transaction *x = begin_txn(&args, env, info);
	struct bytes key = dmring_arg_bytes(&args);
	char *scratch = arg_scratch(&args);
	struct dmring_entry e = {};
	int ret = args.error ?: dmring_txn_get(x->txn, key.data, key.len, &e);

	if (!ret)
		memcpy(scratch, e.value, e.len);
	return end_get(&args, ret ?: (ssize_t)e.len, scratch, e.version);
}

static napi_value js_txn_list(napi_env env, napi_callback_info info)
{
	struct args args;
	struct transaction *x = begin_txn(&args, env, info);
	struct bytes prefix = dmring_arg_bytes(&args);
	struct dmring_table_batch batch = {};
	int ret = args.error ?: dmring_txn_list(x->txn, prefix.data, prefix.len, &batch);

	return ret ? end(&args, ret) : end_with_batch(&args, batch);
}

static napi_value js_txn_list_after(napi_env env, napi_callback_info info)
{
	struct args args;
	struct transaction *x = begin_txn(&args, env, info);
	struct bytes prefix = dmring_arg_bytes(&args);
	struct bytes after = dmring_arg_bytes(&args);
	struct dmring_table_batch batch = {};
	int ret = args.error ?: dmring_txn_list_after(x->txn, prefix.data, prefix.len, after.data,
						      after.len, &batch);

	return ret ? end(&args, ret) : end_with_batch(&args, batch);
}

static napi_value js_txn_ttl(napi_env env, napi_callback_info info)
{
	struct args args;
	struct transaction *x = begin_txn(&args, env, info);
	struct bytes key = dmring_arg_bytes(&args);

	return end(&args, args.error ?: dmring_txn_ttl(x->txn, key.data, key.len));
}

static napi_value js_txn_put(napi_env env, napi_callback_info info)
{
	struct args args;
	struct transaction *x = begin_txn(&args, env, info);
	struct bytes key = dmring_arg_bytes(&args);
	struct bytes value = dmring_arg_bytes(&args);
	__u64 ttl_ms = dmring_arg_number(&args);
	unsigned int flags = dmring_arg_number(&args);
	int ret = args.error;

	if (!ret && ttl_ms)
		ret = dmring_txn_put_ttl(x->txn, key.data, key.len, value.data, value.len, ttl_ms);
	else if (!ret)
		ret = dmring_txn_put(x->txn, key.data, key.len, value.data, value.len, flags);
	return end(&args, ret);
}

static napi_value js_txn_delete(napi_env env, napi_callback_info info)
{
	struct args args;
	struct transaction *x = begin_txn(&args, env, info);
	struct bytes key = dmring_arg_bytes(&args);

	return end(&args, args.error ?: dmring_txn_del(x->txn, key.data, key.len));
}

/* ---- watches ---- */

static napi_value js_watch(napi_env env, napi_callback_info info)
{
	struct args args;
	struct table *t = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);
	struct bytes prefix = dmring_arg_bytes(&args);
	__u64 since = dmring_arg_number(&args);
	unsigned int flags = dmring_arg_number(&args);
	int ret = 0;

	if (!args.error)
		ret = dmring_table_mux_watch(t->mux, id, prefix.data, prefix.len, since, flags);
	return end(&args, ret);
}

static napi_value js_take(napi_env env, napi_callback_info info)
{
	struct args args;
	struct table *t = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);
	struct dmring_table_batch batch;

	if (args.error)
		return NULL;

	dmring_table_mux_take(t->mux, id, &batch);
	return end_with_batch(&args, batch);
}

static napi_value js_unwatch(napi_env env, napi_callback_info info)
{
	struct args args;
	struct table *t = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);

	if (!args.error)
		dmring_table_mux_unwatch(t->mux, id);
	return NULL;
}

/* ---- locks ---- */

static void on_hold_collected(napi_env env, void *data, void *hint)
{
	dmring_table_hold_free(data);
}

static napi_value wrap_hold(struct table *t, __u64 id, struct dmring_table_hold *hold)
{
	napi_value handle = NULL;

	if (napi_create_external(t->env, hold, on_hold_collected, NULL, &handle) == napi_ok)
		return handle;

	/* That fails only while the environment ends, which closes the table. */
	dmring_table_mux_cancel(t->mux, id);
	dmring_table_hold_free(hold);
	return NULL;
}

static napi_value js_lock(napi_env env, napi_callback_info info)
{
	struct args args;
	struct table *t = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);
	struct bytes key = dmring_arg_bytes(&args);
	struct bytes value = dmring_arg_bytes(&args);
	unsigned int flags = dmring_arg_number(&args);
	struct dmring_table_hold *hold = NULL;
	int ret = args.error;

	if (!ret)
		ret = dmring_table_mux_lock(t->mux, id, key.data, key.len, value.data, value.len,
					    flags, &hold);
	return ret < 0 ? end(&args, ret) : dmring_args_end(&args, wrap_hold(t, id, hold));
}

static struct dmring_table_hold *begin_hold(struct args *args, napi_env env,
					    napi_callback_info info)
{
	dmring_args_begin(args, env, info);
	return arg_external(args);
}

static napi_value js_hold_update(napi_env env, napi_callback_info info)
{
	struct args args;
	struct dmring_table_hold *hold = begin_hold(&args, env, info);
	__u64 id = dmring_arg_number(&args);
	struct bytes value = dmring_arg_bytes(&args);

	return end(&args, args.error ?: dmring_table_hold_update(hold, id, value.data, value.len));
}

static napi_value js_hold_unlock(napi_env env, napi_callback_info info)
{
	struct args args;
	struct dmring_table_hold *hold = begin_hold(&args, env, info);
	__u64 id = dmring_arg_number(&args);

	return end(&args, args.error ?: dmring_table_hold_unlock(hold, id));
}

static napi_value js_hold_check(napi_env env, napi_callback_info info)
{
	struct args args;
	struct dmring_table_hold *hold = begin_hold(&args, env, info);
	char why[WHY_SIZE] = "";
	int ret = args.error ?: dmring_table_hold_check(hold, why, sizeof(why));

	return dmring_args_end(&args, dmring_js_result(env, ret, why));
}

static const napi_property_descriptor functions[] = {
	{ .utf8name = "tableOpen", .method = js_open },
	{ .utf8name = "tableClose", .method = js_close },
	{ .utf8name = "tableFree", .method = js_free },
	{ .utf8name = "tableCancel", .method = js_cancel },
	{ .utf8name = "tableGet", .method = js_get },
	{ .utf8name = "tableCatchUp", .method = js_catch_up },
	{ .utf8name = "tableSync", .method = js_sync },
	{ .utf8name = "tablePut", .method = js_put },
	{ .utf8name = "tableDelete", .method = js_delete },
	{ .utf8name = "tablePrepare", .method = js_prepare },
	{ .utf8name = "tableBegin", .method = js_begin },
	{ .utf8name = "tableWatch", .method = js_watch },
	{ .utf8name = "tableTake", .method = js_take },
	{ .utf8name = "tableUnwatch", .method = js_unwatch },
	{ .utf8name = "tableLock", .method = js_lock },
	{ .utf8name = "txnCommit", .method = js_commit },
	{ .utf8name = "txnAbort", .method = js_abort },
	{ .utf8name = "txnVersion", .method = js_txn_version },
	{ .utf8name = "txnGet", .method = js_txn_get },
	{ .utf8name = "txnList", .method = js_txn_list },
	{ .utf8name = "txnListAfter", .method = js_txn_list_after },
	{ .utf8name = "txnTtl", .method = js_txn_ttl },
	{ .utf8name = "txnPut", .method = js_txn_put },
	{ .utf8name = "txnDelete", .method = js_txn_delete },
	{ .utf8name = "holdUpdate", .method = js_hold_update },
	{ .utf8name = "holdUnlock", .method = js_hold_unlock },
	{ .utf8name = "holdCheck", .method = js_hold_check },
};

#define CONSTANT(name)	{ "TABLE_" #name, DMRING_TABLE_##name }

static const struct {
	const char *name;
	unsigned int value;
} constants[] = {
	CONSTANT(VALUE_MAX), CONSTANT(CREATE), CONSTANT(MEMORY), CONSTANT(LOCAL_READS),
	CONSTANT(LEASE), CONSTANT(MUX_PREFIX), CONSTANT(MUX_CONTENTS), CONSTANT(MUX_TRY),
	CONSTANT(MUX_RESULT), CONSTANT(MUX_READY), CONSTANT(MUX_LOST), CONSTANT(MUX_LOG),
	CONSTANT(MUX_END), CONSTANT(MUX_PUT), CONSTANT(MUX_DEL), CONSTANT(MUX_RELOAD),
	CONSTANT(MUX_STALE), CONSTANT(MUX_FAILED), CONSTANT(MUX_IN_ORDER),
};

void dmring_node_export_tables(napi_env env, napi_value exports)
{
	for (size_t i = 0; i < ARRAY_SIZE(constants); i++)
		napi_set_named_property(env, exports, constants[i].name,
					dmring_js_number(env, constants[i].value));

	napi_define_properties(env, exports, ARRAY_SIZE(functions), functions);
}
