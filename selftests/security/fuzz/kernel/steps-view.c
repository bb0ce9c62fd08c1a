// SPDX-License-Identifier: GPL-2.0-only
/*
 * Steps of a view change. The kernel accepts a record only if its incarnations and cuts are exact,
 * and no mutation would guess them. So these steps compute the record as a coordinator does, from
 * what the hosts report.
 */
#include <sys/param.h>

#include "steps.h"

#define VIEW(name)	DMRING_A_VIEW_##name
#define HOST(name)	DMRING_A_VIEW_HOST_##name
#define CUTS_MAX	16
#define FILL_MS		200

/* The next view, merged from the reports of its hosts */
struct plan {
	unsigned int host;		/* whose report is being read */
	uint32_t number[HOSTS_WIRED];	/* of each host's view */
	uint64_t incarnation[HOSTS_WIRED];
	uint32_t joining;		/* bit mask of hosts */
	uint32_t last;			/* the highest view number */
	uint32_t prepared;
	uint32_t attempt;
	uint64_t base;
	uint64_t ordered;
	uint64_t safe;
	uint8_t order;
	bool incomplete;		/* a host lacks messages of the cut */
	unsigned int cuts;
	struct {
		uint32_t node;
		uint64_t seq;
	} cut[CUTS_MAX];
};

static void merge_cuts(struct plan *p, const struct nlattr *view)
{
	const struct nlattr *attr;
	unsigned int i = 0;

	mnl_attr_for_each_nested(attr, view) {
		if (mnl_attr_get_type(attr) != VIEW(HOST) || i == CUTS_MAX)
			continue;
		p->cut[i].node = family_find(attr, HOST(NODE));
		p->cut[i].seq = MAX(p->cut[i].seq, family_find(attr, HOST(SEQ)));
		p->cuts = ++i;
	}
}

static void merge_report(const struct nlattr *view, void *arg)
{
	bool joins = family_find(view, VIEW(JOIN));
	struct plan *p = arg;

	p->number[p->host] = family_find(view, VIEW(NUMBER));
	p->last = MAX(p->last, p->number[p->host]);
	p->prepared = MAX(p->prepared, family_find(view, VIEW(PREPARED)));
	p->attempt = MAX(p->attempt, family_find(view, VIEW(ATTEMPT)));
	p->incarnation[p->host] = family_find(view, joins ? VIEW(NEXT_INCARNATION) :
							    VIEW(INCARNATION));
	p->joining |= joins << p->host;
	if (joins)
		return;
	p->base = family_find(view, VIEW(BASE));
	p->ordered = MAX(p->ordered, family_find(view, VIEW(ORDERED)));
	p->safe = MAX(p->safe, family_find(view, VIEW(SAFE)));
	merge_cuts(p, view);
}

static void read_order(const struct nlattr *ring, void *plan)
{
	((struct plan *)plan)->order = family_find(ring, DMRING_A_RING_ORDER);
}

static int ask_hosts(const struct step *s, struct plan *p, unsigned int cmd, family_reply_fn fn)
{
	struct rig_req r;
	int ret = 0;

	for_each_host(p->host, ARG(s, HOSTS)) {
		family_request(&r, cmd, false, program_name(ARG(s, RING)));
		ret = family_send(&r, p->host, fn, p) ?: ret;
	}
	return ret;
}

static void begin(const struct step *s, struct rig_req *r, unsigned int cmd, uint32_t number,
		  uint32_t attempt)
{
	family_request(r, cmd, false, program_name(ARG(s, RING)));
	mnl_attr_put_u32(r->nlh, VIEW(NUMBER), number);
	mnl_attr_put_u32(r->nlh, VIEW(ATTEMPT), attempt);
}

/* The patches of the step "view" belong to its fill. */
static int send_step(const struct step *s, struct rig_req *r, int cmd, unsigned int host)
{
	if (s->type->patched == cmd)
		step_patch_request(s, r, cmd);
	return family_send_injected(r, host, NULL, NULL);
}

/* A host also joins if it has no view yet, or an outdated one. */
int step_prepare(const struct step *s)
{
	struct plan p = { };
	struct rig_req r;
	unsigned int host;
	int ret = ask_hosts(s, &p, DMRING_CMD_VIEW_GET, merge_report);

	for_each_host(host, ARG(s, HOSTS)) {
		begin(s, &r, DMRING_CMD_VIEW_PREPARE, p.last + 1, p.attempt + 1);
		if ((ARG(s, JOIN) | p.joining) & BIT(host) || p.number[host] != p.last)
			mnl_attr_put(r.nlh, VIEW(JOIN), 0, "");
		ret = send_step(s, &r, DMRING_CMD_VIEW_PREPARE, host) ?: ret;
	}
	return ret;
}

