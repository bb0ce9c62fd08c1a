/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The network device that a ring's sockets are bound to. A socket stores only the ifindex, which
 * another device may reuse. So the sockets are disabled as soon as their device disappears.
 */
#ifndef _DMRING_SOCKET_DEVICE_H
#define _DMRING_SOCKET_DEVICE_H

#include <linux/if.h>
#include <linux/list.h>
#include <linux/mutex.h>
#include <linux/workqueue.h>

struct net;
struct sock;

#define DMRING_DEVICE_KIND	"wireguard"

/**
 * struct dmring_device - a ring's network device, which need not exist
 * @node: in the global list
 * @net: invariant
 * @changed: called without @lock when the device appears, disappears or is replaced; invariant
 * @any_kind: the device need not be of DMRING_DEVICE_KIND; invariant
 * @tls_ring: the name of the ring whose keys encrypt the connections, or NULL; invariant
 * @abort_work: aborts the sockets of a device that has disappeared, and calls @changed
 * @abort_lock: held during that, so that no socket is released meanwhile
 * @lock: held from binding a socket until it listens or has started to connect
 * @name: empty if sockets are not bound (protected by @lock; only the owner writes it)
 * @index: 0 while no device has that name and kind (protected by @lock)
 * @bindings: the bound sockets (protected by @lock)
 */
struct dmring_device {
	struct list_head node;
	struct net *net;
	void (*changed)(struct dmring_device *device);
	bool any_kind;
	const char *tls_ring;
	struct work_struct abort_work;
	struct mutex abort_lock;	/* see above */
	struct mutex lock;		/* see above */
	char name[IFNAMSIZ];
	int index;
	struct list_head bindings;
};

/* Ties a socket to its device; all zeros while the socket is not bound */
struct dmring_binding {
	struct dmring_device *device;
	struct sock *sk;
	struct list_head node;		/* protected by device->lock, like @needs_abort */
	bool needs_abort;
};

/*
 * May a ring's sockets be bound to device @name? Returns 0, -ENODEV if it does not exist, or -EPERM
 * if it has the wrong kind. Writes an error message to @why unless that is NULL. Any context.
 */
int dmring_device_check(struct net *net, const char *name, bool any_kind, char *why);

/* Start watching the device: @device->changed() is called from now on. May sleep. */
void dmring_device_open(struct dmring_device *device);
/* Stop watching the device. No socket may be bound to it any more. May sleep. */
void dmring_device_close(struct dmring_device *device);

/* Switch to another device, or to none (""). No socket may be bound. */
void dmring_device_use(struct dmring_device *device, const char *name);

/* True if the device exists or none is configured */
static inline bool dmring_device_is_ready(const struct dmring_device *device)
{
	return !device->name[0] || READ_ONCE(device->index);
}

/* Bind the new socket @sk. Returns 0 or -ENODEV. */
int dmring_device_bind(struct dmring_device *device, struct dmring_binding *binding,
		       struct sock *sk);
/* Is @sk still bound to the device? True if none is configured. */
bool dmring_device_has(const struct dmring_device *device, const struct sock *sk);
/* Track @sk, which a bound listener has accepted. */
void dmring_device_adopt(struct dmring_device *device, struct dmring_binding *binding,
			 struct sock *sk);
/* Stop tracking a socket before it is released. Takes the device's locks. */
void dmring_device_leave(struct dmring_binding *binding);

int dmring_devices_init(void);
void dmring_devices_exit(void);

#endif /* _DMRING_SOCKET_DEVICE_H */
