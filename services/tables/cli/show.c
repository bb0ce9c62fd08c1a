// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl table show */
#include <errno.h>
#include <stdio.h>

#include "common/cli/deadline.h"
#include "common/netlink/format.h"
#include "common/util/stdout.h"
#include "verbs.h"

static void print_keeper(struct json_object *k)
{
	printf("keeper node %llu state %s", field_number(k, "node"), field_text(k, "state"));
	if (field(k, "lag", json_type_int))
		printf(" lag %llu", field_number(k, "lag"));
	if (*field_text(k, "error"))
		printf(" error \"%s\"", field_text(k, "error"));
	putchar('\n');
}

static void print_text(struct json_object *state)
{
	struct json_object *keeper, *copy;
	size_t i;

	printf("table %s ", field_text(state, "table"));
	if (field_number(state, "version"))
		printf("version %llu entries %llu replicas %llu keepers %llu\n",
		       field_number(state, "version"), field_number(state, "entries"),
		       field_number(state, "replicas"), field_number(state, "keepers"));
	else
		puts("unavailable");
	for (i = 0; (keeper = field_item(state, "keeper_states", i)); i++)
		print_keeper(keeper);
	for (i = 0; (copy = field_item(state, "copies", i)); i++)
		printf("copy node %llu member %llu reason \"%s\"\n", field_number(copy, "node"),
		       field_number(copy, "member"), field_text(copy, "reason"));
	if (field_number(state, "version") && !field_flag(state, "writable"))
		printf("writes fail: %s\n", field_text(state, "error"));
}

static const char *explain_copy(const struct table_census *census, const struct table_copy *copy)
{
	if (!table_census_is_kept_on(census, copy->node))
		return "its host has no keeper";
	switch (copy->error) {
	case 0:
		return "it has not tried the keeper yet";
	case EPERM:
		return "the keeper runs neither as root nor as its user, or in a container";
	case ECONNREFUSED:
		return "the keeper is in another network namespace";
	case EPROTONOSUPPORT:
		return "the keeper has another version of the library";
	case ECONNRESET:
	case ETIMEDOUT:
		return "the keeper has refused it, or has not answered";
	default:
		return dmring_strerror(copy->error);
	}
}

/* Lists the handles that do not share a keeper's memory, unless the table has no keeper at all. */
static void add_copies(struct json_object *state, const struct table_census *census)
{
	struct json_object *list = json_object_new_array(), *item;
	const struct table_copy *copy;

	json_object_object_add(state, "copies", list);
	for (copy = census->copy; census->keepers && copy < census->copy + census->copies; copy++) {
		item = json_object_new_object();
		json_object_array_add(list, item);
		field_set_number(item, "node", copy->node);
		field_set_number(item, "member", copy->member);
		field_set_text(item, "reason", explain_copy(census, copy));
	}
}

static bool keep_quiet(const char *line)
{
	(void)line;
	return false;
}

/* If the ring is missing, the census is empty, and opening the table reports that. */
static void take_census(const char *name, struct table_census *census)
{
	log_set_hook(keep_quiet);
	table_census_take(name, census);
	log_set_hook(NULL);
}

static int examine(struct table_cmd *c, struct json_object *state)
{
	int ret = table_open(c, 0);

	if (ret)
		return ret;
	ret = table_state_read(c->table, table_timeout_ms(c), state);
	return ret ? table_failed(c, ret) : STATUS_OK;
}

/*
 * A table that waits for a keeper may do so for ever, so shorten the timeout and show the reason.
 */
int table_show(struct table_cmd *c)
{
	struct table_census census;
	struct json_object *state;
	int status;

	table_begin_wait(c);
	take_census(c->name, &census);
	if (deadline_host_timed_out())
		return TABLE_UNAVAILABLE;

	if (table_census_awaits_keepers(&census) && !c->patient)
		c->timeout = TABLE_EXPLAIN_MS * 1000000LL;

	state = json_object_new_object();
	field_set_text(state, "table", c->name);
	status = examine(c, state);
	if (status)
		table_state_set_unavailable(state, &census);
	add_copies(state, &census);
	if (!status || census.keepers)
		(cli_flags.json ? out_json : print_text)(state);
	json_object_put(state);
	return status ?: output_commit();
}
