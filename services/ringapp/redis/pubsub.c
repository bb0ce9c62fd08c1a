// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The command PUBSUB, which counts the subscriptions of all gateways of the ring
 *
 * Clients take turns, which bounds the memory for results. Each command runs twice: the first run
 * starts a count, and the second run formats the result.
 */
#include "redis.h"

static struct client_queue waiting = {
	.timeout_error = "cannot count the ring's subscriptions: it takes too long",
};

static __u64 counting_for;	/* the wait_id of the command being counted, or 0 */
static const struct census_result *result;	/* set only during the second run, like @failure */
static const char *failure;

/* Runs the command again, unless its client has left or timed out. Then starts the next count. */
static void on_counted(const struct census_result *counted, const char *error)
{
	struct client *c = client_first(&waiting);

	result = counted;
	failure = error;
	if (c && c->wait_id == counting_for)
		client_retry(c);
	result = NULL;
	counting_for = 0;
	while (!counting_for && (c = client_first(&waiting)))
		client_retry(c);
}

static bool is_counted(struct client *c)
{
	return result && c->queue && c->wait_id == counting_for;
}

/* Returns true if the command may start its count. */
static bool take_turn(struct client *c)
{
	client_wait(c, &waiting);
	if (counting_for || client_first(&waiting) != c)
		return false;
	counting_for = c->wait_id;
	return true;
}

/* Returns the names in @words, without duplicates and without those too long for a channel. */
static GPtrArray *distinct(struct resp_words words)
{
	g_autoptr(GTree) seen = topic_tree_new(NULL);
	GPtrArray *names = g_ptr_array_new_with_free_func(g_free);
	struct topic_key key;

	while (words.left) {
		key = name_take(&words, 0);
		if (key.len > CHANNEL_MAX || g_tree_lookup(seen, &key))
			continue;
		g_ptr_array_add(names, topic_key_alloc(sizeof(key), &key));
		g_tree_insert(seen, names->pdata[names->len - 1], names);
	}
	return names;
}

static gboolean reply_name(void *key, void *entry, void *out)
{
	reply_string(out, ((struct topic_key *)key)->name, ((struct topic_key *)key)->len);
	return false;
}

static void reply_list(GString *out, enum channel_kind kind)
{
	unsigned int count = result->entries ? g_tree_nnodes(result->entries) : 0;

	reply_header(out, kind == CHANNEL_PATTERN ? REPLY_NUMBER : REPLY_ARRAY, count);
	if (count && kind != CHANNEL_PATTERN)
		g_tree_foreach(result->entries, reply_name, out);
}

void pubsub_list(struct client *c, struct resp_words args, enum channel_kind kind)
{
	struct resp_words pattern = args.left ? args : (struct resp_words){ "$1\r\n*\r\n", 1 };

	if (resp_take(&args).len > CHANNEL_MAX)
		client_error(c, "ERR " ERR_NAME_LEN);
	else if (is_counted(c) && failure)
		client_error(c, "ERR %s", failure);
	else if (is_counted(c))
		reply_list(client_out(c), kind);
	else if (take_turn(c))
		census_start(CENSUS_LIST, kind, distinct(pattern), on_counted);
}

static void reply_counts(GString *out, struct resp_words names, enum channel_kind kind)
{
	const struct census_entry *e;
	struct topic_key key;

	reply_header(out, REPLY_ARRAY, 2 * names.left);
	while (names.left) {
		key = name_take(&names, kind);
		e = result->entries ? g_tree_lookup(result->entries, &key) : NULL;
		reply_string(out, key.name, key.len);
		reply_header(out, REPLY_NUMBER, e ? e->count : 0);
	}
}

void pubsub_count(struct client *c, struct resp_words names, enum channel_kind kind)
{
	if (is_counted(c) && failure)
		client_error(c, "ERR %s", failure);
	else if (is_counted(c))
		reply_counts(client_out(c), names, kind);
	else if (take_turn(c))
		census_start(CENSUS_COUNT, kind, distinct(names), on_counted);
}
