// SPDX-License-Identifier: GPL-2.0-or-later
/* Reading of text files, with error messages */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "log.h"
#include "files.h"

const char *text_name(const char *path)
{
	return strcmp(path, "-") ? path : "stdin";
}

static void log_failure(const char *name, const struct dmtext *t, int err, size_t max)
{
	if (err == -EILSEQ)
		log_err("%s:%u: %s", name, t->line, t->error);
	else if (err == -EFBIG)
		log_err("cannot read %s: the file is larger than %zu bytes", name, max);
	else
		log_err("cannot read %s: %s", name, strerror(-err));
}

static char *read_file(const char *path, bool table)
{
	FILE *file = strcmp(path, "-") ? fopen(path, "re") : stdin;
	size_t max = table ? TEXT_TABLE_MAX : TEXT_MAX;
	struct dmtext t;
	int err;

	if (!file) {
		log_err("cannot open %s: %m", path);
		return NULL;
	}
	err = table ? dmtext_load(&t, file, max) : dmtext_load_lines(&t, file, max);
	if (file != stdin)
		fclose(file);
	if (!err)
		return t.data;
	log_failure(text_name(path), &t, err, max);
	free(t.data);
	return NULL;
}

char *text_read(const char *path)
{
	return read_file(path, false);
}

char *text_read_table(const char *path)
{
	return read_file(path, true);
}
