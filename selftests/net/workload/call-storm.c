// SPDX-License-Identifier: GPL-2.0-only
/*
 * Stress test that kills servers while requests are in flight. Every request must complete
 * exactly once, and a server's death must be reported promptly.
 *
 *	workload call-storm -c REQUESTS_PER_CLIENT -n MS_BETWEEN_KILLS [-R REQUESTS_PER_SEC] [-x]
 *			    [--plant lost|doubled|damaged|early] RING SERVICE
 *
 *	    8 clients on 3 hosts              6 servers on 3 hosts
 *	.-------------------------.         .-------------------------.
 *	| 16 requests in flight   | ------> | records each request    |
 *	| each must complete once | <------ | replies                 | <-- SIGKILL at a recorded
 *	'-------------------------'         '-------------------------'     time, then a restart
 *
 * A request goes to a server on its own host, if one exists. With -x, all clients run on host 1
 * and all servers on the other hosts, so that every request and reply crosses the network.
 *
 * Servers record which requests they have received. The latency of a failure is thus measured
 * from the death of the right server, even if several servers die meanwhile. If no server had
 * received the request, it is measured from the first death after the request started.
 *
 * Clients send as fast as they can. With -R, they send at a fixed rate, with a priority above
 * ordinary processes and below the ring's thread. The latency then shows how soon a failure
 * is known, and not how long the client waits for a CPU.
 */
#include <sched.h>
#include <sys/wait.h>

#include "rpc.h"

#define SERVERS		6
#define CLIENTS		8
#define FAILURES_MAX	(1 << 18)	/* that are recorded */
#define INSTANCES_MAX	(1 << 18)	/* of servers */
#define NOTIFY_NS	10000000000ULL	/* the longest time until every host knows of a death */

struct death {
	uint64_t killed_ns;
	uint64_t reaped_ns;	/* 0: the server may still be a member */
	uint64_t left_ns;	/* from the tracepoint; 0: unknown */
};

/* A request that failed because its server died */
struct failure {
	uint64_t heard_ns;
	const struct death *death;
	bool taken;		/* the server had received the request */
};

static struct {
	/* The clients write these fields. */
	uint32_t ready;		/* clients that know of a server */
	uint32_t failures;
	struct failure failure[FAILURES_MAX];
	struct client client[CLIENTS];
	/* The parent writes these fields. */
	uint32_t deaths;
	struct death death[INSTANCES_MAX];		/* in the order of the kills */
	const struct death *death_of[INSTANCES_MAX];	/* by server instance */
} *shared;

/* By client and request number: the server instance that has received the request, or 0 */
static uint32_t *taken_by;

static bool is_idempotent(uint32_t number)
{
	return number % 4 == 3;
}

static void serve_one(struct dmring *r, const struct dmring_msg *m, uint32_t instance)
{
	struct traffic_id id;

	if (!server_accept(r, m, &id))
		return;
	if (id.sender >= CLIENTS || id.number >= opt.count)
		fail("client %u never sent request %u", id.sender, id.number);
	if (__atomic_exchange_n(&taken_by[id.sender * opt.count + id.number], instance,
				__ATOMIC_SEQ_CST) && !is_idempotent(id.number))
		fault("request %u of client %u was delivered twice", id.number, id.sender);
	/* Delay, so that some servers die while they serve a request. */
	if (id.number % 16 == 0)
		usleep(1000);
	server_reply(r, m->ref, id, m->len);
}

static void run_server(unsigned int instance)
{
	struct dmring *r = server_start(opt.name, DMRING_SEND_ONLY);
	struct dmring_msg m;

	for (;;) {
		if (!next_message(r, &m, 1000))
			continue;
		serve_one(r, &m, instance);
		release(r);
	}
}

/* Returns the first death since @from_ns, or else the last death, or else NULL. */
static const struct death *death_since(uint64_t from_ns)
{
	uint32_t n = shared_load(&shared->deaths);

	while (n > 1 && shared->death[n - 2].killed_ns >= from_ns)
		n--;
	return n ? &shared->death[n - 1] : NULL;
}

/* Finds the death that explains an EOWNERDEAD completion, and records the failure. */
static void on_owner_dead(struct client *c, uint32_t number)
{
	uint32_t instance = shared_load(&taken_by[c->id * opt.count + number]);
	uint64_t started = c->call[number].started_ns, now = rig_ns();
	const struct death *d;
	uint64_t reaped;
	uint32_t slot;

	d = instance ? shared_load(&shared->death_of[instance]) : death_since(started);
	reaped = d ? shared_load(&d->reaped_ns) : 0;
	/* A host may send requests to a dead server until it learns of the death. */
	if (!d || (reaped && started > reaped + (instance ? 0 : NOTIFY_NS * slower()))) {
		fault("client %u: request %u failed, but %s", c->id, number,
		      instance ? "its server lives" : "no server died");
		return;
	}
	slot = shared_add(&shared->failures, 1);
	if (slot < FAILURES_MAX)
		shared->failure[slot] = (struct failure){ now, d, instance };
}

/* All servers may be full (EAGAIN). After a death, there may also be no server (ESRCH). */
static void on_error(struct client *c, const struct dmring_msg *m)
{
	if (m->error == -EOWNERDEAD)
		on_owner_dead(c, m->ref);
	else if (m->error != -EAGAIN && !(m->error == -ESRCH && shared_load(&shared->deaths)))
		fault("client %u: request %llu: %s", c->id, m->ref, dmring_strerror(m->error));
}

