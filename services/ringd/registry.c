// SPDX-License-Identifier: GPL-2.0-or-later
/* The registry of configured rings: creation, reconfiguration, retries and removal */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/netlink/ring-list.h"
#include "common/proto/functions.h"
#include "common/util/log.h"
#include "core/coordinator.h"
#include "registry.h"
#include "state/state.h"

#define SECOND		(1000 * DMRING_NS_PER_MS)
#define BACKOFF_MAX	(60 * SECOND)
#define SEEDS_INTERVAL	(5 * SECOND)	/* for the names of seeds that answer */
#define LOOKUP_TIME	(SECOND / 10)	/* most lookups take less */
#define RESOLVE_GRACE	(2 * SECOND)	/* time for name servers to reply */
#define ANNOUNCE_INTERVAL (SECOND / 10)
#define BASE_INTERVAL	(SECOND / 500)

struct registry_entry *registry_find(const struct registry *reg, const char *name)
{
	struct registry_entry *e = reg->first;

	while (e && strcmp(e->name, name))
		e = e->next;
	return e;
}

static struct registry_entry *get(struct registry *reg, const char *name)
{
	struct registry_entry *e = registry_find(reg, name);

	if (e)
		return e;
	e = must_alloc(sizeof(*e));
	snprintf(e->name, sizeof(e->name), "%s", name);
	e->next = reg->first;
	reg->first = e;
	return e;
}

/*
 * A reload makes several requests for each ring. On a busy dmring-host, each waits for the TLS
 * handshakes that the earlier ones have caused. The other hosts must hear this one meanwhile.
 */
static void announce_reload(struct registry *reg)
{
	const struct registry_entry *e;

	if (!reg->announce_at || loop_now() < reg->announce_at)
		return;

	for (e = reg->first; e; e = e->next)
		if (e->managed)
			coordinator_announce_reload(e->managed->c, loop_now());
	reg->announce_at = loop_now() + ANNOUNCE_INTERVAL;
}

/*
 * Creating rings
 */

static bool is_resolved(const struct conf_ring *conf)
{
	if (!conf_is_network(conf))
		return conf->nest;

	/* With "listen", a host has an address before it knows which peer it is. */
	return conf->self.at.len && (conf->self.node || conf->open || !conf->peers);
}

/* A numeric address has no list. */
static bool has_names(const struct conf_host *h)
{
	while (h && h->at.len && !h->all.count)
		h = h->next;
	return h;
}

/* The running base ring of @conf, or NULL */
static struct managed_ring *base_of(const struct registry *reg, const struct conf_ring *conf)
{
	const struct registry_entry *e = conf->like ? registry_find(reg, conf->like) : NULL;

	return e ? e->managed : NULL;
}

/* Followers copy the hosts of their base, which may have failed to change at first. */
static void update_followers(struct registry *reg, const struct managed_ring *base)
{
	const struct managed_ring *f;

	for (f = base->followers; f; f = f->next_follower)
		registry_find(reg, f->name)->created = false;
}

/* The followers of the ring start again after it. */
static void restart(struct registry *reg, struct registry_entry *e)
{
	while (e->managed->followers)
		restart(reg, registry_find(reg, e->managed->followers->name));
	e->is_drained = e->managed->drain.is_ordered;
	ring_stop(e->managed);
	e->managed = NULL;
	ring_files_drop(&e->files);
	e->created = false;
	e->rejected = false;
	e->retry_at = 0;
	reg->reconcile_at = 0;
}

static void set_removed(struct registry_entry *e, bool is_removed)
{
	e->is_removed = is_removed;
	if (!e->managed)
		return;

	e->managed->drain.is_removed = is_removed;
	drain_follow(e->managed);
}

static void try_create(struct registry *reg, struct conf_ring *conf)
{
	struct registry_entry *e = get(reg, conf->name);
	u64 now = loop_now();

	if (e->created || !is_resolved(conf) || now < e->retry_at)
		return;

	/* The names that once needed IPv6 may now be unresolved, or have IPv4 addresses. */
	if (has_names(conf->peers ?: conf->joins))
		relocate_keep_ipv6(&reg->daemon->kernel, conf);

	if (relocate_is_needed(&reg->daemon->kernel, conf)) {
		if (e->managed)
			restart(reg, e);
		relocate_delete(&reg->provision, conf);
	}

	reg->provision.rejected = false;
	e->created = setup_ring(reg, e, conf, base_of(reg, conf));
	if (e->awaits_disk)
		return;

	e->rejected = !e->created || reg->provision.rejected;

	/* If the running ring cannot take a restored line, the removal makes room for a new one. */
	if (!e->rejected)
		set_removed(e, false);
	if (e->managed && e->is_drained) {
		ring_order(e->managed, 0, ORDER_LEAVE);
		e->is_drained = false;
	}

	table_record_ring_changed(e);
	e->backoff = e->created ? 0 : min(2 * e->backoff + SECOND, BACKOFF_MAX);
	e->retry_at = now + e->backoff;
	if (e->created && e->managed)
		update_followers(reg, e->managed);
	announce_reload(reg);
}

