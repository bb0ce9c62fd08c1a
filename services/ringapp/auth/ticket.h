/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tickets: signed JSON Web Tokens that limit a client to some topics and services */
#ifndef RINGAPP_AUTH_TICKET_H
#define RINGAPP_AUTH_TICKET_H

#include "util/util.h"

#define TICKET_DENIED	"permission denied: the ticket does not allow "
#define TICKET_EXPIRED	"the ticket has expired"

enum ticket_right {
	TICKET_READ,
	TICKET_WRITE,
	TICKET_CALL,
	TICKET_RIGHTS,
};

struct ticket {
	double expires;				/* the expiry time, in seconds since 1970 */
	/* The allowed topics, prefixes or services, as struct topic_key. */
	GPtrArray *grants[TICKET_RIGHTS];
	struct ev_periodic expiry;		/* the timer of ticket_watch() */
};

/*
 * Verifies @text with the gateway's key, at @time in seconds since 1970. Returns a ticket for
 * ticket_free(), or NULL and a static message in *@error.
 */
struct ticket *ticket_verify(const char *text, double time, const char **error);

/* Frees @t, which may be NULL. */
void ticket_free(struct ticket *t);

/*
 * Returns NULL if @t is NULL or grants @right for @key. Otherwise returns an error message that the
 * caller frees. A prefix is allowed only if every topic with that prefix is.
 */
char *ticket_check(const struct ticket *t, enum ticket_right right, const struct topic_key *key);

/* Like ticket_check(), for reading each struct topic_key in @keys */
char *ticket_check_subscriptions(const struct ticket *t, const GPtrArray *keys);

/* Calls @fn when @t expires, and then every second, until @t is freed or watched again. */
void ticket_watch(struct ticket *t, void (*fn)(struct ev_loop *loop, struct ev_periodic *w, int ev),
		  void *data);

/* jwt.c: The format and the signature of a JSON Web Token */

/* Does @text consist of three base64url segments, none of them empty, with dots between them? */
bool jwt_is_well_formed(const char *text);

/* Returns the claims of the well-formed @text, or NULL unless it is signed with HS256 and @key. */
struct json_object *jwt_verify(const char *text, const char *key);

#endif /* RINGAPP_AUTH_TICKET_H */
