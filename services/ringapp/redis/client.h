/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A Redis client, whose commands run one at a time, in order */
#ifndef RINGAPP_REDIS_CLIENT_H
#define RINGAPP_REDIS_CLIENT_H

#include "auth/rights.h"
#include "connection.h"
#include "reply.h"
#include "resp.h"

#define ERR_NO_TOKEN	"Authentication required: send the gateway's token as the password"

enum channel_kind {
	CHANNEL_EXACT,
	CHANNEL_PATTERN,
	CHANNEL_SHARD,		/* like CHANNEL_EXACT, with other command names */
	CHANNEL_KINDS
};

struct client;

/**
 * struct client_ops - the commands
 * @execute: appends the reply, or calls client_wait()
 * @done: the replies so far are about to be sent
 * @closed: the client is about to be freed
 */
struct client_ops {
	void (*execute)(struct client *c, struct resp_words words);
	void (*done)(struct client *c);
	void (*closed)(struct client *c);
};

/* The clients whose command waits for the same thing, in arrival order */
struct client_queue {
	GQueue clients;
	const char *timeout_error;
};

struct client {
	struct connection conn;
	const struct client_ops *ops;
	__u64 id;
	char *name;			/* or NULL */
	bool resp3;
	bool authorized;		/* it has sent the token, or needs none */
	struct peer_user user;
	unsigned int permitted;		/* a bit for each permission checked for this input */

	struct resp_parser parser;
	size_t used;			/* bytes of the input before the current command */
	size_t command_len;
	struct ev_timer deadline;	/* for the token, the rest of a command, or a wait */

	struct client_queue *queue;	/* where the current command waits; or NULL */
	GList wait_link;
	__u64 wait_id;			/* unique for each command that has waited */
	bool blocked;			/* the last attempt called client_wait() */

	GTree *subscriptions;		/* or NULL; see channels.c */
	unsigned int counts[CHANNEL_KINDS];
};

/* Takes ownership of @fd. The client frees itself. */
struct client *client_new(int fd, const struct client_ops *ops);

static inline struct client *client_of(struct connection *conn)
{
	return container_of(conn, struct client, conn);
}

static inline GString *client_out(struct client *c)
{
	return connection_output(&c->conn);
}

static inline bool client_is_subscriber(const struct client *c)
{
	return c->subscriptions;
}

/* Sends an error, and closes the connection. */
void client_reject(struct client *c, const char *code, const char *reason);

/* Replies with an error and returns false unless the client has this permission. */
bool client_permit(struct client *c, enum permission need);

/* The current command waits in @queue, for at most the option "timeout". */
void client_wait(struct client *c, struct client_queue *queue);

/* The client that has waited longest, or NULL */
struct client *client_first(struct client_queue *queue);

/* Both continue with the later commands: after another attempt, or after the caller's reply. */
void client_retry(struct client *c);
void client_complete(struct client *c);

#endif /* RINGAPP_REDIS_CLIENT_H */
