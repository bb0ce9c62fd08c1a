// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * One iteration of a replica's loop: sending, reading the ring, and publishing to readers
 *
 * The replica never waits for space to send, because that space may depend on its own reading. A
 * message that cannot be sent stays pending, and the next iteration tries again. A stall is a state
 * in which commits cannot become durable. Clients are local processes that map a keeper's arena.
 * A revision is a snapshot of the table, with the changes since the previous one (store/arena.h).
 */
#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/text/table-status.h"
#include "replica.h"

#define RETRY_MS	10
#define POLL_MS		50	/* statuses are polled, because a change raises no event */
#define HANG_MS		3000	/* keepers hang if no revision becomes durable for this long */
#define PENDING_MAX	65536	/* revisions that may wait for the disks before commits stall */

static int load_kept(struct dmt_replica *r, const struct dmring_table_kept *kept)
{
	int ret = dmt_load_kept(&r->state, kept);
	struct dmt_arena *arena = dmt_state_arena(&r->state);

	if (!ret && arena) {
		dmt_snapshot_set(&r->fallback, arena, dmt_published(arena));
		r->bid = (struct dmt_bid){
			.id = kept->origin.id, .version = kept->version, .voters = r->state.voters,
		};
	}
	dmt_state_clear(&r->state);
	return ret;
}

/* A table of process scope cannot outlive the process, so that scope already asks for memory. */
static bool may_create(const struct dmring_table_opts *o, const struct dmt_link *link)
{
	if (o->flags & DMRING_TABLE_MEMORY)
		return true;
	return o->flags & DMRING_TABLE_CREATE &&
	       (o->file || o->kept || link->scope == DMRING_PROCESS);
}

static void configure(struct dmt_replica *r, const struct dmring_table_opts *o)
{
	r->flags = (may_create(o, r->link) ? DMT_CREATES : 0) |
		   (o->file || o->kept ? DMT_KEEPS : 0) |
		   (o->flags & DMRING_TABLE_NOSYNC ? DMT_UNSYNCED : 0);
	r->waits = o->flags & DMRING_TABLE_NOWAIT;
	r->expects_keeper = o->flags & DMRING_TABLE_CREATE && !(r->flags & DMT_KEEPS);
	r->is_temporary = o->flags & DMRING_TABLE_TEMPORARY;
	r->keepers = o->keepers;
	if (o->file)
		r->patience_ms = o->wait_ms ?: -1;
	else
		r->patience_ms = o->kept ? o->kept->wait_ms : -1;
	dmt_replica_explain(r, "the ring is not delivering messages; see \"ringctl ring show\"");
}

int dmt_replica_create(struct dmt_replica **replica, struct dmt_link *link,
		       const struct dmring_table_opts *o)
{
	struct dmt_replica *r = calloc(1, sizeof(*r));
	int ret = 0;

	if (!r)
		return dmring_fail(-ENOMEM, "cannot open the table: out of memory");
	r->link = link;
	configure(r, o);
	dmt_state_init(&r->state);
	CDS_INIT_LIST_HEAD(&r->donor.copies);
	dmt_server_open(&r->server, o->file);
	*replica = r;

	if (o->file)
		ret = dmt_record_read(r) ?: dmt_disk_open(&r->disk, link, o);
	else if (o->kept)
		ret = load_kept(r, o->kept);
	return ret ?: dmt_link_attach_reader(link);
}

int dmt_replica_destroy(struct dmt_replica *r)
{
	struct dmt_disk *disk = r->disk;

	dmt_server_close(&r->server);
	dmt_link_detach_reader(r->link);
	dmt_attempt_restart(r);
	dmt_round_open(&r->round, 0);
	dmt_arena_put(r->fallback.arena);
	dmt_buf_free(&r->scratch);
	free(r);
	return disk ? dmt_disk_close(disk) : 0;
}

void dmt_replica_set_session(struct dmt_replica *r, __u64 session)
{
	r->session = session;
	r->listed = 0;
	r->probes = 0;
	r->expiring = false;
	r->donor.in_flight = 0;
	dmt_donor_cancel(&r->donor, 0);
	if (r->phase != DMT_LIVE)
		dmt_attempt_restart(r);
	dmt_attempt_clear(&r->attempt);
	dmt_round_open(&r->round, 0);
	r->attempts = 0;
}

/* ---- receiving ---- */

