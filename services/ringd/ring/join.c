// SPDX-License-Identifier: GPL-2.0-or-later
/* Admission of hosts that the configuration file does not list */
#include <string.h>

#include <sodium.h>

#include "common/util/log.h"
#include "core/report.h"
#include "core/coordinator.h"
#include "ring.h"

/*
 * MESSAGE_HOSTS: version (1), kind (1), number of hosts (2), and for each host: node ID (4),
 * port (2), IP version 4 or 6 (1), zero (1), address (16).
 *
 * MESSAGE_ID_CONFLICT: version (1), kind (1), zero (2), state file ID of the host that must choose
 * another node ID (8), cluster ID of the sender (8).
 */
#define HEADER_SIZE	4
#define ENTRY_SIZE	24
#define CONFLICT_SIZE	20
#define RANDOM_ID_MIN	1000	/* lower node IDs are left to listed hosts */
#define RANDOM_ID_END	1000000

u32 join_random_id(void)
{
	return RANDOM_ID_MIN + randombytes_uniform(RANDOM_ID_END - RANDOM_ID_MIN);
}

bool join_is_random_id(u32 node)
{
	return node >= RANDOM_ID_MIN && node < RANDOM_ID_END;
}

struct host *join_add_host(struct managed_ring *mr, u32 node)
{
	u16 count = mr->c->count;

	if (!mr->open || !node)
		return NULL;
	if (roster_add(mr->c, node) >= 0) {
		mr->full &= mr->c->count == count;
		return hosts_get(&mr->hosts, node);
	}
	if (!mr->full)
		log_ring(mr->name, "cannot admit host %u: the ring is full (%u hosts)", node,
			 count);
	mr->full = true;
	return NULL;
}

static void put_entry(u8 *at, const struct host *host)
{
	const struct addr *addr = hosts_addr(host);
	bool is_v4 = addr->any.sa_family == AF_INET;

	memset(at, 0, ENTRY_SIZE);
	put_unaligned_le32(host->contact.node, at);
	put_unaligned_le16(ntohs(addr_port(addr)), at + 4);
	at[6] = is_v4 ? 4 : 6;
	if (is_v4)
		memcpy(at + 8, &addr->v4.sin_addr, sizeof(addr->v4.sin_addr));
	else
		memcpy(at + 8, &addr->v6.sin6_addr, sizeof(addr->v6.sin6_addr));
}

/*
 * Each receiver adds the listed hosts to its roster. Dead or departed hosts would fill that, and
 * would be passed around for ever. A host that has just made contact has sent no report yet.
 */
static bool is_present(const struct coordinator *c, const struct contact *contact)
{
	u16 i = roster_index(c, contact->node);

	if (!contact->session || !contact->at.len || i == c->count)
		return false;
	if (votes_has(&c->votes, contact->node))
		return true;

	/* The receiver may need the vote of a drained host. */
	return !c->known[i].missing_since &&
	       (!c->known[i].r.leaves || voters_has(&c->votes.disk.voters, contact->node));
}

static size_t put_table(const struct managed_ring *mr, u8 *buf)
{
	const struct hosts *h = &mr->hosts;
	u16 i, n = 0;

	for (i = 0; i < h->count; i++)
		if (is_present(mr->c, &h->of[i].contact))
			put_entry(buf + HEADER_SIZE + ENTRY_SIZE * n++, &h->of[i]);

	buf[0] = MESSAGE_VERSION;
	buf[1] = MESSAGE_HOSTS;
	put_unaligned_le16(n, buf + 2);
	return HEADER_SIZE + ENTRY_SIZE * n;
}

void join_send_hosts(struct managed_ring *mr, const struct host *host)
{
	u8 buf[HEADER_SIZE + ENTRY_SIZE * DMRING_HOSTS_MAX];

	if (mr->open && !mr->base)
		transport_send(&mr->transport, &host->contact, buf, put_table(mr, buf));
}

