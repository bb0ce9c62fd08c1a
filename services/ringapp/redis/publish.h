/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command PUBLISH */
#ifndef RINGAPP_REDIS_PUBLISH_H
#define RINGAPP_REDIS_PUBLISH_H

#include "client.h"

/* @args: the channel and the message */
void publish_run(struct client *c, struct resp_words args);

/* Hands the client's messages to the ring. Call it before their replies are sent. */
void publish_submit(struct client *c);

#endif /* RINGAPP_REDIS_PUBLISH_H */
