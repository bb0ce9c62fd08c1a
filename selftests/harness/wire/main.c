// SPDX-License-Identifier: GPL-2.0-only
/* wire, a network emulator that needs neither netem nor root: its commands and its main loop */
#include <err.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/un.h>
#include <unistd.h>

#include "wire.h"

static const char usage[] =
	"usage: wire start MS\n"
	"       wire set HOST|all in|out|both SETTING...\n"
	"       wire stop\n"
	"\n"
	"wire is an Ethernet switch between the veth devices p1 to p254 of its network\n"
	"namespace. Device pN leads to host N. Devices and addresses may change at any time.\n"
	"\n"
	"start  runs the switch in the background, with a one-way delay of MS between hosts\n"
	"set    impairs what a host receives (in) or sends (out); 0 turns a setting off\n"
	"         delay MS          additional delay\n"
	"         jitter MS         a further random delay up to MS; packets stay in order\n"
	"         loss PERCENT      random packet loss\n"
	"         tcp-loss PERCENT  the same for TCP only\n"
	"         rate MBIT         a limit in Mbit/s, with a buffer of 50 ms\n"
	"stop   ends the switch\n";

#define MAX_DELAY_MS	60000
#define UNCHANGED	(-1)

static const struct {
	const char *name;
	double max;
} settings[SETTINGS] = {
	[DELAY_MS] = { "delay", MAX_DELAY_MS },
	[JITTER_MS] = { "jitter", MAX_DELAY_MS },
	[LOSS_PERCENT] = { "loss", 100 },
	[TCP_LOSS_PERCENT] = { "tcp-loss", 100 },
	[RATE_MBIT] = { "rate", 1000000 },
};

/* A command for the running switch. @host is 0 for all hosts. */
struct request {
	bool stop;
	unsigned int host;
	bool direction[DIRECTIONS];
	double value[SETTINGS];
};

/* An abstract name belongs to one network namespace. */
static const struct sockaddr_un control_address = { AF_UNIX, "\0dmring-wire" };

static void apply(const struct request *request, unsigned int host)
{
	for (int direction = 0; direction < DIRECTIONS; direction++)
		for (int setting = 0; setting < SETTINGS; setting++)
			if (request->direction[direction] && request->value[setting] != UNCHANGED)
				switch_set(host, direction, setting, request->value[setting]);
}

/* Replies with the number of overruns since the last request. Returns false after "stop". */
static bool serve_request(int control)
{
	unsigned int overruns = packet_overruns();
	struct sockaddr_un from;
	socklen_t size = sizeof(from);
	struct request request;

	if (recvfrom(control, &request, sizeof(request), 0, &from, &size) != sizeof(request))
		errx(1, "cannot read a request; is the client another build of wire?");

	for (unsigned int host = 1; host <= MAX_HOSTS; host++)
		if (!request.host || request.host == host)
			apply(&request, host);

	if (sendto(control, &overruns, sizeof(overruns), 0, &from, size) < 0)
		warn("cannot reply to a request");
	return !request.stop;
}

static int open_control(const struct sockaddr_un *address, size_t size)
{
	int sock = socket(AF_UNIX, SOCK_DGRAM, 0);

	if (sock < 0)
		err(1, "cannot open the control socket");
	if (bind(sock, address, size))
		err(1, "cannot bind the control socket; is the switch already running?");

	return sock;
}

static int watch_devices(void)
{
	struct mnl_socket *sock = mnl_socket_open2(NETLINK_ROUTE, SOCK_NONBLOCK);

	if (!sock)
		err(1, "cannot open a netlink socket");
	if (mnl_socket_bind(sock, RTMGRP_LINK, MNL_SOCKET_AUTOPID))
		err(1, "cannot watch the network devices");

	return mnl_socket_get_fd(sock);
}

/* An event is only a signal to list the devices again, so lost events do not matter. */
static void update_ports(int events)
{
	while (recv(events, NULL, 0, 0) >= 0 || errno == ENOBUFS)
		;

	switch_find_ports();
}

