// SPDX-License-Identifier: GPL-2.0-or-later
/* An outbox: a bounded queue of text, and a thread that writes it */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "outbox.h"
#include "thread.h"

#define WRITER_NAME	"log-writer"
#define CLOSE_WAIT_S	1
#define CLOSE_TRIES	5	/* such waits, if no child can take over */
#define CHILD_LIFE_S	600	/* bounds the number of children that a crash loop leaves */

struct outbox_text {
	STAILQ_ENTRY(outbox_text) link;
	size_t len;
	char data[];
};

/*
 * The queue
 */

static unsigned long count_lines(const char *text, size_t len)
{
	unsigned long lines = 1;
	size_t i;

	for (i = 0; i + 1 < len; i++)
		lines += text[i] == '\n';
	return lines;
}

static struct outbox_text *take_oldest_locked(struct outbox *o)
{
	struct outbox_text *t = STAILQ_FIRST(&o->queue);

	STAILQ_REMOVE_HEAD(&o->queue, link);
	o->size -= sizeof(*t) + t->len;
	return t;
}

/* The newest text stays, because it may say why the process exits. */
static void append_locked(struct outbox *o, struct outbox_text *t)
{
	struct outbox_text *old;

	o->size += sizeof(*t) + t->len;
	while (o->size > o->limit && !STAILQ_EMPTY(&o->queue)) {
		old = take_oldest_locked(o);
		o->lost += count_lines(old->data, old->len);
		free(old);
	}

	STAILQ_INSERT_TAIL(&o->queue, t, link);
}

void outbox_put(struct outbox *o, const char *text, size_t len)
{
	struct outbox_text *t;

	if (!outbox_is_open(o)) {
		o->write(o->fd, text, len);
		return;
	}

	t = malloc(sizeof(*t) + len);
	if (t) {
		t->len = len;
		memcpy(t->data, text, len);
	}

	pthread_mutex_lock(&o->lock);
	if (t)
		append_locked(o, t);
	else
		o->lost += count_lines(text, len);
	pthread_mutex_unlock(&o->lock);
	pthread_cond_broadcast(&o->changed);
}

/*
 * Writing
 */

/* Another process may have made the descriptor non-blocking. */
bool outbox_write_all(int fd, const char *text, size_t len)
{
	size_t done = 0;
	ssize_t n;

	while (done < len) {
		n = TEMP_FAILURE_RETRY(write(fd, text + done, len - done));
		if (n > 0)
			done += n;
		else if (n < 0 && errno == EAGAIN)
			poll(&(struct pollfd){ .fd = fd, .events = POLLOUT }, 1, -1);
		else
			return false;
	}
	return true;
}

/* Releases the lock during the callbacks. */
static void write_oldest_locked(struct outbox *o)
{
	struct outbox_text *t = take_oldest_locked(o);
	unsigned long lost = o->lost;
	bool done;

	o->current = t;
	if (lost) {
		pthread_mutex_unlock(&o->lock);
		done = o->report_loss(lost);
		pthread_mutex_lock(&o->lock);
		o->lost -= done ? lost : 0;
	}

	pthread_mutex_unlock(&o->lock);
	done = o->write(o->fd, t->data, t->len);
	pthread_mutex_lock(&o->lock);

	o->lost += done ? 0 : count_lines(t->data, t->len);
	o->current = NULL;
	free(t);
}

static void write_queue_locked(struct outbox *o)
{
	while (!STAILQ_EMPTY(&o->queue))
		write_oldest_locked(o);
}

static void *run_thread(void *outbox)
{
	struct outbox *o = outbox;

	prctl(PR_SET_NAME, WRITER_NAME);
	/*
	 * A shared descriptor table slows down the main thread's system calls, and waits for an RCU
	 * grace period whenever it grows. If this call fails, that is the only harm.
	 */
	if (o->fd == STDERR_FILENO)
		close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_UNSHARE);

	pthread_mutex_lock(&o->lock);
	o->has_thread = true;
	pthread_cond_broadcast(&o->changed);

	for (;;) {
		write_queue_locked(o);
		pthread_cond_broadcast(&o->changed);
		pthread_cond_wait(&o->changed, &o->lock);
	}
	return NULL;
}

