// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * What a client may do
 *
 * The gateway acts on the ring with its own permissions. So it must apply the ring's owner, group
 * and mode to its clients, as may_attach() in the module does to members.
 */
#include <sodium.h>

#include "status/status.h"
#include "auth.h"

#define READ	4
#define WRITE	2

static const char *const needs[] = {
	[MAY_INSPECT] = "read or write",
	[MAY_READ] = "read",
	[MAY_SEND] = "write",
	[MAY_JOIN] = "read and write",
};

bool rights_is_token(const char *text, size_t len)
{
	return len == strlen(ringapp_opts.token) && !sodium_memcmp(text, ringapp_opts.token, len);
}

bool rights_need_no_token(struct peer_user *user, int fd)
{
	if (!ringapp_opts.token)
		return true;
	if (ringapp_opts_is_locked())
		return false;
	peer_identify(user, fd, false);
	return user->kind == PEER_LOCAL && user->uid == ringapp_opts.uid && !peer_is_confined(user);
}

/* With a token, the ring's mode is not checked: whoever has the token acts as the gateway. */
bool rights_are_checked(const struct endpoint *at)
{
	return !ringapp_opts.token && (!at->is_open || ringapp_opts.check_clients);
}

bool rights_is_admin(struct peer_user *user)
{
	bool has_id = !user->uid || (ringapp_opts.is_admin && user->uid == ringapp_opts.uid);

	return user->kind == PEER_LOCAL && has_id && !peer_is_confined(user);
}

/* As in the module, a container's root does not own the rings that the host's root has created. */
bool rights_is_owner(const struct peer_user *user, const struct ring_access *ring)
{
	return user->uid == ring->owner && (user->uid || !ring->has_default_owner);
}

/*
 * Returns the ring's mode, shifted so that the lowest digit applies to @user. Unknown groups get
 * what group and others share, and an unknown user what all users share.
 */
static unsigned int bits_of(const struct peer_user *user, const struct ring_access *ring)
{
	if (user->kind != PEER_LOCAL)
		return ring->mode >> 6 & ring->mode >> 3 & ring->mode;
	if (rights_is_owner(user, ring))
		return ring->mode >> 6;
	if (!user->groups)
		return ring->mode >> 3 & ring->mode;
	return peer_is_in_group(user, ring->group) ? ring->mode >> 3 : ring->mode;
}

static bool mode_allows(const struct peer_user *user, const struct ring_access *ring,
			enum permission need)
{
	unsigned int bits = bits_of(user, ring) & (READ | WRITE);

	if (need == MAY_INSPECT)
		return bits;
	if (need == MAY_READ)
		return bits & READ;
	return need == MAY_SEND ? bits & WRITE : bits == (READ | WRITE);
}

/* An administrator gets all rights, as in the module. */
static bool is_allowed(struct peer_user *user, const struct ring_access *ring, enum permission need)
{
	return mode_allows(user, ring, need) || rights_is_admin(user);
}

static __printf(3, 4) int deny(char **reason, int err, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	*reason = g_strdup_vprintf(fmt, args);
	va_end(args);
	return err;
}

/* "open" has no effect on local clients while "check-clients" is given. */
static const char *name_remedies(void)
{
	return ringapp_opts.check_clients ? "\"token FILE\"" : "\"token FILE\" or \"open\"";
}

static int deny_user(const struct peer_user *user, const struct ring_access *ring,
		     enum permission need, char **reason)
{
	if (user->kind != PEER_LOCAL)
		return deny(reason, -EACCES,
			    "permission denied: cannot identify the local user of this connection; keep it open until the reply, use a Unix socket, or give the gateway the option %s",
			    name_remedies());

	return deny(reason, -EACCES,
		    "permission denied: user %u needs %s permission on ring \"%s\", which has owner %u, group %u and mode %04o%s; change the ring's group or mode, or give the gateway the option %s",
		    user->uid, needs[need], ring->name, ring->owner, ring->group, ring->mode,
		    user->is_confined ? "; the client may be in a container" : "", name_remedies());
}

/* Without a ring, the metrics and the dashboard still describe the gateway. */
static bool needs_no_ring(struct peer_user *user, enum permission need)
{
	bool is_own = user->kind == PEER_LOCAL && user->uid == ringapp_opts.uid;

	return (is_own && need == MAY_INSPECT) || rights_is_admin(user);
}

static bool is_exempt(const struct peer_user *user)
{
	return user->kind == PEER_REMOTE && user->at->is_open;
}

int rights_check(struct peer_user *user, int fd, const char *name, enum permission need,
		 char **reason)
{
	const struct ring_access *ring;

	if (!rights_are_checked(user->at))
		return 0;

	peer_identify(user, fd, true);
	if (is_exempt(user))
		return 0;

	status_refresh();
	ring = status_access(name);
	if (ring)
		return is_allowed(user, ring, need) ? 0 : deny_user(user, ring, need, reason);

	if (needs_no_ring(user, need))
		return 0;
	return deny(reason, -ENOENT, "there is no ring \"%s\"%s", name,
		    dmring_host() ? ", or dmring-host is not running" : "");
}

const char *rights_recheck(struct peer_user *user, const struct ticket *ticket, const char *name,
			   enum permission need)
{
	const struct ring_access *ring;

	if (ticket)
		return rules_are_replaced_for_tickets() ? "the ticket key was replaced" : NULL;
	if (!name)
		return NULL;
	if (rules_are_replaced_at(user->at))
		return "the gateway's token or access options were replaced";
	if (!rights_are_checked(user->at) || is_exempt(user))
		return NULL;

	status_refresh();
	ring = status_access(name);
	if (ring && !is_allowed(user, ring, need))
		return "permission denied: the ring's owner, group or mode was changed";
	return NULL;
}

void rights_warn_if_open(const struct endpoint *at, const char *kind, const char *name)
{
	bool is_public = at->addr.len && !addr_is_loopback(&at->addr);

	if (!at->is_open || (!is_public && rights_are_checked(at)))
		return;

	log_info("warning: %s is open, so every %s that can connect uses %s %s with the permissions of user %u",
		 at->name, is_public ? "host" : "local user", kind, name, ringapp_opts.uid);
}
