// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: what each process has of a cache, and its notices
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "local.h"

static void init_cond(pthread_cond_t *cond)
{
	pthread_condattr_t attr;

	pthread_condattr_init(&attr);
	pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	pthread_cond_init(cond, &attr);
	pthread_condattr_destroy(&attr);
}

struct local *dmring_local_new(struct dmring_cache *cache)
{
	__u64 generation = dmring_fork_generation();
	struct local *l = generation ? calloc(1, sizeof(*l)) : NULL;

	if (!l) {
		out_of_memory(cache);
		return NULL;
	}

	l->cache = cache;
	l->generation = generation;
	l->outbox.fd = -1;
	dmring_slots_init(&l->table);
	pthread_mutex_init(&l->lock, NULL);
	init_cond(&l->worker.wanted);
	init_cond(&l->ended);
	return l;
}

void dmring_local_free(struct local *l)
{
	if (l->outbox.fd >= 0)
		close(l->outbox.fd);

	dmring_slots_free(&l->table);
	free(l->outbox.owed.bytes);
	free(l->worker.host);
	pthread_cond_destroy(&l->ended);
	pthread_cond_destroy(&l->worker.wanted);
	pthread_mutex_destroy(&l->lock);
	free(l);
}

/*
 * Another thread of the parent may have been changing @inherited, so that is never freed. Its pages
 * stay shared with the parent, and its connection takes no member.
 */
struct local *dmring_local_renew(struct dmring_cache *cache, struct local *inherited)
{
	struct local *l = dmring_local_new(cache), *current = inherited;

	if (!l || compare_and_swap(&cache->local, &current, l))
		return l;

	dmring_local_free(l);
	return current;
}

bool dmring_local_wait(struct local *l, pthread_cond_t *cond, __u64 deadline)
{
	const struct timespec at = { deadline / 1000000000, deadline % 1000000000 };

	if (!deadline)
		return !pthread_cond_wait(cond, &l->lock);
	return deadline > now_ns() && !pthread_cond_timedwait(cond, &l->lock, &at);
}

static void remove_notice(struct local *l)
{
	l->notice_count--;
	memmove(l->notices, l->notices + 1, l->notice_count * sizeof(*l->notices));
}

void dmring_local_notify(struct local *l, const char *fmt, ...)
{
	va_list args;
	char *text;
	int len;

	if (l->notice_count == NOTICES_MAX)
		remove_notice(l);

	text = l->notices[l->notice_count++];
	len = snprintf(text, DMRING_CACHE_NOTICE_SIZE, "%s ", l->cache->title);
	va_start(args, fmt);
	vsnprintf(text + len, DMRING_CACHE_NOTICE_SIZE - len, fmt, args);
	va_end(args);
}

int dmring_cache_notice(struct dmring_cache *cache, char *text)
{
	struct local *l = lock_local(cache);

	if (!l)
		return 0;

	if (l->outbox.is_unreported)
		dmring_local_notify(l,
				    "has failed to send invalidations, so other processes may keep old values: %s",
				    l->outbox.why);
	l->outbox.is_unreported = false;
	if (!l->notice_count)
		return unlock_local(l, 0);

	strcpy(text, l->notices[0]);
	remove_notice(l);
	return unlock_local(l, 1);
}
