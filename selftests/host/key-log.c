// SPDX-License-Identifier: GPL-2.0-only
/*
 * A library for LD_PRELOAD. It appends the type of each key that dmring-host generates to the file
 * $KEY_LOG. The line ends when the daemon next looks for events.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#define NEXT(function)	((typeof(function) *)dlsym(RTLD_NEXT, #function))
#define KEY_US		1000	/* longer than a turn of the daemon's scheduler */

static bool is_line_open;

static void append(const char *text, bool ends_line)
{
	int fd = open(getenv("KEY_LOG"), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);

	if (fd < 0 || dprintf(fd, "%s%s", text, ends_line ? "\n" : " ") < 0)
		abort();

	close(fd);
	is_line_open = !ends_line;
}

int EVP_PKEY_keygen(EVP_PKEY_CTX *context, EVP_PKEY **key)
{
	int result = NEXT(EVP_PKEY_keygen)(context, key);

	if (result > 0)
		append(NEXT(EVP_PKEY_get0_type_name)(*key), false);

	usleep(KEY_US);
	return result;
}

int epoll_pwait(int fd, struct epoll_event *events, int count, int timeout, const sigset_t *mask)
{
	if (is_line_open)
		append("", true);
	return NEXT(epoll_pwait)(fd, events, count, timeout, mask);
}
