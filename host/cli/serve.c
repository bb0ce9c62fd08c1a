// SPDX-License-Identifier: GPL-2.0-only
/* "dmring-host serve": only the daemon */
#include <stdint.h>

#include "cli.h"

static void notify_ready(void)
{
	sd_notify_send("READY=1");
}

static int parse_serve_options(struct args *w, struct server_options *to)
{
	static const struct arg_spec memory = ARG("--user-memory", args_set_bytes, 0);
	__u64 bytes = USER_MEMORY_DEFAULT;
	int status = STATUS_OK;

	while (!status && w->argc) {
		if (accept_word(w, memory.name))
			status = memory.take(w, &memory, &bytes);
		else if (accept_word(w, "--app-socket"))
			status = args_require(w, &to->app_socket, "--app-socket needs a path");
		else if (accept_word(w, "--trust-containers"))
			to->trusts_containers = true;
		else if (!to->socket && w->argv[0][0] != '-')
			to->socket = args_next(w);
		else
			status = args_end(w);
	}

	to->user_memory = MIN(bytes, SIZE_MAX);
	return status;
}

int serve_parse(struct args *w, struct server_options *to)
{
	*to = (struct server_options){ .ready = notify_ready };

	if (parse_serve_options(w, to))
		return STATUS_USAGE;

	to->socket = to->socket ?: getenv("DMRING_HOST");
	if (!to->socket || !*to->socket)
		return args_error(w, "name a socket, or set DMRING_HOST");
	if (to->app_socket && (!*to->app_socket || *to->app_socket == '-'))
		return args_error(w, "--app-socket needs a path");

	return STATUS_OK;
}

int command_serve(struct args *w)
{
	struct server_options options;

	return serve_parse(w, &options) ?: server_run(&options);
}
