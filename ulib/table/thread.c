// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: the thread that reads the ring for a replica
 *
 * It never waits for room to send, because the room may depend on its own reading: what cannot be
 * sent stays due, and is tried again.
 */
#include <poll.h>
#include <signal.h>

#include "../../common/text/table-status.h"
#include "table.h"

#define RETRY_MS	10
#define POLL_MS		50	/* no event tells that a status has changed */
#define IDLE_MS		1000
#define LINGER_MS	5000	/* at close, for copies under way */
#define DOZE_AFTER	32	/* transactions in a row */
#define DOZE_MS		50
#define RECORD_COST	64	/* in the log, beside the message (bytes), about */

static bool is_closing(struct dmring_table *t)
{
	return load_relaxed(&t->close_by);
}

static void reattach(struct dmring_table *t)
{
	int reason = dmring_reason(t->link.ring), ret;
	bool final = reason == DMRING_REASON_RINGDEL || reason == DMRING_REASON_NETNS;

	dmt_replica_reset(t, final ? -ENOTCONN : 0, dmring_reason_str(reason));
	if (final)
		return;
	ret = dmt_link_attach(&t->link);
	if (ret == -ENOENT) {
		dmt_replica_reset(t, -ENOTCONN, dmring_why());
	} else if (ret) {
		dmt_tell_why(t, "this replica was evicted and cannot rejoin: %s", dmring_why());
		poll(NULL, 0, POLL_MS);
	}
}

/* The log may be overwritten under a slow reader, so only a copy that proved whole is used. */
static int receive_one(struct dmring_table *t, int timeout_ms)
{
	struct dmt_buf *copy = &t->replica.scratch;
	const struct dmring_msg *m;
	int ret = dmring_next(t->link.ring, &m, timeout_ms);

	if (ret)
		return ret;
	copy->len = 0;
	dmt_buf_add(copy, m->data, m->len);
	ret = copy->failed ? -ENOMEM : dmring_intact(t->link.ring);
	if (!ret)
		dmt_replica_deliver(t, m->type, DMT_BYTES(copy->data, copy->len));
	/* DMRING_EV_GAP comes next */
	return ret == -EOVERFLOW ? 0 : ret;
}

/* Returns whether it has read all that there is */
static bool receive(struct dmring_table *t, int timeout_ms)
{
	int i, ret = 0;

	for (i = 0; i < DMT_BATCH && !ret && t->replica.phase != DMT_ENDED; i++)
		ret = receive_one(t, i ? 0 : timeout_ms);
	dmt_replica_flush(t);
	dmt_flush_commits(t);
	if (t->replica.phase == DMT_ENDED)
		return false;
	if (ret == -ENOTCONN)
		reattach(t);
	else if (ret && ret != -ETIMEDOUT && ret != -ECANCELED && ret != -EINTR)
		dmt_replica_reset(t, ret, dmring_strerror(ret));
	else if (i == 1)
		dmt_store_collect(&t->store);
	return ret == -ETIMEDOUT;
}

/*
 * A keeper stores in batches, so waking it for each transaction only takes time from the writers.
 * It lets a quarter of a window gather at most; the ring also wakes it when room is wanted.
 */
static void doze(struct dmring_table *t)
{
	struct dmt_replica *r = &t->replica;
	struct dmring *ring = t->link.ring;

	if (!t->keeps || r->unheeded < DOZE_AFTER || !cds_list_empty(&r->donor.copies))
		return;
	/* Whatever ends the wait, the loop finds out. */
	dmring_wait(ring, DMRING_WAIT_READ,
		    dmring_max_msg(ring) / 4 / (r->scratch.len + RECORD_COST), DOZE_MS);
	if (dmring_wait(ring, DMRING_WAIT_READ, 1, 0))
		r->unheeded = 0;
}

static int serve(struct dmring_table *t)
{
	struct dmt_replica *r = &t->replica;
	int ret = r->ready_due ? dmt_link_say(&t->link, DMT_READY, r->session, 0, NULL) : 0;

	r->ready_due = ret;
	return ret ?: dmt_donor_send(&r->donor, &r->state, &t->link, r->session) ?: dmt_audit(t);
}

static int send_due(struct dmring_table *t)
{
	struct dmt_replica *r = &t->replica;
	int ret = r->announced ? 0 : dmt_link_announce(&t->link, r->session, r->phase == DMT_LIVE);

	r->announced = !ret;
	if (ret || r->phase == DMT_REPLAYING)
		return ret;
	return r->phase == DMT_LIVE ? serve(t) : dmt_join_step(t);
}

/* Returns how long the thread may sleep (ms) */
static int work(struct dmring_table *t)
{
	enum dmt_phase phase = t->replica.phase;
	int ret = send_due(t);

	if (ret == -ESRCH)
		dmt_replica_reset(t, ret, NULL);
	else if (ret == -EMSGSIZE && phase != DMT_LIVE)
		dmt_replica_reset(t, ret, "the ring's largest message is too small for a table");
	if (dmt_store_fill(&t->store) || phase == DMT_REPLAYING)
		return 0;
	if (ret == -EAGAIN)
		return RETRY_MS;
	return ret || phase != DMT_LIVE || is_closing(t) ? POLL_MS : IDLE_MS;
}

/* A joiner that has asked this replica may have no other source. */
static bool may_leave(struct dmring_table *t)
{
	struct dmt_replica *r = &t->replica;

	if (!left_ms(load_relaxed(&t->close_by)))
		return true;
	if (!cds_list_empty(&r->donor.copies))
		return false;
	/* Process scope has no DMRING_EV_LEFT. */
	return t->link.scope != DMRING_PROCESS ||
	       !dmt_link_say(&t->link, DMT_GONE, r->session, r->session, NULL);
}

/* Until the handle is closed, its member must not hold up the ring or keep its leases. */
static void resign(struct dmring_table *t)
{
	__u64 session = t->replica.session;
	const struct dmring_msg *m;
	bool told = false;
	int ret = 0;

	while (!is_closing(t) && (!ret || ret == -ETIMEDOUT)) {
		told = told || !(dmring_status_set(t->link.ring, 0, 0, DMT_STATUS_FAILED) ?:
				 dmt_link_say(&t->link, DMT_GONE, session, session, NULL));
		ret = dmring_next(t->link.ring, &m, IDLE_MS);
	}
}

static void *run(void *table)
{
	struct dmring_table *t = table;
	struct dmt_replica *r = &t->replica;

	dmt_store_thread_init();
	while (r->phase != DMT_ENDED) {
		int timeout_ms = work(t);

		if (r->phase != DMT_ENDED && is_closing(t) && may_leave(t))
			dmt_replica_reset(t, -ENOTCONN, "the table is closed");
		if (receive(t, timeout_ms) && timeout_ms == IDLE_MS)
			doze(t);
		dmt_replica_replay(t, 8 * DMT_BATCH);
	}
	resign(t);
	return NULL;
}

/* Signals are for the program's own threads; liburcu's helper inherits the mask. */
int dmt_thread_start(struct dmring_table *t)
{
	sigset_t all, old;
	int err;

	dmt_replica_reset(t, 0, "the ring is not delivering messages; see \"ringctl ring show\"");
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	err = pthread_create(&t->thread, NULL, run, t);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	return err ? dmring_fail(-err, "cannot start a thread: %s", dmring_strerror(err)) : 0;
}

void dmt_thread_stop(struct dmring_table *t)
{
	store_relaxed(&t->close_by, dmt_deadline(LINGER_MS));
	dmt_link_wake(&t->link);
	pthread_join(t->thread, NULL);
}
