// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * GET /RING/?status
 *
 * A snapshot is judged by the last answers of the background queries. If nobody has looked
 * recently, there are none. The request then waits for them, so that a rare client gets a verdict.
 */
#include "forward/forward.h"
#include "httpd/httpd.h"
#include "status/status.h"
#include "dashboard.h"

#define LOOK_S		0.02
#define WAIT_MAX_S	3

static GQueue waiting;
static double give_up_at;

/* Frees @all, which is NULL if the ring does not exist. */
static void respond(struct request *req, struct json_object *all)
{
	int err;

	if (all) {
		request_json(req, HTTP_OK, all);
		return;
	}

	err = member_attach(&call_member, ringapp_opts.ring);
	request_fail(req, err ?: -ENOENT, err ? call_member.reason : "the ring was deleted");
}

static void on_look(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct request *req;

	if (survey_is_pending() && now() < give_up_at) {
		timer_set(w, LOOK_S);
		return;
	}

	while ((req = g_queue_pop_head(&waiting)))
		respond(req, status_snapshot(permission_hidden_fields(req)));
}

static void start(struct request *req)
{
	struct json_object *all = status_snapshot(permission_hidden_fields(req));
	static struct ev_timer look;

	if (!all || !survey_is_pending()) {
		respond(req, all);
		return;
	}

	json_object_put(all);
	if (g_queue_is_empty(&waiting))
		give_up_at = now() + WAIT_MAX_S;
	g_queue_push_tail(&waiting, req);
	ev_set_cb(&look, on_look);
	timer_set(&look, LOOK_S);
}

static void forget(struct request *req)
{
	g_queue_remove(&waiting, req);
}

void snapshot_respond(struct request *req)
{
	static const struct request_ops ops = { .body = start, .end = forget };

	request_set_handler(req, &ops, 0, 1);
}
