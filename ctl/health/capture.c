// SPDX-License-Identifier: GPL-2.0-or-later
/* Reading the output of another program */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/util/alloc.h"
#include "common/util/spawn.h"
#include "health.h"

#define ERROR_SIZE	256

static char *read_all(int fd)
{
	struct stat st;
	size_t size = fstat(fd, &st) ? 0 : st.st_size;
	char *text = must_alloc(size + 1);

	if (pread(fd, text, size, 0) > 0 && text[size - 1] == '\n')
		text[size - 1] = '\0';
	return text;
}

char *capture_output(char *const *argv, bool *ok)
{
	struct spawn_opts opts = {
		.argv = argv, .output_fd = memfd_create("out", MFD_CLOEXEC),
		.death_signal = SIGKILL,
	};
	int status = 1;
	char *text;
	pid_t pid;

	/* If the parent has left SIGCHLD ignored, the kernel would discard the exit status. */
	signal(SIGCHLD, SIG_DFL);
	pid = opts.output_fd < 0 ? -1 : spawn_program(&opts);
	if (pid > 0 && waitpid(pid, &status, 0) == pid) {
		text = read_all(opts.output_fd);
	} else {
		int err = errno;

		text = must_alloc(ERROR_SIZE);
		snprintf(text, ERROR_SIZE, "cannot run %.128s: %s", argv[0], strerror(err));
	}
	if (opts.output_fd >= 0)
		close(opts.output_fd);
	*ok = !status;
	return text;
}
