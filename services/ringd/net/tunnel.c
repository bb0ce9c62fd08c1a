// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The WireGuard tunnel of a ring. Each update reads the kernel's state and compares it with the
 * desired state. A restart of ringd and manual changes therefore need no special handling.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "common/netlink/rtnl.h"
#include "common/proto/ringd-client.h"
#include "common/util/log.h"
#include "common/util/nanoseconds.h"
#include "common/util/spawn.h"
#include "tunnel.h"

#define KIND		"wireguard"
#define PREFIX		RINGD_TUNNEL_PREFIX
#define NAME_MAX_LEN	(IFNAMSIZ - sizeof(PREFIX))	/* characters left for the ring name */
#define NAME_PLAIN	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."
#define NAME_KEEP	6	/* characters kept of a name that does not fit; a hash follows */
#define ADDR_BITS	96	/* prefix length of the ring's addresses */
#define SESSION_NS	180000000000ULL	/* WireGuard rejects older keys */
#define FORCE_MIN_S	0.2	/* between forced handshakes; rings can share a tunnel */
#define FORCE_MAX_S	0.8
#define FORCE_IDLE_NS	5000000000ULL	/* without a forced handshake, to end the back-off */
#define TRIES		20	/* concurrent changes can interrupt a step */

/**
 * struct tunnel_host - a desired WireGuard peer: one host with one of the ring's keys
 * @node: node ID
 * @key: index of this peer's key
 * @used: the key that the host uses, or TUNNEL_ANY_KEY; only that peer gets the host's address
 * @endpoint_set: @endpoint was given to the kernel, which may have learned a newer one since
 * @in_kernel: the kernel has this peer
 * @has: the kernel's state of this peer
 * @endpoint: the desired endpoint
 * @used_since: when this peer got the host's address (ns since 1970), or 0 if that is unknown
 * @forced_at: when a handshake was last forced (ns since 1970)
 * @force_pause: how long that handshake is left to complete
 * @public: public key
 */
struct tunnel_host {
	__u32 node;
	int key;
	int used;
	bool endpoint_set;
	bool in_kernel;
	struct wg_peer has;
	struct addr endpoint;
	__u64 used_since;
	__u64 forced_at;
	struct backoff force_pause;
	__u8 public[KEY_SIZE];
};

#define OR_TLS	", or use dmring-host with \"encrypt tls\" on all hosts"

/* Explanations for errors whose strerror() text is not enough */
static const struct hint {
	int error;
	const char *text;
} hints[] = {
	{ -EPERM, "ringd needs CAP_NET_ADMIN in this network namespace; grant it" OR_TLS },
	{ -ENODEV, "the device was deleted" },
	{ -ENOENT, "WireGuard is not available; run \"modprobe wireguard\"" OR_TLS },
	{ -EOPNOTSUPP, "WireGuard is not available; run \"modprobe wireguard\"" OR_TLS },
	{ -EAFNOSUPPORT, "the tunnel needs IPv6; was the kernel booted with ipv6.disable=1?" },
	{ -EACCES, "the tunnel needs IPv6; check the disable_ipv6 sysctl of the device" },
	{ }
};

static const char *ring_of(const struct tunnel *t)
{
	return keyring_own(t->conf.keys)->ring;
}

static int setup_error(const struct tunnel *t, int error, char *errbuf)
{
	const struct hint *h = hints;

	while (h->error && h->error != error)
		h++;
	if (error == -EADDRINUSE)
		return errmsg_set(errbuf, error, "cannot set up tunnel %s: UDP port %u is in use",
				  t->name, ntohs(t->conf.port));
	if (error == -EEXIST)
		return errmsg_set(errbuf, error,
				  "cannot set up tunnel %s: a device of another type has this name",
				  t->name);
	return errmsg_set(errbuf, error, "cannot set up tunnel %s: %s", t->name,
			  h->text ? h->text : strerror(-error));
}

