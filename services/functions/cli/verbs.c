// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The commands of ringctl-run. Dispatch, help and completion come from the tables at the end.
 */
#include "common/cli/deadline.h"
#include "common/cli/verb.h"
#include "common/client/shutdown.h"
#include "common/proto/functions.h"
#include "common/util/signals.h"
#include "model/operations.h"
#include "cli.h"

#define SHUTDOWN_TIMEOUT_NS	60000000000LL
#define HEALTH_TIMEOUT_NS	5000000000LL	/* monitoring plugins usually get 10 s */

static struct session session;

static int parse_ring(struct args *w)
{
	const char *ring;

	if (args_ring(w, &ring))
		return STATUS_USAGE;
	session_init(&session, ring);
	return STATUS_OK;
}

static int parse_function(struct args *w)
{
	return parse_ring(w) ?: args_require(w, &session.function, "the function name is missing");
}

static int run_show(struct args *w)
{
	return parse_ring(w) ?: args_last(w, &session.function) ?: session_open(&session) ?:
	       show_instances(&session);
}

static int store_definition(const struct definition *d, struct batch *b)
{
	g_autofree char *error = users_check(b->model, d, users_has_root_agent(b->model)) ?:
				 addresses_check(b->model, d, NULL);

	if (error)
		return log_err("%s", error);

	/* A concurrent definition may name the same address. */
	if (*d->revision.address)
		batch_depend(b, KEY_FUNCTION);
	definition_store(d, b);
	return STATUS_OK;
}

/* @omitted: the result of definition_list_omitted() in the last attempt to commit */
struct update {
	struct definition *definition;
	char *omitted;
};

static int write_update(struct session *s, struct batch *b, void *arg)
{
	struct update *u = arg;

	g_free(u->omitted);
	u->omitted = definition_list_omitted(u->definition, b->model);
	return store_definition(u->definition, b);
}

static int commit_definition(struct definition *d)
{
	struct update u = { .definition = d };
	int status = session_commit(&session, write_update, &u);

	if (!status && u.omitted)
		log_info("the update resets the options that it omits: %s; to undo it, run \"ringctl run %s rollback %s\"",
			 u.omitted, session.ring, d->name);
	if (!status && d->function.count == 1 && model_count_agents(&session.model) == 2)
		log_info("warning: " TWO_HOSTS_WARNING);

	g_free(u.omitted);
	return status;
}

/* "NAME list [FUNCTION]". The definition of a function named "list" also has "-- COMMAND". */
static bool is_list(const struct args *w)
{
	return (w->argc == 2 || (w->argc == 3 && strcmp(w->argv[2], "--"))) &&
	       !strcmp(w->argv[1], "list");
}

static int run_define(struct args *w)
{
	struct definition *d;
	int status;

	/* "ringctl run NAME" alone means "show". */
	if (w->argc == 1)
		return run_show(w);

	if (is_list(w)) {
		w->argv[1] = w->argv[0];
		args_next(w);
		return run_show(w);
	}

	d = parse_ring(w) ? NULL : definition_parse(w);
	if (!d)
		return STATUS_USAGE;

	status = commit_definition(d);
	definition_free(d);
	return status;
}

static int run_hosts(struct args *w)
{
	return parse_ring(w) ?: args_end(w) ?: session_open(&session) ?: show_hosts(&session);
}

static const struct arg_spec wait_options[] = {
	ARG("timeout", args_set_seconds, 0,
	    .help = "wait at most this long"),
	{ }
};

static int run_wait(struct args *w)
{
	__s64 timeout = -1;

	if (parse_ring(w))
		return STATUS_USAGE;
	/* Each option takes one value, so an odd argument is the function name. */
	if (w->argc % 2)
		session.function = args_next(w);
	if (args_parse(w, wait_options, &timeout))
		return STATUS_USAGE;
	session.deadline = deadline_set(stop_deadline(timeout));
	return session_open(&session) ?: wait_until_steady(&session);
}

static int write_stop(struct session *s, struct batch *b, void *arg)
{
	definition_stop(s->function, b);
	return STATUS_OK;
}

static int run_stop(struct args *w)
{
	return parse_function(w) ?: args_end(w) ?: session_commit(&session, write_stop, NULL);
}

static int write_restart(struct session *s, struct batch *b, void *arg)
{
	definition_restart(s->function, dmring_txn_version(b->txn), b);
	return STATUS_OK;
}

static int run_restart(struct args *w)
{
	return parse_function(w) ?: args_end(w) ?: session_commit(&session, write_restart, NULL);
}

static int write_rollback(struct session *s, struct batch *b, void *arg)
{
	struct definition *d = definition_previous(b->model, s->function);
	int status;

	if (!d)
		return log_err("cannot roll back function \"%s\": %s", s->function,
			       "no previous definition is stored; define the function again");

	status = store_definition(d, b);
	definition_free(d);
	return status;
}

static int run_rollback(struct args *w)
{
	return parse_function(w) ?: args_end(w) ?: session_commit(&session, write_rollback, NULL);
}

