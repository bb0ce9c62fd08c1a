// SPDX-License-Identifier: LGPL-2.1-or-later
/* The functions and constants that JavaScript sees */
#include <errno.h>
#include <stdio.h>
#include <dmring_testing.h>

#include "addon.h"

#define ARRAY_SIZE(array)	(sizeof(array) / sizeof(*(array)))

/* Begin with the first argument, a handle. The result is valid unless @args has an error. */
static struct connection *begin(struct args *args, napi_env env, napi_callback_info info)
{
	struct connection *c = NULL;

	dmring_args_begin(args, env, info);
	dmring_arg_check(args, napi_get_value_external(env, dmring_arg(args), (void **)&c));
	if (!args->error && !c->is_open)
		args->error = dmring_fail(-ENOTCONN, "the connection is closed");
	return c;
}

/* End with the result of a function of the multiplexer */
static napi_value end(struct args *args, struct connection *c, int ret)
{
	const char *why = ret < 0 ? dmring_mux_why(c->mux) : "";

	return dmring_args_end(args, dmring_js_result(args->env, ret, why));
}

static napi_value js_open(napi_env env, napi_callback_info info)
{
	struct dmring_opts opts = { .size = sizeof(opts) };
	napi_value on_batch, on_job_end, handle = NULL;
	struct args args;
	const char *name;
	int linger_ms;

	dmring_args_begin(&args, env, info);
	name = dmring_arg_string(&args, "the name of the ring");
	opts.flags = dmring_arg_number(&args);
	opts.scope = dmring_arg_number(&args);
	opts.max_requests = dmring_arg_number(&args);
	opts.backlog = dmring_arg_number(&args);
	linger_ms = dmring_arg_number(&args);
	on_batch = dmring_arg(&args);
	on_job_end = dmring_arg(&args);

	if (!args.error)
		handle = dmring_node_open(env, name, &opts, linger_ms, on_batch, on_job_end);
	return dmring_args_end(&args, handle);
}

static napi_value js_close(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);

	/* It need not be open yet. */
	args.error = 0;
	if (c)
		dmring_node_close(c, dmring_arg_number(&args));
	return NULL;
}

/* It may be closing already. */
static napi_value js_linger(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);
	int ret;

	if (!c)
		return dmring_args_end(&args, NULL);

	args.error = 0;
	c->linger.is_reported = true;
	ret = dmring_node_linger(c, dmring_arg_number(&args));
	return dmring_js_result(env, ret, dmring_why());
}

static napi_value js_abandon(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);

	if (c)
		dmring_node_abandon(c);
	return NULL;
}

static napi_value js_set_service(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);
	const char *service = dmring_arg_string(&args, "the name of the service");
	bool is_offered = dmring_arg_number(&args);
	size_t limit = dmring_arg_number(&args);

	if (!args.error)
		args.error = dmring_node_set_service(c, service, is_offered, limit);
	return end(&args, c, 0);
}

static napi_value js_has_service(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);
	const char *service = dmring_arg_string(&args, "the name of the service");
	int ret = 0;

	if (!args.error)
		ret = dmring_mux_has_service(c->mux, service);
	return end(&args, c, ret);
}

static napi_value js_has_quorum(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);
	bool has_quorum = false;

	if (!args.error)
		has_quorum = !dmring_quorum_get(dmring_mux_connection(c->mux), NULL);
	return end(&args, c, has_quorum);
}

static napi_value js_subscribe(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);
	struct bytes topic = dmring_arg_bytes(&args);
	unsigned int flags = dmring_arg_number(&args);
	int ret = 0;

	if (!args.error)
		ret = dmring_mux_subscribe(c->mux, id, topic.data, topic.len, flags);
	return end(&args, c, ret);
}

static napi_value js_unsubscribe(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);
	size_t unhandled = dmring_arg_number(&args);

	if (!args.error)
		dmring_mux_discard(c->mux, id, unhandled);
	return end(&args, c, 0);
}

