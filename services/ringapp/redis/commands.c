// SPDX-License-Identifier: GPL-2.0-or-later
/* The table of Redis commands, and the checks that precede each of them */
#include "redis.h"

#define MANY		G_MAXSIZE
#define QUOTE_MAX	64

enum command_flags {
	BEFORE_AUTH = 1 << 0,	/* allowed without the token */
	SUBSCRIBED = 1 << 1,	/* allowed for a subscriber that speaks RESP2 */
	SENDS = 1 << 2,		/* needs MAY_SEND */
	RECEIVES = 1 << 3,	/* needs MAY_JOIN */
	AT_ONCE = 1 << 4,	/* is not queued in a transaction */
};

/* A command has exactly one of @run, @run_kind and @subcommands. */
struct command {
	const char *name;
	size_t min_args;
	size_t max_args;
	unsigned int flags;
	void (*run)(struct client *c, struct resp_words args);
	void (*run_kind)(struct client *c, struct resp_words args, enum channel_kind kind);
	enum channel_kind kind;
	const struct command *subcommands;
};

#define OF_KIND(fn, which)	.run_kind = (fn), .kind = CHANNEL_##which

static const struct command client_commands[] = {
	{ "id", 0, 0, .run = session_id },
	{ "getname", 0, 0, .run = session_get_name },
	{ "setname", 1, 1, .run = session_set_name },
	{ "setinfo", 2, 2, .run = session_set_info },
	{ "reply", 1, 1, AT_ONCE, .run = session_set_reply },
	{ "list", 0, MANY, .run = client_list_show },
	{ "info", 0, 0, .run = client_list_show_self },
	{ "kill", 1, MANY, .run = client_list_kill },
	{ }
};

static const struct command pubsub_commands[] = {
	{ "channels", 0, 1, OF_KIND(pubsub_list, EXACT) },
	{ "shardchannels", 0, 1, OF_KIND(pubsub_list, SHARD) },
	{ "numpat", 0, 0, OF_KIND(pubsub_list, PATTERN) },
	{ "numsub", 0, MANY, OF_KIND(pubsub_count, EXACT) },
	{ "shardnumsub", 0, MANY, OF_KIND(pubsub_count, SHARD) },
	{ }
};

static const struct command commands[] = {
	{ "publish", 2, 2, SENDS, OF_KIND(publish_run, EXACT) },
	{ "spublish", 2, 2, SENDS, OF_KIND(publish_run, SHARD) },
	{ "eval", 2, MANY, SENDS, .run = publish_script },
	{ "multi", 0, 0, AT_ONCE, .run = transaction_begin },
	{ "exec", 0, 0, AT_ONCE, .run = transaction_execute },
	{ "discard", 0, 0, AT_ONCE, .run = transaction_discard },
	{ "subscribe", 1, MANY, SUBSCRIBED | RECEIVES, OF_KIND(subscribe_add, EXACT) },
	{ "psubscribe", 1, MANY, SUBSCRIBED | RECEIVES, OF_KIND(subscribe_add, PATTERN) },
	{ "ssubscribe", 1, MANY, SUBSCRIBED | RECEIVES, OF_KIND(subscribe_add, SHARD) },
	{ "unsubscribe", 0, MANY, SUBSCRIBED, OF_KIND(subscribe_remove, EXACT) },
	{ "punsubscribe", 0, MANY, SUBSCRIBED, OF_KIND(subscribe_remove, PATTERN) },
	{ "sunsubscribe", 0, MANY, SUBSCRIBED, OF_KIND(subscribe_remove, SHARD) },
	{ "pubsub", 1, MANY, RECEIVES, .subcommands = pubsub_commands },
	{ "ping", 0, 1, SUBSCRIBED, .run = session_ping },
	{ "echo", 1, 1, .run = session_echo },
	{ "hello", 0, MANY, BEFORE_AUTH, .run = session_hello },
	{ "auth", 1, 2, BEFORE_AUTH, .run = session_auth },
	{ "info", 0, MANY, .run = session_info },
	{ "select", 1, 1, .run = session_select },
	{ "client", 1, MANY, .subcommands = client_commands },
	{ "quit", 0, MANY, BEFORE_AUTH | SUBSCRIBED | AT_ONCE, .run = session_quit },
	{ "reset", 0, 0, BEFORE_AUTH | SUBSCRIBED | AT_ONCE, .run = session_reset },
	{ }
};

