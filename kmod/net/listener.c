// SPDX-License-Identifier: GPL-2.0-only
/*
 * The listener, its address and its device. A ring may exist before both address and device, and
 * may outlive them.
 *
 * Locking: only the ring's thread runs this code, except for the callback device_changed().
 */
#include "core/text.h"
#include "neighbours.h"

#define CHECK_NS	NSEC_PER_SEC	/* interval of retries and of address checks */

static void device_changed(struct dmring_device *device)
{
	struct dmring_neighbours *nb = container_of(device, struct dmring_neighbours, device);

	dmring_ring_kick(nb->ring, DMRING_WORK_LINK);
}

static bool is_wanted(const struct dmring_neighbours *nb)
{
	return !(nb->ring->cfg.flags & DMRING_RING_NO_LISTENER);
}

static bool can_listen(const struct dmring_neighbours *nb)
{
	return is_wanted(nb) && dmring_device_is_ready(&nb->device);
}

static int try_listen(struct dmring_neighbours *nb)
{
	return dmring_listen(&nb->listener, &nb->device, &nb->ring->cfg.listen, &nb->waker);
}

int dmring_listener_begin(struct dmring_neighbours *nb)
{
	nb->device.net = nb->ring->net;
	nb->device.changed = device_changed;
	nb->device.any_kind = nb->ring->cfg.flags & DMRING_RING_INSECURE;
	nb->device.tls_ring = dmring_uses_tls(nb) ? nb->ring->cfg.name : NULL;
	dmring_device_open(&nb->device);
	dmring_device_use(&nb->device, nb->ring->cfg.dev);
	return can_listen(nb) ? try_listen(nb) : 0;
}

void dmring_listener_end(struct dmring_neighbours *nb)
{
	dmring_unlisten(&nb->listener);
	dmring_device_close(&nb->device);
}

bool dmring_listener_keep(struct dmring_neighbours *nb, u64 now)
{
	if (dmring_listens(&nb->listener))
		return true;
	/*
	 * A socket that has stopped listening was aborted because its device disappeared. Update
	 * the status message at once.
	 */
	if (nb->listener.sock)
		nb->check_next = now;
	dmring_unlisten(&nb->listener);
	if (!can_listen(nb) || now < nb->listen_next)
		return false;
	nb->listen_err = try_listen(nb);
	nb->listen_next = now + CHECK_NS;
	nb->check_next = now;
	return !nb->listen_err;
}

int dmring_listener_move(struct dmring_neighbours *nb, const char *name, u64 now, char *why)
{
	dmring_unlisten(&nb->listener);
	dmring_device_use(&nb->device, name);
	nb->listen_next = now;
	if (dmring_listener_keep(nb, now) || !can_listen(nb))
		return 0;
	return dmring_why(why, nb->listen_err, "cannot listen on device \"%s\": %s; retrying", name,
			  dmring_net_error(nb->listen_err));
}

static void describe_device(struct dmring_neighbours *nb)
{
	const struct dmring_device *d = &nb->device;

	if (dmring_device_check(d->net, d->name, d->any_kind, nb->unreachable) == -ENODEV)
		snprintf(nb->unreachable, sizeof(nb->unreachable),
			 "host %u is waiting for network device \"%s\" to appear",
			 nb->ring->cfg.node, d->name);
}

void dmring_listener_check(struct dmring_neighbours *nb, u64 now)
{
	struct dmring_ring *ring = nb->ring;

	if (now < nb->check_next)
		return;
	nb->check_next = now + CHECK_NS;
	nb->unreachable[0] = '\0';
	if (!dmring_device_is_ready(&nb->device))
		describe_device(nb);
	else if (!nb->listener.sock && is_wanted(nb))
		snprintf(nb->unreachable, sizeof(nb->unreachable),
			 "host %u cannot listen on %pISpc: %s", ring->cfg.node, &ring->cfg.listen,
			 dmring_net_error(nb->listen_err));
	else if (!dmring_addr_is_local(ring->net, &ring->cfg.listen))
		snprintf(nb->unreachable, sizeof(nb->unreachable),
			 "host %u is waiting for its address %pISpc to be configured",
			 ring->cfg.node, &ring->cfg.listen);
}
