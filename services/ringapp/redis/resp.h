/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The syntax of RESP, the Redis protocol. These functions do no I/O. */
#ifndef RINGAPP_REDIS_RESP_H
#define RINGAPP_REDIS_RESP_H

#include <stdbool.h>
#include <stddef.h>
#include <linux/types.h>

#include "common/ev/base.h"

#define RESP_INLINE_MAX	(64 << 10)	/* bytes of a command that is one line of text */

struct resp_string {
	const char *data;
	size_t len;
};

/* The unread words of a command. A copy reads them again. */
struct resp_words {
	const char *at;
	size_t left;
};

struct resp_limits {
	size_t words;
	size_t word;		/* bytes, like @command */
	size_t command;
};

/* The progress in one connection's input. Initialize it with zeros. */
struct resp_parser {
	size_t checked;		/* bytes at the start of the command */
	size_t left;		/* words whose header has not arrived */
	size_t skip;		/* bytes to discard before that header */
	bool discarding;
};

enum resp_status {
	RESP_INCOMPLETE,	/* call again when more input has arrived */
	RESP_NOTHING,		/* an empty command, or a part of one that was too large */
	RESP_COMMAND,
	RESP_TOO_LARGE,		/* reported as soon as a header shows it; the rest is discarded */
	RESP_INVALID,		/* the parser cannot continue */
};

struct resp_result {
	size_t used;		/* bytes that the next call must not see again */
	struct resp_words words;	/* with RESP_COMMAND; valid until the next call */
	const char *error;	/* with RESP_INVALID; static */
};

/*
 * Parses the start of @data. The time is linear even if a command arrives in pieces. After
 * RESP_COMMAND, the caller may also pass the same input again.
 */
enum resp_status resp_parse(struct resp_parser *p, const struct resp_limits *limits,
			    const char *data, size_t len, struct resp_result *result);

/* Returns the next word, which points into the input; an empty string if none is left. */
struct resp_string resp_take(struct resp_words *words);

/* Compares without regard to case. */
bool resp_is(struct resp_string word, const char *text);

/* reply.c: Encoding of values in RESP. Each function appends to @to. */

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

/* glob.c: Redis's patterns: "*", "?", "[a-z]", "[^a]" and "\" */

/* Both may have any bytes. The time is at most the product of their lengths. */
bool glob_matches(const char *pattern, size_t pattern_len, const char *name, size_t len);

/* The number of bytes at the start of @pattern that every match starts with */
size_t glob_prefix_len(const char *pattern, size_t len);

#endif /* RINGAPP_REDIS_RESP_H */
