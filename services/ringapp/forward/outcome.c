// SPDX-License-Identifier: GPL-2.0-or-later
/* Classification of failed calls */
#include "status/status.h"
#include "forward.h"

static enum outcome of_ring(const struct dmring_msg *msg)
{
	if (msg->error == -ETIMEDOUT)
		return OUTCOME_TIMEOUT;
	if (msg->flags & DMRING_REPLY_UNKNOWN)
		return OUTCOME_DIED;
	return msg->error == -ESRCH ? OUTCOME_ABSENT : OUTCOME_UNSENT;
}

/*
 * A gateway calls "SERVICE/" first, and the bare name if nobody offers that. This error means that
 * an HTTP application has appeared between the two calls.
 */
static bool speaks_http(const struct dmring_msg *msg)
{
	return msg->error == -EPROTOTYPE && msg->len == strlen(SPEAKS_HTTP) &&
	       !memcmp(msg->data, SPEAKS_HTTP, msg->len);
}

static bool keeps_failing(const struct dmring_msg *msg)
{
	return msg->error == -ETIMEDOUT && msg->len >= strlen(KEEPS_FAILING) &&
	       !memcmp(msg->data, KEEPS_FAILING, strlen(KEEPS_FAILING));
}

enum outcome outcome_of(const struct dmring_msg *msg, bool http)
{
	if (msg->flags & DMRING_REPLY_RING)
		return of_ring(msg);
	if (http ? msg->error == -ECONNREFUSED : speaks_http(msg))
		return OUTCOME_ABSENT;
	if (http && (msg->error == -ECONNRESET || keeps_failing(msg)))
		return OUTCOME_DIED;
	return msg->error == -ETIMEDOUT ? OUTCOME_TIMEOUT : OUTCOME_REJECTED;
}

static char *message_of_server(const struct dmring_msg *msg)
{
	struct dmring_failure failure;

	dmring_failure_parse(&failure, msg->error, msg->data, msg->len);
	return g_strconcat(failure.code, failure.code[0] ? ": " : "", failure.text, NULL);
}

char *outcome_message(const struct dmring_msg *msg)
{
	g_autofree char *text = NULL;
	bool is_from_ring = msg->flags & DMRING_REPLY_RING;

	if (!msg->len)
		return g_strdup((is_from_ring ? dmring_end_str : dmring_strerror)(msg->error));

	text = is_from_ring ? g_strndup(msg->data, msg->len) : message_of_server(msg);
	return make_printable(g_utf8_make_valid(text, -1));
}

void outcome_respond(struct request *req, const char *service, enum outcome how, const char *reason)
{
	static const unsigned int status[] = {
		[OUTCOME_ABSENT] = HTTP_SERVICE_UNAVAILABLE,
		[OUTCOME_UNSENT] = HTTP_SERVICE_UNAVAILABLE,
		[OUTCOME_DIED] = HTTP_BAD_GATEWAY,
		[OUTCOME_TIMEOUT] = HTTP_GATEWAY_TIMEOUT,
		[OUTCOME_REJECTED] = HTTP_BAD_GATEWAY,
	};
	static const char *const summary[] = {
		[OUTCOME_ABSENT] = "the application is not available",
		[OUTCOME_UNSENT] = "the application is not available",
		[OUTCOME_DIED] = "the application failed during the request",
		[OUTCOME_TIMEOUT] = "the application did not respond in time",
		[OUTCOME_REJECTED] = "the application's response was not valid",
	};
	g_autofree char *list = NULL;
	char **names;

	if (req->on_site) {
		list = g_strdup_printf("service \"%s\": %s", service, reason);
		request_reject_vaguely(req, status[how], summary[how], list);
		return;
	}
	if (how != OUTCOME_ABSENT || req->ticket) {
		request_reject(req, status[how], "service \"%s\": %s", service, reason);
		return;
	}
	names = status_service_names();
	list = g_strjoinv(", ", names);
	request_reject(req, status[how], "service \"%s\": %s; services on the ring: %s", service,
		       reason, list[0] ? list : "none");
	g_strfreev(names);
}
