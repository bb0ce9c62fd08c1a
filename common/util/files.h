/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reading and checking of the files that an administrator provides */
#ifndef COMMON_UTIL_FILES_H
#define COMMON_UTIL_FILES_H

#include <stdbool.h>
#include <sys/types.h>

#include "common/text/decode.h"

/* Reading of text files, with error messages. The path "-" means stdin. */

#define TEXT_TABLE_MAX	1000000000	/* bytes of an exported table */

/*
 * Returns a configuration file as UTF-8 with line feeds, for free().
 * Logs the error and returns NULL if the file cannot be read or decoded.
 */
char *text_read(const char *path);

/* The same for a table in JSON, which may be larger and keeps its line endings */
char *text_read_table(const char *path);

/* Returns the name of @path in messages. */
const char *text_name(const char *path);

/* Checks that no other user can change a file that a privileged program relies on */

/*
 * Is @uid root, this process's user, or the owner of "/"? In a user namespace, "/" usually belongs
 * to the host's root, who appears there as the overflow user.
 */
bool trusted_user(uid_t uid);

/*
 * Checks that only trusted users can change or replace the file or directory at @path. This covers
 * each directory and symbolic link on the way, so the result stays true: call this before open().
 *
 * Returns 0, -EPERM, or the negative errno of the lookup. The message in @why (ERRMSG_SIZE bytes)
 * names the path as @what, such as "key file", and has the command that corrects the fault.
 */
int trusted_path_check(const char *what, const char *path, char *why);

bool path_is_read_only(const char *path);

/* The text that must follow advice to run chmod or chown on @path. It is "" for a writable file. */
const char *path_mount_hint(const char *path);

#endif /* COMMON_UTIL_FILES_H */
