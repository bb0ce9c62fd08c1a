// SPDX-License-Identifier: GPL-2.0-or-later
/* What is wrong with a ring and its hosts, and what to do about it */
#include "common/proto/ringd-client.h"
#include "common/util/log.h"
#include "core/report.h"
#include "core/coordinator.h"
#include "ring.h"

#define SECOND		(1000 * DMRING_NS_PER_MS)
#define SIGN_LIFETIME	(35 * SECOND)	/* a host of a large ring may send only every 30 s */
#define FAULT_HEADER	6	/* MESSAGE_FAULT: version (1), kind (1), node ID (4), text */
#define CANNOT_VOTE	"%s cannot vote: %s"
#define RESTORE_PEER	"restore its \"peer\" line on host %u, and reload ringd there"
#define LACK_TIME	(3 * SECOND)	/* a starting host is heard on its base ring first */
#define LACK_LOGGED	(~0ULL)
#define LIKE_HINT \
	"a ring with \"like %s\" needs its line on all hosts of that ring; add it, and run " \
	"\"systemctl reload ringd\"; a ring for fewer hosts needs its own \"peer\" lines and port"
#define SEE_PORTS	"; \"ringctl ports\" lists what must be open"

/* The host that is being examined. @host is NULL for this host, and if its address is unknown. */
struct subject {
	const struct managed_ring *mr;
	const struct coordinator *c;
	const struct known_host *k;
	const struct host *host;
	char label[HOST_NAME_SIZE];
};

static const struct host *find_host(const struct managed_ring *mr, u32 node)
{
	return hosts_find((struct hosts *)&mr->hosts, node);
}

const char *diagnose_host_name(const struct managed_ring *mr, u32 node)
{
	const struct host *host = find_host(mr, node);

	return node == mr->transport.node ? mr->host_name : host ? host->name : "";
}

static const struct addr *addr_of(const struct managed_ring *mr, u32 node)
{
	const struct host *host = find_host(mr, node);

	return host ? hosts_addr(host) : &mr->at;
}

const char *diagnose_label(char text[HOST_NAME_SIZE], const struct managed_ring *mr, u32 node)
{
	const char *name = diagnose_host_name(mr, node);

	if (*name)
		snprintf(text, HOST_NAME_SIZE, "%s", name);
	else
		snprintf(text, HOST_NAME_SIZE, "host %u", node);
	return text;
}

/*
 * Faults that a host reports about itself
 */

static bool has_fault(const struct managed_ring *mr)
{
	return mr->fault[0] && (!mr->c->poll_ok || mr->c->votes.store_failed);
}

void diagnose_send_fault(struct managed_ring *mr)
{
	u8 buf[FAULT_HEADER + HOST_FAULT_SIZE] = { MESSAGE_VERSION, MESSAGE_FAULT };
	size_t len = strlen(mr->fault);
	u16 i;

	if (!has_fault(mr) || loop_now() < mr->fault_sent_at + SECOND)
		return;
	mr->fault_sent_at = loop_now();
	put_unaligned_le32(mr->transport.node, buf + 2);
	memcpy(buf + FAULT_HEADER, mr->fault, len);
	for (i = 0; i < mr->hosts.count; i++)
		share_send(mr, mr->hosts.of[i].contact.node, buf, FAULT_HEADER + len);
}

void diagnose_receive_fault(struct managed_ring *mr, const u8 *buf, size_t len)
{
	char name[HOST_NAME_SIZE];
	struct host *host;

	if (len <= FAULT_HEADER)
		return;
	host = hosts_find(&mr->hosts, get_unaligned_le32(buf + 2));
	if (!host)
		return;
	snprintf(host->fault, sizeof(host->fault), "%.*s", (int)(len - FAULT_HEADER),
		 buf + FAULT_HEADER);
	if (!host->fault_at || loop_now() > host->fault_at + SIGN_LIFETIME)
		log_ring(mr->name, CANNOT_VOTE, diagnose_label(name, mr, host->contact.node),
			 host->fault);
	host->fault_at = loop_now();
}

/*
 * Hosts. Each check returns true if it has described a problem.
 */

static bool is_self(const struct subject *h)
{
	return h->k == &h->c->known[h->c->self];
}

/* The sign is newer than the host's last report, and the host still repeats it. */
static bool is_current(const struct subject *h, u64 at)
{
	return at > h->k->heard_at && loop_now() < at + SIGN_LIFETIME;
}

