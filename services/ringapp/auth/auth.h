/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who a client is, and what it may do */
#ifndef RINGAPP_AUTH_AUTH_H
#define RINGAPP_AUTH_AUTH_H

#include <linux/inet_diag.h>
#include <sys/types.h>

#include "options/options.h"
#include "util/util.h"

/* Identification of the local user at the other end of a connection */

/* peer.c: Identification of the local user behind a connection */

enum peer_kind {
	PEER_UNKNOWN,	/* not identified; perhaps a local user who has closed the socket */
	PEER_REMOTE,	/* on another host, or in another network namespace */
	PEER_LOCAL,
};

/* The identity of one connection's client. Set @at and zero the rest before peer_identify(). */
struct peer_user {
	enum peer_kind kind;
	const struct endpoint *at;	/* where it has connected */
	bool is_confined;	/* for peer_is_confined() */
	__u32 unchecked_inode;	/* of its TCP socket, until @is_confined is known */
	uid_t uid;		/* valid only with PEER_LOCAL */
	GArray *groups;		/* the user's groups (gid_t); NULL if they are unknown */
};

/*
 * Identifies the peer of @fd, unless @user already holds the result. A Unix socket reports the
 * groups of the peer's process. TCP reports only the user, whose groups are then looked up in the
 * user database if @with_groups is set.
 */
void peer_identify(struct peer_user *user, int fd, bool with_groups);

/*
 * Is the client in a container? @user must be root or the gateway's user. For TCP the first call is
 * slow, so ask only if the answer matters.
 */
bool peer_is_confined(struct peer_user *user);

/* Is the user a member of @gid? @user->groups must not be NULL. */
bool peer_is_in_group(const struct peer_user *user, gid_t gid);

void peer_forget(struct peer_user *user);

/* socket-owner.c: Identification of the local user that an outgoing connection has reached */

/*
 * Finds the user whose server the TCP or Unix socket @fd has reached. @opened is a time before
 * connect(). Returns 0, -EREMOTE for another host or network namespace, or a negative errno.
 */
int socket_owner_of_peer(int fd, double opened, uid_t *uid);

/* sock-diag.c: Look-up of this host's TCP sockets. An int result is 0 or a negative errno. */

#define LOOPBACK_IFINDEX	1

/* These wrap getsockname() and getpeername(). An IPv4-mapped address becomes an IPv4 address. */
int sock_diag_local_addr(int fd, struct addr *to);
int sock_diag_peer_addr(int fd, struct addr *to);

/* Copies the IP address to @to, and returns its length. */
size_t sock_diag_copy_ip(__be32 to[4], const struct addr *from);

/*
 * Finds the socket that would receive a segment from @from to @to on @device: a connection, or else
 * a listener. -ENOENT: there is neither. -EBADMSG: the kernel's reply is incomplete.
 */
int sock_diag_find(const struct addr *to, const struct addr *from, int device,
		   struct inet_diag_msg *found);

/* What a client may do, whatever its protocol. The token is the gateway's shared secret. */

struct ring_access;
struct ticket;

/* What a client does on a ring */
enum permission {
	MAY_INSPECT,	/* read the status, the metrics or the static files */
	MAY_READ,	/* see statuses, services and the lists of other hosts */
	MAY_SEND,	/* send messages and call services */
	MAY_JOIN,	/* receive messages, offer services, or use the table */
};

/* Is @text the token? The comparison takes constant time. The gateway must have a token. */
bool rights_is_token(const char *text, size_t len);

/* May the client at the socket @fd do without the token? */
bool rights_need_no_token(struct peer_user *user, int fd);

/* Does the ring's mode decide who may use @at? */
bool rights_are_checked(const struct endpoint *at);

/* Is the local @user root, or the user who runs both dmring-host and this gateway? */
bool rights_is_admin(struct peer_user *user);

/* Do the owner's permissions on @ring apply to the local @user? */
bool rights_is_owner(const struct peer_user *user, const struct ring_access *ring);

/*
 * Returns 0 if the client may do that on @ring. Otherwise returns -EACCES or -ENOENT, and a message
 * in *@reason that the caller frees. Call it only for clients that have the token, if they need it.
 */
int rights_check(struct peer_user *user, int fd, const char *ring, enum permission need,
		 char **reason);

/*
 * Has a client lost its access since it was admitted? Returns the static reason, or NULL. A client
 * with a @ticket needs no permission on @ring, and neither does one whose @ring is NULL.
 */
const char *rights_recheck(struct peer_user *user, const struct ticket *ticket, const char *ring,
			   enum permission need);

/* Warns if @at admits clients whom the ring's mode may exclude. @kind is "ring" or "service". */
void rights_warn_if_open(const struct endpoint *at, const char *kind, const char *name);

/* rules.c: The access rules of the current worker, by which a retired one finds its own replaced */

/* The digest of all that decides whether a client of each kind is admitted */
struct rules {
	__u8 http[32];
	__u8 redis[32];
	__u8 tickets[32];
};

/* Describes the rules of ringapp_opts. */
void rules_describe(struct rules *to);

/* For a retired worker: takes note of the rules of the worker that now accepts the clients. */
void rules_compare(const struct rules *current);

/* Have the rules for the clients of @at, or else those for tickets, been replaced? */
bool rules_are_replaced_at(const struct endpoint *at);
bool rules_are_replaced_for_tickets(void);

/* Tickets: signed JSON Web Tokens that limit a client to some topics and services */

#define TICKET_ID_SIZE	23
#define TICKET_DENIED	"permission denied: the ticket does not allow "
#define TICKET_EXPIRED	"the ticket has expired"

enum ticket_right {
	TICKET_READ,
	TICKET_WRITE,
	TICKET_CALL,
	TICKET_RIGHTS,
};

struct ticket {
	char id[TICKET_ID_SIZE];		/* the start of its signature */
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

#endif /* RINGAPP_AUTH_AUTH_H */