static void serve(int packets, int devices, int control)
{
	struct pollfd fds[] = { { packets, POLLIN, 0 }, { devices, POLLIN, 0 },
				{ control, POLLIN, 0 } };
	bool running = true;

	while (running) {
		int64_t due = switch_run(), left = due - ns_now(CLOCK_MONOTONIC), ns = MAX(left, 0);
		struct timespec timeout = { ns / NS_PER_S, ns % NS_PER_S };

		if (ppoll(fds, MNL_ARRAY_SIZE(fds), due == NEVER ? NULL : &timeout, NULL) < 0)
			err(1, "cannot wait for frames");

		if (fds[1].revents)
			update_ports(devices);
		if (fds[2].revents)
			running = serve_request(control);
	}
}

/*
 * In a busy guest, the share of an ordinary process is too small: all links would lose frames.
 * The root of a user namespace lacks the privilege, and keeps its priority.
 */
static void raise_priority(void)
{
	const struct sched_param lowest = { .sched_priority = 1 };

	if (sched_setscheduler(0, SCHED_FIFO, &lowest) && errno != EPERM)
		err(1, "cannot set the priority of the switch");
}

/* The parent process exits when the switch is ready. */
static void start(double delay_ms)
{
	int control = open_control(&control_address, sizeof(control_address));
	int devices = watch_devices(), packets = packet_open();

	switch_init(delay_ms);
	switch_find_ports();
	raise_priority();

	/* The default slack would add 50 us to each delay. */
	if (prctl(PR_SET_TIMERSLACK, 1))
		err(1, "cannot set the timer slack");
	if (daemon(0, 1))
		err(1, "cannot move to the background");

	close(STDOUT_FILENO);
	serve(packets, devices, control);
}

/* Returns when the switch has carried out @request. */
static void call(const struct request *request)
{
	/* An address without a name makes the kernel choose one. */
	int sock = open_control(&control_address, sizeof(sa_family_t));
	unsigned int overruns;

	if (connect(sock, &control_address, sizeof(control_address)))
		err(1, "cannot reach the switch; run \"wire start\" in this network namespace");

	if (send(sock, request, sizeof(*request), 0) < 0)
		err(1, "cannot send a request to the switch");
	if (recv(sock, &overruns, sizeof(overruns), 0) < 0)
		err(1, "cannot read the reply of the switch");

	if (overruns)
		warnx("the switch has lost %u frames, because it lacked CPU time", overruns);
}

static double parse_number(const char *name, const char *text, double min, double max)
{
	char *end;
	double value = strtod(text, &end);

	if (end == text || *end || !(value >= min && value <= max))
		errx(2, "invalid %s \"%s\": expected a number from %g to %g", name, text, min, max);

	return value;
}

static void parse_setting(struct request *request, const char *name, const char *text)
{
	for (int i = 0; i < SETTINGS; i++) {
		if (!strcmp(name, settings[i].name)) {
			request->value[i] = parse_number(name, text, 0, settings[i].max);
			return;
		}
	}

	errx(2, "unknown setting \"%s\"; see \"wire --help\"", name);
}

/* @words has pairs of a name and a value, and ends with NULL. */
static void set(const char *host, const char *direction, char **words)
{
	struct request request = { .value = { [0 ... SETTINGS - 1] = UNCHANGED } };

	if (strcmp(host, "all"))
		request.host = parse_number("host", host, 1, MAX_HOSTS);

	request.direction[IN] = !strcmp(direction, "in") || !strcmp(direction, "both");
	request.direction[OUT] = !strcmp(direction, "out") || !strcmp(direction, "both");
	if (!request.direction[IN] && !request.direction[OUT])
		errx(2, "invalid direction \"%s\": expected in, out or both", direction);

	for (; *words; words += 2)
		parse_setting(&request, words[0], words[1]);

	call(&request);
}

int main(int argc, char **argv)
{
	if (argc == 3 && !strcmp(argv[1], "start"))
		start(parse_number("delay", argv[2], 0, MAX_DELAY_MS));
	else if (argc >= 6 && argc % 2 == 0 && !strcmp(argv[1], "set"))
		set(argv[2], argv[3], argv + 4);
	else if (argc == 2 && !strcmp(argv[1], "stop"))
		call(&(struct request){ .stop = true });
	else if (argc == 2 && !strcmp(argv[1], "--help"))
		fputs(usage, stdout);
	else
		errx(2, "invalid command\n%s", usage);

	return 0;
}
