// SPDX-License-Identifier: GPL-2.0-only
/* The steps of a view change on one simulated host: prepare, fill and install. */
#include "sim.h"

static void follow(struct host *h)
{
	links_follow(&h->links);
	host_wake(h, h->w->now);
}

int host_prepare(struct host *h, u32 number, u32 attempt, bool joins)
{
	char why[DMRING_WHY_SIZE];
	int err = dmring_core_prepare(&h->core, number, attempt, joins, any_number(h->w) | 1, why);

	sim_trace(h->w, "host %u: prepare view %u attempt %u%s: %s", h->no + 1, number, attempt,
		  joins ? " to join" : "", err ? why : "yes");
	if (err)
		return err;
	h->links.in.rx.what = DMRING_RX_DISCARD;
	dmring_mesh_stop(&h->direct.mesh);
	follow(h);
	return 0;
}

int host_fill(struct host *h, const struct dmring_view_record *rec)
{
	char why[DMRING_WHY_SIZE];
	int err = dmring_core_fill(&h->core, rec, h->w->now, why);

	sim_trace(h->w, "host %u: fill view %u attempt %u: %s", h->no + 1, rec->number,
		  rec->attempt, err ? why : "yes");
	if (!err)
		follow(h);
	return err;
}

/* Readers that lag behind in past views must not block the next view. */
static int free_view_space(struct host *h, u32 len)
{
	host_deliver(h);
	dmring_core_advance(&h->core, sim_slots(h->w));
	if (!dmring_core_view_space(&h->core, len))
		return 0;
	host_read_some(h, sim_slots(h->w));
	dmring_core_advance(&h->core, sim_slots(h->w));
	if (!dmring_core_view_space(&h->core, len))
		return 0;
	sim_fail(h->w, "no space for a view record", h->no + 1, "");
	return -ENOSPC;
}

int host_install(struct host *h, u32 number, u32 attempt, bool all_prepared)
{
	const struct dmring_view_record *rec = &h->core.change.record;
	struct history *y = &h->w->history;
	char why[DMRING_WHY_SIZE];
	struct tag tag = { 0 };
	u32 i;
	int err = dmring_core_check_install(&h->core, number, attempt, why);

	if (!err)
		err = reads_check_install(h, all_prepared, why);
	if (!err)
		err = free_view_space(h, sizeof(tag));
	sim_trace(h->w, "host %u: install view %u attempt %u: %s", h->no + 1, number, attempt,
		  err ? why : "yes");
	if (err)
		return err;
	for (i = 0; i < y->records; i++)
		if (!history_differ(&y->record[i], rec))
			break;
	if (i == y->records) {
		progress_check_view(h->w, rec);
		history_record(y, rec);
	}
	/* The view's tag has its index in the history + 1, whether it has a gap, and the time. */
	tag = (struct tag){
		.id = i + 1, .view = dmring_core_has_gap(&h->core), .number = h->w->next_id,
	};
	dmring_core_exclude_readers(&h->core, all_prepared);
	gaps_install(h);
	dmring_core_plan_notice(&h->core);
	members_install(h, rec);
	host_log_put(h, dmring_core_install(&h->core, sizeof(tag), h->w->now), (const u8 *)&tag,
		     sizeof(tag));
	h->w->views++;
	h->w->moved = h->w->now;
	follow(h);
	lease_note_install(h, h->core.change.joins);
	reads_note_install(h);
	return 0;
}

u128 host_members(const struct host *h)
{
	u128 set = 0;
	u16 i;

	for (i = 0; i < h->core.view.count; i++)
		set |= HOST_BIT(h->core.view.node[i] - 1);
	return set;
}
