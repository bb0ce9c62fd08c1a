// SPDX-License-Identifier: GPL-2.0-or-later
/* Asynchronous forwarding of the instances' output to stderr */
#include <stdio.h>
#include <unistd.h>

#include "agent.h"

#define QUEUE_MAX	16384	/* lines */

static GThreadPool *thread;

/* Bypasses stdio, so that a blocked write holds no lock that the main thread needs. */
static void write_line(void *line, void *arg)
{
	dprintf(STDERR_FILENO, "%s\n", (char *)line);
	g_free(line);
}

static void push(char *line)
{
	thread = thread ?: g_thread_pool_new(write_line, NULL, 1, TRUE, NULL);
	if (!g_thread_pool_push(thread, line, NULL))
		g_error("cannot start the thread that writes the instances' output");
}

void journal_queue(char *line)
{
	static unsigned long dropped;

	if (thread && g_thread_pool_unprocessed(thread) >= QUEUE_MAX) {
		dropped++;
		g_free(line);
		return;
	}
	if (dropped)
		push(g_strdup_printf("ringd-agent: dropped %lu lines of instance output: %s",
				     dropped, "the journal is too slow"));
	dropped = 0;
	push(line);
}

void journal_flush(void)
{
	if (thread)
		g_thread_pool_free(thread, FALSE, TRUE);
}
