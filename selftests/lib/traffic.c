// SPDX-License-Identifier: GPL-2.0-only
/*
 * Generator and checker of verifiable messages; see traffic.h.
 *
 * A gap in the sequence counts as lost. If the message arrives later, it counts as
 * reordered instead. So losses and duplicates are detected immediately.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "traffic.h"

#define PRIME	0x9e3779b97f4a7c15ULL
#define MAGIC	0x646f6c66U

/*
 * The first TRAFFIC_MIN bytes of a message. The header and the checksum must not change:
 * net/three-guests.sh exchanges messages with the program "flood" of the released trees.
 */
struct header {
	uint32_t magic;
	uint32_t sender;
	uint32_t len;		/* of the payload, which follows the header */
	uint32_t number;
	uint64_t sum;		/* covers the payload, and the header with this field set to 0 */
};

static uint64_t mix(uint64_t h, uint64_t word)
{
	h = (h ^ word) * PRIME;
	return h ^ (h >> 29);
}

/* Every step is invertible, so a change to any single word changes the checksum. */
static uint64_t checksum(const void *data, size_t len)
{
	const char *at = data;
	uint64_t h = len, word;

	for (; len >= sizeof(word); len -= sizeof(word), at += sizeof(word)) {
		memcpy(&word, at, sizeof(word));
		h = mix(h, word);
	}
	word = 0;
	memcpy(&word, at, len);
	return mix(h, word);
}

static uint64_t sum_of(struct header h, const void *msg)
{
	h.sum = 0;
	return mix(checksum(&h, sizeof(h)), checksum((const char *)msg + sizeof(h), h.len));
}

void traffic_make(void *buf, size_t len, uint32_t sender, uint64_t number)
{
	struct header h = {
		.magic = MAGIC, .sender = sender, .len = len - sizeof(h), .number = number,
	};
	uint64_t word = mix(sender, number);
	char *at = buf;
	size_t done;

	for (done = sizeof(h); done < len; done += sizeof(word)) {
		word += PRIME;
		memcpy(at + done, &word, len - done < sizeof(word) ? len - done : sizeof(word));
	}
	h.sum = sum_of(h, buf);
	memcpy(at, &h, sizeof(h));
}

size_t traffic_len(uint32_t sender, uint64_t number, size_t max)
{
	return TRAFFIC_MIN + mix(mix(1, sender), number) % (max - TRAFFIC_MIN + 1);
}

bool traffic_parse(const void *data, size_t len, struct traffic_id *id)
{
	struct header h;

	if (len < sizeof(h))
		return false;
	memcpy(&h, data, sizeof(h));
	*id = (struct traffic_id){ h.sender, h.number };
	return h.magic == MAGIC && h.len == len - sizeof(h) && h.sum == sum_of(h, data);
}

uint64_t traffic_digest(uint64_t digest, struct traffic_id id)
{
	return mix(mix(digest, id.sender + 1), id.number);
}

void traffic_init_senders(struct traffic *t, bool joins_late, uint32_t senders)
{
	*t = (struct traffic){ .joins_late = joins_late, .senders = senders };
	t->sender = calloc(senders, sizeof(*t->sender));
	if (!t->sender)
		abort();
}

void traffic_init(struct traffic *t, bool joins_late)
{
	traffic_init_senders(t, joins_late, TRAFFIC_SENDERS);
}

void traffic_free(struct traffic *t)
{
	unsigned int i;

	for (i = 0; i < t->senders; i++)
		free(t->sender[i].seen);
	free(t->sender);
	memset(t, 0, sizeof(*t));
}

/* Sets the bit for @number, and returns its previous value. */
static bool see_number(struct traffic_sender *s, uint64_t number)
{
	uint64_t bit = 1ULL << (number % 64);
	bool before;

	if (number >= s->seen_bits) {
		uint64_t bits = 2 * (number / 64 + 1) * 64;

		s->seen = realloc(s->seen, bits / 8);
		if (!s->seen)
			abort();
		memset((char *)s->seen + s->seen_bits / 8, 0, (bits - s->seen_bits) / 8);
		s->seen_bits = bits;
	}
	before = s->seen[number / 64] & bit;
	s->seen[number / 64] |= bit;
	return before;
}

uint64_t traffic_missing(const struct traffic *t, uint32_t sender, uint64_t count)
{
	const struct traffic_sender *s = &t->sender[sender];
	struct traffic_id id = { sender, s->next };
	uint64_t missing = 0;

	if (count <= s->next || (t->joins_late && !s->begun))
		return 0;
	if (!t->expects)
		return count - s->next;
	for (; id.number < count; id.number++)
		missing += t->expects(id);
	return missing;
}

static void count_in_stream(struct traffic *t, struct traffic_id id)
{
	struct traffic_sender *s = &t->sender[id.sender];

	if (see_number(s, id.number)) {
		t->doubled++;
	} else if (id.number >= s->next) {
		t->lost += traffic_missing(t, id.sender, id.number);
		s->next = id.number + 1ULL;
	} else {
		t->reordered++;
		/* Messages from before a late joiner's first one were never counted as lost. */
		t->lost -= !!t->lost;
	}
	s->begun = true;
}

void traffic_count(struct traffic *t, struct traffic_id id, size_t len)
{
	if (id.sender >= t->senders ||
	    (t->sent_at_most && id.number >= t->sent_at_most(id.sender))) {
		t->foreign++;
		return;
	}
	t->got++;
	t->bytes += len;
	count_in_stream(t, id);
}

void traffic_see(struct traffic *t, const void *data, size_t len)
{
	struct traffic_id id;

	if (traffic_parse(data, len, &id))
		traffic_count(t, id, len);
	else
		t->damaged++;
}

void traffic_sent(struct traffic *t, uint32_t sender, uint64_t count)
{
	struct traffic_sender *s = &t->sender[sender];

	if (!s->begun && t->joins_late)
		return;
	t->lost += traffic_missing(t, sender, count);
	if (s->next > count)
		t->doubled += s->next - count;	/* more received than sent */
	s->next = count;
}

bool traffic_clean(const struct traffic *t)
{
	return !t->lost && !t->doubled && !t->reordered && !t->damaged && !t->foreign;
}

const char *traffic_text(const struct traffic *t)
{
	static char text[200];

	snprintf(text, sizeof(text),
		 "received %lu lost %lu doubled %lu reordered %lu damaged %lu foreign %lu",
		 t->got + t->damaged + t->foreign, t->lost, t->doubled, t->reordered, t->damaged,
		 t->foreign);
	return text;
}
