// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * What a client may do
 *
 * The gateway acts on the ring with its own permissions. So it must apply the ring's owner, group
 * and mode to its clients, as may_attach() in the module does to members.
 */
#include <sys/stat.h>

#include <sodium.h>

#include "common/util/files.h"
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
bool rights_are_checked(void)
{
	return ringapp_opts.check_clients && !ringapp_opts.token;
}

bool rights_is_admin(struct peer_user *user)
{
	bool has_id = !user->uid || (ringapp_opts.is_admin && user->uid == ringapp_opts.uid);

	return has_id && !peer_is_confined(user);
}

/*
 * Returns the ring's mode, shifted so that the lowest digit applies to @user. Unknown groups get
 * what group and others share.
 */
static unsigned int bits_of(const struct peer_user *user, const struct ring_access *ring)
{
	if (user->uid == ring->owner)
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

static int check_local(struct peer_user *user, const char *name, enum permission need,
		       char **reason)
{
	const struct ring_access *ring = status_access(name);

	/* Without a ring, the metrics and the dashboard still describe the gateway. */
	if (!ring && (rights_is_admin(user) ||
		      (user->uid == ringapp_opts.uid && need == MAY_INSPECT)))
		return 0;
	if (!ring)
		return deny(reason, -ENOENT, "there is no ring \"%s\"", name);
	if (is_allowed(user, ring, need))
		return 0;
	return deny(reason, -EACCES,
		    "permission denied: user %u needs %s permission on ring \"%s\", which has owner %u, group %u and mode %04o%s",
		    user->uid, needs[need], name, ring->owner, ring->group, ring->mode,
		    user->is_confined ? "; the client may be in a container" : "");
}

int rights_check(struct peer_user *user, int fd, const char *ring, enum permission need,
		 char **reason)
{
	if (!rights_are_checked())
		return 0;
	peer_identify(user, fd, true);
	if (user->kind == PEER_REMOTE && (ringapp_opts.open || user->at_open_port))
		return 0;
	if (user->kind != PEER_LOCAL)
		return deny(reason, -EACCES,
			    "permission denied: cannot identify the local user of this connection");
	status_refresh();
	return check_local(user, ring, need, reason);
}

bool rights_are_revoked(struct peer_user *user, const char *name, enum permission need)
{
	const struct ring_access *ring = user->kind == PEER_LOCAL ? status_access(name) : NULL;

	return ring && !is_allowed(user, ring, need);
}

static bool has_mode(const char *path, mode_t bits)
{
	struct stat st;

	return !stat(path, &st) && st.st_mode & bits;
}

static void warn(const char *who, const char *advice)
{
	log_info("warning: %s can use ring %s with the permissions of user %u; %s", who,
		 ringapp_opts.ring, ringapp_opts.uid, advice);
}

static void warn_if_public(const char *who, const char *path)
{
	g_autofree char *advice = NULL;

	if (!path || !has_mode(path, 0006))
		return;

	advice = g_strconcat("run \"chmod o=\" on that file", path_mount_hint(path), NULL);
	warn(who, advice);
}

void rights_warn_if_wider(const struct endpoint *at)
{
	warn_if_public("every user who can open the token file", ringapp_opts.token_file);
	warn_if_public("every user who can open the ticket key", ringapp_opts.ticket_file);
	if (ringapp_opts.token)
		return;
	if (at->addr.len && !addr_is_loopback(&at->addr))
		warn("every host that can connect", "use \"token FILE\" instead of \"open\"");
	if (ringapp_opts.check_clients)
		return;
	if (at->addr.len)
		warn("every local user", "add \"check-clients\" or \"token FILE\"");
	else if (has_mode(at->name, 0022))
		warn("every user who may write to the socket", "add \"check-clients\"");
}
