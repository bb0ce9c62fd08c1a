// SPDX-License-Identifier: LGPL-2.1-or-later
/* Splitting of a configuration file into lines and words */
#include <string.h>

#include "decode.h"

static const char *const spaces[] = {
	"\u00a0", "\u1680", "\u2000", "\u2001", "\u2002", "\u2003", "\u2004", "\u2005", "\u2006",
	"\u2007", "\u2008", "\u2009", "\u200a", "\u202f", "\u205f", "\u3000", NULL
};

static const char *const byte_order_mark[] = { "\ufeff", NULL };

size_t dmtext_match(const char *at, const char *const *list)
{
	for (; *list; list++)
		if (!strncmp(at, *list, strlen(*list)))
			return strlen(*list);
	return 0;
}

/* Concatenated files have a byte order mark where the second file starts. */
void dmtext_unify_spaces(char *line)
{
	size_t len = dmtext_match(line, byte_order_mark);

	memset(line, ' ', len);
	for (; *line; line++) {
		len = dmtext_match(line, spaces);
		memset(line, ' ', len);
	}
}

int dmtext_split(char **text, char **argv)
{
	char *line = strsep(text, "\n"), *save, *word;
	int argc = 0;

	if (!line || (!*text && !*line))
		return -1;
	dmtext_unify_spaces(line);
	for (word = strtok_r(line, TEXT_SPACES, &save); word && *word != '#' && argc <= TEXT_WORDS;
	     word = strtok_r(NULL, TEXT_SPACES, &save))
		argv[argc++] = word;
	return argc;
}
