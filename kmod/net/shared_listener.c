// SPDX-License-Identifier: GPL-2.0-only
/*
 * Shared links: connections that use the listener of another ring, the base ring.
 *
 * A shared link starts with the name of its ring. The base ring's thread reads only that name and
 * hands the connection over. The named ring then checks it like one from its own listener. A ring
 * gets connections only from the ring that it names as its base, and only through its own choice of
 * device. Rings refer to each other by name, so either can be deleted first.
 *
 * Locking, outermost first: dmring_net.share_lock, device->lock.
 */
#include "lifetime/lifetime.h"
#include "neighbours.h"

#define QUEUE_MAX	32

static const char *device_of(const struct dmring_ring_config *cfg)
{
	if (!cfg->like[0])
		return "";
	return cfg->like_dev[0] ? cfg->like_dev : cfg->dev;
}

static void device_changed(struct dmring_device *device)
{
	struct dmring_neighbours *nb = container_of(device, struct dmring_neighbours, share.device);

	dmring_ring_kick(nb->ring, DMRING_WORK_LINK);
}

static struct dmring_conn *dequeue(struct dmring_neighbours *nb)
{
	struct dmring_shared_listener *share = &nb->share;
	struct dmring_conn *conn = list_first_entry(&share->queue, struct dmring_conn, node);

	lockdep_assert_held(&dmring_netns(nb->ring->net)->share_lock);
	list_del(&conn->node);
	WRITE_ONCE(share->queued, share->queued - 1);
	return conn;
}

static void set_base(struct dmring_neighbours *nb, const char *base, const char *device)
{
	struct dmring_net *dn = dmring_netns(nb->ring->net);
	struct dmring_shared_listener *share = &nb->share;

	mutex_lock(&dn->share_lock);
	while (share->queued)
		dmring_conn_close(dequeue(nb));
	list_del_init(&share->node);
	dmring_shared_beats_attach(nb, NULL);
	strscpy(share->base, base, sizeof(share->base));
	dmring_device_use(&share->device, device);
	if (base[0])
		list_add_tail(&share->node, &dn->shares);
	mutex_unlock(&dn->share_lock);
}

bool dmring_shared_listener_is_stale(const struct dmring_neighbours *nb)
{
	return strcmp(nb->share.base, nb->ring->cfg.like) ||
	       strcmp(nb->share.device.name, device_of(&nb->ring->cfg));
}

void dmring_shared_listener_follow(struct dmring_neighbours *nb)
{
	set_base(nb, nb->ring->cfg.like, device_of(&nb->ring->cfg));
}

void dmring_shared_listener_begin(struct dmring_neighbours *nb)
{
	struct dmring_shared_listener *share = &nb->share;

	INIT_LIST_HEAD(&share->node);
	INIT_LIST_HEAD(&share->queue);
	share->device.net = nb->ring->net;
	share->device.changed = device_changed;
	share->device.any_kind = nb->ring->cfg.flags & DMRING_RING_INSECURE;
	/* The handshake precedes this ring's name, so it uses the keys of the base ring. */
	share->device.tls_ring = dmring_uses_tls(nb) ? share->base : NULL;
	dmring_device_open(&share->device);
	dmring_shared_listener_follow(nb);
}

void dmring_shared_listener_end(struct dmring_neighbours *nb)
{
	set_base(nb, "", "");
	dmring_device_close(&nb->share.device);
}

static bool is_base_of(const struct dmring_neighbours *base, const struct dmring_neighbours *nb)
{
	lockdep_assert_held(&dmring_netns(nb->ring->net)->share_lock);
	return !strcmp(nb->share.base, base->ring->cfg.name);
}

static bool enqueue(struct dmring_neighbours *nb, struct dmring_conn *conn)
{
	struct dmring_shared_listener *share = &nb->share;

	lockdep_assert_held(&dmring_netns(nb->ring->net)->share_lock);
	if (share->queued == QUEUE_MAX || dmring_conn_move(conn, &share->device, &nb->waker))
		return false;
	conn->handed_over = true;
	list_add_tail(&conn->node, &share->queue);
	WRITE_ONCE(share->queued, share->queued + 1);
	dmring_ring_kick(nb->ring, DMRING_WORK_LINK);
	return true;
}

bool dmring_shared_listener_give(struct dmring_neighbours *base, struct dmring_conn *conn,
				 const char *name)
{
	struct dmring_net *dn = dmring_netns(base->ring->net);
	struct dmring_neighbours *nb;
	bool given = false;

	mutex_lock(&dn->share_lock);
	list_for_each_entry(nb, &dn->shares, share.node) {
		if (is_base_of(base, nb) && !strncmp(nb->ring->cfg.name, name, DMRING_NAME_SIZE)) {
			dmring_shared_beats_attach(nb, base);
			given = enqueue(nb, conn);
			break;
		}
	}
	mutex_unlock(&dn->share_lock);
	return given;
}

struct dmring_conn *dmring_shared_listener_take(struct dmring_neighbours *nb)
{
	struct dmring_net *dn;
	struct dmring_conn *conn;

	/*
	 * No lock is needed for this test. Only this thread lowers the count, and whoever raises it
	 * wakes this thread afterwards.
	 */
	if (!READ_ONCE(nb->share.queued))
		return NULL;
	dn = dmring_netns(nb->ring->net);
	mutex_lock(&dn->share_lock);
	conn = dequeue(nb);
	mutex_unlock(&dn->share_lock);
	return conn;
}

u32 dmring_shared_listener_count(struct dmring_neighbours *base)
{
	struct dmring_net *dn = dmring_netns(base->ring->net);
	struct dmring_neighbours *nb;
	u32 count = 0;

	mutex_lock(&dn->share_lock);
	list_for_each_entry(nb, &dn->shares, share.node)
		count += is_base_of(base, nb);
	mutex_unlock(&dn->share_lock);
	return count;
}
