// SPDX-License-Identifier: GPL-2.0-only
/* "dmring-host cluster": private hosts that form a ring on loopback, and the commands for them */
#include <ctype.h>
#include <fnmatch.h>
#include <poll.h>

#include "cli.h"
#include "common/conf/template.h"
#include "common/netlink/queue-groups.h"
#include "common/util/key-file.h"

#define HOSTS_MAX	DMRING_HOSTS_MAX

static unsigned int count;
static struct conf_template fleet = { .name = "fleet", .has_tls = true };

static int parse_number(struct args *w, const char *what, unsigned int *number)
{
	const char *text = args_next(w) ?: "";

	*number = fnmatch("[1-9]?([0-9])?([0-9])", text, FNM_EXTMATCH) ? 0 : atoi(text);
	if (!*number || *number > HOSTS_MAX)
		return args_error(w, "expected %s from 1 to %d, not \"%s\"", what, HOSTS_MAX, text);
	return STATUS_OK;
}

/* Any other byte could end the word, or be rejected as a wildcard or as invisible. */
static void print_binding(FILE *to, const struct binding *b)
{
	fprintf(to, " %s %s", b->is_prefix ? "prefix" : "topic", b->topic_len ? "" : EMPTY_PREFIX);
	for (unsigned int i = 0; i < b->topic_len; i++) {
		unsigned char c = b->topic[i];

		fprintf(to, isalnum(c) || (c && strchr("._-/:", c)) ? "%c" : "\\x%02x", c);
	}
}

/* Consumes "SERVICE topic TOPIC...", and prints it as lines of dmring.conf. */
static int parse_group(struct args *w, FILE *to)
{
	char service[DMRING_NAME_SIZE];
	struct bindings set = { 0 };
	const char *name = w->argc ? w->argv[0] : "";
	struct args own = *w;
	int status;

	/* The group ends before the next flag. A topic may look like one. */
	for (own.argc = 1; own.argc < w->argc && *w->argv[own.argc] != '-';)
		own.argc += 2;
	own.argc = MIN(own.argc, w->argc);
	w->argc -= own.argc;
	w->argv += own.argc;

	if (strchr(name, ' ') || *name == '#')
		return args_error(w, "dmring.conf cannot name the service \"%s\"", name);

	status = bindings_parse_service(&own, service) ?: bindings_parse(&own, service, &set);
	for (unsigned int i = 0; !status && i < set.count; i++) {
		fprintf(to, "group %s %s", fleet.name, name);
		print_binding(to, &set.entry[i]);
		fputc('\n', to);
	}
	bindings_free(&set);
	return status;
}

static int parse_groups(struct args *w)
{
	static char *lines;
	int status = STATUS_OK;
	size_t len;
	FILE *to = open_memstream(&lines, &len);

	while (to && !status && accept_word(w, "--group"))
		status = parse_group(w, to);
	if (!to || fclose(to))
		return log_err("cannot list the queue groups: %m");

	fleet.more = len ? lines : NULL;
	return status;
}

/*
 * Finds a port that is free for TCP and UDP. The TCP socket stays open without listening, so the
 * kernel assigns the port to nobody else, even while its host is down.
 */
static int reserve_port(unsigned int *port, int tries)
{
	struct sockaddr_in at = { AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int err, udp, tcp = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (!tries || tcp < 0 || bind(tcp, (void *)&at, sizeof(at)) ||
	    setsockopt(tcp, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 }, sizeof(int)) ||
	    getsockname(tcp, (void *)&at, &(socklen_t){ sizeof(at) }))
		return log_err("cannot find a free port on 127.0.0.1: %m");
	*port = ntohs(at.sin_port);
	udp = socket(AF_INET, SOCK_DGRAM, 0);
	err = bind(udp, (void *)&at, sizeof(at));
	close(udp);
	return err ? reserve_port(port, tries - 1) : STATUS_OK;
}

static int write_key(const char *path, const char *key)
{
	FILE *file = directory_create_file(path);

	if (!file || fprintf(file, "%s\n", key) < 0 || fclose(file))
		return log_err("cannot write %s: %m", path);
	return STATUS_OK;
}

/* The hosts share an address and a file system, so each has its own node ID and paths. */
static int write_files(unsigned int host, const char *key)
{
	const char *path = host_file(host, "/dmring.conf");
	FILE *file = directory_create_file(path);
	struct conf_template own = fleet;

	if (!file)
		return log_err("cannot create %s: %m", path);

	own.node = host;
	own.key = host_file(host, "/dmring.key");
	own.table_dir = host_file(host, "");
	conf_print_template(file, &own);
	if (fclose(file))
		return log_err("cannot write %s: %m", path);

	return write_key(own.key, key);
}

