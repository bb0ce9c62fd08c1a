// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the records that wait for the readers of a multiplexer's subscriptions
 *
 * The queues let a fast reader overtake a slow one. When they are full, the connection is paused,
 * and is then a slow reader like any other.
 *
 * The ring skips a connection as a whole. So a queue that would cause that gets its gap here, and
 * the other queues notice nothing.
 */
#include <stdio.h>

#include "../connection/entry.h"
#include "output.h"
#include "queues.h"

#define SOLE_BYTES	(1024 * 1024)	/* for one queue; the connection's backlog has the rest */
#define SHARED_BYTES	(16 << 20)	/* for several */
#define IDLE_BYTES	4096		/* what an empty queue keeps */
#define BATCH_RECORDS	512
#define BATCH_BYTES	(64 << 10)

#define SHOWN_TOPIC	64

#define STUCK_NS	750000000ULL	/* after 1 s, a default ring skips the whole connection */
#define RESUME_NS	10000000ULL
#define REVIEW_NS	250000000ULL
#define SAMPLE_NS	500000000ULL

#define SLOW_TEXT	"messages were dropped, because this subscription is too slow"
#define DROPPED_TEXT	"messages were dropped while nothing read them"

void dmring_mux_add_queue(struct dmring_mux *m, struct queue *q, __u64 id)
{
	q->id = id;
	CDS_INIT_LIST_HEAD(&q->busy_node);
	cds_list_add_tail(&q->node, &m->queues.all);
	m->queues.count++;
}

static void discard(struct dmring_mux *m, struct queue *q)
{
	if (!q->is_spare)
		m->queues.bytes -= records_size(&q->records);
	dmring_records_clear(&q->records, 0);
	q->count = 0;
	q->dropped_at = 0;
}

void dmring_mux_sift(struct dmring_mux *m, struct queue *q, sift_fn *stays, void *arg)
{
	struct records *all = &q->records;
	size_t to = all->head, size;

	for (size_t at = all->head; at < all->tail; at += size) {
		const struct dmring_mux_record *r = (const void *)(all->data + at);

		size = r->size;
		if (!stays(m, r, arg)) {
			q->count--;
			continue;
		}
		memmove(all->data + to, r, size);
		to += size;
	}

	if (!q->is_spare)
		m->queues.bytes -= all->tail - to;
	all->tail = to;
}

static bool outlasts_gap(struct dmring_mux *m, const struct dmring_mux_record *r, void *arg)
{
	(void)m;
	(void)arg;
	return r->type == DMRING_MUX_EVENT || r->type == DMRING_MUX_QUEUED;
}

/* A gap follows. It does not stand for the other records of an inbox. */
static void discard_messages(struct dmring_mux *m, struct queue *q)
{
	if (q->id != DMRING_MUX_INBOX) {
		discard(m, q);
		return;
	}

	dmring_mux_sift(m, q, outlasts_gap, NULL);
	q->ends_with_gap = false;
	q->dropped_at = 0;
}

void dmring_mux_remove_queue(struct dmring_mux *m, struct queue *q)
{
	discard(m, q);
	cds_list_del(&q->busy_node);
	cds_list_del(&q->node);
	m->queues.count -= !q->is_spare;
}

static void announce(struct dmring_mux *m, struct queue *q, __u64 now)
{
	struct dmring_mux_record ready = { .type = DMRING_MUX_READY, .id = q->id };

	if (cds_list_empty(&q->busy_node) && !q->is_spare) {
		cds_list_add_tail(&q->busy_node, &m->queues.busy);
		q->moved_at = now;
		q->record_ns = 0;
		q->sampled = 0;
	}

	if (q->is_awaited)
		dmring_mux_emit_text(m, ready, "");
	q->is_awaited = false;
}

void dmring_mux_set_spare(struct dmring_mux *m, struct queue *q, bool is_spare)
{
	struct queues *all = &m->queues;
	size_t size = records_size(&q->records);

	if (is_spare == q->is_spare)
		return;

	q->is_spare = is_spare;
	all->count += is_spare ? -1 : 1;
	all->bytes += is_spare ? -size : size;
	cds_list_del_init(&q->busy_node);
	if (q->count)
		announce(m, q, now_ns());
	dmring_mux_resume_messages(m);
}

static void drop_oldest(struct queue *q)
{
	while (records_size(&q->records) > SHARED_BYTES + q->margin) {
		q->dropped_at = first_record(&q->records)->id;
		q->records.head += first_record(&q->records)->size;
		q->count--;
	}
}

void dmring_mux_enqueue(struct dmring_mux *m, struct queue *q, const struct parts *message)
{
	size_t size = dmring_records_add(&q->records, message);

	if (!size) {
		m->output.has_lost = true;
		return;
	}

	if (q->is_spare)
		drop_oldest(q);
	else
		m->queues.bytes += size;

	q->ends_with_gap = message->head.type == DMRING_MUX_GAP;
	if (!q->count++)
		announce(m, q, message->head.id);
}

