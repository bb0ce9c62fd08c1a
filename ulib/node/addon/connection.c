// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The life of a multiplexer in an event loop
 *
 * A job opens it, and the loop then passes its records to JavaScript. dmring_node_close() or the
 * end of a worker thread stops that. After the current job, a last one closes the multiplexer.
 *
 * A job can block for as long as the daemon is stopped, so the loop may abandon it. Its thread then
 * closes the multiplexer. The addon is linked with "-z nodelete" for that thread.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "addon.h"

#define TURN_NS		1000000		/* then timers and other I/O get their turn */

static void put_connection(struct connection *c)
{
	if (atomic_fetch_sub(&c->users, 1) == 1)
		free(c);
}

/* Without an async context, @callback inherits no AsyncLocalStorage. Its microtasks run too. */
void dmring_node_call(napi_env env, napi_ref callback, napi_value arg)
{
	napi_value function, error;

	if (napi_get_reference_value(env, callback, &function) != napi_ok)
		return;
	if (napi_make_callback(env, NULL, function, function, 1, &arg, NULL) == napi_ok)
		return;

	/* This does nothing in a worker that is being terminated. */
	if (napi_get_and_clear_last_exception(env, &error) == napi_ok)
		napi_fatal_exception(env, error);
}

/* ---- reading ---- */

/* Returns true if more records may wait */
static bool read_batch(struct connection *c)
{
	struct dmring_mux_batch batch;
	napi_handle_scope scope;
	napi_value arg;
	int ret;

	ret = dmring_mux_read(c->mux, &batch);
	if (ret >= 0 && !batch.size)
		return ret;
	if (napi_open_handle_scope(c->env, &scope) != napi_ok)
		return false;

	if (ret < 0)
		arg = dmring_js_result(c->env, ret, dmring_mux_why(c->mux));
	else
		arg = dmring_js_batch(c->env, &batch);
	if (arg)
		dmring_node_call(c->env, c->on_batch, arg);

	napi_close_handle_scope(c->env, scope);
	return ret > 0 && c->is_open;
}

static void on_unread(uv_idle_t *unread)
{
	struct connection *c = unread->data;
	__u64 end = uv_hrtime() + TURN_NS;

	while (read_batch(c)) {
		if (uv_hrtime() >= end) {
			uv_idle_start(unread, on_unread);
			return;
		}
	}
	uv_idle_stop(unread);
}

static void on_readable(uv_poll_t *readable, int status, int events)
{
	struct connection *c = readable->data;

	if (!uv_is_active((uv_handle_t *)&c->unread))
		on_unread(&c->unread);
}

static int start_reading(struct connection *c)
{
	int ret;

	ret = uv_poll_init(c->unread.loop, &c->readable, dmring_mux_fd(c->mux));
	if (ret)
		return ret;

	c->readable.data = c;
	c->handles++;
	c->is_open = true;
	c->linger.is_due = true;
	uv_idle_start(&c->unread, on_unread);
	return uv_poll_start(&c->readable, UV_READABLE, on_readable);
}

/* ---- jobs ---- */

static int run_open(struct connection *c)
{
	return dmring_mux_open(&c->mux, c->job.name, &c->opts);
}

static int run_offer(struct connection *c)
{
	return dmring_mux_offer_with(c->mux, c->job.name, c->offer_limit);
}

static int run_withdraw(struct connection *c)
{
	return dmring_mux_withdraw(c->mux, c->job.name);
}

/* Only the first call waits, and all get its result. Any thread may call it. */
int dmring_node_linger(struct connection *c, int timeout_ms)
{
	struct last_wait *l = &c->linger;

	pthread_mutex_lock(&l->lock);
	if (l->is_due) {
		l->error = dmring_linger(dmring_mux_connection(c->mux), timeout_ms);
		snprintf(l->why, sizeof(l->why), "%s", dmring_why());
		l->is_due = false;
	}
	pthread_mutex_unlock(&l->lock);

	return l->error ? dmring_fail(l->error, "%s", l->why) : 0;
}

static int run_close(struct connection *c)
{
	int error = dmring_node_linger(c, c->linger.timeout_ms);
	int ret = c->mux ? dmring_mux_close(c->mux) : 0;

	return error ? dmring_fail(error, "%s", c->linger.why) : ret;
}

static void *job_main(void *arg)
{
	struct connection *c = arg;

	c->job.error = c->job.run(c);
	snprintf(c->job.why, sizeof(c->job.why), "%s", dmring_why());

	/* Pairs with abandon_job() */
	if (!atomic_exchange(&c->job.is_claimed, true)) {
		uv_async_send(&c->job_ended);
		return NULL;
	}

	if (c->job.run != run_close)
		run_close(c);
	free(c->job.name);
	put_connection(c);
	return NULL;
}

/* on_job_end() follows even after a failure, unless the job is abandoned. */
static void job_start(struct connection *c, int (*run)(struct connection *c), const char *name)
{
	sigset_t all, old;
	int error = ENOMEM;

	c->job = (struct job){ .run = run, .name = strdup(name), .has_thread = true };
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	if (c->job.name)
		error = pthread_create(&c->job.thread, NULL, job_main, c);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	if (!error)
		return;

	/* Closing must not fail, so it blocks the event loop instead. */
	c->job.has_thread = false;
	c->job.error = run == run_close ? run_close(c) :
		       dmring_fail(-error, "cannot start a thread: %s", strerror(error));
	snprintf(c->job.why, sizeof(c->job.why), "%s", dmring_why());
	uv_async_send(&c->job_ended);
}

