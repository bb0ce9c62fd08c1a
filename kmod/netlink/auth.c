// SPDX-License-Identifier: GPL-2.0-only
/*
 * AUTH_SET: the keys that authenticate a ring's links. They are stored only in the protocol core,
 * so no reply can contain them.
 *
 * Locking: ring->conf around the change.
 */
#include <crypto/blake2s.h>

#include "compat/compat.h"
#include "compat/tls.h"
#include "netlink.h"
#include "thread/thread.h"
#include "util/report.h"

static_assert(DMRING_KEY_SIZE == BLAKE2S_KEY_SIZE && DMRING_KEY_SIZE == BLAKE2S_HASH_SIZE);

static void mac(u8 *out, const u8 *key, const u8 *data, u32 len)
{
	blake2s(key, DMRING_KEY_SIZE, data, len, out, DMRING_KEY_SIZE);
}

static int read_auth(struct nlattr **tb, struct dmring_auth_cfg *auth,
		     struct netlink_ext_ack *extack)
{
	const struct nlattr *keys = tb[DMRING_A_AUTH_KEYS];

	if (keys && nla_len(keys) != DMRING_KEY_SIZE && nla_len(keys) != sizeof(auth->key)) {
		dmring_extack(extack, "invalid keys: expected one or two of %u bytes each",
			      DMRING_KEY_SIZE);
		return -EINVAL;
	}
	if (keys)
		auth->keys = nla_memcpy(auth->key, keys, sizeof(auth->key)) / DMRING_KEY_SIZE;
	if (tb[DMRING_A_AUTH_REQUIRED] && !auth->keys) {
		dmring_extack(extack, "cannot require authentication without a key");
		return -EINVAL;
	}
	return 0;
}

static int apply(struct dmring_ring *ring, const struct dmring_auth_cfg *auth,
		 struct netlink_ext_ack *extack)
{
	const char *obstacle = auth->keys ? dmring_mac_obstacle() : NULL;
	int err;

	if (!dmring_ring_is_network(ring)) {
		dmring_extack(extack, "ring \"%s\" has scope machine: it has no links",
			      ring->cfg.name);
		return -EOPNOTSUPP;
	}
	if (obstacle) {
		dmring_extack(extack, "cannot authenticate links: %s", obstacle);
		return -EOPNOTSUPP;
	}

	mutex_lock(&ring->conf);
	ring->links.new_auth = auth;
	err = dmring_thread_config(ring, NULL, extack);
	ring->links.new_auth = NULL;
	mutex_unlock(&ring->conf);
	return err;
}

int dmring_auth_set(struct dmring_ring *ring, struct nlattr **tb, struct netlink_ext_ack *extack)
{
	struct nlattr *keys = tb[DMRING_A_AUTH_KEYS];
	struct dmring_auth_cfg auth = { .mac = mac };
	int err = read_auth(tb, &auth, extack) ?: apply(ring, &auth, extack);

	memzero_explicit(&auth, sizeof(auth));
	if (keys)
		memzero_explicit(nla_data(keys), nla_len(keys));
	return err;
}
