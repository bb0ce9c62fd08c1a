// SPDX-License-Identifier: GPL-2.0-only
/* "dmring-host cluster": private hosts that form a ring on loopback, and the commands for them */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli.h"
#include "common/util/files.h"
#include "common/util/key-file.h"
#include "common/util/signals.h"

#define ACTIONS		"kill N, start N, cut N, heal N"
#define PORT_TRIES	100

static unsigned int count, ports[HOSTS_MAX + 1];

static int parse_number(struct args *w, const char *what, unsigned int *number)
{
	const char *text = args_next(w) ?: "";
	char *end;
	long value = strtol(text, &end, 10);

	*number = value;
	if (*end || value < 1 || value > HOSTS_MAX)
		return args_error(w, "expected %s from 1 to %d, not \"%s\"", what, HOSTS_MAX, text);
	return STATUS_OK;
}

/*
 * Finds a port that is free for TCP and UDP. The TCP socket stays open without listening, so the
 * kernel gives the port to nobody else, even while its host is down.
 */
static int reserve_port(unsigned int *port)
{
	int tries, tcp, udp, on = 1;
	bool is_free;

	for (tries = 0; tries < PORT_TRIES; tries++) {
		struct sockaddr_in at = { AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };

		tcp = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
		if (tcp < 0 || bind(tcp, (void *)&at, sizeof(at)) ||
		    setsockopt(tcp, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) ||
		    getsockname(tcp, (void *)&at, &(socklen_t){ sizeof(at) }))
			break;
		*port = ntohs(at.sin_port);
		udp = socket(AF_INET, SOCK_DGRAM, 0);
		is_free = !bind(udp, (void *)&at, sizeof(at));
		close(udp);
		if (is_free)
			return STATUS_OK;
	}
	return log_err("cannot find a free port on 127.0.0.1: %m");
}

static int write_key(void)
{
	FILE *file = fopen(host_file(0, "key"), "we");
	char key[KEY_TEXT_SIZE];

	key_file_generate(key);
	if (!file || fchmod(fileno(file), 0600) || fprintf(file, "%s\n", key) < 0 || fclose(file))
		return log_err("cannot write %s: %m", host_file(0, "key"));
	return STATUS_OK;
}

/* @more comes first, so that errors have the line numbers of the user's file. */
static int write_config(unsigned int host, const char *more)
{
	const struct path path = directory_path(host, "dmring.conf");
	FILE *file = mkdir(host_file(host, ""), 0700) ? NULL : fopen(path.text, "we");
	unsigned int peer;

	if (!file)
		return log_err("cannot create %s: %m", path.text);
	/* A busy development machine can stall for longer than the default of "dead". */
	fprintf(file, "%s\nring fleet scope network order safe quorum majority dead 3000 ", more);
	fprintf(file, "insecure key %s auth required node %u\n", host_file(0, "key"), host);
	for (peer = 1; peer <= count; peer++)
		fprintf(file, "peer fleet node %u addr 127.0.0.1:%u\n", peer, ports[peer]);
	return fclose(file) ? log_err("cannot write %s: %m", path.text) : STATUS_OK;
}

/* Leaves host 1 selected. */
static int start(const char *more)
{
	char *wait[] = { "ringctl", "ring", "wait", "fleet", "timeout", "60", NULL };
	int status = directory_create() ?: write_key();
	unsigned int host;

	for (host = 1; host <= count && !status; host++)
		status = reserve_port(&ports[host]);
	for (host = 1; host <= count && !status; host++)
		status = write_config(host, more);
	status = status ?: supervisor_start(count, true);
	for (host = count; host && !status; host--)
		status = select_host(host) ?: run_tool(wait);
	return status;
}

static void print_hosts(void)
{
	unsigned int host;

	printf("# The ring \"fleet\" is up. Select a host in another shell:\n");
	for (host = 1; host <= count; host++)
		printf("export DMRING_HOST=%s DMRING_RUN_DIR=%s  # host %u\n",
		       host_file(host, "host.sock"), host_file(host, ""), host);
	printf("# Each host logs to $DMRING_RUN_DIR/log.\n"
	       "# Type here, or there after \"dmring-host\": " ACTIONS ". Ctrl-C ends the cluster.\n");
}

/* Returns false if the user quits. */
static bool execute_line(char *line)
{
	char *action = strtok(line, " \t\n"), *argv[2];
	struct args w = { .argv = argv, .where = "" };

	while (action && w.argc < 2 && (argv[w.argc] = strtok(NULL, " \t\n")))
		w.argc++;
	if (action && !strcmp(action, "quit"))
		return false;
	if (action && command_control(action, &w) < 0)
		log_err("unknown command \"%s\"; use " ACTIONS " or quit", action);
	return true;
}

/* Only a terminal ends the cluster with its input: a background job reads /dev/null. */
static void prompt(void)
{
	bool is_terminal = isatty(STDIN_FILENO);
	char line[256];

	stop_catch();
	print_hosts();
	/* poll() does not see what stdio has buffered. */
	setbuf(stdin, NULL);
	do {
		fputs(is_terminal ? "cluster> " : "", stdout);
		if (fflush(stdout) || stop_poll(STDIN_FILENO, POLLIN, INT_MAX))
			return;
	} while (fgets(line, sizeof(line), stdin) && execute_line(line));
	while (!is_terminal && (feof(stdin) || ferror(stdin)) && !stop_poll(-1, 0, INT_MAX))
		;
}

int command_cluster(struct args *w)
{
	const char *file = NULL;
	char *more = NULL;
	int status = parse_number(w, "a number of hosts", &count) ?: parse_command(w, &file);

	if (!status && file) {
		more = text_read(file);
		status = more ? STATUS_OK : STATUS_FAILED;
	}
	status = status ?: start(more ?: "ring config like fleet order safe");
	free(more);
	if (!status && w->argc)
		return run_and_stop(w->argv);
	if (!status)
		prompt();
	supervisor_stop();
	return status;
}

int command_on(struct args *w)
{
	unsigned int host;
	int status = parse_number(w, "a host", &host) ?: parse_command(w, NULL);

	if (!status && !w->argc)
		return args_error(w, "the command is missing");
	status = status ?: directory_find() ?: select_host(host);
	if (status)
		return status;
	if (access(host_file(host, ""), F_OK))
		return log_err("the cluster has no host %u", host);
	exec_command(w->argv);
}

int command_control(const char *action, struct args *w)
{
	unsigned int host;

	if (strcmp(action, "kill") && strcmp(action, "start") && strcmp(action, "cut") &&
	    strcmp(action, "heal"))
		return -ENOENT;
	return parse_number(w, "a host", &host) ?: args_end(w) ?: directory_find() ?:
	       supervisor_request(action, host);
}
