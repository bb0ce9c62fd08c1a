// SPDX-License-Identifier: GPL-2.0-or-later
/* Adding, announcing and monitoring a floating address */
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "common/util/log.h"
#include "address.h"

#define CHECK_S		1
#define ANNOUNCEMENTS	5	/* one after each check */
#define OUTAGE_CHECKS	5	/* a shorter outage does not stop the program */
#define DEFENCE_CHECKS	10	/* DEFEND_INTERVAL of RFC 5227 */
#define PROBES		3
#define PROBE_US	80000	/* shorter than in RFC 5227, because a move waits for it */
#define BURST_PACKETS	64
#define BURST_PAUSE_US	2000

static int check_uplink(const struct uplink *u, char *why)
{
	if (!*u->name)
		return errmsg_set(why, -ENETUNREACH,
				  "no Ethernet device of this host is up in that subnet");
	if (!u->running)
		return errmsg_set(why, -ENETDOWN, "device %s has no carrier", u->name);
	return 0;
}

/* A bond may change its MAC address, and "ifup" may re-create a device. */
static int follow_uplink(struct holder *h, const struct uplink *u, char *why)
{
	struct neighbour *n = &h->neighbour;
	int old_index = n->uplink.index;

	if (h->outage || u->index != old_index || memcmp(u->mac, n->uplink.mac, ETH_ALEN))
		h->announcements = ANNOUNCEMENTS;
	h->outage = 0;
	n->uplink = *u;
	if (u->index == old_index)
		return 0;
	if (old_index)
		close(n->fd);
	if (h->ops->open(n))
		return errmsg_set(why, -errno, "cannot open a raw socket on %s: %m", u->name);
	return 0;
}

/* The process has real-time priority. The pause keeps a flood of packets from taking a CPU. */
static void answer(struct holder *h)
{
	unsigned int i;

	for (i = 0; i < BURST_PACKETS && !h->ops->answer(&h->neighbour); i++)
		;
	usleep(BURST_PAUSE_US);
}

/* A probe that cannot be sent is no error. For example, IPv6 has no source address during DAD. */
static int probe(struct holder *h, char *why)
{
	struct neighbour *n = &h->neighbour;
	unsigned int i;

	n->is_probing = true;
	for (i = 0; i < PROBES && !*n->rival; i++) {
		h->ops->probe(n);
		usleep(PROBE_US);
		answer(h);
	}
	n->is_probing = false;
	if (*n->rival)
		return errmsg_set(why, -EADDRINUSE, "another machine has it (%s)", n->rival);
	return 0;
}

int holder_start(struct holder *h, const char *text, bool probes, char *why)
{
	const char *invalid = prefix_parse(&h->prefix, text);
	struct device_survey s;
	int err;

	if (invalid)
		return errmsg_set(why, -EINVAL, "%s", invalid);
	err = device_survey(&s, &h->prefix, why);
	if (err)
		return err;
	if (*s.owner)
		return errmsg_set(why, -EEXIST, "it is already configured on device %s", s.owner);
	h->ops = h->prefix.addr.any.sa_family == AF_INET ? &neighbour_arp : &neighbour_ndisc;
	h->neighbour.addr = h->prefix.addr;
	return check_uplink(&s.uplink, why) ?: follow_uplink(h, &s.uplink, why) ?:
	       (probes ? probe(h, why) : 0) ?: device_create(&h->prefix, why);
}

/* One bad survey proves nothing: it can be incomplete while other devices come and go. */
static int check(struct holder *h, char *why)
{
	struct device_survey s;
	int err = device_survey(&s, &h->prefix, why);

	if (!err && !*s.owner)
		err = errmsg_set(why, -EADDRNOTAVAIL, "another program has removed it");
	err = err ?: check_uplink(&s.uplink, why);
	if (err)
		return ++h->outage < OUTAGE_CHECKS ? 0 : err;
	return follow_uplink(h, &s.uplink, why);
}

/* A failed announcement is repeated. For example, IPv6 has no source address during DAD. */
static void send_announcement(struct holder *h)
{
	if (!h->announcements || h->outage)
		return;
	if (h->ops->announce(&h->neighbour))
		log_err("cannot announce %s on %s: %m; retrying", h->prefix.host,
			h->neighbour.uplink.name);
	else
		h->announcements--;
}

/* Only an administrator can end the conflict. Until then, the neighbours' caches are corrected. */
static void defend(struct holder *h)
{
	if (*h->neighbour.rival && !h->defence_pause) {
		log_err("%s also claims the address %s; remove it from that machine",
			h->neighbour.rival, h->prefix.host);
		h->announcements = h->announcements ?: 1;
		h->defence_pause = DEFENCE_CHECKS;
		send_announcement(h);
	}
	*h->neighbour.rival = '\0';
}

int holder_run(struct holder *h, char *why)
{
	const struct itimerspec period = { { CHECK_S, 0 }, { CHECK_S, 0 } };
	int err = 0, timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
	__u64 ticks;

	if (timer < 0 || timerfd_settime(timer, 0, &period, NULL))
		return errmsg_set(why, -errno, "cannot create a timer: %m");
	send_announcement(h);
	while (!err) {
		struct pollfd fds[] = { { h->neighbour.fd, POLLIN, 0 }, { timer, POLLIN, 0 } };

		poll(fds, 2, -1);
		answer(h);
		defend(h);
		if (read(timer, &ticks, sizeof(ticks)) < 0)
			continue;
		h->defence_pause -= !!h->defence_pause;
		err = check(h, why);
		if (!err)
			send_announcement(h);
	}
	return err;
}
