/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A ring's note, which holds the record of its table. The functions log errors, like nl_call(). */
#ifndef COMMON_NETLINK_RING_NOTE_H
#define COMMON_NETLINK_RING_NOTE_H

#include <stdbool.h>

#include "common/text/table-record.h"

/**
 * struct ring_note - a ring's note
 * @value: the note
 * @exists: false with the module or the daemon of release 1.4
 * @is_managed: ringd has created the ring, and stores its note
 */
struct ring_note {
	__u64 value;
	bool exists;
	bool is_managed;
};

int ring_note_get(const char *ring, struct ring_note *note);

/* Raises the note to at least @value. This needs CAP_NET_ADMIN. */
int ring_note_raise(const char *ring, __u64 value);

#endif /* COMMON_NETLINK_RING_NOTE_H */
