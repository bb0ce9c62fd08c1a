/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The syntax of RESP, the Redis protocol. These functions do no I/O. */
#ifndef RINGAPP_REDIS_RESP_H
#define RINGAPP_REDIS_RESP_H

#include <linux/types.h>

#include "common/ev/base.h"

#define RESP_INLINE_MAX	(64 << 10)	/* limit for a command that is one line of text */

struct resp_string {
	const char *data;
	size_t len;
};

/* The unread words of a command. Copy the structure to read the same words again. */
struct resp_words {
	const char *at;
	size_t left;
};

struct resp_limits {
	size_t words;
	size_t word;		/* the limit of one word in bytes; @command is that of all */
	size_t command;
};

/* The parser's progress in one connection's input. It starts as zeros. */
struct resp_parser {
	size_t checked;		/* bytes of the current command that are already checked */
	size_t left;		/* words whose header has not arrived */
	size_t skip;		/* bytes to discard before that header */
	bool discarding;
};

enum resp_status {
	RESP_INCOMPLETE,	/* call again when more input has arrived */
	RESP_NOTHING,		/* an empty command, or a part of one that was too large */
	RESP_COMMAND,
	RESP_TOO_LARGE,		/* a header exceeds a limit; the rest will be discarded */
	RESP_INVALID,		/* the parser cannot continue */
};

struct resp_result {
	size_t used;		/* bytes that the next call must not see again */
	struct resp_words words;	/* with RESP_COMMAND; valid until the next call */
	const char *error;	/* with RESP_INVALID: a static message */
};

/*
 * Parses the start of @data. The time is linear even if a command arrives in pieces. After
 * RESP_COMMAND, the caller may also pass the same input again.
 */
enum resp_status resp_parse(struct resp_parser *p, const struct resp_limits *limits,
			    const char *data, size_t len, struct resp_result *result);

/* Returns the next word, which points into the input; an empty string if none is left. */
struct resp_string resp_take(struct resp_words *words);

static inline void resp_skip(struct resp_words *words, size_t count)
{
	while (count--)
		resp_take(words);
}

/* Is @word equal to @text, without regard to case? */
bool resp_is(struct resp_string word, const char *text);

/* reply.c: Encoding of values in RESP. Each function appends to @to. */

enum reply_type {
	REPLY_NUMBER = ':',
	REPLY_STRING = '$',
	REPLY_ARRAY = '*',
	REPLY_MAP = '%',	/* this type and REPLY_PUSH exist only in RESP3 */
	REPLY_PUSH = '>',
};

/* Appends a number, or the header of a value with @number bytes or elements. */
void reply_header(GString *to, enum reply_type type, __u64 number);

void reply_string(GString *to, const char *data, size_t len);
void reply_text(GString *to, const char *text);
void reply_null(GString *to, bool resp3);
void reply_status(GString *to, const char *word);

/* Appends an error, whose text starts with a code such as ERR. Control characters are replaced. */
__printf(2, 3) void reply_error(GString *to, const char *fmt, ...);

/* glob.c: Redis's patterns: "*", "?", "[a-z]", "[^a]" and "\" */

/* Does @name match @pattern? Both are binary. The time is at most the product of their lengths. */
bool glob_matches(const char *pattern, size_t pattern_len, const char *name, size_t len);

/* Returns the length of the literal start of @pattern, with which every match starts. */
size_t glob_prefix_len(const char *pattern, size_t len);

#endif /* RINGAPP_REDIS_RESP_H */
