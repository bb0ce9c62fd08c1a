// SPDX-License-Identifier: GPL-2.0-or-later
/* The keys of a ring, and the WireGuard tunnel for its links */
#include <stdlib.h>
#include <string.h>

#include "common/conf/config.h"
#include "common/netlink/ring-list.h"
#include "common/proto/ringd-client.h"
#include "secure.h"
#include "util/loop.h"

#define SETTLE_TIME	(100 * DMRING_NS_PER_MS)	/* to complete a handshake */
#define REKEY_TIME	(7000 * DMRING_NS_PER_MS)	/* WireGuard retries after 5 s */
#define REMEDY		"run \"ringctl ring del %s\", and ringd recreates the ring"

static bool is_insecure(const struct conf_ring *conf)
{
	return attr_ring_flags(conf->nest) & DMRING_RING_INSECURE;
}

static const char *immutable_change(const struct kernel_ring *has, const struct conf_ring *conf)
{
	bool has_listener = !(has->flags & DMRING_RING_NO_LISTENER);
	const struct addr *at = &conf->self.at;

	if (conf->like ? strcmp(conf->like, has->like) : !has_listener)
		return "option \"like\"";
	if (conf_has_tls(conf) != !!(has->flags & DMRING_RING_TLS))
		return "option \"encrypt\"";
	if (is_insecure(conf) != !!(has->flags & DMRING_RING_INSECURE))
		return "tunnel";

	/* A control ring of release 1.4 keeps its listener and its tunnel; see provision.c. */
	if (conf->is_control && has_listener)
		return NULL;

	if (conf_has_tunnel(conf) != tunnel_is_of(conf->name, has->dev))
		return "tunnel";
	if (addr_port(at) != addr_port(&has->at))
		return "port";
	if (conf_has_tunnel(conf) || addr_is_any(at) || addr_is_any(&has->at))
		return NULL;
	return addr_same(at, &has->at) ? NULL : "address";
}

int secure_check(const struct kernel_ring *has, const struct conf_ring *conf, char *errbuf)
{
	const char *fixed = immutable_change(has, conf);

	if (fixed)
		return errmsg_set(errbuf, -EBUSY, "cannot change the %s of a running ring; " REMEDY,
				  fixed, conf->name);
	if (has->node != conf->self.node)
		return errmsg_set(errbuf, -EBUSY,
				  "cannot change the node ID of a running ring from %u to %u; "
				  REMEDY, has->node, conf->self.node, conf->name);
	return 0;
}

struct addr secure_addr(const void *tunnel, u32 node)
{
	const struct secure *s = tunnel;
	struct addr at = { .len = 0 };
	struct in6_addr v6;

	key_addr(keyring_own(&s->keys), node, &v6);
	addr_set_v6(&at, v6, 0);
	addr_set_port(&at, s->port);
	return at;
}

static int open_tunnel(struct secure *s, u32 node, char *errbuf)
{
	struct tunnel_conf conf = {
		.keys = &s->keys, .node = node, .port = ringd_tunnel_port(s->port),
	};

	s->stale = true;
	return tunnel_open(&s->tunnel, &conf, errbuf);
}

/* A tunnel device keeps only the outside network away. The datagrams' key is then public. */
static void warn_if_keyless(const struct conf_ring *conf)
{
	if (!conf->key && !is_insecure(conf) && conf_has_ports(conf))
		log_ring(conf->name,
			 "warning: the ring has no key, so every local user and every peer of its device can pose as a host; add \"key FILE\" on all hosts");
}

struct secure *secure_open(const struct conf_ring *conf, const struct key_file *keys, char *errbuf)
{
	struct secure *s = calloc(1, sizeof(*s));
	int err;

	if (!s) {
		errmsg_set(errbuf, -ENOMEM, "cannot load the keys: out of memory");
		return NULL;
	}
	warn_if_keyless(conf);
	s->has_tunnel = conf_has_tunnel(conf);
	s->port = addr_port(&conf->self.at);
	err = keyring_set(&s->keys, conf->name, keys, errbuf);
	if (err >= 0 && s->has_tunnel)
		err = open_tunnel(s, conf->self.node, errbuf);
	if (err >= 0)
		return s;
	secure_close(s);
	return NULL;
}

/* The log message for each step of a key rotation */
static const char *describe_key_change(const struct keyring *was, const struct keyring *is)
{
	bool same = was->has[is->own] &&
		    !memcmp(was->of[is->own].secret, keyring_own(is)->secret, KEY_SIZE);

	if (!same)
		return "switched to a new key without rotation; other hosts may not accept it";
	if (was->own != is->own)
		return is->has[was->own] ? "switched to the new key; the old key is still valid" :
					   "switched to the new key; the old key was removed";
	return is->has[!is->own] ? "added a second key" : "removed the second key";
}

