// SPDX-License-Identifier: GPL-2.0-or-later
/* Starting, reconfiguring and stopping a managed ring */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "common/conf/config.h"
#include "core/coordinator.h"
#include "ring.h"
#include "state/state.h"

/* Hosts that are powered on together come up one by one. */
#define FORM_WAIT	(2000 * DMRING_NS_PER_MS)
#define DAMP_MIN	(5000 * DMRING_NS_PER_MS)
#define DAMP_MAX	(300000 * DMRING_NS_PER_MS)

/*
 * The initial state of a new host. The listed hosts may form the ring, or any host if none is
 * listed. @node is 0 for an unlisted host. Its node ID is then @preset, or random if that is 0.
 */
static void init_state(struct persistent_state *ps, const struct hosts *hosts, u32 node, u32 preset)
{
	bool own = !node && hosts->count;
	u16 i;

	memset(ps, 0, sizeof(*ps));
	while (!ps->id)
		randombytes_buf(&ps->id, sizeof(ps->id));
	ps->node = node ?: preset ?: join_random_id();
	ps->view.number = DMRING_VIEW_STATIC;
	ps->view.quorum = true;
	for (i = 0; i <= hosts->count; i++) {
		if (!own && (i == hosts->count || ps->node < hosts->of[i].contact.node)) {
			ps->view.node[ps->view.count++] = ps->node;
			own = true;
		}
		if (i < hosts->count)
			ps->view.node[ps->view.count++] = hosts->of[i].contact.node;
	}
}

int ring_check_state(const struct daemon *daemon, const struct conf_ring *conf,
		     const struct persistent_state *ps, char *errbuf)
{
	if (!conf->self.node || conf->positional || ps->node == conf->self.node)
		return 0;

	return errmsg_set(errbuf, -ESTALE,
			  "%s/%s.state belongs to node ID %u, but this host is configured as %u; if the configuration is correct, delete the state file and restart ringd",
			  daemon->dir.path, conf->name, ps->node, conf->self.node);
}

int ring_create_state(struct daemon *daemon, const struct conf_ring *conf, char *errbuf)
{
	struct hosts hosts = { .count = 0 };
	const struct conf_host *entry;
	struct persistent_state ps;
	u32 node = conf->self.node;

	hosts_apply_config(&hosts, conf, node);
	/* All hosts need the same first view, however the names resolve for them. */
	for (entry = conf->joins; entry && !conf->peers; entry = entry->next)
		if (entry->several && entry->node != node)
			hosts_get(&hosts, entry->node);

	/* A follower uses the base ring's node ID. Its list position is then another host's. */
	if (conf->positional && conf->base_node && conf->base_node != node) {
		hosts_get(&hosts, node);
		node = 0;
	}
	init_state(&ps, &hosts, node, conf->base_node);
	return state_begin_store(&daemon->dir, conf->name, &ps, NULL, errbuf);
}

static void apply_hosts(struct managed_ring *mr, const struct conf_ring *conf)
{
	mr->open = conf->open;
	hosts_copy_name(mr->host_name, conf->self.text);

	if (mr->base)
		hosts_apply_base(&mr->hosts);
	else
		hosts_apply_config(&mr->hosts, conf, mr->transport.node);
}

static void add_hosts_to_roster(struct managed_ring *mr)
{
	u16 i;

	for (i = 0; i < mr->hosts.count; i++)
		if (!mr->hosts.of[i].retired)
			roster_add(mr->c, mr->hosts.of[i].contact.node);
	share_follow(mr);
}

/* The hosts that the file lists. An open ring also has unlisted hosts, possibly this one. */
static void list_voters(const struct managed_ring *mr, const struct conf_ring *conf,
			struct coordinator_cfg *cfg)
{
	bool majority = conf->majority || conf->prefers_majority;
	struct voters *v = &cfg->voters;
	u32 self = conf->self.node ? mr->transport.node : 0;
	const struct host *host;

	cfg->keeps_dynamic = conf->prefers_majority;
	cfg->no_peers = conf->open && !conf->peers && !majority;
	v->count = 0;
	if (!majority)
		return;
	for (host = mr->hosts.of; host < mr->hosts.of + mr->hosts.count; host++) {
		if (self && self < host->contact.node) {
			v->node[v->count++] = self;
			self = 0;
		}
		if (host->listed && v->count + !!self < DMRING_HOSTS_MAX)
			v->node[v->count++] = host->contact.node;
	}
	if (self)
		v->node[v->count++] = self;
}

