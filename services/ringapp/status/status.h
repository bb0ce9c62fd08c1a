/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the kernel reports about the ring, its services and its permissions */
#ifndef RINGAPP_STATUS_STATUS_H
#define RINGAPP_STATUS_STATUS_H

#include <linux/dmring.h>

#include "common/ev/json-util.h"

/* The permissions that decide who may attach to a ring */
struct ring_access {
	char name[DMRING_NAME_SIZE];
	__u32 owner;
	__u32 group;
	__u32 mode;
};

/* Starts recording the ring's events. Returns an exit status. */
int status_init(void);

/*
 * Returns the response to "?status", see ringapp-http(7), or NULL if the ring does not exist.
 * @hidden has the flags, OUT_OWNER and OUT_ADMIN, of the fields to leave out.
 */
struct json_object *status_snapshot(unsigned int hidden);

/* This hook may add to each snapshot. The list "services" still has ringapp's internal names. */
typedef void (*status_review_fn)(struct json_object *snapshot);
void status_set_review(status_review_fn fn);

/* Returns this host's name, proxy, member count and links, or NULL if the ring does not exist. */
struct json_object *status_of_host(void);

/* Returns the sorted names of the services that clients can call, for g_strfreev(). */
char **status_service_names(void);

/* Does an HTTP application offer @service, or does its manager wait for it to come up? */
bool status_has_application(const char *service);

/* Updates the cache that status_access() reads. Call it before status_access(). */
void status_refresh(void);

/* Returns the permissions of @ring, valid until status_refresh(), or NULL if it does not exist. */
const struct ring_access *status_access(const char *ring);

/* directory.c: Which kind of service a name is. The answers may be a second old. */

/* Is @service an HTTP application, or has it been one? */
bool directory_is_application(const char *service);

/* Does a server of @service have the option "any-origin"? */
bool directory_allows_any_origin(const char *service);

#endif /* RINGAPP_STATUS_STATUS_H */
