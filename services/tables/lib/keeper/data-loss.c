// SPDX-License-Identifier: LGPL-2.1-or-later
/* Whether a superseded table has data that its successor lacks, and so needs a backup */
#include <fnmatch.h>
#include <linux/dmring_netlink.h>

#include "common/text/table-status.h"
#include "disk.h"

/* Entries of one tree are looked up in @other. @version is the bound of those that count. */
struct comparison {
	const struct dmt_node *other;
	__u64 version;
};

static bool is_data(const struct dmt_entry *e)
{
	return !e->owner && !dmt_is_expired(e, boottime_ns() / 1000000);
}

static int is_lost_write(const struct dmt_entry *e, void *comparison)
{
	const struct comparison *c = comparison;
	const struct dmt_entry *live;

	if (!is_data(e) || e->version <= c->version)
		return false;

	live = dmt_tree_find(c->other, dmt_key(e));
	return !live || dmt_compare(dmt_value(live), dmt_value(e));
}

static int is_lost_deletion(const struct dmt_entry *e, void *comparison)
{
	const struct comparison *c = comparison;

	return is_data(e) && e->version <= c->version && !dmt_tree_find(c->other, dmt_key(e));
}

/* Agents write to the table of a control ring even if no function is defined. */
static struct dmt_bytes data_prefix(const char *name)
{
	if (fnmatch("*" DMRING_CONTROL_SUFFIX, name, 0))
		return DMT_EMPTY;
	return DMT_BYTES(DMT_CONTROL_DATA, strlen(DMT_CONTROL_DATA));
}

bool dmt_loses_data(const char *name, const struct dmt_revision *old,
		    const struct dmt_revision *live, __u64 shared)
{
	struct comparison writes = { dmt_root(live), shared };
	struct comparison deletions = { dmt_root(old), shared ?: old->version };

	if (dmt_tree_each(dmt_root(old), data_prefix(name), is_lost_write, &writes))
		return true;

	return dmt_origin(old)->id == dmt_origin(live)->id &&
	       dmt_tree_each(dmt_root(live), data_prefix(name), is_lost_deletion, &deletions);
}
