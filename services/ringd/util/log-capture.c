// SPDX-License-Identifier: GPL-2.0-or-later
/* A copy of the log messages, for the client that has asked for a reload */
#include <stdio.h>

#include "common/util/log.h"
#include "loop.h"

static FILE *copy;
static char *text;
static size_t text_len;

static bool capture(const char *line)
{
	fprintf(copy, "%s\n", line);
	return true;
}

void log_capture_begin(void)
{
	if (!copy)
		copy = open_memstream(&text, &text_len);
	if (copy)
		log_set_hook(capture);
}

char *log_capture_end(void)
{
	if (!copy)
		return NULL;
	log_set_hook(NULL);
	fclose(copy);
	copy = NULL;
	return text;
}
