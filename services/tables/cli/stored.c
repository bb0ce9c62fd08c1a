// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl table: reading a keeper's file or a backup, of any format */
#include "verbs.h"

static int read_sqlite(const struct table_cmd *c, dmring_stored_fn *fn, void *arg, __u64 *version)
{
	struct table_file f = { .path = c->file, .name = c->origin ?: c->name };
	int ret = table_file_open(&f, false);
	struct dmring_entry e;

	while (!ret && (ret = f.stored.next(&e, &f)) > 0)
		ret = fn(&e, 0, arg);
	*version = f.stored.version;
	table_file_close(&f);
	return ret ? log_err("cannot read %s: %s", c->file, f.why) : STATUS_OK;
}

int table_read_stored(const struct table_cmd *c, dmring_stored_fn *fn, void *arg, __u64 *version)
{
	__s64 ret;

	if (table_file_is_sqlite(c->file))
		return read_sqlite(c, fn, arg, version);
	ret = dmring_table_read_file(c->file, c->origin ?: c->name, fn, arg);
	*version = ret;
	return ret < 0 ? log_err("%s", dmring_why()) : STATUS_OK;
}
