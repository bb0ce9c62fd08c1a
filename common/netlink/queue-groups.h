/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The bindings of queue groups: their syntax, their sets and their netlink messages */
#ifndef COMMON_NETLINK_QUEUE_GROUPS_H
#define COMMON_NETLINK_QUEUE_GROUPS_H

#include <stdbool.h>
#include <linux/dmring_netlink.h>

#include "common/cli/args.h"
#include "topic.h"

/* Half the kernel's limit, so that a reload can add all new bindings before it removes any */
#define BINDINGS_MAX		(DMRING_QUEUE_GROUPS_MAX / 2)
#define BINDING_TEXT_SIZE	(DMRING_NAME_SIZE + sizeof(" prefix ") + TOPIC_TEXT_SIZE)
#define EMPTY_PREFIX		"\"\""	/* a word of the file cannot be empty */

#define NO_QUEUE_GROUPS		"this host runs the module or dmring-host of release 1.4, which has no queue groups; finish its upgrade first"

struct nlmsghdr;

/* A topic or a prefix of the queue group @service. Unused bytes are zero. */
struct binding {
	char service[DMRING_NAME_SIZE];
	bool is_prefix;
	__u8 topic_len;
	char topic[DMRING_TOPIC_MAX];
};

/* In the order of addition, and without duplicates; initialize with zeros */
struct bindings {
	struct binding *entry;
	unsigned int count;
};

void bindings_add(struct bindings *set, const struct binding *b);
bool bindings_contain(const struct bindings *set, const struct binding *b);
/* @to must be empty. */
void bindings_copy(struct bindings *to, const struct bindings *from);
void bindings_free(struct bindings *set);

/* Writes "billing prefix orders." to @to, and returns @to. */
char *binding_format(char to[BINDING_TEXT_SIZE], const struct binding *b);

/* The options that follow the service name, for help and completion */
extern const struct arg_spec bindings_options[];

/* These return an enum exit_status. The first consumes a name, as dmring_service_name() does. */
int bindings_parse_service(struct args *w, char service[DMRING_NAME_SIZE]);
/* Consumes one or more of "topic TOPIC" and "prefix PREFIX", and adds them to @set. */
int bindings_parse(struct args *w, const char service[DMRING_NAME_SIZE], struct bindings *set);

/*
 * Returns the request DMRING_CMD_QUEUE_GROUP_ADD or _DEL, for free(). If @b has neither a topic nor
 * a prefix, it stands for all bindings of its service.
 */
struct nlmsghdr *binding_request(__u8 cmd, const char *ring, enum dmring_reserved_by source,
				 const struct binding *b);

/* Reads a DMRING_A_QUEUE_GROUP. Returns false if it is incomplete. */
bool binding_read(struct binding *to, const struct nlattr *nest);

/* The fields of a DMRING_A_QUEUE_GROUP. The topic is last, because it may contain spaces. */
extern const struct out_field binding_fields[];

#endif /* COMMON_NETLINK_QUEUE_GROUPS_H */
