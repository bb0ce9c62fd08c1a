// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl key: the steps of a rotation */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#include "common/util/nanoseconds.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"
#include "key.h"

/* The previous step may have ended on another host only a moment ago. */
#define DEFAULT_TIMEOUT	(2 * NS_PER_S)
#define REFUSED		-1	/* beside enum exit_status: the hosts are not ready */

/**
 * struct rotation - one run of a step
 * @file: the key file that the user has named, or NULL
 * @force: see struct key_change
 * @timeout: how long to wait for the other hosts (ns)
 * @path: the key file, without symbolic links
 * @input: for "add": the new key
 * @state: the contents of @path, which the step edits
 * @changed: the step has replaced the file
 * @why: the reason for REFUSED
 */
struct rotation {
	const char *file;
	bool force;
	__s64 timeout;
	char path[PATH_MAX];
	struct key_file input;
	struct key_state state;
	bool changed;
	char why[ERRMSG_SIZE];
};

/**
 * struct step - a verb that changes the key file
 * @action: for messages, after "cannot"
 * @options: its options
 * @prepare: reads its input, or is NULL
 * @edit: changes the rotation's state, or leaves it if the step has been done
 * @next: what the user must do afterwards
 */
struct step {
	const char *action;
	const struct arg_spec *options;
	int (*prepare)(struct rotation *r);
	int (*edit)(struct rotation *r);
	const char *next;
};

#define FILE_OPTION \
	ARG("file", args_set_text, offsetof(struct rotation, file), .value = "FILE", \
	    .help = "the key file to change (default: the one that ringd uses)")

const struct arg_spec key_add_options[] = {
	FILE_OPTION,
	{ }
};

const struct arg_spec key_step_options[] = {
	FILE_OPTION,
	ARG("timeout", args_set_seconds, offsetof(struct rotation, timeout),
	    .help = "wait this long for the other hosts (default 2 s)"),
	ARG("force", args_set_true, offsetof(struct rotation, force),
	    .help = "go on although the keys of some hosts are unknown"),
	{ }
};

/*
 * The edits
 */

static int read_new_key(struct rotation *r)
{
	if (isatty(STDIN_FILENO))
		return log_err("the new key must be on stdin; %s",
			       "run \"ringctl key >new.key\" once, and \"ringctl key add <new.key\" on each host");
	if (key_file_read(&r->input, NULL, r->why))
		return log_err("cannot read the new key: %s", r->why);
	if (r->input.count > 1)
		return log_err("stdin has two keys; give only the new one");
	return STATUS_OK;
}

static bool has_key(const struct key_file *f, const __u8 *key)
{
	return !sodium_memcmp(f->key[0], key, KEY_SIZE) ||
	       !sodium_memcmp(f->key[f->count - 1], key, KEY_SIZE);
}

/* This also names the new key of a file that was edited by hand. */
static int edit_add(struct rotation *r)
{
	struct key_file *keys = &r->state.keys;
	const __u8 *key = r->input.key[0];
	__u32 id = key_file_id(key);

	if (keys->count == 1 && !has_key(keys, key))
		memcpy(keys->key[keys->count++], key, KEY_SIZE);

	if (!has_key(keys, key) || (r->state.new_id && r->state.new_id != id))
		return log_err("cannot add key " KEY_ID_FORMAT ": %s is in another rotation; %s",
			       id, r->path, "finish that one, or run \"ringctl key cancel\"");

	if (keys->count > 1)
		r->state.new_id = id;
	return STATUS_OK;
}

static bool uses_new_key(const struct key_state *s)
{
	return key_file_id(s->keys.key[0]) == s->new_id;
}

static void swap_keys(struct key_file *f)
{
	__u8 first[KEY_SIZE];

	memcpy(first, f->key[0], KEY_SIZE);
	memcpy(f->key[0], f->key[1], KEY_SIZE);
	memcpy(f->key[1], first, KEY_SIZE);
	sodium_memzero(first, sizeof(first));
}

static void drop_second_key(struct key_state *s)
{
	s->keys.count = 1;
	s->new_id = 0;
}

static int require_new_key(const struct rotation *r)
{
	if (r->state.new_id)
		return STATUS_OK;

	return log_err("key file %s %s; first run \"ringctl key add\" with the new key", r->path,
		       r->state.keys.count > 1 ? "does not say which of its keys is new" :
						 "has no new key");
}

static int edit_switch(struct rotation *r)
{
	if (require_new_key(r))
		return STATUS_FAILED;

	if (!uses_new_key(&r->state))
		swap_keys(&r->state.keys);
	return STATUS_OK;
}