/* The hash gives rings with a common name prefix distinct devices. */
static void name_device(char name[IFNAMSIZ], const char *ring)
{
	__u8 hash[crypto_generichash_BYTES_MIN];
	size_t plain = strspn(ring, NAME_PLAIN);

	if (!ring[plain] && plain <= NAME_MAX_LEN) {
		snprintf(name, IFNAMSIZ, PREFIX "%s", ring);
		return;
	}
	crypto_generichash(hash, sizeof(hash), (const __u8 *)ring, strlen(ring), NULL, 0);
	if (plain > NAME_KEEP)
		plain = NAME_KEEP;
	snprintf(name, IFNAMSIZ, PREFIX "%.*s%02x%02x%x", (int)plain, ring, hash[0], hash[1],
		 hash[2] & 15);
}

bool tunnel_is_of(const char *ring, const char *dev)
{
	char name[IFNAMSIZ];

	name_device(name, ring);
	return !strcmp(name, dev);
}

/* One step, on a new netlink socket. Returns 0, a negative errno, or 1 to be called again. */
typedef int (*step_fn)(struct tunnel *t, struct wg *w, void *arg);

static int run(struct tunnel *t, step_fn step, void *arg)
{
	int error, tries = 0;
	struct wg w;

	do {
		error = wg_open(&w, t->index);
		if (!error)
			error = step(t, &w, arg);
		wg_close(&w);
	} while ((error == 1 || error == -EINTR) && ++tries < TRIES);
	return error == 1 ? -EBUSY : error;
}

/* -ENOKEY: the device has none of this host's keys. */
static int check_key(struct tunnel *t, struct wg *w, void *arg)
{
	const struct keyring *keys = t->conf.keys;
	__u8 private[KEY_SIZE];
	struct wg_device d;
	int i, error = wg_read(w, &d, NULL, NULL);

	(void)arg;
	for (i = 0; i < KEYS_MAX && !error; i++) {
		key_private(&keys->of[i], t->conf.node, private);
		if (keys->has[i] && !sodium_memcmp(d.private, private, KEY_SIZE))
			return 0;
	}
	return error ? error : -ENOKEY;
}

/* Setting the port breaks sessions, so do it only if it differs. */
static int set_port(struct tunnel *t, struct wg *w, void *arg)
{
	struct wg_device has;
	int error = wg_read(w, &has, NULL, NULL);

	(void)arg;
	return error || has.port == ntohs(t->conf.port) ? error :
	       wg_set_port(w, ntohs(t->conf.port));
}

/* The private key marks a new device as this host's. */
static int set_private(struct tunnel *t, struct wg *w, void *arg)
{
	__u8 private[KEY_SIZE];

	(void)arg;
	key_private(keyring_own(t->conf.keys), t->conf.node, private);
	return wg_change(w, private);
}

/* Returns 1 if the device must be created. A device with a foreign key is deleted first. */
static int find_device(struct tunnel *t, struct netlink *n)
{
	struct rtnl_device l;
	int error = rtnl_find(n, t->name, &l);

	if (error)
		return error == -ENODEV ? 1 : error;
	if (strcmp(l.kind, KIND))
		return -EEXIST;
	t->index = l.index;
	error = run(t, check_key, NULL);
	if (error == -ENOKEY)
		error = rtnl_del(n, l.index) ?: 1;
	return error;
}

static int set_up(struct tunnel *t, struct netlink *n)
{
	struct in6_addr addr;
	int error = run(t, set_port, NULL);

	if (!error)
		error = rtnl_up(n, t->index, t->mtu);
	if (error)
		return error;
	key_addr(keyring_own(t->conf.keys), t->conf.node, &addr);
	return rtnl_add_addr(n, t->name, t->index, &addr, ADDR_BITS);
}

