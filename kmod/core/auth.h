/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Mutual authentication of a connection by challenge and response. It precedes HELLO.
 *
 *	connector                              acceptor
 *	step 1: nonce, proof   ------------->  learns that the connector has, or once had, the key
 *	                       <-------------  step 2: nonce, proof over both nonces
 *	step 3: proof over both nonces ----->
 *
 * Documentation/internals/protocol.rst specifies the proofs.
 */
#ifndef _DMRING_CORE_AUTH_H
#define _DMRING_CORE_AUTH_H

#include "wire.h"

/* An endpoint of a connection: an IPv6 or IPv4-mapped address and a port, in network byte order */
#define DMRING_ENDPOINT_SIZE	18

/**
 * struct dmring_auth_cfg - how a host authenticates links
 * @mac: writes the keyed hash of @data to @out; @key and @out have DMRING_KEY_SIZE bytes
 * @key: this host proves with the first key, and accepts proofs with any
 * @keys: number of keys; with any key, all links are authenticated
 */
struct dmring_auth_cfg {
	void (*mac)(u8 *out, const u8 *key, const u8 *data, u32 len);
	u8 key[DMRING_KEYS_MAX][DMRING_KEY_SIZE];
	u8 keys;
};

/**
 * struct dmring_auth_seed - what the caller knows about a new connection
 * @nonce: from a cryptographic random source
 * @ends: the connector's endpoint, then the acceptor's
 * @bound: connector only: no NAT is on the path, so the proofs can cover @ends. A process that
 *         relays the frames between two hosts then fails.
 */
struct dmring_auth_seed {
	u8 nonce[DMRING_NONCE_SIZE];
	u8 ends[2][DMRING_ENDPOINT_SIZE];
	bool bound;
};

enum dmring_auth_step {
	DMRING_AUTH_UNUSED,
	DMRING_AUTH_REQUEST,
	DMRING_AUTH_CHALLENGE,
	DMRING_AUTH_DONE,
};

/**
 * struct dmring_auth - the exchange on one connection; initially zeros and a seed
 * @seed: see struct dmring_auth_seed
 * @step: enum dmring_auth_step: the last frame that was sent or verified
 * @peer: node ID of the other end; proved only at DMRING_AUTH_DONE
 * @peer_nonce: its nonce
 * @frame: the frame to send
 */
struct dmring_auth {
	struct dmring_auth_seed seed;
	u8 step;
	u32 peer;
	u8 peer_nonce[DMRING_NONCE_SIZE];
	u8 frame[DMRING_WIRE_AUTH];
};

/**
 * struct dmring_auth_host - the local end of an exchange
 * @cfg: its keys
 * @ring: ring name
 * @node: node ID
 */
struct dmring_auth_host {
	const struct dmring_auth_cfg *cfg;
	const char *ring;
	u32 node;
};

static inline enum dmring_auth_mode dmring_auth_mode(const struct dmring_auth_cfg *cfg)
{
	return cfg->keys ? DMRING_AUTH_REQUIRED : DMRING_AUTH_NONE;
}

/*
 * Returns true if a connection may act as host @node. Either it has completed the exchange @a as
 * that host, or the ring has no key.
 */
static inline bool dmring_auth_admits(const struct dmring_auth *a,
				      const struct dmring_auth_cfg *cfg, u32 node)
{
	return a->step == DMRING_AUTH_DONE ? a->peer == node : !cfg->keys;
}

/* Does @next accept every key of @cfg? */
bool dmring_auth_keeps_keys(const struct dmring_auth_cfg *cfg, const struct dmring_auth_cfg *next);

/* Start the exchange as the connector: encode the first frame into a->frame. This needs a key. */
void dmring_auth_start(struct dmring_auth *a, const struct dmring_auth_host *host);

/*
 * Verify an AUTH frame of @len bytes. Returns 1 if a->frame is now to be sent, and 0 if not. On
 * error the connection must be closed: -EPROTO an invalid or unexpected frame, -ENOKEY this host
 * has no key, -EKEYREJECTED a wrong proof.
 */
int dmring_auth_receive(struct dmring_auth *a, const struct dmring_auth_host *host, const u8 *buf,
			u32 len, char *why);

#endif /* _DMRING_CORE_AUTH_H */
