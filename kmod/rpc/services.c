// SPDX-License-Identifier: GPL-2.0-only
/*
 * Service offers.
 *
 * Hosts announce state, not changes: the number of servers of each service. So an announcement can
 * wait while the window is full and be replaced by a later one, and nothing piles up.
 *
 * Locking: ring->lock; memory is allocated before it is taken.
 */
#include <linux/ktime.h>
#include <linux/slab.h>

#include "queue.h"
#include "ring/user.h"

/*
 * Services
 */

static struct hlist_head *bucket_of(struct dmring_rpc *rpc, const char *name)
{
	return &rpc->by_name[dmring_name_hash(name) % DMRING_SERVICE_BUCKETS];
}

/* Each request needs this, and it takes fewer instructions than memcmp(). */
static bool is_same_name(const char *a, const char *b)
{
	u64 x, y, differs = 0;
	int i;

#pragma GCC unroll 8
	for (i = 0; i < DMRING_NAME_SIZE; i += sizeof(x)) {
		memcpy(&x, a + i, sizeof(x));
		memcpy(&y, b + i, sizeof(y));
		differs |= x ^ y;
	}
	return !differs;
}

struct dmring_service *dmring_services_find(struct dmring_ring *ring, const char *name)
{
	struct dmring_service *service;

	lockdep_assert_held(&ring->lock);
	hlist_for_each_entry(service, bucket_of(ring->rpc, name), hash_node)
		if (is_same_name(service->name, name))
			return service;
	return NULL;
}

struct dmring_service *dmring_services_from(struct dmring_ring *ring, u64 serial)
{
	struct dmring_service *service;

	lockdep_assert_held(&ring->lock);
	list_for_each_entry(service, &ring->rpc->services, node)
		if (service->serial >= serial)
			return service;
	return NULL;
}

static struct dmring_offer *find_offer(struct dmring_member *m, const char *name)
{
	const struct dmring_service *service = dmring_services_find(m->ring, name);
	struct dmring_offer *offer;

	list_for_each_entry(offer, &m->rpc.offers, member_node)
		if (offer->service == service)
			return offer;
	return NULL;
}

static void service_changed(struct dmring_ring *ring, struct dmring_service *service)
{
	if (!dmring_ring_is_network(ring))
		return;
	if (list_empty(&service->dirty_node))
		list_move_tail(&service->dirty_node, &ring->rpc->dirty_services);
	dmring_ring_kick(ring, DMRING_WORK_PUMP);
}

static struct dmring_service *new_service(const char *name)
{
	struct dmring_service *service = kzalloc(sizeof(*service), GFP_KERNEL_ACCOUNT);

	if (!service)
		return NULL;
	INIT_LIST_HEAD(&service->dirty_node);
	INIT_LIST_HEAD(&service->offers);
	memcpy(service->name, name, sizeof(service->name));
	return service;
}

static void add_service(struct dmring_ring *ring, struct dmring_service *service)
{
	struct dmring_rpc *rpc = ring->rpc;

	service->listed = dmring_names_is_listed(ring, service->name);
	service->serial = ++rpc->serial;
	list_add_tail(&service->node, &rpc->services);
	hlist_add_head(&service->hash_node, bucket_of(rpc, service->name));
	rpc->names++;
	dmring_stats_note_offer(&rpc->stats, service->name);
}

/*
 * Free @service if it is unused. A service without servers is kept until the other hosts were told
 * so, and until the input of its departed servers is consumed.
 */
static void put_service(struct dmring_ring *ring, struct dmring_service *service)
{
	if (service->members || service->leaving || !list_empty(&service->dirty_node))
		return;
	list_del(&service->node);
	hlist_del(&service->hash_node);
	ring->rpc->names--;
	kfree(service);
}

