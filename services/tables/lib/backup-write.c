// SPDX-License-Identifier: LGPL-2.1-or-later
/* Writing one revision of a table to a file, for a backup or a rescue */
#include <unistd.h>

#include "table.h"

static int write_snapshot(struct dmt_file *f, struct dmt_snapshot snap)
{
	const struct dmt_revision *rev = snap.rev;
	struct dmt_encoder all = {
		.dialect = DMT_FOR_FILE, .root = dmt_root(rev), .now = dmt_arena_now(snap.arena),
		.clock_ahead = snap.arena->clock_ahead / 1000000,
	};
	struct dmt_voters nobody = { .began = dmt_origin(rev)->began, .flags = DMT_CONFIRMED };

	return dmt_file_begin(f, true) ?: dmt_file_add(f, &all) ?:
	       dmt_file_end(f, rev, &nobody, NULL);
}

int dmt_backup_write(struct dmt_snapshot snap, const char *name, const char *path)
{
	bool is_new = access(path, F_OK);
	struct dmt_file f;
	int ret;

	ret = dmt_file_open(&f, path, name, true);
	if (!ret)
		ret = write_snapshot(&f, snap);

	if (ret && is_new && *f.path)
		unlink(f.path);
	dmt_file_close(&f);
	return ret ? dmring_fail(ret, "cannot write %s: %s", path, f.why) : 0;
}
