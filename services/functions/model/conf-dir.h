/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reading and applying the definitions in functions.d */
#ifndef FUNCTIONS_MODEL_CONF_DIR_H
#define FUNCTIONS_MODEL_CONF_DIR_H

#include "definition.h"

/**
 * struct conf_dir - the contents of functions.d; initialize with zeros
 * @definitions: by name; each has its own hash in function.file
 * @digest: hash of all definitions, independent of their order and formatting
 * @error: the first error, or NULL. After an error, @definitions is incomplete
 * @location: file and line of @error. Only this goes into the table: @error may quote a secret
 */
struct conf_dir {
	GTree *definitions;
	char digest[JSON_HASH_SIZE];
	char *error;
	char *location;
};

/* Replaces @conf with the definitions for @ring in the .conf files of @dir. @dir need not exist. */
void conf_dir_read(struct conf_dir *conf, const char *dir, const char *ring);

/* Writes the definitions that have changed since they were last applied. */
void conf_dir_apply(const struct conf_dir *conf, struct batch *b);

/* Why the definitions cannot be applied to @m, for other hosts to show; or NULL. Free it. */
char *conf_dir_check(const struct conf_dir *conf, const struct model *m);

#endif /* FUNCTIONS_MODEL_CONF_DIR_H */
