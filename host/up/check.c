// SPDX-License-Identifier: GPL-2.0-only
/* The faults of a configuration that the programs would only log and retry */
#include <grp.h>
#include <libgen.h>

#include "common/conf/config.h"
#include "common/util/key-file.h"
#include "up.h"

#define LINKS_MAX	40	/* as in the kernel */
#define OTHER_USER	65534

/* ringd reads a key only when it has resolved the ring's names. */
static int check_ring(const struct conf *f, const struct conf_ring *ring)
{
	char why[ERRMSG_SIZE];

	if (!ring->nest)
		return log_err("%s: ring \"%s\" has no \"ring\" line", f->path, ring->name);
	if (ring->key && key_file_check(ring->key, why))
		return log_err("%s:%u: %s", f->path, ring->line, why);
	return STATUS_OK;
}

/* Returns 0 or a negative errno. A keeper also creates files beside its own. */
static int check_writable(const char *file)
{
	char copy[PATH_MAX];
	struct stat st;

	snprintf(copy, sizeof(copy), "%s", file);
	if (access(dirname(copy), W_OK))
		return -errno;

	if (stat(file, &st))
		return errno == ENOENT ? 0 : -errno;
	if (S_ISDIR(st.st_mode))
		return -EISDIR;
	return access(file, R_OK | W_OK) ? -errno : 0;
}

/* Follows symbolic links, also to a file that does not exist yet. */
static void follow_links(const char *file, char path[PATH_MAX])
{
	char target[PATH_MAX], *name;
	int i, len;

	snprintf(path, PATH_MAX, "%s", file);
	for (i = 0; i < LINKS_MAX; i++) {
		len = readlink(path, target, sizeof(target));
		if (len <= 0)
			return;

		name = target[0] == '/' ? path : strrchr(path, '/') + 1;
		snprintf(name, path + PATH_MAX - name, "%.*s", len, target);
	}
}

static bool is_same_inode(const char *a, const char *b)
{
	struct stat x, y;

	return !stat(a, &x) && !stat(b, &y) && x.st_dev == y.st_dev && x.st_ino == y.st_ino;
}

/* Both paths are absolute. */
static bool is_same_file(const char *a, const char *b)
{
	char x[PATH_MAX], y[PATH_MAX];

	if (is_same_inode(a, b))
		return true;

	follow_links(a, x);
	follow_links(b, y);
	return !strcmp(strrchr(x, '/'), strrchr(y, '/')) && is_same_inode(dirname(x), dirname(y));
}

static int check_table(const struct conf *f, const struct conf_table *table)
{
	int err = check_writable(table->file);
	const struct conf_table *other;

	if (!conf_find_ring(f, table->name))
		return log_err("%s:%u: table \"%s\" has no \"ring\" line", f->path, table->line,
			       table->name);
	if (err)
		return log_err("%s:%u: cannot store table \"%s\" in %s: %s",
			       f->path, table->line, table->name, table->file, strerror(-err));

	for (other = table->next; other; other = other->next)
		if (is_same_file(table->file, other->file))
			return log_err("%s:%u: %s is also the file of table \"%s\"; use another",
				       f->path, table->line, table->file, other->name);
	return STATUS_OK;
}

static int check_lines(const struct conf *f)
{
	const struct conf_table *table;
	const struct conf_ring *ring;
	int status = STATUS_OK;

	if (!f->first)
		return log_err("%s defines no ring; \"ringctl init\" writes such a file", f->path);

	for (ring = f->first; ring; ring = ring->next)
		status |= check_ring(f, ring);
	for (table = f->tables; table; table = table->next)
		status |= check_table(f, table);
	return status;
}

/* @names has commas between the rings. */
static int check_served(const struct conf *f, const char *names)
{
	char *rest = strdupa(names), *name;

	while ((name = strsep(&rest, ",")))
		if (!conf_find_ring(f, name))
			return log_err("cannot run the gateway: %s defines no ring \"%s\"",
				       f->path, name);
	return STATUS_OK;
}

/* ringapp would wait for its rings for ever. @words is "[ring] RING [OPTION...]". */
static int check_gateway(const struct conf *f, char **words)
{
	int status;

	if (!strcasecmp(words[0], "ring") && words[1])
		words++;
	status = check_served(f, *words++);

	for (; !status && words[0] && words[1] && strcmp(words[0], "--"); words++) {
		if (!strcasecmp(words[0], "table"))
			status = check_served(f, *++words);
		else if (!strcasecmp(words[0], "offer") || !strcasecmp(words[0], "to"))
			words++;	/* a service may have the name "table" */
	}
	return status;
}

/* If the switch fails, ringapp stays root too, or reports that itself. */
static bool denies_other_user(const char *path)
{
	if (setgroups(0, NULL) || setgid(OTHER_USER) || setuid(OTHER_USER))
		return false;
	return access(path, X_OK) && errno == EACCES;
}

int check_gateway_reaches(const char *dir)
{
	int status;
	pid_t pid;

	if (geteuid())
		return STATUS_OK;

	signal(SIGCHLD, SIG_DFL);
	pid = fork();
	if (!pid)
		_exit(denies_other_user(realpath(dir, NULL) ?: dir));
	if (pid < 0 || waitpid(pid, &status, 0) < 0)
		return log_err("cannot check the permissions of %s: %m", dir);

	if (status)
		return log_err("the gateway drops root, and then cannot reach a socket in %s; %s",
			       dir, "run \"chmod o+x\" on that directory and those above it");
	return STATUS_OK;
}

/* A part that is no longer needed keeps running: its reload stops its keepers or agents. */
int check_configuration(const char *path, struct conf *in_use, struct part parts[PARTS])
{
	const struct conf_ring *ring;
	struct conf f = { 0 };
	int status = conf_read(path, &f) ?: conf_check_reload(in_use, &f) ?: check_lines(&f);

	if (!status && parts[PART_GATEWAY].wanted)
		status = check_gateway(&f, parts[PART_GATEWAY].argv + GATEWAY_PREFIX);
	if (status) {
		conf_free(&f);
		return status;
	}

	for (ring = f.first; ring; ring = ring->next) {
		parts[PART_KEEPERS].wanted |= ring->has_table;
		parts[PART_FUNCTIONS].wanted |= ring->functions;
	}

	conf_free(in_use);
	*in_use = f;
	return STATUS_OK;
}
