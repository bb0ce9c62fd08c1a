// SPDX-License-Identifier: GPL-2.0-only
/*
 * Permission checks against a ring's owner, group and mode.
 *
 * Locking: sk_callback_lock keeps a socket's file alive while its credentials are read.
 */
#include <linux/bsearch.h>
#include <linux/capability.h>
#include <linux/cred.h>
#include <linux/fs.h>
#include <net/sock.h>

#include "permission.h"

static int compare_groups(const void *a, const void *b)
{
	kgid_t x = *(const kgid_t *)a, y = *(const kgid_t *)b;

	return gid_gt(x, y) - gid_lt(x, y);
}

/* in_group_p() works only for the current task, and groups_search() is not exported. */
static bool in_group(const struct cred *cred, kgid_t gid)
{
	const struct group_info *sorted = cred->group_info;

	return gid_eq(cred->fsgid, gid) ||
	       bsearch(&gid, sorted->gid, sorted->ngroups, sizeof(gid), compare_groups);
}

/*
 * A member of a control ring can run commands on every host. Root owns that ring, and the root of a
 * container usually has the same ID. So root needs its capability, and other user namespaces are
 * kept out.
 */
bool dmring_permission_excludes(const struct dmring_permission *perm, const struct cred *cred)
{
	if (!perm->control_ns)
		return false;

	return cred->user_ns != perm->control_ns ||
	       uid_eq(cred->fsuid, make_kuid(cred->user_ns, 0));
}

unsigned int dmring_permission_of(const struct dmring_permission *perm, const struct cred *cred)
{
	unsigned int mode = perm->mode;

	if (dmring_permission_excludes(perm, cred))
		return 0;

	if (uid_eq(cred->fsuid, perm->uid))
		mode >>= 6;
	else if (in_group(cred, perm->gid))
		mode >>= 3;
	return mode & (MAY_READ | MAY_WRITE);
}

bool dmring_socket_may_read(const struct dmring_permission *perm, const struct net *net,
			    struct sock *sk)
{
	const struct file *file;
	bool allowed;

	read_lock_bh(&sk->sk_callback_lock);
	file = sk->sk_socket ? sk->sk_socket->file : NULL;
	allowed = file && (dmring_permission_of(perm, file->f_cred) & MAY_READ ||
			   (net_eq(sock_net(sk), net) &&
			    file_ns_capable(file, net->user_ns, CAP_NET_ADMIN)));
	read_unlock_bh(&sk->sk_callback_lock);
	return allowed;
}