static bool all_ready(void)
{
	return shared_load(&shared->ready) == CLIENTS;
}

/*
 * Waits until every client knows of a server; a server rejects the probe with EBADMSG. Earlier
 * requests would all fail. The kills start only then, and requests sent before prove nothing.
 */
static void begin_together(struct dmring *r)
{
	int ms = 60000 * slower();

	if (!rig_within(ms, dmring_call(r, opt.name, "?", 1, NULL, 0, 1000) == -EBADMSG))
		fail("timed out waiting for a server");
	shared_add(&shared->ready, 1);
	if (!rig_within(ms, all_ready()))
		fail("timed out waiting for the other clients to find a server");
}

/* At a fixed rate, the clients take turns. */
static void set_rate(struct client *c)
{
	const struct sched_param lowest = { .sched_priority = sched_get_priority_min(SCHED_FIFO) };

	if (sched_setscheduler(0, SCHED_FIFO, &lowest))
		fail("cannot get a real-time priority: %m");
	c->interval_ns = CLIENTS * 1000000000ULL / opt.rate;
	c->due_ns = rig_ns() + c->id * c->interval_ns / CLIENTS;
}

static void run_client(unsigned int id)
{
	struct client *c = &shared->client[id];
	struct dmring_msg m;

	client_init(c, opt.name, id, opt.count, DMRING_SEND_ONLY);
	c->is_idempotent = is_idempotent;
	c->on_error = on_error;
	begin_together(c->r);
	if (opt.rate)
		set_rate(c);
	client_run(c);
	/* No reply may follow the last completion. */
	while (next_message(c->r, &m, 300)) {
		client_check(c, &m);
		release(c->r);
	}
	check(dmring_detach(c->r), "detach");
}

static int compare_u32(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

/* Prints the latency from the kill or from the departure to the failure. */
static void print_latency(bool from_departure, bool only_taken)
{
	static uint32_t us[FAILURES_MAX];
	uint32_t n = 0;

	for (uint32_t i = 0; i < shared->failures && i < FAILURES_MAX; i++) {
		const struct failure *f = &shared->failure[i];
		uint64_t from = from_departure ? f->death->left_ns : f->death->killed_ns;

		/* A failure before @from was caused by an earlier server's death. */
		if (from && f->heard_ns >= from && (f->taken || !only_taken))
			us[n++] = (f->heard_ns - from) / 1000;
	}
	qsort(us, n, sizeof(*us), compare_u32);
	if (n)
		printf("%s to failure, %s requests: p50 %u us, p99 %u us, max %u us, %u samples\n",
		       from_departure ? "departure" : "SIGKILL", only_taken ? "received" : "all",
		       us[n / 2], us[n * 99 / 100], us[n - 1], n);
}

static void report(void)
{
	struct client sum = {};

	for (int kind = 0; kind < 4; kind++)
		print_latency(kind / 2, kind % 2);
	for (const struct client *c = shared->client; c < shared->client + CLIENTS; c++) {
		sum.started += c->started;
		sum.ended += c->ended;
		for (int err = 0; err < ERRNOS; err++)
			sum.results[err] += c->results[err];
	}
	client_print(&sum);
	printf(" kills %u faults %u\n", shared->deaths, faults());
}

/* The parent's record of a running server */
static struct {
	pid_t pid;
	uint32_t instance;	/* from 1 */
} servers[SERVERS];

static void start_server(unsigned int i)
{
	static uint32_t instances;

	if (++instances == INSTANCES_MAX)
		fail("too many servers were killed");
	servers[i].instance = instances;
	servers[i].pid = spawn_on(opt.remote ? 2 + i % (HOSTS - 1) : 1 + i % HOSTS, run_server,
				  instances);
}

static void restart_server(unsigned int i, int departures)
{
	struct death *d = &shared->death[shared->deaths];

	d->killed_ns = rig_ns();
	shared_store(&shared->death_of[servers[i].instance], d);
	shared_add(&shared->deaths, 1);
	rig_kill(servers[i].pid, SIGKILL);
	shared_store(&d->reaped_ns, rig_ns());
	d->left_ns = departure_of(departures, servers[i].pid);
	start_server(i);
}

/* Returns true while the client runs. */
static bool client_runs(pid_t pid)
{
	int status;
	pid_t reaped = waitpid(pid, &status, WNOHANG);

	if (reaped > 0 && status)
		fault("a client exited with status %#x", status);
	return !reaped;
}

int verb_call_storm(void)
{
	int departures = departures_open();
	pid_t clients[CLIENTS];

	if (departures < 0)
		printf("cannot trace departures: %m\n");
	shared = rig_shared(sizeof(*shared));
	taken_by = rig_shared(CLIENTS * opt.count * sizeof(*taken_by));
	for (int i = 0; i < SERVERS; i++)
		start_server(i);
	for (int i = 0; i < CLIENTS; i++)
		clients[i] = spawn_on(opt.remote ? 1 : 1 + i % HOSTS, run_client, i);
	for (int i = 0; i < CLIENTS; i++) {
		while (client_runs(clients[i])) {
			rig_sleep(opt.interval);
			if (all_ready())
				restart_server(random_below(SERVERS), departures);
		}
	}
	for (int i = 0; i < SERVERS; i++)
		rig_kill(servers[i].pid, SIGKILL);
	departures_close(departures);
	report();
	return 0;
}
