// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * GET /?live and GET /?ready
 *
 * Every client may ask. So requests share one check, which runs at a limited rate, and only the log
 * has the cause of a failure.
 */
#include "common/health/probe.h"
#include "monitor/monitor.h"
#include "util/util.h"
#include "dashboard.h"

#define CHECK_INTERVAL_US	20000

/* A worker owns @err and @why while @running is set. The event loop owns the rest. */
struct probe {
	struct work work;
	const char *name;
	int (*check)(char *why);
	GQueue requests;
	bool running;
	int err;
	char why[ERRMSG_SIZE];
	int logged_err;
};

static int check_live(char *why)
{
	return probe_live(monitor_dump, why);
}

static int check_ready(char *why)
{
	int err = probe_ready(monitor_dump, ringapp_opts.ring, why);
	char **table;

	for (table = ringapp_opts.tables; !err && table && *table; table++)
		err = probe_ready(monitor_dump, *table, why);
	return err;
}

static void run_check(struct work *work)
{
	struct probe *p = container_of(work, struct probe, work);

	g_usleep(CHECK_INTERVAL_US);
	p->err = p->check(p->why);
}

static void respond_all(struct work *work)
{
	struct probe *p = container_of(work, struct probe, work);
	char text[sizeof("not ready\n")];
	struct request *req;

	if (p->err && p->err != p->logged_err)
		log_info("not %s: %s", p->name, p->why);
	p->logged_err = p->err;
	p->running = false;

	g_snprintf(text, sizeof(text), "%s%s\n", p->err ? "not " : "", p->name);
	while ((req = g_queue_pop_head(&p->requests)))
		request_respond(req, p->err ? HTTP_SERVICE_UNAVAILABLE : HTTP_OK, TYPE_TEXT, text,
				strlen(text));
}

static void await_check(struct request *req)
{
	static struct worker_pool pool = { .name = "probe", .max_threads = 2 };
	struct probe *p = req->state;

	if (!p->running) {
		p->work = (struct work){ run_check, respond_all };
		p->running = work_start(&pool, &p->work);
	}

	if (p->running)
		g_queue_push_tail(&p->requests, req);
	else
		request_reject(req, HTTP_SERVICE_UNAVAILABLE, NO_WORKER);
}

static void forget_request(struct request *req)
{
	struct probe *p = req->state;

	g_queue_remove(&p->requests, req);
}

void probes_respond(struct request *req)
{
	static const struct request_ops ops = { .body = await_check, .end = forget_request };
	static struct probe live = { .name = "live", .check = check_live };
	static struct probe ready = { .name = "ready", .check = check_ready };

	req->state = request_param(req, ready.name) ? &ready : &live;
	request_set_handler(req, &ops, 0, 1);
}
