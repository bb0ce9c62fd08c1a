// SPDX-License-Identifier: GPL-2.0-only
/* The temporary directory, the process that cleans it up, and the environment for a host in it */
#include <fnmatch.h>
#include <ftw.h>

#include "cli.h"
#include "common/util/files.h"

#define TEMPLATE	"/dmring-XXXXXX"

static char directory[PATH_SIZE - 24];	/* leaves room for a host's folder and a file's name */
static pid_t cleaner;

char *directory_path(char *path, unsigned int host, const char *name)
{
	snprintf(path, PATH_SIZE, "%s%s%.0u%s", directory, host ? "/" : "", host, name);
	return path;
}

/* The path must fit into a socket's name, need no quoting, and be safe for a key file. */
static bool is_usable(const char *base)
{
	char why[ERRMSG_SIZE];

	return base && *base == '/' && strlen(base) + sizeof(TEMPLATE) <= sizeof(directory) &&
	       fnmatch("*[!-[:alnum:]/._]*", base, 0) && !trusted_path_check("TMPDIR", base, why);
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *at)
{
	return remove(path);
}

/* It waits for the end of its parent in a session of its own, which Ctrl-C does not reach. */
static int clean_up(unsigned int hosts, void (*end_host)(unsigned int host), const sigset_t *end)
{
	setsid();
	signal(SIGPIPE, SIG_IGN);
	sigwait(end, &(int){ 0 });
	while (hosts)
		end_host(hosts--);
	if (nftw(directory, remove_entry, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT))
		return log_err("cannot remove %s: %m", directory);
	return STATUS_OK;
}

/* The programs' own directories would hide others in PATH, such as that of a Python venv. */
static int link_programs(void)
{
	static char *const names[] = { "/dmring-host", "/ringctl", "/ringd", "/ringapp", NULL };
	char found[PATH_MAX], *path, *const *name;

	for (name = names; *name; name++)
		if (spawn_find_program(*name + 1, found) == found &&
		    symlink(found, host_file(0, *name)))
			return log_err("cannot create %s: %m", host_file(0, *name));
	if (asprintf(&path, "PATH=%s:%s", directory, getenv("PATH") ?: "/usr/bin:/bin") < 0 ||
	    putenv(path))
		return log_err("cannot set PATH: %m");
	return STATUS_OK;
}

/* The directory and its hosts last until directory_destroy(), or until this process is killed. */
int directory_create(unsigned int hosts, void (*end_host)(unsigned int host))
{
	const char *base = is_usable(getenv("TMPDIR")) ? getenv("TMPDIR") : "/tmp";
	sigset_t end, before;

	snprintf(directory, sizeof(directory), "%s" TEMPLATE, base);
	signal(SIGCHLD, SIG_DFL);
	sigemptyset(&end);
	sigaddset(&end, SIGTERM);
	sigprocmask(SIG_BLOCK, &end, &before);
	cleaner = mkdtemp(directory) ? spawn_fork(SIGTERM) : -1;
	if (!cleaner)
		_exit(clean_up(hosts, end_host, &end));
	sigprocmask(SIG_SETMASK, &before, NULL);
	while (cleaner > 0 && hosts && !mkdir(host_file(hosts, ""), 0700))
		hosts--;
	return hosts ? log_err("cannot create a directory in %s: %m", base) : link_programs();
}

void directory_destroy(void)
{
	if (cleaner > 0 && !kill(cleaner, SIGTERM))
		waitpid(cleaner, NULL, 0);
	while (waitpid(-1, NULL, WNOHANG) > 0)
		;
}

/* Adopts the directory of the cluster that the environment selects. */
int directory_find(void)
{
	const char *folder = getenv("DMRING_RUN_DIR") ?: "", *end = strrchr(folder, '/');

	snprintf(directory, sizeof(directory), "%.*s", end ? (int)(end - folder) : 0, folder);
	if (!end || access(host_file(0, "/cluster.key"), F_OK))
		return log_err("DMRING_RUN_DIR names no host of a running cluster; %s",
			       "use an export line that \"dmring-host cluster\" has printed");
	return STATUS_OK;
}

/* Makes the programs that this process starts use @host. */
int select_host(unsigned int host)
{
	if (access(host_file(host, ""), F_OK))
		return log_err("cannot use host %u: the cluster has no such host", host);
	if (setenv("DMRING_HOST", host_file(host, "/host.sock"), true) ||
	    setenv("DMRING_RUN_DIR", host_file(host, ""), true))
		return log_err("cannot use host %u: %m", host);
	return STATUS_OK;
}
