// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Returning to a ring after a restart of dmring-host, or after the ring was created again
 *
 * The handle is stale meanwhile, and keeps its last state. On the new ring it starts a new session,
 * which gets a copy of the table or takes part in restoring it. Only the table's thread runs this.
 */
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include "common/text/reload.h"
#include "table.h"

/* A deleted ring has this long to return, unless the daemon or the module ends meanwhile. */
#define RECREATE_MS	5000

static bool is_final(const struct dmring_table *t, int reason)
{
	if (t->opts.flags & DMRING_TABLE_NO_RECONNECT)
		return true;
	if (reason == DMRING_REASON_NETNS)
		return !t->link.daemon;
	return reason != DMRING_REASON_RINGDEL;
}

static void leave(struct dmring_table *t)
{
	int reason = dmring_reason(t->link.ring);
	const char *why = dmring_reason_str(reason);
	struct dmt_session *s = &t->session;

	if (is_final(t, reason)) {
		dmt_session_end(t, -ENOTCONN, why);
		return;
	}

	s->is_away = true;
	s->is_interrupted = true;
	s->give_up_at = reason == DMRING_REASON_RINGDEL ? deadline_in(RECREATE_MS) : 0;
	dmt_session_drop(t, why);
	dmt_link_leave(&t->link, why);
}

/* Is the daemon or the module being restarted? A container does not see RELOAD_FILE. */
static bool is_host_down(const struct dmt_link *l)
{
	int fd;

	if (l->daemon)
		fd = dmring_netlink_open();
	else if (access(RELOAD_FILE, F_OK))
		fd = open(l->device ?: "/dev/dmring", O_RDWR | O_CLOEXEC);
	else
		return true;

	if (fd >= 0)
		close(fd);
	return fd < 0;
}

static void wait_or_give_up(struct dmring_table *t)
{
	struct dmt_session *s = &t->session;

	if (s->give_up_at && is_host_down(&t->link))
		s->give_up_at = 0;

	if (left_ms(s->give_up_at))
		poll(NULL, 0, DMT_REJOIN_MS);
	else
		dmt_session_end(t, -ENOTCONN, dmring_reason_str(DMRING_REASON_RINGDEL));
}

static int attach(struct dmring_table *t)
{
	struct dmt_link *l = &t->link;
	int ret;

	/* A ring of another daemon may have the same name. */
	if (!l->device && strcmp(l->daemon ?: "", dmring_host() ?: ""))
		return dmring_fail(-EXDEV, "cannot join the ring again: DMRING_HOST has changed");

	ret = dmt_link_open(l);
	if (!ret && t->session.replica)
		ret = dmt_link_attach_reader(l);
	return ret;
}

static void try_to_return(struct dmring_table *t)
{
	struct dmt_session *s = &t->session;
	int ret = attach(t);

	if (ret) {
		if (ret != -ENOENT)
			dmt_set_why(t, dmring_why());
		wait_or_give_up(t);
		return;
	}

	/* The holder of a lock on the old ring may be stopped, and so have no status here. */
	if (t->arena)
		dmt_status_assume_leases(&t->link, s->id);
	s->is_away = false;
	s->avoid_until = 0;
	dmt_session_end(t, 0, "this handle has only just joined the ring again");
}

bool dmt_check_ring(struct dmring_table *t)
{
	struct dmring_ev ev;
	int ret;

	if (t->session.is_away) {
		try_to_return(t);
		return false;
	}

	while (!(ret = dmring_event(t->link.ring, &ev))) {
		if (ev.what == DMRING_EV_REJECTED)
			dmt_session_end(t, 0, "the ring rejected a message from this handle");
	}
	if (ret == -ENOTCONN)
		leave(t);
	return ret != -ENOTCONN;
}
