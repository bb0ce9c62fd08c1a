// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: detection of unreported departures
 *
 * The kernel drops DMRING_EV_LEFT when many members leave while the ring is full or between two
 * views, and their leases would stay for ever. A status always goes with its member, so replicas
 * compare the two now and then. Statuses of other hosts may be late, or over their quota: a session
 * is ended only if it is missing in two audits, and has not answered a probe between them.
 */
#include "replica.h"

#define AUDIT_MS	1000
#define SLOWEST		10	/* times as long */

static void mark_present(const struct dmt_presence *p, void *state)
{
	struct dmt_member *m = dmt_state_member(state, p->session);

	if (m)
		m->present = true;
}

/* One auditor is enough, but the oldest members may be the dead ones. */
static int period_ms(const struct dmt_replica *r)
{
	struct dmt_member *m;
	int place = 1;

	cds_list_for_each_entry(m, &r->state.members, list) {
		if (m->session == r->session || place == SLOWEST)
			break;
		place += !m->suspected && !(m->flags & DMT_CLIENT);
	}
	return place * AUDIT_MS;
}

static int judge(struct dmt_replica *r)
{
	struct dmt_member *m;
	int ret = 0;

	cds_list_for_each_entry(m, &r->state.members, list) {
		if (!ret && !m->present) {
			ret = dmt_link_say(r->link, m->suspected ? DMT_GONE : DMT_PROBE,
					   r->session, m->session);
			r->probes += !ret && !m->suspected;
		}
		m->suspected = !ret && !m->present;
		m->present = false;
	}
	return ret;
}

int dmt_audit(struct dmt_replica *r)
{
	int ret = 0;

	if (now_ns() < r->audit_at)
		return 0;
	if (r->audit_at && !r->probes)
		ret = dmt_status_survey(r->link, mark_present, &r->state) ?: judge(r);
	r->audit_at = dmt_deadline(period_ms(r));
	return ret;
}

/* The time for an answer counts from the delivery. */
void dmt_audit_probed(struct dmt_replica *r, const struct dmt_msg *probe)
{
	r->ready_due |= probe->ref == r->session;
	/* A client does not read the ring. If this answer cannot be sent, its leases are fenced. */
	if (dmt_share_is_connected(&r->share, probe->ref))
		dmt_link_say(r->link, DMT_READY, probe->ref, 1);
	if (probe->session == r->session && r->probes) {
		r->probes--;
		r->audit_at = 0;
	}
}
