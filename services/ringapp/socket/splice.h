/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Moving data from one socket to another without copying it; see splice(2) */
#ifndef RINGAPP_SOCKET_SPLICE_H
#define RINGAPP_SOCKET_SPLICE_H

#include <stddef.h>

/* A pipe with @len bytes on their way */
struct spliced {
	int fds[2];
	size_t len;
};

/*
 * Takes what the non-blocking socket @fd has received. Returns NULL if it has taken nothing.
 * errno is then the socket's error, or 0 if the caller must use recv(), which also shows the end.
 */
struct spliced *splice_from(int fd);

/* Sends as much as the non-blocking socket @fd takes. Returns 0 or an errno. */
int splice_to(struct spliced *s, int fd);

/* Discards what is left. */
void splice_free(struct spliced *s);

#endif /* RINGAPP_SOCKET_SPLICE_H */
