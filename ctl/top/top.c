// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl top: what the hosts, topics, services and readers of a ring are doing */
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <sodium.h>

#include "common/client/attach.h"
#include "common/util/stdout.h"
#include "top.h"

#define STALE_S	3

/**
 * struct top - the state of the main thread
 * @ring: name of the ring
 * @report: see top.h
 * @history: the calls in the last surveys
 * @survey: the last one, or NULL
 * @surveyed_at: when it arrived (ns)
 */
struct top {
	const char *ring;
	struct json_object *report;
	struct call_history history;
	struct json_object *survey;
	__s64 surveyed_at;
};

/* Takes ownership of @survey. */
static void add_survey(struct top *t, struct json_object *survey)
{
	hosts_report(t->report, survey, t->survey);
	services_report(t->report, survey, &t->history);
	json_object_object_del(t->report, "stale_s");

	json_object_put(t->survey);
	t->survey = survey;
	t->surveyed_at = ns_now(CLOCK_MONOTONIC);
}

static int print_once(struct top *t)
{
	struct json_object *survey;

	usleep(TOP_INTERVAL / 1000);
	survey = poller_fetch(t->ring);
	topics_report(t->report);
	topics_pause(true);
	add_survey(t, survey);

	if (cli_flags.json)
		out_json(t->report);
	else
		text_print(stdout, t->report, 0, 0);
	return output_commit();
}

/* Returns true if the report has changed. The topics go on when the surveys are late. */
static bool update(struct top *t, __s64 *counted_at)
{
	struct json_object *survey = poller_take();
	__s64 now = ns_now(CLOCK_MONOTONIC), age = (now - t->surveyed_at) / NS_PER_S;

	if (!survey && now - *counted_at < 3 * TOP_INTERVAL / 2)
		return false;

	if (now - *counted_at >= TOP_INTERVAL / 2) {
		topics_report(t->report);
		*counted_at = now;
	}

	if (survey)
		add_survey(t, survey);
	else if (age >= STALE_S)
		field_set_number(t->report, "stale_s", age);
	return true;
}

/* A suspended top is no member. */
static void suspend(void)
{
	topics_pause(true);
	terminal_suspend();
	topics_pause(false);
}

static int show_live(struct top *t)
{
	enum terminal_event event = TERMINAL_REDRAW;
	__s64 counted_at = ns_now(CLOCK_MONOTONIC);
	int fd = poller_start(t->ring);

	if (fd < 0)
		return log_err("cannot start a thread: %s", strerror(-fd));

	terminal_enter();
	for (; event != TERMINAL_QUIT; event = terminal_wait(fd)) {
		if (event == TERMINAL_SUSPEND)
			suspend();
		if (update(t, &counted_at) || event != TERMINAL_NONE)
			terminal_draw(t->report);
	}

	terminal_leave();
	topics_pause(true);
	return STATUS_OK;
}

/* ringd checks the read permission. Without ringd, the attach does. */
static int begin_counting(struct top *t, struct json_object *survey)
{
	int err;

	if (*field_text(survey, "error"))
		return log_err("%s", field_text(survey, "error"));

	err = topics_attach(t->ring);
	if (err == -EACCES && field_flag(survey, "is_local"))
		return client_rejected("attaching to the ring", err);

	err = topics_start(t->ring);
	return err ? log_err("cannot start a thread: %s", strerror(-err)) : STATUS_OK;
}

static int top_run(struct args *w)
{
	struct json_object *survey;
	struct top t = { 0 };
	int status;

	if (args_ring(w, &t.ring) || args_end(w))
		return STATUS_USAGE;
	if (sodium_init() < 0)
		return log_err("cannot initialise libsodium");
	prctl(PR_SET_NAME, "ringctl-top");

	t.report = json_object_new_object();
	json_object_object_add(t.report, "ring", out_string(t.ring, strlen(t.ring)));
	survey = poller_fetch(t.ring);
	status = begin_counting(&t, survey);
	add_survey(&t, survey);
	if (!status)
		status = terminal_is_usable() && !cli_flags.json ? show_live(&t) : print_once(&t);

	call_history_free(&t.history);
	json_object_put(t.survey);
	json_object_put(t.report);
	return status;
}

const struct verb top_verbs[] = {
	VERB(NULL, "NAME", top_run,
	     .help = "Show the hosts, busiest topics, services and lagging readers of the ring\n"
		     "NAME, every second. The key q quits. With -j, or if stdout is no terminal,\n"
		     "print them once.",
	     .example = "ringctl top fleet"),
	{ }
};
