// SPDX-License-Identifier: GPL-2.0-or-later
/* Identification of a connection's user. TCP has no SO_PEERCRED, so it needs sock_diag(7). */
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <unistd.h>

#include "common/util/container.h"
#include "monitor/monitor.h"
#include "auth.h"

#define OVERFLOW_UID	65534
#define GROUPS_AGE_S	1

/* In a user namespace, all unmapped users appear as OVERFLOW_UID, which then identifies nobody. */
static bool may_be_unmapped(uid_t uid)
{
	g_autofree char *map = NULL;

	return uid == OVERFLOW_UID && g_file_get_contents("/proc/self/uid_map", &map, NULL, NULL) &&
	       !strstr(map, " 4294967295");
}

static void set_user(struct peer_user *user, uid_t uid)
{
	user->kind = may_be_unmapped(uid) ? PEER_UNKNOWN : PEER_LOCAL;
	user->uid = uid;
}

static void set_groups(struct peer_user *user, gid_t primary, const gid_t *others, size_t count)
{
	user->groups = g_array_new(false, false, sizeof(gid_t));
	g_array_append_val(user->groups, primary);
	g_array_append_vals(user->groups, others, count);
}

static gid_t group_buffer[NGROUPS_MAX];

static void identify_unix(struct peer_user *user, int fd)
{
	struct ucred cred;
	socklen_t len = sizeof(cred), groups_len = sizeof(group_buffer);

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &cred, &len))
		return;
	set_user(user, cred.uid);
	if (!cred.uid || cred.uid == ringapp_opts.uid)
		user->is_confined = container_confines_peer(fd);
	if (user->kind == PEER_LOCAL &&
	    !getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, group_buffer, &groups_len))
		set_groups(user, cred.gid, group_buffer, groups_len / sizeof(gid_t));
}

/* A container's user often has no entry, and gets its groups from the runtime. */
static void take_own_groups(struct peer_user *user)
{
	int count = getgroups(G_N_ELEMENTS(group_buffer), group_buffer);

	if (count >= 0)
		set_groups(user, getegid(), group_buffer, count);
}

static void look_up_groups(struct peer_user *user)
{
	const struct passwd *entry = getpwuid(user->uid);
	int count = G_N_ELEMENTS(group_buffer);
	gid_t primary = entry ? entry->pw_gid : 0;

	if (!entry && user->uid == geteuid())
		take_own_groups(user);
	else if (entry && getgrouplist(entry->pw_name, primary, group_buffer, &count) >= 0)
		set_groups(user, primary, group_buffer, count);
}

/* The user database costs several times as much as a request, and proxies connect for each one. */
static void recall_groups(struct peer_user *user)
{
	static struct {
		uid_t uid;
		GArray *groups;
		double expires;
	} cache[16];
	typeof(*cache) *entry = cache + user->uid % G_N_ELEMENTS(cache);

	if (entry->uid != user->uid || now() >= entry->expires) {
		look_up_groups(user);
		g_clear_pointer(&entry->groups, g_array_unref);
		entry->uid = user->uid;
		entry->groups = g_steal_pointer(&user->groups);
		entry->expires = now() + GROUPS_AGE_S;
	}

	user->groups = entry->groups ? g_array_ref(entry->groups) : NULL;
}

/* Finds the socket at the other end of a connection. Returns 0, -ESRCH or another -errno. */
static int find_socket(const struct addr *local, const struct addr *remote,
		       struct inet_diag_msg *found)
{
	__u32 scope_id = remote->any.sa_family == AF_INET6 ? remote->v6.sin6_scope_id : 0;
	int err = sock_diag_find(remote, local, scope_id ?: LOOPBACK_IFINDEX, found);

	/* If there is no such connection, the kernel reports a listener on that port instead. */
	if (err == -ENOENT || (!err && found->id.idiag_dport != addr_port(local)))
		return -ESRCH;
	return err;
}

static void identify_tcp(struct peer_user *user, int fd, const struct addr *local)
{
	struct inet_diag_msg found = {};
	struct addr remote;
	int err;

	if (sock_diag_peer_addr(fd, &remote))
		return;
	err = find_socket(local, &remote, &found);
	/*
	 * Check that the connection still exists. After a reset, another user may have reused the
	 * client's address, and the lookup would have found that user's socket.
	 */
	if (sock_diag_peer_addr(fd, &remote))
		return;

	user->unchecked_inode = found.idiag_inode;
	/* A closed socket has no inode. It shows root as its owner, which must not be believed. */
	if (!err && found.idiag_inode)
		set_user(user, found.idiag_uid);
	else if (err == -ESRCH && !addr_is_loopback(&remote) && !addr_same_host(&remote, local))
		user->kind = PEER_REMOTE;
}

void peer_identify(struct peer_user *user, int fd, bool with_groups)
{
	struct addr local;

	if (user->kind != PEER_UNKNOWN || sock_diag_local_addr(fd, &local))
		return;
	if (local.any.sa_family == AF_UNIX) {
		identify_unix(user, fd);
		return;
	}
	identify_tcp(user, fd, &local);
	if (user->kind == PEER_LOCAL && with_groups)
		recall_groups(user);
}

bool peer_is_confined(struct peer_user *user)
{
	if (user->unchecked_inode)
		user->is_confined = monitor_confines_socket(user->unchecked_inode, user->uid);

	user->unchecked_inode = 0;
	return user->is_confined;
}

bool peer_is_in_group(const struct peer_user *user, gid_t gid)
{
	unsigned int i;

	for (i = 0; i < user->groups->len; i++)
		if (g_array_index(user->groups, gid_t, i) == gid)
			return true;
	return false;
}

void peer_forget(struct peer_user *user)
{
	if (user->groups)
		g_array_unref(user->groups);
}
