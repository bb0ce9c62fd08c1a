// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The graceful shutdown of ringapp
 *
 * Each role takes no new work, waits up to "grace" for the work in flight, and then ends the rest
 * so that its clients see an error. The program gets its signal only after that wait, because many
 * servers die of it at once. The gateway stops last, because the program may call other services
 * while it shuts down.
 */
#include "forward/forward.h"
#include "httpd/httpd.h"
#include "redis/redis.h"
#include "sidecar/sidecar.h"
#include "table/table.h"
#include "master.h"
#include "stopping.h"

#define POLL_S		0.02
#define HAND_OVER_S	3600	/* for plain requests, while another master serves */
#define LAST_CHANCE_S	2	/* to close connections, or to exit after that */
#define EXIT_MARGIN_S	5

/**
 * struct step - a step of the shutdown
 * @begin: starts it, and returns its time limit
 * @busy: returns the work that the step waits for
 * @overdue: replaces @busy after the time limit, or is NULL. It ends the streams, which may be
 *           endless, and returns the other work, whose loss is an error
 * @what: names that work
 */
struct step {
	double (*begin)(void);
	unsigned int (*busy)(void);
	unsigned int (*overdue)(void);
	const char *what;
};

static struct {
	const struct step *step;	/* NULL until the shutdown begins */
	double deadline;
	double extended;		/* the deadline of plain requests in a restart; or 0 */
	double reset_at;		/* when connections that outlive the signal are reset */
	bool is_last;			/* no other instance of the managed program serves */
	int signo;
	int status;
	struct ev_timer poll;
} stopping = { .signo = SIGTERM };

static double retire(void)
{
	manager_withdraw();
	httpd_drain(false);
	ports_stop();
	redis_retire();
	return G_MAXDOUBLE;
}

static unsigned int count_clients(void)
{
	return exchange_busy() + httpd_busy() + ports_busy() + tunnel_count() + redis_count();
}

static double withdraw(void)
{
	manager_withdraw();
	if (manager_busy() && relayed_count())
		stopping.is_last = !peers_any_serving(offer_member());
	return ringapp_opts.grace;
}

/* New clients wait until the last instance is replaced, so idle ones must not delay its signal. */
static unsigned int work_in_flight(void)
{
	unsigned int work = exchange_drain();

	return stopping.is_last ? work - relayed_count_idle() : work;
}

static double stop_program(void)
{
	relayed_note_signal();
	manager_signal(stopping.signo);
	stopping.reset_at = MAX(stopping.deadline, now() + LAST_CHANCE_S);
	return manager_busy() ? ringapp_opts.grace : 0;
}

static unsigned int sidecar_busy(void)
{
	return manager_busy() + exchange_drain();
}

/* The connections get only one "grace". Many servers would wait for an idle one forever. */
static unsigned int program_busy(void)
{
	if (now() >= stopping.reset_at)
		relayed_reset_connections();
	return sidecar_busy();
}

static double cut_exchanges(void)
{
	bool had_work = exchange_drain();

	exchange_cut_all();
	return had_work ? LAST_CHANCE_S : 0;
}

static double stop_gateway(void)
{
	manager_signal(SIGKILL);
	httpd_drain(true);
	ports_stop();
	redis_retire();
	return ringapp_opts.grace;
}

/* The gateway's own streams can resume elsewhere. Keep-alive allows new ones at any time. */
static unsigned int gateway_busy(void)
{
	sse_end_all("the gateway is shutting down");
	tunnel_drain();
	return redis_drain() + httpd_busy() + ports_busy() + tunnel_count() +
	       hub_is_sending(&call_hub);
}

static unsigned int expire_gateway(void)
{
	forward_cut_events();
	tunnel_cut_all();
	return httpd_busy() + ports_busy();
}

/* Only a worker that another one replaces begins with the first step. */
static const struct step steps[] = {
	{ retire, count_clients, NULL, NULL },
	{ withdraw, work_in_flight, exchange_expire, "requests to the application" },
	{ stop_program, program_busy, NULL, NULL },
	{ cut_exchanges, sidecar_busy, manager_busy, "the program to exit" },
	{ stop_gateway, gateway_busy, expire_gateway, "client requests" },
	{ }
};

static void begin_step(const struct step *step)
{
	stopping.step = step;
	/* Tell systemd to wait, because "grace" may be longer than the unit's stop timeout. */
	sd_notify_send("EXTEND_TIMEOUT_USEC=%.0f", (ringapp_opts.grace + EXIT_MARGIN_S) * 1e6);
	if (step->begin) {
		stopping.deadline = now() + step->begin();
		return;
	}

	replicas_report_unkept();
	ev_break(EV_DEFAULT, EVBREAK_ALL);
}

static bool finish_step(const struct step *step)
{
	if (!step->busy())
		return true;
	if (now() < stopping.deadline)
		return false;
	if (!step->overdue || !step->overdue())
		return true;
	if (now() < stopping.extended)
		return false;

	stopping.status = log_err("shutdown: stopped waiting for %s", step->what);
	return true;
}

static void on_poll(struct ev_loop *loop, struct ev_timer *w, int events)
{
	if (stopping.extended && master_has_stopped())
		stopping.extended = MIN(stopping.extended, now() + ringapp_opts.grace);

	if (finish_step(stopping.step))
		begin_step(stopping.step + 1);
}

static void start(const struct step *step)
{
	sd_notify_send("STOPPING=1");
	begin_step(step);

	ev_timer_init(&stopping.poll, on_poll, POLL_S, POLL_S);
	/* Poll only after reading the requests that arrived before the service was withdrawn. */
	ev_set_priority(&stopping.poll, EV_MINPRI);
	ev_timer_start(EV_DEFAULT, &stopping.poll);
}

void stopping_take_signal(int signo)
{
	stopping.deadline = 0;
	stopping.extended = 0;
	if (stopping.step)
		return;

	stopping.signo = signo;
	start(steps + 1);
}

void stopping_take_order(char order)
{
	if (!stopping.step)
		start(order ? steps : steps + 1);

	if (order == ORDER_HAND_OVER)
		stopping.extended = now() + HAND_OVER_S;
	if (stopping.step == steps && order != ORDER_RETIRE)
		stopping.deadline = 0;
}

int stopping_status(void)
{
	return stopping.status;
}
