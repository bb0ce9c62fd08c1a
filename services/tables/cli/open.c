// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl table: opening a table, and "table hold"
 *
 * A table is lost when its last replica exits, and most commands exit at once. So only "keep" and
 * "hold" create a table.
 */
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "common/cli/args.h"
#include "common/cli/deadline.h"
#include "common/client/attach.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"
#include "verbs.h"

#define NOTICE_S	2

/* A thread that explains a long wait for table @name, unless @done is posted first */
struct notice {
	const char *name;
	sem_t done;
};

int table_timeout_ms(const struct table_cmd *c)
{
	return c->timeout < 0 ? -1 : stop_ms_left(stop_deadline(c->timeout));
}

__s64 table_begin_wait(const struct table_cmd *c)
{
	return deadline_set(stop_deadline(c->timeout));
}

static int status_of(const struct table_cmd *c, int ret)
{
	switch (-ret) {
	case EINPROGRESS:
		return TABLE_OUTCOME_UNKNOWN;
	case ERANGE:
		return TABLE_NO_HISTORY;
	case ENOLCK:
		return TABLE_LOCK_LOST;
	case EALREADY:
		return c->temporary ? TABLE_REPLACED : STATUS_FAILED;
	case EHOSTDOWN:
	case ENOLINK:
	case ENOTCONN:
	case EROFS:
	case ESRCH:
	case ESTALE:
	case ETIMEDOUT:
		return TABLE_UNAVAILABLE;
	}
	return !c->table && client_ring_is_missing(ret) ? TABLE_UNAVAILABLE : STATUS_FAILED;
}

int table_failed(const struct table_cmd *c, int ret)
{
	if (ret == -ESRCH)
		log_err("%s", dmring_why());
	else
		log_err("table %s: %s", c->name,
			*dmring_why() ? dmring_why() : dmring_strerror(ret));
	return status_of(c, ret);
}

void table_notice_no_quorum(const char *name)
{
	const struct dmring_opts opts = { .size = sizeof(opts), .flags = DMRING_SEND_ONLY };
	struct dmring *ring;

	if (client_attach_once(&ring, name, &opts))
		return;
	if (dmring_quorum_get(ring, NULL) == -ENOLINK)
		log_info("table %s: this host has no quorum; waiting", name);
	dmring_detach(ring);
}

static void *give_notice(void *notice)
{
	struct notice *n = notice;
	struct timespec at;

	clock_gettime(CLOCK_MONOTONIC, &at);
	at.tv_sec += NOTICE_S;
	if (sem_clockwait(&n->done, CLOCK_MONOTONIC, &at))
		table_notice_no_quorum(n->name);
	return NULL;
}

/*
 * A thread logs the notice. Opening with short timeouts instead would restart a large table's copy.
 */
static int open_once(struct table_cmd *c, __u32 flags, int timeout_ms)
{
	struct dmring_table_opts opts = { .size = sizeof(opts), .flags = flags };
	struct notice notice = { .name = c->name };
	pthread_t thread;
	bool started = !sem_init(&notice.done, 0, 0) &&
		       !pthread_create(&thread, NULL, give_notice, &notice);
	int ret = dmring_table_open(&c->table, c->name, &opts, timeout_ms);

	if (started) {
		sem_post(&notice.done);
		pthread_join(thread, NULL);
	}
	return ret;
}

static int open_table(struct table_cmd *c, __u32 flags)
{
	__s64 deadline = table_begin_wait(c);
	struct retry retry = retry_until(c->patient ? deadline : -1);
	int ret;

	do {
		ret = open_once(c, flags, stop_ms_left(deadline));
	} while ((client_ring_is_missing(ret) || ret == -ESRCH) &&
		 retry_pause(&retry, dmring_why()));
	return ret ? table_failed(c, ret) : STATUS_OK;
}

/* Opening makes a round trip on the ring, so a command's reads need no other, and no read lease. */
int table_open(struct table_cmd *c, __u32 flags)
{
	return open_table(c, flags | DMRING_TABLE_LOCAL_READS);
}

int table_close(struct table_cmd *c, int status)
{
	if (c->table)
		dmring_table_close(c->table);
	return status;
}

static void end_with_table(struct dmring_table *t, const struct dmring_table_event *ev, void *arg)
{
	(void)t;
	(void)arg;
	if (ev->what == DMRING_TABLE_EV_ENDED)
		kill(getpid(), SIGTERM);
}

static int hold_until_stopped(struct table_cmd *c)
{
	int ret = dmring_table_watch(c->table, NULL, 0, end_with_table, NULL);
	struct dmring_table_info info;

	if (ret < 0)
		return table_failed(c, ret);

	while (!stop_poll(-1, 0, INT_MAX))
		;

	ret = dmring_table_stat(c->table, &info, sizeof(info));
	return ret ? table_failed(c, ret) : STATUS_OK;
}

int table_hold(struct table_cmd *c)
{
	__u32 reads = c->local_reads ? DMRING_TABLE_LOCAL_READS : 0;
	int status = open_table(c, DMRING_TABLE_MEMORY | reads | DMRING_TABLE_NO_RECONNECT);

	if (status)
		return status;

	stop_catch();
	printf("holding table %s in the memory of process %d\n", c->name, getpid());
	return output_commit() ?: hold_until_stopped(c);
}
