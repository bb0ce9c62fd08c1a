// SPDX-License-Identifier: GPL-2.0-or-later
/* The commands that concern only the connection. Libraries compare the codes of their errors. */
#include "redis.h"

#define REDIS_VERSION	"7.0.0"	/* client libraries choose their commands by this version */
#define NAME_MAX_LEN	1024

static void reply_ok(struct client *c)
{
	reply_status(client_out(c), "OK");
}

/* The gateway's token, its shared secret, is the password for every user name. */
static bool authenticate(struct client *c, struct resp_string password)
{
	if (ringapp_opts.token && !rights_is_token(password.data, password.len)) {
		client_error(c, "WRONGPASS the password is not the gateway's token");
		return false;
	}
	c->authorized = true;
	return true;
}

/* A gateway without a token accepts any password, so that clients need no change. */
void session_auth(struct client *c, struct resp_words args)
{
	if (args.left == 2)
		resp_take(&args);
	if (authenticate(c, resp_take(&args)))
		reply_ok(c);
}

static bool set_name(struct client *c, struct resp_string name)
{
	size_t n = 0;

	while (n < name.len && g_ascii_isgraph(name.data[n]))
		n++;
	if (n < name.len || n > NAME_MAX_LEN) {
		client_error(c, "ERR a client's name may have %d ASCII characters, without spaces",
			     NAME_MAX_LEN);
		return false;
	}
	g_free(c->name);
	c->name = n ? g_strndup(name.data, n) : NULL;
	return true;
}

/* Replies with an error and returns false if an option fails. */
static bool take_hello_options(struct client *c, struct resp_words args)
{
	struct resp_string option, name = {};

	while (args.left) {
		option = resp_take(&args);
		if (resp_is(option, "auth") && args.left >= 2) {
			resp_take(&args);
			if (!authenticate(c, resp_take(&args)))
				return false;
		} else if (resp_is(option, "setname") && args.left) {
			name = resp_take(&args);
		} else {
			client_error(c,
				     "ERR Syntax error: use HELLO VERSION [AUTH USER TOKEN] [SETNAME NAME]");
			return false;
		}
	}
	if (!c->authorized)
		client_error(c, "NOAUTH " ERR_NO_TOKEN);
	return c->authorized && (!name.data || set_name(c, name));
}

static void reply_pair(GString *out, const char *name, const char *value)
{
	reply_text(out, name);
	reply_text(out, value);
}

static void reply_hello(struct client *c)
{
	const unsigned int pairs = 7;
	GString *out = client_out(c);

	reply_header(out, c->resp3 ? REPLY_MAP : REPLY_ARRAY, c->resp3 ? pairs : 2 * pairs);
	reply_pair(out, "server", "dmring");
	reply_pair(out, "version", REDIS_VERSION);
	reply_text(out, "proto");
	reply_header(out, REPLY_NUMBER, c->resp3 ? 3 : 2);
	reply_text(out, "id");
	reply_header(out, REPLY_NUMBER, c->id);
	reply_pair(out, "mode", "standalone");
	reply_pair(out, "role", "master");
	reply_text(out, "modules");
	reply_header(out, REPLY_ARRAY, 0);
}

void session_hello(struct client *c, struct resp_words args)
{
	bool chooses = args.left;
	struct resp_string version = resp_take(&args);

	if (chooses && !resp_is(version, "2") && !resp_is(version, "3")) {
		client_error(c, "NOPROTO unsupported protocol version; use 2 or 3");
		return;
	}
	if (!take_hello_options(c, args))
		return;
	if (chooses)
		c->resp3 = resp_is(version, "3");
	reply_hello(c);
}

void session_echo(struct client *c, struct resp_words args)
{
	struct resp_string text = resp_take(&args);

	reply_string(client_out(c), text.data, text.len);
}

/* A subscriber's PONG proves that it has missed nothing so far, even if the gateway was paused. */
void session_ping(struct client *c, struct resp_words args)
{
	bool like_message = client_is_subscriber(c) && !c->resp3;

	if (client_is_subscriber(c) && !channels_catch_up())
		client_yield(c);
	if (c->blocked || c->conn.state != CONNECTION_OPEN)
		return;
	if (like_message) {
		reply_header(client_out(c), REPLY_ARRAY, 2);
		reply_text(client_out(c), "pong");
	}
	if (like_message || args.left)
		session_echo(c, args);
	else
		reply_status(client_out(c), "PONG");
}

