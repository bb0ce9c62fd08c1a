// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Encryption of the checksums in event IDs
 *
 * An event ID has the CRC of the latest message, whatever its topic. A client whose ticket allows
 * only some topics must not see it: a CRC reveals a short message, and confirms a guess of a long
 * one. Without the CRC, the client could not notice that two hosts have delivered different
 * messages. So the CRC is XORed with a keyed hash of its position.
 */
#include <sodium.h>

#include "options/options.h"
#include "messages.h"

#define ID_FIELD	"id: "
#define CONTEXT		"ringapp event IDs"

static const unsigned char *mask_key(void)
{
	static unsigned char key[crypto_shorthash_KEYBYTES];
	static bool known;

	if (!known)
		crypto_generichash(key, sizeof(key), (const void *)ringapp_opts.ticket_key,
				   strlen(ringapp_opts.ticket_key), (const void *)CONTEXT,
				   strlen(CONTEXT));
	known = true;
	return key;
}

/* A checksum of 0 means "unknown", and stays 0. */
static __u32 mask(__u32 sum, const struct event_id *id, bool topics)
{
	__u64 position[] = {
		GUINT64_TO_LE((__u64)id->view << 32 | id->epoch), GUINT64_TO_LE(topics),
		GUINT64_TO_LE(topics ? id->topics : id->count),
	};
	__u64 hash;

	crypto_shorthash((void *)&hash, (void *)position, sizeof(position), mask_key());
	return sum ? sum ^ GUINT64_FROM_LE(hash) : 0;
}

struct event_id event_mask(struct event_id id)
{
	id.sum = mask(id.sum, &id, false);
	id.topic_sum = mask(id.topic_sum, &id, true);
	return id;
}

/* The text is a server-sent event. It always has an "id:" line, which precedes the data. */
GBytes *event_mask_entry(const struct history_entry *e)
{
	const char *text = g_bytes_get_data(e->text, NULL), *line = text, *rest;
	size_t len = g_bytes_get_size(e->text);
	GString *copy = g_string_sized_new(len + EVENT_ID_SIZE);
	struct event_id masked = event_mask(e->id);
	char id[EVENT_ID_SIZE];

	while (strncmp(line, ID_FIELD, strlen(ID_FIELD)))
		line = (const char *)rawmemchr(line, '\n') + 1;
	rest = rawmemchr(line, '\n');
	event_id_write(id, &masked);
	g_string_append_len(copy, text, line + strlen(ID_FIELD) - text);
	g_string_append(copy, id);
	g_string_append_len(copy, rest, text + len - rest);
	return g_string_free_to_bytes(copy);
}