static napi_value js_take(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);
	struct dmring_mux_batch batch;

	if (args.error)
		return NULL;

	dmring_mux_take(c->mux, id, &batch);
	return dmring_js_batch(env, &batch);
}

static napi_value js_publish(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);
	struct bytes topic = dmring_arg_bytes(&args);
	struct bytes data = dmring_arg_bytes(&args);
	const char *headers = dmring_arg_headers(&args);
	unsigned int flags = dmring_arg_number(&args);
	int ret = 0;

	if (!args.error)
		ret = dmring_mux_publish(c->mux, id, topic.data, topic.len, data.data, data.len,
					 headers, flags);
	return end(&args, c, ret);
}

static napi_value js_position(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);
	struct dmring_mux_mark position = {};
	napi_value pair = NULL;

	if (!args.error)
		dmring_mux_mark(c->mux, &position);

	napi_create_array(env, &pair);
	napi_set_element(env, pair, 0, dmring_js_number(env, position.accepted));
	napi_set_element(env, pair, 1, dmring_js_number(env, position.one_way_losses));
	return pair;
}

static napi_value js_flush(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);
	struct dmring_mux_mark since;
	int ret = 0;

	since.accepted = dmring_arg_number(&args);
	since.one_way_losses = dmring_arg_number(&args);
	if (!args.error)
		ret = dmring_mux_flush(c->mux, id, &since);
	return end(&args, c, ret);
}

static napi_value js_offer_wait(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);

	return end(&args, c, args.error ? 0 : dmring_mux_offer_wait(c->mux, id));
}

static napi_value js_call(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);
	const char *service = dmring_arg_string(&args, "the name of the service");
	struct bytes data = dmring_arg_bytes(&args);
	const char *headers = dmring_arg_headers(&args);
	unsigned int flags = dmring_arg_number(&args);
	int timeout_ms = dmring_arg_number(&args);
	int ret = 0;

	if (!args.error)
		ret = dmring_mux_call(c->mux, id, service, data.data, data.len, headers, flags,
				      timeout_ms);
	return end(&args, c, ret);
}

static napi_value js_cancel(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);
	__u64 id = dmring_arg_number(&args);
	bool is_timeout = dmring_arg_number(&args);

	if (!args.error)
		(is_timeout ? dmring_mux_expire : dmring_mux_cancel)(c->mux, id);
	return end(&args, c, 0);
}

static napi_value js_reply(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);
	__u64 cap = dmring_arg_bigint(&args);
	struct bytes data = dmring_arg_bytes(&args);
	const char *headers = dmring_arg_headers(&args);
	int ret = 0;

	if (!args.error)
		ret = dmring_mux_reply(c->mux, cap, data.data, data.len, headers);
	return end(&args, c, ret);
}

static napi_value js_fail(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);
	__u64 cap = dmring_arg_bigint(&args);
	int error = dmring_arg_number(&args);
	const char *code = dmring_arg_string(&args, "the code");
	const char *text = dmring_arg_string(&args, "the error message");
	const char *headers = dmring_arg_headers(&args);
	int is_nested = dmring_arg_number(&args), ret = 0;

	if (!args.error)
		ret = dmring_mux_fail(c->mux, cap, error, code, text, headers, is_nested);
	return end(&args, c, ret);
}

static napi_value js_drain(napi_env env, napi_callback_info info)
{
	struct args args;
	struct connection *c = begin(&args, env, info);
	int timeout_ms = dmring_arg_number(&args);

	if (!args.error)
		dmring_mux_drain(c->mux, timeout_ms);
	return end(&args, c, 0);
}

static napi_value js_inject(napi_env env, napi_callback_info info)
{
	struct args args;
	const char *name;
	int fault;

	dmring_args_begin(&args, env, info);
	name = dmring_arg_string(&args, "the name of the ring");
	fault = dmring_arg_number(&args);

	if (!args.error)
		args.error = dmring_inject(name, fault);
	return dmring_args_end(&args, dmring_js_number(env, 0));
}

