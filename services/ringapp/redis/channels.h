/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The subscriptions of this gateway's Redis clients, and the member that delivers to them */
#ifndef RINGAPP_REDIS_CHANNELS_H
#define RINGAPP_REDIS_CHANNELS_H

#include "util/topic-map.h"
#include "client.h"

#define ERR_NO_QUORUM	"this host has no quorum; see \"ringctl health\""

/* A channel or pattern that has a subscriber */
struct channel {
	struct topic_key key;	/* its kind is an enum channel_kind */
	struct topic_link link;
	GQueue subscriptions;
};

/* Attaches the member unless it is attached. Returns why it cannot deliver now, or NULL. */
const char *channels_attach(void);

/* Delivers the messages that have arrived. No client may be in the middle of a reply. */
void channels_read(void);

/*
 * Subscribes the client. Needs the attached member, and a name of valid length. Returns 0, -EEXIST,
 * or another -errno with a message in *@reason.
 */
int channels_add(struct client *c, const struct topic_key *key, const char **reason);

/* Does nothing without such a subscription. */
void channels_remove(struct client *c, const struct topic_key *key);
void channels_remove_all(struct client *c);

/* One of the client's subscriptions of @kind, valid until it is removed; or NULL */
const struct topic_key *channels_any_of(const struct client *c, enum channel_kind kind);

/* The channel of @key, and the next one of the same kind. NULL if there is none. */
const struct channel *channels_find(const struct topic_key *key);
const struct channel *channels_after(const struct topic_key *key);

/* How often this gateway would deliver a message on @topic */
unsigned int channels_count_receivers(const char *topic, size_t len);

#endif /* RINGAPP_REDIS_CHANNELS_H */
