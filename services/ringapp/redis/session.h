/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands that concern only the connection. The number of arguments has been checked. */
#ifndef RINGAPP_REDIS_SESSION_H
#define RINGAPP_REDIS_SESSION_H

#include "client.h"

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

#endif /* RINGAPP_REDIS_SESSION_H */
