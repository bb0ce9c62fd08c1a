// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Detection of crash loops of managed programs
 *
 * A manager, the ringapp that runs a program, publishes a status with the number of restarts. One
 * status shows a crash loop only between two runs. This file compares successive statuses, so that
 * the loop also shows while the program runs.
 */
#include "dashboard.h"

#define SERIES_S	60	/* restarts that are further apart do not form a series */
#define RECOVERED_S	15	/* a program that has served for this long has left its loop */

struct manager {
	char key[sizeof("4294967295/4294967295")];	/* "NODE/MEMBER" */
	struct crash_loop last;
	__u64 series;		/* restarts in quick succession */
	double first_seen;
	double restarted;
	double serving_since;
};

static GTree *previous, *current;

/* Finds or adds the manager's record. Member numbers are reused, so name and count must fit too. */
static struct manager *recall(struct json_object *status, const char *name)
{
	struct manager *m = g_new0(struct manager, 1), *old;

	g_snprintf(m->key, sizeof(m->key), "%llu/%llu", field_number(status, "node"),
		   field_number(status, "member"));
	old = previous ? g_tree_lookup(previous, m->key) : NULL;
	g_strlcpy(m->last.name, name, sizeof(m->last.name));
	m->last.node = field_number(status, "node");
	m->last.restarts = field_number(status, "progress");
	m->first_seen = now();
	if (old && !strcmp(old->last.name, name) && old->last.restarts <= m->last.restarts)
		*m = *old;
	current = current ?: string_tree_new(g_free);
	g_tree_replace(current, m->key, m);
	return m;
}

static void count_restarts(struct manager *m, __u64 restarts, bool shown_by_status)
{
	__u64 series = now() < m->restarted + SERIES_S ? m->series : 0;

	series += restarts - m->last.restarts;
	/* The series may have begun before this gateway first saw the manager. */
	if (shown_by_status && now() < m->first_seen + SERIES_S)
		series = MAX(series, CRASH_LOOP_RESTARTS);
	else if (restarts == m->last.restarts)
		return;
	m->series = series;
	m->restarted = now();
	m->serving_since = now();
	m->last.restarts = restarts;
}

bool restarts_are_looping(struct json_object *status, const char *name, struct crash_loop *loop)
{
	struct manager *m = recall(status, name);
	bool shown_by_status = health_is_crash_loop(status, loop);

	count_restarts(m, field_number(status, "progress"), shown_by_status);
	if (field_number(status, "state") != OFFER_SERVING)
		m->serving_since = now();
	if (loop->reason[0])
		strcpy(m->last.reason, loop->reason);
	*loop = m->last;
	return shown_by_status ||
	       (m->series >= CRASH_LOOP_RESTARTS && now() < m->restarted + SERIES_S &&
		now() < m->serving_since + RECOVERED_S);
}

void restarts_forget_others(void)
{
	if (previous)
		g_tree_destroy(previous);
	previous = g_steal_pointer(&current);
}
