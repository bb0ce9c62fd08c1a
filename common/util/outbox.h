/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An outbox: a bounded queue of text, and a thread that writes it
 *
 * O_NONBLOCK is no alternative. It has no effect on files, and it would also apply to the other
 * processes that share the descriptor.
 */
#ifndef COMMON_UTIL_OUTBOX_H
#define COMMON_UTIL_OUTBOX_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <sys/queue.h>
#include <sys/types.h>

STAILQ_HEAD(outbox_queue, outbox_text);

/**
 * struct outbox - has static storage; its user sets the members up to @report_loss
 * @fd: the descriptor that @write needs, or -1 if the text is useless after the process has exited
 * @limit: the size of the queue in bytes; beyond it, the oldest text is dropped
 * @write: may block; returns false if the text is lost
 * @report_loss: is called before the next @write; returns false to be called again later
 * @has_exit_handler: it is registered, and a child of fork() inherits that
 * @owner: the process that has opened the outbox, or 0
 * @lock: protects the remaining members; never held during a callback
 * @changed: announces a change of @queue, @current or @has_thread
 * @queue: the waiting text
 * @current: the text that is being written, or NULL
 * @size: bytes in @queue
 * @lost: dropped lines that have not been reported
 * @has_thread: the thread runs
 */
struct outbox {
	int fd;
	size_t limit;
	bool (*write)(int fd, const char *text, size_t len);
	bool (*report_loss)(unsigned long lines);

	bool has_exit_handler;
	atomic_int owner;
	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct outbox_queue queue;
	struct outbox_text *current;
	size_t size;
	unsigned long lost;
	bool has_thread;
};

/* An outbox is closed at first, and in a child of fork(). */
bool outbox_is_open(const struct outbox *o);

/* Makes outbox_put() queue its text. May be repeated, but is not thread-safe. */
void outbox_open(struct outbox *o);

/* Like outbox_open(), and starts the thread. Returns -errno if the outbox stays closed. */
int outbox_start(struct outbox *o);

/* Queues a copy of whole lines. A closed outbox writes them at once. Thread-safe. */
void outbox_put(struct outbox *o, const char *text, size_t len);

/*
 * Waits for at most a second until everything is written, and leaves the rest to a child process.
 * If there can be no child, it waits for 5 seconds, and the rest is lost.
 * The outbox cannot be opened again. exit() calls this; _exit() and abort() do not.
 */
void outbox_close(struct outbox *o);

/* Blocks until all of @text is written; the usual @write. It sets errno if it fails. */
bool outbox_write_all(int fd, const char *text, size_t len);

#endif /* COMMON_UTIL_OUTBOX_H */
