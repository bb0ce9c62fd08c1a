// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Reading the configuration file in the background
 *
 * The file's disk can hang, and so can the servers for the names of its users, groups and hosts.
 * The other hosts would exclude a ringd whose event loop waited for them.
 */
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "common/util/alloc.h"
#include "common/util/log.h"
#include "common/util/thread.h"
#include "registry.h"

/**
 * struct config_reader - one reading of the file. ringd may exit during it.
 * @path: the file (invariant)
 * @state_dir: see config_file_read() (invariant)
 * @wake_fd: an eventfd that announces @has_ended (invariant)
 * @thread: owns @status and @file until it is joined
 * @has_ended: joining @thread does not block
 * @status: that of config_file_read()
 * @file: the result
 */
struct config_reader {
	const char *path;
	const char *state_dir;
	int wake_fd;
	pthread_t thread;
	atomic_bool has_ended;
	int status;
	struct conf file;
};

static void *run(void *arg)
{
	struct config_reader *r = arg;

	r->status = config_file_read(r->path, r->state_dir, &r->file);
	/* Only the first lookup of a name waits for its answer. */
	if (!r->status)
		conf_resolve(&r->file);

	r->has_ended = true;
	eventfd_write(r->wake_fd, 1);
	return NULL;
}

struct config_reader *config_reader_start(const char *path, const char *state_dir, int wake_fd)
{
	struct config_reader *r = must_alloc(sizeof(*r));
	int err;

	r->path = path;
	r->state_dir = state_dir;
	r->wake_fd = wake_fd;

	err = thread_start(&r->thread, run, r);
	if (!err)
		return r;

	log_err("cannot start a thread to read %s: %s", path, strerror(-err));
	free(r);
	return NULL;
}

bool config_reader_has_ended(const struct config_reader *r)
{
	return r->has_ended;
}

int config_reader_finish(struct config_reader *r, struct conf *f)
{
	int status;

	pthread_join(r->thread, NULL);
	status = r->status;
	*f = r->file;

	free(r);
	return status;
}
