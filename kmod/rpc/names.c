// SPDX-License-Identifier: GPL-2.0-only
/*
 * The rules about who may offer which service name: reservations, the protected names of ringapp
 * and ringd-agent, and each user's share of the host's names. The uAPI headers state the rules.
 *
 * They are checked when a name is offered and when the reservations change, never for a request.
 *
 * Locking: ring->lock.
 */
#include <linux/cred.h>
#include <linux/string.h>

#include "requests.h"
#include "ring/user.h"

#define PROCESS_DIGITS	16	/* hex digits in the random name of a ringapp process */
#define NAMES_PER_ENTRY	2U	/* names for each reservation, as in "shop" and "shop/" */
#define NAMES_KEPT_MAX	16U	/* most names that are kept free for reservations */
#define CHECK_BATCH	64U	/* offers that are checked without releasing the lock */

/*
 * The rank says how specifically a reservation covers a name. The highest rank decides. A
 * reservation of "shop" covers "shop" exactly, "/shop" and "shop/" as aliases, and "shop/@..." as
 * an instance. A prefix such as "sh*" has its length as its rank, which is below all of these.
 */
#define RANK_NONE	0U
#define RANK_INSTANCE	DMRING_NAME_SIZE
#define RANK_ALIAS	(RANK_INSTANCE + 1)
#define RANK_EXACT	(RANK_ALIAS + 1)

/*
 * Reservations
 */

static u32 rank_of(const char *reserved, const char *name)
{
	const char *bare = name + (name[0] == '/');
	u32 len = strlen(reserved);

	if (reserved[len - 1] == '*') {
		/* "*" omits names that start with "@", which every gateway needs to run. */
		if (len == 1)
			return name[0] == '@' ? RANK_NONE : len;
		if (!strncmp(name, reserved, len - 1) || !strncmp(bare, reserved, len - 1))
			return len;
		return RANK_NONE;
	}
	if (!strcmp(name, reserved))
		return RANK_EXACT;
	if (!strcmp(bare, reserved) || (!strncmp(name, reserved, len) && !strcmp(name + len, "/")))
		return RANK_ALIAS;
	if (!strncmp(name, reserved, len) && str_has_prefix(name + len, "/@"))
		return RANK_INSTANCE;
	return RANK_NONE;
}

/* The most specific reservations of a name */
struct match {
	u32 rank;
	bool includes;		/* one of them is for the user in question */
};

static struct match find_match(const struct dmring_ring *ring, const char *name, kuid_t uid)
{
	struct match best = { RANK_NONE };
	u32 source, i;

	for (source = 0; source < ARRAY_SIZE(ring->reserved); source++) {
		const struct dmring_reservations *all = ring->reserved[source];

		for (i = 0; all && i < all->count; i++) {
			u32 rank = rank_of(all->entry[i].name, name);

			if (rank > best.rank)
				best = (struct match){ rank };
			if (rank == best.rank && uid_eq(all->entry[i].uid, uid))
				best.includes = true;
		}
	}
	return best;
}

bool dmring_names_is_listed(const struct dmring_ring *ring, const char *name)
{
	lockdep_assert_held(&ring->lock);
	return find_match(ring, name, INVALID_UID).rank >= RANK_ALIAS;
}

static bool is_abbreviation(const char *name)
{
	return strlen(name) == DMRING_NAME_SIZE - 1 &&
	       name[DMRING_SERVICE_HEAD] == DMRING_SERVICE_FILL &&
	       name[DMRING_SERVICE_HEAD + 1 + DMRING_SERVICE_HASH] == DMRING_SERVICE_FILL;
}

/* Is @reserved a prefix that begins with the head of the abbreviation @name, and is longer? */
static bool extends_head(const char *reserved, const char *name)
{
	u32 len = strlen(reserved) - 1, head = DMRING_SERVICE_HEAD;

	if (reserved[len] != '*')
		return false;

	while (head && name[head - 1] == DMRING_SERVICE_FILL)
		head--;
	if (len > head && !strncmp(reserved, name, head))
		return true;
	return name[0] == '/' && len >= head && !strncmp(reserved, name + 1, head - 1);
}

