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

/* Waits for SIGTERM, which the parent sends or which the parent's death causes. */
static int clean_up(unsigned int hosts, void (*end_host)(unsigned int host))
{
	sigset_t end;

	sigemptyset(&end);
	sigaddset(&end, SIGTERM);
	sigwait(&end, &(int){ 0 });
	while (hosts)
		end_host(hosts--);
	if (nftw(directory, remove_entry, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT))
		return log_err("cannot remove %s: %m", directory);
	return STATUS_OK;
}

/*
 * Ctrl-C and other signals for our process group must not end the cleaner. It may not run for a
 * long time, so it cannot protect itself: it inherits blocked signals, and we move it out.
 */
static pid_t start_cleaner(unsigned int hosts, void (*end_host)(unsigned int host))
{
	sigset_t all, before;
	pid_t pid;

	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, &before);
	pid = mkdtemp(directory) ? spawn_fork(SIGTERM) : -1;
	if (!pid)
		_exit(clean_up(hosts, end_host));
	if (pid > 0)
		setpgid(pid, pid);
	sigprocmask(SIG_SETMASK, &before, NULL);
	return pid;
}

static int add_to_path(void)
{
	char *path;

	if (asprintf(&path, "PATH=%s:%s", directory, getenv("PATH") ?: "/usr/bin:/bin") < 0 ||
	    putenv(path))
		return log_err("cannot set PATH: %m");
	return STATUS_OK;
}

/* The programs' own directories would hide others in PATH, such as that of a Python venv. */
static int link_programs(void)
{
	static char *const names[] = { "/dmring-host", "/ringctl", "/ringd", "/ringapp", NULL };
	char found[PATH_MAX], *const *name;

	for (name = names; *name; name++)
		if (spawn_find_program(*name + 1, found) == found &&
		    symlink(found, host_file(0, *name)))
			return log_err("cannot create %s: %m", host_file(0, *name));
	return add_to_path();
}

/* Root's programs switch to other users, as ringapp does, and must still reach the sockets. */
static bool set_mode(const char *path)
{
	return !chmod(path, geteuid() ? 0700 : 0711);
}

/* The directory and its hosts last until directory_destroy(), or until this process is killed. */
int directory_create(unsigned int hosts, void (*end_host)(unsigned int host))
{
	const char *base = is_usable(getenv("TMPDIR")) ? getenv("TMPDIR") : "/tmp";

	snprintf(directory, sizeof(directory), "%s" TEMPLATE, base);
	signal(SIGCHLD, SIG_DFL);
	cleaner = start_cleaner(hosts, end_host);
	while (cleaner > 0 && hosts && set_mode(directory) && !mkdir(host_file(hosts, ""), 0700) &&
	       set_mode(host_file(hosts, "")))
		hosts--;
	return hosts ? log_err("cannot create a directory in %s: %m", base) : link_programs();
}

FILE *directory_create_file(const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	return fd < 0 ? NULL : fdopen(fd, "w");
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
	char why[ERRMSG_SIZE];

	snprintf(directory, sizeof(directory), "%.*s", end ? (int)(end - folder) : 0, folder);
	if (!end || access(host_file(1, "/dmring.conf"), F_OK))
		return log_err("DMRING_RUN_DIR names no host of a running cluster; %s",
			       "use an export line that \"dmring-host cluster\" has printed");
	/* Another user may have created a directory of that name after the cluster has ended. */
	if (trusted_path_check("the cluster's directory", directory, why))
		return log_err("%s", why);
	return add_to_path();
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
