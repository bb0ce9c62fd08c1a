/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Identification of the local user behind a connection */
#ifndef RINGAPP_AUTH_PEER_H
#define RINGAPP_AUTH_PEER_H

#include <sys/types.h>

#include "common/ev/base.h"

enum peer_kind {
	PEER_UNKNOWN,	/* possibly a local user: it has closed its socket, for example */
	PEER_REMOTE,	/* on another host, or in another network namespace */
	PEER_LOCAL,
};

/* The client of one connection. Initialize it with zeros. */
struct peer_user {
	enum peer_kind kind;
	uid_t uid;		/* with PEER_LOCAL */
	GArray *groups;		/* of gid_t; NULL if they are unknown */
};

/*
 * Identifies the peer of @fd, unless @user already holds the result. A Unix socket reports the
 * groups of the peer's process. TCP reports only the user, whose groups are then looked up in the
 * user database if @with_groups is set.
 */
void peer_identify(struct peer_user *user, int fd, bool with_groups);

/* @user->groups must be known. */
bool peer_is_in_group(const struct peer_user *user, gid_t gid);

void peer_forget(struct peer_user *user);

#endif /* RINGAPP_AUTH_PEER_H */