/* If the whole ring is gone, the handle notices that itself, and attaches both members again. */
static void reattach(struct dmt_replica *r)
{
	int reason = dmring_reason(r->link->reader);

	dmt_replica_reset(r, DMT_GAP, 0, dmring_reason_str(reason));
	if (reason == DMRING_REASON_RINGDEL || reason == DMRING_REASON_NETNS)
		return;

	if (dmt_link_attach_reader(r->link)) {
		dmt_replica_explain(r, "this replica was evicted and cannot rejoin: %s",
				    dmring_why());
		r->join_at = deadline_in(2 * POLL_MS);
		poll(NULL, 0, POLL_MS);
	}
}

/*
 * The kernel may overwrite a slow reader's message. So copy it, and then check that it was intact.
 */
static int receive_one(struct dmt_replica *r, int timeout_ms)
{
	struct dmt_buf *copy = &r->scratch;
	const struct dmring_msg *m;
	int ret = dmring_next(r->link->reader, &m, timeout_ms);

	/* Only users who may read the table may change it, or ask for it. */
	if (!ret && m->flags & DMRING_REC_WRITE_ONLY)
		return dmring_intact(r->link->reader);
	if (ret)
		return ret;

	copy->len = 0;
	dmt_buf_add(copy, m->data, m->len);
	ret = copy->failed ? -ENOMEM : dmring_intact(r->link->reader);
	if (!ret)
		dmt_replica_deliver(r, m->type, DMT_BYTES(copy->data, copy->len));
	return ret;
}

/*
 * While the arena shows a stall, a client's sync returns as soon as it is applied; see result_of().
 * All that is durable by then must be published.
 */
static bool must_publish(const struct dmt_replica *r)
{
	const struct dmt_arena *arena = dmt_state_arena(&r->state);
	const struct dmt_revision *next;

	if (r->phase != DMT_LIVE || !arena->header->status.stall)
		return false;

	next = dmt_get(&dmt_published(arena)->next);
	return next && next->position <= dmt_voters_visible(&r->state.voters);
}

/*
 * Stops at a break in the sequence (r->broken), which the handle must see before further messages.
 */
static void receive(struct dmt_replica *r, int timeout_ms)
{
	int i, ret = 0;

	for (i = 0; i < DMT_RECEIVE_MAX && !ret && !r->broken && !must_publish(r); i++)
		ret = receive_one(r, i ? 0 : timeout_ms);
	if (ret == -ENOTCONN)
		reattach(r);
	else if (ret == -EOVERFLOW)
		dmt_replica_missed(r);
	else if (ret && ret != -ETIMEDOUT && ret != -ECANCELED && ret != -EINTR)
		dmt_replica_reset(r, DMT_LOST, ret, dmring_strerror(ret));
}

/* ---- publishing ---- */

/* Keepers that hang are still listed as running. They show only in that nothing becomes durable. */
static bool keepers_hang(struct dmt_replica *r, __u64 pending)
{
	__u64 published = dmt_published(dmt_state_arena(&r->state))->seq;

	if (!pending || published != r->published || !r->hang_at)
		r->hang_at = pending ? deadline_in(HANG_MS) : 0;
	r->published = published;
	return pending && !left_ms(r->hang_at);
}

static int find_stall(struct dmt_replica *r)
{
	const struct dmt_state *s = &r->state;
	__u64 pending = dmt_journal_head(&s->store.journal)->seq -
			dmt_published(dmt_state_arena(s))->seq;
	int stall = dmt_voters_stall(&s->voters);
	bool hangs = keepers_hang(r, stall ? 0 : pending);

	if (dmt_record_stage(r->link->record) != DMT_STAGE_UNKEPT && !s->voters.count)
		return -EHOSTDOWN;
	if (stall)
		return stall;
	if (r->leaving)
		return -ESHUTDOWN;
	if (hangs)
		return -EHOSTDOWN;
	return pending > PENDING_MAX ? -ENOBUFS : 0;
}

/*
 * Copies the replica's status into the arena. During a stall nothing new is published, yet some
 * commits end as soon as they are applied; see result_of(). So each new outcome then wakes all
 * clients.
 */
static void publish_status(struct dmt_replica *r)
{
	struct dmt_state *s = &r->state;
	struct dmt_status *status = &dmt_state_arena(s)->header->status;
	int stall = find_stall(r);

	if (stall != status->stall || (stall && s->has_new_outcome) ||
	    s->voters.flags != status->voters.flags)
		s->store.futexes = ~0ULL;
	s->has_new_outcome = false;
	dmt_copy_words(&status->voters, &s->voters, dmt_voters_size(&s->voters));
	store_relaxed(&status->heartbeat, boottime_ns() / 1000000);
	store_relaxed(&status->skipped, r->skipped);
	store_relaxed(&status->replicas, s->replicas);
	store_relaxed(&status->stall, stall);
}

