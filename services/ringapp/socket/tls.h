/* SPDX-License-Identifier: GPL-2.0-or-later */
/* TLS for connections to the application */
#ifndef RINGAPP_SOCKET_TLS_H
#define RINGAPP_SOCKET_TLS_H

#include <sys/types.h>

#include "common/ev/base.h"

struct ssl_st;

/* Trusts the certificates in @ca_file, or the system's if it is NULL. Returns an exit status. */
int tls_setup(const char *ca_file);

/* Starts a session that accepts only a certificate for @host, a name or an IP address. */
struct ssl_st *tls_new(int fd, const char *host);
void tls_free(struct ssl_st *tls);

/* Returns 0 when done, EV_READ or EV_WRITE to wait, or -1 and a message that the caller frees. */
int tls_handshake(struct ssl_st *tls, char **error);

/* Like recv() and send(). After EAGAIN, the next tls_send() must start with the same bytes. */
ssize_t tls_recv(struct ssl_st *tls, void *buf, size_t size);
ssize_t tls_send(struct ssl_st *tls, const void *data, size_t len);

/* Tells the peer that no more data follows. */
void tls_shutdown(struct ssl_st *tls);

#endif /* RINGAPP_SOCKET_TLS_H */
