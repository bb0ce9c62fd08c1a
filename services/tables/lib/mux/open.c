// SPDX-License-Identifier: LGPL-2.1-or-later
/* The life of a table multiplexer: its main thread, its descriptor, and closing */
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "mux.h"

/* A holder that is cut off has 0.5 s to stop; see DMRING_FENCE_MS. */
#define CHECK_MS	40
#define OUTAGE_CHECKS	25	/* an outage is logged after so many checks in a row */
#define WAIT_TEXT	"operations wait for the table: "

/* ---- closing ---- */

static void close_locked(struct dmring_table_mux *mux, int error)
{
	if (mux->close_error)
		return;

	mux->close_error = error;
	store_relaxed(&mux->stops_opening, true);

	mux->may_release = !dmt_mux_lose_locks_locked(mux);
	dmt_jobs_close_locked(mux);
	pthread_cond_signal(&mux->changed);
}

void dmring_table_mux_close(struct dmring_table_mux *mux)
{
	pthread_mutex_lock(&mux->lock);
	close_locked(mux, -ENOTCONN);
	pthread_mutex_unlock(&mux->lock);
}

void dmring_table_mux_cancel(struct dmring_table_mux *mux, __u64 id)
{
	pthread_mutex_lock(&mux->lock);
	if (id && id == mux->open_id)
		close_locked(mux, -ECANCELED);
	else
		dmt_jobs_cancel_locked(mux, id);
	pthread_mutex_unlock(&mux->lock);
}

void dmring_table_mux_free(struct dmring_table_mux *mux)
{
	pthread_mutex_lock(&mux->lock);
	if (mux->fd >= 0)
		close(mux->fd);
	mux->fd = -1;
	dmt_buf_free(&mux->records);
	dmt_buf_free(&mux->handed);

	close_locked(mux, -ENOTCONN);
	mux->may_release = true;
	pthread_cond_signal(&mux->changed);
	pthread_mutex_unlock(&mux->lock);

	dmt_mux_put(mux);
}

/* ---- the main thread ---- */

static void on_log(const char *text, void *arg)
{
	struct dmring_table_mux *mux = arg;

	pthread_mutex_lock(&mux->lock);
	dmt_mux_post_locked(mux, DMRING_TABLE_MUX_LOG, 0, -EIO, text);
	pthread_mutex_unlock(&mux->lock);
}

/* Only an open with a timeout can be interrupted while dmring-host is stopped. */
static int open_table(struct dmring_table_mux *mux, struct dmring_table **t)
{
	struct dmring_table_opts opts = {
		.size = sizeof(opts), .flags = mux->flags | DMRING_TABLE_MERGE, .scope = mux->scope,
		.log = on_log, .log_arg = mux,
	};
	int ret;

	if (mux->scope == DMRING_PROCESS)
		opts.flags |= DMRING_TABLE_CREATE;

	dmt_interrupt = &mux->stops_opening;
	ret = dmring_table_open(t, mux->name, &opts, INT_MAX);
	dmt_interrupt = NULL;
	return ret;
}

static void answer_open_locked(struct dmring_table_mux *mux, int ret)
{
	const char *why = ret ? dmring_why() : "";

	if (mux->close_error == -ENOTCONN)
		why = DMT_CLOSED_TEXT;
	else if (ret && !*why)
		why = dmring_strerror(ret);

	ret = mux->close_error ?: ret;
	dmt_mux_post_locked(mux, DMRING_TABLE_MUX_RESULT, mux->open_id, ret, why);
	mux->open_id = 0;
	if (ret)
		close_locked(mux, -ENOTCONN);
}

/* Operations have no timeout, so they would otherwise hang without a word. */
static void log_outage_locked(struct dmring_table_mux *mux, unsigned int *checks)
{
	char why[DMT_WHY_SIZE], text[sizeof(WAIT_TEXT) + DMT_WHY_SIZE];

	dmt_mux_find_obstacle(mux->table, why);
	*checks = *why ? *checks + 1 : 0;
	if (*checks != OUTAGE_CHECKS)
		return;

	snprintf(text, sizeof(text), WAIT_TEXT "%s", why);
	dmt_mux_post_locked(mux, DMRING_TABLE_MUX_LOG, 0, 0, text);
}

static bool has_jobs_locked(struct dmring_table_mux *mux)
{
	for (const struct dmt_lane *lane = mux->lanes; lane < mux->lanes + DMT_LANES; lane++) {
		if (lane->queued)
			return true;
	}
	return !cds_list_empty(&mux->running);
}

/* Returns false once closing has begun. */
static bool sleep_locked(struct dmring_table_mux *mux, bool is_idle)
{
	__u64 next;

	mux->is_idle = is_idle;
	if (is_idle && !mux->close_error)
		pthread_cond_wait(&mux->changed, &mux->lock);
	mux->is_idle = false;

	next = deadline_in(CHECK_MS);
	while (!mux->close_error && left_ms(next))
		dmt_cond_wait_ms(&mux->changed, &mux->lock, left_ms(next));
	return !mux->close_error;
}

