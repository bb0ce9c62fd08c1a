// SPDX-License-Identifier: GPL-2.0-or-later
/* Reconciliation of this host's instances with the table */
#include <stdio.h>
#include <stdlib.h>

#include "agent.h"

#define STARTS_PER_PASS	8	/* limited so that leases are renewed in time */

static GTree *instances;	/* by local_instance.key */
static GHashTable *interrupted;	/* by function, the revision that ran when its agent was lost */
static unsigned int starts_left;

static struct local_instance *next_instance(const struct local_instance *in)
{
	GTreeNode *node = g_tree_upper_bound(instances, in ? in->key : "");

	return node ? g_tree_node_value(node) : NULL;
}

static unsigned int count_of(const char *function)
{
	return function_count(model_function(&agent_ctx.model, function));
}

static struct local_instance *find_instance(const char *function, unsigned int number)
{
	char key[KEY_SIZE];

	g_snprintf(key, sizeof(key), "%s/%u", function, number);
	return g_tree_lookup(instances, key);
}

static void assign(const struct entry *e)
{
	const char *hash = e->placement.revision;
	char function[DMRING_NAME_SIZE];
	unsigned int number = strtoul(model_split_key(e->key, function), NULL, 10);
	struct local_instance *in = find_instance(function, number);

	if (number - 1 >= count_of(function) || !model_revision(&agent_ctx.model, function, hash))
		return;
	if (!in) {
		in = instance_new(function, number);
		g_tree_insert(instances, in->key, in);
	}
	g_strlcpy(in->assigned, hash, sizeof(in->assigned));
}

static void read_placement(bool stop_all)
{
	struct local_instance *in = NULL;
	const struct entry *e = NULL;

	while ((in = next_instance(in)))
		in->assigned[0] = '\0';
	while (!stop_all && (e = model_next(&agent_ctx.model, KEY_INSTANCE, e)))
		if (e->placement.node == agent_ctx.holder.node)
			assign(e);
}

static double lease_end(void)
{
	return agent_ctx.holder.confirmed + agent_ctx.holder.lease;
}

static bool has_lost(const char *lock, __u64 token)
{
	return token && token != lock_token(&agent_ctx.holder, &agent_ctx.model, lock);
}

/* A higher count frees a singleton from its function's lock, but not from that of its address. */
static void update_deadline(struct local_instance *in)
{
	struct launch *l = &in->process.launch;
	char ip[PREFIX_TEXT_SIZE];

	if (has_lost(in->function, l->token) ||
	    has_lost(revision_ip(&l->revision, ip), l->address_token)) {
		process_kill(&in->process, PROCESS_FENCED);
		return;
	}
	if (count_of(in->function) > 1)
		l->token = 0;
	process_set_deadline(&in->process, l->token || l->address_token ? lease_end() : 0);
}

/* Without a batch, a commit in flight may be releasing the turn. */
static void restart_in_turn(struct local_instance *in, struct batch *b)
{
	if (count_of(in->function) == 1 ||
	    (b && turn_take(b, in->function, agent_ctx.holder.node, in->process.launch.number)))
		instance_kill_overdue(in);
}

/* The turn lasts until the instance is ready again, unless it turns out to be broken. */
static bool needs_turn(const char *function, unsigned int number)
{
	const struct local_instance *in = find_instance(function, number);

	return in && in->is_overdue &&
	       (in->state == INSTANCE_DOWN || in->failures < BROKEN_FAILURES);
}

static void reconcile_started(struct local_instance *in, struct batch *b)
{
	if (in->is_overdue && in->state == INSTANCE_DOWN)
		restart_in_turn(in, b);
	if (in->process.launch.token || in->process.launch.address_token)
		update_deadline(in);
	if (strcmp(in->hash, in->assigned) ||
	    (count_of(in->function) == 1 && !in->process.launch.token))
		instance_stop(in);
}

/* The new manager would mistake the program that still listens there for its own. */
static bool is_endpoint_in_use(const struct local_instance *in)
{
	const char *endpoint = revision_endpoint(&in->process.launch.revision);
	const struct local_instance *other = NULL;

	while (endpoint && (other = next_instance(other)))
		if (other->process.pid &&
		    !g_strcmp0(endpoint, revision_endpoint(&other->process.launch.revision)))
			return true;
	return false;
}

/* The lock of an address belongs to the agent, so it does not keep two local instances apart. */
static bool is_address_in_use(const struct local_instance *in)
{
	const struct revision *r = &in->process.launch.revision;
	const struct local_instance *other = NULL;

	while ((other = next_instance(other)))
		if (other->process.pid && addresses_conflict(r, &other->process.launch.revision))
			return true;
	return false;
}

