// SPDX-License-Identifier: GPL-2.0-or-later
/* The agent's RPC services */
#include "common/ev/member.h"
#include "common/proto/json-parse.h"
#include "common/proto/functions.h"
#include "agent.h"

#define REPLY_OVERHEAD	128	/* bytes of a status reply without rows */
#define CACHE_S		0.25
#define MEMBER_SPACE	(256 << 10)

static int on_logs_request(struct member *m, const struct dmring_msg *msg)
{
	struct json_object *request, *reply;
	const char *reply_text;

	if (msg->type != DMRING_REC_REQUEST)
		return 0;
	request = json_parse(msg->data, msg->len, JSON_ALLOW_BYTES, NULL);
	reply = logbuf_reply(request, member_call_max(m));
	reply_text = json_text(reply);
	member_reply(m, msg->ref, reply_text, strlen(reply_text));
	json_object_put(request);
	json_object_put(reply);
	return 0;
}

static int offer_logs(struct member *m)
{
	g_autofree char *name = g_strdup_printf(LOG_RPC_SERVICE, agent_ctx.holder.node);

	return dmring_offer_start(m->r, name, NULL);
}

/* Any member and any client of a gateway can read these. Other fields are for "ringctl run". */
static struct json_object *public_fields(struct json_object *row)
{
	static const char *const names[] = {
		"function", "instance", "state", "host", "since", "restarts", "revision", "detail",
		"text",
	};
	struct json_object *copy = json_object_new_object(), *value;
	size_t i;

	for (i = 0; i < G_N_ELEMENTS(names); i++)
		if (json_object_object_get_ex(row, names[i], &value))
			json_object_object_add(copy, names[i], json_object_get(value));
	return copy;
}

/*
 * Consumes @rows, and returns how many did not fit. Instances that are not running come first,
 * because they matter most.
 */
static size_t add_rows(struct json_object *reply, const char *name, struct json_object *rows,
		       ssize_t *space)
{
	struct json_object *added = json_object_new_array(), *row;
	size_t i, running;

	for (running = 0; running < 2; running++)
		for (i = 0; (row = json_object_array_get_idx(rows, i)); i++)
			if (*space > 0 &&
			    running == !strcmp(field_text(row, "state"), STATE_RUNNING))
				json_append_if_fits(added, public_fields(row), space);
	json_object_object_add(reply, name, added);
	json_object_put(rows);
	return i - json_object_array_length(added);
}

static char *format_status(ssize_t space)
{
	struct json_object *reply = json_object_new_object();
	struct layout *l = layout_new(&agent_ctx.model, NULL);
	size_t omitted = add_rows(reply, "alerts", rows_of_alerts(l->model, NULL), &space);
	char *text;

	omitted += add_rows(reply, "instances", rows_of_instances(l, NULL), &space);
	field_set_number(reply, "omitted", omitted);
	field_set_number(reply, "supervisor", model_supervisor(l->model));
	text = g_strdup(json_text(reply));
	json_object_put(reply);
	layout_free(l);
	return text;
}

/* The reply is cached: any member may send requests, and a flood must not delay lease renewal. */
static int on_status_request(struct member *m, const struct dmring_msg *msg)
{
	static double cached_at;
	static char *text;

	if (msg->type != DMRING_REC_REQUEST)
		return 0;
	if (!text || now() - cached_at > CACHE_S) {
		g_free(text);
		text = format_status((ssize_t)member_call_max(m) - REPLY_OVERHEAD);
		cached_at = now();
	}
	member_reply(m, msg->ref, text, strlen(text));
	return 0;
}

static int offer_status(struct member *m)
{
	return dmring_offer_start(m->r, SERVICE_OF_FUNCTIONS, NULL);
}

void serve_start(void)
{
	static const struct member_ops logs_ops = {
		.flags = MEMBER_CALLS, .space = MEMBER_SPACE,
		.attached = offer_logs, .message = on_logs_request,
	};
	static const struct member_ops status_ops = {
		.flags = MEMBER_CALLS | DMRING_UNWILLING, .space = MEMBER_SPACE,
		.attached = offer_status, .message = on_status_request,
	};
	static struct member logs = { .ops = &logs_ops }, status = { .ops = &status_ops };

	member_auto_attach(&logs, agent_ctx.control);
	member_auto_attach(&status, agent_ctx.ring);
}