static void wake_up(void *arg)
{
	struct managed_ring *mr = arg;

	mr->due = 0;
}

static int start_prober(struct managed_ring *mr, char *errbuf)
{
	int err = prober_open(&mr->prober);

	mr->probe_watch = (struct watch){ .ready = wake_up, .arg = mr };
	err = err ?: loop_watch(mr->daemon->loop, mr->prober.fd, &mr->probe_watch);
	return err ? errmsg_set(errbuf, err, "cannot watch probes: %s", strerror(-err)) : 0;
}

static int read_ring(struct managed_ring *mr, struct kernel_ring *r, char *errbuf)
{
	int err = kernel_ring_get(&mr->daemon->kernel, mr->name, r);

	if (!err)
		return 0;
	return errmsg_set(errbuf, err, "cannot read the ring from the kernel: %s",
			  kernel_error(&mr->daemon->kernel, err));
}

static int start_coordinator(struct managed_ring *mr, const struct conf_ring *conf,
			     const struct persistent_state *ps, char *errbuf)
{
	struct coordinator_cfg cfg = {
		.form_wait = FORM_WAIT, .damp_min = DAMP_MIN, .damp_max = DAMP_MAX,
	};
	struct kernel_ring r;
	int err = read_ring(mr, &r, errbuf);

	if (err)
		return err;
	mr->resvport = r.flags & DMRING_RING_RESVPORT;
	list_voters(mr, conf, &cfg);
	cfg.dead = r.dead_ms * DMRING_NS_PER_MS;
	cfg.fifo = r.order == DMRING_ORDER_FIFO;
	cfg.options = (r.order + 1) | (r.flags & DMRING_RING_IDENTIFY ? OPTIONS_IDENTIFY : 0) |
		      (r.flags & DMRING_RING_TLS ? OPTIONS_TLS : 0);
	cfg.partition_continue = conf->continues;
	cfg.excludes_slow = conf->excludes_slow;
	cfg.discovery = (mr->base ?: mr)->discovery.group.len;

	mr->c = malloc(coordinator_size(DMRING_HOSTS_MAX));
	if (!mr->c)
		return errmsg_set(errbuf, -ENOMEM, "cannot start the coordinator: out of memory");
	err = coordinator_init(mr->c, DMRING_HOSTS_MAX, &cfg, &ring_coordinator_ops, mr, ps,
			       loop_now());
	if (err)
		return errmsg_set(errbuf, err, "cannot start the coordinator: %s", strerror(-err));
	mr->c->base = mr->base ? mr->base->c : NULL;
	settings_configure(mr, conf, &r);
	add_hosts_to_roster(mr);
	meter_init(&mr->meter, mr->c, &ring_meter_ops, mr);
	return 0;
}

/* After a power failure, all listed hosts may be down. */
static void add_saved_addresses(struct managed_ring *mr, const struct hosts *saved)
{
	const struct host *from;
	struct host *to;

	for (from = saved->of; from < saved->of + saved->count; from++) {
		to = hosts_get(&mr->hosts, from->contact.node);
		if (to)
			to->contact.at = from->contact.at;
	}
}

static void set_device(struct managed_ring *mr, const struct conf_ring *conf)
{
	snprintf(mr->transport.dev, sizeof(mr->transport.dev), "%s", conf->dev ?: "");
}

/* The kernel must have the keys before a request can install a view. */
static int start_auth(struct managed_ring *mr, char *errbuf)
{
	int err;

	mr->auth_stale = true;
	err = link_auth_sync(mr);
	if (!err)
		return 0;
	return errmsg_set(errbuf, err, "cannot set the link keys in the kernel: %s",
			  kernel_error(&mr->daemon->kernel, err));
}

static int open_ports(struct managed_ring *mr, const struct conf_ring *conf, char *errbuf)
{
	if (mr->base)
		return 0;
	return transport_open(&mr->transport, &mr->at, errbuf) ?:
	       discovery_set(&mr->discovery, conf, &mr->transport, mr->daemon->loop, errbuf) ?:
	       loop_watch(mr->daemon->loop, mr->transport.fd, &mr->watch);
}