/*
 * An abbreviation hides the middle of its name, so it may stand for a name with any prefix that
 * extends its head. Does such a prefix not include @uid? A prefix, taken as a name, is its own
 * most specific match.
 */
static bool may_hide_foreign_prefix(const struct dmring_ring *ring, const char *name, kuid_t uid)
{
	u32 source, i;

	for (source = 0; source < ARRAY_SIZE(ring->reserved); source++) {
		const struct dmring_reservations *all = ring->reserved[source];

		for (i = 0; all && i < all->count; i++) {
			const struct dmring_reservation *entry = &all->entry[i];

			if (!uid_eq(entry->uid, uid) && extends_head(entry->name, name) &&
			    !find_match(ring, entry->name, uid).includes)
				return true;
		}
	}
	return false;
}

/*
 * Is @name reserved for users other than that of @m? With DMRING_OFFER_UNRESERVED in @flags, a
 * reservation for the member's own user forbids the name too.
 */
static bool is_reserved_for_others(const struct dmring_member *m, const char *name, u32 flags)
{
	kuid_t uid = flags & DMRING_OFFER_UNRESERVED ? INVALID_UID : m->proc.fsuid;
	struct match match = find_match(m->ring, name, uid);

	if (match.rank != RANK_NONE && !match.includes)
		return true;
	return match.rank != RANK_EXACT && is_abbreviation(name) &&
	       may_hide_foreign_prefix(m->ring, name, uid);
}

/*
 * Protected names
 */

static bool is_host_name(const char *name)
{
	return str_has_prefix(name, DMRING_SERVICE_HOST);
}

static bool is_process_name(const char *name)
{
	return name[0] == '@' && strspn(name + 1, "0123456789abcdef") == PROCESS_DIGITS &&
	       !name[1 + PROCESS_DIGITS];
}

/*
 * The gateway of a host offers a name that contains the host's node ID. Any user may run that
 * gateway, so any user may offer the name. But an administrator can always take it over.
 */
bool dmring_names_displaces(const struct dmring_member *m, const char *name)
{
	return m->proc.admin && is_host_name(name);
}

static bool names_this_host(const struct dmring_ring *ring, const char *name)
{
	char own[DMRING_NAME_SIZE];

	snprintf(own, sizeof(own), DMRING_SERVICE_HOST "%u", ring->cfg.node);
	return ring->cfg.node && !strcmp(name, own);
}

/*
 * Is @service a protected name that another user holds, and that @m cannot take over? @service may
 * be NULL.
 */
static bool is_taken(const struct dmring_member *m, const struct dmring_service *service)
{
	const struct dmring_offer *offer;

	if (!service || (!is_host_name(service->name) && !is_process_name(service->name)))
		return false;
	list_for_each_entry(offer, &service->offers, node)
		if (!uid_eq(offer->member->proc.fsuid, m->proc.fsuid) &&
		    (offer->member->proc.admin || !dmring_names_displaces(m, service->name)))
			return true;
	return false;
}

/* The reason why @m may not offer the name, or NULL if it may */
static const char *find_obstacle(const struct dmring_member *m,
				 const struct dmring_service *service,
				 const struct dmring_ioc_offer *args)
{
	const char *name = args->service;

	if (!m->proc.may_read)
		return "serving requests needs read permission on the ring";
	if (is_reserved_for_others(m, name, args->flags))
		return is_abbreviation(name) ? "reserved for another user; reserve the full name" :
					       "the name is reserved for another user";
	if (!strcmp(name, DMRING_SERVICE_FUNCTIONS) && !m->proc.admin)
		return "the name is reserved for ringd-agent";
	if (!strcmp(name, DMRING_SERVICE_SHUTDOWN) && !m->proc.admin)
		return "the name is reserved for administrators";
	if (is_host_name(name) && !names_this_host(m->ring, name))
		return "the name is reserved for another host";
	if (is_taken(m, service))
		return "the name is in use by another user";
	/* A local server wins a tie, so @m would intercept requests from this host. */
	if (is_process_name(name) && dmring_offers_first(&m->ring->rpc->exchange.offers, name))
		return "the name is in use on another host";
	return NULL;
}

