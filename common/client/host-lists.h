/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The members, links, subscriptions, services and queue groups of one host, with a bounded size
 *
 * A snapshot is a JSON object, which ringd also sends to other hosts:
 *
 *	"error"		why the ring cannot be listed; such a snapshot has nothing else
 *	"node"		this host's node ID; 0 unless the ring has network scope
 *	"owner"		user ID of the ring's owner
 *	"time_ms", "max_lag_ms", "over_lag", "totals", "stats_cut", "troubles_cut", and the lists
 *			see "survey" in ringd-client.h
 *	"worst"		an object: if the list of members is cut, the worst of the omitted ones.
 *			Release 1.4 also has that for services
 *
 * These functions log nothing, and may run in any thread.
 */
#ifndef COMMON_CLIENT_HOST_LISTS_H
#define COMMON_CLIENT_HOST_LISTS_H

#include <sys/types.h>

#include "common/proto/ringd-client.h"

/* What a user is to a ring. Each role sees what the roles before it see. */
enum survey_role { SURVEY_READER, SURVEY_OWNER, SURVEY_ADMIN, SURVEY_ROLES };

extern const char *const host_lists_roles[SURVEY_ROLES];

/* The fields of each list's objects */
extern const struct out_field *const host_lists_fields[SURVEY_LISTS];

#define HOST_LISTS_RANKED	2	/* lists with an extra quarter of the budget */
#define HOST_LISTS_WORST	128	/* objects in a list of "worst" */

/*
 * Returns a new snapshot with the set @lists, as far as the kernel shows it to this process. As
 * text, each list has at most @budget bytes. Members and services get another quarter. Blocks.
 */
struct json_object *host_lists_collect(const char *ring, unsigned int lists, size_t budget);

/* Returns the array of "ringctl -j service show @ring", or NULL after a failure. Blocks. */
struct json_object *host_lists_offers(const char *ring);

/*
 * host-lists-services.c: The services of a snapshot
 */

/*
 * Sets the services of @snapshot, and their total. @rows is an array of this host's objects in the
 * kernel's list, each with "stats" from service_stats_json(). It is changed. The text of the result
 * has at most @room bytes.
 */
void host_lists_fit_services(struct json_object *snapshot, struct json_object *rows, size_t room);

/*
 * host-lists-filter.c: The part of a snapshot that a user may see
 */

/*
 * Adds the set @lists of @snapshot to @host, an element of "hosts" in a survey. @snapshot may be
 * any JSON value, and is changed. SURVEY_OWNER applies only if the snapshot's owner is @uid.
 */
void host_lists_filter(struct json_object *host, struct json_object *snapshot, unsigned int lists,
		       enum survey_role role, uid_t uid);

/* Sorts by ring, name and node. The nameless entry for all further services is last. */
void host_lists_sort_services(struct json_object *services);

/* Marks @host as one that has not answered. */
void host_lists_set_unanswered(struct json_object *host, const char *why, const char *error);

#endif /* COMMON_CLIENT_HOST_LISTS_H */