bool diagnose_cannot_vote(const struct managed_ring *mr, u32 node)
{
	u16 i = roster_index(mr->c, node);
	const struct subject h = { .k = &mr->c->known[i], .host = find_host(mr, node) };

	if (i == mr->c->self)
		return has_fault(mr);

	return i < mr->c->count && h.host && is_current(&h, h.host->fault_at);
}

static bool check_fault(const struct subject *h, struct problem *p)
{
	if (!diagnose_cannot_vote(h->mr, h->k->node))
		return false;
	CAUSE(p, CANNOT_VOTE, h->label, h->host ? h->host->fault : h->mr->fault);
	HINT(p, "correct that; the host then joins by itself");
	return true;
}

static bool check_key(const struct subject *h, struct problem *p)
{
	const struct host *via = find_host(share_carrier(h->mr), h->k->node);

	if (!via || !is_current(h, via->bad_key_at))
		return false;
	CAUSE(p, "%s uses a different key", h->label);
	HINT(p, "install the same key file on all hosts, and run \"systemctl reload ringd\"");
	return true;
}

static bool check_release(const struct subject *h, struct problem *p)
{
	const struct host *via = find_host(share_carrier(h->mr), h->k->node);

	if (!via || !is_current(h, via->outdated_at))
		return false;

	CAUSE(p, "%s has a ringd " OUTDATED_CAUSE, h->label);
	HINT(p, OUTDATED_HINT);
	return true;
}

static bool check_compatible(const struct subject *h, struct problem *p)
{
	if (h->host && h->host->differs & OPTIONS_TLS) {
		CAUSE(p, "%s has a different \"encrypt\" setting", h->label);
		HINT(p, "use \"encrypt tls\" on all hosts or on none");
	} else if (h->host && h->host->differs) {
		CAUSE(p, "%s has a different \"order\" or \"identify\" setting", h->label);
		HINT(p, "correct its file, reload, and run \"ringctl ring del %s\" there",
		     h->mr->name);
	}
	return p->cause[0];
}

static bool is_any_silent(const struct coordinator *c)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		if (c->known[i].missing_since && roster_needs(c, i))
			return true;
	return false;
}

/* A host that the others have removed sees only that it was drained, and that they are silent. */
static bool check_drained(const struct subject *h, struct problem *p)
{
	const char *removed = is_self(h) && is_any_silent(h->c) ?
			      "if the others have removed it, stop its ringd; otherwise, " : "";
	u32 omitter = is_self(h) ? drain_find_omitter(h->mr) : 0;

	if (!h->k->r.leaves)
		return false;
	if (h->c->plan.voters.count && role_is_member(h->c->plan.role[h->k - h->c->known])) {
		CAUSE(p, "%s is being drained, but the majority needs it", h->label);
		HINT(p, "%sbring another host back first", removed);
		if (omitter)
			describe_append(p->hint, ", or " RESTORE_PEER, omitter);
		return true;
	}
	if (omitter) {
		CAUSE(p, "%s is drained, because host %u does not list it", h->label, omitter);
		HINT(p, "%s" RESTORE_PEER, removed, omitter);
		return true;
	}
	CAUSE(p, "%s is drained", h->label);
	HINT(p, "%sto let it join again, run \"systemctl restart ringd\" there", removed);
	if (!is_self(h))
		describe_append(p->hint, ", or restore its \"peer\" line if a file lacks it");
	return true;
}

static bool check_jobs(const struct subject *h, struct problem *p)
{
	if (!h->k->r.awaits_jobs || h->k->missing_since)
		return false;

	CAUSE(p, "%s is being drained, and waits for jobs", h->label);
	HINT(p, "\"ringctl host drain %s\" there names them; a restart of ringd ends the drain",
	     (h->mr->base ?: h->mr)->name);
	return true;
}

/* Host @node runs the base ring, but not this follower. */
static bool lacks_follower(const struct managed_ring *mr, u32 node)
{
	return mr->base && find_host(mr, node) && !ring_hears(mr, node) &&
	       ring_hears(mr->base, node);
}

static bool check_follower(const struct subject *h, struct problem *p)
{
	const struct managed_ring *mr = h->mr;

	if (!lacks_follower(mr, h->k->node))
		return false;

	CAUSE(p, "%s runs ring \"%s\", but not ring \"%s\"", h->label, mr->base->name, mr->name);
	if (mr->is_control)
		HINT(p, "install the same dmring.conf there, and run \"systemctl reload ringd\"");
	else
		HINT(p, LIKE_HINT, mr->base->name);
	return true;
}

