// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Lookup of a table's keeper in dmring.conf
 *
 * Until the keeper has started, nothing on the ring shows that the table exists. If this lookup
 * missed the keeper, a program could create an empty table in place of the stored one. So the
 * lookup also accepts files that ringctl rejects: it ignores other lines, invalid text and
 * non-ASCII characters.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "common/text/decode.h"
#include "link.h"

#define CONF_MAX	(64 * TEXT_MAX)

/* Removes the non-ASCII bytes of @word, in place. */
static char *ascii(char *word)
{
	char *from, *to = word;

	for (from = word; *from; from++)
		if (!(*from & 0x80))
			*to++ = *from;
	*to = '\0';
	return word;
}

static bool has_table(char *text, const char *name)
{
	char *argv[TEXT_WORDS + 1];
	int argc;

	while ((argc = dmtext_split(&text, argv)) >= 0)
		if (argc >= 2 && !strcasecmp(ascii(argv[0]), "table") &&
		    (!strcmp(argv[1], name) || !strcmp(ascii(argv[1]), name)))
			return true;
	return false;
}

static FILE *open_conf(void)
{
	const struct dmring_delegate *delegate = dmring_delegate_get();
	FILE *file;
	int fd;

	if (!delegate)
		return fopen(DMT_CONF, "re");
	fd = delegate->open_conf();
	if (fd < 0)
		return NULL;
	file = fdopen(fd, "r");
	if (!file)
		close(fd);
	return file;
}

bool dmt_conf_keeps(const char *name)
{
	FILE *file = open_conf();
	struct dmtext conf;
	bool found;

	if (!file)
		return false;
	dmtext_load_lines(&conf, file, CONF_MAX);
	fclose(file);
	found = conf.data && has_table(conf.data, name);
	free(conf.data);
	return found;
}
