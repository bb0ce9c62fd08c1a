// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl status: the status that members publish with dmring_status_set()
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <json-c/json.h>
#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/cli/args.h"
#include "common/netlink/genl.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"

#define WATCH_MS	250
#define CLEAR_SCREEN	"\033[H\033[J"

/* On a terminal, each table replaces the previous one. Otherwise tables are appended. */
static int draw(const struct out *out, bool terminal, bool first)
{
	if (terminal)
		fputs(CLEAR_SCREEN, stdout);
	else if (!cli_flags.json && !first)
		putchar('\n');
	return out_print(out);
}

/* Runs until a signal arrives, the reader of stdout exits or the query fails. */
static int watch(struct nlmsghdr *request, struct out *out)
{
	bool terminal = !cli_flags.json && isatty(STDOUT_FILENO);
	struct json_object *shown = NULL;
	int status;

	stop_catch();
	stop_with_reader();
	do {
		status = nl_dump(request, out_add, out_restart, out);
		if (status || (!terminal && shown && json_object_equal(shown, out->list)))
			continue;
		status = draw(out, terminal, !shown);
		json_object_put(shown);
		shown = json_object_get(out->list);
	} while (!status && !output_closed() && !stop_poll(-1, 0, WATCH_MS));
	json_object_put(shown);
	json_object_put(out->list);
	return status;
}

static int show(struct nlmsghdr *request, struct out *out)
{
	int status = nl_dump(request, out_add, out_restart, out);

	status = status ?: out_print(out);
	json_object_put(out->list);
	return status;
}

/* For help and completion. status() parses by position, since a ring may be named "watch". */
static const struct arg_spec status_options[] = {
	ARG("watch", NULL, 0, .value = "",
	    .help = "keep the output up to date until a signal arrives"),
	{ }
};

/* "status", "status NAME", "status watch" or "status NAME watch" */
static int status(struct args *w)
{
	struct out out = { .fields = fields_status, .columns = true };
	char buf[NL_REQUEST_SIZE];
	const char *name = NULL;
	bool again;

	if (w->argc && (w->argc > 1 || strcmp(w->argv[0], "watch")))
		name = args_next(w);
	again = w->argc && !strcmp(w->argv[0], "watch");
	if (again)
		args_next(w);
	if (args_end(w))
		return STATUS_USAGE;
	if (!name && request_report_unreadable())
		return STATUS_FAILED;
	request_get(buf, DMRING_CMD_STATUS_GET, NLM_F_DUMP, DMRING_A_STATUS, name);
	return again ? watch((void *)buf, &out) : show((void *)buf, &out);
}

const struct verb status_verbs[] = {
	VERB(NULL, "[NAME]", status, .options = status_options,
	     .help = "Show the state, progress and text that members on all hosts have\n"
		     "published.",
	     .example = "ringctl status fleet watch"),
	{ }
};
