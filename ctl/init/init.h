/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ringctl init: a key and the recommended configuration for a new ring
 *
 * Functions that return int report their own errors and return an enum exit_status.
 */
#ifndef CTL_INIT_INIT_H
#define CTL_INIT_INIT_H

#include <limits.h>
#include <stdio.h>

#include <linux/dmring.h>

#include "common/cli/args.h"

#define INIT_HOST_SIZE	256	/* bytes: the longest DNS name, brackets and a NUL */

/**
 * struct init_host - a host of the new ring
 * @addr: its name or address as in a "peer" line, without the port
 * @port: in host byte order
 */
struct init_host {
	char addr[INIT_HOST_SIZE];
	unsigned int port;
};

/**
 * struct init - what the user has asked for
 * @name: the ring
 * @dir: the directory of the files
 * @group: the group that may use the ring, or NULL
 * @has_tls: the ring gets "encrypt tls"
 * @hosts: in the order of their node IDs
 * @count: number of @hosts
 * @shares_address: two hosts differ only in their ports
 * @key: absolute path of the key file
 * @conf: absolute path of the configuration file
 * @state: absolute path of the state directory for a ringd that the user starts
 */
struct init {
	const char *name;
	const char *dir;
	const char *group;
	bool has_tls;
	struct init_host hosts[DMRING_HOSTS_MAX];
	unsigned int count;
	bool shares_address;
	char key[PATH_MAX];
	char conf[PATH_MAX];
	char state[PATH_MAX];
};

/*
 * parse.c. init_parse() fills @in, except for the paths. @in starts as zeros, with the default in
 * @has_tls. It resolves no host name.
 */
extern const struct arg_spec init_options[];
int init_parse(struct args *w, struct init *in);

/* Checks that @text, which messages call @what, can be one word of a configuration file. */
int init_check_word(const struct args *w, const char *what, const char *text);

/* platform.c: would this user run the ring on the kernel module of this machine? */
bool init_is_for_module(void);

/* text.c */
void init_print_conf(FILE *to, const struct init *in);
void init_print_steps(const struct init *in);

/* files.c: writes both files, or neither. */
int init_write_files(const struct init *in);

#endif /* CTL_INIT_INIT_H */