static bool check_silent(const struct subject *h, struct problem *p)
{
	const struct votes *v = &h->c->votes;
	char at[ADDR_TEXT_SIZE];

	if (is_self(h) || (h->k->heard_at && !h->k->missing_since))
		return false;
	if (!h->host || !hosts_addr(h->host)->len) {
		CAUSE(p, "the address of %s is unknown", h->label);
		HINT(p, "check that dmring.conf has its \"peer\" line, and that the name resolves");
		return true;
	}
	CAUSE(p, "the ringd of %s does not answer on UDP %s", h->label,
	      addr_text(hosts_addr(h->host), at));
	if (votes_live(v) && v->k.closed && votes_has(v, h->k->node))
		HINT(p, "check its ringd and its firewall; the next view change would exclude it");
	else
		HINT(p, "check that the host is up, that its ringd runs, and its firewall");
	return true;
}

static void describe_impairment(const struct subject *h, struct problem *p)
{
	const struct impairment *i = &h->k->impairment;

	switch (i->kind) {
	case IMPAIRMENT_DELAY:
		CAUSE(p, "%s has a round trip of %.0f ms (other hosts: %.1f ms)", h->label,
		      i->figure / 1e3, i->usual / 1e3);
		HINT(p, "check its route, and other traffic on its link");
		break;
	case IMPAIRMENT_STALLS:
		CAUSE(p, "%s keeps stalling for up to %.0f ms (other hosts: %.0f ms)", h->label,
		      i->figure / 1e3, i->usual / 1e3);
		HINT(p, "check its CPU limit, its load, its swapping and the jitter of its link");
		break;
	case IMPAIRMENT_RATE:
		CAUSE(p, "%s has a link of only %.1f Mbit/s (other hosts: at least %.0f Mbit/s)",
		      h->label, i->figure / 1e3, min_t(u32, i->usual, METER_FAST) / 1e3);
		HINT(p, "check the speed and the rate limits of its link");
		break;
	default:
		CAUSE(p, "%s has %.1f %% packet loss on round trips (other hosts: %.1f %%)",
		      h->label, i->figure / 10.0, i->usual / 10.0);
		HINT(p, "check its cable, its switch port, and \"ip -s link\" there");
		describe_append(p->hint, "; if ping loses nothing, check its filters for TCP");
	}
}

static bool check_impaired(const struct subject *h, struct problem *p)
{
	const struct coordinator *c = h->c;
	bool is_inside = dmring_view_index(&c->plan.base, h->k->node) != DMRING_VIEW_NONE;

	if (!blame_is_firm(h->k))
		return false;

	describe_impairment(h, p);
	describe_append(p->cause, is_inside ? ", and holds the ring back" : ", and is excluded");

	if (!is_inside)
		describe_append(p->hint, "; it joins again when it has recovered");
	else if (c->cfg.excludes_slow)
		describe_append(p->hint, "; if this lasts, it is excluded where the quorum allows");
	else
		describe_append(p->hint, "; to take it out, run \"ringctl host drain %s\" there",
				(h->mr->base ?: h->mr)->name);
	return true;
}

static void log_impairment(const struct managed_ring *mr, struct known_host *k)
{
	struct subject h = { .mr = mr, .c = mr->c, .k = k };
	struct problem p;

	diagnose_label(h.label, mr, k->node);
	k->impairment_logged = k->impairment.kind;

	if (k->impairment.kind) {
		describe_impairment(&h, &p);
		log_ring(mr->name, "%s; %s", p.cause, p.hint);
	} else if (!k->missing_since && meter_can_compare(&mr->meter)) {
		log_ring(mr->name, "%s is no longer slower than the other hosts", h.label);
	} else if (!k->missing_since) {
		log_ring(mr->name, "%s may still be slow: a comparison needs three running hosts",
			 h.label);
	}
}

void diagnose_log_impairments(struct managed_ring *mr)
{
	struct known_host *k;

	for (k = mr->c->known; k < mr->c->known + mr->c->count; k++) {
		bool is_worse = blame_is_firm(k) && k->impairment.kind > k->impairment_logged;
		bool has_recovered = k->impairment_logged && !k->impaired_since;

		if (is_worse || has_recovered)
			log_impairment(mr, k);
	}
}

