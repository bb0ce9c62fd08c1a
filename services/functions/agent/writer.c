// SPDX-License-Identifier: GPL-2.0-or-later
/* Asynchronous commits */
#include "common/ev/member.h"
#include "agent.h"

#define RETRY_US	500000

/* A conflict or a lost session is not an error: the next batch starts from the table's state. */
static void commit(void *txn, void *arg)
{
	__s64 ret = dmring_table_commit(txn, -1);
	struct writer *w = arg;

	if (ret <= 0 && ret != -EAGAIN && ret != -EINPROGRESS) {
		log_ring(agent_ctx.ring, "cannot write the functions' state: %s; retrying",
			 member_strerror(ret));
		g_usleep(RETRY_US);
	}
	g_atomic_int_set(&w->busy, false);
	agent_wake();
}

bool writer_is_idle(struct writer *w)
{
	return !g_atomic_int_get(&w->busy);
}

void writer_submit(struct writer *w, struct batch *b)
{
	g_autoptr(GError) error = NULL;

	if (!b->bytes) {
		dmring_table_abort(b->txn);
		return;
	}
	g_atomic_int_set(&w->busy, true);
	w->thread = w->thread ?: g_thread_pool_new(commit, w, 1, true, &error);
	if (error || !g_thread_pool_push(w->thread, b->txn, &error))
		g_error("cannot start the thread that writes the functions' state: %s",
			error->message);
}
