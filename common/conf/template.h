/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The configuration file of a new ring, as "ringctl init" and "dmring-host cluster" write it */
#ifndef COMMON_CONF_TEMPLATE_H
#define COMMON_CONF_TEMPLATE_H

#include <stdbool.h>
#include <stdio.h>

#include <linux/dmring.h>

#define TEMPLATE_ADDR_SIZE	256	/* bytes: the longest DNS name, brackets and a NUL */

/**
 * struct template_host - a host of the new ring
 * @addr: its name or address as in a "peer" line, without the port
 * @port: in host byte order
 */
struct template_host {
	char addr[TEMPLATE_ADDR_SIZE];
	unsigned int port;
};

/**
 * struct conf_template - what differs between such files
 * @name: the ring
 * @key: absolute path of the key file
 * @group: the group that may use the ring, or NULL
 * @has_tls: the ring gets "encrypt tls"
 * @hosts: in the order of their node IDs
 * @count: number of @hosts
 * @node: the node ID of the file's host, if it cannot find itself by its address; else 0
 * @table_dir: the directory of the table's file, or NULL to comment out the table's lines
 * @more: further lines, or NULL
 */
struct conf_template {
	const char *name;
	const char *key;
	const char *group;
	bool has_tls;
	struct template_host hosts[DMRING_HOSTS_MAX];
	unsigned int count;
	unsigned int node;
	const char *table_dir;
	const char *more;
};

void conf_print_template(FILE *to, const struct conf_template *t);

#endif /* COMMON_CONF_TEMPLATE_H */
