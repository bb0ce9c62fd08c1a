// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * How Redis channels travel as topics of the ring
 *
 * An ordinary channel is the topic with the same name. A channel that is too long for that, and a
 * shard channel, is wrapped:
 *
 *   topic     up to HEAD_MAX bytes of the name, then struct trailer
 *   payload   the rest of the name, then the message
 *
 * The start of the name stays in front, so that patterns can subscribe to it as a prefix.
 */
#include "redis.h"

#define MAGIC		"\0RESP"
#define HEAD_MAX	(DMRING_TOPIC_MAX - sizeof(struct trailer))

struct trailer {
	char magic[sizeof(MAGIC) - 1];
	__u8 kind;		/* enum channel_kind */
	guint16 len;		/* of the whole name; big-endian */
	__u8 digest[8];		/* of the rest; spares a gateway the channels with the same head */
};

/* Copies the end of @topic to @t, and returns true if it is a trailer. */
static bool read_trailer(struct trailer *t, const char *topic, size_t len)
{
	if (len < sizeof(*t))
		return false;
	memcpy(t, topic + len - sizeof(*t), sizeof(*t));
	return !memcmp(t->magic, MAGIC, sizeof(t->magic));
}

size_t name_head_len(const struct topic_key *key)
{
	struct trailer t;

	if (key->kind == CHANNEL_EXACT && key->len <= DMRING_TOPIC_MAX &&
	    !read_trailer(&t, key->name, key->len))
		return key->len;
	return MIN(key->len, HEAD_MAX);
}

static void digest(__u8 *to, size_t size, const char *data, size_t len)
{
	g_autoptr(GChecksum) sum = g_checksum_new(G_CHECKSUM_SHA256);
	__u8 all[32];
	gsize room = sizeof(all);

	g_checksum_update(sum, (const guchar *)data, len);
	g_checksum_get_digest(sum, all, &room);
	memcpy(to, all, size);
}

struct topic_key name_to_topic(const struct topic_key *key, char buf[DMRING_TOPIC_MAX])
{
	size_t head = name_head_len(key);
	struct trailer t;

	if (key->kind == CHANNEL_PATTERN)
		return (struct topic_key){ key->name, glob_prefix_len(key->name, head),
					   DMRING_PREFIX };
	if (key->kind == CHANNEL_EXACT && head == key->len && !read_trailer(&t, key->name, head))
		return (struct topic_key){ key->name, head, 0 };
	t = (struct trailer){ .kind = key->kind, .len = GUINT16_TO_BE(key->len) };
	memcpy(t.magic, MAGIC, sizeof(t.magic));
	if (head < key->len)
		digest(t.digest, sizeof(t.digest), key->name + head, key->len - head);
	memcpy(mempcpy(buf, key->name, head), &t, sizeof(t));
	return (struct topic_key){ buf, head + sizeof(t), 0 };
}

/* Any member can publish any topic. One with an invalid trailer is an ordinary channel. */
struct topic_key name_from_topic(const char *topic, size_t len, struct resp_string *payload)
{
	static char name[CHANNEL_MAX];
	size_t head = len - sizeof(struct trailer), whole = 0;
	struct trailer t;

	if (read_trailer(&t, topic, len) && (t.kind == CHANNEL_EXACT || t.kind == CHANNEL_SHARD))
		whole = GUINT16_FROM_BE(t.len);
	if (!whole || whole > CHANNEL_MAX || head != MIN(whole, HEAD_MAX) ||
	    whole - head > payload->len)
		return (struct topic_key){ topic, len, CHANNEL_EXACT };
	memcpy(mempcpy(name, topic, head), payload->data, whole - head);
	payload->data += whole - head;
	payload->len -= whole - head;
	return (struct topic_key){ name, whole, t.kind };
}

bool name_matches(const struct topic_key *want, const struct topic_key *got)
{
	if (want->kind == CHANNEL_PATTERN)
		return got->kind == CHANNEL_EXACT &&
		       glob_matches(want->name, want->len, got->name, got->len);

	return want->kind == got->kind && want->len == got->len &&
	       !memcmp(want->name, got->name, got->len);
}
