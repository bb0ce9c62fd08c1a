// SPDX-License-Identifier: GPL-2.0-or-later
/* MULTI, EXEC and DISCARD. client.c runs the queued commands like any others. */
#include "redis.h"

void transaction_begin(struct client *c, struct resp_words args)
{
	if (c->multi.commands) {
		client_error(c, "ERR MULTI calls can not be nested");
		return;
	}
	c->multi = (struct multi){ .commands = g_string_new(NULL) };
	reply_status(client_out(c), "OK");
}

void transaction_add(struct client *c, struct resp_words words)
{
	GString *commands = c->multi.commands;
	struct resp_string word;

	reply_header(commands, REPLY_ARRAY, words.left);
	while (words.left) {
		word = resp_take(&words);
		reply_string(commands, word.data, word.len);
	}
	c->multi.count++;
	if (commands->len <= ringapp_opts.redis_buffer) {
		reply_status(client_out(c), "QUEUED");
		return;
	}
	client_error(c, "ERR the transaction exceeds \"redis-buffer\"");
	g_string_truncate(commands, 0);
	c->multi.has_failed = true;
}

void transaction_execute(struct client *c, struct resp_words args)
{
	if (!c->multi.commands) {
		client_error(c, "ERR EXEC without MULTI");
	} else if (c->multi.has_failed) {
		client_end_transaction(c);
		client_error(c, "EXECABORT Transaction discarded because of previous errors.");
	} else {
		c->multi.replies = g_string_new(NULL);
		c->multi.held = g_string_new(NULL);
		reply_header(c->multi.replies, REPLY_ARRAY, c->multi.count);
	}
}

void transaction_discard(struct client *c, struct resp_words args)
{
	if (c->multi.commands)
		reply_status(client_out(c), "OK");
	else
		client_error(c, "ERR DISCARD without MULTI");
	client_end_transaction(c);
}
