// SPDX-License-Identifier: GPL-2.0-or-later
/* Checks of the owner and mode of each component of a path */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "log.h"
#include "files.h"

#define LINKS_MAX	40	/* as in the kernel */
#define UNSAFE		"%s %s is not safe: "
#define MOUNT_HINT \
	" at the source of this read-only mount; in Kubernetes, set the volume's " \
	"\"defaultMode: 0440\" and the pod's \"fsGroup\"; " \
	"a rootless engine maps user IDs, so create the file in a volume"

/**
 * struct walk - the lookup of a path
 * @what: the path's purpose, for messages
 * @path: the path
 * @why: the error message
 * @done: the part that was looked up, without symbolic links; "" is the root directory
 * @rest: the remaining part
 * @links: symbolic links followed
 */
struct walk {
	const char *what;
	const char *path;
	char *why;
	char done[PATH_MAX];
	char rest[PATH_MAX];
	unsigned int links;
};

bool trusted_user(uid_t uid)
{
	struct stat root;

	return !uid || uid == geteuid() || (!stat("/", &root) && uid == root.st_uid);
}

static int lookup_failed(const struct walk *w, int error)
{
	return errmsg_set(w->why, -error, "cannot open %s %s: %s", w->what, w->path,
			  strerror(error));
}

bool path_is_read_only(const char *path)
{
	struct statvfs fs;

	return !statvfs(path, &fs) && fs.f_flag & ST_RDONLY;
}

const char *path_mount_hint(const char *path)
{
	return path_is_read_only(path) ? MOUNT_HINT : "";
}

/* Container runtimes mount configuration like this, with mode 0777. */
static bool is_read_only_volume(const char *dir, const struct statx *st)
{
	return st->stx_attributes & STATX_ATTR_MOUNT_ROOT && path_is_read_only(dir);
}

/* Are the entries of trusted users safe in @dir, although its mode lets other users write? */
static bool protects_entries(const char *dir, const struct statx *st)
{
	if (st->stx_mode & S_ISVTX || is_read_only_volume(dir, st))
		return true;
	/* With an ACL, the group's bits also stand for the users that it names. */
	return !(st->stx_mode & 0002) && !st->stx_gid &&
	       getxattr(dir, "system.posix_acl_access", NULL, 0) <= 0;
}

/* @last: @at is the file itself, not a directory or link on the way */
static int check(const struct walk *w, const char *at, const struct statx *st, bool last)
{
	const char *name = strcmp(at, w->path) ? at : "it";
	const char *other = path_mount_hint(at);
	bool link = S_ISLNK(st->stx_mode);

	if (!last && !*other)
		other = ", or use another directory";

	if (!trusted_user(st->stx_uid))
		return errmsg_set(w->why, -EPERM,
				  UNSAFE "%s belongs to user %u; run \"chown %s%u %s\"%s", w->what,
				  w->path, name, st->stx_uid, link ? "-h " : "", geteuid(), at,
				  other);
	if (link || !(st->stx_mode & 0022) || (!last && protects_entries(at, st)))
		return 0;
	/* Nobody should be told to change the mode of /tmp. */
	if (S_ISDIR(st->stx_mode) && st->stx_mode & S_ISVTX)
		return errmsg_set(w->why, -EPERM, UNSAFE "users share %s; use a subdirectory",
				  w->what, w->path, name);
	return errmsg_set(w->why, -EPERM, UNSAFE "%s is writable by %s; run \"chmod go-w %s\"%s",
			  w->what, w->path, name, st->stx_mode & 0002 ? "all users" : "its group",
			  at, other);
}

/* Moves the first component of @w->rest to @w->done. */
static int descend(struct walk *w)
{
	const char *name = w->rest + strspn(w->rest, "/");
	size_t len = strcspn(name, "/"), used = strlen(w->done);

	if (used + 1 + len >= sizeof(w->done))
		return lookup_failed(w, ENAMETOOLONG);
	sprintf(w->done + used, "/%.*s", (int)len, name);
	memmove(w->rest, name + len, strlen(name + len) + 1);
	return 0;
}

/* Replaces the link at the end of @w->done with its target, at the start of @w->rest. */
static int follow(struct walk *w)
{
	char target[PATH_MAX];
	ssize_t len = readlink(w->done, target, sizeof(target));

	if (len < 0)
		return lookup_failed(w, errno);
	if (++w->links > LINKS_MAX)
		return lookup_failed(w, ELOOP);
	if (len + strlen(w->rest) >= sizeof(target))
		return lookup_failed(w, ENAMETOOLONG);
	strcpy(target + len, w->rest);
	strcpy(w->rest, target);
	*(target[0] == '/' ? w->done : strrchr(w->done, '/')) = '\0';
	return 0;
}

/* Checks @w->done, and advances. Returns 1 if there is more to check. */
static int step(struct walk *w)
{
	const char *at = w->done[0] ? w->done : "/";
	bool last = !w->rest[strspn(w->rest, "/")];
	struct statx st;
	int err;

	if (statx(AT_FDCWD, at, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, &st))
		return lookup_failed(w, errno);
	err = check(w, at, &st, last);
	if (err)
		return err;
	if (S_ISLNK(st.stx_mode))
		return follow(w) ?: 1;
	return last ? 0 : descend(w) ?: 1;
}

int trusted_path_check(const char *what, const char *path, char *why)
{
	struct walk w = { .what = what, .path = path, .why = why };
	char cwd[PATH_MAX] = "";
	int ret;

	if (path[0] != '/' && !getcwd(cwd, sizeof(cwd)))
		return lookup_failed(&w, errno);
	if (snprintf(w.rest, sizeof(w.rest), "%s/%s", cwd, path) >= (int)sizeof(w.rest))
		return lookup_failed(&w, ENAMETOOLONG);
	do {
		ret = step(&w);
	} while (ret > 0);
	return ret;
}
