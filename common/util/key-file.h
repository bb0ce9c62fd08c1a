/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Key files. A ring's key is 32 random bytes in base64, the same on all hosts. During key rotation
 * the file has two keys.
 */
#ifndef COMMON_UTIL_KEY_FILE_H
#define COMMON_UTIL_KEY_FILE_H

#include <linux/types.h>

#define KEY_SIZE	32
#define KEYS_MAX	2
#define KEY_TEXT_SIZE	45	/* bytes of a key as text, terminating NUL included */
#define KEY_FILE_MAX	4096	/* bytes: keys and comments */
#define KEY_ID_FORMAT	"%08x"

/* The @count distinct keys of a file, in its order */
struct key_file {
	__u8 key[KEYS_MAX][KEY_SIZE];
	unsigned int count;
};

/*
 * Reads the file at @path, or stdin if that is NULL. White space, comments after "#" and byte
 * order marks are ignored. A file that all users can read, or that another user can change or
 * replace, is rejected.
 * Returns 0, or a negative errno and a message in @why (ERRMSG_SIZE bytes).
 */
int key_file_read(struct key_file *f, const char *path, char *why);

/* The same. @comments gets the file's comments, each as a line. */
int key_file_read_commented(struct key_file *f, char comments[KEY_FILE_MAX + 2], const char *path,
			    char *why);

/* Like key_file_read(), but it discards the keys. */
int key_file_check(const char *path, char *why);

/* Applies only those rules of access, to a file with another kind of secret. @what names it. */
int key_file_check_access(const char *what, const char *path, char *why);

/* Generates a key in the format of a key file, without a newline. */
void key_file_generate(char text[KEY_TEXT_SIZE]);

/* Writes @key in that format. */
void key_file_encode(char text[KEY_TEXT_SIZE], const __u8 key[KEY_SIZE]);

/* The *key ID*: a short hash that names @key, and is no secret. It is never 0. */
__u32 key_file_id(const __u8 key[KEY_SIZE]);

#endif /* COMMON_UTIL_KEY_FILE_H */
