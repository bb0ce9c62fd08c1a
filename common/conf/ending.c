// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Detection of a truncated dmring.conf, by comparing its end with that of the file in use
 *
 * A full disk or an interrupted copy leaves the first part of a file, which is usually valid.
 * Applying it would delete rings, hosts, reservations, groups and keepers, and reset options.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/util/alloc.h"
#include "common/util/files.h"
#include "config.h"

#define TRUNCATED	"and may be truncated; the configuration was not applied"

/* @name identifies a line across changes of its options: "peer fleet node 3" */
struct conf_entry {
	struct conf_entry *previous;
	char name[];
};

void conf_ending_scan(struct conf_ending *end, const char *text)
{
	const char *stop = text + strlen(text), *start;

	while (stop > text && strchr(TEXT_SPACES "\n", stop[-1]))
		stop--;
	for (start = stop; start > text && start[-1] != '\n';)
		start--;
	start += strspn(start, TEXT_SPACES);
	if (start >= stop)
		return;

	end->last_line = memcpy(must_alloc(stop - start + 1), start, stop - start);
	end->is_unique = strstr(text, end->last_line) == start;
	end->lacks_newline = *start != '#' && !strchr(stop, '\n');
}

void conf_ending_add(struct conf_ending *end, const char *kind, const char *ring, const char *item)
{
	size_t size = strlen(kind) + strlen(ring) + strlen(item) + 3;
	struct conf_entry *entry = must_alloc(sizeof(*entry) + size);

	snprintf(entry->name, size, "%s %s%s%s", kind, ring, *item ? " " : "", item);
	entry->previous = end->last_entry;
	end->last_entry = entry;
}

void conf_ending_free(struct conf_ending *end)
{
	struct conf_entry *entry;

	while ((entry = end->last_entry)) {
		end->last_entry = entry->previous;
		free(entry);
	}
	free(end->last_line);
}

/* A service may have several "reserve" or "group" lines. */
static unsigned int count_entries(const struct conf_ending *end, const char *name)
{
	const struct conf_entry *entry;
	unsigned int count = 0;

	for (entry = end->last_entry; entry; entry = entry->previous)
		count += !strcmp(entry->name, name);
	return count;
}

static bool has_same_last_line(const struct conf_ending *a, const struct conf_ending *b)
{
	return a->last_line && b->last_line && !strcmp(a->last_line, b->last_line);
}

int conf_check_reload(const struct conf *old, const struct conf *f)
{
	const struct conf_ending *was = &old->ending, *is = &f->ending;
	const char *last = was->last_entry ? was->last_entry->name : NULL;

	if (!last || is->is_marked || (has_same_last_line(was, is) && was->is_unique))
		return STATUS_OK;

	if (count_entries(is, last) < count_entries(was, last))
		return conf_reject_removal(f->path, last);
	if (is->lacks_newline && !has_same_last_line(was, is))
		return conf_reject_last_line(f->path);
	return STATUS_OK;
}

int conf_reject_removal(const char *path, const char *what)
{
	return log_err("%s no longer has \"%s\", " TRUNCATED "; if the removal is intended, %s",
		       path, what, CONF_END_HINT);
}

int conf_reject_last_line(const char *path)
{
	return log_err("%s ends in the middle of a line, " TRUNCATED "; %s", path,
		       "if the file is complete, add a newline at its end");
}