static void restart_with_new_id(struct registry *reg, struct registry_entry *e)
{
	log_ring(e->name, "random node ID %u is in use by another host; restarting with a new ID",
		 e->managed->transport.node);
	setup_forget_id(reg, e->name);
	restart(reg, e);
}

/* This host took a random node ID only because its own name still had another address. */
static bool has_provisional_id(const struct registry_entry *e, const struct conf_ring *conf)
{
	const struct managed_ring *mr = e->managed;

	if (!mr || mr->base || !e->created || !conf->self.node ||
	    conf->self.node == mr->transport.node || !join_is_random_id(mr->transport.node))
		return false;

	/* A seed needs its position only to found the ring. */
	return !conf->positional || (!mr->c->plan.cluster_id && !mr->c->votes.disk.cluster_id &&
				     !mr->c->votes.disk.accepted.number && !mr->in_pool);
}

static void restart_with_listed_id(struct registry *reg, struct registry_entry *e, u32 node)
{
	log_ring(e->name, "this host now has the address of host %u; restarting with that node ID",
		 node);
	setup_forget_id(reg, e->name);
	restart(reg, e);
}

/* @moved: addresses have changed */
static void reconcile(struct registry *reg, struct conf_ring *conf, bool moved)
{
	struct registry_entry *e = registry_find(reg, conf->name);
	char errbuf[ERRMSG_SIZE];

	if (e && has_provisional_id(e, conf))
		restart_with_listed_id(reg, e, conf->self.node);
	if (e && moved)
		e->retry_at = 0;

	/* A failure, and a new address of this host, need all the steps of a reload. */
	if (moved && e && e->created && e->managed && is_resolved(conf) &&
	    (!addr_same(&conf->self.at, &e->managed->at) ||
	     ring_reconfigure(e->managed, conf, errbuf)))
		e->created = false;
	try_create(reg, conf);
}

static void reconcile_like(struct registry *reg, const struct conf_ring *conf, bool moved)
{
	const struct managed_ring *base = base_of(reg, conf);
	struct conf_ring all = conf_like_expand(conf);

	if (!base)
		return;

	all.base_node = base->transport.node;
	reconcile(reg, &all, moved);
}

static void reconcile_control(struct registry *reg, const struct conf_ring *conf, bool moved)
{
	char name[DMRING_NAME_SIZE];
	struct conf_ring control;

	get(reg, control_name(conf->name, name))->is_control = true;
	control = functions_ring_derive(name, conf);
	reconcile_like(reg, &control, moved);
	free(control.nest);
}

/* Called once after each load of the configuration */
static void log_unresolved(struct registry *reg)
{
	const struct conf_ring *conf;
	const struct conf_host *h;

	for (conf = reg->file.first; conf; conf = conf->next)
		for (h = conf->peers ?: conf->joins; h; h = h->next)
			if (!h->at.len && is_resolved(conf))
				log_ring(conf->name, "%s:%u: cannot resolve \"%s\"; retrying",
					 reg->path, h->line, h->text);
	reg->names_at = 0;
}

/* Returns true if a ring must be reconfigured. */
static bool search_all(struct registry *reg)
{
	bool all_seeds = loop_now() >= reg->seeds_at, changed = false;
	const struct registry_entry *e;
	struct conf_ring *conf;

	for (conf = reg->file.first; conf; conf = conf->next) {
		if (!conf_has_ports(conf))
			continue;

		conf->self.stale = true;
		if (all_seeds)
			search_all_seeds(conf);

		e = registry_find(reg, conf->name);
		if (e && e->managed)
			changed |= search_hosts(e->managed, conf);
		if (!e || !e->managed || !is_resolved(conf))
			search_self(conf);
	}

	if (all_seeds)
		reg->seeds_at = loop_now() + SEEDS_INTERVAL;
	reg->refresh_at = loop_now() + SECOND;
	return changed;
}

static void reconcile_all(struct registry *reg)
{
	struct conf_ring *conf;
	bool refreshes = loop_now() >= reg->refresh_at, moved = reg->is_new_file;

	reg->is_new_file = false;
	if (refreshes)
		moved |= search_all(reg);
	moved |= conf_resolve(&reg->file);

	for (conf = reg->file.first; conf; conf = conf->next) {
		if (moved && !is_resolved(conf) && conf->self.why)
			log_ring(conf->name, "%s:%u: %s", reg->path, conf->self.line,
				 conf->self.why);
		if (!conf->like)
			reconcile(reg, conf, moved);
		if (conf->functions)
			reconcile_control(reg, conf, moved);
	}
	for (conf = reg->file.first; conf; conf = conf->next)
		if (conf->like)
			reconcile_like(reg, conf, moved);
	if (reg->names_at && loop_now() >= reg->names_at)
		log_unresolved(reg);

	reg->reconcile_at = reg->refresh_at;
	if (refreshes && search_is_resolving(&reg->file))
		reg->reconcile_at = loop_now() + LOOKUP_TIME;
}

