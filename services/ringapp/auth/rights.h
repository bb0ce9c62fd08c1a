/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a client may do, whatever its protocol. The token is the gateway's shared secret. */
#ifndef RINGAPP_AUTH_RIGHTS_H
#define RINGAPP_AUTH_RIGHTS_H

#include "options/options.h"
#include "identity.h"

#define RIGHTS_RECHECK_S	1	/* seconds between checks of a long-lived client */

/* What a client does on a ring */
enum permission {
	MAY_INSPECT,	/* read the status, the metrics or the static files */
	MAY_SEND,	/* send messages and call services */
	MAY_JOIN,	/* receive messages, offer services, or use the table */
};

/* Is @text the token? The comparison takes constant time. The gateway must have a token. */
bool rights_is_token(const char *text, size_t len);

/* May the client at the socket @fd do without the token? */
bool rights_need_no_token(struct peer_user *user, int fd);

/* Does the ring's mode decide who may use this gateway? */
bool rights_are_checked(void);

/*
 * Returns 0 if the client may do that on @ring. Otherwise returns -EACCES or -ENOENT, and a message
 * in *@reason that the caller frees. Call it only for clients that have the token, if they need it.
 */
int rights_check(struct peer_user *user, int fd, const char *ring, enum permission need,
		 char **reason);

/* Has the ring's owner, group or mode changed to exclude @user? Call status_refresh() first. */
bool rights_are_revoked(const struct peer_user *user, const char *ring, enum permission need);

/* Logs a warning if @at admits users whom the ring's mode may exclude. */
void rights_warn_if_wider(const struct endpoint *at);

#endif /* RINGAPP_AUTH_RIGHTS_H */
