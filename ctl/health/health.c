// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl health: what is wrong on this host and in its rings, and what to do about it */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/cli/args.h"
#include "common/cli/deadline.h"
#include "common/conf/config.h"
#include "common/netlink/format.h"
#include "common/netlink/host.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"
#include "health.h"

#define DAEMON_NS	500000000LL	/* from then on, a stopped dmring-host ends the checks */

static bool wants_metrics;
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

static struct json_object *start_report(void)
{
	struct json_object *report = report_new();

	field_set_text(report, "platform", host_socket() ? "dmring-host" : "module");
	if (host_socket())
		report_set_text(report, "socket", host_socket());
	return report;
}

/* Returns false if dmring-host is stopped. Each further check would only wait for its timeout. */
static bool check_all(struct json_object *report, const struct conf *conf, const char *only)
{
	check_rings(report, conf, only);
	if (deadline_host_timed_out())
		return false;

	check_tables(report, conf);
	check_bootstrap(report);
	check_functions(report);
	check_programs(report);
	check_binaries(report);
	return !deadline_host_timed_out();
}

static struct json_object *report_stopped_daemon(void)
{
	const struct subject daemon = { .kind = "program", .name = "dmring-host" };
	struct json_object *report = start_report();

	report_problem(report, &daemon, UNAVAILABLE, SEE_PAUSED, "dmring-host does not answer");
	return report;
}

/* Returns NULL if dmring-host is stopped, because the findings are then wrong. */
static struct json_object *run_checks(const char *only)
{
	struct json_object *report = start_report();
	struct conf conf = { 0 };

	read_conf(report, &conf);
	if (!check_all(report, &conf, only)) {
		json_object_put(report);
		report = NULL;
	}

	conf_free(&conf);
	return report;
}

/* Errors become problems of the report, so they are not logged. */
static struct json_object *examine(const char *only)
{
	struct json_object *report;

	log_set_hook(keep_error);
	deadline_set(stop_deadline(DAEMON_NS));
	report = run_checks(only);

	/* A host that was excluded meanwhile would seem to be in the ring without its programs. */
	if (report && report_health(report) != HEALTHY && views_have_changed(report)) {
		json_object_put(report);
		report = run_checks(only);
	}

	log_set_hook(NULL);

	/* The report has the cause, so stderr need not repeat it. */
	deadline_set(-1);
	return report ?: report_stopped_daemon();
}

/* Frees @report, and returns the exit status. */
static int print_report(struct json_object *report)
{
	/* A collector must keep the metrics, whatever they say. */
	int status = wants_metrics ? HEALTHY : report_health(report);

	if (wants_metrics)
		print_metrics(report);
	else if (cli_flags.json)
		out_json(report);
	else
		print_text(report);

	json_object_put(report);
	return output_commit() ? UNAVAILABLE : status;
}

static int health(struct args *w)
{
	const char *word, *only = NULL;

	while ((word = args_next(w))) {
		if (!strcmp(word, "--metrics"))
			wants_metrics = true;
		else if (!only && *word != '-')
			only = word;
		else
			return args_error(w, "unexpected argument \"%s\"", word);
	}

	return print_report(examine(only));
}

const struct verb health_verbs[] = {
	VERB(NULL, "[NAME] [--metrics]", health,
	     .help = "Check all rings or the ring NAME, and print each problem with its cause.\n"
		     "The exit status is 0 (healthy), 1 (degraded), 2 (unavailable) or 3\n"
		     "(unknown). With --metrics, print the Prometheus text format and exit with 0.",
	     .example = "ringctl health fleet"),
	{ }
};
