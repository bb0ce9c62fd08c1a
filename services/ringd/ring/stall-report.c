// SPDX-License-Identifier: GPL-2.0-or-later
/* What the operator and the other hosts are told about a view change that makes no progress */
#include "common/util/log.h"
#include "ring.h"

#define SECOND		(1000 * DMRING_NS_PER_MS)
/* MESSAGE_REJECTION: version (1), kind (1), node ID (4), enum stall_step (1), text */
#define REJECTION_HEADER	7

#define STALL \
	"the change to view %u has made no progress for %llu s: the %s step waits for %s: %.*s"
#define REJECTED_HINT \
	"correct that; or run \"ringctl ring del %s\" there, so that the host joins again with a " \
	"gap; or stop its ringd, if the other hosts are a quorum"
#define ABSENT_HINT \
	"run \"ringctl health\" there; if its state is lost, see \"ringctl host remove\""

static const char *const step_names[STALL_STEPS] = { "prepare", "fill", "vote", "install" };

/*
 * Steps that a kernel rejects
 */

static void send_rejection(struct managed_ring *mr, const struct obstacle *o)
{
	u8 buf[REJECTION_HEADER + STALL_TEXT_SIZE] = { MESSAGE_VERSION, MESSAGE_REJECTION };
	size_t len = strlen(o->reason);
	u16 i;

	put_unaligned_le32(o->node, buf + 2);
	buf[6] = o->step;
	memcpy(buf + REJECTION_HEADER, o->reason, len);

	for (i = 0; i < mr->hosts.count; i++)
		share_send(mr, mr->hosts.of[i].contact.node, buf, REJECTION_HEADER + len);
}

void stall_note_rejection(struct managed_ring *mr, enum stall_step step, const char *reason)
{
	struct obstacle o = { .step = step, .cause = STALL_REJECTED, .node = mr->transport.node };
	u64 now = loop_now();

	snprintf(o.reason, sizeof(o.reason), "%s", reason);
	if (!stall_add_rejection(&mr->stall, &o, now) || now < mr->rejection_sent_at + SECOND)
		return;

	mr->rejection_sent_at = now;
	send_rejection(mr, &o);
}

void stall_receive_rejection(struct managed_ring *mr, const u8 *buf, size_t len)
{
	struct obstacle o = { .cause = STALL_REJECTED };

	if (len <= REJECTION_HEADER || buf[6] >= STALL_STEPS)
		return;

	o.node = get_unaligned_le32(buf + 2);
	o.step = buf[6];
	snprintf(o.reason, sizeof(o.reason), "%.*s", (int)(len - REJECTION_HEADER),
		 buf + REJECTION_HEADER);
	if (hosts_find(&mr->hosts, o.node))
		stall_add_rejection(&mr->stall, &o, loop_now());
}

/*
 * The problem
 */

/* A host that cannot write is as silent as a dead one, but its remedy is less obvious. */
static u32 choose_host(const struct managed_ring *mr, const struct obstacle *o)
{
	const struct dmring_view *last = &mr->c->plan.base;
	u16 i;

	for (i = 0; i < last->count && o->cause == STALL_ABSENT; i++)
		if (diagnose_cannot_vote(mr, last->node[i]))
			return last->node[i];
	return o->node;
}

/* Writes what is wrong with the host to @p->cause, and the remedy to @p->hint. */
static void explain(const struct managed_ring *mr, const struct obstacle *o, struct problem *p)
{
	char source[HOST_NAME_SIZE];

	switch (o->cause) {
	case STALL_REJECTED:
		CAUSE(p, "its kernel rejects the step: %s", o->reason);
		HINT(p, REJECTED_HINT, mr->name);
		break;
	case STALL_DISK:
		CAUSE(p, "a write of its state file does not end");
		HINT(p, DISK_HINT);
		break;
	case STALL_STARVED:
		CAUSE(p, "it does not receive the missing messages from %s",
		      diagnose_label(source, mr, o->source));
		HINT(p, "check the firewalls, the MTU and the packet loss between these two hosts");
		break;
	case STALL_INCOMPLETE:
		CAUSE(p, "it lacks messages of the last view");
		HINT(p, "check its links with \"ringctl peer show %s\" there", mr->name);
		break;
	case STALL_ABSENT:
		CAUSE(p, "%s", mr->c->plan.wait_reason[0] ? mr->c->plan.wait_reason :
							    "it cannot take part");
		HINT(p, ABSENT_HINT);
		break;
	case STALL_NO_ATTEMPT:
	case STALL_IGNORED:
		CAUSE(p, o->cause == STALL_IGNORED ? "it does not follow the leader's request" :
						     "it should lead, but starts no attempt");
		HINT(p, "see \"journalctl -u ringd\" there, and run \"systemctl restart ringd\"");
	}
}

/* Is @cause only a symptom? The diagnosis of host @node may then have the reason. */
static bool is_symptom(const struct managed_ring *mr, enum stall_cause cause, u32 node)
{
	if (diagnose_cannot_vote(mr, node))
		return true;

	return cause != STALL_REJECTED && cause != STALL_DISK && cause != STALL_STARVED;
}

bool stall_describe(const struct managed_ring *mr, struct problem *p)
{
	u64 now = loop_now();
	const struct obstacle *o = stall_obstacle(&mr->stall, now);
	char name[HOST_NAME_SIZE];
	struct problem detail;

	if (!o)
		return false;

	*p = (struct problem){ .step = step_names[o->step], .awaited = choose_host(mr, o) };
	p->unavailable = diagnose_interruption(mr->c);
	if (!is_symptom(mr, o->cause, p->awaited) || !diagnose_host(mr, p->awaited, &detail))
		explain(mr, o, &detail);

	CAUSE(p, STALL, stall_view(mr->c, o), stall_duration(&mr->stall, now) / SECOND, p->step,
	      diagnose_label(name, mr, p->awaited), COORDINATOR_TEXT_SIZE, detail.cause);
	HINT(p, "%s", detail.hint);
	return true;
}

void stall_run(struct managed_ring *mr)
{
	struct problem p;

	stall_update(&mr->stall, mr->c);
	if (mr->stall_logged == mr->stall.since || !stall_describe(mr, &p))
		return;

	mr->stall_logged = mr->stall.since;
	log_ring(mr->name, "%s; %s", p.cause, p.hint);
}