static void add_gap(struct dmring_mux *m, struct queue *q, const char *why, __u64 now)
{
	struct parts gap = {
		.head = { .type = DMRING_MUX_GAP, .id = now, .error = -EOVERFLOW },
		.head.len = strlen(why), .data = why,
	};

	if (!q->count || !q->ends_with_gap)
		dmring_mux_enqueue(m, q, &gap);
}

/* At a gap with one of these causes, the connection empties its backlog. */
static bool has_discarded(unsigned int causes)
{
	return causes & (1U << DMRING_GAP_SLOW | 1U << DMRING_GAP_DISCONNECTED |
			 1U << DMRING_GAP_RECONNECTED);
}

/* If the queues kept what the backlog drops, a slow reader would learn of its gap much later. */
void dmring_mux_spread_gap(struct dmring_mux *m, const char *why, struct queue *except, __u64 now)
{
	bool discards = has_discarded(dmring_gap_causes(m->r));
	struct queue *q;

	cds_list_for_each_entry(q, &m->queues.all, node) {
		if (discards)
			discard_messages(m, q);
		if (q != except)
			add_gap(m, q, why, now);
	}
}

void dmring_mux_enqueue_gap(struct dmring_mux *m, __u64 now)
{
	dmring_mux_spread_gap(m, why_of(-EOVERFLOW), NULL, now);
}

static size_t queue_limit(const struct dmring_mux *m)
{
	return m->queues.count > 1 ? SHARED_BYTES : SOLE_BYTES;
}

static void review_by(struct queues *all, __u64 at)
{
	if (!all->review_at || at < all->review_at)
		all->review_at = at;
}

/* A sole reader delays no other one. Only a drain has to get past a queue that was never read. */
static bool delays_others(const struct dmring_mux *m, const struct queue *q)
{
	return m->queues.count > 1 || (m->drain.until && !q->has_reader);
}

/* Would a pause for the full queue @q end with a gap anyway? @limit_ns is that on lag, or 0. */
static bool is_hopeless(struct dmring_mux *m, const struct queue *q, __u64 limit_ns)
{
	if (m->r->flags & DMRING_LOSSY)
		return true;
	return limit_ns && q->count * q->record_ns > limit_ns;
}

/* A queue that is much smaller than the largest one is not the cause, and keeps its records. */
static void skip_full_queues(struct dmring_mux *m, __u64 now)
{
	__u64 limit_ns = dmring_connection_lag_limit_ms(m->r) * 1000000ULL;
	struct queues *all = &m->queues;
	size_t largest = 0;
	struct queue *q;

	cds_list_for_each_entry(q, &all->busy, busy_node)
		largest = MAX(largest, records_size(&q->records));

	cds_list_for_each_entry(q, &all->busy, busy_node) {
		if (records_size(&q->records) <= largest / 2 || !delays_others(m, q))
			continue;

		if (now < q->moved_at + STUCK_NS && !is_hopeless(m, q, limit_ns)) {
			review_by(all, q->moved_at + STUCK_NS);
		} else {
			q->skipped += q->count - !!q->skipped;	/* without the earlier gap */
			discard_messages(m, q);
			add_gap(m, q, SLOW_TEXT, now);
		}
	}
}

void dmring_mux_resume_messages(struct dmring_mux *m)
{
	if (m->queues.bytes < queue_limit(m))
		dmring_mux_set_paused(m, DMRING_PAUSE_MESSAGES, false);
}

void dmring_mux_regulate(struct dmring_mux *m, __u64 now)
{
	size_t before = SIZE_MAX;

	while (m->queues.bytes >= queue_limit(m) && m->queues.bytes < before) {
		before = m->queues.bytes;
		skip_full_queues(m, now);
	}

	if (m->queues.bytes >= queue_limit(m) && !(m->paused & DMRING_PAUSE_MESSAGES))
		m->queues.dropped = dmring_dropped(m->r);
	m->queues.paused_at = now;
	dmring_mux_set_paused(m, DMRING_PAUSE_MESSAGES, m->queues.bytes >= queue_limit(m));
}

static void rest(struct dmring_mux *m, struct queue *q)
{
	dmring_records_clear(&q->records, IDLE_BYTES);
	cds_list_del_init(&q->busy_node);
	q->is_awaited = true;
	m->queues.has_requests &= q->id != DMRING_MUX_INBOX;
	dmring_mux_resume_messages(m);
	note_progress(m);
}

/* Returns how many records @batch has. */
static unsigned int remove_batch(struct queue *q, unsigned int max, struct dmring_mux_batch *batch)
{
	unsigned int count = 0;

	batch->records = first_record(&q->records);
	for (; count < MIN(max, q->count) && batch->size < BATCH_BYTES; count++) {
		batch->size += first_record(&q->records)->size;
		q->records.head += first_record(&q->records)->size;
	}

	q->count -= count;
	return count;
}

/* A sample is long, so that one delay of a fast reader does not make it look slow. */
static void measure_reader(struct queue *q, unsigned int count, __u64 now)
{
	if (q->sampled && now - q->sampled_at >= SAMPLE_NS) {
		q->record_ns = (now - q->sampled_at) / q->sampled;
		q->sampled = 0;
	}

	if (!q->sampled)
		q->sampled_at = now;
	q->sampled += count;
}

