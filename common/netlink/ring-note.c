// SPDX-License-Identifier: GPL-2.0-or-later
/* Reading and raising a ring's note */
#include <string.h>

#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "attr.h"
#include "common/text/origin.h"
#include "genl.h"
#include "ring-note.h"

static void take_note(const struct nlattr *ring, void *arg)
{
	const struct nlattr *attr = attr_find(ring, DMRING_A_RING_NOTE);
	const char *origin = attr_find_str(ring, DMRING_A_RING_CONF) ?: "";
	struct ring_note *note = arg;

	note->value = attr ? mnl_attr_get_u64(attr) : 0;
	note->exists = attr;
	note->is_managed = !strncmp(origin, ORIGIN_RINGD, strlen(ORIGIN_RINGD));
}

int ring_note_get(const char *ring, struct ring_note *note)
{
	char buf[NL_REQUEST_SIZE];

	*note = (struct ring_note){ 0 };
	request_get(buf, DMRING_CMD_RING_GET, 0, DMRING_A_RING, ring);
	return nl_do((void *)buf, take_note, note);
}

int ring_note_raise(const char *ring, __u64 value)
{
	char buf[NL_REQUEST_SIZE];
	struct nlattr *nest = request_begin(buf, DMRING_CMD_RING_SET, 0, DMRING_A_RING, ring);

	mnl_attr_put_u64((void *)buf, DMRING_A_RING_NOTE, value);
	mnl_attr_nest_end((void *)buf, nest);
	return nl_do((void *)buf, NULL, NULL);
}
