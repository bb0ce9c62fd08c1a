/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store-bench: the interface of a key-value store. Any failure exits the program. */
#ifndef BENCH_STORE_H
#define BENCH_STORE_H

#include <err.h>
#include <stdbool.h>
#include <stddef.h>

#define KEY_LEN		16
#define VALUE_LEN	64

/**
 * struct store - a store; a process has one connection, so its state is static
 * @name: as given on the command line
 * @open: connects to the store on this host; @where is a ring or an IPv4 address
 * @get: reads a key, which must exist
 * @put: writes a key, and waits until that is durable
 * @update: reads a key, and writes it unless it has changed; returns false after a conflict
 */
struct store {
	const char *name;
	void (*open)(const char *where);
	void (*get)(const char *key);
	void (*put)(const char *key, const void *value);
	bool (*update)(const char *key, const void *value);
};

extern const struct store store_table, store_table_local, store_etcd;

/* etcd.c, also for dmring-compare. A value that was read is valid until the next read. */
void etcd_open(const char *address);
const void *etcd_read(const char *key, size_t *len);
void etcd_write(const char *key, const void *value, size_t len);

/* grpc.c: a connection to port @port of an IPv4 address, with one call at a time */

#define ETCD_VALUE_MAX	(128 << 10)

/* It is too large to be cleared or copied for each call. */
struct message {
	size_t len;
	unsigned char data[ETCD_VALUE_MAX + 1024];
};

void grpc_open(const char *address, int port);
void grpc_call(const char *path, const struct message *request, struct message *reply);

#endif /* BENCH_STORE_H */