/* The gap precedes all records of @q, so it has no place among them. */
static void report_dropped(struct queue *q, struct dmring_mux_batch *batch)
{
	static const struct {
		struct dmring_mux_record head;
		char text[sizeof(DROPPED_TEXT)];
	} gap = {
		.head = { .size = sizeof(gap), .type = DMRING_MUX_GAP, .error = -EOVERFLOW },
		.head.len = sizeof(DROPPED_TEXT) - 1, .text = DROPPED_TEXT,
	};

	*batch = (struct dmring_mux_batch){ &gap, sizeof(gap) };
	q->dropped_at = 0;
}

/* A large message may have overfilled the queues, so that small ones make no room for long. */
static void resume_for_gap(struct dmring_mux *m)
{
	if (m->paused & DMRING_PAUSE_MESSAGES && dmring_dropped(m->r) != m->queues.dropped)
		dmring_mux_set_paused(m, DMRING_PAUSE_MESSAGES, false);
}

void dmring_mux_dequeue(struct dmring_mux *m, struct queue *q, struct dmring_mux_batch *batch)
{
	__u64 now = now_ns();
	unsigned int max = next_batch(&q->pace, now, BATCH_RECORDS), count;

	q->has_reader = true;
	q->skipped = 0;
	q->unhandled = 0;
	if (q->dropped_at) {
		report_dropped(q, batch);
		return;
	}
	if (!q->count) {
		rest(m, q);
		return;
	}

	count = remove_batch(q, max, batch);
	note_batch(&q->pace, count, now);
	measure_reader(q, count, now);
	q->moved_at = now;
	if (!q->is_spare)
		m->queues.bytes -= batch->size;

	/*
	 * A pause costs as much as many messages, so it lasts until a fast reader has taken half of
	 * them. It also hides gaps, so it ends as soon as a slow reader has made any room.
	 */
	if (m->queues.bytes < queue_limit(m) / 2 || now - m->queues.paused_at >= RESUME_NS) {
		dmring_mux_resume_messages(m);
		resume_for_gap(m);
	}
}

/* The ring's option "lag" and "ringctl member show" also count what waits here. */
static void report_lag(struct dmring_mux *m, __u64 now)
{
	__u64 oldest = now;
	__u32 longest = 0;
	struct queue *q;

	cds_list_for_each_entry(q, &m->queues.busy, busy_node) {
		if (!q->count || !q->has_reader)
			continue;
		oldest = MIN(oldest, first_record(&q->records)->id);
		longest = MAX(longest, q->count);
	}

	dmring_buffered_set(m->r, longest, (now - oldest) / 1000000);
}

void dmring_mux_review_queues(struct dmring_mux *m, __u64 now)
{
	struct queues *all = &m->queues;

	if (all->review_at && all->review_at <= now) {
		all->review_at = 0;
		dmring_mux_regulate(m, now);
		report_lag(m, now);
	}

	if (all->bytes)
		review_by(all, now + REVIEW_NS);
	dmring_mux_wake_at(m, all->review_at);
}

void dmring_mux_reset_queues(struct dmring_mux *m)
{
	struct queue *q;

	cds_list_for_each_entry(q, &m->queues.all, node) {
		discard(m, q);
		cds_list_del_init(&q->busy_node);
		q->is_awaited = q->has_reader;
		q->skipped = 0;
	}
	m->queues.review_at = 0;
}

/*
 * What a drain needs
 */

const struct queue *dmring_mux_busy_reader(struct dmring_mux *m)
{
	struct queue *q;

	cds_list_for_each_entry(q, &m->queues.busy, busy_node) {
		if (q->has_reader)
			return q;
	}
	return NULL;
}

/* A topic is any bytes, and an error message is one line of text. */
void dmring_mux_describe_queue(const struct queue *q, char *text)
{
	char topic[SHOWN_TOPIC + 1] = "";

	if (!q->topic) {
		strcpy(text, "the messages without a topic");
		return;
	}

	for (size_t i = 0; i < MIN(q->topic_len, SHOWN_TOPIC); i++)
		topic[i] = q->topic[i] >= ' ' && q->topic[i] <= '~' ? q->topic[i] : '?';
	snprintf(text, QUEUE_TEXT_SIZE, "topic \"%s%s\"", topic,
		 q->topic_len > SHOWN_TOPIC ? "..." : "");
}

void dmring_mux_count_discarded(struct dmring_mux *m, const struct queue *q, size_t taken)
{
	const struct dmring_mux_record *r = NULL;
	size_t count = taken + q->skipped;

	if (!m->drain.until || q->is_spare || q->ended_before_drain)
		return;

	while ((r = next_record(&q->records, r)))
		count += r->type == DMRING_MUX_MESSAGE;

	if (!m->drain.discarded)
		dmring_mux_describe_queue(q, m->drain.discarded_from);
	m->drain.discarded += count;
}

void dmring_mux_count_unread(struct dmring_mux *m)
{
	struct queue *q;

	cds_list_for_each_entry(q, &m->queues.busy, busy_node)
		dmring_mux_count_discarded(m, q, q->unhandled);
}
