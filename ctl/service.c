// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl service: listing the services that members offer, and reserving their names
 */
#include <stdlib.h>

#include <libmnl/libmnl.h>

#include "common/cli/verb.h"
#include "common/netlink/genl.h"
#include "common/netlink/reservations.h"

static int service_show(struct args *w)
{
	return request_table(w, DMRING_CMD_SERVICE_GET, DMRING_A_SERVICE, fields_service);
}

static int replace_users(const char *ring, const char *service, const struct reservations *users)
{
	struct nlmsghdr *nlh = reservations_request(ring, DMRING_RESERVED_BY_HAND, service, users);
	int status = nl_do(nlh, NULL, NULL);

	free(nlh);
	return status;
}

static int service_reserve(struct args *w)
{
	struct reservations users = { 0 };
	const char *ring, *service;
	int status = STATUS_USAGE;

	if (!args_ring(w, &ring) && !reservations_parse_name(w, &service) &&
	    !reservations_parse_users(w, service, &users))
		status = replace_users(ring, service, &users);
	reservations_free(&users);
	return status;
}

static int service_release(struct args *w)
{
	const char *ring, *service;

	if (args_ring(w, &ring) || reservations_parse_name(w, &service) || args_end(w))
		return STATUS_USAGE;
	return replace_users(ring, service, &(struct reservations){ 0 });
}

static int service_reserved(struct args *w)
{
	return request_table(w, DMRING_CMD_RESERVATION_GET, DMRING_A_RESERVATION,
			     fields_reservation);
}

const struct verb service_verbs[] = {
	VERB("show", "[NAME]", service_show,
	     .help = "Show the services that members offer on each host.",
	     .example = "ringctl service show fleet"),
	VERB("reserve", "NAME SERVICE", service_reserve, .options = reservations_options,
	     .help = "Let only the given users offer SERVICE on this host.",
	     .example = "ringctl service reserve fleet shop user www-data"),
	VERB("release", "NAME SERVICE", service_release,
	     .help = "Undo \"service reserve\".",
	     .example = "ringctl service release fleet shop"),
	VERB("reserved", "[NAME]", service_reserved,
	     .help = "Show the reservations on this host.",
	     .example = "ringctl service reserved fleet"),
	{ }
};
