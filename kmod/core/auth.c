// SPDX-License-Identifier: GPL-2.0-only
/* The proofs and steps of link authentication; see auth.h. */
#include "auth.h"

#define LABEL	"dmring 6 link"

/* The input of a proof. All members are bytes, so there is no padding. */
struct transcript {
	char label[14];
	u8 step;
	u8 bound;
	char ring[DMRING_NAME_SIZE];
	struct {
		u8 node[4];
		u8 nonce[DMRING_NONCE_SIZE];
	} host[2];	/* the connector, then the acceptor */
	u8 ends[2][DMRING_ENDPOINT_SIZE];
};

static bool has_key(const struct dmring_auth_cfg *cfg, const u8 *key)
{
	u8 i;

	for (i = 0; i < cfg->keys; i++)
		if (!crypto_memneq(cfg->key[i], key, DMRING_KEY_SIZE))
			return true;
	return false;
}

bool dmring_auth_keeps_keys(const struct dmring_auth_cfg *cfg, const struct dmring_auth_cfg *next)
{
	u8 i;

	for (i = 0; i < cfg->keys; i++)
		if (!has_key(next, cfg->key[i]))
			return false;
	return true;
}

/*
 * Compute the proof for step a->step. @own is true if this host sends that step. Only the acceptor
 * sends the challenge, which tells whether this host is the connector or the acceptor.
 */
static void prove(const struct dmring_auth *a, const struct dmring_auth_host *host, bool own,
		  const u8 *key, u8 *proof)
{
	struct transcript t = { .label = LABEL, .step = a->step, .bound = a->seed.bound };
	bool acceptor = own == (a->step == DMRING_AUTH_CHALLENGE);

	memcpy(t.ring, host->ring, strnlen(host->ring, sizeof(t.ring)));
	put_unaligned_le32(host->node, t.host[acceptor].node);
	memcpy(t.host[acceptor].nonce, a->seed.nonce, DMRING_NONCE_SIZE);
	put_unaligned_le32(a->peer, t.host[!acceptor].node);
	memcpy(t.host[!acceptor].nonce, a->peer_nonce, DMRING_NONCE_SIZE);
	/* In the first step, the connector does not know the acceptor's node ID and nonce yet. */
	if (a->step == DMRING_AUTH_REQUEST)
		memset(&t.host[1], 0, sizeof(t.host[1]));
	if (a->seed.bound)
		memcpy(t.ends, a->seed.ends, sizeof(t.ends));
	host->cfg->mac(proof, key, (const u8 *)&t, sizeof(t));
}

static void put_next(struct dmring_auth *a, const struct dmring_auth_host *host)
{
	struct dmring_auth_frame f = {
		.step = ++a->step, .bound = a->seed.bound, .node = host->node,
	};

	memcpy(f.nonce, a->seed.nonce, sizeof(f.nonce));
	prove(a, host, true, host->cfg->key[0], f.proof);
	dmring_wire_put_auth(a->frame, &f);
}

void dmring_auth_start(struct dmring_auth *a, const struct dmring_auth_host *host)
{
	put_next(a, host);
}

static bool verify(const struct dmring_auth *a, const struct dmring_auth_host *host,
		   const u8 *proof)
{
	u8 i, expected[DMRING_KEY_SIZE];
	bool valid = false;

	for (i = 0; i < host->cfg->keys; i++) {
		prove(a, host, false, host->cfg->key[i], expected);
		valid |= !crypto_memneq(expected, proof, sizeof(expected));
	}
	return valid;
}

/*
 * Store the node ID and nonce from the first frame of the other end. The connector's second frame
 * repeats them, and its proof is checked against the stored values.
 */
static void take_step(struct dmring_auth *a, const struct dmring_auth_frame *f)
{
	a->step = f->step;
	if (f->step == DMRING_AUTH_REQUEST)
		a->seed.bound = f->bound;
	if (f->step == DMRING_AUTH_DONE)
		return;
	a->peer = f->node;
	memcpy(a->peer_nonce, f->nonce, sizeof(a->peer_nonce));
}

int dmring_auth_receive(struct dmring_auth *a, const struct dmring_auth_host *host, const u8 *buf,
			u32 len, char *why)
{
	struct dmring_auth next = *a;
	struct dmring_auth_frame f;
	int err = dmring_wire_get_auth(buf, len, &f, why);

	if (err)
		return err;
	if (f.step != a->step + 1 || f.step > DMRING_AUTH_DONE)
		return dmring_eproto(why, "unexpected authentication step %u", f.step);
	if (!host->cfg->keys)
		return dmring_why(why, -ENOKEY,
				  "host %u cannot authenticate links: it has no key; check its ringd",
				  host->node);
	take_step(&next, &f);
	if (!verify(&next, host, f.proof))
		return dmring_why(why, -EKEYREJECTED,
				  "host %u cannot authenticate host %u; use the same ring name and key on all hosts",
				  host->node, next.peer);
	*a = next;
	if (a->step == DMRING_AUTH_DONE)
		return 0;
	put_next(a, host);
	return 1;
}