static int create_device(struct tunnel *t, struct netlink *n)
{
	struct rtnl_device l;
	int error = rtnl_add(n, t->name, KIND);

	if (!error)
		error = rtnl_find(n, t->name, &l);
	if (error)
		return error;
	t->index = l.index;
	error = run(t, set_private, NULL) ?: set_up(t, n);
	if (error)
		rtnl_del(n, t->index);
	return error;
}

int tunnel_open(struct tunnel *t, const struct tunnel_conf *conf, char *errbuf)
{
	struct netlink n = { 0 };
	int error;

	memset(t, 0, sizeof(*t));
	t->conf = *conf;
	t->mtu = TUNNEL_MTU_MIN;
	name_device(t->name, ring_of(t));
	if (!keyring_own(conf->keys)->has_secret)
		return errmsg_set(errbuf, -ENOKEY, "cannot set up tunnel %s: the ring has no key",
				  t->name);
	error = netlink_open(&n, NETLINK_ROUTE);
	if (!error)
		error = find_device(t, &n);
	if (error == 1)
		error = create_device(t, &n);
	else if (!error)
		error = set_up(t, &n);
	netlink_close(&n);
	return error ? setup_error(t, error, errbuf) : 0;
}

static struct tunnel_host *find_host(const struct tunnel *t, __u32 node, int key)
{
	size_t i;

	for (i = 0; i < t->count; i++)
		if (t->hosts[i].node == node && t->hosts[i].key == key)
			return &t->hosts[i];
	return NULL;
}

static struct tunnel_host *find_public(const struct tunnel *t, const __u8 public[KEY_SIZE])
{
	size_t i;

	for (i = 0; i < t->count; i++)
		if (!memcmp(t->hosts[i].public, public, KEY_SIZE))
			return &t->hosts[i];
	return NULL;
}

/* Reuse the entry of a remaining host: computing a public key is expensive. */
static void want_host(const struct tunnel *t, struct tunnel_host *h, const struct tunnel_peer *peer,
		      int key)
{
	const struct tunnel_host *before = find_host(t, peer->node, key);

	if (before)
		*h = *before;
	else
		key_public(&t->conf.keys->of[key], peer->node, h->public);
	h->node = peer->node;
	h->key = key;
	h->used = peer->key;
	h->endpoint_set &= addr_same(&h->endpoint, &peer->endpoint);
	h->endpoint = peer->endpoint;
}

static int want_hosts(struct tunnel *t, const struct tunnel_peer *peers, size_t count)
{
	struct tunnel_host *hosts = calloc(KEYS_MAX * count + 1, sizeof(*hosts));
	size_t i, wanted = 0;
	int key;

	if (!hosts)
		return -ENOMEM;
	for (i = 0; i < count; i++)
		for (key = 0; key < KEYS_MAX; key++)
			if (peers[i].node != t->conf.node && t->conf.keys->has[key])
				want_host(t, &hosts[wanted++], &peers[i], key);
	free(t->hosts);
	t->hosts = hosts;
	t->count = wanted;
	return 0;
}

/* Both ends need the same preshared key. They use the key of the host with the lower node ID. */
static const struct ring_key *shared_by(const struct tunnel *t, const struct tunnel_host *h)
{
	return h->node < t->conf.node ? &t->conf.keys->of[h->key] : keyring_own(t->conf.keys);
}

/* Does the kernel route the host's address to this peer? */
static bool has_address(const struct tunnel_host *h)
{
	return h->in_kernel && !IN6_IS_ADDR_UNSPECIFIED(&h->has.addr);
}

/* The key that the host uses. While that is unknown, the key that it used last. */
static int used_key(const struct tunnel *t, const struct tunnel_host *h)
{
	int key;

	if (h->used != TUNNEL_ANY_KEY)
		return h->used;
	for (key = 0; key < KEYS_MAX; key++) {
		const struct tunnel_host *other = find_host(t, h->node, key);

		if (other && has_address(other))
			return key;
	}
	return t->conf.keys->own;
}