/*
 * Returns the token of @lock if an instance may start under it, else 0. That needs a batch: without
 * one, a commit in flight may be releasing the lock.
 */
static __u64 take_lock(const char *lock, struct batch *b)
{
	if (!b)
		return 0;
	lock_acquire(&agent_ctx.holder, b, lock, agent_boottime());
	if (lease_end() - agent_boottime() <= agent_ctx.holder.lease / 2)
		return 0;
	return lock_token(&agent_ctx.holder, &agent_ctx.model, lock);
}

void instances_note_gone(const struct entry *state)
{
	char function[DMRING_NAME_SIZE];

	interrupted = interrupted ?: g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
	if (sscanf(state->key, KEY_STATE "%*u/%31[^/]", function) != 1)
		return;
	if (strcmp(state->status.state, STATE_RUNNING))
		g_hash_table_remove(interrupted, function);
	else
		g_hash_table_replace(interrupted, g_strdup(function),
				     g_strdup(state->status.revision));
}

/* Only the first start after the failure counts. A later one may follow a long pause. */
static bool take_interruption(const struct local_instance *in)
{
	const char *revision = interrupted ? g_hash_table_lookup(interrupted, in->function) : NULL;

	return !g_strcmp0(revision, in->hash) && g_hash_table_remove(interrupted, in->function);
}

/* An address has its own lock, because it may pass from one function to another. */
static void start_with_locks(struct local_instance *in, struct batch *b)
{
	bool singleton = count_of(in->function) == 1;
	struct launch *l = &in->process.launch;
	char ip[PREFIX_TEXT_SIZE];

	l->token = singleton ? take_lock(in->function, b) : 0;
	l->address_token = *revision_ip(&l->revision, ip) ? take_lock(ip, b) : 0;
	if (singleton && !l->token) {
		instance_wait(in, "for the lock that ensures that no other instance runs");
	} else if (*ip && (!l->address_token || is_address_in_use(in))) {
		instance_wait(in, "for another instance to release the floating address");
	} else {
		starts_left--;
		l->is_takeover = *ip && take_interruption(in);
		instance_start(in, singleton || *ip ? lease_end() : 0);
	}
}

static void reconcile_idle(struct local_instance *in, struct batch *b)
{
	if (strcmp(in->hash, in->assigned))
		instance_set_revision(in, model_revision(&agent_ctx.model, in->function,
							 in->assigned));
	if (in->state != INSTANCE_WAITING)
		return;
	if (!starts_left)
		agent_wake();
	else if (is_endpoint_in_use(in))
		instance_wait(in, "for another instance to release the \"at\" address");
	else
		start_with_locks(in, b);
}

static void publish_status(struct batch *b)
{
	g_autofree char *prefix = g_strdup_printf(KEY_STATE "%u/", agent_ctx.holder.node);
	const struct local_instance *in = NULL;
	const struct entry *e = NULL;

	while ((in = next_instance(in)))
		batch_lease(b, instance_encode_status(in), "%s%s", prefix, in->key);
	while ((e = model_next(&agent_ctx.model, prefix, e)))
		if (!g_tree_lookup(instances, e->key + strlen(prefix)))
			batch_put(b, NULL, "%s", e->key);
}

unsigned int instances_reconcile(struct batch *b, bool stop_all)
{
	struct local_instance *in, *next;

	instances = instances ?: model_tree_new(instance_free);
	starts_left = STARTS_PER_PASS;
	read_placement(stop_all);
	reserve_names(instances);
	for (in = next_instance(NULL); in; in = next) {
		next = next_instance(in);
		if (in->process.pid)
			reconcile_started(in, b);
		else if (in->assigned[0])
			reconcile_idle(in, b);
		else
			g_tree_remove(instances, in->key);
	}
	if (b) {
		publish_status(b);
		turn_release(b, agent_ctx.holder.node, needs_turn);
	}
	return g_tree_nnodes(instances);
}

static bool needs_address(const char *address)
{
	const struct local_instance *in = NULL;
	char ip[PREFIX_TEXT_SIZE];

	while ((in = next_instance(in)))
		if (!strcmp(revision_ip(&in->process.launch.revision, ip), address))
			return true;
	return false;
}

bool instances_need_lock(const char *name)
{
	const struct local_instance *in = find_instance(name, 1);

	if (!in)
		return needs_address(name);
	return in->process.pid ? in->process.launch.token : count_of(name) == 1;
}
