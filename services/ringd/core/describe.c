// SPDX-License-Identifier: GPL-2.0-or-later
/* The coordinator's log messages */
#include "internal.h"

void describe_append(char text[COORDINATOR_TEXT_SIZE], const char *fmt, ...)
{
	size_t len = strlen(text);
	va_list args;

	va_start(args, fmt);
	vsnprintf(text + len, COORDINATOR_TEXT_SIZE - len, fmt, args);
	va_end(args);
}

const char *describe_exclusion(const struct coordinator *c, const struct known_host *k)
{
	if (k->r.leaves)
		return "drained";
	if (k->missing_since)
		return "not responding";
	if (k->r.holds_back)
		return "kernel error";
	if (impairment_is_loss(&k->impairment))
		return "packet loss";
	if (disk_is_slow(c, &k->r))
		return "slow disk";

	return k->impairment.kind ? "too slow" : "partitioned";
}

/* Hosts of the last view that are not in the next one */
static void add_excluded(const struct coordinator *c, char *text)
{
	const char *prefix = "; excluding host";
	u16 i;

	for (i = 0; i < c->count; i++) {
		if (dmring_view_index(&c->plan.base, c->known[i].node) == DMRING_VIEW_NONE ||
		    role_is_member(c->plan.role[i]))
			continue;
		describe_append(text, "%s %u (%s)", prefix, c->known[i].node,
				describe_exclusion(c, &c->known[i]));
		prefix = ",";
	}
}

static void add_admitted(const struct coordinator *c, char *text)
{
	const char *prefix = "; admitting host";
	u16 i;

	for (i = 0; i < c->count; i++) {
		if (c->plan.role[i] != ROLE_JOINS)
			continue;
		describe_append(text, "%s %u", prefix, c->known[i].node);
		prefix = ",";
	}
}

static void add_relieved(const struct coordinator *c, char *text)
{
	u16 i = sequencer_to_relieve(c, &c->plan);

	if (i < c->count && c->plan.role[i] == ROLE_STAYS)
		describe_append(text, "; replacing host %u as the sequencer (%s)", c->known[i].node,
				describe_exclusion(c, &c->known[i]));
}

void describe_attempt(const struct coordinator *c)
{
	char text[COORDINATOR_TEXT_SIZE] = "";

	if (c->tries)
		return;
	describe_append(text, "starting the change to view %u", c->plan.number);
	add_excluded(c, text);
	add_admitted(c, text);
	add_relieved(c, text);
	if (!voters_same(&c->plan.voters, &c->plan.next_voters))
		describe_append(text, "; changing the voters");
	c->ops->log(c->host, text);
}

void describe_failure(const struct coordinator *c, u16 i, const char *cause)
{
	char text[COORDINATOR_TEXT_SIZE] = "";
	u32 node = c->known[i].node;

	if (c->tries)
		return;

	if (!cause)
		describe_append(text, "no longer waiting for host %u to confirm view %u", node,
				c->plan.number);
	else
		describe_append(text, "attempt %u at view %u failed: host %u %s", c->attempt,
				c->plan.number, node, cause);
	c->ops->log(c->host, text);
}

void describe_earlier_record(const struct coordinator *c, u32 node)
{
	char text[COORDINATOR_TEXT_SIZE] = "";

	describe_append(text, "completing an earlier attempt at view %u, in which host %u voted",
			c->plan.number, node);
	c->ops->log(c->host, text);
}

void describe_lost_place(const struct coordinator *c)
{
	char text[COORDINATOR_TEXT_SIZE] = "";

	describe_append(text,
			"view %u was chosen in an attempt that this host cannot complete; it joins the next view, and its readers get a gap",
			c->votes.disk.view.number);
	c->ops->log(c->host, text);
}

void describe_rollback(const struct coordinator *c, u32 node)
{
	char text[COORDINATOR_TEXT_SIZE] = "";

	describe_append(text,
			"host %u has an outdated state file, possibly restored from a backup; it cannot vote in this view",
			node);
	c->ops->log(c->host, text);
}
