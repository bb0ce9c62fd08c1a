/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ringctl init: a key and the recommended configuration for a new ring
 *
 * Functions that return int report their own errors and return an enum exit_status.
 */
#ifndef CTL_INIT_INIT_H
#define CTL_INIT_INIT_H

#include <limits.h>

#include "common/cli/args.h"
#include "common/conf/template.h"

/**
 * struct init - what the user has asked for
 * @ring: the contents of the configuration file
 * @dir: the directory of the files
 * @shares_address: two hosts differ only in their ports
 * @key: absolute path of the key file
 * @conf: absolute path of the configuration file
 * @state: absolute path of the state directory for a ringd that the user starts
 */
struct init {
	struct conf_template ring;
	const char *dir;
	bool shares_address;
	char key[PATH_MAX];
	char conf[PATH_MAX];
	char state[PATH_MAX];
};

/*
 * parse.c. init_parse() fills @in, except for the paths. @in starts as zeros, with the default in
 * @ring.has_tls. It resolves no host name.
 */
extern const struct arg_spec init_options[];
int init_parse(struct args *w, struct init *in);

/* Checks that @text, which messages call @what, can be one word of a configuration file. */
int init_check_word(const struct args *w, const char *what, const char *text);

/* platform.c: would this user run the ring on the kernel module of this machine? */
bool init_is_for_module(void);

/* text.c */
void init_print_steps(const struct init *in);

/* files.c: writes both files, or neither. */
int init_write_files(const struct init *in);

#endif /* CTL_INIT_INIT_H */