static bool check_disk(const struct subject *h, struct problem *p)
{
	if (!disk_is_slow(h->c, &h->k->r))
		return false;

	CAUSE(p, "%s has a slow disk: a write of its state file takes %.1f s", h->label,
	      h->k->r.write_ms / 1e3);
	HINT(p, DISK_HINT);

	if (dmring_view_index(&h->c->plan.base, h->k->node) == DMRING_VIEW_NONE)
		describe_append(p->hint, "; the host joins again when it has recovered");
	return true;
}

static bool check_deaf(const struct subject *h, struct problem *p)
{
	if (is_self(h) || !report_misses(&h->k->r, h->mr->transport.node))
		return false;
	CAUSE(p, "%s is heard, but does not hear this host", h->label);
	HINT(p, "check that its firewall passes UDP %u" SEE_PORTS,
	     ntohs(addr_port(addr_of(h->mr, h->k->node))));
	return true;
}

/* This host's own measurements come before the verdict of the observers. */
static bool may_be_lossy(const struct managed_ring *mr, const struct known_host *k)
{
	return k->impaired_since || findings_doubt_path(&(mr->base ?: mr)->meter, k->node);
}

static enum probe_result lasting_result(const struct known_host *from, const struct known_host *to)
{
	u16 n;

	for (n = 0; n < from->r.probes && !from->missing_since; n++)
		if (from->r.probe[n].node == to->node && from->r.probe[n].lasting)
			return from->r.probe[n].result;
	return PROBE_NONE;
}

/* The lasting failure of the probes from @from to @to, or PROBE_NONE if it shows no cause */
static enum probe_result failure(const struct managed_ring *mr, const struct known_host *from,
				 const struct known_host *to)
{
	enum probe_result result = lasting_result(from, to);

	if (!result || result == PROBE_LOST)
		return PROBE_NONE;

	/* Packet loss makes probes fail without any firewall. */
	return may_be_lossy(mr, from) || may_be_lossy(mr, to) ? PROBE_NONE : result;
}

/* The number of hosts whose probes to @k fail, plus those that @k fails to probe */
static u16 count_failures(const struct managed_ring *mr, const struct known_host *k)
{
	const struct coordinator *c = mr->c;
	const struct known_host *o;
	u16 n = 0;

	for (o = c->known; o < c->known + c->count; o++)
		n += !!failure(mr, o, k) + !!failure(mr, k, o);
	return n;
}

static void describe_link(const struct subject *h, struct problem *p, enum probe_result result,
			  const char *from)
{
	in_port_t port = addr_port(addr_of(share_carrier(h->mr), h->k->node));
	const char *dev = share_link_dev(h->mr);

	if (result == PROBE_MTU) {
		CAUSE(p, "small packets from %s reach %s, but full-size packets do not", from,
		      h->label);
		HINT(p, "check the MTU of the path, and that ICMP is not filtered");
		return;
	}
	if (result == PROBE_TUNNEL)
		CAUSE(p, "%s answers on UDP %u, but not on UDP %u (WireGuard), from %s", h->label,
		      ntohs(port), ntohs(ringd_tunnel_port(port)), from);
	else
		CAUSE(p, "%s answers on UDP %u, but %s TCP %u%s%s, from %s", h->label, ntohs(port),
		      result == PROBE_REFUSED ? "rejects" : "not on", ntohs(port),
		      *dev ? " in " : "", dev, from);
	HINT(p, "check its firewall" SEE_PORTS);
}

static void describe_outgoing(const struct subject *h, struct problem *p, enum probe_result result,
			      const char *to)
{
	if (result == PROBE_MTU) {
		CAUSE(p, "small packets from %s reach %s, but full-size packets do not", h->label,
		      to);
		HINT(p, "check the MTU of the path, and that ICMP is not filtered");
		return;
	}
	CAUSE(p, "%s cannot connect to %s", h->label, to);
	HINT(p, result == PROBE_LOCAL ? "see the journal of its ringd" :
					"check its firewall for outgoing connections" SEE_PORTS);
}

