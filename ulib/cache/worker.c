// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the thread of a cache, which does all that may block
 *
 * It connects, and it repeats invalidations until they have taken effect. So an invalidation does
 * not depend on its caller, which may time out or be cancelled.
 */
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <unistd.h>

#include "../thread.h"
#include "local.h"
#include "worker.h"

#define IDLE_MS		1000
#define STEP_MS		50	/* between checks whether it is closed, and before a repeat */
#define OWED_MAX	(1024 * 1024)	/* bytes; one invalidation of all keys replaces more */

/*
 * Without the lock
 */

/* The first attempt of a lazy connection is its only wait. It attaches later if it must. */
static int subscribe(const struct dmring_cache *cache, struct dmring **r, char *why)
{
	int ret = dmring_connect(r, cache->name, &cache->opts, 0);

	if (!ret)
		ret = dmring_subscribe(*r, cache->topic, cache->topic_len, 0);
	if (!ret)
		return 0;

	snprintf(why, WHY_SIZE, "%s", why_of(ret));
	if (*r)
		dmring_detach(*r);
	*r = NULL;
	return ret;
}

/* Keep the cause of @error, for the callers that time out. Returns false once it is closed. */
static bool note_delay(struct local *l, int error)
{
	pthread_mutex_lock(&l->lock);
	snprintf(l->outbox.delay, sizeof(l->outbox.delay), "%s", why_of(error));
	return unlock_local(l, !is_closed(l));
}

static int publish(struct local *l, const char *tag, size_t len)
{
	const struct dmring_cache *cache = l->cache;
	int ret;

	do {
		ret = dmring_publish_wait(l->r, cache->topic, cache->topic_len, tag, len, STEP_MS);
	} while (ret == -ETIMEDOUT && note_delay(l, ret));

	/* On a ring for very short messages, invalidating too much is still correct. */
	return ret == -EMSGSIZE && len ? publish(l, "", 0) : ret;
}

static int publish_all(struct local *l, const struct batch *b)
{
	int ret = 0;

	if (b->is_for_all)
		return publish(l, "", 0);

	for (size_t at = 0; !ret && at < b->len; ) {
		__u16 len;

		memcpy(&len, b->bytes + at, sizeof(len));
		ret = publish(l, b->bytes + at + sizeof(len), len);
		at += sizeof(len) + len;
	}
	return ret;
}

static int send_once(struct local *l, const struct batch *b)
{
	__u64 first = dmring_accepted(l->r) + 1;
	int ret = publish_all(l, b);

	if (ret)
		return ret;

	do {
		ret = dmring_confirm_visible(l->r, first, dmring_accepted(l->r), STEP_MS);
	} while (ret == -ETIMEDOUT && note_delay(l, ret));
	return ret;
}

/* Messages may be lost when the host is excluded. A view without a quorum takes none. */
static int send_until_visible(struct local *l, const struct batch *b)
{
	int ret = send_once(l, b);

	while ((ret == -ECONNRESET || ret == -ENOLINK) && note_delay(l, ret)) {
		usleep(STEP_MS * 1000);
		ret = send_once(l, b);
	}
	return ret;
}

/*
 * With the lock
 */

static void end_invalidations(struct local *l, __u64 last, int error, const char *why)
{
	struct outbox *o = &l->outbox;

	if (last == o->ended)
		return;

	if (error) {
		o->failed = last;
		o->error = is_closed(l) ? -ENOTCONN : error;
		o->is_unreported = !is_closed(l);
		snprintf(o->why, sizeof(o->why), "%s", is_closed(l) ? "the cache is closed" : why);
	}

	o->ended = last;
	o->delay[0] = '\0';
	pthread_cond_broadcast(&l->ended);
	if (o->fd >= 0)
		eventfd_write(o->fd, 1);
}

static void fail_all(struct local *l, int error, const char *why)
{
	l->outbox.owed.len = 0;
	l->outbox.owed.is_for_all = false;
	end_invalidations(l, l->outbox.started, error, why);
}

