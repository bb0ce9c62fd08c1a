// SPDX-License-Identifier: GPL-2.0-or-later
/* Output of "ringctl run RING show" and "hosts", and the facts for "ringctl health" */
#include "common/cli/verb.h"
#include "common/netlink/format.h"
#include "common/proto/functions.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"
#include "model/operations.h"
#include "cli.h"

#define PROBE_MS	3000
#define COLUMN(word)	{ .name = (word) }

static const struct out_field instance_columns[] = {
	COLUMN("function"), COLUMN("instance"), COLUMN("host"), COLUMN("state"), COLUMN("since"),
	COLUMN("restarts"), COLUMN("revision"), COLUMN("detail"), { }
};

/* Only if a function has an address, because scripts may count the columns */
static const struct out_field instance_address_columns[] = {
	COLUMN("function"), COLUMN("instance"), COLUMN("host"), COLUMN("state"), COLUMN("since"),
	COLUMN("restarts"), COLUMN("revision"), COLUMN("address"), COLUMN("detail"), { }
};

static const struct out_field host_columns[] = {
	COLUMN("host"), COLUMN("name"), COLUMN("role"), COLUMN("instances"), COLUMN("fence_ms"), { }
};

static void format_times(struct json_object *rows)
{
	struct json_object *row;
	const struct tm *tm;
	char text[32];
	time_t since;
	size_t i;

	for (i = 0; (row = json_object_array_get_idx(rows, i)); i++) {
		since = field_number(row, "since");
		tm = since ? localtime(&since) : NULL;
		if (tm && strftime(text, sizeof(text), "%FT%T", tm))
			field_set_text(row, "since", text);
	}
}

static bool any_address(struct json_object *rows)
{
	struct json_object *row;
	size_t i;

	for (i = 0; (row = json_object_array_get_idx(rows, i)); i++)
		if (*field_text(row, "address"))
			return true;
	return false;
}

static void log_alerts(const struct session *s)
{
	struct json_object *rows = rows_of_alerts(&s->model, s->function), *row;
	size_t i;

	for (i = 0; (row = json_object_array_get_idx(rows, i)); i++)
		log_info("alert: %s: %s", field_text(row, "function"), field_text(row, "text"));
	json_object_put(rows);
}

int show_instances(const struct session *s)
{
	struct out out = { .fields = instance_columns, .columns = true };
	struct layout *l = layout_new(&s->model, NULL);
	int status;

	out.list = rows_of_instances(l, s->function);
	layout_free(l);
	if (any_address(out.list))
		out.fields = instance_address_columns;
	if (!cli_flags.json)
		format_times(out.list);
	status = out_end(&out);
	log_alerts(s);
	return status;
}

int show_hosts(const struct session *s)
{
	struct out out = { .fields = host_columns, .columns = true };
	struct layout *l = layout_new(&s->model, NULL);

	out.list = rows_of_hosts(l);
	layout_free(l);
	return out_end(&out);
}

/* An agent that hangs keeps its entries in the table until its watchdog ends it. */
static struct json_object *probe_agents(const struct session *s, struct json_object *rows)
{
	const struct dmring_opts opts = {
		.size = sizeof(opts), .flags = DMRING_CALLS | DMRING_SEND_ONLY,
	};
	struct json_object *row;
	struct dmring *r;
	char reply[256];
	size_t i;

	if (dmring_attach(&r, s->control, &opts)) {
		log_info("cannot check that the agents respond: %s", dmring_why());
		return rows;
	}
	for (i = 0; stop_ms_left(s->deadline) && (row = json_object_array_get_idx(rows, i)); i++) {
		g_autofree char *service = g_strdup_printf(LOG_RPC_SERVICE,
							   (__u32)field_number(row, "host"));

		if (dmring_call(r, service, "{}", 2, reply, sizeof(reply), PROBE_MS) == -ETIMEDOUT)
			field_set_flag(row, "hangs", true);
	}
	dmring_detach(r);
	return rows;
}

int show_health(const struct session *s)
{
	struct json_object *all = json_object_new_object();
	struct layout *l = layout_new(&s->model, NULL);

	json_object_object_add(all, "agents", probe_agents(s, rows_of_hosts(l)));
	json_object_object_add(all, "functions", rows_of_functions(l));
	json_object_object_add(all, "alerts", rows_of_alerts(&s->model, NULL));
	out_json(all);
	json_object_put(all);
	layout_free(l);
	return output_commit();
}