/* The caller then retries the waiting requests, which may have to fail or go to another host. */
static void remove_server(struct dmring_ring *ring, const struct dmring_offer *offer)
{
	struct dmring_service *service = offer->service;

	service->members--;
	service->last_user = offer->member->user->uid;
	service_changed(ring, service);
}

static void show_ident(struct dmring_member *m)
{
	if (!m->ring->core.cfg.identify)
		return;

	m->slot.kern->ident = dmring_member_ident(m);
	m->slot.kern->has_ident = 1;
}

/*
 * Add @offer, which the caller has allocated. If the service is new, this uses the preallocated
 * *@service and sets that pointer to NULL.
 */
static int offer_locked(struct dmring_member *m, struct dmring_ioc_offer *args,
			struct dmring_service **service, struct dmring_offer *offer)
{
	struct dmring_service *s = dmring_services_find(m->ring, args->service);
	int err;

	lockdep_assert_held(&m->ring->lock);
	if (!m->attached)
		return -ENOTCONN;
	if (find_offer(m, args->service))
		return dmring_why(args->why, -EEXIST, "this member already serves \"%s\"",
				  args->service);
	err = dmring_names_admit(m, s, args);
	if (err)
		return err;
	if (!s) {
		s = *service;
		*service = NULL;
		add_service(m->ring, s);
	}
	offer->service = s;
	offer->flags = args->flags;
	offer->serial = ++m->ring->rpc->serial;
	offer->handle = m->rpc.next_offer++;
	args->handle = offer->handle;
	s->members++;
	list_add_tail(&offer->node, &s->offers);
	list_add_tail(&offer->member_node, &m->rpc.offers);
	show_ident(m);
	service_changed(m->ring, s);
	if (s->members == 1)
		dmring_announce_new(m->ring);
	dmring_rpc_retry(m->ring);
	return 0;
}

static struct dmring_offer *new_offer(struct dmring_member *m)
{
	struct dmring_offer *offer;
	int err = dmring_charge(m->account, sizeof(*offer));

	if (err)
		return ERR_PTR(err);

	offer = kzalloc(sizeof(*offer), GFP_KERNEL_ACCOUNT);
	if (!offer) {
		dmring_uncharge(m->account, sizeof(*offer));
		return ERR_PTR(-ENOMEM);
	}

	offer->member = m;
	offer->takes_headers = READ_ONCE(m->slot.user->takes_headers);
	return offer;
}

void dmring_services_free_offer(struct dmring_offer *offer)
{
	dmring_uncharge(offer->member->account, sizeof(*offer));
	kfree(offer);
}

static int add_offer(struct dmring_member *m, struct dmring_ioc_offer *args)
{
	struct dmring_service *service = new_service(args->service);
	struct dmring_offer *new = service ? new_offer(m) : ERR_PTR(-ENOMEM);
	int err;

	if (IS_ERR(new)) {
		kfree(service);
		return dmring_no_memory(args->why, PTR_ERR(new), "offer a service");
	}

	dmring_ring_lock(m->ring);
	err = offer_locked(m, args, &service, new);
	dmring_ring_unlock(m->ring);

	kfree(service);
	if (err)
		dmring_services_free_offer(new);
	return err;
}

static void end_offer(struct dmring_ring *ring, struct dmring_offer *offer)
{
	struct dmring_service *service = offer->service;

	list_del(&offer->node);
	list_del(&offer->member_node);
	dmring_unseen_withdrawn(ring, offer);
	dmring_exchange_uncount(&offer->member->rpc.party, &offer->load);
	remove_server(ring, offer);
	dmring_services_free_offer(offer);
	put_service(ring, service);
}

static bool is_last(const struct dmring_offer *offer)
{
	struct dmring_rpc *rpc = offer->member->ring->rpc;

	return offer->service->members == 1 &&
	       !dmring_offers_first(&rpc->exchange.offers, offer->service->name);
}

