// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Reading of key files
 *
 * A key is base64, so the file's encoding need not be known: UTF-16 and UTF-32 only add zero bytes
 * and a byte order mark to ASCII. Unlike text_read(), this leaves no copy of the key on the heap.
 */
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#include "files.h"
#include "key-file.h"
#include "log.h"

#define SEPARATORS	" \t\r\n\v\f\"'"
#define STDIN_NAME	"/dev/stdin"
#define HINT		"; create a key with \"ringctl key\""

static int check_mode(const struct stat *st, const char *what, const char *path, char *why)
{
	if (!(st->st_mode & 0007))
		return 0;

	return errmsg_set(why, -EPERM, "%s %s is accessible to all users; run \"chmod %s %s\"%s",
			  what, path, st->st_mode & 0020 ? "g-w,o=" : "o=", path,
			  path_mount_hint(path));
}

int key_file_check_access(const char *what, const char *path, char *why)
{
	struct stat st;

	if (stat(path, &st))
		return errmsg_set(why, -errno, "cannot open %s %s: %m", what, path);
	if (check_mode(&st, what, path, why))
		return -EPERM;

	/* The pipe of a shell's process substitution has no path. */
	if (S_ISFIFO(st.st_mode) && trusted_user(st.st_uid))
		return 0;
	return trusted_path_check(what, path, why);
}

static int check_file(const struct stat *st, const char *path, char *why)
{
	if (S_ISDIR(st->st_mode))
		return errmsg_set(why, -EISDIR, "key file %s is a directory", path);
	if (!S_ISREG(st->st_mode))
		return errmsg_set(why, -EINVAL, "key file %s is not a regular file", path);
	if (check_mode(st, "key file", path, why))
		return -EPERM;
	return 0;
}

static int open_failed(int error, const char *path, char *why)
{
	if (error != EACCES)
		return errmsg_set(why, -error, "cannot open key file %s: %s", path,
				  strerror(error));

	return errmsg_set(why, -error, "cannot open key file %s: %s; run \"chown %u %s\"%s", path,
			  strerror(error), geteuid(), path, path_mount_hint(path));
}

/* @text has room for KEY_FILE_MAX + 1 bytes. Returns the number of bytes, or a negative errno. */
static ssize_t read_all(char *text, int fd, const char *path, char *why)
{
	ssize_t part, len = 0;

	while (len <= KEY_FILE_MAX) {
		part = read(fd, text + len, KEY_FILE_MAX + 1 - len);
		if (part < 0)
			return errmsg_set(why, -errno, "cannot read key file %s: %m", path);
		if (!part)
			return len;
		len += part;
	}
	return errmsg_set(why, -EFBIG, "key file %s is larger than %u bytes", path, KEY_FILE_MAX);
}

static ssize_t read_text(char *text, const char *path, char *why)
{
	/* Checked before the file is opened, but reported after the more specific errors */
	int unsafe = trusted_path_check("key file", path, why);
	/* O_NONBLOCK: a FIFO is rejected, not waited for */
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	struct stat st;
	ssize_t len;

	if (fd < 0 || fstat(fd, &st))
		len = unsafe ?: open_failed(errno, path, why);
	else
		len = check_file(&st, path, why) ?: unsafe;
	if (!len)
		len = read_all(text, fd, path, why);
	if (fd >= 0)
		close(fd);
	return len;
}

/* Reduces @text to a string of ASCII, and moves its comments to @comments. */
static void strip_text(char *text, size_t len, char *comments)
{
	bool comment = false;
	char *to = text;
	size_t i;

	for (i = 0; i < len; i++) {
		if (!text[i])
			continue;

		if (text[i] == '#') {
			comment = true;
		} else if (comment && (text[i] == '\n' || text[i] == '\r')) {
			comment = false;
			*comments++ = '\n';
		}

		if (comment)
			*comments++ = text[i];
		*to++ = comment || (text[i] & 0x80) ? ' ' : text[i];
	}

	*to = '\0';
	strcpy(comments, comment ? "\n" : "");
}

