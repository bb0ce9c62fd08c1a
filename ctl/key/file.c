// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl key: reading a key file, and replacing it atomically */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <sodium.h>

#include "key.h"

#define MARK		"ringctl:new-key=" KEY_ID_FORMAT	/* in a comment */
#define MARK_SIZE	64
#define TEMP_SUFFIX	".ringctl-tmp"
#define ACL		"system.posix_acl_access"

/* Returns 0, -ESTALE if another command has replaced the file meanwhile, or another -errno. */
static int lock_current(int fd, const char *path)
{
	struct stat locked, current;

	if (flock(fd, LOCK_EX) || fstat(fd, &locked) || stat(path, &current))
		return -errno;
	return locked.st_ino == current.st_ino ? 0 : -ESTALE;
}

/* Unlike its directory, the file cannot be locked by other users. */
int key_state_lock(const char *path)
{
	int err, fd;

	do {
		fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
		err = fd < 0 ? -errno : lock_current(fd, path);
		if (!err)
			return fd;
		if (fd >= 0)
			close(fd);
	} while (fd >= 0 && err == -ESTALE);

	log_err("cannot lock key file %s: %s", path, strerror(-err));
	return -1;
}

/* Removes the comment that names @id as the new key. Returns false if there is none. */
static bool take_mark(char *comments, __u32 id)
{
	char mark[MARK_SIZE], *line, *next;

	snprintf(mark, sizeof(mark), MARK, id);
	line = strstr(comments, mark);
	if (!line)
		return false;

	next = strchr(line, '\n') + 1;
	while (line > comments && line[-1] != '\n')
		line--;
	memmove(line, next, strlen(next) + 1);
	return true;
}

int key_state_read(struct key_state *s, const char *path)
{
	char why[ERRMSG_SIZE];
	unsigned int i;
	__u32 id;

	if (key_file_read_commented(&s->keys, s->comments, path, why))
		return log_err("%s", why);

	s->new_id = 0;
	for (i = 0; i < s->keys.count; i++) {
		id = key_file_id(s->keys.key[i]);
		if (take_mark(s->comments, id) && s->keys.count > 1)
			s->new_id = id;
	}
	return STATUS_OK;
}

/* These functions return 0 or a negative errno. */

static int write_keys(int fd, const struct key_state *s)
{
	char text[KEY_TEXT_SIZE];
	unsigned int i;
	int ret = 0;

	for (i = 0; i < s->keys.count && ret >= 0; i++) {
		key_file_encode(text, s->keys.key[i]);
		ret = dprintf(fd, "%s\n", text);
	}

	sodium_memzero(text, sizeof(text));
	return ret < 0 ? -errno : 0;
}

/* The keys are the last lines, where a script that edits the file expects them. */
static int write_text(int fd, const struct key_state *s)
{
	int err;

	if (dprintf(fd, "%s", s->comments) < 0)
		return -errno;
	if (s->new_id && dprintf(fd, "# " MARK "\n", s->new_id) < 0)
		return -errno;

	err = write_keys(fd, s);
	if (err)
		return err;
	return lseek(fd, 0, SEEK_CUR) > KEY_FILE_MAX ? -EFBIG : 0;
}

/* Also removes an attribute that @to has inherited from its directory. */
static int copy_attribute(int from, int to, const char *name)
{
	char value[XATTR_SIZE_MAX];
	ssize_t len = fgetxattr(from, name, value, sizeof(value));

	if (len >= 0)
		return fsetxattr(to, name, value, len, 0) ? -errno : 0;
	if (errno != ENODATA)
		return errno == ENOTSUP ? 0 : -errno;
	return fremovexattr(to, name) && errno != ENODATA && errno != ENOTSUP ? -errno : 0;
}

/* The mode comes last, because its group bits would apply to the wrong group or ACL. */
static int copy_permissions(int from, int to)
{
	struct stat st;
	int err;

	if (fstat(from, &st) || fchown(to, st.st_uid, st.st_gid))
		return -errno;

	err = copy_attribute(from, to, ACL);
	if (err)
		return err;
	return fchmod(to, st.st_mode & ALLPERMS) ? -errno : 0;
}

static int write_temporary(const struct key_state *s, const char *temp, int old)
{
	int err, fd;

	/* A command that was killed may have left the file. */
	if (unlink(temp) && errno != ENOENT)
		return -errno;
	fd = open(temp, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;

	err = write_text(fd, s) ?: copy_permissions(old, fd);
	if (!err && fsync(fd))
		err = -errno;
	close(fd);
	return err;
}

static int sync_directory(const char *path)
{
	int err, fd = open(dirname(strdupa(path)), O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0)
		return -errno;

	err = fsync(fd) ? -errno : 0;
	close(fd);
	return err;
}

static int replace_failed(const char *path, int err)
{
	bool is_mounted = err == -EROFS || err == -EBUSY;

	return log_err("cannot replace key file %s: %s; it is unchanged%s", path, strerror(-err),
		       is_mounted ? "; change the source of the mount with \"file FILE\"" : "");
}

int key_state_write(const struct key_state *s, const char *path, int lock)
{
	char temp[PATH_MAX + sizeof(TEMP_SUFFIX)];
	int err;

	snprintf(temp, sizeof(temp), "%s" TEMP_SUFFIX, path);
	err = write_temporary(s, temp, lock);
	if (!err && rename(temp, path))
		err = -errno;
	if (err) {
		unlink(temp);
		return replace_failed(path, err);
	}

	err = sync_directory(path);
	if (err)
		return log_err("cannot flush the directory of %s: %s; a crash may undo this step",
			       path, strerror(-err));
	return STATUS_OK;
}
