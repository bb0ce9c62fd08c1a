/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Decoding of text files, whatever editor, system and encoding they come from
 *
 * common/text is the only reader of the syntax of dmring.conf. libdmring-table contains it. So it
 * uses nothing but the C library, logs nothing, and is thread-safe.
 */
#ifndef COMMON_TEXT_DECODE_H
#define COMMON_TEXT_DECODE_H

#include <stddef.h>
#include <stdio.h>

#define TEXT_MAX	1048576	/* bytes of a configuration file */

/**
 * struct dmtext - a decoded file
 * @data: UTF-8 with a terminating NUL, for free(). Bytes of an 8-bit encoding are left as they are.
 * @line: number of the line that has the first invalid text, or 0
 * @error: what is invalid in that line, and how to correct it
 */
struct dmtext {
	char *data;
	unsigned int line;
	char error[96];
};

/*
 * Reads and decodes the rest of @file, at most @max bytes. Returns 0 or a negative errno: -EFBIG,
 * -ENOMEM, that of the read, or -EILSEQ for invalid text. After -EILSEQ, @t->data holds the file's
 * bytes without zeros, which keeps ASCII text of any encoding. After any other error it is NULL.
 */
int dmtext_load(struct dmtext *t, FILE *file, size_t max);

/* The same for a configuration file, in which each kind of line ending becomes a line feed */
int dmtext_load_lines(struct dmtext *t, FILE *file, size_t max);

/* Returns the number of the line of @text that contains @at. */
unsigned int dmtext_line(const char *text, const char *at);

/* Splitting of a configuration file into lines and words */

#define TEXT_SPACES	" \t\r\v\f"
#define TEXT_WORDS	64	/* in a line, at most */

/* Returns the length of the string in @list (NULL-terminated) that starts at @at, or 0. */
size_t dmtext_match(const char *at, const char *const *list);

/* Replaces Unicode spaces, and a byte order mark at the start of @line, with ASCII spaces. */
void dmtext_unify_spaces(char *line);

/*
 * Removes the next line from @text and stores its words, without the comment, in @argv, which has
 * TEXT_WORDS + 1 elements. Returns their number, which is above TEXT_WORDS if the line has too
 * many, or -1 at the end of the text. The words point into the text.
 */
int dmtext_split(char **text, char **argv);

#endif /* COMMON_TEXT_DECODE_H */
