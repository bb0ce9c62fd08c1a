// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * <dmring_cache.h> for lib/native.cjs, which has the types of these functions
 *
 * A cache ends when JavaScript closes it, when it is garbage, or with its worker thread. Leaving
 * the ring can block, so a detached thread does that.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <dmring_cache.h>

#include "addon.h"

#define COUNT_OF(array)	(sizeof(array) / sizeof(*(array)))
#define COLLECT_BATCH	256

struct cache {
	napi_env env;
	struct dmring_cache *core;	/* NULL once it is closed */
	int fd;				/* belongs to @core */
	uv_poll_t progress;		/* polls @fd */
	napi_ref on_progress;		/* NULL unless @progress is active */
	napi_async_cleanup_hook_handle cleanup;
	int users;			/* the loop and JavaScript */
};

/* ---- closing ---- */

static void put_cache(struct cache *c)
{
	if (!--c->users)
		free(c);
}

static void *free_core(void *core)
{
	dmring_cache_free(core);
	return NULL;
}

/* Closing must not fail, so without a thread it blocks the event loop. */
static void free_in_background(struct dmring_cache *core)
{
	sigset_t all, old;
	pthread_t thread;
	int error;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	error = pthread_create(&thread, NULL, free_core, core);
	pthread_sigmask(SIG_SETMASK, &old, NULL);

	if (error)
		free_core(core);
	else
		pthread_detach(thread);
}

static void stop_watching(struct cache *c)
{
	uv_poll_stop(&c->progress);
	if (c->on_progress)
		napi_delete_reference(c->env, c->on_progress);
	c->on_progress = NULL;
}

static void on_poll_closed(uv_handle_t *handle)
{
	struct cache *c = handle->data;
	napi_async_cleanup_hook_handle cleanup = c->cleanup;

	put_cache(c);
	napi_remove_async_cleanup_hook(cleanup);
}

static void close_cache(struct cache *c)
{
	if (!c->core)
		return;

	stop_watching(c);
	uv_close((uv_handle_t *)&c->progress, on_poll_closed);
	free_in_background(c->core);
	c->core = NULL;
}

static void on_collected(napi_env env, void *data, void *hint)
{
	close_cache(data);
	put_cache(data);
}

static void on_environment_end(napi_async_cleanup_hook_handle cleanup, void *data)
{
	struct cache *c = data;

	/* A worker that is terminated runs no JavaScript that could wait for its invalidations. */
	if (c->on_progress && dmring_cache_wait(c->core, 0, DMRING_LINGER_MS))
		fprintf(stderr, "dmring: %s\n", dmring_why());
	close_cache(c);
}

/* ---- opening ---- */

static int add_to_loop(struct cache *c)
{
	uv_loop_t *loop;
	int ret;

	c->fd = dmring_cache_fd(c->core);
	if (c->fd < 0)
		return c->fd;

	napi_get_uv_event_loop(c->env, &loop);
	ret = uv_poll_init(loop, &c->progress, c->fd);
	if (ret)
		return dmring_fail(ret, "cannot poll the cache's descriptor: %s", uv_strerror(ret));

	c->progress.data = c;
	c->users = 1;
	napi_add_async_cleanup_hook(c->env, on_environment_end, c, &c->cleanup);
	return 0;
}

static napi_value open_cache(napi_env env, const char *name, struct bytes topic,
			     const struct dmring_cache_opts *opts)
{
	struct cache *c = calloc(1, sizeof(*c));
	napi_value handle = NULL;
	int ret;

	if (!c)
		return dmring_js_result(env, -ENOMEM, "");

	c->env = env;
	ret = dmring_cache_open(&c->core, name, topic.data, topic.len, opts);
	ret = ret ?: add_to_loop(c);
	if (ret) {
		handle = dmring_js_result(env, ret, dmring_why());
		if (c->core)
			dmring_cache_free(c->core);
		free(c);
		return handle;
	}

	if (napi_create_external(env, c, on_collected, NULL, &handle) == napi_ok)
		c->users++;
	else
		close_cache(c);
	return handle;
}

