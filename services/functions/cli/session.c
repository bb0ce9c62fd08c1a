// SPDX-License-Identifier: GPL-2.0-or-later
/* Access to the table of functions for one ringctl-run command */
#include "common/client/attach.h"
#include "common/ev/member.h"
#include "common/proto/functions.h"
#include "common/util/signals.h"
#include "cli.h"

#define COMMIT_ATTEMPTS	100
#define POLL_US		10000

void session_init(struct session *s, const char *ring)
{
	*s = (struct session){
		.ring = ring, .control = g_strconcat(ring, CONTROL_SUFFIX, NULL), .deadline = -1,
	};
}

int session_timeout_ms(const struct session *s)
{
	return retry_exchange_ms(s->deadline, SESSION_TIMEOUT_MS);
}

int session_error(const struct session *s, int err)
{
	if (err == -ENOENT)
		return log_err("functions are not enabled for ring \"%s\" on this host; %s",
			       s->ring,
			       "add \"functions\" to the ring in dmring.conf, and run ringd");
	if (err == -EACCES)
		return log_err("permission denied: %s of ring \"%s\"",
			       "only root and ringd's user can access the functions", s->ring);
	if (err == -ETIMEDOUT)
		return log_err("no agent of ring \"%s\" responded: %s; see \"%s %s\" and \"%s\"",
			       s->ring, member_strerror(err), "ringctl ring show", s->control,
			       "systemctl status ringd-functions");
	return log_err("cannot access the functions of ring \"%s\": %s", s->ring,
		       member_strerror(err));
}

/* Only an agent creates the table; see may_bootstrap(). */
static int wait_for_table(struct session *s)
{
	__s64 deadline = stop_deadline(session_timeout_ms(s) * 1000000LL), version = 0;

	do {
		version = dmring_table_wait(s->model.table, version, stop_ms_left(deadline));
		if (version < 0)
			return version;
	} while (model_update(&s->model) || !model_entry(&s->model, KEY_FORMAT));
	return 0;
}

static int check_function(const struct session *s)
{
	if (s->function && !model_function(&s->model, s->function))
		return log_err("ring \"%s\" has no function \"%s\"", s->ring, s->function);
	return STATUS_OK;
}

#define ATTACH_MS	5000	/* the longest attempt to reach dmring-host */

static int open_table(struct session *s)
{
	struct dmring_table_opts opts = {
		.size = sizeof(opts), .flags = DMRING_TABLE_NOWAIT | MODEL_TABLE_FLAGS,
	};
	struct retry retry = retry_until(s->deadline);
	int err;

	do {
		int left = stop_ms_left(s->deadline);

		err = dmring_table_open(&s->model.table, s->control, &opts, MIN(left, ATTACH_MS));
	} while ((client_ring_is_missing(err) || err == -ETIMEDOUT) &&
		 retry_pause(&retry, dmring_why()));
	return err;
}

/* The supervisor applies functions.d only when the agents of all hosts have started. */
static int wait_for_function(struct session *s)
{
	struct retry retry = retry_until(s->deadline);
	int err = 0;

	while (s->function && !model_function(&s->model, s->function) &&
	       (!err || err == -ESTALE) && retry_pause(&retry, "the function is not defined"))
		err = model_update(&s->model);
	return err;
}

int session_open(struct session *s)
{
	int err = open_table(s) ?: wait_for_table(s) ?: wait_for_function(s);

	if (err)
		return session_error(s, err);
	return model_check_format(&s->model) ? check_function(s) : STATUS_FAILED;
}

/*
 * Returns 0 if most hosts with an agent have stored @version, and -EINPROGRESS while they still
 * may. Otherwise it returns the error of a disk.
 */
static int check_disks(const struct model *m, __u64 version)
{
	struct dmring_table *t = m->table;
	struct dmring_table_keeper keepers[DMRING_HOSTS_MAX], *k;
	/* Read the version first. A later lag then cannot make a keeper look too recent. */
	__s64 now = dmring_table_wait(t, 0, 0);
	int count = dmring_table_keepers(t, keepers, DMRING_HOSTS_MAX);
	int hosts = 0, stored = 0, failed = 0, error = 0;

	for (k = keepers; now > 0 && k < keepers + MAX(count, 0); k++) {
		if (!(k->flags & DMRING_KEEPER_RUNNING))
			continue;
		hosts++;
		stored += k->flags & DMRING_KEEPER_STORED && version + k->lag <= (__u64)now;
		failed += !!k->error;
		error = error ?: k->error;
	}
	hosts = MAX(hosts, (int)model_count_agents(m));
	if (2 * stored > hosts)
		return 0;
	return failed && 2 * failed >= hosts ? error : -EINPROGRESS;
}

/* The table's commits do not wait for the disks, so that a failover works without them. */
static int await_disks(struct session *s, __u64 version)
{
	__s64 deadline = stop_deadline(session_timeout_ms(s) * 1000000LL);
	int err;

	while ((err = check_disks(&s->model, version)) == -EINPROGRESS && stop_ms_left(deadline))
		g_usleep(POLL_US);
	if (!err)
		return STATUS_OK;
	return log_err("the change is in effect, but a power failure can undo it: %s: %s; %s",
		       "too few hosts have stored it",
		       err == -EINPROGRESS ? "their keepers do not respond" : dmring_strerror(err),
		       "see \"ringctl health\"");
}

int session_commit(struct session *s, int (*write)(struct session *s, struct batch *b, void *arg),
		   void *arg)
{
	__s64 ret = -EAGAIN;
	struct batch b;
	int i;

	if (session_open(s))
		return STATUS_FAILED;
	for (i = 0; i < COMMIT_ATTEMPTS && ret == -EAGAIN; i++) {
		ret = batch_begin(&b, &s->model);
		if (ret)
			break;
		/* An existing revision is not written again, so it must not be pruned meanwhile. */
		batch_depend(&b, KEY_REVISION);
		if (check_function(s) || write(s, &b, arg)) {
			dmring_table_abort(b.txn);
			return STATUS_FAILED;
		}
		ret = dmring_table_commit(b.txn, session_timeout_ms(s));
	}
	return ret < 0 ? session_error(s, ret) : await_disks(s, ret);
}

void session_close(struct session *s)
{
	dmring_table_abort(s->model.snapshot);
	if (s->model.table)
		dmring_table_close(s->model.table);
}