static bool waits_outside(const struct managed_ring *mr, u32 node)
{
	return ring_hears(mr, node) && !votes_has(&mr->c->votes, node) &&
	       !mr->c->known[roster_index(mr->c, node)].r.leaves;
}

void join_repeat_hosts(struct managed_ring *mr)
{
	const struct host *host, *end = mr->hosts.of + mr->hosts.count;
	bool leads = mr->c->plan.leader == mr->c->self, to_all = false;

	if (!mr->open || (!leads && mr->transport.id))
		return;

	for (host = mr->hosts.of; host < end && leads; host++)
		to_all |= waits_outside(mr, host->contact.node);

	for (host = mr->hosts.of; host < end; host++)
		if (to_all ? !host->contact.silent : waits_outside(mr, host->contact.node))
			join_send_hosts(mr, host);
}

/* The host's address comes only from a list position, and another host has replied from there. */
static bool is_misplaced(const struct hosts *h, const struct host *host)
{
	const struct host *o;

	for (o = h->of; o < h->of + h->count && host->positional && !host->contact.session; o++)
		if (o->contact.session && addr_same(&o->contact.at, &host->contact.at))
			return true;
	return false;
}

static struct addr get_entry_addr(const u8 *at)
{
	struct in6_addr v6;
	struct in_addr v4;
	struct addr addr;

	memcpy(&v4, at + 8, sizeof(v4));
	memcpy(&v6, at + 8, sizeof(v6));
	if (at[6] == 4)
		addr_set_v4(&addr, v4);
	else
		addr_set_v6(&addr, v6, 0);

	addr_set_port(&addr, htons(get_unaligned_le16(at + 4)));
	return addr;
}

static void handle_entry(struct managed_ring *mr, const u8 *at)
{
	u32 node = get_unaligned_le32(at);
	struct host *host = node == mr->transport.node ? NULL : join_add_host(mr, node);
	struct addr addr = get_entry_addr(at);

	if (!host)
		return;

	/* A known address takes precedence over a second-hand one, until the host answers there. */
	if (host->contact.at.len && !is_misplaced(&mr->hosts, host)) {
		if (host->contact.silent && !addr_same_unmapped(&addr, &host->contact.at))
			transport_announce(&mr->transport, &addr);
		return;
	}

	host->contact.at = addr;
	coordinator_resend(mr->c, node);
	mr->due = 0;
}

static void handle_table(struct managed_ring *mr, const u8 *buf, size_t len)
{
	u16 i, n = get_unaligned_le16(buf + 2);

	for (i = 0; i < n && HEADER_SIZE + ENTRY_SIZE * (i + 1U) <= len; i++)
		handle_entry(mr, buf + HEADER_SIZE + ENTRY_SIZE * i);
}

/*
 * Node ID collisions
 */

void join_reject_id(void *arg, const struct contact *c)
{
	u8 buf[CONFLICT_SIZE] = { MESSAGE_VERSION, MESSAGE_ID_CONFLICT };
	struct managed_ring *mr = arg;

	put_unaligned_le64(c->id, buf + 4);
	put_unaligned_le64(mr->c->votes.disk.cluster_id, buf + 12);
	transport_send(&mr->transport, c, buf, sizeof(buf));
}

/* A host in a view keeps its node ID. Between two rings, the lower cluster ID keeps it. */
static void handle_id_conflict(struct managed_ring *mr, const u8 *buf)
{
	const struct votes *v = &mr->c->votes;
	u64 cluster_id = get_unaligned_le64(buf + 12);

	if (get_unaligned_le64(buf + 4) == mr->transport.id &&
	    (!votes_live(v) || (cluster_id && cluster_id < v->disk.cluster_id)))
		mr->id_conflict = true;
}

void join_handle_message(struct managed_ring *mr, const u8 *buf, size_t len)
{
	if (len >= HEADER_SIZE && buf[1] == MESSAGE_HOSTS)
		handle_table(mr, buf, len);
	else if (len >= CONFLICT_SIZE && buf[1] == MESSAGE_ID_CONFLICT && mr->transport.id)
		handle_id_conflict(mr, buf);
}