static int edit_retire(struct rotation *r)
{
	if (r->state.keys.count == 1)
		return STATUS_OK;
	if (require_new_key(r))
		return STATUS_FAILED;
	if (!uses_new_key(&r->state))
		return log_err("cannot remove the old key: this host still sends with it; %s",
			       "first run \"ringctl key switch\" on all hosts");

	drop_second_key(&r->state);
	return STATUS_OK;
}

static int edit_cancel(struct rotation *r)
{
	if (r->state.keys.count == 1)
		return STATUS_OK;
	if (require_new_key(r))
		return STATUS_FAILED;

	if (uses_new_key(&r->state))
		swap_keys(&r->state.keys);
	drop_second_key(&r->state);
	return STATUS_OK;
}

/*
 * Running a step
 */

/* ringd accepts only the files of root and of its own user, so the owner must not change. */
static int find_file(struct rotation *r)
{
	struct stat st;

	if (!r->file && key_hosts_find_file(r->path))
		return STATUS_FAILED;
	if ((r->file && !realpath(r->file, r->path)) || stat(r->path, &st))
		return log_err("cannot open key file %s: %m", r->file ?: r->path);

	if (st.st_uid != geteuid())
		return log_err("key file %s belongs to user %u; run this command as that user",
			       r->path, st.st_uid);
	return STATUS_OK;
}

static int change_locked(const struct step *step, struct rotation *r, int lock)
{
	struct key_change c = { .path = r->path, .force = r->force };

	if (key_state_read(&r->state, r->path))
		return STATUS_FAILED;
	c.from = key_ids_of(&r->state.keys);
	c.new_id = r->state.new_id;

	if (step->edit(r))
		return STATUS_FAILED;
	c.to = key_ids_of(&r->state.keys);
	if (!key_hosts_allow(&c, r->why))
		return REFUSED;

	r->changed = memcmp(&c.from, &c.to, sizeof(c.to)) || c.new_id != r->state.new_id;
	return r->changed ? key_state_write(&r->state, r->path, lock) : STATUS_OK;
}

/* Hosts may share the file, so it is not locked while this host waits for them. */
static int change(const struct step *step, struct rotation *r)
{
	struct retry retry = retry_until(stop_deadline(r->timeout));
	int lock, status;

	do {
		lock = key_state_lock(r->path);
		if (lock < 0)
			return STATUS_FAILED;

		status = change_locked(step, r, lock);
		close(lock);
	} while (status == REFUSED && retry_pause(&retry, r->why));

	return status == REFUSED ? log_err("cannot %s: %s", step->action, r->why) : status;
}

static int report(const struct step *step, const struct rotation *r)
{
	struct key_ids ids = key_ids_of(&r->state.keys);

	printf("%s %s: this host sends with key " KEY_ID_FORMAT,
	       r->changed ? "Changed" : "Nothing to change in", r->path, ids.uses);
	if (ids.other == ids.uses)
		puts(", and accepts no other.");
	else
		printf(", and also accepts " KEY_ID_FORMAT ".\n", ids.other);

	puts(step->next);
	return output_commit();
}

static int perform(const struct step *step, struct rotation *r)
{
	if (step->prepare && step->prepare(r))
		return STATUS_FAILED;
	if (find_file(r))
		return STATUS_FAILED;
	if (change(step, r))
		return STATUS_FAILED;

	/* Also without a change: an earlier run may have ended before its reload. */
	if (key_hosts_reload(r->path))
		return STATUS_FAILED;
	return report(step, r);
}

static int run_step(struct args *w, const struct step *step)
{
	struct rotation r = { .timeout = DEFAULT_TIMEOUT };
	int status;

	if (args_parse(w, step->options, &r))
		return STATUS_USAGE;
	if (sodium_init() < 0)
		return log_err("cannot %s: libsodium failed to initialize", step->action);

	status = perform(step, &r);
	sodium_memzero(&r, sizeof(r));
	return status;
}

int key_add(struct args *w)
{
	static const struct step add = {
		"add the key", key_add_options, read_new_key, edit_add,
		"Add the same key on all other hosts. Then run \"ringctl key switch\" on each host.",
	};

	return run_step(w, &add);
}

int key_switch(struct args *w)
{
	static const struct step use = {
		"switch to the new key", key_step_options, NULL, edit_switch,
		"Switch all other hosts too. Then run \"ringctl key retire\" on each host.",
	};

	return run_step(w, &use);
}

int key_retire(struct args *w)
{
	static const struct step retire = {
		"remove the old key", key_step_options, NULL, edit_retire,
		"The old key is valid until all hosts have retired it; see \"ringctl key show\".",
	};

	return run_step(w, &retire);
}

int key_cancel(struct args *w)
{
	static const struct step cancel = {
		"remove the new key", key_step_options, NULL, edit_cancel,
		"Cancel on all other hosts that have the new key; see \"ringctl key show\".",
	};

	return run_step(w, &cancel);
}
