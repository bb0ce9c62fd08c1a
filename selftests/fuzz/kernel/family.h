/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The module's netlink family. Commands and attributes come from the kernel's policy dump, so new
 * ones are used without a change here.
 */
#ifndef FUZZ_KERNEL_FAMILY_H
#define FUZZ_KERNEL_FAMILY_H

#include <libmnl/libmnl.h>

#include "selftests/lib/rig.h"

#define FAMILY_COMMANDS	64
#define FAMILY_ATTRS	64

/* An entry of a policy. @min and @max bound a number or a length. */
struct attribute {
	uint32_t type;			/* NL_ATTR_TYPE_*; 0 if the kernel rejects it */
	uint64_t min;
	uint64_t max;
	const struct attribute *nested;	/* FAMILY_ATTRS entries, or NULL */
};

struct command {
	bool does;
	bool dumps;
	uint16_t object;		/* its top-level nest */
	const struct attribute *attrs;	/* FAMILY_ATTRS entries: the policy of that nest */
};

/* Receives the nest of each object in a reply. */
typedef void (*family_reply_fn)(const struct nlattr *object, void *arg);

void family_init(void);
/* A command that does not exist neither does nor dumps. */
const struct command *family_command(unsigned int cmd);

/* Starts a request about @ring, which may be NULL. */
void family_request(struct rig_req *r, unsigned int cmd, bool dump, const char *ring);
/* Sends as the current user. Returns 0 or -errno; -ECOMM if the reply was lost. */
int family_send(struct rig_req *r, unsigned int host, family_reply_fn fn, void *arg);
/* The same under the plan of fault.c */
int family_send_injected(struct rig_req *r, unsigned int host, family_reply_fn fn, void *arg);
/* Closes the sockets that are kept for @host. */
void family_close(unsigned int host);

/* The value of attribute @type in @nest; 0 if it is missing, and 1 for a flag */
uint64_t family_find(const struct nlattr *nest, uint16_t type);

#endif /* FUZZ_KERNEL_FAMILY_H */