int secure_reload(struct secure *s, const struct conf_ring *conf, const struct key_file *keys,
		  char *errbuf)
{
	struct keyring was = s->keys;
	int err = keyring_set(&s->keys, conf->name, keys, errbuf);

	warn_if_keyless(conf);
	if (err == 1) {
		log_ring(conf->name, "%s", describe_key_change(&was, &s->keys));
		tunnel_close(&s->tunnel);
		s->stale = true;
	}
	keyring_close(&was);
	return err < 0 ? err : 0;
}

void secure_place(const struct secure *s, struct conf_ring *conf)
{
	if (!s->has_tunnel)
		return;
	conf->self.at = secure_addr(s, conf->self.node);
	conf->dev = s->tunnel.name;
	conf->found = false;
}

static int set_peers(struct secure *s, const struct hosts *h, char *errbuf)
{
	struct tunnel_peer peers[DMRING_HOSTS_MAX];
	size_t n = 0;
	u16 i;

	for (i = 0; i < h->count; i++) {
		const struct contact *c = &h->of[i].contact;
		const struct addr *at = hosts_addr(&h->of[i]);

		if (!at->len)
			continue;
		peers[n] = (struct tunnel_peer){
			.node = c->node, .endpoint = *at,
			.key = c->session ? (int)c->key : TUNNEL_ANY_KEY,
		};
		addr_set_port(&peers[n++].endpoint, ringd_tunnel_port(addr_port(at)));
	}
	return tunnel_set_peers(&s->tunnel, peers, n, errbuf);
}

int secure_sync_tunnel(struct secure *s, const struct hosts *h, char *errbuf)
{
	int err = s->has_tunnel ? set_peers(s, h, errbuf) : 0;

	if (err == -ENODEV) {
		log_ring(keyring_own(&s->keys)->ring, "tunnel device %s was deleted; recreating it",
			 s->tunnel.name);
		tunnel_close(&s->tunnel);
		err = open_tunnel(s, s->tunnel.conf.node, errbuf);
		/* Otherwise the other hosts would use their old sessions for 15 seconds. */
		s->tunnel.initiate = true;
		err = err ?: set_peers(s, h, errbuf);
	}
	s->stale = err;
	if (s->tunnel.changed && !s->settle_at) {
		s->rekeyed_at = loop_now();
		s->settle_at = s->rekeyed_at + SETTLE_TIME;
	}
	return err;
}

void secure_poll(struct secure *s, struct hosts *h)
{
	char errbuf[ERRMSG_SIZE];
	u16 i;

	if (!s->has_tunnel)
		return;
	s->stale |= !tunnel_exists(&s->tunnel);
	if (s->settle_at && loop_now() >= s->settle_at) {
		s->settle_at = 0;
		if (tunnel_settle(&s->tunnel, errbuf))
			log_ring(keyring_own(&s->keys)->ring, "%s", errbuf);
	}
	for (i = 0; i < h->count; i++) {
		const struct contact *c = &h->of[i].contact;
		u64 was = h->of[i].session;

		/* A host that is heard for the first time may use another key than assumed. */
		s->stale |= !was != !c->session || h->of[i].key != c->key;
		h->of[i].key = c->key;
		h->of[i].session = c->session;
	}
}

enum probe_result secure_explain_probe(struct secure *s, u32 node, enum probe_result result)
{
	if (!s->has_tunnel || !probe_failed(result))
		return result;

	if (result == PROBE_TIMEOUT && !tunnel_has_session(&s->tunnel, node)) {
		result = PROBE_TUNNEL;
		if (s->tunnel.conf.node < node)
			tunnel_force_handshake(&s->tunnel, node);
	}

	if (s->rekeyed_at && loop_now() < s->rekeyed_at + REKEY_TIME)
		return PROBE_NONE;
	if (result == PROBE_MTU && tunnel_note_large_loss(&s->tunnel, loop_now()))
		return PROBE_NONE;
	return result;
}

void secure_drop_session(struct secure *s, u32 node)
{
	char errbuf[ERRMSG_SIZE];

	if (s->has_tunnel)
		tunnel_renew_peer(&s->tunnel, node, errbuf);
}

int secure_drop_sessions(struct secure *s, char *errbuf)
{
	s->stale = true;
	return s->has_tunnel ? tunnel_set_peers(&s->tunnel, NULL, 0, errbuf) : 0;
}

void secure_close(struct secure *s)
{
	if (!s)
		return;
	tunnel_close(&s->tunnel);
	keyring_close(&s->keys);
	free(s);
}
