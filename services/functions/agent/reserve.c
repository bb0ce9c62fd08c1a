// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Reservation of the functions' service names on this host
 *
 * Every host reserves every name: a stranger on any host would get a part of the requests. The
 * kernel keeps the reservations while the agent restarts.
 */
#include <pwd.h>
#include <unistd.h>

#include "common/netlink/genl.h"
#include "common/proto/functions.h"
#include "agent.h"

#define REPEAT_S	5	/* the ring may have been created again */

static struct {
	GHashTable *uids;		/* by user name; a lookup may need the network */
	struct reservations wanted;
	bool overflow;			/* @wanted is incomplete */
	struct reservations sent;
	double repeat_at;
	int logged_err;
} names;

/* A user that this host does not know runs nothing here, so the agent's user keeps the name. */
static uid_t find_uid(const char *user)
{
	const struct passwd *pw = *user ? getpwnam(user) : NULL;
	guint64 id;

	if (!pw && g_ascii_string_to_unsigned(user, 10, 0, G_MAXUINT32 - 1, &id, NULL))
		pw = getpwuid(id);
	return pw ? pw->pw_uid : geteuid();
}

static void want(const char *function, const struct revision *revision)
{
	const char *user = revision ? revision->user : "";
	void *uid;

	if (!g_hash_table_lookup_extended(names.uids, user, NULL, &uid)) {
		uid = GUINT_TO_POINTER(find_uid(user));
		g_hash_table_insert(names.uids, g_strdup(user), uid);
	}
	names.overflow |= !reservations_add(&names.wanted, function, GPOINTER_TO_UINT(uid));
}

static const struct revision *assigned_revision(const struct local_instance *in)
{
	return model_revision(&agent_ctx.model, in->function, in->assigned);
}

/* The guard looks the user up at each start. The account may be new, or have another ID. */
static gboolean forget_user_at_start(void *key, void *instance, void *unused)
{
	const struct local_instance *in = instance;
	bool starts = !in->process.pid &&
		      (in->state == INSTANCE_WAITING || strcmp(in->hash, in->assigned));
	const struct revision *revision = starts ? assigned_revision(in) : NULL;

	if (revision)
		g_hash_table_remove(names.uids, revision->user);
	return false;
}

/* During a rolling update, the previous user keeps the name until its instances here have ended. */
static gboolean want_instance(void *key, void *instance, void *unused)
{
	const struct local_instance *in = instance;

	if (in->process.pid)
		want(in->function, &in->process.launch.revision);
	if (in->assigned[0] && (!in->process.pid || strcmp(in->hash, in->assigned)))
		want(in->function, assigned_revision(in));
	return false;
}

static void collect(GTree *instances)
{
	const struct model *m = &agent_ctx.model;
	char function[DMRING_NAME_SIZE];
	const struct entry *e = NULL;

	names.wanted.count = 0;
	names.overflow = false;
	g_tree_foreach(instances, forget_user_at_start, NULL);
	g_tree_foreach(instances, want_instance, NULL);
	while ((e = model_next(m, KEY_FUNCTION, e))) {
		model_split_key(e->key, function);
		want(function, model_target(m, function));
	}
}

/* Returns 0 or a negative errno. */
static int send_wanted(void)
{
	struct nlmsghdr *request;
	struct nl *nl = nl_open();
	int err;

	if (!nl)
		return -ENOTCONN;
	request = reservations_request(agent_ctx.ring, DMRING_RESERVED_BY_FUNCTIONS, NULL,
				       &names.wanted);
	err = nl_try(nl, request, NULL, NULL);
	free(request);
	nl_close(nl);
	return err;
}

static void remember_wanted(void)
{
	int err = reserved_file_store(agent_ctx.dir, agent_ctx.ring, &names.wanted);

	if (err)
		log_ring(agent_ctx.ring, "cannot save the reserved names in %s: %s", agent_ctx.dir,
			 g_strerror(-err));
	if (names.overflow)
		log_ring(agent_ctx.ring, "cannot reserve more than %d names of functions",
			 DMRING_RESERVATIONS_MAX);
	reservations_free(&names.sent);
	reservations_copy(&names.sent, &names.wanted);
}

void reserve_names(GTree *instances)
{
	bool changed;
	int err;

	/* Until the table is loaded, the reservations of the previous agent stay. */
	if (!model_entry(&agent_ctx.model, KEY_FORMAT))
		return;
	names.uids = names.uids ?: g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
	collect(instances);
	changed = !names.repeat_at || !reservations_equal(&names.wanted, &names.sent);
	if (!changed && agent_boottime() < names.repeat_at)
		return;
	err = send_wanted();
	if (err && err != names.logged_err)
		log_ring(agent_ctx.ring, "cannot reserve the names of functions: %s; retrying",
			 g_strerror(-err));
	names.logged_err = err;
	if (err)
		return;
	if (changed)
		remember_wanted();
	names.repeat_at = agent_boottime() + REPEAT_S;
}
