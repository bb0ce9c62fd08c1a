// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Topics on the command line
 */
#include <string.h>

#include "common/cli/args.h"
#include "msg.h"

int topic_check(const struct args *w, const char *topic, bool prefix)
{
	size_t len = strlen(topic);

	if (len > DMRING_TOPIC_MAX)
		return args_error(w, "a %s of %zu bytes is too long (at most %d)",
				  prefix ? "prefix" : "topic", len, DMRING_TOPIC_MAX);
	return len || prefix ? STATUS_OK : args_error(w, "the topic is empty");
}
