// SPDX-License-Identifier: GPL-2.0-or-later
/* Jobs that would block the event loop, and the texts that they produce */
#include <errno.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/util/thread.h"
#include "internal.h"

struct survey_text *survey_text_new(char *data, size_t len)
{
	struct survey_text *text = data ? malloc(sizeof(*text)) : NULL;

	if (text)
		*text = (struct survey_text){ .refs = 1, .len = len, .data = data };
	else
		free(data);
	return text;
}

struct survey_text *survey_text_get(struct survey_text *text)
{
	text->refs++;
	return text;
}

void survey_text_put(struct survey_text *text)
{
	if (!text || --text->refs)
		return;
	free(text->data);
	free(text);
}

static void *run_job(void *arg)
{
	struct worker *w = arg;

	/* Only the event loop needs ringd's high priority. On Linux, each thread has its own. */
	if (getpriority(PRIO_PROCESS, 0) < 0)
		setpriority(PRIO_PROCESS, 0, 0);

	w->result = w->work(w->arg);
	eventfd_write(w->fd, 1);
	return NULL;
}

static void end_job(struct worker *w)
{
	void *arg = w->arg;

	w->arg = NULL;
	w->done(arg, w->result);
	survey_text_put(w->result);
}

/* The thread may be preempted after its signal, so the event loop does not join it. */
static void job_ended(void *arg)
{
	struct worker *w = arg;
	eventfd_t count;

	if (!eventfd_read(w->fd, &count))
		end_job(w);
}

int worker_open(struct worker *w, int loop)
{
	w->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	w->watch = (struct watch){ .ready = job_ended, .arg = w };
	return w->fd < 0 ? -errno : loop_watch(loop, w->fd, &w->watch);
}

void worker_start(struct worker *w, struct survey_text *(*work)(void *arg),
		  void (*done)(void *arg, struct survey_text *result), void *arg)
{
	pthread_t thread;

	w->work = work;
	w->done = done;
	w->arg = arg;
	w->result = NULL;

	if (thread_start(&thread, run_job, w))
		end_job(w);
	else
		pthread_detach(thread);
}
