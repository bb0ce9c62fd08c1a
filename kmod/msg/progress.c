// SPDX-License-Identifier: GPL-2.0-only
/*
 * Telling a reader that works from one that has stopped
 *
 * Locking: ring->lock.
 */
#include "slow.h"

/*
 * Is the next unread record in the output space a request? This finds one-way requests too, which
 * have no call entry.
 */
static bool holds_request(struct dmring_member *m)
{
	u64 at = dmring_out_head(m) & (m->slot.out_size - DMRING_ALIGN);
	const struct dmring_rec *rec = (const void *)(m->slot.out + at);

	return m->out.head != m->out.tail && rec->type == DMRING_REC_REQUEST;
}

/* Is @m not reading because it waits for a reply or is serving a request? */
bool dmring_reader_is_busy(struct dmring_member *m)
{
	return READ_ONCE(m->slot.user->doing) == DMRING_DOES_CALL ||
	       m->rpc.party.calls[DMRING_CALL_SERVER].count || holds_request(m);
}

/*
 * A number that grows when @m takes or releases a message, but not when it is skipped. The ring's
 * own positions limit it, so a member that frees nothing cannot pretend progress for ever.
 */
static u64 progress_of(const struct dmring_member *m)
{
	const struct dmring_user_page *user = m->slot.user;
	u64 topics = m->subscriber ? m->subscriber->wanted.tail : 0;
	u64 index = m->ring->log.published;

	return dmring_member_log_head(m) + min(READ_ONCE(user->log_peek), index) +
	       min(READ_ONCE(user->backlog_taken), index + topics) +
	       min(READ_ONCE(user->topic_head), topics) + min(READ_ONCE(user->topic_peek), topics);
}

bool dmring_reader_has_read(const struct dmring_member *m)
{
	return progress_of(m) > m->reader.progress;
}

/*
 * Has @m advanced since the last sample? Requests and replies that were queued before its next
 * message count too. Later ones do not, or a member that only calls would block the ring for ever.
 */
bool dmring_reader_has_progressed(struct dmring_member *m)
{
	return dmring_reader_has_read(m) ||
	       min(dmring_out_head(m), m->reader.out_end) > m->reader.out_head;
}

/* @is_fresh: the last sample was taken before the member's present unread records. */
void dmring_reader_sample(struct dmring_member *m, bool is_fresh)
{
	u64 progress = progress_of(m);

	m->reader.out_head = dmring_out_head(m);
	if (is_fresh || progress > m->reader.progress)
		m->reader.out_end = m->out.tail;

	if (progress > m->reader.progress) {
		m->reader.progress = progress;
		m->reader.spared = false;
	}
}
