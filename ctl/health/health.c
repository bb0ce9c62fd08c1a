// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl health: what is wrong on this host and in its rings, and what to do about it */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/cli/args.h"
#include "common/conf/config.h"
#include "common/netlink/format.h"
#include "common/netlink/host.h"
#include "common/util/stdout.h"
#include "health.h"

static char last_error[1024];

static bool keep_error(const char *line)
{
	snprintf(last_error, sizeof(last_error), "%.*s", (int)strcspn(line, "\n"), line);
	return false;
}

/* Another namespace, a ringd with its own directory and a private host have another file. */
static void read_conf(struct json_object *report, struct conf *conf)
{
	const struct subject s = { .kind = "file", .name = CONF_DEFAULT };

	if (cli_flags.netns || getenv("DMRING_RUN_DIR") || access(CONF_DEFAULT, F_OK) ||
	    host_is_private())
		return;
	if (access(CONF_DEFAULT, R_OK)) {
		report_unchecked(report, CONF_DEFAULT);
	} else if (conf_read(CONF_DEFAULT, conf)) {
		report_problem(report, &s, DEGRADED, "correct it; ringd would not start with it",
			       "%s", last_error);
		conf_free(conf);
	}
}

/* Errors become problems of the report, so they are not logged. */
static struct json_object *examine(const char *only)
{
	struct json_object *report = report_new();
	struct conf conf = { 0 };

	field_set_text(report, "platform", host_socket() ? "dmring-host" : "module");
	if (host_socket())
		report_set_text(report, "socket", host_socket());
	log_set_hook(keep_error);
	read_conf(report, &conf);
	check_rings(report, &conf, only);
	check_managers(report);
	check_tables(report, &conf);
	check_bootstrap(report);
	check_functions(report);
	check_binaries(report);
	log_set_hook(NULL);
	conf_free(&conf);
	return report;
}

static int health(struct args *w)
{
	struct json_object *report;
	const char *word, *only = NULL;
	bool metrics = false;
	int status;

	while ((word = args_next(w))) {
		if (!strcmp(word, "--metrics"))
			metrics = true;
		else if (!only && *word != '-')
			only = word;
		else
			return args_error(w, "unexpected argument \"%s\"", word);
	}
	report = examine(only);
	if (metrics)
		print_metrics(report);
	else if (cli_flags.json)
		out_json(report);
	else
		print_text(report);
	/* A collector must keep the metrics, whatever they say. */
	status = metrics ? HEALTHY : report_health(report);
	json_object_put(report);
	return output_commit() ? UNAVAILABLE : status;
}

const struct verb health_verbs[] = {
	VERB(NULL, "[NAME] [--metrics]", health,
	     .help = "Check all rings or the ring NAME, and print each problem with its cause.\n"
		     "The exit status is 0 (healthy), 1 (degraded) or 2 (unavailable). With\n"
		     "--metrics, print the Prometheus text format and exit with 0.",
	     .example = "ringctl health fleet"),
	{ }
};
