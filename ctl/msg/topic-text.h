/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Topics on the command line and in the output
 */
#ifndef CTL_MSG_TOPIC_TEXT_H
#define CTL_MSG_TOPIC_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <linux/dmring.h>

#define TOPIC_TEXT_SIZE	(4 * DMRING_TOPIC_MAX + 1)

struct args;

/* Reports a usage error if @topic is too long, or is empty and not a prefix. */
int topic_check(const struct args *w, const char *topic, bool prefix);

/*
 * Writes @topic to @to as printable UTF-8, and returns @to. Backslashes, control characters and
 * invalid bytes become "\xNN", so different topics never have the same text.
 */
char *topic_escape(char to[TOPIC_TEXT_SIZE], const char *topic, size_t len);

#endif /* CTL_MSG_TOPIC_TEXT_H */
