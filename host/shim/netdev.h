/* SPDX-License-Identifier: GPL-2.0-only */
/* The network namespace and its devices. There is one namespace, the daemon's. */
#ifndef HOST_SHIM_NETDEV_H
#define HOST_SHIM_NETDEV_H

#include <net/if.h>

#include "cred.h"

struct net {
	struct user_namespace *user_ns;
	struct { u32 inum; } ns;
	void *generic;		/* the module's data */
};

extern struct net init_net;

#define net_eq(a, b)		((a) == (b))
#define get_net_ns_by_fd(fd)	ERR_PTR(-EOPNOTSUPP)
#define maybe_get_net(net)	(net)
#define put_net(net)		((void)(net))
#define net_generic(net, id)	((net)->generic)

struct pernet_operations {
	int (*init)(struct net *net);
	void (*exit)(struct net *net);
	unsigned int *id;
	size_t size;
};

/* Only one set of operations can be registered. */
int register_pernet_device(struct pernet_operations *ops);
void unregister_pernet_device(struct pernet_operations *ops);

/* Tells the module that the namespace is being destroyed. It deletes all rings. */
void net_destroy(void);

struct rtnl_link_ops {
	const char *kind;
};

struct net_device {
	char name[IFNAMSIZ];
	int ifindex;
	const struct rtnl_link_ops *rtnl_link_ops;
};

/* The result is valid until the next call. */
struct net_device *dev_get_by_name_rcu(struct net *net, const char *name);
bool dev_valid_name(const char *name);
#define dev_net(device)		(&init_net)

enum { NOTIFY_DONE };
enum { NETDEV_REGISTER, NETDEV_UNREGISTER, NETDEV_CHANGENAME };

struct notifier_block {
	int (*notifier_call)(struct notifier_block *block, unsigned long event, void *info);
};

/* The one notifier gets NETDEV_CHANGENAME without a device, shortly after any change. */
int register_netdevice_notifier(struct notifier_block *block);
void unregister_netdevice_notifier(struct notifier_block *block);

#endif /* HOST_SHIM_NETDEV_H */
