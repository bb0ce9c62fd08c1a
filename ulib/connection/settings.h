/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the settings that each member of a connection gets */
#ifndef DMRING_CONNECTION_SETTINGS_H
#define DMRING_CONNECTION_SETTINGS_H

#include "connection.h"

enum setting_kind { SET_TOPIC, SET_PREFIX, SET_SERVICE };

/* These need settings_lock instead of the lock. In the first three, @member may be NULL. */
int dmring_conn_add_setting(struct connection *c, struct dmring *member, enum setting_kind kind,
			    const void *name, size_t len, __u32 *number);
int dmring_conn_remove_setting(struct connection *c, struct dmring *member, enum setting_kind kind,
			       const void *name, size_t len);
/*
 * Returns false if @only_spare, for a kernel ring, has kept a service with queued requests. Clears
 * *@has_heirs unless other servers will get the unseen one-way requests of all withdrawn services.
 */
bool dmring_conn_withdraw_all(struct connection *c, struct dmring *member, bool only_spare,
			      bool *has_heirs);
/* Give a new @member the status and the ballot. */
int dmring_conn_begin_member(struct connection *c, struct dmring *member);
/* Give it the subscriptions and services that it lacks. */
int dmring_conn_restore(struct connection *c, struct dmring *member);
/* Give it the changes that were deferred. */
int dmring_conn_apply_deferred(struct connection *c, struct dmring *member);
void dmring_conn_free_settings(struct connection *c);
/* With either lock: does the program offer @service, or did it until the drain? Sets *@number. */
bool dmring_conn_find_service(struct connection *c, const char *service, __u32 *number);
/* With either lock: the name of such a service by its @number, or NULL */
const char *dmring_conn_service_name(struct connection *c, __u32 number);
/* With either lock: the program's number for the member's @handle of a service */
__u32 dmring_conn_service_number(const struct connection *c, __u32 handle);
/* With either lock: the reverse. An earlier member's service gets a handle that is not in use. */
__u32 dmring_conn_service_handle(const struct connection *c, __u32 number);

#endif /* DMRING_CONNECTION_SETTINGS_H */
