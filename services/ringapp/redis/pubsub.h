/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command PUBSUB, with the subscriptions of the whole ring */
#ifndef RINGAPP_REDIS_PUBSUB_H
#define RINGAPP_REDIS_PUBSUB_H

#include "client.h"

/* CHANNELS and SHARDCHANNELS; @args may have a pattern. With CHANNEL_PATTERN: NUMPAT. */
void pubsub_list(struct client *c, struct resp_words args, enum channel_kind kind);

/* NUMSUB and SHARDNUMSUB */
void pubsub_count(struct client *c, struct resp_words names, enum channel_kind kind);

#endif /* RINGAPP_REDIS_PUBSUB_H */
