// SPDX-License-Identifier: LGPL-2.1-or-later
/* Releasing an object once no reader can still use it */
#include <stdlib.h>

#include "rcu.h"

char dmt_readers;

struct retired {
	struct rcu_head rcu;
	void (*fn)(void *arg);
	void *arg;
};

static void release(struct rcu_head *head)
{
	struct retired *old = caa_container_of(head, struct retired, rcu);

	tsan_acquire(&dmt_readers);
	old->fn(old->arg);
	free(old);
}

/*
 * Selects the call_rcu() helper thread that all tables of this process share. liburcu's default
 * helper may have been started before a fork(), and then does not exist in this process.
 * Returns false if memory runs out.
 */
static bool use_own_helper(void)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	static struct call_rcu_data **helper;
	bool found;

	pthread_mutex_lock(&lock);
	if (!helper)
		helper = dmt_map_wipe_on_fork(sizeof(*helper));
	found = helper;
	if (found && !*helper)
		*helper = urcu_bp_create_call_rcu_data(0, -1);
	if (found)
		urcu_bp_set_thread_call_rcu_data(*helper);
	pthread_mutex_unlock(&lock);
	return found;
}

void dmt_retire(void (*fn)(void *arg), void *arg)
{
	struct retired *old = use_own_helper() ? malloc(sizeof(*old)) : NULL;

	if (!old) {
		urcu_bp_synchronize_rcu();
		fn(arg);
		return;
	}

	old->fn = fn;
	old->arg = arg;
	tsan_release(&dmt_readers);
	urcu_bp_call_rcu(&old->rcu, release);
}
