/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parser of dmring.conf. config.h has the result and the usual entry point. */
#ifndef COMMON_CONF_PARSE_H
#define COMMON_CONF_PARSE_H

#include <stdbool.h>

struct conf;

/*
 * Collects the ring names, node IDs and tables in the file at @path ("-": stdin). Errors are logged
 * and change the result from STATUS_OK, but @f still gets everything that could be parsed.
 */
int conf_read_names(const char *path, struct conf *f);

/* Does the file have nothing but comments? False, with a message, if it cannot be read. */
bool conf_is_empty(const char *path);

#endif /* COMMON_CONF_PARSE_H */