static int configure_hosts(void)
{
	struct template_host *peer;
	char key[KEY_TEXT_SIZE];
	unsigned int host;

	fleet.count = count;
	for (peer = fleet.hosts; peer < fleet.hosts + count; peer++) {
		strcpy(peer->addr, "127.0.0.1");
		if (reserve_port(&peer->port, 100))
			return STATUS_FAILED;
	}

	key_file_generate(key);
	for (host = 1; host <= count; host++)
		if (write_files(host, key))
			return STATUS_FAILED;
	return STATUS_OK;
}

static int wait_for_host(unsigned int host)
{
	if (select_host(host))
		return STATUS_FAILED;

	return await_host(host, (char *[]){ "ringctl", "ring", "wait", "fleet", AWAIT_END }) ?:
	       await_host(host, (char *[]){ "ringctl", "host", "ready", AWAIT_END });
}

/* Leaves host 1 selected. */
static int start_hosts(void)
{
	int status = configure_hosts();
	unsigned int host;

	for (host = 1; host <= count && !status; host++)
		status = host_start(host, SIGTERM);
	for (host = count; host && !status; host--)
		status = wait_for_host(host);
	return status;
}

/* "on", "kill", "start", "cut" and "heal" */
int command_for_host(const char *name, struct args *w)
{
	bool runs = !strcmp(name, "on");
	unsigned int host;

	if (fnmatch("@(on|kill|start|cut|heal)", name, FNM_EXTMATCH))
		return args_error(w, "unknown command \"%s\"; see \"dmring-host --help\"", name);
	if (parse_number(w, "a host", &host) || (!runs && args_end(w)))
		return STATUS_USAGE;
	accept_word(w, "--");
	if (runs && !w->argc)
		return args_error(w, "the command is missing");
	if (directory_find() || select_host(host))
		return STATUS_FAILED;
	if (runs)
		return exec_command(w->argv);
	return strcmp(name, "start") ? host_control(name, host) : host_start(host, 0);
}

/* Returns false if the user quits. */
static bool execute_line(char *line)
{
	char *name = strtok(line, " \t\n"), *argv[3] = { };
	struct args w = { .argv = argv, .where = "" };

	while (name && w.argc < 2 && (argv[w.argc] = strtok(NULL, " \t\n")))
		w.argc++;
	if (name && !strcmp(name, "on"))
		log_err("\"on\" works only in a shell");
	else if (name && !strcmp(name, "help"))
		puts("kill N, start N, cut N, heal N, quit");
	else if (name && strcmp(name, "quit"))
		command_for_host(name, &w);
	return !name || strcmp(name, "quit");
}

/* Only a terminal ends the cluster with its input, because a background job reads /dev/null. */
static void prompt(bool is_terminal)
{
	unsigned int host;
	char path[PATH_MAX], line[LINE_MAX];

	stop_catch();
	puts("# The ring \"fleet\" and the table \"config\" are up. Select a host in any shell:");
	for (host = 1; host <= count; host++)
		printf("export DMRING_HOST=%s DMRING_RUN_DIR=%s  # host %u\n",
		       host_file(host, "/host.sock"), host_file(host, ""), host);
	printf("# There, \"%s on N bash\" opens a shell that has ringctl in its PATH.\n",
	       spawn_find_program("dmring-host", path));
	puts("# Commands here, or there after \"dmring-host\": kill N, start N, cut N, heal N");
	puts("# Ctrl-C or \"quit\" ends the cluster. A host's log is $DMRING_RUN_DIR/log.");
	setbuf(stdin, NULL);	/* poll() does not see what stdio has buffered */
	do
		fputs(is_terminal ? "cluster> " : "", stdout);
	while (!fflush(stdout) && !stop_poll(STDIN_FILENO, POLLIN, INT_MAX) &&
	       fgets(line, sizeof(line), stdin) && execute_line(line));
	if (!is_terminal && (feof(stdin) || ferror(stdin)))
		stop_poll(-1, 0, INT_MAX);
}

int command_cluster(struct args *w)
{
	int status = parse_number(w, "a number of hosts", &count) ?: parse_groups(w);

	if (!status && !accept_word(w, "--"))
		status = args_end(w);
	status = status ?: directory_create(count, host_end) ?: start_hosts();
	if (!status && w->argc)
		return run_and_destroy(w->argv);
	if (!status)
		prompt(isatty(STDIN_FILENO));
	directory_destroy();
	return status;
}