/* Detects HTTP. Any web page can make a browser POST here, and the body would run as commands. */
static bool is_http(struct resp_string name)
{
	return resp_is(name, "post") || resp_is(name, "host:");
}

/* Consumes the command's name. Replies with an error and returns NULL if the command is invalid. */
static const struct command *look_up(struct client *c, const struct command *table,
				     struct resp_words *words)
{
	struct resp_string name = resp_take(words);
	const struct command *cmd = table;

	while (cmd->name && !resp_is(name, cmd->name))
		cmd++;
	if (cmd->name && words->left >= cmd->min_args && words->left <= cmd->max_args)
		return cmd;
	if (cmd->name)
		client_error(c, "ERR wrong number of arguments for '%s' command", cmd->name);
	else if (table == commands && is_http(name))
		client_reject(c, "ERR", "this port speaks the Redis protocol, not HTTP");
	else
		reply_error(client_out(c),
			    "ERR unknown %s '%.*s': only publish/subscribe is supported",
			    table == commands ? "command" : "subcommand",
			    (int)MIN(name.len, QUOTE_MAX), name.data);
	return NULL;
}

/* Replies with an error and returns false if the client may not run @cmd now. */
static bool is_allowed(struct client *c, const struct command *cmd)
{
	if (!c->authorized && !(cmd->flags & BEFORE_AUTH)) {
		client_error(c, "NOAUTH " ERR_NO_TOKEN);
		return false;
	}
	if (client_is_subscriber(c) && !c->resp3 && !(cmd->flags & SUBSCRIBED) &&
	    !c->multi.replies) {
		client_error(c,
			     "ERR Can't execute '%s' on a subscribed RESP2 connection; use another connection",
			     cmd->name);
		return false;
	}
	return !(cmd->flags & (SENDS | RECEIVES)) ||
	       client_permit(c, cmd->flags & SENDS ? MAY_SEND : MAY_JOIN);
}

/* Consumes the names of the command and its subcommand. Replies with an error if it fails. */
static const struct command *accept_command(struct client *c, struct resp_words *words)
{
	const struct command *cmd = look_up(c, commands, words);

	if (!cmd || !is_allowed(c, cmd))
		return NULL;

	c->last_command = cmd->name;
	return cmd->subcommands ? look_up(c, cmd->subcommands, words) : cmd;
}

/* A PUBLISH that cannot succeed fails the transaction now, before EXEC has published others. */
static void enqueue(struct client *c, const struct command *cmd, struct resp_words words,
		    struct resp_words args)
{
	if (cmd->run_kind != publish_run || publish_check(c, args, cmd->kind))
		transaction_add(c, words);
	else
		c->multi.has_failed = true;
}

static void execute(struct client *c, struct resp_words words)
{
	struct resp_words args = words;
	const struct command *cmd = accept_command(c, &args);

	if (!cmd)
		c->multi.has_failed = true;
	else if (c->multi.commands && !c->multi.replies && !(cmd->flags & AT_ONCE))
		enqueue(c, cmd, words, args);
	else if (cmd->run)
		cmd->run(c, args);
	else
		cmd->run_kind(c, args, cmd->kind);
}

static void done(struct client *c)
{
	channels_announce();
	publish_submit(c);
}

static void closed(struct client *c)
{
	publish_forget(c);
	channels_remove_all(c);
}

const struct client_ops commands_ops = {
	.execute = execute, .done = done, .closed = closed,
};