/* The desired kernel state of a peer */
static struct wg_peer peer_of(const struct tunnel *t, const struct tunnel_host *h)
{
	struct wg_peer p = { .endpoint = h->endpoint };

	memcpy(p.public, h->public, KEY_SIZE);
	key_preshared(shared_by(t, h), p.preshared);
	if (used_key(t, h) == h->key)
		key_addr(&t->conf.keys->of[h->key], h->node, &p.addr);
	return p;
}

struct comparison {
	struct tunnel *t;
	struct wg *w;
};

static void note_peer(const struct wg_peer *has, void *arg)
{
	const struct comparison *c = arg;
	struct tunnel_host *h = find_public(c->t, has->public);

	if (!h) {
		wg_put_removal(c->w, has->public);
		return;
	}
	h->in_kernel = true;
	h->has = *has;
}

static __u64 now(void)
{
	return ns_now(CLOCK_REALTIME);
}

static void compare_peer(struct tunnel *t, struct wg *w, struct tunnel_host *h)
{
	struct wg_peer p = peer_of(t, h);
	bool was_used = has_address(h);
	bool is_used = !IN6_IS_ADDR_UNSPECIFIED(&p.addr);

	/* The host's address moves to its peer with the other key. */
	if (was_used && !is_used)
		t->changed = true;
	if (is_used && !was_used)
		h->used_since = now();

	p.initiate = t->initiate;
	if (h->in_kernel && (h->endpoint_set || addr_same(&h->has.endpoint, &p.endpoint)))
		p.endpoint.len = 0;
	if (!h->in_kernel || p.endpoint.len || h->has.unexpected ||
	    !IN6_ARE_ADDR_EQUAL(&h->has.addr, &p.addr) ||
	    sodium_memcmp(h->has.preshared, p.preshared, KEY_SIZE))
		wg_put_peer(w, &p);
}

/* Apply all changes in one request: a failed handshake is retried only seconds later. */
static int compare(struct tunnel *t, struct wg *w, void *arg)
{
	struct comparison c = { .t = t, .w = w };
	__u8 private[KEY_SIZE];
	struct wg_device d;
	int error;
	size_t i;

	(void)arg;
	for (i = 0; i < t->count; i++)
		t->hosts[i].in_kernel = false;
	error = wg_read(w, &d, note_peer, &c);
	if (error)
		return error;
	for (i = 0; i < t->count; i++)
		compare_peer(t, w, &t->hosts[i]);
	/* Setting the private key breaks sessions, even if it is the same key. */
	key_private(keyring_own(t->conf.keys), t->conf.node, private);
	if (!sodium_memcmp(d.private, private, KEY_SIZE))
		return wg_change(w, NULL);
	t->changed = true;
	t->switched_at = now();
	return wg_change(w, private);
}

int tunnel_set_peers(struct tunnel *t, const struct tunnel_peer *peers, size_t count, char *errbuf)
{
	int error = want_hosts(t, peers, count);
	size_t i;

	if (!error)
		error = run(t, compare, NULL) ?: tunnel_follow_routes(t, peers, count);
	if (error)
		return setup_error(t, error, errbuf);
	for (i = 0; i < t->count; i++)
		t->hosts[i].endpoint_set = true;
	t->initiate = false;
	return 0;
}

/* Remove and add the peer, which drops its session and its last handshake time. */
static void put_reset(const struct tunnel *t, struct wg *w, const struct tunnel_host *h)
{
	struct wg_peer p = peer_of(t, h);

	wg_put_removal(w, p.public);
	wg_put_peer(w, &p);
}

static int renew(struct tunnel *t, struct wg *w, void *arg)
{
	const __u32 *node = arg;
	size_t i;

	for (i = 0; i < t->count; i++)
		if (t->hosts[i].node == *node)
			put_reset(t, w, &t->hosts[i]);
	return wg_change(w, NULL);
}

