// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Reading the files of one ring in the background
 *
 * A ring can start at any time, and the other rings must keep reporting while its disk hangs.
 */
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "common/proto/functions.h"
#include "common/util/alloc.h"
#include "common/util/thread.h"
#include "registry.h"

enum stage { READING, ENDED, ABANDONED };

/**
 * struct reader - one reading. It borrows nothing, because it can outlive its ring.
 * @files: the result; the thread owns it until @stage is ENDED
 * @stage: enum stage. Whoever changes it last frees the reader.
 * @dir: a copy of the state directory's handle (invariant)
 * @ring: the ring's name (invariant)
 * @has_functions: the ring can have reserved names of functions (invariant)
 */
struct reader {
	struct ring_files files;
	atomic_int stage;
	struct state_dir dir;
	char ring[DMRING_NAME_SIZE];
	bool has_functions;
};

static void free_reader(struct reader *r)
{
	config_keys_free(r->files.key);
	reservations_free(&r->files.names.reserved);
	free(r);
}

static void read_files(struct reader *r)
{
	struct ring_files *f = &r->files;

	if (f->key)
		config_key_read(f->key);
	if (!f->is_for_start)
		return;

	f->state_err = state_load(&r->dir, r->ring, &f->state, &f->hosts, f->state_why);
	f->markers = state_read_markers(&r->dir, r->ring);
	if (r->has_functions)
		f->names.err = reserved_file_load(r->dir.path, r->ring, &f->names.reserved);
}

static void *run(void *arg)
{
	struct reader *r = arg;
	int wake_fd = r->dir.ended;

	read_files(r);

	if (atomic_exchange(&r->stage, ENDED) == ABANDONED)
		free_reader(r);
	else
		eventfd_write(wake_fd, 1);
	return NULL;
}

int ring_files_begin(struct ring_files **to, const struct state_dir *dir,
		     const struct conf_ring *conf, bool is_for_start, bool with_key, char *errbuf)
{
	struct reader *r = must_alloc(sizeof(*r));
	pthread_t thread;
	int err;

	r->files.is_for_start = is_for_start;
	r->files.key = with_key ? config_key_new(conf->key) : NULL;
	r->dir = *dir;
	snprintf(r->ring, sizeof(r->ring), "%s", conf->name);
	r->has_functions = conf->functions;

	err = thread_start(&thread, run, r);
	if (err) {
		free_reader(r);
		return errmsg_set(errbuf, err, "cannot start a thread to read the ring's files: %s",
				  strerror(-err));
	}

	pthread_detach(thread);
	*to = &r->files;
	return -EINPROGRESS;
}

bool ring_files_are_read(const struct ring_files *f)
{
	return ((const struct reader *)f)->stage == ENDED;
}

void ring_files_drop(struct ring_files **f)
{
	struct reader *r = (struct reader *)*f;

	if (r && atomic_exchange(&r->stage, ABANDONED) == ENDED)
		free_reader(r);
	*f = NULL;
}
