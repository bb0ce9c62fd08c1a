/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Encoding of values in RESP. Each function appends to @to. */
#ifndef RINGAPP_REDIS_REPLY_H
#define RINGAPP_REDIS_REPLY_H

#include <linux/types.h>

#include "common/ev/base.h"

enum reply_type {
	REPLY_NUMBER = ':',
	REPLY_STRING = '$',
	REPLY_ARRAY = '*',
	REPLY_MAP = '%',	/* RESP3, like the next one */
	REPLY_PUSH = '>',
};

/* A number, or the header of a value with @number elements */
void reply_header(GString *to, enum reply_type type, __u64 number);

void reply_string(GString *to, const char *data, size_t len);
void reply_text(GString *to, const char *text);
void reply_null(GString *to, bool resp3);
void reply_status(GString *to, const char *word);

/* The text starts with a code such as ERR. Control characters in it are replaced. */
__printf(2, 3) void reply_error(GString *to, const char *fmt, ...);

#endif /* RINGAPP_REDIS_REPLY_H */
