/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A TLS stream on a non-blocking TCP socket. No function sleeps.
 *
 * The errors are -EAGAIN, -ECONNRESET at the end of the input, those of the socket, and
 * -ECONNABORTED after a failure of TLS. Such a failure is final, and tls_error() describes it.
 */
#ifndef HOST_SHIM_TLS_H
#define HOST_SHIM_TLS_H

#include <sys/uio.h>

#include "base.h"

struct tls;

/* Uses the keys of @ring. The caller keeps owning @fd. Returns NULL if memory runs out. */
struct tls *tls_open(int fd, const char *ring, bool accepted);
/* @tls may be NULL. */
void tls_close(struct tls *tls);

/*
 * Continues the handshake. Returns 0 once it is complete; until then, no data is sent or received.
 * Call it only after an event of the socket.
 */
int tls_handshake(struct tls *tls);

/* Returns the number of bytes taken from @vec, which it changes. They may need tls_flush(). */
int tls_send(struct tls *tls, struct iovec *vec, size_t count);
/* Call this when the socket has space. Returns 0 once all output is in the socket. */
int tls_flush(struct tls *tls);
/* The bytes that wait for tls_flush() */
size_t tls_unsent(const struct tls *tls);

/* Call this when the socket has new input, or has ended. */
void tls_note_input(struct tls *tls, bool has_ended);
/* Returns false if reading would certainly give -EAGAIN. */
bool tls_has_input(const struct tls *tls);
/* Returns the number of bytes read, which is less than @len only if no more are available. */
int tls_recv(struct tls *tls, u8 *to, size_t len);
/* Points *@data at the next input, and returns its length. It stays until tls_consume(). */
int tls_peek(struct tls *tls, u8 **data);
void tls_consume(struct tls *tls, size_t len);

/* A static text, or NULL if TLS has not failed */
const char *tls_error(const struct tls *tls);
/* Has the key of this stream been removed from its ring? */
bool tls_has_lost_key(const struct tls *tls);

#endif /* HOST_SHIM_TLS_H */
