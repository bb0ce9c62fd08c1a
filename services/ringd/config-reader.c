// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Reading the configuration file and its key files in the background
 *
 * Their disks can hang, and so can the servers for the names of users, groups and hosts.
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
 * @state_dir: see conf_read_trusted() (invariant)
 * @wake_fd: an eventfd that announces @has_ended (invariant)
 * @thread: owns @status and @config until it is joined
 * @has_ended: joining @thread does not block
 * @status: that of config_read()
 * @config: the result
 */
struct config_reader {
	const char *path;
	const char *state_dir;
	int wake_fd;
	pthread_t thread;
	atomic_bool has_ended;
	int status;
	struct config config;
};

int config_read(const char *path, const char *state_dir, struct config *config)
{
	int status = conf_read_trusted(path, state_dir, &config->file);

	if (status)
		return status;

	config->keys = config_keys_read(&config->file);
	config->records = table_records_read(&config->file, state_dir);
	return provision_origin(path, config->origin);
}

void config_free(struct config *config)
{
	conf_free(&config->file);
	config_keys_free(config->keys);
	config->keys = NULL;
	table_records_free(config->records);
	config->records = NULL;
}

static void *run(void *arg)
{
	struct config_reader *r = arg;

	r->status = config_read(r->path, r->state_dir, &r->config);
	/* Only the first lookup of a name waits for its answer. */
	if (!r->status)
		conf_resolve(&r->config.file);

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

int config_reader_finish(struct config_reader *r, struct config *config)
{
	int status;

	pthread_join(r->thread, NULL);
	status = r->status;
	*config = r->config;

	free(r);
	return status;
}
