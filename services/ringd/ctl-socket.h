/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The control socket. common/proto/ringd-client.h describes its protocol.
 *
 * Every user may connect, so each limit applies to one user. Root has its own table of connections.
 * It also has a second socket, whose queue other users cannot fill.
 */
#ifndef RINGD_CTL_SOCKET_H
#define RINGD_CTL_SOCKET_H

#include "registry.h"

#define CTL_CLIENTS		128	/* connections of root, and of all other users together */
#define CTL_CLIENTS_PER_USER	32	/* except for root */
#define CTL_REQUEST_SIZE	1024	/* bytes, including the newline */

/**
 * struct client - a connection to the control socket
 * @of: the control socket
 * @watch: watch on @fd
 * @fd: the connection, or -1 if this entry is free
 * @uid: the user who has connected
 * @is_admin: the client may make changes
 * @number: orders the connections by age
 * @len: bytes received in @text
 * @waits: the client gets its response when the reload has finished
 * @survey: its request for a survey
 * @response: the response to that while it is being sent, else NULL
 * @sent: bytes of @response that have been sent
 * @text: the request
 */
struct client {
	struct ctl_socket *of;
	struct watch watch;
	int fd;
	uid_t uid;
	bool is_admin;
	u64 number;
	size_t len;
	bool waits;
	struct survey_client survey;
	struct survey_text *response;
	size_t sent;
	char text[CTL_REQUEST_SIZE];
};

/**
 * struct ctl_listener - a listening socket
 * @of: the control socket
 * @watch: watch on @fd
 * @fd: the socket, or -1
 * @path: its path, or "" while it is not bound
 */
struct ctl_listener {
	struct ctl_socket *of;
	struct watch watch;
	int fd;
	char path[108];
};

/**
 * struct ctl_socket - the control socket
 * @registry: the rings that requests refer to
 * @for_all: RINGD_SOCKET
 * @for_root: RINGD_ROOT_SOCKET
 * @reload_requested: a client has requested a reload; the main loop clears this
 * @unsent: bytes of all responses to surveys that are being sent
 * @accepted: number of connections so far
 * @admins: the connections of root and of ringd's own user, outside containers
 * @others: all other connections
 */
struct ctl_socket {
	struct registry *registry;
	struct ctl_listener for_all;
	struct ctl_listener for_root;
	bool reload_requested;
	size_t unsent;
	u64 accepted;
	struct client admins[CTL_CLIENTS];
	struct client others[CTL_CLIENTS];
};

/*
 * Creates the sockets in $DMRING_RUN_DIR if that is set, else in @dir. Installs a handler for
 * SIGALRM. Returns 0, or a negative errno with a message in @errbuf.
 */
int ctl_socket_open(struct ctl_socket *s, struct registry *registry, const char *dir, char *errbuf);
void ctl_socket_close(struct ctl_socket *s);

/* Responds to the clients that wait for a reload. @error: the error message, or NULL */
void ctl_socket_reloaded(struct ctl_socket *s, const char *error);

/*
 * ctl-commands.c: Commands of the control socket: show, survey, drain, remove and reload
 */

struct json_object;

/*
 * Runs the request of @c, and returns the response, which the caller frees. Returns NULL if it has
 * opened @c->survey, and for a reload: use ctl_commands_reload_response() when that is done.
 */
struct json_object *ctl_commands_run(struct registry *reg, struct client *c);

/* @error: the error message, or NULL on success */
struct json_object *ctl_commands_reload_response(const char *error);

/* ctl-keys.c: the response to "keys" */
struct json_object *ctl_keys_list(const struct registry *reg);

/*
 * ctl-survey.c: The checks of a request for a survey
 */

/* Returns the set of lists that @request names, or 0 if that is invalid. */
unsigned int ctl_survey_lists(struct json_object *request);

/*
 * Returns the enum survey_role of @c, -EACCES if its user may not read @ring, or another negative
 * errno with a message in kernel_error().
 */
int ctl_survey_role(struct kernel *k, const char *ring, const struct client *c);

#endif /* RINGD_CTL_SOCKET_H */
