// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Outages: times in which this host hears no quorum
 *
 * Silence, broken links and failed probes then say nothing about any other host. When the network
 * returns, the first hosts that find each other would exclude the rest. So an exclusion waits until
 * all evidence has been renewed. A host that has died is still silent then.
 */
#include "internal.h"

/* Just the time after which a broken link can make a silent host missing */
static u64 silence_limit(const struct coordinator *c)
{
	return max(c->cfg.dead / 4, 2 * detector_round_interval(c)) + 2 * c->lag;
}

/*
 * The wait is no longer than the outage, so a voter that keeps stalling cannot prolong it. A short
 * silence after a long outage does not end the earlier wait.
 */
static void note_outage(struct coordinator *c)
{
	struct outage *o = &c->outage;
	u64 length = min(c->now - o->quorum_at, c->now - c->degraded_at + c->cfg.dead);
	u64 left = outage_is_recent(c) ? o->at + o->wait - c->now : 0;
	u16 i;

	o->at = c->now;
	o->wait = max(left, min(length, detector_reply_timeout(c)));

	for (i = 0; i < c->count; i++)
		if (c->known[i].probe.result != PROBE_OK)
			probe_forget(&c->known[i].probe);
}

void outage_run(struct coordinator *c)
{
	struct outage *o = &c->outage;
	u64 since = c->now - min(c->now, silence_limit(c));

	if (!c->degraded_at || !votes_live(&c->votes)) {
		*o = (struct outage){ };
		return;
	}

	if (quorum_is_heard(c, &c->plan, max(since, c->degraded_at))) {
		o->at = o->lasts ? c->now : o->at;
		o->lasts = false;
		o->quorum_at = c->now;
	} else if (c->degraded_at < since) {
		o->lasts = true;
		note_outage(c);
	}
}

bool outage_is_recent(const struct coordinator *c)
{
	return c->now < c->outage.at + c->outage.wait;
}
