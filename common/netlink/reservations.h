/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sets of reserved service names, and the request that hands one to the kernel */
#ifndef COMMON_NETLINK_RESERVATIONS_H
#define COMMON_NETLINK_RESERVATIONS_H

#include <stdbool.h>
#include <linux/dmring_netlink.h>

#include "common/cli/args.h"

struct nlmsghdr;

/* @name is padded with NUL bytes. */
struct reservation {
	char name[DMRING_NAME_SIZE];
	__u32 uid;
};

/* Sorted and without duplicates; initialize with zeros */
struct reservations {
	struct reservation *entry;
	unsigned int count;
};

/* Returns false, and adds nothing, if the set has DMRING_RESERVATIONS_MAX other entries. */
bool reservations_add(struct reservations *r, const char *name, __u32 uid);
bool reservations_contain(const struct reservations *r, const struct reservation *entry);
bool reservations_equal(const struct reservations *a, const struct reservations *b);
/* @to must be empty. */
void reservations_copy(struct reservations *to, const struct reservations *from);
void reservations_free(struct reservations *r);

/* The options that follow the service name, for help and completion */
extern const struct arg_spec reservations_options[];

/* These return an enum exit_status. The first consumes a name or a prefix, and abbreviates it. */
int reservations_parse_name(struct args *w, char name[DMRING_NAME_SIZE]);
/* Adds the entries of "user USER [user USER]..." for @name to @r. */
int reservations_parse_users(struct args *w, const char *name, struct reservations *r);

/*
 * Returns the request, for free(), that makes @r the reservations of @source on @ring. It replaces
 * only those of the name @only, unless that is NULL.
 */
struct nlmsghdr *reservations_request(const char *ring, enum dmring_reserved_by source,
				      const char *only, const struct reservations *r);

#endif /* COMMON_NETLINK_RESERVATIONS_H */