bool dmring_names_has_forbidden(const struct dmring_member *m, u64 *next)
{
	const struct dmring_offer *offer;
	u32 left = CHECK_BATCH;
	u64 from = *next;

	lockdep_assert_held(&m->ring->lock);
	*next = 0;
	list_for_each_entry(offer, &m->rpc.offers, member_node) {
		if (offer->serial < from)
			continue;
		if (!left--) {
			*next = offer->serial;
			break;
		}
		if (is_reserved_for_others(m, offer->service->name, offer->flags) ||
		    is_taken(m, offer->service))
			return true;
	}
	return false;
}

/*
 * Each user's share of the host's table of service names
 */

/*
 * Does @service count against the share of @user? A service without servers still takes an entry
 * for a while. It then counts against the user of its last server.
 */
static bool is_held_by(const struct dmring_service *service, const struct dmring_user *user)
{
	const struct dmring_offer *offer;

	list_for_each_entry(offer, &service->offers, node)
		if (offer->member->user == user)
			return true;
	return !service->members && uid_eq(service->last_user, user->uid);
}

/* The free entries of the table of names, not counting those kept free for reserved names */
static u32 count_free(struct dmring_ring *ring)
{
	const struct dmring_service *service;
	u32 kept = 0, listed = 0, source, used;

	for (source = 0; source < ARRAY_SIZE(ring->reserved); source++)
		kept += ring->reserved[source] ? ring->reserved[source]->count : 0;
	kept = min(kept * NAMES_PER_ENTRY, NAMES_KEPT_MAX);
	list_for_each_entry(service, &ring->rpc->services, node)
		listed += service->listed;
	used = ring->rpc->names - listed + max(kept, listed);
	return DMRING_OFFERS_MAX - min_t(u32, used, DMRING_OFFERS_MAX);
}

/*
 * Does the share of its user allow @m another name? @wanted is the service if it exists already, or
 * NULL. Joining an existing service needs no free entry. It still counts against the share, because
 * it keeps the entry in use after the other servers have left.
 */
static bool has_share(const struct dmring_member *m, const struct dmring_service *wanted)
{
	const struct dmring_rpc *rpc = m->ring->rpc;
	const struct dmring_service *service;
	u32 held = 0;

	list_for_each_entry(service, &rpc->services, node)
		held += service != wanted && !service->listed && is_held_by(service, m->user);
	return held < DMRING_OFFERS_MAX && dmring_share_allows(held, DMRING_OFFERS_MAX - held) &&
	       (wanted || dmring_share_allows(held, count_free(m->ring)));
}

int dmring_names_admit(const struct dmring_member *m, const struct dmring_service *service,
		       struct dmring_ioc_offer *args)
{
	const char *obstacle = find_obstacle(m, service, args);
	struct dmring_ring *ring = m->ring;

	lockdep_assert_held(&ring->lock);
	if (obstacle)
		return dmring_why(args->why, -EACCES, "permission denied: cannot offer \"%s\": %s",
				  args->service, obstacle);
	if (!service && ring->rpc->names >= DMRING_OFFERS_MAX)
		return dmring_why(args->why, -ENOSPC,
				  "cannot offer another service: this host has reached the limit of %u",
				  DMRING_OFFERS_MAX);
	if (dmring_user_is_limited(ring, m) && !dmring_names_is_listed(ring, args->service) &&
	    !has_share(m, service))
		return dmring_why(args->why, -ENOSPC,
				  "cannot offer another service: this user has its share of the host's %u names; reserved names do not count",
				  DMRING_OFFERS_MAX);
	return 0;
}