static void supervise_locked(struct dmring_table_mux *mux)
{
	unsigned int outage_checks = 0;
	bool is_idle = true;

	while (sleep_locked(mux, is_idle)) {
		bool has_locks = dmt_mux_check_locks_locked(mux);
		bool has_jobs = has_jobs_locked(mux);

		if (mux->is_short_of_threads)
			dmt_jobs_staff_locked(mux);
		if (has_jobs)
			log_outage_locked(mux, &outage_checks);
		else
			outage_checks = 0;

		is_idle = !has_locks && !has_jobs;
	}
}

static void *run(void *arg)
{
	struct dmring_table_mux *mux = arg;
	struct dmring_table *t;
	int ret = open_table(mux, &t);

	pthread_mutex_lock(&mux->lock);
	mux->table = t;
	answer_open_locked(mux, ret);
	supervise_locked(mux);

	while (!mux->may_release || !cds_list_empty(&mux->running))
		pthread_cond_wait(&mux->changed, &mux->lock);
	dmt_mux_end_turns_locked(mux);
	mux->table = NULL;
	pthread_mutex_unlock(&mux->lock);

	/* Only a keeper's handle can report a loss here. */
	if (t)
		dmring_table_close(t);

	pthread_mutex_lock(&mux->lock);
	dmt_mux_free_watches_locked(mux);
	dmt_mux_post_locked(mux, DMRING_TABLE_MUX_END, 0, 0, "");
	pthread_mutex_unlock(&mux->lock);

	dmt_mux_put(mux);
	return NULL;
}

/* ---- opening and reading ---- */

static struct dmring_table_mux *create(void)
{
	struct dmring_table_mux *mux = calloc(1, sizeof(*mux));

	if (!mux)
		return NULL;

	mux->users = 1;
	mux->fd = -1;
	pthread_mutex_init(&mux->lock, NULL);
	dmt_cond_init(&mux->changed);
	CDS_INIT_LIST_HEAD(&mux->running);
	CDS_INIT_LIST_HEAD(&mux->holds);

	for (struct dmt_lane *lane = mux->lanes; lane < mux->lanes + DMT_LANES; lane++) {
		lane->mux = mux;
		CDS_INIT_LIST_HEAD(&lane->queue);
		dmt_cond_init(&lane->has_work);
	}
	return mux;
}

static int start(struct dmring_table_mux *mux, const char *name)
{
	mux->name = strdup(name ?: "");
	mux->daemon = strdup(mux->scope == DMRING_PROCESS ? "" : dmring_host() ?: "");
	if (!mux->name || !mux->daemon)
		return dmt_mux_no_memory();

	mux->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (mux->fd < 0)
		return dmring_fail(-errno, "cannot open the table: %s", dmring_strerror(errno));

	return dmt_mux_start_thread(mux, run, mux);
}

int dmring_table_mux_open(struct dmring_table_mux **mux, __u64 id, const char *name,
			  unsigned int flags, unsigned int scope)
{
	struct dmring_table_mux *new = create();
	int ret;

	*mux = NULL;
	if (!new)
		return dmt_mux_no_memory();

	new->open_id = id;
	new->flags = flags;
	new->scope = scope;
	ret = start(new, name);
	if (ret) {
		dmring_table_mux_free(new);
		return ret;
	}

	*mux = new;
	return DMRING_TABLE_MUX_PENDING;
}

struct dmring_table *dmring_table_mux_table(struct dmring_table_mux *mux)
{
	struct dmring_table *t;

	pthread_mutex_lock(&mux->lock);
	t = mux->table;
	pthread_mutex_unlock(&mux->lock);
	return t;
}

int dmring_table_mux_fd(struct dmring_table_mux *mux)
{
	return mux->fd;
}

/* Returns true if the binding must show, with another call, that it has handled the LOSTs. */
static bool advance_closing_locked(struct dmring_table_mux *mux)
{
	if (!mux->close_error || mux->may_release)
		return false;

	mux->may_release = mux->has_shown_losses;
	mux->has_shown_losses = true;
	pthread_cond_signal(&mux->changed);
	return !mux->may_release;
}

int dmring_table_mux_read(struct dmring_table_mux *mux, struct dmring_table_batch *batch)
{
	struct dmt_buf spare;
	eventfd_t count;
	int ret;

	*batch = (struct dmring_table_batch){};

	pthread_mutex_lock(&mux->lock);
	if (mux->records.failed) {
		pthread_mutex_unlock(&mux->lock);
		return dmt_mux_no_memory();
	}

	if (mux->records.len)
		eventfd_read(mux->fd, &count);
	spare = mux->handed;
	spare.len = 0;
	mux->handed = mux->records;
	mux->records = spare;

	*batch = (struct dmring_table_batch){ mux->handed.data, mux->handed.len };
	ret = advance_closing_locked(mux);
	pthread_mutex_unlock(&mux->lock);
	return ret;
}
