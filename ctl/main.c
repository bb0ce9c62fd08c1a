// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl: entry point
 */
#include <signal.h>

#include "common/util/stdout.h"
#include "ringctl.h"

int main(int argc, char **argv)
{
	struct args w = { .argc = argc - 1, .argv = argv + 1, .where = "" };

	signal(SIGPIPE, SIG_IGN);
	return output_open() ? STATUS_FAILED : output_close(dispatch_command(objects_all, &w));
}
