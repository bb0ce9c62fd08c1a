/* SPDX-License-Identifier: GPL-2.0-only */
/* OpenSSL's settings for links: TLS 1.3, a pre-shared key and an ephemeral key exchange */
#ifndef HOST_SHIM_TLS_SESSION_H
#define HOST_SHIM_TLS_SESSION_H

#include <linux/dmring.h>

#include "tls-keys.h"

/* Which key a session uses. The caller sets @ring, and the handshake sets the rest. */
struct tls_key_choice {
	char ring[DMRING_NAME_SIZE];
	char identity[TLS_IDENTITY_SIZE];	/* zeros until a key is chosen */
	bool is_missing;			/* the ring has no key, or not the peer's */
};

/* Sets up OpenSSL at the first call. Returns why it cannot provide these sessions, or NULL. */
const char *tls_session_obstacle(void);

/* Returns a session for SSL_free(), or NULL. @choice must outlive it. */
struct ssl_st *tls_session_new(struct tls_key_choice *choice, bool accepted);

#endif /* HOST_SHIM_TLS_SESSION_H */
