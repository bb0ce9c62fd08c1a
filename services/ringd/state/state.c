// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Reading and writing state files. The first line has the version, length and checksum of the body.
 *
 * A file is written under a temporary name, synced and renamed. A power failure or a full disk
 * therefore leaves the previous file intact.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#include "common/util/log.h"
#include "common/util/outbox.h"
#include "state.h"

#define VERSION		2
#define FORMAT		"dmring-state %u %s %zu %s\n"
#define SUM		16	/* bytes of BLAKE2b */
#define HEAD_MAX	160
#define NAME_SIZE	(DMRING_NAME_SIZE + 16)
#define REMEDY		"delete the file, and this host joins the ring as a new host"

int state_open(struct state_dir *dir, const char *path, char *errbuf)
{
	dir->path = path;
	if (mkdir(path, 0700) && errno != EEXIST)
		return errmsg_set(errbuf, -errno, "cannot create state directory %s: %s", path,
				  strerror(errno));
	dir->fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (dir->fd < 0)
		return errmsg_set(errbuf, -errno, "cannot open state directory %s: %s", path,
				  strerror(errno));
	if (!flock(dir->fd, LOCK_EX | LOCK_NB))
		return 0;
	close(dir->fd);
	return errmsg_set(errbuf, -EBUSY,
			  "state directory %s is in use by another ringd; choose another with -d",
			  path);
}

static void sum(char *hex, const char *text, size_t len)
{
	u8 hash[SUM];

	crypto_generichash(hash, sizeof(hash), (const u8 *)text, len, NULL, 0);
	sodium_bin2hex(hex, 2 * SUM + 1, hash, sizeof(hash));
}

/*
 * Reading
 */

/* Verify the first line, and point @body at the rest. @path is for error messages. */
static int check(char *text, const char *ring, const char *path, char **body, char *errbuf)
{
	char has[2 * SUM + 1] = "", is[2 * SUM + 1], name[DMRING_NAME_SIZE] = "";
	unsigned int version = 0;
	size_t len = 0;

	*body = strchr(text, '\n');
	if (!*body || sscanf(text, "dmring-state %u", &version) != 1 || !version)
		return errmsg_set(errbuf, -EINVAL, "%s is not a ringd state file; " REMEDY, path);
	if (version > VERSION)
		return errmsg_set(errbuf, -EPROTO,
				  "%s has format version %u, but this ringd supports up to %u; upgrade ringd",
				  path, version, VERSION);
	++*body;
	if (sscanf(text, "dmring-state %u %31s %zu %32s", &version, name, &len, has) != 4 ||
	    len != strlen(*body))
		return errmsg_set(errbuf, -EINVAL, "%s is truncated; " REMEDY, path);
	if (strcmp(name, ring))
		return errmsg_set(errbuf, -EINVAL, "%s belongs to another ring, \"%s\"", path,
				  name);
	sum(is, *body, len);
	if (strcmp(is, has))
		return errmsg_set(errbuf, -EINVAL, "%s has a wrong checksum; " REMEDY, path);
	return 0;
}

