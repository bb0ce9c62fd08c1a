// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: starting the invalidations of a cache, and waiting for them
 */
#include <sys/eventfd.h>

#include "local.h"
#include "worker.h"

#define HINT	"see \"ringctl health\""

int dmring_cache_invalidate_start(struct dmring_cache *cache, const void *key, size_t len,
				  __u64 *number)
{
	int ret = check_key(cache, key, len);
	struct local *l;
	struct tag tag;

	if (ret)
		return ret;

	make_tag(&tag, key, len);
	l = lock_local(cache);
	if (!l)
		return -ENOMEM;

	/* The connection does not get its own messages. */
	dmring_slots_invalidate(&l->table, &tag);
	ret = is_closed(l) ? closed_error(l) : dmring_worker_send(l, &tag);
	*number = l->outbox.started;
	return unlock_local(l, ret);
}

static int outcome(struct local *l, __u64 number)
{
	struct outbox *o = &l->outbox;

	if (number > o->ended)
		return dmring_fail(-ETIMEDOUT,
				   "an invalidation of %s is not confirmed yet, so other processes may keep the old value; %s",
				   l->cache->title, *o->delay ? o->delay : HINT);
	if (!number || number > o->failed)
		return 0;

	o->is_unreported = false;
	return dmring_fail(o->error,
			   "an invalidation of %s has failed, so other processes may keep the old value: %s",
			   l->cache->title, o->why);
}

int dmring_cache_wait(struct dmring_cache *cache, __u64 number, int timeout_ms)
{
	__u64 deadline = deadline_in(timeout_ms);
	int ret = check_key(cache, NULL, 0);
	struct local *l;

	if (ret)
		return ret;
	l = lock_local(cache);
	if (!l)
		return -ENOMEM;
	if (number > l->outbox.started)
		return unlock_local(l, dmring_fail(-EINVAL, "no invalidation has that number"));

	number = number ?: l->outbox.started;
	while (number > l->outbox.ended && dmring_local_wait(l, &l->ended, deadline))
		;
	return unlock_local(l, outcome(l, number));
}

int dmring_cache_invalidate(struct dmring_cache *cache, const void *key, size_t len, int timeout_ms)
{
	__u64 number;
	int ret = dmring_cache_invalidate_start(cache, key, len, &number);

	return ret ?: dmring_cache_wait(cache, number, timeout_ms);
}

int dmring_cache_fd(struct dmring_cache *cache)
{
	int ret = check_key(cache, NULL, 0);
	struct local *l;

	if (ret)
		return ret;
	l = lock_local(cache);
	if (!l)
		return -ENOMEM;

	if (l->outbox.fd < 0)
		l->outbox.fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (l->outbox.fd >= 0)
		return unlock_local(l, l->outbox.fd);

	ret = -errno;
	return unlock_local(l, dmring_fail(ret, "cannot create the descriptor of %s: %s",
					   cache->title, dmring_strerror(ret)));
}
