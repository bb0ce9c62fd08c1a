// SPDX-License-Identifier: GPL-2.0-or-later
/* Asynchronous forwarding of the instances' output to stderr */
#include <unistd.h>

#include "common/util/outbox.h"
#include "agent.h"

#define QUEUE_SIZE	(8 << 20)	/* bytes */

static bool report_loss(unsigned long lines)
{
	log_err("dropped %lu lines of instance output: the journal is too slow", lines);
	return true;
}

/* In the log's queue, a flood of output would displace the agent's own messages. */
static struct outbox outbox = {
	.fd = STDERR_FILENO, .limit = QUEUE_SIZE,
	.write = outbox_write_all, .report_loss = report_loss,
};

void journal_start(void)
{
	log_start_outbox(&outbox);
}

void journal_queue(char *line)
{
	size_t len = strlen(line);

	line[len] = '\n';
	outbox_put(&outbox, line, len + 1);
	g_free(line);
}
