/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The table helpers of the Python package; part of dmring._lib
 *
 * The callbacks only copy entries into a buffer. One in Python would make the table's thread wait
 * for the GIL, and would lose a KeyboardInterrupt.
 */
#ifndef DMRING_PYTHON_QUEUE_H
#define DMRING_PYTHON_QUEUE_H

#include <errno.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include <dmring_table_mux.h>
#include <urcu/urcu-bp.h>

/* Followed by the key and the value; see RECORD in transaction.py */
struct record {
	__u64 version;
	__u64 owner;
	__u32 key_len;
	__u32 len;
	__u32 deleted;
	__u32 more;
};

/**
 * struct batch - records; its owner frees @data
 * @stopped: the watch has dropped all events after these
 * @stale: after these, the handle has become stale for a cause that the reader must learn
 * @merged: some of these are the last change of their key during an interruption
 * @reached: if not 0, it has dropped none up to this version
 */
struct batch {
	char *data;
	size_t len;
	size_t size;
	bool stopped;
	bool stale;
	bool merged;
	__u64 reached;
};

/**
 * struct queue - the unread events of a watch
 * @table: invariant, like @limit and @fd
 * @limit: no transaction is begun once @batch has this many bytes
 * @fd: an eventfd, readable while @batch has news
 * @watch: its ID, or 0; belongs to the reader
 * @lock: protects @batch and @inside
 * @inside: the last event was not the last of its transaction
 */
struct queue {
	struct dmring_table *table;
	size_t limit;
	int fd;
	int watch;
	pthread_mutex_t lock;
	struct batch batch;
	bool inside;
};

/*
 * Without liburcu's hooks, a child could wait forever for a reader that was not forked. They are
 * registered before those of libdmring, so that fork() takes the locks of the connections first.
 * Each interpreter of the process calls this, and a second set of hooks would deadlock.
 */
static int add_fork_hooks(void)
{
	static bool is_done;

	if (__atomic_exchange_n(&is_done, true, __ATOMIC_RELAXED))
		return 0;
	return pthread_atfork(urcu_bp_before_fork, urcu_bp_after_fork_parent,
			      urcu_bp_after_fork_child);
}

/* For dmring_table_opts.log, where the table's thread cannot get the GIL */
static void log_to_stderr(const char *text, void *arg)
{
	dprintf(STDERR_FILENO, "dmring: %s\n", text);
}

static int batch_add(struct batch *b, const struct dmring_entry *e, uint64_t version, bool more)
{
	struct record head = { version, e->owner, e->key_len, e->len, !e->value, more };
	size_t len = b->len + sizeof(head) + e->key_len + e->len;
	char *data = len > b->size ? realloc(b->data, len + len / 2) : b->data;

	if (!data)
		return -ENOMEM;
	b->data = data;
	b->size = len > b->size ? len + len / 2 : b->size;
	data = mempcpy(data + b->len, &head, sizeof(head));
	data = mempcpy(data, e->key, e->key_len);
	if (e->value)
		memcpy(data, e->value, e->len);
	b->len = len;
	return 0;
}

static int batch_collect(const struct dmring_entry *e, void *batch)
{
	return batch_add(batch, e, e->version, false);
}

static int batch_list(struct batch *b, struct dmring_txn *txn, const void *prefix, size_t len)
{
	return dmring_txn_each(txn, prefix, len, batch_collect, b);
}

/* NULL and errno on failure */
static struct queue *queue_new(struct dmring_table *table, size_t limit)
{
	struct queue *q = malloc(sizeof(*q));

	if (!q)
		return NULL;
	*q = (struct queue){ .table = table, .limit = limit, .lock = PTHREAD_MUTEX_INITIALIZER };
	q->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (q->fd >= 0)
		return q;
	free(q);
	return NULL;
}

static void queue_wake(struct queue *q)
{
	eventfd_write(q->fd, 1);
}

static void queue_add_locked(struct queue *q, const struct dmring_table_event *ev)
{
	struct batch *b = &q->batch;

	if (!b->len)
		queue_wake(q);
	if (ev->what == DMRING_TABLE_EV_STALE) {
		b->stale = !ev->more;
	} else if (ev->what == DMRING_TABLE_EV_MERGED) {
		b->stale = false;
		b->merged = true;
	} else if (ev->what != DMRING_TABLE_EV_PUT && ev->what != DMRING_TABLE_EV_DEL) {
		b->stopped = true;
	} else if ((!q->inside && b->len >= q->limit) ||
		   batch_add(b, &ev->entry, ev->version, ev->more)) {
		b->stopped = true;
		b->reached = ev->version - 1;
	}
	q->inside = ev->more;
}

static void queue_event(struct dmring_table *t, const struct dmring_table_event *ev, void *queue)
{
	struct queue *q = queue;

	pthread_mutex_lock(&q->lock);
	if (!q->batch.stopped)
		queue_add_locked(q, ev);
	pthread_mutex_unlock(&q->lock);
}

/* Move the records to @to. A queue that has stopped stays so until queue_start() succeeds. */
static void queue_take(struct queue *q, struct batch *to)
{
	eventfd_t count;

	pthread_mutex_lock(&q->lock);
	eventfd_read(q->fd, &count);
	*to = q->batch;
	q->batch = (struct batch){ .stopped = to->stopped, .stale = to->stale };
	pthread_mutex_unlock(&q->lock);
}

static void queue_unwatch(struct queue *q)
{
	if (q->watch)
		dmring_table_unwatch(q->table, q->watch);
	q->watch = 0;
}

/* Start or resume an empty queue. Returns 0, or an error of dmring_table_watch_from(). */
static int queue_start(struct queue *q, const void *prefix, size_t len, uint64_t version)
{
	int ret;

	queue_unwatch(q);
	q->batch.stopped = false;
	q->batch.stale = false;
	q->inside = false;
	ret = dmring_table_watch_from(q->table, prefix, len, version, queue_event, q);
	if (ret < 0) {
		q->batch.stopped = true;
		return ret;
	}
	q->watch = ret;
	return 0;
}

static void queue_free(struct queue *q)
{
	queue_unwatch(q);
	close(q->fd);
	free(q->batch.data);
	free(q);
}

#endif /* DMRING_PYTHON_QUEUE_H */
