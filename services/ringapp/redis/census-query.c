// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The queries with which Redis gateways count each other's subscriptions. Any member can send a
 * query or a reply, so both are validated. redis.h describes their format.
 */
#include "redis.h"

struct input {
	const char *at;
	size_t left;
};

static const char *take(struct input *in, size_t len)
{
	if (len > in->left)
		return NULL;
	in->at += len;
	in->left -= len;
	return in->at - len;
}

static bool take_name(struct input *in, struct topic_key *key)
{
	const __u8 *len = (const __u8 *)take(in, 2);

	if (!len)
		return false;
	key->len = len[0] << 8 | len[1];
	key->name = take(in, key->len);
	return key->name && key->len <= CHANNEL_MAX;
}

void census_add_name(GString *to, const char *name, size_t len)
{
	g_string_append_c(to, len >> 8);
	g_string_append_c(to, len);
	g_string_append_len(to, name, len);
}

void census_query_begin(GString *query, enum census_op op, enum channel_kind kind)
{
	g_string_append_c(g_string_truncate(query, 0), op);
	g_string_append_c(query, kind);
}

/* Returns false if the reply is full. Omits a channel that is unused. */
static bool put_entry(GString *reply, size_t max, const struct channel *ch)
{
	guint32 count = GUINT32_TO_BE(ch->subscriptions.length);

	if (!count)
		return true;
	if (reply->len + CENSUS_ENTRY_SIZE + ch->key.len > max)
		return false;
	census_add_name(reply, ch->key.name, ch->key.len);
	g_string_append_len(reply, (const char *)&count, sizeof(count));
	return true;
}

static int answer_count(GString *reply, size_t max, struct input in, struct topic_key key)
{
	const struct channel *ch;

	while (in.left) {
		if (!take_name(&in, &key))
			return -EINVAL;
		ch = channels_find(&key);
		if (ch && !put_entry(reply, max, ch))
			return -EMSGSIZE;
	}
	return 0;
}

static int answer_list(GString *reply, size_t max, struct input in, struct topic_key after)
{
	struct topic_key pattern;
	const struct channel *ch;

	if (!take_name(&in, &pattern) || !take_name(&in, &after) || in.left)
		return -EINVAL;
	for (ch = channels_after(&after); ch; ch = channels_after(&ch->key))
		if (glob_matches(pattern.name, pattern.len, ch->key.name, ch->key.len) &&
		    !put_entry(reply, max, ch))
			break;
	reply->str[0] = !!ch;
	return ch && reply->len == 1 ? -EMSGSIZE : 0;
}

int census_query_answer(GString *reply, size_t max, const char *query, size_t len)
{
	struct input in = { query, len };
	const char *head = take(&in, 2);
	struct topic_key key = { .kind = head ? (unsigned char)head[1] : CHANNEL_KINDS };
	char op = head ? head[0] : 0;

	g_string_append_c(g_string_truncate(reply, 0), 0);
	if (key.kind >= CHANNEL_KINDS || (op != CENSUS_COUNT && op != CENSUS_LIST))
		return -EINVAL;
	return op == CENSUS_COUNT ? answer_count(reply, max, in, key) :
				    answer_list(reply, max, in, key);
}

static struct census_entry *entry_of(struct census_result *t, const struct topic_key *key)
{
	struct census_entry *e;

	t->entries = t->entries ?: topic_tree_new(g_free);
	e = g_tree_lookup(t->entries, key);
	if (e)
		return e;
	e = topic_key_alloc(sizeof(*e), key);
	g_tree_insert(t->entries, e, e);
	t->bytes += key->len + sizeof("$8192\r\n\r\n");
	return e;
}

bool census_result_add(struct census_result *t, const char *reply, size_t len)
{
	struct input in = { reply, len };
	const char *continues = take(&in, 1), *bytes;
	struct topic_key key = { .kind = t->kind };
	struct census_entry *e = NULL;
	guint32 count;

	while (in.left) {
		bytes = take_name(&in, &key) ? take(&in, sizeof(count)) : NULL;
		if (!bytes)
			return false;
		memcpy(&count, bytes, sizeof(count));
		e = entry_of(t, &key);
		e->count += GUINT32_FROM_BE(count);
	}
	t->last = continues && *continues && e ? &e->key : NULL;
	return continues && (!*continues || e);
}

void census_result_clear(struct census_result *t)
{
	g_clear_pointer(&t->entries, g_tree_unref);
	t->bytes = 0;
	t->last = NULL;
}