static void connect_to_ring(struct local *l)
{
	struct worker *w = &l->worker;
	char why[WHY_SIZE] = "";
	struct dmring *r;
	int ret;

	pthread_mutex_unlock(&l->lock);
	ret = subscribe(l->cache, &r, why);
	pthread_mutex_lock(&l->lock);

	l->r = r;
	w->must_connect = false;
	w->error = ret;
	strcpy(w->why, why);
	if (ret)
		fail_all(l, ret, why);
}

static void send_owed(struct local *l)
{
	struct batch batch = l->outbox.owed;
	__u64 last = l->outbox.started;
	int ret;

	l->outbox.owed = (struct batch){ };
	pthread_mutex_unlock(&l->lock);
	ret = send_until_visible(l, &batch);
	free(batch.bytes);
	pthread_mutex_lock(&l->lock);

	end_invalidations(l, last, ret, why_of(ret));
}

static bool has_work(const struct local *l)
{
	return l->worker.must_connect || l->outbox.started != l->outbox.ended;
}

static void *run(void *arg)
{
	struct local *l = arg;
	struct worker *w = &l->worker;

	pthread_mutex_lock(&l->lock);
	dmring_pinned_host = w->host;
	while (!is_closed(l)) {
		if (w->must_connect)
			connect_to_ring(l);
		else if (has_work(l))
			send_owed(l);
		else if (!dmring_local_wait(l, &w->wanted, deadline_in(IDLE_MS)) && !has_work(l))
			break;
	}

	w->is_running = false;
	pthread_mutex_unlock(&l->lock);
	return NULL;
}

static int wake(struct local *l)
{
	struct worker *w = &l->worker;
	int err;

	if (w->is_running) {
		pthread_cond_signal(&w->wanted);
		return 0;
	}

	w->host = w->host ?: strdup(dmring_host() ?: "");
	if (!w->host)
		return out_of_memory(l->cache);

	/* The previous thread needs the lock no more. */
	if (w->is_joinable)
		pthread_join(w->thread, NULL);

	err = start_thread(&w->thread, run, l);
	w->is_joinable = !err;
	w->is_running = !err;
	if (err)
		return dmring_fail(-ENOMEM, "cannot start the thread of %s: %s", l->cache->title,
				   dmring_strerror(err));
	return 0;
}

int dmring_worker_connect(struct local *l)
{
	int ret;

	if (l->worker.must_connect)
		return 0;

	ret = wake(l);
	if (ret)
		return ret;

	l->worker.must_connect = true;
	l->worker.tried_at = now_ns();
	return 0;
}

static bool make_room(struct batch *b, size_t len)
{
	size_t capacity = MAX(2 * b->capacity, len);
	char *bytes;

	if (len <= b->capacity)
		return true;

	bytes = len <= OWED_MAX ? realloc(b->bytes, capacity) : NULL;
	if (!bytes)
		return false;

	b->bytes = bytes;
	b->capacity = capacity;
	return true;
}

static void add(struct batch *b, const struct tag *tag)
{
	__u16 len = tag->len;

	if (b->is_for_all || !len || !make_room(b, b->len + sizeof(len) + len)) {
		b->is_for_all = true;
		return;
	}

	memcpy(b->bytes + b->len, &len, sizeof(len));
	memcpy(b->bytes + b->len + sizeof(len), tag->data, len);
	b->len += sizeof(len) + len;
}

int dmring_worker_send(struct local *l, const struct tag *tag)
{
	int ret = l->r ? wake(l) : dmring_worker_connect(l);

	if (ret)
		return ret;

	add(&l->outbox.owed, tag);
	l->outbox.started++;
	return 0;
}

void dmring_worker_stop(struct local *l)
{
	struct worker *w = &l->worker;

	if (w->is_joinable) {
		pthread_cond_signal(&w->wanted);
		pthread_mutex_unlock(&l->lock);
		pthread_join(w->thread, NULL);
		pthread_mutex_lock(&l->lock);
	}

	w->is_joinable = false;
	fail_all(l, -ENOTCONN, "");
}