/* Returns 0 or a negative errno. */
static int read_file(int dir, const char *file, char *text, size_t size)
{
	int fd = openat(dir, file, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	ssize_t len = fd < 0 ? -1 : read(fd, text, size - 1);
	int error = errno;

	if (fd >= 0)
		close(fd);
	if (len < 0)
		return -error;
	text[len] = '\0';
	return 0;
}

int state_load(const struct state_dir *dir, const char *ring, struct persistent_state *ps,
	       struct hosts *h, char *errbuf)
{
	char text[HEAD_MAX + STATE_TEXT_MAX], file[NAME_SIZE], path[PATH_MAX + NAME_SIZE], *body;
	int err;

	snprintf(file, sizeof(file), "%s.state", ring);
	snprintf(path, sizeof(path), "%s/%s", dir->path, file);
	err = read_file(dir->fd, file, text, sizeof(text));
	if (err)
		return errmsg_set(errbuf, err, "cannot read %s: %s", path, strerror(-err));
	err = check(text, ring, path, &body, errbuf);
	if (!err && state_text_get(body, ps, h))
		err = errmsg_set(errbuf, -EINVAL, "%s has invalid content; " REMEDY, path);
	return err;
}

/*
 * Writing
 */

static int write_synced(int dir, const char *file, const char *text, size_t len)
{
	int fd = openat(dir, file, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
	int err;

	if (fd < 0)
		return -errno;

	err = outbox_write_all(fd, text, len) ? 0 : -errno;
	if (!err && fsync(fd))
		err = -errno;
	if (close(fd) && !err)
		err = -errno;
	return err;
}

/* A ringd that does not know voters must not start with them: it would form a second quorum. */
static unsigned int version_of(const struct persistent_state *ps)
{
	return ps->voters.count || (ps->accepted.number && ps->next_voters.count) ? 2 : 1;
}

int state_store(const struct state_dir *dir, const char *ring, const struct persistent_state *ps,
		const struct hosts *h, char *errbuf)
{
	char text[HEAD_MAX + STATE_TEXT_MAX], body[STATE_TEXT_MAX], hash[2 * SUM + 1];
	char file[NAME_SIZE], temp[NAME_SIZE];
	size_t len = state_text_put(body, ps, h);
	int err;

	snprintf(file, sizeof(file), "%s.state", ring);
	snprintf(temp, sizeof(temp), "%s.new", ring);
	sum(hash, body, len);
	len = snprintf(text, sizeof(text), FORMAT "%s", version_of(ps), ring, len, hash, body);
	err = write_synced(dir->fd, temp, text, len);
	if (!err && (renameat(dir->fd, temp, dir->fd, file) || fsync(dir->fd)))
		err = -errno;
	if (!err)
		return 0;
	unlinkat(dir->fd, temp, 0);
	return errmsg_set(errbuf, err, "cannot write %s/%s: %s", dir->path, file, strerror(-err));
}

void state_delete(const struct state_dir *dir, const char *ring)
{
	char file[NAME_SIZE];

	snprintf(file, sizeof(file), "%s.state", ring);
	unlinkat(dir->fd, file, 0);
}

/*
 * The markers. Without MARKER_CONFIRMED, a full disk or a lost write costs at most a gap.
 * Release 1.4 leaves neither, and an upgrade from it must not report lost jobs.
 */

static const char *const suffixes[] = {
	[MARKER_CONFIRMED] = "confirmed", [MARKER_JOBS] = "jobs", [MARKER_LOST] = "lost",
};

static bool find_marker(const struct state_dir *dir, const char *ring, enum marker marker,
			struct stat *st)
{
	char file[NAME_SIZE];

	snprintf(file, sizeof(file), "%s.%s", ring, suffixes[marker]);
	return !fstatat(dir->fd, file, st, 0);
}

struct markers state_read_markers(const struct state_dir *dir, const char *ring)
{
	struct markers m;
	struct stat st;

	m.was_confirmed = find_marker(dir, ring, MARKER_CONFIRMED, &st);
	m.had_jobs = find_marker(dir, ring, MARKER_JOBS, &st);
	m.lost_at = find_marker(dir, ring, MARKER_LOST, &st) ? st.st_mtime : 0;
	return m;
}

int state_set_marker(const struct state_dir *dir, const char *ring, enum marker marker, bool exists,
		     char *errbuf)
{
	char file[NAME_SIZE];
	bool means_loss = marker != MARKER_CONFIRMED;
	int failed;

	snprintf(file, sizeof(file), "%s.%s", ring, suffixes[marker]);
	if (exists)
		failed = mknodat(dir->fd, file, S_IFREG | 0600, 0) &&
			 (errno != EEXIST || utimensat(dir->fd, file, NULL, AT_SYMLINK_NOFOLLOW));
	else
		failed = unlinkat(dir->fd, file, 0) && errno != ENOENT;

	if (!failed && exists == means_loss)
		failed = fsync(dir->fd);

	if (!failed)
		return 0;
	return errmsg_set(errbuf, -errno, "cannot %s %s/%s: %s", exists ? "create" : "delete",
			  dir->path, file, strerror(errno));
}