/*
 * Loading
 */

static void free_entry(struct registry *reg, struct registry_entry **at)
{
	struct registry_entry *e = *at;

	if (e->managed)
		restart(reg, e);
	ring_files_drop(&e->files);
	*at = e->next;
	free(e);
}

/* The line of the base ring is complete, so "functions" was removed on purpose. */
static bool has_lost_functions(const struct conf *file, const char *control)
{
	const struct conf_ring *conf = file->first;
	char name[DMRING_NAME_SIZE];

	while (conf && !(conf->nest && !strcmp(control_name(conf->name, name), control)))
		conf = conf->next;
	return conf && !file->ending.lacks_newline;
}

/* A ring without an entry has left the file before ringd started, so no reload has checked that. */
static bool is_kept(void *arg, const char *ring)
{
	const struct registry *reg = arg;
	const struct registry_entry *e = registry_find(reg, ring);

	if (e)
		return (e->wanted && !e->is_removed) || e->managed;
	if (reg->file.ending.is_marked || has_lost_functions(&reg->file, ring))
		return false;

	log_ring(ring,
		 "the ring is no longer in %s, which may be truncated; to delete the ring, %s and reload",
		 reg->path, CONF_END_HINT);
	return true;
}

/* Followers need their base until they have left, too. */
static bool has_left(const struct managed_ring *mr)
{
	const struct managed_ring *f = mr->followers;

	while (f && leave_has_ended(f))
		f = f->next_follower;
	return !f && leave_has_ended(mr);
}

/* Delete removed rings, as soon as the other hosts continue without this one. */
static void remove_unconfigured(struct registry *reg)
{
	struct registry_entry **at = &reg->first, *e;

	for (e = reg->first; e; e = e->next)
		if (e->is_removed && e->managed && has_left(e->managed))
			restart(reg, e);
	provision_delete_others(&reg->provision, is_kept, reg);

	reg->needs_prune = false;
	while ((e = *at)) {
		if (!e->managed)
			e->is_removed = false;
		reg->needs_prune |= e->is_removed;

		if (!e->wanted && !e->managed)
			table_record_forget(reg->daemon, e);
		if (e->wanted || e->managed || e->is_drained)
			at = &e->next;
		else
			free_entry(reg, at);
	}
}

static void want_one(struct registry *reg, const char *name, const struct stored_record *records,
		     bool has_keeper)
{
	struct registry_entry *e = get(reg, name);

	e->wanted = true;
	table_record_load(e, records, has_keeper);
}

static void want(struct registry *reg, const struct conf_ring *conf,
		 const struct stored_record *records)
{
	char name[DMRING_NAME_SIZE];

	want_one(reg, conf->name, records, conf->has_table);
	if (conf->functions)
		want_one(reg, control_name(conf->name, name), records, false);
}

void registry_load(struct registry *reg, struct config *config)
{
	struct stored_record *records = config->records;
	const struct conf_ring *conf;
	struct registry_entry *e;

	conf_free(&reg->file);
	config_keys_free(reg->keys);
	reg->file = config->file;
	reg->keys = config->keys;
	provision_init(&reg->provision, &reg->daemon->kernel, &reg->file, config->origin,
		       reg->daemon->dir.path);
	*config = (struct config){ 0 };
	reg->is_new_file = true;

	reg->announce_at = reg->first ? loop_now() : 0;
	announce_reload(reg);

	for (e = reg->first; e; e = e->next) {
		e->wanted = false;
		e->created = false;
		e->retry_at = 0;
		e->backoff = 0;
		e->rejected = false;
		e->awaits_disk = false;
		ring_files_drop(&e->files);
	}
	for (conf = reg->file.first; conf; conf = conf->next)
		want(reg, conf, records);
	table_records_free(records);
	for (e = reg->first; e; e = e->next)
		if (!e->wanted)
			set_removed(e, true);

	reg->reconcile_at = 0;
	reg->names_at = loop_now() + RESOLVE_GRACE;
	reg->needs_prune = true;
}

/*
 * Timers
 */

/* The ring was deleted from outside ringd. Recreate it while it is configured. */
static void handle_deletion(struct registry *reg, struct registry_entry *e)
{
	log_ring(e->name, "the ring was deleted outside ringd%s",
		 e->wanted ? "; recreating it" : "");
	restart(reg, e);
}

