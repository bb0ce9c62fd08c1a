// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The limit on the senders of one ticket
 *
 * A gateway remembers each sender of a page for a while (page-send.c). A client chooses the
 * sender's name, so one ticket could fill that table. The gateway that receives the HTTP request
 * enforces the limit, because only that one sees the ticket.
 */
#include "messages.h"

#define SENDERS_PER_TICKET	2000
#define KEY_SIZE		(TICKET_ID_SIZE + PAGE_SENDER_NAME_MAX)

struct ticket_count {
	char id[TICKET_ID_SIZE];
	unsigned int senders;
};

struct use {
	char key[KEY_SIZE];	/* the ticket's ID, followed by the sender's name */
	struct ticket_count *count;
	struct ev_timer forget;
};

static GTree *uses;	/* by their keys */
static GTree *counts;	/* by the IDs of the tickets */

static void on_forget(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct use *u = container_of(w, struct use, forget);

	if (!--u->count->senders)
		g_tree_remove(counts, u->count->id);
	g_tree_remove(uses, u->key);
}

static struct use *add_use(const struct ticket *t, const char *key)
{
	struct ticket_count *c = g_tree_lookup(counts, t->id);
	struct use *u;

	if (g_tree_nnodes(uses) >= PAGE_SENDERS_MAX || (c && c->senders >= SENDERS_PER_TICKET))
		return NULL;
	if (!c) {
		c = g_new0(struct ticket_count, 1);
		g_strlcpy(c->id, t->id, sizeof(c->id));
		g_tree_insert(counts, c->id, c);
	}
	c->senders++;
	u = g_new0(struct use, 1);
	g_strlcpy(u->key, key, sizeof(u->key));
	u->count = c;
	ev_init(&u->forget, on_forget);
	g_tree_insert(uses, u->key, u);
	return u;
}

char *ticket_quota_take(const struct ticket *t, const char *sender)
{
	char key[KEY_SIZE];
	struct use *u;

	if (!*sender)
		return NULL;
	uses = uses ?: string_tree_new(g_free);
	counts = counts ?: string_tree_new(g_free);
	g_snprintf(key, sizeof(key), "%s%s", t->id, sender);
	u = g_tree_lookup(uses, key) ?: add_use(t, key);
	if (!u)
		return g_strdup(TICKET_DENIED "more senders; give each page a ticket of its own");
	timer_set(&u->forget, PAGE_SENDER_REMEMBER_S);
	return NULL;
}
