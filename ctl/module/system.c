// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl module reload": other programs, and the files of /proc and /sys */
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include "common/util/spawn.h"
#include "reload.h"

int system_run(char *const *argv, bool new_session)
{
	const struct spawn_opts opts = {
		.argv = argv, .new_session = new_session, .reset_signals = true,
	};
	pid_t pid = spawn_program(&opts);
	int status;

	if (pid < 0 || waitpid(pid, &status, 0) < 0)
		return log_err("cannot run %s: %m", argv[0]);
	if (status)
		return log_err("\"%s %s %s\" has failed", argv[0], argv[1], argv[2]);
	return STATUS_OK;
}

char *system_read(const char *path, char to[VALUE_SIZE])
{
	FILE *file = fopen(path, "re");

	if (!file || !fgets(to, VALUE_SIZE, file))
		*to = '\0';
	if (file)
		fclose(file);

	to[strcspn(to, "\n")] = '\0';
	return to;
}
