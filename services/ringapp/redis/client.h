/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The clients of the Redis gateway, and their connections */
#ifndef RINGAPP_REDIS_CLIENT_H
#define RINGAPP_REDIS_CLIENT_H

#include "auth/auth.h"
#include "resp.h"

/* connection.c: A non-blocking connection with buffers of limited size */

struct connection;

/**
 * struct connection_ops - the owner of a connection
 * @input: @in has grown
 * @closed: the socket is closed, and the owner may free the connection. Never called from within
 *          the functions below, except for connections_flush()
 */
struct connection_ops {
	void (*input)(struct connection *c);
	void (*closed)(struct connection *c);
};

enum connection_state {
	CONNECTION_OPEN,
	CONNECTION_ENDING,	/* sends its output, and discards input until the peer closes */
	CONNECTION_DEAD,	/* about to be closed */
};

#define NO_BARRIER	G_MAXUINT64

struct connection {
	const struct connection_ops *ops;
	enum connection_state state;
	int fd;
	GList link;		/* in connections_all */
	GList dirty;		/* dirty.data is set while the connection waits for a flush */
	struct ev_io readable;
	struct ev_idle turn;	/* reads in arrival order; only invoked, never started */
	struct ev_io writable;	/* active while the socket is full */
	struct ev_timer linger;
	bool eof;
	GString *in;		/* unconsumed input; NULL if empty, like @out */
	GString *out;
	size_t sent;		/* bytes at the start of @out that are already sent */
	__u64 start;		/* position of @out's first byte in all output */
	__u64 barrier;		/* output from this position on is withheld; or NO_BARRIER */
	bool is_cut;		/* the barrier stays for good */
	size_t other;		/* bytes in the owner's buffers; connection_consume() counts them */
	size_t held;		/* bytes that count towards the limit of all connections */
};

extern GQueue connections_all;

/* Takes ownership of @fd. @c must be zeroed. */
void connection_open(struct connection *c, int fd, const struct connection_ops *ops);

/* Removes @len bytes from the start of the input, and continues or stops reading. */
void connection_consume(struct connection *c, size_t len, bool read_more);

/* Drops the connection if more than @limit bytes are unsent. Returns true if it is open. */
bool connection_has_room(struct connection *c, size_t limit);

/* Returns the buffer to append output to. The output is sent before the event loop sleeps. */
GString *connection_output(struct connection *c);

/*
 * If the output has reached a full block, the caller must call connection_send(). That sends it
 * early, or counts it towards the memory limit.
 */
bool connection_has_block(const struct connection *c);
void connection_send(struct connection *c);

/* Appends one message, and sends it early if necessary. Drops a client that is too slow. */
void connection_write(struct connection *c, const char *data, size_t len);

/* Returns the position of the next byte of output. */
__u64 connection_position(const struct connection *c);

/* Withholds the output from @position on, which is not sent yet. NO_BARRIER releases all. */
void connection_withhold(struct connection *c, __u64 position);

/* Closes the connection after its output. */
void connection_end(struct connection *c);

/* The same, without the output that is withheld now */
void connection_cut(struct connection *c);

/* Closes the connection without its output. Logs @reason unless it is NULL. */
void connection_drop(struct connection *c, const char *reason);

/* Sends what the sockets take, and closes the dead connections. */
void connections_flush(void);

/* client.c: A Redis client, whose commands run one at a time, in order */

#define ERR_NO_TOKEN	"Authentication required: send the gateway's token as the password"

enum channel_kind {
	CHANNEL_EXACT,
	CHANNEL_PATTERN,
	CHANNEL_SHARD,		/* like CHANNEL_EXACT, but no pattern matches it */
	CHANNEL_KINDS
};

struct client;

/**
 * struct client_ops - the callbacks that run a client's commands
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

/* The commands between MULTI and EXEC. All zeros outside a transaction. */
struct multi {
	GString *commands;	/* in RESP */
	size_t count;
	bool has_failed;	/* a command was rejected, so none will run */
	GString *replies;	/* set by EXEC */
	GString *held;		/* messages for the client, which must follow those replies */
	size_t used;		/* bytes of @commands that have run */
};

struct client {
	struct connection conn;
	const struct client_ops *ops;
	__u64 id;
	char *name;			/* or NULL */
	double connected;
	const char *last_command;	/* its name; or NULL */
	bool resp3;
	bool authorized;		/* the client has sent the gateway's token, or needs none */
	struct peer_user user;
	unsigned int permitted;	/* a bit for each permission granted for the current input */

	struct resp_parser parser;
	size_t used;			/* bytes of the input before the current command */
	size_t command_len;
	size_t progress;		/* parts that the current command did before it waited */
	const char *error_code;		/* for a failure of the current command; usually ERR */
	struct multi multi;
	bool is_muted;			/* by CLIENT REPLY OFF */
	unsigned int skipped_replies;	/* commands that will get none, by CLIENT REPLY SKIP */
	struct ev_timer deadline;	/* limits the wait for AUTH, for input, or in @queue */

	struct client_queue *queue;	/* the queue in which the current command waits; or NULL */
	GList wait_link;
	__u64 wait_id;			/* unique for each command that has waited */
	bool blocked;			/* the last attempt called client_wait() */

	GQueue batches;			/* published and not confirmed yet; see publish.c */

	GTree *subscriptions;		/* the client's subscriptions, or NULL; see channels.c */
	unsigned int counts[CHANNEL_KINDS];
	unsigned int weight;		/* of the subscriptions, which is limited */
};

/* Takes ownership of @fd. The client frees itself. */
struct client *client_new(int fd, const struct client_ops *ops);

static inline struct client *client_of(struct connection *conn)
{
	return container_of(conn, struct client, conn);
}

/* Returns the buffer for the current command's reply. It is discarded if the client wants none. */
GString *client_out(struct client *c);

/* The same for confirmations of subscriptions, which are never discarded */
static inline GString *client_push_out(struct client *c)
{
	return c->multi.replies ?: connection_output(&c->conn);
}

/* Replies with an error. A client that wants no reply is disconnected, so that it notices. */
__printf(2, 3) void client_error(struct client *c, const char *fmt, ...);

/* Sends a message of a subscription. Drops a client that is too slow. */
void client_deliver(struct client *c, const GString *frame);

/* Ends the transaction, if there is one. Sends the replies of one that has run. */
void client_end_transaction(struct client *c);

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

/* The current command goes on after the other clients have had a turn. */
void client_yield(struct client *c);

/* Returns the client that has waited longest, or NULL. */
struct client *client_first(struct client_queue *queue);

/* Runs the waiting command again, and then the client's later commands. */
void client_retry(struct client *c);

#endif /* RINGAPP_REDIS_CLIENT_H */