static napi_value js_declare_group(napi_env env, napi_callback_info info)
{
	const char *name, *service;
	struct bytes topic;
	unsigned int flags;
	struct args args;

	dmring_args_begin(&args, env, info);
	name = dmring_arg_string(&args, "the name of the ring");
	service = dmring_arg_string(&args, "the service");
	topic = dmring_arg_bytes(&args);
	flags = dmring_arg_number(&args);

	if (!args.error)
		args.error = dmring_declare_group(name, service, topic.data, topic.len, flags);
	return dmring_args_end(&args, dmring_js_number(env, 0));
}

static napi_value js_clear_groups(napi_env env, napi_callback_info info)
{
	struct args args;
	const char *name;

	dmring_args_begin(&args, env, info);
	name = dmring_arg_string(&args, "the name of the ring");

	if (!args.error)
		dmring_clear_groups(name);
	return dmring_args_end(&args, dmring_js_number(env, 0));
}

static const napi_property_descriptor functions[] = {
	{ .utf8name = "open", .method = js_open },
	{ .utf8name = "close", .method = js_close },
	{ .utf8name = "linger", .method = js_linger },
	{ .utf8name = "abandon", .method = js_abandon },
	{ .utf8name = "setService", .method = js_set_service },
	{ .utf8name = "hasService", .method = js_has_service },
	{ .utf8name = "hasQuorum", .method = js_has_quorum },
	{ .utf8name = "subscribe", .method = js_subscribe },
	{ .utf8name = "unsubscribe", .method = js_unsubscribe },
	{ .utf8name = "take", .method = js_take },
	{ .utf8name = "publish", .method = js_publish },
	{ .utf8name = "position", .method = js_position },
	{ .utf8name = "offerWait", .method = js_offer_wait },
	{ .utf8name = "flush", .method = js_flush },
	{ .utf8name = "call", .method = js_call },
	{ .utf8name = "cancel", .method = js_cancel },
	{ .utf8name = "reply", .method = js_reply },
	{ .utf8name = "fail", .method = js_fail },
	{ .utf8name = "drain", .method = js_drain },
	{ .utf8name = "inject", .method = js_inject },
	{ .utf8name = "declareGroup", .method = js_declare_group },
	{ .utf8name = "clearGroups", .method = js_clear_groups },
};

#define CONSTANT(name)	{ #name, DMRING_##name }

static const struct {
	const char *name;
	unsigned int value;
} constants[] = {
	CONSTANT(NO_ECHO), CONSTANT(SEND_ONLY), CONSTANT(LOSSY), CONSTANT(KERNEL),
	CONSTANT(PROCESS), CONSTANT(PREFIX), CONSTANT(STATE_ATTACHED), CONSTANT(REQUEST_ONE_WAY),
	CONSTANT(REQUEST_EACH), CONSTANT(REQUEST_IDEMPOTENT), CONSTANT(NOT_EXECUTED),
	CONSTANT(OUTCOME_UNKNOWN), CONSTANT(HANDLER_FAILED), CONSTANT(MUX_CONFIRM),
	CONSTANT(MUX_GAP), CONSTANT(MUX_READY), CONSTANT(MUX_RESULT), CONSTANT(MUX_REQUEST),
	CONSTANT(MUX_STATE), CONSTANT(MUX_END), CONSTANT(CONFIRMS), CONSTANT(LINGER_MS),
	CONSTANT(FAULT_GAP), CONSTANT(FAULT_LOST_MESSAGE), CONSTANT(FAULT_NO_QUORUM),
	CONSTANT(FAULT_RECOVERY), CONSTANT(MUX_PIPELINED),
};

NAPI_MODULE_INIT()
{
	for (size_t i = 0; i < ARRAY_SIZE(constants); i++)
		napi_set_named_property(env, exports, constants[i].name,
					dmring_js_number(env, constants[i].value));

	napi_define_properties(env, exports, ARRAY_SIZE(functions), functions);
	dmring_node_export_cache(env, exports);
#ifdef DMRING_NODE_TABLES
	dmring_node_export_tables(env, exports);
#endif
	return exports;
}
