// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Writing and deleting state files in the background, so that the event loop never waits for a disk
 *
 * Each write has a thread of its own. All rings change their views at the same time, and their
 * writes would otherwise add up.
 */
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "common/proto/record-file.h"
#include "common/util/alloc.h"
#include "common/util/log.h"
#include "common/util/nanoseconds.h"
#include "common/util/thread.h"
#include "state.h"

/* Each marker is a file of its own: FILE_MARKER + enum marker. */
enum file { FILE_STATE, FILE_RECORD, FILE_MARKER };

/**
 * struct state_write - one write or deletion of a ring's state file, marker or record
 * @next: in the list of @dir (the event loop)
 * @previous: the write that must end first, or NULL; the thread frees it
 * @perform: writes or deletes the file, and returns the result
 * @began_at: when the thread began to write (ns), or 0
 * @ended_at: when it finished (ns), or 0
 * @err: the result; the thread owns it and @errbuf until it is joined
 *
 * The other members are invariant.
 */
struct state_write {
	struct state_write *next;
	struct state_write *previous;
	int (*perform)(struct state_write *w);
	const struct state_dir *dir;
	char ring[DMRING_NAME_SIZE];
	enum file file;
	struct persistent_state state;
	struct hosts hosts;
	u64 record;
	pthread_t thread;
	atomic_ullong began_at;
	atomic_ullong ended_at;
	int err;
	char errbuf[ERRMSG_SIZE];
};

static int store(struct state_write *w)
{
	return state_store(w->dir, w->ring, &w->state, &w->hosts, w->errbuf);
}

static int delete(struct state_write *w)
{
	state_delete(w->dir, w->ring);
	return 0;
}

static int create_marker(struct state_write *w)
{
	return state_set_marker(w->dir, w->ring, w->file - FILE_MARKER, true, w->errbuf);
}

static int delete_marker(struct state_write *w)
{
	return state_set_marker(w->dir, w->ring, w->file - FILE_MARKER, false, w->errbuf);
}

static int store_record(struct state_write *w)
{
	return record_file_store(w->dir->path, w->ring, w->record, w->errbuf);
}

static void *run(void *arg)
{
	struct state_write *w = arg;

	/* The result of the previous write no longer matters. */
	if (w->previous)
		pthread_join(w->previous->thread, NULL);
	free(w->previous);

	w->began_at = ns_now(CLOCK_MONOTONIC);
	w->err = w->perform(w);
	w->ended_at = ns_now(CLOCK_MONOTONIC);

	eventfd_write(w->dir->ended, 1);
	return NULL;
}

int state_begin_store(struct state_dir *dir, const char *ring, const struct persistent_state *ps,
		      const struct hosts *h, char *errbuf)
{
	struct state_write *w = calloc(1, sizeof(*w));
	int err;

	if (!w)
		return errmsg_set(errbuf, -ENOMEM, "cannot write %s/%s.state: out of memory",
				  dir->path, ring);

	w->perform = store;
	w->dir = dir;
	snprintf(w->ring, sizeof(w->ring), "%s", ring);
	w->state = *ps;
	if (h)
		w->hosts = *h;

	err = thread_start(&w->thread, run, w);
	if (err) {
		free(w);
		return errmsg_set(errbuf, -ENOMEM, "cannot start a thread to write %s/%s.state: %s",
				  dir->path, ring, strerror(-err));
	}

	w->next = dir->writes;
	dir->writes = w;
	return -EINPROGRESS;
}

static struct state_write **find(struct state_dir *dir, const char *ring, enum file file)
{
	struct state_write **at = &dir->writes;

	while (*at && ((*at)->file != file || strcmp((*at)->ring, ring)))
		at = &(*at)->next;
	return at;
}

u64 state_write_time(struct state_dir *dir, const char *ring)
{
	const struct state_write *w = *find(dir, ring, FILE_STATE);

	if (!w || !w->began_at)
		return 0;

	return (w->ended_at ?: (u64)ns_now(CLOCK_MONOTONIC)) - w->began_at;
}

static int join(struct state_write **at, char *errbuf)
{
	struct state_write *w = *at;
	int err;

	pthread_join(w->thread, NULL);
	err = w->err;
	strcpy(errbuf, w->errbuf);

	*at = w->next;
	free(w);
	return err;
}

static int take_result(struct state_write **at, char *errbuf)
{
	if (!*at)
		return 0;

	return (*at)->ended_at ? join(at, errbuf) : -EINPROGRESS;
}

int state_end_store(struct state_dir *dir, const char *ring, char *errbuf)
{
	return take_result(find(dir, ring, FILE_STATE), errbuf);
}

int state_end_mark(struct state_dir *dir, const char *ring, enum marker marker, char *errbuf)
{
	return take_result(find(dir, ring, FILE_MARKER + marker), errbuf);
}

/* Start @perform after the file's current write, whose place it takes. */
static void follow(struct state_dir *dir, const char *ring, enum file file,
		   int (*perform)(struct state_write *w), u64 record)
{
	struct state_write **at = find(dir, ring, file), *w = must_alloc(sizeof(*w));

	w->perform = perform;
	w->dir = dir;
	snprintf(w->ring, sizeof(w->ring), "%s", ring);
	w->file = file;
	w->record = record;
	w->previous = *at;
	w->next = *at ? (*at)->next : NULL;
	*at = w;

	if (!thread_start(&w->thread, run, w))
		return;

	/* Without a thread, waiting is better than keeping a file that is wrong. */
	run(w);
	if (w->err)
		log_err("%s", w->errbuf);
	*at = w->next;
	free(w);
}

void state_forget(struct state_dir *dir, const char *ring)
{
	follow(dir, ring, FILE_STATE, delete, 0);
}

void state_mark(struct state_dir *dir, const char *ring, enum marker marker, bool exists)
{
	follow(dir, ring, FILE_MARKER + marker, exists ? create_marker : delete_marker, 0);
}

void state_save_record(struct state_dir *dir, const char *ring, u64 record)
{
	follow(dir, ring, FILE_RECORD, store_record, record);
}

int state_end_record(struct state_dir *dir, const char *ring, char *errbuf)
{
	return take_result(find(dir, ring, FILE_RECORD), errbuf);
}

void state_await_writes(struct state_dir *dir)
{
	char errbuf[ERRMSG_SIZE];

	while (dir->writes)
		if (join(&dir->writes, errbuf))
			log_err("%s", errbuf);
}
