/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creating, changing and deleting the kernel's rings according to the configuration */
#ifndef RINGD_PROVISION_H
#define RINGD_PROVISION_H

#include "common/conf/config.h"
#include "kernel/kernel.h"

/**
 * struct made - the context for provisioning rings
 * @kernel: netlink sockets
 * @file: the parsed configuration
 * @dir: path of the state directory
 * @from: the configuration's name, which the kernel stores with each ring
 * @rejected: provision_ring() has left a ring's option unchanged; the caller clears it
 */
struct provision {
	struct kernel *kernel;
	const struct conf *file;
	const char *dir;
	char from[DMRING_CONF_SIZE];
	bool rejected;
};

/* The results of reserved_file_load() */
struct saved_names {
	int err;
	struct reservations reserved;
};

/* Computes the name of the file @path for provision_init(). Waits for the disk; logs its error. */
int provision_origin(const char *path, char origin[DMRING_CONF_SIZE]);

void provision_init(struct provision *p, struct kernel *kernel, const struct conf *file,
		    const char *origin, const char *dir);

/*
 * Creates the ring, or changes the existing ring. Logs each change. If an option cannot be changed,
 * logs that and leaves the ring as it is. Returns 0 if the ring exists now, else an exit status.
 * @names: those of the functions of a ring that starts, else NULL
 * @note: a new ring has this note from its first moment
 */
int provision_ring(struct provision *p, const struct conf_ring *conf,
		   const struct saved_names *names, u64 note);

/* Deletes a ring. Returns 0 or a negative errno. */
int provision_delete(struct provision *p, const char *ring);

/* Deletes the rings that came from this configuration file, unless @keep returns true. */
void provision_delete_others(struct provision *p, bool (*keep)(void *arg, const char *ring),
			     void *arg);

#endif /* RINGD_PROVISION_H */
