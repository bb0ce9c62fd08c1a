/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Permission checks against a ring's owner, group and mode.
 */
#ifndef _DMRING_UTIL_PERMISSION_H
#define _DMRING_UTIL_PERMISSION_H

#include <linux/types.h>
#include <linux/uidgid.h>

struct cred;
struct net;
struct sock;
struct user_namespace;

/* A copy of the options that decide about access */
struct dmring_permission {
	kuid_t uid;	/* INVALID_UID if nobody has the owner's rights */
	kgid_t gid;
	u32 mode;
	const struct user_namespace *control_ns;	/* of a control ring, or else NULL */
};

/* Is this a control ring whose mode grants nothing to @cred, whatever that mode is? */
bool dmring_permission_excludes(const struct dmring_permission *perm, const struct cred *cred);

/* What the mode grants to @cred: MAY_READ, MAY_WRITE, both or 0. Capabilities do not count. */
unsigned int dmring_permission_of(const struct dmring_permission *perm, const struct cred *cred);

/*
 * May the netlink socket @sk read a ring in @net? That needs read permission or CAP_NET_ADMIN,
 * which does not count in a container. As for a file, the credentials of the process that opened
 * the socket count. Any task context.
 */
bool dmring_socket_may_read(const struct dmring_permission *perm, const struct net *net,
			    struct sock *sk);

#endif /* _DMRING_UTIL_PERMISSION_H */
