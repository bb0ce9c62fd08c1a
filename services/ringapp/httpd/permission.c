// SPDX-License-Identifier: GPL-2.0-or-later
/* The permissions of an HTTP client on a ring */
#include "common/netlink/format.h"
#include "status/status.h"
#include "httpd.h"

bool permission_check(struct request *req, const char *ring, enum permission need)
{
	g_autofree char *reason = NULL;
	int err = rights_check(req->user, request_fd(req), ring, need, &reason);

	req->ring = ring;
	req->need = need;
	if (err)
		request_fail(req, err, reason);
	return !err;
}

static unsigned int hidden_by_role(struct request *req)
{
	const struct ring_access *ring;

	if (ringapp_opts.token)
		return 0;
	peer_identify(req->user, request_fd(req), rights_are_checked(req->user->at));
	if (req->user->kind != PEER_LOCAL)
		return OUT_OWNER | OUT_ADMIN;
	if (rights_is_admin(req->user))
		return 0;
	status_refresh();
	ring = status_access(ringapp_opts.ring);
	return ring && rights_is_owner(req->user, ring) ? OUT_ADMIN : OUT_OWNER | OUT_ADMIN;
}

unsigned int permission_hidden_fields(struct request *req)
{
	g_autofree char *reason = NULL;
	int err = rights_check(req->user, request_fd(req), ringapp_opts.ring, MAY_READ, &reason);

	return hidden_by_role(req) | (err ? STATUS_HIDE_CLUSTER | STATUS_HIDE_NAMES : 0);
}