/*
 * Each ring waits for several requests to the kernel. With a starved dmring-host, a pass through
 * all rings can take so long that the other hosts would exclude this one. So answer them meanwhile.
 * A vote in a view change is sent only when its write to the state file has ended. A base ring also
 * runs, or each step of its view change would wait for a pass through its followers.
 */
static void serve_bases_if_due(struct registry *reg, u64 *due)
{
	struct registry_entry *e;

	if (loop_now() < *due)
		return;

	for (e = reg->first; e; e = e->next) {
		if (!e->managed || e->managed->base)
			continue;

		ring_check_write(e->managed);
		ring_receive(e->managed);
		if (e->managed->followers && e->managed->due <= loop_now())
			ring_run(e->managed);
	}
	*due = loop_now() + BASE_INTERVAL;
}

static bool has_work(const struct managed_ring *mr, u64 now)
{
	return mr && (min(mr->due, measure_due(mr)) <= now || mr->deleted || mr->id_conflict);
}

void registry_run(struct registry *reg)
{
	u64 now = loop_now(), bases_at = now + BASE_INTERVAL;
	struct registry_entry *e;

	announce_reload(reg);
	for (e = reg->first; e; e = e->next) {
		if (e->record.due && e->record.due <= now)
			table_record_run(reg->daemon, e);
		if (!has_work(e->managed, now))
			continue;

		if (measure_due(e->managed) <= loop_now())
			measure_run(e->managed);
		if (e->managed->due <= loop_now())
			ring_run(e->managed);
		if (e->managed->deleted)
			handle_deletion(reg, e);
		else if (e->managed->id_conflict)
			restart_with_new_id(reg, e);

		announce_reload(reg);
		serve_bases_if_due(reg, &bases_at);
		now = loop_now();
	}

	if (loop_now() < reg->reconcile_at)
		return;
	reconcile_all(reg);
	if (reg->needs_prune)
		remove_unconfigured(reg);
}

void registry_check_disk(struct registry *reg)
{
	struct registry_entry *e;

	for (e = reg->first; e; e = e->next) {
		if (e->managed)
			ring_check_write(e->managed);
		table_record_check_write(reg->daemon, e);
		if (e->awaits_disk)
			reg->reconcile_at = 0;
	}
}

u64 registry_due(const struct registry *reg)
{
	const struct registry_entry *e;
	u64 at = reg->reconcile_at;

	for (e = reg->first; e; e = e->next) {
		if (e->record.due)
			at = min(at, e->record.due);
		if (!e->managed)
			continue;

		at = min(at, e->managed->due);
		at = min(at, measure_due(e->managed));
	}
	return at;
}

bool registry_all_created(const struct registry *reg)
{
	const struct registry_entry *e = reg->first;

	while (e && ((e->created && !e->is_removed) || !e->wanted))
		e = e->next;
	return !e;
}

bool registry_awaits_disk(const struct registry *reg)
{
	const struct registry_entry *e = reg->first;

	while (e && !(e->awaits_disk && e->wanted))
		e = e->next;
	return e;
}

bool registry_has_failed(const struct registry *reg)
{
	const struct registry_entry *e = reg->first;

	while (e && (!e->rejected || e->is_removed))
		e = e->next;
	return e;
}

/* A name may get this host's address later. */
static bool lacks_this_host(const struct conf_ring *conf)
{
	return !conf->like && !is_resolved(conf) && (!conf->self.text || conf->self.at.len) &&
	       !has_names(conf->peers) && !has_names(conf->joins);
}

const char *registry_find_unusable(const struct registry *reg)
{
	const struct registry_entry *e;
	const struct conf_ring *conf;

	for (e = reg->first; e; e = e->next)
		if (e->wanted && !e->created && e->backoff && !e->transient)
			return e->name;

	for (conf = reg->file.first; conf && !reg->names_at; conf = conf->next)
		if (lacks_this_host(conf))
			return conf->name;
	return NULL;
}

bool registry_depart(struct registry *reg, u64 elapsed)
{
	struct registry_entry *e;
	bool ended = true;

	for (e = reg->first; e; e = e->next)
		if (e->managed)
			ended &= departure_step(e->managed, elapsed);
	return ended;
}

void registry_format_status(const struct registry *reg, char *line)
{
	const struct registry_entry *e;
	char text[STATUS_LINE_SIZE];
	size_t len = 0;

	line[0] = '\0';
	for (e = reg->first; e && len + sizeof(text) < ERRMSG_SIZE; e = e->next) {
		if (!e->managed)
			continue;
		status_format(&e->managed->status, e->managed->c, text);
		len += sprintf(line + len, "%s%s: %s", len ? "; " : "", e->name, text);
	}
}

void registry_close(struct registry *reg)
{
	while (reg->first)
		free_entry(reg, &reg->first);
	conf_free(&reg->file);
	config_keys_free(reg->keys);
}
