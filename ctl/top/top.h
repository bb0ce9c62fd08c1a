/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The parts of "ringctl top"
 *
 * One thread counts the topics, and one fetches the surveys. So neither waits for the terminal, and
 * the keys work while ringd or dmring-host is stopped. The main thread turns their results into the
 * *report*, the JSON object of "ringctl -j top", and prints the text from that.
 */
#ifndef CTL_TOP_TOP_H
#define CTL_TOP_TOP_H

#include <stdio.h>

#include "common/health/services.h"
#include "common/util/nanoseconds.h"
#include "survey/survey.h"

#define TOP_INTERVAL	NS_PER_S
#define TOP_LISTS	(SURVEY_ALL & ~(1U << SURVEY_SUBSCRIPTIONS | 1U << SURVEY_GROUPS))

/* Rates have one decimal place. */
static inline void field_set_rate(struct json_object *o, const char *name, double rate)
{
	char text[32];

	snprintf(text, sizeof(text), "%.1f", rate < 1e18 ? rate : 1e18);
	json_object_object_add(o, name, json_object_new_double_s(rate, text));
}

static inline double field_rate(struct json_object *o, const char *name)
{
	return json_object_get_double(json_object_object_get(o, name));
}

/* For sorting with the highest value of the number @name first */
static inline int field_compare(struct json_object *a, struct json_object *b, const char *name)
{
	return (field_rate(a, name) < field_rate(b, name)) -
	       (field_rate(a, name) > field_rate(b, name));
}

/*
 * topics.c: Counting the messages of each topic, as a lossy reader. There is one such reader.
 */

/* Attaches to @ring once. Returns 0, or a negative errno with a message in dmring_why(). */
int topics_attach(const char *ring);

/* Starts the thread, which attaches whenever it has no ring. Returns 0 or a negative errno. */
int topics_start(const char *ring);

/* Detaches, or attaches again. Waits briefly for the thread to detach. */
void topics_pause(bool is_paused);

/* Sets the topics and the totals in @report, and starts the next interval. */
void topics_report(struct json_object *report);

/*
 * poller.c: The thread that fetches a survey in each interval. There is one such thread.
 */

/* Returns a new survey. Its list "offers" has the servers of all hosts, as this host knows them. */
struct json_object *poller_fetch(const char *ring);

/* Returns a descriptor that is readable when there is a new survey, or a negative errno. */
int poller_start(const char *ring);

/* Returns the newest survey for json_object_put(), or NULL if there is no new one. */
struct json_object *poller_take(void);

/*
 * hosts.c and services.c: The report's parts that come from a survey
 */

/* Sets the hosts, the lagging readers and the notes. @previous is the last survey, or NULL. */
void hosts_report(struct json_object *report, struct json_object *survey,
		  struct json_object *previous);
void services_report(struct json_object *report, struct json_object *survey,
		     struct call_history *history);

/*
 * text.c: The report as text
 */

/* @rows, @columns: the screen's size, or 0 for complete text without escape sequences */
void text_print(FILE *to, struct json_object *report, unsigned int rows, int columns);

/*
 * terminal.c: The screen, the keys and the signals
 */

enum terminal_event { TERMINAL_NONE, TERMINAL_REDRAW, TERMINAL_SUSPEND, TERMINAL_QUIT };

/* Can stdout show a live screen? */
bool terminal_is_usable(void);

/* Catches the signals, and switches to the alternate screen. terminal_leave() undoes the latter. */
void terminal_enter(void);
void terminal_leave(void);

/* Leaves the screen, stops the process, and enters the screen again. */
void terminal_suspend(void);

/* Waits briefly for an event, or until @fd is readable. */
enum terminal_event terminal_wait(int fd);

void terminal_draw(struct json_object *report);

#endif /* CTL_TOP_TOP_H */