static napi_value js_open(napi_env env, napi_callback_info info)
{
	struct dmring_opts connection = { .size = sizeof(connection) };
	struct dmring_cache_opts opts = { .size = sizeof(opts), .connection = &connection };
	struct bytes topic;
	struct args args;
	const char *name;

	dmring_args_begin(&args, env, info);
	name = dmring_arg_string(&args, "the name of the ring");
	topic = dmring_arg_bytes(&args);
	connection.scope = dmring_arg_number(&args);
	opts.max_entries = dmring_arg_number(&args);
	opts.ttl_ns = dmring_arg_number(&args);

	return dmring_args_end(&args, args.error ? NULL : open_cache(env, name, topic, &opts));
}

/* Begin with the first argument, a handle. The result is open unless @args has an error. */
static struct cache *begin(struct args *args, napi_env env, napi_callback_info info)
{
	struct cache *c = NULL;

	dmring_args_begin(args, env, info);
	dmring_arg_check(args, napi_get_value_external(env, dmring_arg(args), (void **)&c));
	if (!args->error && !c->core)
		args->error = dmring_fail(-ENOTCONN, "the cache is closed");
	return c;
}

static napi_value js_close(napi_env env, napi_callback_info info)
{
	struct args args;
	struct cache *c = begin(&args, env, info);

	if (!args.error)
		close_cache(c);
	return dmring_args_end(&args, NULL);
}

/* ---- lookups ---- */

static void set_number(napi_env env, napi_value object, const char *name, double number)
{
	napi_set_named_property(env, object, name, dmring_js_number(env, number));
}

static napi_value describe_lookup(napi_env env, int result, const struct dmring_cache_lookup *l)
{
	napi_value object = NULL, state = NULL;

	/* Most lookups are plain hits, which need no object. */
	if (result == DMRING_CACHE_HIT && !l->pending)
		return dmring_js_result(env, l->slot, "");

	napi_create_object(env, &object);
	set_number(env, object, "result", result);
	set_number(env, object, "slot", l->slot);
	set_number(env, object, "load", l->load);
	set_number(env, object, "wait", l->wait_ms);
	if (result == DMRING_CACHE_WAIT) {
		napi_create_buffer_copy(env, sizeof(l->state), l->state, NULL, &state);
		napi_set_named_property(env, object, "state", state);
	}
	return object;
}

static napi_value js_look_up(napi_env env, napi_callback_info info)
{
	struct args args;
	struct cache *c = begin(&args, env, info);
	struct bytes key = dmring_arg_bytes(&args);
	struct dmring_cache_lookup lookup = { .flags = dmring_arg_number(&args) };
	struct bytes state = dmring_arg_bytes(&args);
	int ret;

	if (args.error)
		return dmring_args_end(&args, NULL);
	if (state.len == sizeof(lookup.state))
		memcpy(lookup.state, state.data, state.len);

	ret = dmring_cache_lookup(c->core, key.data, key.len, &lookup);
	args.error = ret < 0 ? ret : 0;
	return dmring_args_end(&args, args.error ? NULL : describe_lookup(env, ret, &lookup));
}

static napi_value js_finish(napi_env env, napi_callback_info info)
{
	struct args args;
	struct cache *c = begin(&args, env, info);
	__u32 slot = dmring_arg_number(&args);
	__u64 load = dmring_arg_number(&args);
	int has_value = dmring_arg_number(&args);

	if (!args.error)
		dmring_cache_finish(c->core, slot, load, has_value);
	return dmring_args_end(&args, NULL);
}

static napi_value js_collect(napi_env env, napi_callback_info info)
{
	struct args args;
	struct cache *c = begin(&args, env, info);
	__u32 slots[COLLECT_BATCH], total = 0;
	napi_value list = NULL;
	size_t count;

	napi_create_array(env, &list);
	while (!args.error && (count = dmring_cache_collect(c->core, slots, COLLECT_BATCH)))
		for (size_t i = 0; i < count; i++)
			napi_set_element(env, list, total++, dmring_js_number(env, slots[i]));
	return list;
}

static napi_value js_notice(napi_env env, napi_callback_info info)
{
	struct args args;
	struct cache *c = begin(&args, env, info);
	char text[DMRING_CACHE_NOTICE_SIZE];

	if (args.error || !dmring_cache_notice(c->core, text))
		return NULL;
	return dmring_js_string(env, text);
}

