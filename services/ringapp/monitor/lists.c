// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The request to ringd for the lists of all hosts, with the privileges that ringapp has dropped
 *
 * The response can take seconds, and the monitor must not block. So a child of the monitor asks.
 */
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include "common/proto/json-parse.h"
#include "common/proto/ringd-client.h"
#include "options/options.h"
#include "internal.h"

/* A copy of the read end of the last child's pipe. It hangs up when that child exits. */
static struct pollfd last = { .fd = -1 };

struct json_object *lists_ask_ringd(void)
{
	g_autofree char *why = NULL;
	struct json_object *response;
	int err = ringd_survey_any(ringapp_opts.ring, SURVEY_ALL, &response, &why);

	if (!err)
		return response;

	response = json_object_new_object();
	field_set_text(response, "error", why);
	field_set_flag(response, "denied", err == -EACCES);
	return response;
}

/* The child closes the monitor's other descriptors, which would keep members attached. */
static _Noreturn void run_child(int to)
{
	if (dup2(to, STDOUT_FILENO) < 0)
		_exit(STATUS_FAILED);
	closefrom(STDERR_FILENO + 1);

	if (json_object_to_fd(STDOUT_FILENO, lists_ask_ringd(), JSON_C_TO_STRING_PLAIN))
		_exit(STATUS_FAILED);
	_exit(STATUS_OK);
}

static bool child_is_running(void)
{
	if (last.fd < 0)
		return false;
	if (poll(&last, 1, 0) <= 0)
		return true;

	close(last.fd);
	last.fd = -1;
	return false;
}

int lists_fork(void)
{
	int ends[2], result;
	pid_t pid;

	if (!ringapp_opts.http.name)
		return -EPERM;
	if (child_is_running())
		return -EBUSY;
	if (pipe2(ends, O_CLOEXEC))
		return -errno;

	last.fd = ends[0];
	pid = fork();
	if (!pid)
		run_child(ends[1]);

	result = pid < 0 ? -1 : fcntl(ends[0], F_DUPFD_CLOEXEC, 0);
	if (result < 0)
		result = -errno;
	close(ends[1]);
	return result;
}
