// SPDX-License-Identifier: GPL-2.0-or-later
/* Field descriptors of the functions' table: parsing, defaults, JSON and help derive from them */
#include "schema.h"

#define OPTION(kind, placeholder)	.syntax = SYNTAX_##kind, .value_name = (placeholder)

/*
 * Functions and revisions are hashed as JSON text, with the fields in the order below. A different
 * hash starts a rolling update. So never reorder these fields or change a default, and give a new
 * field neither .initial nor .always.
 */
const struct record_field schema_function[] = {
	RECORD_FIELD(function_spec, count, OPTION(NUMBER, "N"), .initial = 1,
		     .help = "the number of instances; 1 (default) never runs twice"),
	RECORD_FIELD(function_spec, hosts, OPTION(TEXT, "LIST"),
		     .help = "the node IDs or host names that may run it, with commas"),
	RECORD_FIELD(function_spec, alert, OPTION(PATH, "PATH"),
		     .help = "a program to run when an alert is raised or cleared"),
	RECORD_FIELD(function_spec, revision),
	RECORD_FIELD(function_spec, stable),
	RECORD_FIELD(function_spec, file),
	RECORD_FIELD(function_spec, halted),
	RECORD_FIELD(function_spec, stopped),
	RECORD_FIELD(function_spec, unprivileged),
	{ }
};

const struct record_field schema_revision[] = {
	RECORD_FIELD(revision, command, OPTION(COMMAND, ""),
		     .help = "the program, which must stay in the foreground"),
	RECORD_FIELD(revision, address, OPTION(ADDRESS, "IP/BITS"),
		     .help = "a floating IP address that follows the instance"),
	RECORD_FIELD(revision, at, OPTION(TEXT, "URL"),
		     .help = "where the program listens; {port} is a free port"),
	RECORD_FIELD(revision, health, OPTION(PATH, "PATH"),
		     .help = "the HTTP path of the health check"),
	RECORD_NAMED("health-host", revision, health_host, OPTION(TEXT, "HOST"),
		     .help = "the Host header of the health check"),
	RECORD_NAMED("health-timeout", revision, health_timeout, OPTION(SECONDS, "SEC"),
		     .help = "the time limit of a health check"),
	RECORD_FIELD(revision, sticky, OPTION(FLAG, ""),
		     .help = "keep each client on the same instance"),
	RECORD_NAMED("any-origin", revision, any_origin, OPTION(FLAG, ""),
		     .help = "accept requests from web pages of any origin"),
	RECORD_FIELD(revision, table, OPTION(TEXT, "RINGS"),
		     .help = "the tables that the program may use over HTTP"),
	RECORD_FIELD(revision, user, OPTION(TEXT, "USER"),
		     .help = "the program's user; required if ringd runs as root"),
	RECORD_FIELD(revision, dir, OPTION(PATH, "PATH"),
		     .help = "the working directory (default /)"),
	RECORD_FIELD(revision, version, OPTION(TEXT, "TEXT"),
		     .help = "any text; a change starts a rolling update"),
	RECORD_FIELD(revision, memory, OPTION(BYTES, "BYTES"),
		     .help = "the memory limit of each instance"),
	RECORD_FIELD(revision, cpu, OPTION(NUMBER, "PERCENT"),
		     .help = "the CPU limit of each instance; 100 is one CPU"),
	RECORD_FIELD(revision, tasks, OPTION(NUMBER, "N"),
		     .help = "the limit on processes and threads of each instance"),
	RECORD_FIELD(revision, files, OPTION(NUMBER, "N"),
		     .help = "the limit on open files of each process"),
	RECORD_FIELD(revision, start, OPTION(SECONDS, "SEC"), .initial = 120000,
		     .help = "kill an instance that is not ready after this time"),
	RECORD_FIELD(revision, recover, OPTION(SECONDS, "SEC"),
		     .help = "kill an instance that stops responding for this long"),
	RECORD_FIELD(revision, steady, OPTION(SECONDS, "SEC"), .initial = 3000,
		     .help = "an instance is steady when it was ready for this long"),
	RECORD_FIELD(revision, grace, OPTION(SECONDS, "SEC"), .initial = 10000,
		     .help = "the time for a stopping instance to finish its work"),
	RECORD_FIELD(revision, env, OPTION(ENV, "NAME=VALUE"), .always = true,
		     .help = "set an environment variable"),
	RECORD_FIELD(revision, generation),
	{ }
};

