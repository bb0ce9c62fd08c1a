// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Detection of sessions whose members have left the ring without an event
 *
 * The kernel drops DMRING_EV_LEFT if many members leave while the ring is full or between two
 * views. The leases of those sessions would then never end. But a member's status always disappears
 * with the member, so replicas periodically audit the sessions against the statuses. The statuses
 * of other hosts may be late, or dropped by a quota. So a session is ended only if its status is
 * missing in two audits, and it has not answered a PROBE between them.
 */
#include "replica.h"

#define AUDIT_MS	1000
#define PERIODS_MAX	10	/* the longest period between audits, in units of AUDIT_MS */

static void mark_present(const struct dmt_presence *p, void *state)
{
	struct dmt_member *m = dmt_state_member(state, p->session);

	if (m)
		m->present = true;
}

/*
 * One auditor would suffice, but it may be dead itself. So all replicas audit, and each does so
 * less often the more older replicas there are.
 */
static int period_ms(const struct dmt_replica *r)
{
	struct dmt_member *m;
	int place = 1;

	cds_list_for_each_entry(m, &r->state.members, list) {
		if (m->session == r->session || place == PERIODS_MAX)
			break;
		place += !m->suspected && !(m->flags & DMT_CLIENT);
	}
	return place * AUDIT_MS;
}

static int probe_missing(struct dmt_replica *r)
{
	struct dmt_member *m;
	int ret = 0;

	cds_list_for_each_entry(m, &r->state.members, list) {
		if (!ret && !m->present) {
			ret = dmt_link_send_head(r->link, m->suspected ? DMT_GONE : DMT_PROBE,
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
		ret = dmt_status_survey(r->link, mark_present, &r->state) ?: probe_missing(r);
	r->audit_at = deadline_in(period_ms(r));
	return ret;
}

/* Handles a delivered PROBE. The prober's period restarts, so the session has time to answer. */
void dmt_audit_probed(struct dmt_replica *r, const struct dmt_msg *probe)
{
	r->ready_due |= probe->ref == r->session;
	/*
	 * A keeper answers for its connected clients, which do not read the ring. If sending fails,
	 * the client's session ends, which is safe: nobody gets its locks until it has had time to
	 * stop.
	 */
	if (dmt_server_is_connected(&r->server, probe->ref))
		dmt_link_send_head(r->link, DMT_READY, probe->ref, 1);
	if (probe->session == r->session && r->probes) {
		r->probes--;
		r->audit_at = 0;
	}
}
