/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands SUBSCRIBE and UNSUBSCRIBE, and their variants for patterns and shard channels */
#ifndef RINGAPP_REDIS_SUBSCRIBE_H
#define RINGAPP_REDIS_SUBSCRIBE_H

#include "client.h"

/* Subscribes to all @names, or to none of them. */
void subscribe_add(struct client *c, struct resp_words names, enum channel_kind kind);

/* Without @names, ends all subscriptions of @kind. */
void subscribe_remove(struct client *c, struct resp_words names, enum channel_kind kind);

#endif /* RINGAPP_REDIS_SUBSCRIBE_H */
