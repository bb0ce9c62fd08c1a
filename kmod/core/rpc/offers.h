/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Service discovery: the services that other hosts have announced, and the rule for announcing this
 * host's. An announcement replaces the host's previous one for the same name. An announcement with
 * zero members withdraws the offer. A host's offers are withdrawn when the host leaves.
 *
 * The offers are in a hash table by name, and each is allocated on demand. The ring lock protects
 * all state.
 */
#ifndef DMRING_CORE_RPC_OFFERS_H
#define DMRING_CORE_RPC_OFFERS_H

#include "balance.h"
#include "memory.h"

#define DMRING_OFFERS_BUCKETS	2048U

/* The two lists that an offer is in */
enum dmring_offer_list {
	DMRING_OFFER_BUCKET,	/* in round-robin order */
	DMRING_OFFER_ALL,	/* oldest first */
	DMRING_OFFER_LISTS
};

/**
 * struct dmring_host_offer - one service on one other host
 * @name: the service
 * @next: list links; NULL at the end
 * @prev: list links; the first one's is the last
 * @position: for dmring_offers_from(): a serial number, and the bucket in the low bits
 * @node: the host
 * @members: servers on that host. With 0 the offer is withdrawn, and is kept until its calls end.
 * @busy: requests being served at the time of the announcement
 * @flags: DMRING_SERVERS_*
 * @refused_len: the host has rejected a request of this length; 0 if it had no server at all
 * @refused_until: until then (ns), or until its next announcement, it gets no such request
 * @load: the calls of this host to it
 * @window: how many it may have. Calls have the first, and one-way requests the second, so that a
 *          queue of one kind cannot stop the other
 */
struct dmring_host_offer {
	char name[DMRING_NAME_SIZE];
	struct dmring_host_offer *next[DMRING_OFFER_LISTS];
	struct dmring_host_offer *prev[DMRING_OFFER_LISTS];
	u64 position;
	u32 node;
	u32 members;
	u32 busy;
	u32 flags;
	u32 refused_len;
	u64 refused_until;
	struct dmring_call_load load;
	struct dmring_call_window window[2];
};

/* The number of names that host @node offers. The entry is free if @count is 0. */
struct dmring_host_names {
	u32 node;
	u32 count;
};

/**
 * struct dmring_offers - the table of remote services
 * @mem: the allocator (invariant)
 * @spare: the entry for the next new offer, or NULL
 * @oldest: the list of all entries
 * @serial: serial number of the newest entry
 * @lost: announcements dropped because of their host's limit, or for lack of memory
 * @host: names per host
 * @bucket: the entries, by dmring_name_hash()
 */
struct dmring_offers {
	struct dmring_memory *mem;
	struct dmring_host_offer *spare;
	struct dmring_host_offer *oldest;
	u64 serial;
	u64 lost;
	struct dmring_host_names host[DMRING_HOSTS_MAX];
	struct dmring_host_offer *bucket[DMRING_OFFERS_BUCKETS];
};

/* Returns a 16-bit hash of a service name that is padded with NUL. */
static inline u32 dmring_name_hash(const char *name)
{
	const u64 golden = 0x9e3779b97f4a7c15ULL;
	u64 hash = 0, word;
	u32 i;

	for (i = 0; i < DMRING_NAME_SIZE && name[i]; i += sizeof(word)) {
		memcpy(&word, name + i, sizeof(word));
		hash = (hash ^ word) * golden;
		hash ^= hash >> 32;
	}
	return hash * golden >> 48;
}

void dmring_offers_init(struct dmring_offers *o, struct dmring_memory *mem);
void dmring_offers_destroy(struct dmring_offers *o);

/* Allocate the memory for the next announcement in advance. Returns false if that fails. */
static inline bool dmring_offers_reserve(struct dmring_offers *o)
{
	if (!o->spare)
		o->spare = dmring_memory_get(o->mem, sizeof(*o->spare));
	return o->spare;
}

/* May host @node announce @name? True if it is below its limit or already offers @name. */
bool dmring_offers_may(struct dmring_offers *o, u32 node, const char *name);
void dmring_offers_set(struct dmring_offers *o, u32 node, const char *name, u32 members,
		       u32 busy);
/* Withdraw the offers of all hosts but the @count ones in @kept. */
void dmring_offers_keep(struct dmring_offers *o, const u32 *kept, u32 count);

/* Iterate over the hosts that serve @name, in round-robin order. NULL at the end. */
struct dmring_host_offer *dmring_offers_first(const struct dmring_offers *o, const char *name);
struct dmring_host_offer *dmring_offers_next(const struct dmring_host_offer *h);
/* Move @h to the end of the round-robin order, because it was chosen for a call. */
void dmring_offers_chosen(struct dmring_offers *o, struct dmring_host_offer *h);
/* Returns the entry of host @node for @name, even if it is withdrawn, or NULL. */
struct dmring_host_offer *dmring_offers_find(const struct dmring_offers *o, u32 node,
					     const char *name);
/* A call that was counted in @h->load has ended. This may free @h. */
void dmring_offers_put(struct dmring_offers *o, struct dmring_host_offer *h);
/* Returns the number of calls in flight to service @name, on all hosts together. */
u32 dmring_offers_sent(const struct dmring_offers *o, const char *name);

/*
 * Return the first offer at or after position *@at, and set *@at to its position. NULL at the end.
 * An offer keeps its position, and a newer offer has a higher one.
 */
const struct dmring_host_offer *dmring_offers_from(const struct dmring_offers *o, u64 *at);

#endif /* DMRING_CORE_RPC_OFFERS_H */