/* A broken path is blamed on the end that has more failures, or else on the receiver. */
static bool check_links(const struct subject *h, struct problem *p)
{
	u16 own = count_failures(h->mr, h->k);
	const struct known_host *o, *end = h->c->known + h->c->count;
	char other[HOST_NAME_SIZE];
	enum probe_result result;

	for (o = h->c->known; o < end && own && !p->cause[0]; o++) {
		result = failure(h->mr, o, h->k);
		if (result && result != PROBE_LOCAL && own >= count_failures(h->mr, o))
			describe_link(h, p, result, diagnose_label(other, h->mr, o->node));
	}
	for (o = h->c->known; o < end && own && !p->cause[0]; o++) {
		result = failure(h->mr, h->k, o);
		if (result && (result == PROBE_LOCAL || own > count_failures(h->mr, o)))
			describe_outgoing(h, p, result, diagnose_label(other, h->mr, o->node));
	}
	return p->cause[0];
}

/* Probes also fail while a host shuts down, and until it is found to be missing. */
static bool is_still_up(const struct known_host *k)
{
	return !k->r.leaves && k->heard_at > k->probe.failing_since + SECOND;
}

void diagnose_log_links(struct managed_ring *mr)
{
	const struct coordinator *c = mr->c;
	struct subject h = { .mr = mr, .c = c };
	struct host *host;
	struct problem p;
	u8 result;

	if (c->doubts_self)
		return;

	for (h.k = c->known; h.k < c->known + c->count; h.k++) {
		host = hosts_find(&mr->hosts, h.k->node);
		result = failure(mr, &c->known[c->self], h.k);
		if (!host || result == host->probe_logged || (result && !is_still_up(h.k)))
			continue;
		host->probe_logged = result;
		if (!result || result == PROBE_LOCAL)
			continue;
		diagnose_label(h.label, mr, h.k->node);
		h.host = host;
		describe_link(&h, &p, result, "this host");
		log_ring(mr->name, "%s; %s", p.cause, p.hint);
	}
}

/* A log of the host itself, or of a host in the view, is too small for one more host. */
static bool check_capacity(const struct subject *h, struct problem *p)
{
	const struct coordinator *c = h->c;
	const struct known_host *k;
	u16 i, hosts = 1;

	if (role_is_member(c->plan.role[h->k - c->known]))
		return false;

	for (i = 0; i < c->count; i++)
		hosts += role_is_member(c->plan.role[i]);
	for (k = c->known; k < c->known + c->count; k++) {
		if ((k != h->k && !role_is_member(c->plan.role[k - c->known])) ||
		    report_supports(&k->r, hosts))
			continue;

		CAUSE(p, "%s cannot join: the log of host %u supports only %u hosts", h->label,
		      k->node, k->r.capacity);
		HINT(p,
		     "raise \"log\" or lower \"max\" there, reload, and run \"ringctl ring del %s\"",
		     h->mr->name);
		return true;
	}
	return false;
}

static bool check_held_back(const struct subject *h, struct problem *p)
{
	if (!h->k->r.holds_back)
		return false;

	CAUSE(p, "%s is held back, because its kernel has rejected a view change", h->label);
	HINT(p, "see \"journalctl -u ringd\" there, and then run \"systemctl restart ringd\"");
	return true;
}

static bool check_outside(const struct subject *h, struct problem *p)
{
	const struct coordinator *c = h->c;

	if (!votes_live(&c->votes) || !c->votes.k.closed || votes_has(&c->votes, h->k->node))
		return false;
	if (h->k->damped_until > c->now) {
		CAUSE(p, "%s keeps failing, and is held back for %llu more seconds", h->label,
		      (h->k->damped_until - c->now) / SECOND + 1);
		HINT(p, "check its network and its load");
		return true;
	}
	CAUSE(p, "%s is not in the ring yet", h->label);
	HINT(p, "if this lasts, run \"ringctl health\" there");
	return true;
}

static bool check_voters(const struct subject *h, struct problem *p)
{
	u64 own = h->c->known[h->c->self].r.wants;

	if (own <= WANTS_ANY || h->k->r.wants <= WANTS_ANY || h->k->r.wants == own)
		return false;
	CAUSE(p, "%s has other \"peer\" lines or another \"quorum\" than this host", h->label);
	HINT(p, "install the same dmring.conf on all hosts, and run \"systemctl reload ringd\"");
	return true;
}

static bool check_settings(const struct subject *h, struct problem *p)
{
	char difference[SETTINGS_TEXT_SIZE];

	if (!settings_differ(&h->k->r, &h->c->known[h->c->self].r, difference))
		return false;

	CAUSE(p, "%s has %s", h->label, difference);
	HINT(p, "use the same setting on all hosts, and run \"systemctl reload ringd\"");
	return true;
}

