/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Topics and subscriptions in the output */
#ifndef COMMON_NETLINK_TOPIC_H
#define COMMON_NETLINK_TOPIC_H

#include <sys/types.h>
#include <linux/dmring.h>

#include "format.h"

#define TOPIC_TEXT_SIZE	(4 * DMRING_TOPIC_MAX + 1)

/*
 * Writes @topic to @to as printable UTF-8, and returns @to. Backslashes, control characters and
 * invalid bytes become "\xNN", so different topics never have the same text.
 */
char *topic_escape(char to[TOPIC_TEXT_SIZE], const char *topic, size_t len);

/*
 * The reverse. Returns the topic's length, even if that is above DMRING_TOPIC_MAX, or -1 for a
 * backslash that does not start "\xNN". @to gets no NUL.
 */
ssize_t topic_unescape(char to[DMRING_TOPIC_MAX], const char *text);

/* The value of a field that is a topic, as topic_escape() writes it */
struct json_object *out_topic(const struct out_field *f, const struct nlattr *attr);

/* The fields of a DMRING_A_TOPIC. The topic is last, because it may contain spaces. */
extern const struct out_field topic_fields[];

#endif /* COMMON_NETLINK_TOPIC_H */
