/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The object "health" of "?status": the verdict on the ring, its hosts and its services */
#ifndef RINGAPP_DASHBOARD_VERDICT_H
#define RINGAPP_DASHBOARD_VERDICT_H

#include "common/ev/json-util.h"

/**
 * struct facts - what the kernel does not know
 * @ringd: ringd's response to "show", or NULL
 * @ringd_error: why ringd has not responded; also NULL if it has not been asked yet
 * @functions: the reply of SERVICE_OF_FUNCTIONS, or NULL
 * @names: the names that hosts have reported, by node ID
 */
struct facts {
	struct json_object *ringd;
	char *ringd_error;
	struct json_object *functions;
	struct json_object *names;
};

/* @all is a snapshot as a status_review_fn gets it. ringapp(1) describes the result. */
struct json_object *verdict_of(struct json_object *all, const struct facts *facts);

#endif /* RINGAPP_DASHBOARD_VERDICT_H */
