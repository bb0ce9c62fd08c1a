// SPDX-License-Identifier: GPL-2.0-or-later
/* One attempt to create or reconfigure a ring: its files, keys, kernel ring and coordinator */
#include <errno.h>
#include <string.h>

#include "common/util/log.h"
#include "core/coordinator.h"
#include "registry.h"
#include "state/state.h"

/* Check before changing anything. A managed ring that was just deleted is about to be restarted. */
static bool can_manage(struct registry *reg, const struct registry_entry *e, struct conf_ring *own,
		       char *errbuf)
{
	struct kernel_ring has;

	if (kernel_ring_get(&reg->daemon->kernel, own->name, &has))
		return !e->managed;
	if (secure_check(&has, own, errbuf))
		return false;
	/* A host that enters or leaves the "join" list keeps its listening address. */
	if (own->open && !own->self.text)
		own->self.at = has.at;
	return true;
}

/* Let the kernel's ring use the listener and the device of @base. */
static void place_on_base(const struct managed_ring *base, struct conf_ring *own)
{
	own->found = true;
	secure_place(base->secure, own);
}

/* The state file belongs to the old node ID, so it is deleted. */
void setup_forget_id(struct registry *reg, const char *name)
{
	int err = provision_delete(&reg->provision, name);

	if (!err || err == -ENOENT)
		state_forget(&reg->daemon->dir, name);
}

static int get_state(struct registry *reg, struct registry_entry *e, const struct conf_ring *conf,
		     struct persistent_state *ps, char *errbuf)
{
	if (!e->managed && e->files->state_err)
		return errmsg_set(errbuf, e->files->state_err, "%s", e->files->state_why);

	*ps = e->managed ? e->managed->c->votes.disk : e->files->state;
	return ring_check_state(reg->daemon, conf, ps, errbuf);
}

/* Complete @own with this host's node ID, which is the same on a follower and on its base. */
static bool prepare(struct registry *reg, struct registry_entry *e, struct conf_ring *own,
		    const struct managed_ring *base, struct persistent_state *ps, char *errbuf)
{
	int err = get_state(reg, e, own, ps, errbuf);

	/* An outdated name may still have the address that this host has taken over. */
	e->transient = err == -ESTALE && own->own_peer && own->own_peer->all.count;
	if (err)
		return false;
	own->self.node = ps->node;
	own->seen_hosts = base ? base->c->votes.disk.view.count : ps->view.count;
	if (base)
		place_on_base(base, own);
	if (!can_manage(reg, e, own, errbuf))
		return false;
	if (!base || ps->node == base->transport.node)
		return true;
	log_ring(e->name, "this host has a new node ID on ring \"%s\"; restarting with that ID",
		 base->name);
	setup_forget_id(reg, e->name);
	e->transient = true;
	return false;
}

/* Returns the ring's keys and tunnel, or NULL. A running ring keeps its own. */
static struct secure *apply_keys(struct registry *reg, struct registry_entry *e,
				 const struct conf_ring *own, char *errbuf)
{
	const struct config_key *key = config_keys_find(reg->keys, own->key);
	const struct key_file *keys = key ? &key->file : NULL;

	if (own->key && key->err) {
		strcpy(errbuf, key->why);
		return NULL;
	}

	if (!e->managed)
		return secure_open(own, keys, errbuf);
	return secure_reload(e->managed->secure, own, keys, errbuf) ? NULL : e->managed->secure;
}

/* Create the tunnel and the kernel's ring, then start or reconfigure its coordinator. */
static bool manage(struct registry *reg, struct registry_entry *e, const struct conf_ring *conf,
		   struct managed_ring *base, char *errbuf)
{
	struct conf_ring own = *conf;
	struct persistent_state ps;
	struct secure *secure;

	if (!prepare(reg, e, &own, base, &ps, errbuf))
		return false;
	secure = apply_keys(reg, e, &own, errbuf);
	if (!secure)
		return false;
	secure_place(secure, &own);
	if (provision_ring(&reg->provision, &own, e->managed ? NULL : &e->files->names,
			   e->record.value)) {
		if (!e->managed)
			secure_close(secure);
		return false;
	}
	if (e->managed)
		return !ring_reconfigure(e->managed, conf, errbuf);
	e->managed = ring_start(reg->daemon, conf, &ps, &e->files->hosts, secure, base, errbuf);
	if (!e->managed)
		return false;

	e->managed->c->cfg.note = e->record.value;
	losses_start(e->managed, &e->files->markers);
	return true;
}

/* A marker that could not be written is written again when the ring starts. */
static int end_writes(struct state_dir *dir, const char *ring, char *errbuf)
{
	char ignored[ERRMSG_SIZE];

	for (enum marker marker = 0; marker < MARKERS; marker++)
		if (state_end_mark(dir, ring, marker, ignored) == -EINPROGRESS)
			return -EINPROGRESS;
	return state_end_store(dir, ring, errbuf);
}

/* A running ring needs no file, except to retry a key file that was unusable. */
static int begin_reading(struct registry *reg, struct registry_entry *e,
			 const struct conf_ring *conf, char *errbuf)
{
	const struct config_key *key = config_keys_find(reg->keys, conf->key);
	bool lacks_key = key && key->err;
	int err;

	if (e->managed && !(lacks_key && e->backoff))
		return 0;

	err = e->managed ? 0 : end_writes(&reg->daemon->dir, e->name, errbuf);
	if (err)
		return err;

	return ring_files_begin(&e->files, &reg->daemon->dir, conf, !e->managed, lacks_key, errbuf);
}

/* Returns 0 when the attempt has its files, -EINPROGRESS until then, or another negative errno. */
static int get_files(struct registry *reg, struct registry_entry *e, const struct conf_ring *conf,
		     char *errbuf)
{
	if (!e->files)
		return begin_reading(reg, e, conf, errbuf);
	if (!ring_files_are_read(e->files))
		return -EINPROGRESS;

	if (e->files->key)
		config_keys_retry(reg->keys, e->files->key);
	if (e->files->state_err != -ENOENT)
		return 0;

	ring_files_drop(&e->files);
	state_mark(&reg->daemon->dir, e->name, MARKER_CONFIRMED, true);
	return ring_create_state(reg->daemon, conf, errbuf);
}

bool setup_ring(struct registry *reg, struct registry_entry *e, const struct conf_ring *conf,
		struct managed_ring *base)
{
	char errbuf[ERRMSG_SIZE] = "";
	int err = conf_is_network(conf) ? get_files(reg, e, conf, errbuf) : 0;
	bool created;

	e->awaits_disk = err == -EINPROGRESS;
	if (e->awaits_disk)
		return false;

	e->error[0] = '\0';
	if (!conf_is_network(conf))
		return !provision_ring(&reg->provision, conf, NULL, e->record.value);

	created = !err && manage(reg, e, conf, base, errbuf);
	ring_files_drop(&e->files);
	if (created)
		return true;

	if (errbuf[0])
		log_ring(conf->name, "%s", errbuf);
	strcpy(e->error, errbuf);
	return false;
}