static void put_hosts(const struct step *s, struct nlmsghdr *nlh, const struct plan *p)
{
	struct nlattr *nest;
	unsigned int host;

	for_each_host(host, ARG(s, HOSTS)) {
		nest = mnl_attr_nest_start(nlh, VIEW(HOST));
		mnl_attr_put_u32(nlh, HOST(NODE), host + 1);
		mnl_attr_put_u64(nlh, HOST(INCARNATION), p->incarnation[host]);
		if (!(p->joining & BIT(host)))
			mnl_attr_put(nlh, HOST(STAYS), 0, "");
		mnl_attr_nest_end(nlh, nest);
	}
}

/* value=N: the last cut is N messages too long. Returns the base of the next view. */
static uint64_t put_cuts(const struct step *s, struct nlmsghdr *nlh, const struct plan *p)
{
	uint64_t seq, base = p->base + 1;
	struct nlattr *nest;
	unsigned int i;

	for (i = 0; i < p->cuts; i++, base += seq) {
		seq = p->cut[i].seq + (i == p->cuts - 1 ? (int32_t)ARG(s, VALUE) : 0);
		nest = mnl_attr_nest_start(nlh, VIEW(CUT));
		mnl_attr_put_u32(nlh, HOST(NODE), p->cut[i].node);
		mnl_attr_put_u64(nlh, HOST(SEQ), seq);
		mnl_attr_nest_end(nlh, nest);
	}
	return base;
}

static void put_record(const struct step *s, struct nlmsghdr *nlh, const struct plan *p)
{
	bool safe_only = p->order == DMRING_ORDER_SAFE && ARG(s, MINORITY);
	uint64_t base = put_cuts(s, nlh, p);

	put_hosts(s, nlh, p);
	mnl_attr_put_u32(nlh, VIEW(PREV), p->prepared - 1);
	if (!ARG(s, MINORITY))
		mnl_attr_put(nlh, VIEW(QUORUM), 0, "");
	if (p->order == DMRING_ORDER_FIFO)
		return;
	mnl_attr_put_u64(nlh, VIEW(BASE), base);
	mnl_attr_put_u64(nlh, VIEW(ORDERED), safe_only ? p->safe : p->ordered);
}

int step_fill(const struct step *s)
{
	struct plan p = { };
	struct rig_req r;
	unsigned int host;
	int ret = ask_hosts(s, &p, DMRING_CMD_VIEW_GET, merge_report) ?:
		  ask_hosts(s, &p, DMRING_CMD_RING_GET, read_order);

	for_each_host(host, ARG(s, HOSTS)) {
		begin(s, &r, DMRING_CMD_VIEW_FILL, p.prepared, p.attempt);
		put_record(s, r.nlh, &p);
		ret = send_step(s, &r, DMRING_CMD_VIEW_FILL, host) ?: ret;
	}
	return ret;
}

static void read_incomplete(const struct nlattr *view, void *plan)
{
	struct plan *p = plan;

	if (family_find(view, VIEW(PHASE)) == DMRING_VIEW_PHASE_FILL &&
	    !family_find(view, VIEW(COMPLETE)))
		p->incomplete = true;
}

static bool are_complete(const struct step *s)
{
	struct plan p = { };

	ask_hosts(s, &p, DMRING_CMD_VIEW_GET, read_incomplete);
	return !p.incomplete;
}

/*
 * A host that installs stops serving the others' fill, so all of them must be complete first.
 * value=N: unless N is 0, the install may have to wait for read leases.
 */
int step_install(const struct step *s)
{
	struct plan p = { };
	struct rig_req r;
	unsigned int host;
	int ret = ask_hosts(s, &p, DMRING_CMD_VIEW_GET, merge_report);

	rig_await(step_patience(FILL_MS), are_complete(s), rig_sleep(10));
	for_each_host(host, ARG(s, HOSTS)) {
		begin(s, &r, DMRING_CMD_VIEW_INSTALL, p.prepared, p.attempt);
		if (!ARG(s, VALUE))
			mnl_attr_put(r.nlh, VIEW(ALL_PREPARED), 0, "");
		ret = send_step(s, &r, DMRING_CMD_VIEW_INSTALL, host) ?: ret;
	}
	return ret;
}

int step_view(const struct step *s)
{
	return step_prepare(s) ?: step_fill(s) ?: step_install(s);
}
