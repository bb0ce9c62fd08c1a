// SPDX-License-Identifier: GPL-2.0-or-later
/* The commands CLIENT LIST, CLIENT INFO and CLIENT KILL */
#include "redis.h"

#define IDS_MAX		1024	/* each is compared with every client */

/* The filters of a command. A string without data matches every client. */
struct filter {
	struct resp_words ids;
	struct resp_string type;
	struct resp_string addr;
	bool skips_self;
};

static const char *address_of(const struct client *c, char text[ADDR_TEXT_SIZE])
{
	struct addr peer = { .len = sizeof(peer.v6) };

	if (getpeername(c->conn.fd, &peer.any, &peer.len) || peer.any.sa_family == AF_UNIX)
		return "unix:0";

	return addr_text(&peer, text);
}

static void describe(GString *to, const struct client *c)
{
	char addr[ADDR_TEXT_SIZE];

	g_string_append_printf(to, "id=%llu addr=%s name=%s age=%.0f flags=%s db=0 ", c->id,
			       address_of(c, addr), c->name ?: "", now() - c->connected,
			       client_is_subscriber(c) ? "P" : "N");
	g_string_append_printf(to, "sub=%u psub=%u ssub=%u cmd=%s user=default resp=%d\n",
			       c->counts[CHANNEL_EXACT], c->counts[CHANNEL_PATTERN],
			       c->counts[CHANNEL_SHARD], c->last_command ?: "NULL",
			       c->resp3 ? 3 : 2);
}

/* Where the gateway tells its users apart, only root reaches the connections of other users. */
static bool may_manage(struct client *c, const struct client *other)
{
	if (!rights_are_checked(c->user.at))
		return true;
	if (c->user.kind != PEER_LOCAL)
		return other->user.kind == c->user.kind;
	if (!c->user.uid && !peer_is_confined(&c->user))
		return true;

	return other->user.kind == PEER_LOCAL && other->user.uid == c->user.uid;
}

static bool has_id(struct resp_words ids, __u64 id)
{
	g_autofree char *text = g_strdup_printf("%llu", id);

	while (ids.left)
		if (resp_is(resp_take(&ids), text))
			return true;
	return false;
}

static bool matches(struct client *c, const struct filter *f, const struct client *other)
{
	char addr[ADDR_TEXT_SIZE];

	if (other->conn.state != CONNECTION_OPEN || !may_manage(c, other))
		return false;
	if (f->type.data && !resp_is(f->type, client_is_subscriber(other) ? "pubsub" : "normal"))
		return false;
	if (f->addr.data && !resp_is(f->addr, address_of(other, addr)))
		return false;

	return (!f->ids.left || has_id(f->ids, other->id)) && !(f->skips_self && other == c);
}

static bool is_type(struct resp_string word)
{
	return resp_is(word, "normal") || resp_is(word, "pubsub") || resp_is(word, "master") ||
	       resp_is(word, "replica") || resp_is(word, "slave");
}

static bool take_ids(struct filter *f, struct resp_words *args)
{
	struct resp_words rest = *args;
	struct resp_string word;

	for (f->ids = (struct resp_words){ args->at, 0 }; rest.left; f->ids.left++) {
		word = resp_take(&rest);
		if (!word.len || !g_ascii_isdigit(word.data[0]))
			break;
		*args = rest;
	}
	return f->ids.left && f->ids.left <= IDS_MAX;
}

static bool take_filter(struct filter *f, struct resp_words *args)
{
	struct resp_string name = resp_take(args), value;

	if (!args->left)
		return false;
	if (resp_is(name, "id"))
		return !f->ids.left && take_ids(f, args);

	value = resp_take(args);
	if (resp_is(name, "type") && !f->type.data && is_type(value))
		f->type = value;
	else if (resp_is(name, "addr") && !f->addr.data)
		f->addr = value;
	else if (resp_is(name, "skipme") && (resp_is(value, "yes") || resp_is(value, "no")))
		f->skips_self = resp_is(value, "yes");
	else
		return false;
	return true;
}

/* Returns the clients that match @f and the filters in @args, or NULL after an error reply. */
static GPtrArray *select_clients(struct client *c, struct filter f, struct resp_words args)
{
	GPtrArray *found;
	GList *link;

	if (!client_permit(c, MAY_JOIN))
		return NULL;

	while (args.left) {
		if (take_filter(&f, &args))
			continue;
		client_error(c, "ERR syntax error: the filters are %s, each once",
			     "ID N..., TYPE NORMAL|PUBSUB, ADDR IP:PORT and SKIPME YES|NO");
		return NULL;
	}

	found = g_ptr_array_new();
	for (link = connections_all.head; link; link = link->next)
		if (matches(c, &f, client_of(link->data)))
			g_ptr_array_add(found, client_of(link->data));
	return found;
}

void client_list_show(struct client *c, struct resp_words args)
{
	g_autoptr(GPtrArray) found = select_clients(c, (struct filter){ }, args);
	g_autoptr(GString) text = g_string_new(NULL);
	unsigned int i;

	if (!found)
		return;

	for (i = 0; i < found->len; i++)
		describe(text, found->pdata[i]);
	reply_text(client_out(c), text->str);
}

void client_list_show_self(struct client *c, struct resp_words args)
{
	g_autoptr(GString) text = g_string_new(NULL);

	describe(text, c);
	reply_text(client_out(c), text->str);
}

/* A client that kills itself still gets the reply. */
static void disconnect(void *victim, void *killer)
{
	struct client *c = victim;

	if (victim == killer)
		connection_end(&c->conn);
	else
		connection_drop(&c->conn, "another client has sent CLIENT KILL");
	channels_remove_all(c);
}

/* The old form has only an address, and a different reply. */
void client_list_kill(struct client *c, struct resp_words args)
{
	g_autoptr(GPtrArray) found = NULL;
	bool is_old_form = args.left == 1;
	struct filter f = { .skips_self = !is_old_form };

	if (is_old_form)
		f.addr = resp_take(&args);
	found = select_clients(c, f, args);
	if (!found)
		return;

	if (!is_old_form)
		reply_header(client_out(c), REPLY_NUMBER, found->len);
	else if (found->len)
		reply_status(client_out(c), "OK");
	else
		client_error(c, "ERR No such client");
	g_ptr_array_foreach(found, disconnect, c);
}
