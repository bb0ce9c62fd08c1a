/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The gateway for Redis publish/subscribe clients, and its commands */
#ifndef RINGAPP_REDIS_REDIS_H
#define RINGAPP_REDIS_REDIS_H

#include "socket/listen.h"
#include "client.h"

/* server.c: The gateway for Redis clients */

/* Accepts clients on @l, which is open and must stay valid. */
void redis_start(struct listener *l);

/* Closes the listener and all connections, if the gateway was started. */
void redis_stop(void);

/* commands.c: The table of Redis commands */

extern const struct client_ops commands_ops;

/* publish.c: The command PUBLISH */

/* Runs PUBLISH. @args are the channel and the message. */
void publish_run(struct client *c, struct resp_words args);

/* Hands the client's messages to the ring. Call it before their replies are sent. */
void publish_submit(struct client *c);

/* subscribe.c: SUBSCRIBE and UNSUBSCRIBE, with their variants for patterns and shard channels */

/* Subscribes to all @names, or to none of them. */
void subscribe_add(struct client *c, struct resp_words names, enum channel_kind kind);

/* Without @names, ends all subscriptions of @kind. */
void subscribe_remove(struct client *c, struct resp_words names, enum channel_kind kind);

/* pubsub.c: The command PUBSUB, with the subscriptions of the whole ring */

/* Runs CHANNELS or SHARDCHANNELS, with an optional pattern; or NUMPAT for CHANNEL_PATTERN. */
void pubsub_list(struct client *c, struct resp_words args, enum channel_kind kind);

/* Runs NUMSUB or SHARDNUMSUB. */
void pubsub_count(struct client *c, struct resp_words names, enum channel_kind kind);

/* session.c: The commands about the connection. commands.c has counted their arguments. */

void session_auth(struct client *c, struct resp_words args);
void session_hello(struct client *c, struct resp_words args);
void session_ping(struct client *c, struct resp_words args);
void session_echo(struct client *c, struct resp_words args);
void session_info(struct client *c, struct resp_words args);
void session_select(struct client *c, struct resp_words args);
void session_quit(struct client *c, struct resp_words args);
void session_reset(struct client *c, struct resp_words args);

/* The subcommands of CLIENT */
void session_id(struct client *c, struct resp_words args);
void session_get_name(struct client *c, struct resp_words args);
void session_set_name(struct client *c, struct resp_words args);
void session_set_info(struct client *c, struct resp_words args);

#endif /* RINGAPP_REDIS_REDIS_H */