int tunnel_renew_peer(struct tunnel *t, __u32 node, char *errbuf)
{
	size_t i = 0;
	int error;

	while (i < t->count && t->hosts[i].node != node)
		i++;
	if (i == t->count)
		return errmsg_set(errbuf, -ENOENT, "tunnel %s has no peer for host %u", t->name,
				  node);
	error = run(t, renew, &node);
	return error ? setup_error(t, error, errbuf) : 0;
}

/* A handshake in the future was made before the clock was set back, so its age is unknown. */
static bool is_settled(const struct tunnel *t, const struct tunnel_host *h)
{
	__u64 at = h->has.handshake_at;

	return at > t->switched_at && at > h->used_since && at <= now();
}

static int read_peers(struct tunnel *t, struct wg *w, void *arg)
{
	struct comparison c = { .t = t, .w = w };
	struct wg_device d;

	(void)arg;
	return wg_read(w, &d, note_peer, &c);
}

static int settle(struct tunnel *t, struct wg *w, void *arg)
{
	int error = read_peers(t, w, arg);
	size_t i;

	if (error)
		return error;

	for (i = 0; i < t->count; i++) {
		const struct tunnel_host *h = &t->hosts[i];

		if (h->node >= t->conf.node && used_key(t, h) == h->key && !is_settled(t, h))
			put_reset(t, w, h);
	}
	return wg_change(w, NULL);
}

int tunnel_settle(struct tunnel *t, char *errbuf)
{
	int error = run(t, settle, NULL);

	t->changed = false;
	return error ? setup_error(t, error, errbuf) : 0;
}

/* The peer that carries the host's traffic, or NULL */
static struct tunnel_host *find_used(struct tunnel *t, __u32 node)
{
	size_t i;

	for (i = 0; i < t->count; i++)
		if (t->hosts[i].node == node && used_key(t, &t->hosts[i]) == t->hosts[i].key)
			return &t->hosts[i];
	return NULL;
}

bool tunnel_has_session(struct tunnel *t, __u32 node)
{
	const struct tunnel_host *h = find_used(t, node);

	return h && !run(t, read_peers, NULL) && h->has.handshake_at + SESSION_NS > now();
}

static int force_handshake(struct tunnel *t, struct wg *w, void *arg)
{
	struct wg_peer p = peer_of(t, arg);

	p.initiate = true;
	wg_put_removal(w, p.public);
	wg_put_peer(w, &p);
	return wg_change(w, NULL);
}

void tunnel_force_handshake(struct tunnel *t, __u32 node)
{
	struct tunnel_host *h = find_used(t, node);

	if (!h || now() - h->forced_at < h->force_pause.delay * NS_PER_S)
		return;

	if (now() - h->forced_at > FORCE_IDLE_NS)
		h->force_pause = (struct backoff){ .min = FORCE_MIN_S, .max = FORCE_MAX_S };
	backoff_next(&h->force_pause);

	h->forced_at = now();
	run(t, force_handshake, h);
}

bool tunnel_exists(const struct tunnel *t)
{
	return if_nametoindex(t->name) == t->index;
}

void tunnel_close(struct tunnel *t)
{
	free(t->hosts);
	t->hosts = NULL;
	t->count = 0;
}

int tunnel_remove(struct tunnel *t, char *errbuf)
{
	struct netlink n = { 0 };
	int error = netlink_open(&n, NETLINK_ROUTE);

	if (!error)
		error = rtnl_del(&n, t->index);
	netlink_close(&n);
	tunnel_close(t);
	if (error && error != -ENODEV)
		return errmsg_set(errbuf, error, "cannot delete tunnel device %s: %s", t->name,
				  strerror(-error));
	return 0;
}

int tunnel_remove_of(const char *ring, char *errbuf)
{
	struct tunnel t = { .count = 0 };

	name_device(t.name, ring);
	t.index = if_nametoindex(t.name);
	return t.index ? tunnel_remove(&t, errbuf) : 0;
}