static int write_del(struct session *s, struct batch *b, void *arg)
{
	if (*model_function(b->model, s->function)->file)
		return log_err("cannot delete function \"%s\": it is defined in functions.d; %s",
			       s->function, "remove it there, or use \"stop\"");
	batch_swap(b, NULL, KEY_FUNCTION "%s", s->function);
	return STATUS_OK;
}

static int run_del(struct args *w)
{
	return parse_function(w) ?: args_end(w) ?: session_commit(&session, write_del, NULL);
}

static int write_rebalance(struct session *s, struct batch *b, void *arg)
{
	batch_put(b, json_object_new_object(), KEY_REBALANCE);
	return STATUS_OK;
}

static int run_rebalance(struct args *w)
{
	return parse_ring(w) ?: args_end(w) ?: session_commit(&session, write_rebalance, NULL);
}

struct logs_args {
	__u32 lines;
	bool follow;
};

static const struct arg_spec logs_options[] = {
	ARG("lines", args_set_u32, offsetof(struct logs_args, lines),
	    .help = "print only the last N lines"),
	ARG("follow", args_set_true, offsetof(struct logs_args, follow),
	    .help = "keep printing new lines"),
	{ }
};

static int run_logs(struct args *w)
{
	struct logs_args args = { .lines = UINT32_MAX };

	return parse_function(w) ?: args_parse(w, logs_options, &args) ?: session_open(&session) ?:
	       logs_print(&session, args.lines, args.follow);
}

static int move_instances(const struct host_drain *d)
{
	session_init(&session, d->ring);
	session.deadline = d->deadline;
	return drain_instances(&session, d->node);
}

/* The whole drain runs in this process, so the host stays marked until it has left the ring. */
static int run_host_drain(struct args *w)
{
	return host_drain_run(w, move_instances);
}

static int run_shutdown(struct args *w)
{
	__s64 timeout = SHUTDOWN_TIMEOUT_NS;

	if (args_parse(w, shutdown_options, &timeout))
		return STATUS_USAGE;
	/* The stop of the host waits for this command. */
	log_queue_start();
	stop_catch();
	return shutdown_move_instances(deadline_set(stop_deadline(timeout)));
}

static int run_health(struct args *w)
{
	if (parse_ring(w) || args_end(w))
		return STATUS_USAGE;
	session.deadline = stop_deadline(HEALTH_TIMEOUT_NS);
	return session_open(&session) ?: show_health(&session);
}

const struct verb verbs_run[] = {
	VERB("show", "[FUNCTION]", run_show,
	     .help = "List the instances of the functions: the programs that the ring keeps\n"
		     "running.",
	     .example = "ringctl run fleet show"),
	VERB("hosts", "", run_hosts,
	     .help = "List the hosts that run functions.",
	     .example = "ringctl run fleet hosts"),
	VERB("wait", "[FUNCTION]", run_wait, .options = wait_options,
	     .help = "Wait until every instance is steady.",
	     .example = "ringctl run fleet wait worker timeout 2min"),
	VERB("stop", "FUNCTION", run_stop,
	     .help = "Stop the instances, and keep the definition.",
	     .example = "ringctl run fleet stop worker"),
	VERB("restart", "FUNCTION", run_restart,
	     .help = "Replace the instances one at a time, or start a stopped function.",
	     .example = "ringctl run fleet restart worker"),
	VERB("rollback", "FUNCTION", run_rollback,
	     .help = "Return to the previous definition, with a rolling update.",
	     .example = "ringctl run fleet rollback worker"),
	VERB("del", "FUNCTION", run_del,
	     .help = "Stop the instances, and delete the definition.",
	     .example = "ringctl run fleet del worker"),
	VERB("rebalance", "", run_rebalance,
	     .help = "Spread the instances evenly over the hosts.",
	     .example = "ringctl run fleet rebalance"),
	VERB(NULL, "FUNCTION", run_define, .get_options = definition_options,
	     .help = "Keep COMMAND running on the hosts of the ring NAME, which needs the option\n"
		     "\"functions\". A changed command starts a rolling update.",
	     .example = "ringctl run fleet worker count 3 user www-data -- /usr/local/bin/worker"),
	{ }
};

static const struct verb verbs_logs[] = {
	VERB(NULL, "NAME FUNCTION", run_logs, .options = logs_options,
	     .help = "Print the output of a function's instances on all hosts.",
	     .example = "ringctl logs fleet worker lines 20 follow"),
	{ }
};

static const struct verb verbs_host[] = {
	VERB("drain", "NAME", run_host_drain, .options = host_drain_options),
	{ }
};

static const struct verb verbs_shutdown[] = {
	VERB("functions", "", run_shutdown, .options = shutdown_options),
	{ }
};

static const struct verb verbs_health[] = {
	VERB(NULL, "NAME", run_health),
	{ }
};

static const struct object objects[] = {
	{ .name = "run", .verbs = verbs_run, .before_verb = "NAME" },
	{ .name = "logs", .verbs = verbs_logs },
	{ .name = "host", .verbs = verbs_host },
	{ .name = "shutdown", .verbs = verbs_shutdown },
	{ .name = "health", .verbs = verbs_health },
	{ }
};

int verbs_dispatch(struct args *w)
{
	int status = dispatch_command(objects, w);

	session_close(&session);
	return status;
}
