// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl init: the verb, and the directory of its files */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/util/files.h"
#include "common/util/stdout.h"
#include "init.h"

static int join(char path[PATH_MAX], const char *dir, const char *name)
{
	if (snprintf(path, PATH_MAX, "%s/%s", strcmp(dir, "/") ? dir : "", name) >= PATH_MAX)
		return log_err("cannot use directory %s: its path is too long", dir);
	return STATUS_OK;
}

static int set_paths(const struct args *w, struct init *in)
{
	char dir[PATH_MAX];

	if (!realpath(in->dir, dir))
		return log_err("cannot use directory %s: %m", in->dir);
	if (init_check_word(w, "directory", dir))
		return STATUS_USAGE;

	if (join(in->key, dir, "dmring.key"))
		return STATUS_FAILED;
	if (join(in->conf, dir, "dmring.conf"))
		return STATUS_FAILED;
	return join(in->state, dir, "dmring.state");
}

static int fill_directory(const struct args *w, struct init *in)
{
	bool is_new = !mkdir(in->dir, 0755);
	int status;

	if (!is_new && errno != EEXIST)
		return log_err("cannot create directory %s: %m", in->dir);

	status = set_paths(w, in);
	if (!status)
		status = init_write_files(in);

	if (status && is_new)
		rmdir(in->dir);
	return status;
}

static int init_run(struct args *w)
{
	char why[ERRMSG_SIZE];
	struct init in = { .ring = { .key = in.key, .has_tls = !init_is_for_module() } };
	int status;

	if (init_parse(w, &in))
		return STATUS_USAGE;

	status = fill_directory(w, &in);
	if (status)
		return status;

	if (trusted_path_check("key file", in.key, why))
		log_info("warning: ringd will reject the key on this host: %s", why);
	init_print_steps(&in);
	return output_commit();
}

const struct verb init_verbs[] = {
	VERB(NULL, "NAME HOST...", init_run, .options = init_options,
	     .help = "Write a key and the recommended dmring.conf for the ring NAME, and print\n"
		     "the next steps. List all hosts. Each HOST is a name or an IP address, with\n"
		     "an optional :PORT (default 7700). No file is overwritten.",
	     .example = "ringctl init fleet host-a host-b host-c dir /etc group users"),
	{ }
};