int dmring_node_set_service(struct connection *c, const char *service, bool is_offered,
			    size_t limit)
{
	if (c->job.run)
		return dmring_fail(-EBUSY, "another change of the services has not ended");

	c->offer_limit = limit;
	job_start(c, is_offered ? run_offer : run_withdraw, service);
	return 0;
}

/* ---- closing ---- */

static void on_collected(napi_env env, void *data, void *hint)
{
	put_connection(data);
}

static void on_handle_closed(uv_handle_t *handle)
{
	struct connection *c = handle->data;
	napi_async_cleanup_hook_handle cleanup = c->cleanup;

	if (--c->handles)
		return;

	napi_delete_reference(c->env, c->on_batch);
	napi_delete_reference(c->env, c->on_job_end);
	put_connection(c);
	napi_remove_async_cleanup_hook(cleanup);
}

static void leave_loop(struct connection *c)
{
	uv_close((uv_handle_t *)&c->job_ended, on_handle_closed);
	uv_close((uv_handle_t *)&c->unread, on_handle_closed);
}

/* If the job has ended already, on_job_end() goes on instead. */
static void abandon_job(struct connection *c)
{
	if (!c->job.run || !c->job.has_thread)
		return;

	/* Pairs with job_main() */
	atomic_fetch_add(&c->users, 1);
	if (atomic_exchange(&c->job.is_claimed, true)) {
		atomic_fetch_sub(&c->users, 1);
		return;
	}

	pthread_detach(c->job.thread);
	leave_loop(c);
}

void dmring_node_close(struct connection *c, int timeout_ms)
{
	if (c->is_closing)
		return;

	c->is_closing = true;
	c->linger.timeout_ms = timeout_ms;
	if (c->is_open)
		uv_close((uv_handle_t *)&c->readable, on_handle_closed);
	c->is_open = false;
	uv_idle_stop(&c->unread);

	if (!c->job.run)
		job_start(c, run_close, "");
}

/* Close it in the background, and call JavaScript no more. */
void dmring_node_abandon(struct connection *c)
{
	c->is_abandoned = true;
	dmring_node_close(c, c->linger.timeout_ms);
	abandon_job(c);
}

/* Node.js runs the loop until the hook is removed. */
static void on_environment_end(napi_async_cleanup_hook_handle cleanup, void *data)
{
	struct connection *c = data;

	/* A worker that is terminated runs no JavaScript that could report this. */
	if (!c->linger.is_reported && dmring_node_linger(c, c->linger.timeout_ms))
		fprintf(stderr, "dmring: %s\n", dmring_why());
	dmring_node_abandon(c);
}

static void report_job(struct connection *c, const struct job *job)
{
	napi_handle_scope scope;
	napi_value result;

	if (c->is_abandoned || napi_open_handle_scope(c->env, &scope) != napi_ok)
		return;

	result = dmring_js_result(c->env, job->error, job->why);
	if (result)
		dmring_node_call(c->env, c->on_job_end, result);
	napi_close_handle_scope(c->env, scope);
}

static void on_job_end(uv_async_t *job_ended)
{
	struct connection *c = job_ended->data;
	struct job job;

	if (c->job.has_thread)
		pthread_join(c->job.thread, NULL);
	free(c->job.name);
	job = c->job;
	c->job.run = NULL;

	if (job.run == run_close)
		leave_loop(c);
	else if (c->is_closing)
		job_start(c, run_close, "");
	else if (job.run == run_open && !job.error)
		job.error = start_reading(c);

	if (c->is_abandoned)
		abandon_job(c);
	report_job(c, &job);
}

/* ---- opening ---- */

static bool link_to_js(struct connection *c, napi_value on_batch, napi_value on_end,
		       napi_value *handle)
{
	if (napi_create_external(c->env, c, on_collected, NULL, handle) != napi_ok)
		return false;

	c->users++;
	if (napi_create_reference(c->env, on_batch, 1, &c->on_batch) != napi_ok)
		return false;
	return napi_create_reference(c->env, on_end, 1, &c->on_job_end) == napi_ok;
}

static int add_to_loop(struct connection *c)
{
	uv_loop_t *loop;
	int ret;

	if (napi_get_uv_event_loop(c->env, &loop) != napi_ok)
		return -EINVAL;

	ret = uv_async_init(loop, &c->job_ended, on_job_end);
	if (ret)
		return ret;

	uv_idle_init(loop, &c->unread);
	c->job_ended.data = c;
	c->unread.data = c;
	c->handles = 2;
	napi_add_async_cleanup_hook(c->env, on_environment_end, c, &c->cleanup);
	return 0;
}

/* Returns the handle, which JavaScript must close even if the job fails, or else a failure. */
napi_value dmring_node_open(napi_env env, const char *name, const struct dmring_opts *opts,
			    int linger_ms, napi_value on_batch, napi_value on_job_end)
{
	struct connection *c = calloc(1, sizeof(*c));
	napi_value handle;
	int ret;

	if (!c)
		return dmring_js_result(env, -ENOMEM, "");

	c->env = env;
	c->opts = *opts;
	c->users = 1;
	c->linger.timeout_ms = linger_ms;
	pthread_mutex_init(&c->linger.lock, NULL);
	ret = add_to_loop(c);
	if (ret) {
		free(c);
		return dmring_js_result(env, ret, "");
	}

	if (!link_to_js(c, on_batch, on_job_end, &handle)) {
		dmring_node_abandon(c);
		return dmring_js_result(env, -EINVAL, "");
	}

	job_start(c, run_open, name);
	return handle;
}
