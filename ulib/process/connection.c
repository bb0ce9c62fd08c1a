// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the member of a connection, on an in-process ring
 *
 * Only replies are taken out of turn, and requests while the messages are paused. The
 * member's eventfd for space serves to end a sleep.
 */
#define _LGPL_SOURCE
#include <poll.h>

#include "../clock.h"
#include "jobs.h"

#define SPACE_POLL_MS	1

/* Clients poll a full server here, so only the limit of the options applies. */
int dmring_process_prepare(struct dmring *member)
{
	return dmring_process_open_space_fd(process_member(member));
}

bool dmring_process_is_attached(struct dmring *member, __u64 *checked_at)
{
	(void)member;
	(void)checked_at;
	return true;
}

int dmring_process_take(struct dmring *member, struct record *to)
{
	*to = (struct record){ };
	to->packet = dmring_process_take_private(member, &to->m);
	to->deadline = deadline_in(to->m.type == DMRING_REC_REQUEST ? to->m.left_ms : -1);
	to->place.is_due = true;
	return to->packet ? 0 : -EAGAIN;
}

int dmring_process_remove(struct dmring *member, const struct record *taken)
{
	(void)member;
	dmring_process_put_packet(taken->packet);
	return 0;
}

int dmring_process_read(struct dmring *member, const struct place *before, struct dmring_msg *m)
{
	int ret;

	if (before && before->rec.pos <= process_member(member)->pos)
		return -EINPROGRESS;

	ret = dmring_process_next(member, m, WANT_ALL);
	return ret == -EAGAIN && before ? -EINPROGRESS : ret;
}

void dmring_process_find_end(struct dmring *member, struct place *p)
{
	struct process_member *m = process_member(member);

	p->rec.pos = m->pos + load_relaxed(&m->load) / ONE_MESSAGE;
	p->is_due = false;
}

void dmring_process_pause(struct dmring *member, unsigned int kinds, bool is_server)
{
	struct process_member *m = process_member(member);

	store_relaxed(&m->paused, kinds);
	if (!is_server)
		return;

	dmring_process_set_signal(m);	/* for the requests that are queued already */
	dmring_process_wake_senders(m->ring);
	dmring_process_offer_jobs(m->ring);
}

__u64 dmring_process_room(struct dmring *member, size_t len)
{
	(void)member;
	return len;
}

bool dmring_process_has_room(struct dmring *member, __u64 len)
{
	return dmring_process_can_send(process_member(member), len);
}

void dmring_process_arm(struct dmring *member, struct sleep *s)
{
	dmring_process_submit(member);
	s->until = earlier(s->until, load_relaxed(&process_member(member)->next_deadline));
	if (s->needs.what & NEED_WRITE)
		s->until = earlier(s->until, deadline_in(SPACE_POLL_MS));
}

int dmring_process_sleep(struct dmring *member, const struct sleep *s)
{
	struct pollfd fds[] = {
		{ .fd = process_member(member)->space_fd, .events = POLLIN },
		{ .fd = member->fd, .events = POLLIN },
	};
	eventfd_t kicks;

	if (poll(fds, ARRAY_SIZE(fds), left_ms(s->until)) < 0)
		return -errno;
	if (fds[0].revents)
		eventfd_read(fds[0].fd, &kicks);
	return 0;
}

__u64 dmring_process_undelivered(struct dmring *member)
{
	return load_relaxed(&process_member(member)->undelivered);
}

void dmring_process_kick(struct dmring *member)
{
	eventfd_write(process_member(member)->space_fd, 1);
}
