// SPDX-License-Identifier: GPL-2.0-only
/* The status message that explains why a ring is not connected or is stalled. */
#include "core-internal.h"

/* Describe a cause that does not depend on the links. Returns false if there is none. */
static bool describe_view(const struct dmring_core *c, char *why)
{
	if (dmring_core_lacks_view(c) && !c->change.number)
		dmring_why(why, 0, "host %u is not in a view yet and is waiting to be admitted",
			   c->cfg.node);
	else if (c->change.phase != DMRING_PHASE_RUN)
		dmring_why(why, 0,
			   "host %u is in a view change: view %u is prepared but not yet installed",
			   c->cfg.node, c->change.number);
	else if (c->view.count < 2 && c->view.number == DMRING_VIEW_STATIC)
		dmring_why(why, 0, "host %u has no peers yet", c->cfg.node);
	else if (!c->view.quorum)
		dmring_why(why, 0, "view %u has no quorum; messages wait for the next view",
			   c->view.number);
	else
		return false;
	return true;
}

/* Pick the failed link to report. Prefer a rejection, whose message suggests a fix. */
static const struct dmring_session *failed_link(const struct dmring_core *c)
{
	bool out_down = c->out.state != DMRING_SESSION_STREAM;
	bool in_down = c->in.state != DMRING_SESSION_STREAM;

	if (in_down && c->in.refused && !c->out.refused)
		return &c->in;
	if (out_down)
		return &c->out;
	return in_down ? &c->in : NULL;
}

static void describe_link(const struct dmring_core *c, const struct dmring_session *s, char *why)
{
	if (s->why[0])
		dmring_why(why, 0, "%s", s->why);
	else if (s->dir == DMRING_OUT)
		dmring_why(why, 0, "connecting to host %u", dmring_core_succ(c));
	else
		dmring_why(why, 0,
			   "host %u has not connected yet; check that it has this host's address",
			   dmring_core_pred(c));
}

/*
 * Both links of this host are up. Its heartbeat counts the consecutive links before this host that
 * are up, so the link before those is the one that is down.
 */
static void describe_chain(const struct dmring_core *c, char *why)
{
	const struct dmring_view *v = &c->view;
	u16 to = (v->self + v->count - c->chain.chain % v->count) % v->count;
	u16 from = (to + v->count - 1) % v->count;

	dmring_why(why, 0,
		   "the link from host %u to host %u is down; run \"ringctl ring show\" on those hosts for the cause",
		   v->node[from], v->node[to]);
}

static bool window_is_full(const struct dmring_core *c)
{
	return c->gate && (c->window.want > c->window.released ||
			   (c->window.lent && c->window.blocked));
}

void dmring_core_why(const struct dmring_core *c, char *why)
{
	const struct dmring_session *s = failed_link(c);
	u32 len;

	why[0] = '\0';
	if (!c->cfg.network || describe_view(c, why) || c->closed || c->view.count < 2)
		return;
	if (s)
		describe_link(c, s, why);
	else
		describe_chain(c, why);
	len = strlen(why);
	if (window_is_full(c))
		dmring_why(why + len, 0, "; the window is full, so messages wait");
}