const struct record_field schema_previous[] = {
	RECORD_FIELD(previous, definition),
	RECORD_FIELD(previous, successor),
	{ }
};

const struct record_field schema_format[] = {
	RECORD_FIELD(table_format, version),
	{ }
};

const struct record_field schema_placement[] = {
	RECORD_FIELD(placement, node),
	RECORD_FIELD(placement, revision, .always = true),
	RECORD_FIELD(placement, failed),
	RECORD_FIELD(placement, failure),
	{ }
};

const struct record_field schema_host[] = {
	RECORD_FIELD(host_info, name, .always = true),
	RECORD_FIELD(host_info, files),
	RECORD_FIELD(host_info, fence),
	RECORD_FIELD(host_info, files_error),
	RECORD_FIELD(host_info, format),
	RECORD_FIELD(host_info, addresses),
	RECORD_FIELD(host_info, unprivileged),
	{ }
};

const struct record_field schema_status[] = {
	RECORD_FIELD(instance_status, state),
	RECORD_FIELD(instance_status, revision, .always = true),
	RECORD_FIELD(instance_status, since, .always = true),
	RECORD_FIELD(instance_status, restarts, .always = true),
	RECORD_FIELD(instance_status, steady, .always = true),
	RECORD_FIELD(instance_status, detail),
	RECORD_FIELD(instance_status, failures),
	RECORD_FIELD(instance_status, failure),
	RECORD_FIELD(instance_status, flaps),
	RECORD_FIELD(instance_status, regressed),
	{ }
};

const struct record_field schema_lock[] = {
	RECORD_FIELD(lock_info, node),
	RECORD_FIELD(lock_info, session),
	RECORD_FIELD(lock_info, lease),
	RECORD_FIELD(lock_info, token),
	{ }
};

const struct record_field schema_turn[] = {
	RECORD_FIELD(turn, node),
	RECORD_FIELD(turn, instance),
	{ }
};

const struct record_field schema_alert[] = {
	RECORD_FIELD(alert, text),
	RECORD_FIELD(alert, command, .always = true),
	{ }
};

const struct record_field schema_rebalance[] = {
	RECORD_FIELD(rebalance, started),
	{ }
};

const struct record_field schema_implicit_root[] = {
	RECORD_FIELD(implicit_root, functions),
	{ }
};

const struct record_field *schema_of_key(const char *key)
{
	static const struct {
		const char *prefix;
		const struct record_field *fields;
	} kinds[] = {
		{ KEY_FORMAT, schema_format },
		{ KEY_FUNCTION, schema_function },
		{ KEY_REVISION, schema_revision },
		{ KEY_PREVIOUS, schema_previous },
		{ KEY_INSTANCE, schema_placement },
		{ KEY_HOST, schema_host },
		{ KEY_STATE, schema_status },
		{ KEY_LOCK, schema_lock },
		{ KEY_TURN, schema_turn },
		{ KEY_ALERT, schema_alert },
		{ KEY_REBALANCE, schema_rebalance },
		{ KEY_IMPLICIT_ROOT, schema_implicit_root },
	};
	size_t i;

	for (i = 0; i < G_N_ELEMENTS(kinds); i++)
		if (g_str_has_prefix(key, kinds[i].prefix))
			return kinds[i].fields;
	return NULL;
}

struct json_object *revision_without_generation(const struct revision *r)
{
	struct revision plain = *r;

	plain.generation = 0;
	return record_encode(schema_revision, &plain);
}

bool revision_is_same(const struct revision *a, const struct revision *b)
{
	struct json_object *left, *right;
	bool same;

	if (!a || !b)
		return false;

	left = revision_without_generation(a);
	right = revision_without_generation(b);
	same = json_object_equal(left, right);
	json_object_put(left);
	json_object_put(right);
	return same;
}
