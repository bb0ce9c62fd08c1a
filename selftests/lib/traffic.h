/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Generator and checker of verifiable messages
 *
 * A message contains its sender, sequence number and length, and a checksum of all
 * its bytes. The checker counts lost, duplicated, reordered, damaged and foreign messages.
 */
#ifndef SELFTESTS_LIB_TRAFFIC_H
#define SELFTESTS_LIB_TRAFFIC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TRAFFIC_MIN	24U	/* minimum length in bytes */
#define TRAFFIC_SENDERS	64U

struct traffic_id {
	uint32_t sender;
	uint32_t number;	/* each sender counts from 0 */
};

struct traffic_sender {
	bool begun;		/* see traffic.joins_late */
	uint64_t next;		/* the highest number that has arrived, plus 1 */
	uint64_t seen_bits;	/* capacity of @seen */
	uint64_t *seen;		/* one bit per sequence number */
};

/* The ledger of one receiver */
struct traffic {
	/* No message counts as lost before its sender's @begun is set, which any message does. */
	bool joins_late;
	/* Optional: must this message arrive? By default, every message must. */
	bool (*expects)(struct traffic_id id);
	/* Optional: an upper bound for the number of messages that @sender has sent */
	uint32_t (*sent_at_most)(uint32_t sender);

	uint64_t got;		/* messages that are neither damaged nor foreign */
	uint64_t bytes;
	uint64_t lost;
	uint64_t doubled;
	uint64_t reordered;
	uint64_t damaged;
	uint64_t foreign;	/* intact messages that no sender has sent */
	uint32_t senders;	/* length of @sender */
	struct traffic_sender *sender;
};

/* Writes a message of @len bytes to @buf. @len must be at least TRAFFIC_MIN. */
void traffic_make(void *buf, size_t len, uint32_t sender, uint64_t number);
/* Returns a length from TRAFFIC_MIN to @max, derived from @sender and @number. */
size_t traffic_len(uint32_t sender, uint64_t number, size_t max);
/* Returns false if the message is damaged. */
bool traffic_parse(const void *data, size_t len, struct traffic_id *id);
/* Adds a message to @digest. Two receivers have the same digest if they saw the same order. */
uint64_t traffic_digest(uint64_t digest, struct traffic_id id);

/* Starts a ledger for TRAFFIC_SENDERS senders, or for @senders. */
void traffic_init(struct traffic *t, bool joins_late);
void traffic_init_senders(struct traffic *t, bool joins_late, uint32_t senders);
void traffic_free(struct traffic *t);
/* Checks and counts a received message. */
void traffic_see(struct traffic *t, const void *data, size_t len);
/* The same for a message of @len bytes that traffic_parse() has accepted */
void traffic_count(struct traffic *t, struct traffic_id id, size_t len);
/* Returns how many of the first @count messages of @sender are still to come. */
uint64_t traffic_missing(const struct traffic *t, uint32_t sender, uint64_t count);
/* Ends the stream of @sender, which sent @count messages. Missing messages count as lost. */
void traffic_sent(struct traffic *t, uint32_t sender, uint64_t count);
bool traffic_clean(const struct traffic *t);
/* Returns "received 1000 lost 0 doubled 0 …" in a static buffer. */
const char *traffic_text(const struct traffic *t);

#endif /* SELFTESTS_LIB_TRAFFIC_H */
