// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl logs": fetching and merging the log buffers of all agents */
#include <stdio.h>

#include "common/cli/verb.h"
#include "common/client/attach.h"
#include "common/ev/member.h"
#include "common/netlink/format.h"
#include "common/proto/json-parse.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"
#include "model/operations.h"
#include "cli.h"

#define REPLY_TIMEOUT_MS	10000
#define FOLLOW_INTERVAL_MS	250
#define PAGES_MAX		64	/* per host and pass: a host may log faster than we read */

/**
 * struct logs - state of the command
 * @cursors: the position in each agent's buffer, by service name
 * @lines: the lines fetched in this pass
 * @last: print only this many lines of a pass
 * @has_missed: a host has dropped lines before they were fetched
 */
struct logs {
	struct session *session;
	struct dmring *ring;
	struct json_object *cursors;
	GPtrArray *lines;
	__u32 last;
	bool has_missed;
};

/* Logs an error and returns NULL on failure. */
static struct json_object *fetch_page(const struct logs *l, __u32 node, const char *service)
{
	g_autofree char *request = NULL;
	static char reply[DMRING_DIRECT_MAX];
	struct json_object *page;
	const char *error;
	ssize_t len;

	request = g_strdup_printf("{\"function\":\"%s\",\"after\":%llu}", l->session->function,
				  field_number(l->cursors, service));
	len = dmring_call(l->ring, service, request, strlen(request), reply, sizeof(reply),
			  REPLY_TIMEOUT_MS);
	if (len < 0 && len != -EINTR)
		log_err("cannot get logs from host %u: %s", node, member_strerror(len));
	if (len < 0)
		return NULL;
	page = json_parse(reply, MIN((size_t)len, sizeof(reply)), JSON_ALLOW_BYTES, &error);
	if (error)
		log_err("cannot get logs from host %u: invalid JSON: %s", node, error);
	return page;
}

static void add_lines(struct logs *l, __u32 node, struct json_object *page)
{
	struct json_object *line;
	size_t i;

	if (field_number(page, "missed")) {
		log_err("skipped %llu lines of host %u: its buffer overflowed; see its journal",
			field_number(page, "missed"), node);
		l->has_missed = true;
	}

	for (i = 0; (line = field_item(page, "lines", i)); i++) {
		field_set_number(line, "host", node);
		g_ptr_array_add(l->lines, json_object_get(line));
	}
}

static int fetch_host(struct logs *l, __u32 node)
{
	g_autofree char *service = g_strdup_printf(LOG_RPC_SERVICE, node);
	struct json_object *page;
	bool more = true;
	int i;

	for (i = 0; more && i < PAGES_MAX; i++) {
		page = fetch_page(l, node, service);
		if (!page)
			return STATUS_FAILED;
		add_lines(l, node, page);
		field_set_number(l->cursors, service, field_number(page, "cursor"));
		more = field_flag(page, "more");
		json_object_put(page);
	}
	return STATUS_OK;
}

static int by_time(const void *left, const void *right)
{
	__u64 a = field_number(*(struct json_object **)left, "time");
	__u64 b = field_number(*(struct json_object **)right, "time");

	return (a > b) - (a < b);
}

static void print_line(const struct logs *l, struct json_object *line)
{
	time_t time = field_number(line, "time") / G_USEC_PER_SEC;
	char when[32];

	if (cli_flags.json) {
		out_json(line);
		return;
	}
	strftime(when, sizeof(when), "%FT%T", localtime(&time));
	printf("%s %s.%llu@%llu %s\n", when, l->session->function, field_number(line, "instance"),
	       field_number(line, "host"), field_text(line, "text"));
}

static int print_new_lines(struct logs *l)
{
	const struct entry *host = NULL;
	int status = STATUS_OK;
	unsigned int i;

	while ((host = model_next(&l->session->model, KEY_HOST, host)))
		status |= fetch_host(l, model_host_node(host));
	g_ptr_array_sort(l->lines, by_time);
	for (i = 0; i < l->lines->len; i++) {
		if (l->lines->len - i <= l->last)
			print_line(l, l->lines->pdata[i]);
		json_object_put(l->lines->pdata[i]);
	}
	g_ptr_array_set_size(l->lines, 0);
	return output_commit() ?: status;
}

/* A host that does not reply is logged but does not end the command: it may come back. */
static int follow_logs(struct logs *l, int status)
{
	int err = 0;

	stop_catch();
	stop_with_reader();
	l->last = UINT32_MAX;
	while (!output_closed() && !stop_poll(-1, 0, FOLLOW_INTERVAL_MS)) {
		err = model_update(&l->session->model);
		if (err && err != -ESTALE)
			return session_error(l->session, err);
		status = print_new_lines(l);
	}
	return l->has_missed ? STATUS_FAILED : status;
}

int logs_print(struct session *s, __u32 lines, bool follow)
{
	static struct logs l;
	int status = client_attach(&l.ring, s->control, DMRING_SEND_ONLY | DMRING_CALLS);

	if (status)
		return status;
	l.session = s;
	l.last = lines;
	l.cursors = json_object_new_object();
	l.lines = g_ptr_array_new();
	status = print_new_lines(&l);
	return follow ? follow_logs(&l, status) : status;
}
