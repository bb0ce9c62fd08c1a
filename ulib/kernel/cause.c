// SPDX-License-Identifier: LGPL-2.1-or-later
/* libdmring: the error message of a send that has timed out on a kernel ring. Any thread. */
#include <errno.h>

#include "stream.h"

int dmring_member_timed_out(struct dmring *r, const char *what)
{
	const struct dmring_group_page *group = dmring_member(r)->s.group;
	__u32 whom = load_relaxed(&group->wait_for);
	struct dmring_quorum quorum;

	if (load_relaxed(&group->flags) & DMRING_GROUP_DRAINED)
		return dmring_fail(-ETIMEDOUT,
				   "%s: this host is drained, and accepts no messages until it rejoins the ring",
				   what);

	if (dmring_member_quorum(r, &quorum) == -ENOLINK)
		return dmring_fail(-ETIMEDOUT, "%s: " NO_QUORUM_TEXT, what);

	switch (load_relaxed(&group->wait_cause)) {
	case DMRING_CAUSE_READER:
		if (whom == r->id)
			return dmring_fail(-ETIMEDOUT,
					   "%s: this member's own unread messages fill the log; read them",
					   what);
		return dmring_fail(-ETIMEDOUT,
				   "%s: member %u on this host reads too slowly; see \"ringctl member show\"",
				   what, whom);
	case DMRING_CAUSE_HOST:
		return dmring_fail(-ETIMEDOUT,
				   "%s: a member on host %u reads too slowly; run \"ringctl health\" there",
				   what, whom);
	case DMRING_CAUSE_BROKEN:
		return dmring_fail(-ETIMEDOUT, "%s: a host or link is down; see \"ringctl health\"",
				   what);
	case DMRING_CAUSE_ACKS:
		return dmring_fail(-ETIMEDOUT,
				   "%s: the other hosts have yet to take earlier messages; see \"ringctl peer show\"",
				   what);
	default:
		return dmring_fail(-ETIMEDOUT, "%s", what);
	}
}