/* Other hosts hold requests back while the server is at its limit. */
static bool is_needed(const struct dmring_offer *offer)
{
	struct dmring_member *m = offer->member;

	if (!is_last(offer))
		return false;
	if (dmring_queue_count(m->ring, offer->service->name))
		return true;
	return dmring_ring_is_network(m->ring) &&
	       (dmring_limits_stop_jobs(offer) || dmring_limits_stop_member(m));
}

static int withdraw(struct dmring_member *m, struct dmring_ioc_offer *args)
{
	struct dmring_offer *offer;
	int err = 0;

	dmring_ring_lock(m->ring);
	/* A departed member can no longer withdraw its offers. */
	offer = m->attached ? find_offer(m, args->service) : NULL;
	if (!m->attached) {
		err = -ENOTCONN;
	} else if (offer && args->flags & DMRING_OFFER_IF_SPARE && is_needed(offer)) {
		err = dmring_why(args->why, -EBUSY, "requests wait for the last server of \"%s\"",
				 args->service);
	} else if (offer) {
		args->handle = !is_last(offer);
		end_offer(m->ring, offer);
		dmring_rpc_retry(m->ring);
	} else {
		err = dmring_why(args->why, -ENOENT, "this member does not serve \"%s\"",
				 args->service);
	}
	dmring_ring_unlock(m->ring);
	return err;
}

int dmring_services_offer(struct dmring_member *m, struct dmring_ioc_offer *args)
{
	if (!(m->flags & DMRING_ATTACH_CALLS))
		return dmring_why(args->why, -EOPNOTSUPP,
				  "cannot offer a service: this member was attached without the \"calls\" flag");
	if (strnlen(args->service, DMRING_NAME_SIZE) == DMRING_NAME_SIZE)
		return dmring_why(args->why, -ENAMETOOLONG,
				  "the service name is longer than %d bytes", DMRING_NAME_SIZE - 1);
	if (!dmring_service_name_ok(args->service))
		return dmring_why(args->why, -EINVAL,
				  "the service name must be 1 to %d printable characters, padded with NUL bytes",
				  DMRING_NAME_SIZE - 1);
	return args->flags & DMRING_OFFER_END ? withdraw(m, args) : add_offer(m, args);
}

/*
 * Departures and views
 */

void dmring_services_left(struct dmring_ring *ring, struct dmring_member *m)
{
	struct dmring_offer *offer, *next;

	lockdep_assert_held(&ring->lock);
	/*
	 * The offers stay on the member's own list until it is drained. They tell which service its
	 * unread requests were for, so that those can go to other servers.
	 */
	list_for_each_entry_safe(offer, next, &m->rpc.offers, member_node) {
		list_del_init(&offer->node);
		offer->service->leaving++;
		remove_server(ring, offer);
	}
}

void dmring_services_drained(struct dmring_ring *ring, struct dmring_member *m)
{
	struct dmring_offer *offer, *next;

	lockdep_assert_held(&ring->lock);
	list_for_each_entry_safe(offer, next, &m->rpc.offers, member_node) {
		list_del(&offer->member_node);
		offer->service->leaving--;
		put_service(ring, offer->service);
		dmring_services_free_offer(offer);
	}
}

void dmring_services_view(struct dmring_ring *ring)
{
	struct dmring_service *service;

	lockdep_assert_held(&ring->lock);
	list_for_each_entry(service, &ring->rpc->services, node)
		service_changed(ring, service);
}

/*
 * Announcing
 */

static bool is_idle(struct dmring_member *m)
{
	return !m->rpc.party.calls[DMRING_CALL_SERVER].count && !READ_ONCE(m->slot.user->is_full) &&
	       !m->rpc.is_paused && dmring_out_head(m) == m->out.tail;
}