static int start(struct managed_ring *mr, const struct conf_ring *conf,
		 const struct persistent_state *ps, const struct hosts *saved, char *errbuf)
{
	int err;

	mr->is_control = conf->is_control;
	mr->at = conf->self.at;
	mr->transport = (struct transport){
		.keys = &mr->secure->keys, .node = ps->node, .id = conf->self.node ? 0 : ps->id,
		.hosts = &ring_transport_ops, .arg = mr, .fd = -1,
	};
	set_device(mr, conf);
	if (conf->open && !mr->base)
		add_saved_addresses(mr, saved);
	apply_hosts(mr, conf);
	err = open_ports(mr, conf, errbuf);
	if (!err)
		err = start_prober(mr, errbuf);
	if (!err)
		err = start_coordinator(mr, conf, ps, errbuf);
	if (!err)
		bootstrap_configure(mr, conf);
	if (!err)
		err = start_auth(mr, errbuf);
	/* Other hosts treat this host as rebooted, even if only its ring is new. */
	if (!err && !votes_live(&mr->c->votes))
		err = secure_drop_sessions(mr->secure, errbuf);
	return err;
}

struct managed_ring *ring_start(struct daemon *daemon, const struct conf_ring *conf,
				const struct persistent_state *ps, const struct hosts *saved,
				struct secure *secure, struct managed_ring *base, char *errbuf)
{
	struct managed_ring *mr = calloc(1, sizeof(*mr));

	if (!mr) {
		errmsg_set(errbuf, -ENOMEM, "cannot manage the ring: out of memory");
		secure_close(secure);
		return NULL;
	}
	mr->secure = secure;
	mr->prober.fd = -1;
	if (secure->has_tunnel) {
		mr->hosts.inside = secure_addr;
		mr->hosts.tunnel = secure;
	}
	if (base)
		share_attach(mr, base);
	mr->daemon = daemon;
	mr->watch = (struct watch){ .ready = ring_receive, .arg = mr };
	snprintf(mr->name, sizeof(mr->name), "%s", conf->name);
	if (!start(mr, conf, ps, saved, errbuf))
		return mr;
	ring_stop(mr);
	return NULL;
}

static void log_unlisted(const struct managed_ring *mr)
{
	u16 i;

	for (i = 0; i < mr->hosts.count && !mr->open; i++) {
		u32 node = mr->hosts.of[i].contact.node;

		if (!mr->hosts.of[i].listed && ring_has_host(mr, node))
			log_ring(mr->name,
				 "host %u is no longer in the configuration file; removing it",
				 node);
	}
}

/* Move to a new address. The other hosts learn it from the next datagram. */
static int move(struct managed_ring *mr, const struct addr *at, char *errbuf)
{
	char ignored[ERRMSG_SIZE];
	int err = transport_rebind(&mr->transport, at, errbuf);

	if (!err) {
		mr->at = *at;
		/* Announcements depend on the address, so discovery must restart. */
		discovery_stop(&mr->discovery);
	} else if (transport_rebind(&mr->transport, &mr->at, ignored)) {
		return err;
	}
	return loop_watch(mr->daemon->loop, mr->transport.fd, &mr->watch) ?: err;
}

int ring_reconfigure(struct managed_ring *mr, const struct conf_ring *conf, char *errbuf)
{
	struct kernel_ring r;
	int err = read_ring(mr, &r, errbuf);
	u16 i;

	if (err)
		return err;
	mr->c->cfg.dead = r.dead_ms * DMRING_NS_PER_MS;
	apply_hosts(mr, conf);
	bootstrap_configure(mr, conf);
	log_unlisted(mr);
	add_hosts_to_roster(mr);
	mr->auth_stale = true;
	mr->secure->stale = true;
	for (i = 0; i < mr->hosts.count; i++) {
		mr->hosts.of[i].key_logged = false;
		/* The key may have changed, and the host's tunnel follows the datagrams' key. */
		coordinator_resend(mr->c, mr->hosts.of[i].contact.node);
	}
	mr->c->cfg.partition_continue = conf->continues;
	mr->c->cfg.excludes_slow = conf->excludes_slow;
	list_voters(mr, conf, &mr->c->cfg);
	settings_configure(mr, conf, &r);
	mr->due = 0;
	set_device(mr, conf);
	if (mr->base)
		mr->at = conf->self.at;
	else if (!addr_same(&mr->at, &conf->self.at))
		err = move(mr, &conf->self.at, errbuf);
	return err ?: discovery_set(&mr->discovery, conf, &mr->transport, mr->daemon->loop, errbuf);
}

void ring_stop(struct managed_ring *mr)
{
	losses_stop(mr);
	drain_unlink(mr);
	share_detach(mr);
	discovery_stop(&mr->discovery);
	prober_close(&mr->prober);
	tcp_pings_close(&mr->tcp_pings);
	transport_close(&mr->transport);
	secure_close(mr->secure);
	free(mr->c);
	free(mr);
}
