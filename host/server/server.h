/* SPDX-License-Identifier: GPL-2.0-only */
/* The daemon, as its commands see it */
#ifndef HOST_SERVER_SERVER_H
#define HOST_SERVER_SERVER_H

#include <stdbool.h>
#include <stddef.h>

#define USER_MEMORY_DEFAULT	((size_t)1 << 30)

/**
 * struct server_options - how to serve
 * @socket: the name of the socket, as in DMRING_HOST
 * @user_memory: bytes that each user except the administrators may make the daemon hold
 * @can_be_cut: SIGUSR1 cuts this host off from the others, and SIGUSR2 connects it again
 * @ready: is called once clients can connect; may be NULL
 * @app_socket: the name of the applications' socket, or NULL for none
 * @trusts_containers: on @socket, the user ID alone makes an administrator
 */
struct server_options {
	const char *socket;
	size_t user_memory;
	bool can_be_cut;
	void (*ready)(void);
	const char *app_socket;
	bool trusts_containers;
};

/* Serves until SIGTERM, SIGINT or SIGHUP. Call it once in a process. Returns the exit status. */
int server_run(const struct server_options *options);

#endif /* HOST_SERVER_SERVER_H */
