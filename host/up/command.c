// SPDX-License-Identifier: GPL-2.0-only
/* The command line of "dmring-host up", its directories, and the commands of its programs */
#include <libgen.h>

#include "common/conf/config.h"
#include "common/proto/ringd-client.h"
#include "common/util/alloc.h"
#include "up.h"

#define COMMAND(...)	((char *[]){ __VA_ARGS__, NULL })

/**
 * struct options - the parsed command line
 * @conf: the configuration file
 * @dir: the state directory
 * @serve: the daemon's command
 * @gateway: ringapp's command; empty if there is no gateway
 * @master: the socket of ringapp's master process
 */
struct options {
	const char *conf;
	const char *dir;
	char **serve;
	char **gateway;
	char master[PATH_MAX];
};

/* @argv has room for all words. */
static void append(char **argv, char *const *words)
{
	while (*argv)
		argv++;
	while (*words)
		*argv++ = *words++;
}

/* With a master process, a reload closes no listening socket. */
static int parse_gateway(struct args *w, struct options *o)
{
	if (!w->argc)
		return args_error(w, "\"--gateway\" needs a ring");

	append(o->gateway, COMMAND("ringapp", "--master", o->master));
	append(o->gateway, w->argv);
	return STATUS_OK;
}

static int parse(struct args *w, struct options *o)
{
	int status = STATUS_OK;

	append(o->serve, COMMAND("dmring-host", "serve"));
	while (w->argc && !status) {
		if (accept_word(w, "--gateway"))
			return parse_gateway(w, o);

		if (accept_word(w, "-c"))
			status = args_require(w, &o->conf, "\"-c\" needs a file");
		else if (accept_word(w, "-d"))
			status = args_require(w, &o->dir, "\"-d\" needs a directory");
		else
			append(o->serve, COMMAND((char *)args_next(w)));
	}
	return status;
}

/* Makes the programs use the socket on which the daemon will listen. */
static int select_socket(char **serve)
{
	struct args w = { .argv = serve + 2, .where = "" };
	struct server_options daemon;

	while (w.argv[w.argc])
		w.argc++;
	if (serve_parse(&w, &daemon))
		return STATUS_USAGE;

	if (setenv("DMRING_HOST", daemon.socket, true))
		return log_err("cannot set DMRING_HOST: %m");
	return STATUS_OK;
}

static int make_directory(const char *path, mode_t mode)
{
	if ((!mkdir(path, mode) || errno == EEXIST) && !access(path, W_OK | X_OK))
		return STATUS_OK;
	return log_err("cannot write to %s: %m; mount a volume for user %u there, or use -d",
		       path, geteuid());
}

/* The directory of the sockets is the one that ringd would choose. Returns NULL on failure. */
static const char *prepare_directories(const char *state, bool has_gateway)
{
	const char *run = getenv("DMRING_RUN_DIR");
	bool is_shared;

	if (!run || !*run)
		run = strcmp(state, RINGD_STATE_DIR) ? state : RINGD_RUN_DIR;

	/* Root's gateway runs as another user. The state files have their own modes. */
	is_shared = has_gateway && !geteuid() && !strcmp(state, run);
	if (make_directory(state, is_shared ? 0711 : 0700) || make_directory(run, 0755))
		return NULL;

	if (!setenv("DMRING_RUN_DIR", run, true))
		return run;
	log_err("cannot set DMRING_RUN_DIR: %m");
	return NULL;
}

/* Each stop_timeout exceeds the program's own default limits. */
static int run_parts(const struct options *o, int notify)
{
	char *conf = (char *)o->conf, *dir = (char *)o->dir;
	struct part parts[PARTS] = {
		[PART_DAEMON] = {
			"the daemon", o->serve,
			.stop_signal = SIGTERM, .stop_timeout = 10, .wanted = true,
		},
		[PART_RINGD] = {
			"ringd", COMMAND("ringd", "-R", "-c", conf, "-d", dir),
			.first_argv = COMMAND("ringd", "-R", "-e", "-c", conf, "-d", dir),
			.stop_signal = SIGUSR1, .stop_timeout = 25, .reloads = true, .wanted = true,
		},
		[PART_KEEPERS] = {
			"\"ringctl table up\"", COMMAND("ringctl", "table", "up", conf),
			.first_argv = COMMAND("ringctl", "table", "up", conf, "strict"),
			.stop_signal = SIGTERM, .stop_timeout = 15, .reloads = true,
		},
		[PART_JOBS] = {
			"\"ringctl shutdown jobs\"",
			.before_stop = COMMAND("ringctl", "shutdown", "jobs"), .stop_timeout = 25,
		},
		[PART_FUNCTIONS] = {
			"ringd-functions", COMMAND("ringd-functions", "-c", conf, "-d", dir),
			.before_stop = COMMAND("ringctl", "shutdown", "functions"),
			.stop_signal = SIGTERM, .stop_timeout = 100, .reloads = true,
		},
		[PART_GATEWAY] = {
			"ringapp", o->gateway,
			.stop_signal = SIGTERM, .stop_timeout = 100, .reloads = true,
			.resets_signals = true, .wanted = o->gateway[0],
		},
	};
	struct conf in_use = { 0 };
	int status = check_configuration(conf, &in_use, parts);

	if (!status)
		status = supervisor_run(parts, &in_use, notify);

	conf_free(&in_use);
	return status;
}

static int check_sockets(const char *run_dir)
{
	char *socket = strdupa(getenv("DMRING_HOST"));

	if (check_gateway_reaches(run_dir))
		return STATUS_FAILED;
	return socket[0] == '@' ? STATUS_OK : check_gateway_reaches(dirname(socket));
}

static int run_host(struct options *o)
{
	const char *run_dir = prepare_directories(o->dir, o->gateway[0]);
	int status, notify;

	if (!run_dir || (o->gateway[0] && check_sockets(run_dir)))
		return STATUS_FAILED;

	notify = notify_open(run_dir);
	if (notify < 0)
		return STATUS_FAILED;

	snprintf(o->master, sizeof(o->master), "%s/ringapp-master", run_dir);
	status = run_parts(o, notify);
	notify_close(notify);
	return status;
}

int command_up(struct args *w)
{
	size_t size = (w->argc + 4) * sizeof(char *);
	struct options o = {
		.conf = CONF_DEFAULT, .dir = RINGD_STATE_DIR,
		.serve = must_alloc(size), .gateway = must_alloc(size),
	};
	int status;

	/* The message about a failed start must not wait for its reader either. */
	log_queue_start();
	status = parse(w, &o) ?: select_socket(o.serve) ?: run_host(&o);

	free(o.serve);
	free(o.gateway);
	return status;
}