static void describe_servers(const struct dmring_service *service, struct dmring_unicast *p)
{
	const struct dmring_offer *offer;
	bool all_limited = true;
	u32 capacity = 0;

	list_for_each_entry(offer, &service->offers, node) {
		u32 limit = dmring_limits_of_member(offer->member);
		u32 own = dmring_limits_of_service(offer);

		if (own && (!limit || own < limit))
			limit = own;
		all_limited &= limit > 0;
		capacity += min_t(u32, limit, DMRING_CALLS_MAX);
		if (dmring_member_reassembles(offer->member))
			p->flags |= DMRING_SERVERS_LARGE;
		if (!offer->is_full && is_idle(offer->member))
			p->flags |= DMRING_SERVERS_IDLE;
	}

	p->no = all_limited ? capacity : 0;
}

static bool are_all_paused(const struct dmring_service *service)
{
	const struct dmring_offer *offer;

	list_for_each_entry(offer, &service->offers, node)
		if (!offer->member->rpc.is_paused && !offer->is_full)
			return false;
	return service->members;
}

void dmring_services_describe(struct dmring_ring *ring, const struct dmring_service *service,
			      struct dmring_unicast *p)
{
	lockdep_assert_held(&ring->lock);
	*p = (struct dmring_unicast){ .kind = DMRING_UNICAST_OFFER, .from = ring->cfg.node };
	memcpy(p->name, service->name, sizeof(p->name));

	/* A request that is on its way when this host leaves would have an unknown outcome. */
	if (ring->drains_jobs && ring->unconfirmed.is_drained)
		return;

	p->member = service->members;
	p->arg = dmring_rpc_busy(service);
	describe_servers(service, p);
	if (are_all_paused(service))
		p->flags |= DMRING_SERVERS_PAUSED;
}

/* Of the load, announce only a change between idle and busy, or a large change. */
static bool is_significant(const struct dmring_service *service, const struct dmring_unicast *p)
{
	u32 busy = p->arg, announced = service->busy_announced;
	u32 more = busy > announced ? busy - announced : announced - busy;

	if (p->flags != service->flags_announced || p->no != service->capacity_announced)
		return true;
	return !busy != !announced || more > announced / 4 + 3;
}

/* Can the service that @p describes become idle without the kernel's noticing? */
static bool needs_watching(const struct dmring_unicast *p)
{
	return p->arg || (p->member && !(p->flags & DMRING_SERVERS_IDLE));
}

u64 dmring_services_check_load(struct dmring_ring *ring, u64 now)
{
	struct dmring_rpc *rpc = ring->rpc;
	struct dmring_service *service;
	bool busy = false;

	lockdep_assert_held(&ring->lock);
	if (now < rpc->busy_at)
		return rpc->busy_at;
	list_for_each_entry(service, &rpc->services, node) {
		struct dmring_unicast p;

		dmring_services_describe(ring, service, &p);
		busy |= needs_watching(&p);
		if (is_significant(service, &p))
			service_changed(ring, service);
	}
	rpc->busy_at = busy ? now + DMRING_LOAD_INTERVAL_NS : U64_MAX;
	return rpc->busy_at;
}

void dmring_services_check_known(struct dmring_ring *ring)
{
	struct dmring_service *any = dmring_services_from(ring, 0);

	if (dmring_announce_end_round(ring) && any)
		service_changed(ring, any);
	if (!dmring_services_due(ring))
		dmring_announce_begin_round(ring);
}

struct dmring_service *dmring_services_due(struct dmring_ring *ring)
{
	lockdep_assert_held(&ring->lock);
	return list_first_entry_or_null(&ring->rpc->dirty_services, struct dmring_service,
					dirty_node);
}

void dmring_services_announced(struct dmring_ring *ring, struct dmring_service *service,
			       const struct dmring_unicast *p)
{
	lockdep_assert_held(&ring->lock);
	list_del_init(&service->dirty_node);
	service->busy_announced = p->arg;
	service->capacity_announced = p->no;
	service->flags_announced = p->flags;
	if (needs_watching(p))
		dmring_rpc_busy_changed(ring);
	put_service(ring, service);
}