/*
 * Update the fence before publishing. It blocks the locks of a holder that may still be running, so
 * a reader that sees such a lock released must also see the fence.
 */
static void publish(struct dmt_replica *r)
{
	struct dmt_state *s = &r->state;

	if (r->disk && !dmt_record_is_awaited(r))
		dmt_disk_offer(r->disk, s, r->listed ? r->session : 0);
	dmt_fence_update(r);
	dmt_publish_revisions(r);
	publish_status(r);
	if (r->server.count)
		dmt_arena_notify(dmt_state_arena(s), s->store.futexes);
	s->store.futexes = 0;
	dmt_server_update(&r->server, s);
}

/* ---- sending ---- */

/* Sends the pending messages of a live replica. Returns how long it may sleep (ms), or -errno. */
static int serve(struct dmt_replica *r)
{
	int ret = r->ready_due ? dmt_link_send_head(r->link, DMT_READY, r->session, 0) : 0;
	__u64 now = r->fence_until ? boottime_ns() : 0;

	r->ready_due = ret;
	ret = ret ?: dmt_donor_send(&r->donor, &r->state, r->link, r->session) ?: dmt_audit(r) ?:
	      dmt_expire(r);
	if (ret >= 0 && r->fence_until)
		ret = MIN((__u64)ret, (MAX(r->fence_until, now) - now) / 1000000 + 1);
	return r->server.due ? MIN(ret, POLL_MS) : ret;
}

static int send_due(struct dmt_replica *r)
{
	struct dmt_presence self = {
		.session = r->session, .socket = r->server.id, .loaded = r->phase == DMT_LIVE,
		.role = r->disk ? DMT_ROLE_KEEPER : DMT_ROLE_REPLICA,
		.storage = dmt_replica_is_stored(r) ? DMT_STATUS_STORED : DMT_STATUS_UNSTORED,
	};
	int ret = dmt_status_announce(r->link, self);

	if (ret)
		return ret;
	if (r->phase == DMT_REPLAYING)
		return 0;
	if (!r->listed)
		return dmt_join_advance(r) ?: POLL_MS;

	ret = serve(r);
	return dmt_record_update(r) ?: ret;
}

/* Sends pending messages, and compacts or indexes. Returns how long the replica may sleep (ms). */
static int work(struct dmt_replica *r)
{
	int ret = send_due(r), busy = 0;

	if (ret == -ESRCH)
		dmt_replica_reset(r, DMT_LOST, ret, NULL);
	else if (ret == -EMSGSIZE && r->phase != DMT_LIVE)
		dmt_replica_reset(r, DMT_LOST, ret,
				  "the ring's largest message is too small for a table");
	if (r->phase == DMT_LIVE) {
		const struct dmt_arena *arena = dmt_state_arena(&r->state);

		busy = dmt_store_work(&r->state.store);
		busy = busy ?: arena != dmt_state_arena(&r->state);
	}
	if (busy < 0)
		dmt_replica_reset(r, DMT_LOST, busy, "out of memory for the replica");
	if (busy)
		return 0;
	if (ret == -EAGAIN)
		return RETRY_MS;
	return ret < 0 ? POLL_MS : ret;
}

void dmt_replica_run(struct dmt_replica *r, int timeout_ms)
{
	int sleep_ms = work(r);

	receive(r, MIN(timeout_ms, sleep_ms));
	dmt_replica_replay(r, 8 * DMT_RECEIVE_MAX);
	if (r->phase == DMT_LIVE)
		publish(r);
}

/*
 * Stay until all copies are sent, because a joiner may have no other source. A keeper with clients
 * also stays until their commits are durable, unless commits are stalled.
 */
bool dmt_replica_may_leave(const struct dmt_replica *r)
{
	const struct dmt_arena *arena = dmt_state_arena(&r->state);

	if (r->phase != DMT_LIVE)
		return true;
	return r->donor.copies.next == &r->donor.copies &&
	       (!r->server.count || dmt_voters_stall(&r->state.voters) ||
		dmt_published(arena) == dmt_journal_head(&r->state.store.journal));
}
