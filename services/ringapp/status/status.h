/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the kernel reports about the ring, its services and its permissions */
#ifndef RINGAPP_STATUS_STATUS_H
#define RINGAPP_STATUS_STATUS_H

#include <stdbool.h>
#include <linux/dmring.h>

#include "common/ev/json-util.h"

/* Who may attach to a ring */
struct ring_access {
	char name[DMRING_NAME_SIZE];
	__u32 owner;
	__u32 group;
	__u32 mode;
};

/* Starts recording the ring's events. Returns an exit status. */
int status_init(void);

/*
 * The response to "?status", see ringapp(1). NULL if the ring does not exist. @hidden is as for
 * out_keep_public().
 */
struct json_object *status_snapshot(unsigned int hidden);

/* Sees each snapshot, and may add to it. Its "services" still include the internal names. */
typedef void (*status_review_fn)(struct json_object *snapshot);
void status_set_review(status_review_fn fn);

/* This host's name, proxy, member count and links. NULL if the ring does not exist. */
struct json_object *status_of_host(void);

/* The sorted names of the services that clients can call. Free with g_strfreev(). */
char **status_service_names(void);

/* Does an HTTP application offer @service, or does its manager wait for it to come up? */
bool status_has_application(const char *service);

/* Brings the results of status_access() up to date. Call it first. */
void status_refresh(void);

/* Valid until the next status_refresh(). NULL if @ring does not exist. */
const struct ring_access *status_access(const char *ring);

/*
 * directory.c: What the ring's services have declared about themselves. The answers may be a second
 * old.
 */

/* Is @service an HTTP application, or has it been one? */
bool directory_is_application(const char *service);

/* Does a server of @service have the option "any-origin"? */
bool directory_allows_any_origin(const char *service);

#endif /* RINGAPP_STATUS_STATUS_H */