/* Returns the decoded length, or -1. The final "=" is optional: copy and paste often loses it. */
static int decode(__u8 *to, const char *word)
{
	static const int variants[] = {
		sodium_base64_VARIANT_ORIGINAL, sodium_base64_VARIANT_ORIGINAL_NO_PADDING,
	};
	size_t len, i;

	for (i = 0; i < sizeof(variants) / sizeof(*variants); i++)
		if (!sodium_base642bin(to, KEY_FILE_MAX, word, strlen(word), NULL, &len, NULL,
				       variants[i]))
			return len;
	return -1;
}

static int add_key(struct key_file *f, const __u8 *key, const char *path, char *why)
{
	unsigned int i;

	for (i = 0; i < f->count; i++)
		if (!sodium_memcmp(f->key[i], key, KEY_SIZE))
			return 0;
	if (f->count == KEYS_MAX)
		return errmsg_set(why, -EINVAL,
				  "key file %s has more than two keys; keep only the current and the next key",
				  path);
	memcpy(f->key[f->count++], key, KEY_SIZE);
	return 0;
}

static int parse_word(struct key_file *f, const char *word, const char *path, char *why)
{
	__u8 bytes[KEY_FILE_MAX];
	int len = decode(bytes, word), error;

	if (len < 0)
		error = errmsg_set(why, -EINVAL, "key file %s is not valid base64" HINT, path);
	else if (len != KEY_SIZE)
		error = errmsg_set(why, -EINVAL, "key file %s has a key of %d bytes, not %u" HINT,
				   path, len, KEY_SIZE);
	else
		error = add_key(f, bytes, path, why);
	sodium_memzero(bytes, sizeof(bytes));
	return error;
}

static int parse_text(struct key_file *f, char *text, const char *path, char *why)
{
	char *word, *save;
	int error = 0;

	for (word = strtok_r(text, SEPARATORS, &save); word && !error;
	     word = strtok_r(NULL, SEPARATORS, &save))
		error = parse_word(f, word, path, why);
	if (!error && !f->count)
		return errmsg_set(why, -ENODATA, "key file %s contains no key" HINT, path);
	return error;
}

static ssize_t read_stdin(char *text, char *why)
{
	struct stat st;
	int err = 0;

	if (fstat(STDIN_FILENO, &st))
		err = open_failed(errno, STDIN_NAME, why);
	else if (S_ISREG(st.st_mode) && st.st_mode & 0007)
		err = errmsg_set(why, -EPERM,
				 "the file on stdin is accessible to all users, so its key is no secret"
				 HINT);

	return err ?: read_all(text, STDIN_FILENO, STDIN_NAME, why);
}

int key_file_read_commented(struct key_file *f, char comments[KEY_FILE_MAX + 2], const char *path,
			    char *why)
{
	char text[KEY_FILE_MAX + 1];
	ssize_t ret = path ? read_text(text, path, why) : read_stdin(text, why);

	f->count = 0;
	if (ret >= 0) {
		strip_text(text, ret, comments);
		ret = parse_text(f, text, path ?: STDIN_NAME, why);
	}

	sodium_memzero(text, sizeof(text));
	return ret;
}

/* A comment may be a key that is no longer in use. */
int key_file_read(struct key_file *f, const char *path, char *why)
{
	char comments[KEY_FILE_MAX + 2];
	int err = key_file_read_commented(f, comments, path, why);

	sodium_memzero(comments, sizeof(comments));
	return err;
}

int key_file_check(const char *path, char *why)
{
	struct key_file keys;
	int err = key_file_read(&keys, path, why);

	sodium_memzero(&keys, sizeof(keys));
	return err;
}

void key_file_generate(char text[KEY_TEXT_SIZE])
{
	__u8 key[KEY_SIZE];

	randombytes_buf(key, sizeof(key));
	key_file_encode(text, key);
	sodium_memzero(key, sizeof(key));
}

void key_file_encode(char text[KEY_TEXT_SIZE], const __u8 key[KEY_SIZE])
{
	sodium_bin2base64(text, KEY_TEXT_SIZE, key, KEY_SIZE, sodium_base64_VARIANT_ORIGINAL);
}

__u32 key_file_id(const __u8 key[KEY_SIZE])
{
	static const __u8 purpose[] = "dmring 1 key id";
	__le32 hash[crypto_generichash_BYTES / sizeof(__le32)];

	crypto_generichash((__u8 *)hash, sizeof(hash), purpose, sizeof(purpose) - 1, key, KEY_SIZE);
	return le32toh(hash[0]) ?: 1;
}
