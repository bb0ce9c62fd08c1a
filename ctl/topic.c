// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl topic: listing the subscriptions on this host
 *
 * A ring can have millions of topics. A struct out would take over 1 KiB for each of them, so this
 * file keeps its own rows.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <json-c/json.h>
#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/cli/args.h"
#include "common/netlink/attr.h"
#include "common/netlink/genl.h"
#include "common/netlink/topic.h"
#include "common/util/stdout.h"
#include "survey/survey.h"

#define FIRST_ROWS	64

/* @ring and @topic are printable JSON strings. */
struct row {
	struct json_object *ring;
	struct json_object *topic;
	__u32 members;
	bool prefix;
};

struct rows {
	struct row *row;
	size_t count, size;
	bool no_memory;
};

static void clear_rows(void *arg)
{
	struct rows *all = arg;
	size_t i;

	for (i = 0; i < all->count; i++) {
		json_object_put(all->row[i].ring);
		json_object_put(all->row[i].topic);
	}
	free(all->row);
	*all = (struct rows){ 0 };
}

static struct row *new_row(struct rows *all)
{
	size_t size = all->count < all->size ? all->size : 2 * all->size + FIRST_ROWS;
	struct row *rows = all->row;

	if (size > all->size)
		rows = reallocarray(rows, size, sizeof(*rows));
	if (!rows)
		return NULL;
	all->row = rows;
	all->size = size;
	return &rows[all->count++];
}

static void add_row(const struct nlattr *nest, void *arg)
{
	const struct nlattr *ring = attr_find(nest, DMRING_A_TOPIC_RING);
	const struct nlattr *name = attr_find(nest, DMRING_A_TOPIC_NAME);
	struct rows *all = arg;
	char text[TOPIC_TEXT_SIZE];
	struct row *row;

	if (!ring || !name)
		return;
	topic_escape(text, mnl_attr_get_payload(name), mnl_attr_get_payload_len(name));
	row = new_row(all);
	if (row)
		*row = (struct row){
			.ring = out_str(NULL, ring),
			.topic = json_object_new_string(text),
			.members = attr_find_u32(nest, DMRING_A_TOPIC_MEMBERS),
			.prefix = attr_find(nest, DMRING_A_TOPIC_PREFIX),
		};
	all->no_memory |= !row || !row->ring || !row->topic;
}

static int compare_rows(const void *left, const void *right)
{
	const struct row *a = left, *b = right;

	return strcmp(json_object_get_string(a->ring), json_object_get_string(b->ring)) ?:
	       strcmp(json_object_get_string(a->topic), json_object_get_string(b->topic)) ?:
	       a->prefix - b->prefix;
}

/* The topic is last, because it may contain spaces. */
static void print_text(const struct rows *all)
{
	int width = strlen("ring");
	size_t i;

	for (i = 0; i < all->count; i++)
		if (json_object_get_string_len(all->row[i].ring) > width)
			width = json_object_get_string_len(all->row[i].ring);
	printf("%-*s  members  prefix  topic\n", width, "ring");
	for (i = 0; i < all->count; i++)
		printf("%-*s  %-7u  %-6s  %s\n", width, json_object_get_string(all->row[i].ring),
		       all->row[i].members, all->row[i].prefix ? "true" : "false",
		       json_object_get_string(all->row[i].topic));
}

static const char *quoted(struct json_object *string)
{
	return json_object_to_json_string_ext(string, JSON_C_TO_STRING_NOSLASHESCAPE);
}

static void print_json(const struct rows *all)
{
	const char *line = cli_flags.pretty ? "\n  " : "", *gap = cli_flags.pretty ? " " : "";
	size_t i;

	putchar('[');
	for (i = 0; i < all->count; i++)
		printf("%s%s{\"ring\":%s,%s\"members\":%u,%s\"prefix\":%s,%s\"topic\":%s}",
		       i ? "," : "", line, quoted(all->row[i].ring), gap, all->row[i].members, gap,
		       all->row[i].prefix ? "true" : "false", gap, quoted(all->row[i].topic));
	puts(cli_flags.pretty ? "\n]" : "]");
}

static int print_rows(struct rows *all)
{
	if (all->no_memory)
		return log_err("cannot list the topics: out of memory");
	if (all->count)
		qsort(all->row, all->count, sizeof(*all->row), compare_rows);
	if (cli_flags.json)
		print_json(all);
	else
		print_text(all);
	return output_commit();
}

/* What applies to at least one of the rings */
struct checks {
	bool is_hidden;
	bool has_other_hosts;
};

/* The kernel shows topics to the same users as statistics, and omits them silently for others. */
static void check_ring(const struct nlattr *ring, void *arg)
{
	const char *name = attr_find_str(ring, DMRING_A_RING_NAME);
	struct checks *found = arg;

	found->has_other_hosts |= attr_find_u32(ring, DMRING_A_RING_HOSTS) > 1;
	if (!name || attr_find(ring, DMRING_A_RING_STATS))
		return;
	log_info("cannot show the topics of ring \"%s\": this needs its owner or CAP_NET_ADMIN",
		 name);
	found->is_hidden = true;
}

static int topic_show(struct args *w)
{
	char buf[NL_REQUEST_SIZE];
	struct rows all = { 0 };
	struct checks found = { 0 };
	const char *name;
	int status;

	if (survey_show_is_wanted(w))
		return survey_show(w, SURVEY_SUBSCRIPTIONS, NULL);
	if (args_last(w, &name))
		return STATUS_USAGE;
	request_get(buf, DMRING_CMD_RING_GET, 0, DMRING_A_RING, name);
	if (nl_do((void *)buf, check_ring, &found) || (name && found.is_hidden))
		return STATUS_FAILED;

	request_get(buf, DMRING_CMD_TOPIC_GET, NLM_F_DUMP, DMRING_A_TOPIC, name);
	status = nl_dump((void *)buf, add_row, clear_rows, &all) ?: print_rows(&all);
	clear_rows(&all);

	if (!status && found.has_other_hosts && isatty(STDERR_FILENO))
		log_info("this shows only this host; for all, run \"ringctl topic show %s all-hosts\"",
			 name ?: "NAME");
	return status;
}

const struct verb topic_verbs[] = {
	VERB("show", "[NAME]", topic_show, .options = survey_show_options,
	     .help = "Show the topics to which members on this host subscribe.",
	     .example = "ringctl topic show fleet"),
	{ }
};
