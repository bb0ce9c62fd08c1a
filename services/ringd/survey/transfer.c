// SPDX-License-Identifier: GPL-2.0-or-later
/* The messages of a survey, and the receiver's side of a transfer */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "core/coordinator.h"
#include "transfer.h"

#define WINDOW		4	/* open requests to one host */
#define RETRY_FIRST	(25 * DMRING_NS_PER_MS)
#define DOUBLINGS	2	/* of that time */

static_assert(SHARE_HEADER + SURVEY_HEADER + SURVEY_PART_SIZE <= MESSAGE_MAX,
	      "a part also fits into a message of a follower");

size_t survey_part_len(size_t total, size_t index)
{
	size_t at = index * SURVEY_PART_SIZE;

	return at < total ? min_t(size_t, total - at, SURVEY_PART_SIZE) : 0;
}

/*
 * MESSAGE_SURVEY: version (1), kind (1), type (1), lists (1), node ID of the sender (4), round (4),
 * total (4), snapshot (8), index (2), zero (2), and the data of a part. Further bytes are ignored.
 */
size_t survey_message_put(u8 *buf, const struct survey_message *m)
{
	size_t len = m->type == SURVEY_PART ? survey_part_len(m->total, m->index) : 0;

	buf[0] = MESSAGE_VERSION;
	buf[1] = MESSAGE_SURVEY;
	buf[2] = m->type;
	buf[3] = m->lists;
	put_unaligned_le32(m->from, buf + 4);
	put_unaligned_le32(m->round, buf + 8);
	put_unaligned_le32(m->total, buf + 12);
	put_unaligned_le64(m->snapshot, buf + 16);
	put_unaligned_le16(m->index, buf + 24);
	put_unaligned_le16(0, buf + 26);

	if (len)
		memcpy(buf + SURVEY_HEADER, m->data, len);
	return SURVEY_HEADER + len;
}

static bool is_valid_part(const struct survey_message *m, size_t data_len)
{
	size_t len = survey_part_len(m->total, m->index);

	return m->snapshot && m->total <= SURVEY_SNAPSHOT_MAX && len && len <= data_len;
}

int survey_message_get(const u8 *buf, size_t len, struct survey_message *m)
{
	if (len < SURVEY_HEADER || !buf[0] || buf[1] != MESSAGE_SURVEY)
		return -EPROTO;

	*m = (struct survey_message){
		.type = buf[2], .lists = buf[3], .from = get_unaligned_le32(buf + 4),
		.round = get_unaligned_le32(buf + 8), .total = get_unaligned_le32(buf + 12),
		.snapshot = get_unaligned_le64(buf + 16), .index = get_unaligned_le16(buf + 24),
		.data = buf + SURVEY_HEADER,
	};
	if (!m->from || m->type < SURVEY_ASK || m->type > SURVEY_PART)
		return -EPROTO;
	return m->type != SURVEY_PART || is_valid_part(m, len - SURVEY_HEADER) ? 0 : -EPROTO;
}

/* Until the size is known, only the first part can be requested. */
static u16 part_count(const struct transfer *t)
{
	return t->data ? (t->total + SURVEY_PART_SIZE - 1) / SURVEY_PART_SIZE : 1;
}

/* The next missing part that has not been requested, or part_count() */
static u16 next_part(const struct transfer *t)
{
	u16 i = t->next;

	while (i < part_count(t) && t->has[i])
		i++;
	return i;
}

static bool may_ask(const struct transfer *t)
{
	return t->open < WINDOW && next_part(t) < part_count(t);
}

u64 transfer_due(const struct transfer *t)
{
	if (transfer_is_complete(t))
		return NEVER;
	return may_ask(t) ? 0 : t->retry_at;
}

void transfer_ask(struct transfer *t, u64 now, struct survey_message *ask)
{
	if (!may_ask(t)) {
		t->retries++;
		t->open = 0;
		t->next = 0;
	}

	ask->type = SURVEY_ASK;
	ask->snapshot = t->snapshot;
	ask->index = next_part(t);

	t->next = ask->index + 1;
	t->open++;
	t->first_at = t->first_at ?: now;
	t->retry_at = now + (RETRY_FIRST << min_t(unsigned int, t->retries, DOUBLINGS));
}

/* Starts with the snapshot of @m, also if the sender has dropped the previous one. */
static bool begin_snapshot(struct transfer *t, const struct survey_message *m)
{
	char *data = malloc(m->total);

	if (!data)
		return false;
	free(t->data);

	t->data = data;
	t->snapshot = m->snapshot;
	t->total = m->total;
	t->missing = part_count(t);
	t->next = 0;
	t->open = 0;
	memset(t->has, 0, sizeof(t->has));
	return true;
}

void transfer_receive(struct transfer *t, const struct survey_message *m, u64 now)
{
	t->heard = true;
	t->retries = 0;
	if (m->type != SURVEY_PART || transfer_is_complete(t))
		return;
	if (m->snapshot > t->snapshot && !begin_snapshot(t, m))
		return;
	if (m->snapshot != t->snapshot || m->total != t->total || t->has[m->index])
		return;

	memcpy(t->data + (size_t)m->index * SURVEY_PART_SIZE, m->data,
	       survey_part_len(m->total, m->index));
	t->has[m->index] = true;
	t->missing--;
	t->open -= !!t->open;
	t->retry_at = now + RETRY_FIRST;
}

void transfer_free(struct transfer *t)
{
	free(t->data);
	*t = (struct transfer){ .data = NULL };
}
