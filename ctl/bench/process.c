// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl bench: the connection, the signals and the CPU clocks of this process
 *
 * Signals have handlers here, because polling a signalfd would add to the measured cost.
 */
#include <signal.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <sodium/randombytes.h>

#include "common/bench/cpu-clocks.h"
#include "common/cli/args.h"
#include "common/cli/deadline.h"
#include "common/client/attach.h"
#include "common/util/nanoseconds.h"
#include "bench.h"

#define DRAIN_MS	500
#define GIVE_UP_SECONDS	3

/* The handlers run in the main thread, because all other threads block signals. */
static atomic_bool is_interrupted;
static struct dmring *connection;
static struct bench_load *running;

static clockid_t host_clock;
static bool sees_host;

/*
 * Signals
 */

static void stop_load(int signal)
{
	(void)signal;
	if (running)
		running->stop = true;
}

static void catch(int signal, void (*handler)(int))
{
	const struct sigaction action = { .sa_handler = handler, .sa_flags = SA_RESTART };

	sigaction(signal, &action, NULL);
}

/* Some calls of the library wait for a stopped dmring-host, even in a drain. */
static void give_up(int signal)
{
	static const char text[] =
		"ringctl: the benchmark was interrupted, and the ring does not answer\n";

	(void)signal;
	(void)!write(STDERR_FILENO, text, sizeof(text) - 1);
	_exit(STATUS_FAILED);
}

static void interrupt(int signal)
{
	int saved = errno;

	is_interrupted = true;
	catch(SIGALRM, give_up);
	alarm(GIVE_UP_SECONDS);

	stop_load(signal);
	if (connection)
		dmring_drain(connection, DRAIN_MS);
	errno = saved;
}

/* After an interruption, the timer belongs to give_up(). */
static void set_alarm(void (*handler)(int), __s64 ns)
{
	const struct itimerval timer = { .it_value = { ns / NS_PER_S, ns % NS_PER_S / 1000 } };

	if (is_interrupted)
		return;

	catch(SIGALRM, handler);
	setitimer(ITIMER_REAL, &timer, NULL);
}

bool bench_is_interrupted(void)
{
	return is_interrupted;
}

void bench_stop_after(struct bench_load *l, __s64 ns)
{
	if (l)
		l->stop = false;
	running = l;
	set_alarm(stop_load, l ? ns : 0);

	if (is_interrupted)
		stop_load(0);
}

void bench_expire_after(unsigned int ms)
{
	set_alarm(interrupt, ms * NS_PER_MS);
}

/*
 * CPU time
 */

static bool is_daemon(pid_t pid, const char *name, const void *daemon)
{
	return pid == *(const pid_t *)daemon && !strcmp(name, "dmring-host");
}

static bool has_name(pid_t pid, const char *name, const void *wanted)
{
	(void)pid;
	return !strncmp(name, wanted, BENCH_NAME_LEN);
}

/* The process ID is 0 if the daemon is in another PID namespace. */
static int find_daemon(clockid_t *clock)
{
	int fd = dmring_netlink_open_timeout(deadline_timeout_ms()), err;
	struct ucred peer;

	if (fd < 0)
		return 0;

	err = getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) });
	close(fd);
	return err ? 0 : bench_find_clocks(is_daemon, &peer.pid, clock, 1);
}

/* Rings of several network namespaces may have the same name. None of them is counted then. */
static void find_host(const char *ring)
{
	char thread[DMRING_NAME_SIZE + sizeof("dmring/")];
	clockid_t clocks[2] = { 0 };

	snprintf(thread, sizeof(thread), "dmring/%s", ring);
	if (dmring_host())
		sees_host = find_daemon(clocks) == 1;
	else
		sees_host = bench_find_clocks(has_name, thread, clocks, 2) == 1;
	host_clock = clocks[0];
}

struct bench_cpu bench_cpu_now(void)
{
	return (struct bench_cpu){
		.own = ns_now(CLOCK_PROCESS_CPUTIME_ID),
		.host = sees_host ? bench_sum_clocks(&host_clock, 1) : -1,
	};
}

struct bench_cpu bench_cpu_since(struct bench_cpu start)
{
	struct bench_cpu cpu = bench_cpu_now();

	cpu.own -= start.own;
	cpu.host = cpu.host < 0 || start.host < 0 ? -1 : cpu.host - start.host;
	return cpu;
}

/*
 * The connection
 */

int bench_join(struct dmring **r, const char *ring, __s64 deadline)
{
	struct retry retry = retry_until(deadline);
	int err;

	do {
		err = client_connect_once(r, ring, NULL);
	} while (client_ring_is_missing(err) && retry_pause(&retry, dmring_why()));
	if (err)
		return err;

	find_host(ring);
	connection = *r;
	catch(SIGINT, interrupt);
	catch(SIGTERM, interrupt);
	return 0;
}

int bench_leave(struct dmring *r, int status)
{
	if (dmring_linger(r, status ? 0 : DMRING_LINGER_MS) && !status)
		status = log_err("%s", dmring_why());

	connection = NULL;
	dmring_detach(r);
	return status;
}

const char *bench_why(int err)
{
	return *dmring_why() ? dmring_why() : dmring_strerror(err);
}

__u64 bench_new_id(void)
{
	__u64 id;

	randombytes_buf(&id, sizeof(id));
	return id | 1;
}