static unsigned int count_subscribers(void)
{
	unsigned int count = 0;
	GList *link;

	for (link = connections_all.head; link; link = link->next)
		count += client_is_subscriber(client_of(link->data));
	return count;
}

/* INFO has the fields that libraries and exporters read, whatever sections are requested. */
void session_info(struct client *c, struct resp_words args)
{
	g_autofree char *text =
		g_strdup_printf("# Server\r\nredis_version:%s\r\nredis_mode:standalone\r\n"
				"dmring_version:%s\r\ndmring_ring:%s\r\n\r\n"
				"# Clients\r\nconnected_clients:%u\r\nmaxclients:%u\r\n"
				"pubsub_clients:%u\r\n\r\n"
				"# Persistence\r\nloading:0\r\n\r\n"
				"# Stats\r\npubsub_channels:%u\r\npubsub_patterns:%u\r\n"
				"pubsubshard_channels:%u\r\n\r\n"
				"# Replication\r\nrole:master\r\n\r\n"
				"# Cluster\r\ncluster_enabled:0\r\n",
				REDIS_VERSION, dmring_version(), ringapp_opts.ring,
				connections_all.length, ringapp_opts.connections,
				count_subscribers(), channels_in_use(CHANNEL_EXACT),
				channels_in_use(CHANNEL_PATTERN), channels_in_use(CHANNEL_SHARD));

	reply_text(client_out(c), text);
}

/* As in Redis, all databases share the channels. */
void session_select(struct client *c, struct resp_words args)
{
	struct resp_string word = resp_take(&args);
	g_autofree char *number = g_strndup(word.data, word.len);

	if (g_ascii_string_to_unsigned(number, 10, 0, G_MAXINT, NULL, NULL))
		reply_ok(c);
	else
		client_error(c, "ERR the database must be a number");
}

void session_quit(struct client *c, struct resp_words args)
{
	reply_ok(c);
	connection_end(&c->conn);
	channels_remove_all(c);
}

void session_reset(struct client *c, struct resp_words args)
{
	channels_remove_all(c);
	client_end_transaction(c);
	g_clear_pointer(&c->name, g_free);
	c->is_muted = false;
	c->resp3 = false;
	c->authorized = rights_need_no_token(&c->user, c->conn.fd);
	reply_status(client_out(c), "RESET");
}

void session_id(struct client *c, struct resp_words args)
{
	reply_header(client_out(c), REPLY_NUMBER, c->id);
}

void session_get_name(struct client *c, struct resp_words args)
{
	if (c->name)
		reply_text(client_out(c), c->name);
	else
		reply_null(client_out(c), c->resp3);
}

void session_set_name(struct client *c, struct resp_words args)
{
	if (set_name(c, resp_take(&args)))
		reply_ok(c);
}

/* Libraries announce their name and version when they connect. The gateway keeps neither. */
void session_set_info(struct client *c, struct resp_words args)
{
	struct resp_string name = resp_take(&args);

	if (resp_is(name, "lib-name") || resp_is(name, "lib-ver"))
		reply_ok(c);
	else
		client_error(c, "ERR syntax error: use CLIENT SETINFO LIB-NAME or LIB-VER");
}

void session_set_reply(struct client *c, struct resp_words args)
{
	struct resp_string mode = resp_take(&args);

	if (c->multi.commands) {
		client_error(c, "ERR CLIENT REPLY is not allowed in a transaction");
		c->multi.has_failed = true;
		return;
	}
	if (resp_is(mode, "skip")) {
		c->skipped_replies = 2;		/* this command's and the next one's */
	} else if (resp_is(mode, "on") || resp_is(mode, "off")) {
		c->is_muted = resp_is(mode, "off");
		c->skipped_replies = 0;
	} else {
		client_error(c, "ERR syntax error: use CLIENT REPLY ON, OFF or SKIP");
		return;
	}
	reply_ok(c);
}
