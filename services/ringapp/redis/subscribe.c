// SPDX-License-Identifier: GPL-2.0-or-later
/* The commands SUBSCRIBE and UNSUBSCRIBE. Each name gets its own confirmation. */
#include "redis.h"

#define SLICE	4096	/* names that a command subscribes to before other clients get a turn */

static const char *const verbs[CHANNEL_KINDS][2] = {
	[CHANNEL_EXACT] = { "unsubscribe", "subscribe" },
	[CHANNEL_PATTERN] = { "punsubscribe", "psubscribe" },
	[CHANNEL_SHARD] = { "sunsubscribe", "ssubscribe" },
};

/* Redis counts channels and patterns together, and shard channels separately. */
static unsigned int count_of(const struct client *c, enum channel_kind kind)
{
	return kind == CHANNEL_SHARD ? c->counts[kind] :
				       c->counts[CHANNEL_EXACT] + c->counts[CHANNEL_PATTERN];
}

/* Writes a confirmation up to its count of subscriptions. A key without a name is sent as null. */
static void begin_confirmation(struct client *c, const struct topic_key *key, bool subscribed)
{
	GString *out = client_push_out(c);

	reply_header(out, c->resp3 ? REPLY_PUSH : REPLY_ARRAY, 3);
	reply_text(out, verbs[key->kind][subscribed]);
	if (key->name)
		reply_string(out, key->name, key->len);
	else
		reply_null(out, c->resp3);
}

static void end_confirmation(struct client *c, enum channel_kind kind)
{
	reply_header(client_push_out(c), REPLY_NUMBER, count_of(c, kind));
}

/* Appends the new subscriptions to @added. Returns an error message or NULL. */
static const char *add_all(struct client *c, struct resp_words names, enum channel_kind kind,
			   GArray *added)
{
	const char *reason = NULL;
	struct topic_key key;
	int err;

	while (names.left) {
		key = name_take(&names, kind);
		if (!name_is_valid(&key))
			return ERR_NAME_LEN;
		err = channels_add(c, &key, &reason);
		if (err && err != -EEXIST)
			return reason;
		if (!err)
			g_array_append_val(added, key);
		begin_confirmation(c, &key, true);
		end_confirmation(c, kind);
	}
	return NULL;
}

/*
 * A failure closes the connection. Libraries repeat SUBSCRIBE after a reconnect, not after an
 * error.
 */
static bool attach(struct client *c)
{
	const char *error = channels_attach() ?: census_attach();

	if (error)
		client_reject(c, "LOADING", error);
	return !error;
}

/* Subscribes to all @names, or replies with an error and subscribes to none. */
static bool add_slice(struct client *c, struct resp_words names, enum channel_kind kind)
{
	g_autoptr(GArray) added = g_array_new(false, false, sizeof(struct topic_key));
	size_t start = client_push_out(c)->len;
	const char *error = add_all(c, names, kind, added);
	unsigned int i;

	if (!error)
		return true;
	reply_error(g_string_truncate(client_push_out(c), start), "ERR %s", error);
	for (i = 0; i < added->len; i++)
		channels_remove(c, &g_array_index(added, struct topic_key, i));
	return false;
}

void subscribe_add(struct client *c, struct resp_words names, enum channel_kind kind)
{
	resp_skip(&names, c->progress);
	if (!attach(c) ||
	    !add_slice(c, (struct resp_words){ names.at, MIN(names.left, SLICE) }, kind))
		return;
	c->progress += SLICE;
	if (names.left > SLICE)
		client_yield(c);
}

static void remove_one(struct client *c, const struct topic_key *key)
{
	begin_confirmation(c, key, false);
	if (key->name)
		channels_remove(c, key);
	end_confirmation(c, key->kind);
}

void subscribe_remove(struct client *c, struct resp_words names, enum channel_kind kind)
{
	struct topic_key key = { .kind = kind };
	bool all = !names.left;

	if (all && !c->counts[kind])
		remove_one(c, &key);
	while (all && c->counts[kind])
		remove_one(c, channels_any_of(c, kind));
	while (names.left) {
		key = name_take(&names, kind);
		remove_one(c, &key);
	}
}