bool diagnose_host(const struct managed_ring *mr, u32 node, struct problem *p)
{
	static bool (*const checks[])(const struct subject *h, struct problem *p) = {
		check_fault, check_key, check_release, check_compatible, check_drained,
		check_jobs, check_follower, check_silent, check_impaired, check_disk, check_deaf,
		check_links, check_capacity, check_held_back, check_outside, check_voters,
		check_settings,
	};
	struct subject h = { .mr = mr, .c = mr->c, .host = find_host(mr, node) };
	size_t i = roster_index(mr->c, node);

	if (i == mr->c->count)
		return false;

	h.k = &mr->c->known[i];
	*p = (struct problem){ .node = node };
	diagnose_label(h.label, mr, node);
	for (i = 0; i < ARRAY_SIZE(checks); i++)
		if (checks[i](&h, p))
			return true;
	return false;
}

bool diagnose_is_expected(const struct managed_ring *mr, u16 i)
{
	const struct host *host = find_host(mr, mr->c->known[i].node);

	return (host && host->listed) || (!mr->c->known[i].removed && roster_needs(mr->c, i));
}

void diagnose_log_lacking(struct managed_ring *mr)
{
	struct problem p;
	struct host *host;

	for (host = mr->hosts.of; host < mr->hosts.of + mr->hosts.count; host++) {
		if (!lacks_follower(mr, host->contact.node)) {
			host->lack_log_at = 0;
		} else if (!host->lack_log_at) {
			host->lack_log_at = loop_now() + LACK_TIME;
		} else if (loop_now() >= host->lack_log_at) {
			host->lack_log_at = LACK_LOGGED;
			if (diagnose_host(mr, host->contact.node, &p))
				log_ring(mr->name, "%s; %s", p.cause, p.hint);
		}
	}
}

/*
 * The ring
 */

static u16 count_lacking(const struct managed_ring *mr)
{
	u16 i, count = 0;

	for (i = 0; i < mr->c->count; i++)
		count += lacks_follower(mr, mr->c->known[i].node);
	return count;
}

static void describe_lack(const struct managed_ring *mr, struct problem *p)
{
	CAUSE(p, "%s; the ring is missing on %u of the %u hosts of ring \"%s\"",
	      mr->c->plan.wait_reason, count_lacking(mr), mr->base->c->count, mr->base->name);
	HINT(p, LIKE_HINT, mr->base->name);
}

const char *diagnose_interruption(const struct coordinator *c)
{
	const struct kernel_view *k = &c->votes.k;

	if (!votes_live(&c->votes) || c->plan.base.number > k->view.number)
		return "this host is not in the ring";
	if (k->phase != DMRING_PHASE_RUN)
		return "the view is changing";

	return k->closed ? NULL : "a link is down";
}

static bool examine_ring(const struct managed_ring *mr, struct problem *p)
{
	const struct coordinator *c = mr->c;
	const char *interruption = diagnose_interruption(c);
	bool waits = c->poll_ok && !votes_wait(&c->votes) && c->plan.wait_reason[0];

	/* Beside a stall, only the reason for a wait adds anything: it names all missing hosts. */
	if (!interruption || (!waits && stall_obstacle(&mr->stall, loop_now())))
		return false;

	*p = (struct problem){ .unavailable = true };
	CAUSE(p, "%s", waits ? c->plan.wait_reason : interruption);
	if (mr->base && founding_needs_order(mr->base->c))
		HINT(p, BOOTSTRAP_HINT, mr->base->name);
	else if (founding_needs_order(c))
		HINT(p, BOOTSTRAP_HINT, mr->name);
	else if (waits && !mr->is_control && count_lacking(mr))
		describe_lack(mr, p);
	else if (c->plan.action == PLAN_WAIT && is_any_silent(c))
		HINT(p, "start the missing hosts; for a lost one, see \"ringctl host remove\"");
	else
		HINT(p, "correct the problems of the hosts; if there are none, check again");
	return true;
}

void diagnose_ring(const struct managed_ring *mr, void (*fn)(const struct problem *p, void *arg),
		   void *arg)
{
	struct problem p;
	u16 i;

	if (examine_ring(mr, &p))
		fn(&p, arg);
	for (i = 0; i < mr->c->count; i++)
		if (diagnose_is_expected(mr, i) && diagnose_host(mr, mr->c->known[i].node, &p))
			fn(&p, arg);
}
