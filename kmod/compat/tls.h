/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Hooks for a platform that has TLS below its sockets. dmring-host defines them itself. The kernel
 * has no such layer, so it rejects DMRING_RING_TLS.
 *
 * dmring_tls_obstacle()
 *	returns why a ring cannot have DMRING_RING_TLS, or NULL.
 * dmring_mac_obstacle()
 *	returns why blake2s() does not work, or NULL.
 * dmring_tls_set_keys(keyring, ring, keys, count)
 *	publishes the link keys of the ring with the name @ring, and aborts the connections of
 *	removed keys. @keyring starts as zeros. It and @ring are in use until @count is 0.
 * dmring_tls_start(sock, ring, accepted)
 *	encrypts a new socket with the keys of @ring. It returns 0 or -errno. A connecting socket
 *	stays in TCP_SYN_SENT until the peer has proved that it has the key.
 * dmring_tls_is_on(sock)
 *	returns true after that call.
 * dmring_tls_error(sock)
 *	returns a static text if TLS has ended the connection, or NULL.
 */
#ifndef _DMRING_COMPAT_TLS_H
#define _DMRING_COMPAT_TLS_H

#ifndef dmring_tls_start
struct dmring_tls_keyring { };

#define dmring_tls_obstacle() \
	"the kernel module has no TLS; remove the option to use WireGuard, or use dmring-host"
#define dmring_mac_obstacle()				NULL
#define dmring_tls_set_keys(keyring, ring, keys, count)	((void)0)
#define dmring_tls_start(sock, ring, accepted)		(-EOPNOTSUPP)
#define dmring_tls_is_on(sock)				false
#define dmring_tls_error(sock)				NULL
#endif

#endif /* _DMRING_COMPAT_TLS_H */