static napi_value js_stats(napi_env env, napi_callback_info info)
{
	struct args args;
	struct cache *c = begin(&args, env, info);
	struct dmring_cache_stats stats = {};
	napi_value object = NULL;

	if (!args.error)
		dmring_cache_stats_get(c->core, &stats);

	napi_create_object(env, &object);
	set_number(env, object, "hits", stats.hits);
	set_number(env, object, "misses", stats.misses);
	set_number(env, object, "bypasses", stats.bypasses);
	set_number(env, object, "size", stats.entries);
	return object;
}

/* ---- invalidations ---- */

static napi_value js_invalidate(napi_env env, napi_callback_info info)
{
	struct args args;
	struct cache *c = begin(&args, env, info);
	struct bytes key = dmring_arg_bytes(&args);
	__u64 number = 0;

	if (!args.error)
		args.error = dmring_cache_invalidate_start(c->core, key.data, key.len, &number);
	return dmring_args_end(&args, dmring_js_number(env, number));
}

static napi_value js_wait(napi_env env, napi_callback_info info)
{
	struct args args;
	struct cache *c = begin(&args, env, info);
	__u64 number = dmring_arg_number(&args);
	int timeout_ms = dmring_arg_number(&args);

	if (!args.error)
		args.error = dmring_cache_wait(c->core, number, timeout_ms);
	return dmring_args_end(&args, NULL);
}

static void on_readable(uv_poll_t *progress, int status, int events)
{
	struct cache *c = progress->data;
	napi_handle_scope scope;
	__u64 count;

	if (read(c->fd, &count, sizeof(count)) < 0)
		return;
	if (napi_open_handle_scope(c->env, &scope) != napi_ok)
		return;

	dmring_node_call(c->env, c->on_progress, dmring_js_number(c->env, count));
	napi_close_handle_scope(c->env, scope);
}

static napi_value js_watch(napi_env env, napi_callback_info info)
{
	struct args args;
	struct cache *c = begin(&args, env, info);
	napi_value callback = dmring_arg(&args);
	bool keeps_alive = dmring_arg_number(&args);

	if (args.error)
		return dmring_args_end(&args, NULL);

	if (keeps_alive)
		uv_ref((uv_handle_t *)&c->progress);
	else
		uv_unref((uv_handle_t *)&c->progress);

	if (!c->on_progress && napi_create_reference(env, callback, 1, &c->on_progress) == napi_ok)
		uv_poll_start(&c->progress, UV_READABLE, on_readable);
	return NULL;
}

static napi_value js_unwatch(napi_env env, napi_callback_info info)
{
	struct args args;
	struct cache *c = begin(&args, env, info);

	if (!args.error)
		stop_watching(c);
	return NULL;
}

static const napi_property_descriptor functions[] = {
	{ .utf8name = "cacheOpen", .method = js_open },
	{ .utf8name = "cacheClose", .method = js_close },
	{ .utf8name = "cacheLookUp", .method = js_look_up },
	{ .utf8name = "cacheFinish", .method = js_finish },
	{ .utf8name = "cacheCollect", .method = js_collect },
	{ .utf8name = "cacheNotice", .method = js_notice },
	{ .utf8name = "cacheStats", .method = js_stats },
	{ .utf8name = "cacheInvalidate", .method = js_invalidate },
	{ .utf8name = "cacheWait", .method = js_wait },
	{ .utf8name = "cacheWatch", .method = js_watch },
	{ .utf8name = "cacheUnwatch", .method = js_unwatch },
};

#define CONSTANT(name)	{ "CACHE_" #name, DMRING_CACHE_##name }

static const struct {
	const char *name;
	unsigned int value;
} constants[] = {
	CONSTANT(HIT), CONSTANT(LOAD), CONSTANT(JOIN), CONSTANT(BYPASS), CONSTANT(WAIT),
	CONSTANT(RELOAD), CONSTANT(TIMEOUT_MS),
};

void dmring_node_export_cache(napi_env env, napi_value exports)
{
	for (size_t i = 0; i < COUNT_OF(constants); i++)
		set_number(env, exports, constants[i].name, constants[i].value);

	napi_define_properties(env, exports, COUNT_OF(functions), functions);
}
