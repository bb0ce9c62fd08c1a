// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl init: creating the two files without overwriting anything */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#include "common/util/key-file.h"
#include "init.h"

/*
 * The Debian package installs debian/dmring.conf, which has only comments. The configuration is
 * appended to that file if nobody has edited it. selftests/ctl/init.sh checks these values.
 * It is a conffile: after any change to it, an upgrade offers to overwrite each edited copy.
 */
#define PACKAGED_SIZE	998
#define PACKAGED_SHA256	"15791f595d3c4afbbfd9b086dd9de4e51be02b9f1e3215a9ba028a2097e01f39"

static bool is_packaged_file(const char *path)
{
	unsigned char text[PACKAGED_SIZE + 1], hash[crypto_hash_sha256_BYTES];
	int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	char hex[sizeof(PACKAGED_SHA256)];
	ssize_t len;

	if (fd < 0)
		return false;
	len = pread(fd, text, sizeof(text), 0);
	close(fd);
	if (len != PACKAGED_SIZE)
		return false;

	crypto_hash_sha256(hash, text, len);
	sodium_bin2hex(hex, sizeof(hex), hash, sizeof(hash));
	return !strcmp(hex, PACKAGED_SHA256);
}

static int open_failed(const char *path)
{
	if (errno == EEXIST)
		return log_err("cannot create %s: it already exists; %s", path,
			       "move it away, or choose another directory with \"dir DIR\"");
	return log_err("cannot create %s: %m", path);
}

static void print_key(FILE *to, const struct init *in)
{
	char text[KEY_TEXT_SIZE];

	(void)in;
	key_file_generate(text);
	fprintf(to, "%s\n", text);
	sodium_memzero(text, sizeof(text));
}

static void print_conf(FILE *to, const struct init *in)
{
	conf_print_template(to, &in->ring);
}

/* Writes what @print prints to the disk, and closes @fd. */
static int fill(int fd, const char *path, void (*print)(FILE *to, const struct init *in),
		const struct init *in)
{
	FILE *file = fdopen(fd, "a");
	int status = STATUS_OK;

	if (file)
		print(file, in);
	if (!file || fflush(file) || ferror(file) || fsync(fd))
		status = log_err("cannot write %s: %m", path);

	if (file)
		fclose(file);
	else
		close(fd);
	return status;
}

static void discard(const char *path)
{
	if (unlink(path))
		log_err("cannot remove %s: %m", path);
}

/* O_EXCL also rejects a symbolic link whose target does not exist. */
static int create(const char *path, mode_t mode, void (*print)(FILE *to, const struct init *in),
		  const struct init *in)
{
	int status, fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);

	if (fd < 0)
		return open_failed(path);

	status = fill(fd, path, print, in);
	if (status)
		discard(path);
	return status;
}

static void print_appendix(FILE *to, const struct init *in)
{
	fputc('\n', to);
	print_conf(to, in);
}

static int append_conf(const struct init *in)
{
	int status, fd = open(in->conf, O_WRONLY | O_APPEND | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0)
		return open_failed(in->conf);

	status = fill(fd, in->conf, print_appendix, in);
	if (status && truncate(in->conf, PACKAGED_SIZE))
		log_err("cannot remove the incomplete end of %s: %m", in->conf);
	return status;
}

/* The key comes first: of two commands that run at once, only its creator continues. */
static int write_both(const struct init *in)
{
	int status = create(in->key, 0600, print_key, in);

	if (status)
		return status;

	if (is_packaged_file(in->conf))
		status = append_conf(in);
	else
		status = create(in->conf, 0644, print_conf, in);
	if (status)
		discard(in->key);
	return status;
}

int init_write_files(const struct init *in)
{
	sigset_t all, before;
	int status;

	if (sodium_init() < 0)
		return log_err("cannot generate a key: libsodium failed to initialize");

	/* A signal must not leave one file without the other. */
	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, &before);
	status = write_both(in);
	sigprocmask(SIG_SETMASK, &before, NULL);
	return status;
}
