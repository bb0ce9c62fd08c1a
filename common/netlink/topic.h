/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Topics and subscriptions in the output */
#ifndef COMMON_NETLINK_TOPIC_H
#define COMMON_NETLINK_TOPIC_H

#include <linux/dmring.h>

#include "format.h"

#define TOPIC_TEXT_SIZE	(4 * DMRING_TOPIC_MAX + 1)

/*
 * Writes @topic to @to as printable UTF-8, and returns @to. Backslashes, control characters and
 * invalid bytes become "\xNN", so different topics never have the same text.
 */
char *topic_escape(char to[TOPIC_TEXT_SIZE], const char *topic, size_t len);

/* The fields of a DMRING_A_TOPIC. The topic is last, because it may contain spaces. */
extern const struct out_field topic_fields[];

#endif /* COMMON_NETLINK_TOPIC_H */