/*
 * Opening
 */

bool outbox_is_open(const struct outbox *o)
{
	return o->owner == getpid();
}

static void close_at_exit(int status, void *outbox)
{
	(void)status;
	outbox_close(outbox);
}

/* After fork(), the inherited queue may be in the middle of a change. The parent writes it. */
void outbox_open(struct outbox *o)
{
	if (outbox_is_open(o))
		return;

	if (!o->has_exit_handler && on_exit(close_at_exit, o))
		return;
	o->has_exit_handler = true;

	pthread_mutex_init(&o->lock, NULL);
	pthread_cond_init(&o->changed, NULL);
	STAILQ_INIT(&o->queue);
	o->current = NULL;
	o->size = 0;
	o->lost = 0;
	o->has_thread = false;
	o->owner = getpid();
}

int outbox_start(struct outbox *o)
{
	pthread_t thread;
	int err;

	outbox_open(o);
	if (!outbox_is_open(o))
		return -ENOMEM;

	pthread_mutex_lock(&o->lock);
	err = o->has_thread ? 0 : thread_start(&thread, run_thread, o);
	/* Until then, the thread may have copies of descriptors that the caller closes. */
	while (!err && !o->has_thread)
		pthread_cond_wait(&o->changed, &o->lock);
	if (err) {
		o->owner = 0;
		write_queue_locked(o);
	}
	pthread_mutex_unlock(&o->lock);

	return err;
}

/*
 * Closing
 */

static bool is_idle_locked(const struct outbox *o)
{
	return !o->current && STAILQ_EMPTY(&o->queue);
}

/* The child must not keep a lock or a socket that the program's next start needs. */
static void detach_child(int kept_fd)
{
	sigset_t none;
	int fd;

	for (fd = 0; fd < kept_fd; fd++)
		if (fd != STDERR_FILENO)
			close(fd);
	closefrom((kept_fd > STDERR_FILENO ? kept_fd : STDERR_FILENO) + 1);

	prctl(PR_SET_NAME, WRITER_NAME);
	signal(SIGTERM, SIG_DFL);
	signal(SIGALRM, SIG_DFL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	alarm(CHILD_LIFE_S);
}

/* The current text appears twice if the thread's write still succeeds. */
static bool hand_over_locked(struct outbox *o)
{
	/* No process outlives the first one of a container. */
	pid_t child = getpid() == 1 ? -1 : fork();

	if (child < 0)
		return false;

	if (!child) {
		detach_child(o->fd);
		if (o->current)
			o->write(o->fd, o->current->data, o->current->len);
		write_queue_locked(o);
		_exit(EXIT_SUCCESS);
	}

	while (!STAILQ_EMPTY(&o->queue))
		free(take_oldest_locked(o));
	return true;
}

static bool becomes_idle_locked(struct outbox *o)
{
	struct timespec deadline;
	int err = 0;

	clock_gettime(CLOCK_MONOTONIC, &deadline);
	deadline.tv_sec += CLOSE_WAIT_S;

	while (!err && !is_idle_locked(o))
		err = pthread_cond_clockwait(&o->changed, &o->lock, CLOCK_MONOTONIC, &deadline);
	return is_idle_locked(o);
}

/* A supervisor cannot restart the program until it has exited, so the exit must not wait long. */
void outbox_close(struct outbox *o)
{
	int tries = CLOSE_TRIES;
	bool done;

	if (!outbox_is_open(o))
		return;
	/* A start that fails writes the queue itself. */
	if (outbox_start(o))
		return;

	pthread_mutex_lock(&o->lock);
	done = becomes_idle_locked(o) || o->fd < 0;
	if (!done)
		done = hand_over_locked(o);
	while (!done && --tries)
		done = becomes_idle_locked(o);

	o->owner = 0;
	pthread_mutex_unlock(&o->lock);
}
