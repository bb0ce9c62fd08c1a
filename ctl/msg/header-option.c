// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The option "header NAME:VALUE" of the commands that send
 */
#include <stdlib.h>
#include <string.h>

#include <dmring.h>

#include "common/cli/args.h"
#include "common/util/log.h"
#include "common/util/utf8.h"
#include "msg.h"

int header_take(struct args *w, const struct arg_spec *d, void *to)
{
	const char *word, *colon;
	char *name;
	int ret;

	if (args_require(w, &word, "\"%s\" needs a value", d->name))
		return STATUS_USAGE;

	colon = strchr(word, ':');
	if (!colon)
		return args_invalid(w, word, "\"%s\" needs NAME:VALUE, not \"%s\"", d->name, word);

	name = strndup(word, colon - word);
	if (!name)
		return log_err("cannot add the header: out of memory");

	ret = dmring_header_add((char *)to + d->at, DMRING_HEADERS_MAX + 1, name,
				colon + 1 + strspn(colon + 1, " "));
	free(name);
	return ret ? args_error(w, "%s", dmring_why()) : STATUS_OK;
}

size_t header_space(const char *headers)
{
	return (strlen(headers) + DMRING_ALIGN - 1) / DMRING_ALIGN * DMRING_ALIGN;
}

char *headers_make_printable(char *headers)
{
	size_t len;

	for (char *at = headers; *at; at += len + !!at[len]) {
		char separator;

		len = strcspn(at, "\t\n");
		separator = at[len];
		at[len] = '\0';
		make_printable(at)[len] = separator;
	}
	return headers;
}
