// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Trees as readers see them: without the entries that have expired
 *
 * An expired entry stays in the tree until a transaction has deleted it; see replica/expiry.c.
 */
#include "tree.h"

static const struct dmt_entry *entry_of(const struct dmt_node *n)
{
	return dmt_get(&n->entry);
}

const struct dmt_entry *dmt_view_find(struct dmt_view v, struct dmt_bytes key)
{
	const struct dmt_entry *e = dmt_tree_find(v.root, key);

	return e && dmt_is_expired(e, v.now) ? NULL : e;
}

struct filter {
	__u64 now;
	dmt_entry_fn *fn;
	void *arg;
};

static int pass_unless_expired(const struct dmt_entry *e, void *filter)
{
	const struct filter *f = filter;

	return dmt_is_expired(e, f->now) ? 0 : f->fn(e, f->arg);
}

int dmt_view_each(struct dmt_view v, struct dmt_bytes prefix, dmt_entry_fn *fn, void *arg)
{
	struct filter f = { v.now, fn, arg };

	if (!dmt_view_hides(v))
		return dmt_tree_each(v.root, prefix, fn, arg);
	return dmt_tree_each(v.root, prefix, pass_unless_expired, &f);
}

static int add_to_summary(const struct dmt_entry *e, void *summary)
{
	struct dmt_summary *s = summary;

	s->count++;
	if (e->version > s->newest)
		s->newest = e->version;
	return 0;
}

__u32 dmt_view_count(struct dmt_view v)
{
	struct dmt_summary expired = { 0 };

	dmt_tree_each_expired(v.root, v.now, add_to_summary, &expired);
	return dmt_tree_count(v.root) - expired.count;
}

struct dmt_summary dmt_view_summary(struct dmt_view v, struct dmt_bytes prefix)
{
	struct dmt_summary s = { 0 };

	if (!dmt_view_hides(v))
		return dmt_tree_summary(v.root, prefix);

	dmt_view_each(v, prefix, add_to_summary, &s);
	return s;
}

/* ---- comparing ---- */

/* A comparison of two trees for the keys strictly between @low and @high. NULL is no bound. */
struct diff {
	struct dmt_view from, to;
	const struct dmt_entry *low, *high;
	dmring_entry_fn *fn;
	void *arg;
};

static const struct dmt_node *narrow(const struct dmt_node *n, const struct diff *d)
{
	while (n) {
		if (d->low && dmt_compare(dmt_key(entry_of(n)), dmt_key(d->low)) <= 0)
			n = dmt_get(&n->child[1]);
		else if (d->high && dmt_compare(dmt_key(entry_of(n)), dmt_key(d->high)) >= 0)
			n = dmt_get(&n->child[0]);
		else
			break;
	}
	return n;
}

static int diff_key(const struct diff *d, struct dmt_bytes key)
{
	const struct dmt_entry *old = dmt_view_find(d->from, key), *new = dmt_view_find(d->to, key);
	struct dmring_entry shown;

	if (old == new || dmt_is_ticket(new ?: old) ||
	    (old && new && old->version == new->version &&
	     !dmt_compare(dmt_value(old), dmt_value(new))))
		return 0;

	shown = dmt_entry_show(new ?: old, !new);
	return d->fn(&shown, d->arg);
}

/*
 * Splits the range at the root with the higher priority. Both trees are then split in the same
 * places, so a subtree that they share is reached in both at once and is skipped.
 */
static int diff_range(struct diff d)
{
	const struct dmt_entry *pivot;
	struct diff left;

	d.from.root = narrow(d.from.root, &d);
	d.to.root = narrow(d.to.root, &d);
	if (d.from.root == d.to.root && !dmt_view_hides(d.from) && !dmt_view_hides(d.to))
		return 0;

	pivot = entry_of(d.to.root ?: d.from.root);
	if (d.from.root && entry_of(d.from.root)->hash > pivot->hash)
		pivot = entry_of(d.from.root);

	left = d;
	left.high = pivot;
	d.low = pivot;
	return diff_range(left) ?: diff_key(&d, dmt_key(pivot)) ?: diff_range(d);
}

int dmt_view_diff(struct dmt_view from, struct dmt_view to, dmring_entry_fn *fn, void *arg)
{
	return diff_range((struct diff){ .from = from, .to = to, .fn = fn, .arg = arg });
}
