/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Credentials. All IDs are those of the daemon's user namespace. The kernel translates the IDs of
 * clients in other namespaces into it.
 */
#ifndef HOST_SHIM_CRED_H
#define HOST_SHIM_CRED_H

#include "base.h"

typedef struct { u32 val; } kuid_t, kgid_t;

struct user_namespace {
	struct user_namespace *parent;
	kuid_t owner;
};

extern struct user_namespace init_user_ns;

struct group_info {
	int ngroups;
	kgid_t gid[];	/* sorted */
};

/* All members are invariant. */
struct cred {
	kuid_t uid, fsuid;
	kgid_t gid, fsgid;
	struct group_info *group_info;
	struct user_namespace *user_ns;
	bool is_admin;
};

#define GLOBAL_ROOT_UID		((kuid_t){ 0 })
#define INVALID_UID		((kuid_t){ U32_MAX })
#define __kuid_val(id)		((id).val)
#define uid_eq(a, b)		((a).val == (b).val)
#define uid_valid(id)		((id).val != U32_MAX)
#define gid_eq			uid_eq
#define gid_valid		uid_valid
#define gid_gt(a, b)		((a).val > (b).val)
#define gid_lt(a, b)		((a).val < (b).val)
#define make_kuid(ns, value)	((void)(ns), (kuid_t){ value })
#define make_kgid		make_kuid
#define from_kuid_munged(ns, id) ((void)(ns), (id).val)
#define from_kgid_munged	from_kuid_munged
#define get_user_ns(ns)		(ns)
#define put_user_ns(ns)		((void)(ns))

enum capability { CAP_IPC_LOCK, CAP_NET_ADMIN, CAP_SYS_NICE };

/*
 * Everybody has CAP_IPC_LOCK, because the limit of account.h replaces that of the module.
 * Nobody has CAP_SYS_NICE, because tasks have no priority.
 */
static inline bool cred_capable(const struct cred *cred, const struct user_namespace *ns,
				enum capability capability)
{
	return capability == CAP_IPC_LOCK || (capability == CAP_NET_ADMIN && cred->is_admin);
}

#endif /* HOST_SHIM_CRED_H */
