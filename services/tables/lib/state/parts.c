// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Collecting the parts of a transaction that exceeds one message
 *
 * The parts belong to the replicated state, so a joiner gets them with its copy. They have no
 * effect until the last one is delivered, and end with their session. No file has them.
 *
 * A replica of release 1.4 skips a part, and would miss the transaction. So no parts exist while a
 * session of that release is listed.
 */
#include <stdlib.h>

#include "state.h"

bool dmt_state_assembles(const struct dmt_state *s)
{
	const struct dmt_member *m;

	cds_list_for_each_entry(m, &s->members, list) {
		if (!(m->flags & DMT_ASSEMBLES))
			return false;
	}
	return true;
}

void dmt_parts_put(struct dmt_parts *parts)
{
	if (!parts || --parts->refs)
		return;

	dmt_buf_free(&parts->ops);
	free(parts);
}

void dmt_parts_drop(struct dmt_member *m)
{
	dmt_parts_put(m->parts);
	m->parts = NULL;
}

int dmt_parts_append(struct dmt_member *m, __u64 total, struct dmt_bytes bytes)
{
	if (!m->parts) {
		m->parts = malloc(sizeof(*m->parts));
		if (!m->parts)
			return -ENOMEM;
		*m->parts = (struct dmt_parts){ .refs = 1, .session = m->session, .total = total };
	}

	dmt_buf_add(&m->parts->ops, bytes.data, bytes.len);
	return m->parts->ops.failed ? -ENOMEM : 0;
}

static __u64 announced_bytes(const struct dmt_state *s)
{
	const struct dmt_member *m;
	__u64 bytes = 0;

	cds_list_for_each_entry(m, &s->members, list) {
		if (m->parts)
			bytes += m->parts->total;
	}
	return bytes;
}

static int check_part(const struct dmt_state *s, const struct dmt_parts *earlier,
		      struct dmt_part part)
{
	if (!dmt_state_assembles(s))
		return -EPROTONOSUPPORT;
	if (!part.offset)
		return announced_bytes(s) + part.total > DMT_PARTS_MAX ? -ENOBUFS : 0;
	if (!earlier || earlier->ops.len != part.offset || earlier->total != part.total)
		return -EPIPE;
	return 0;
}

int dmt_parts_add(const struct dmt_state *s, struct dmt_member *sender, const struct dmt_msg *m)
{
	int ret;

	if (!m->part.offset)
		dmt_parts_drop(sender);
	if (!m->part.total)
		return 0;

	ret = check_part(s, sender->parts, m->part);
	if (ret) {
		dmt_parts_drop(sender);
		return ret;
	}

	ret = dmt_parts_append(sender, m->part.total, DMT_BYTES(m->body.at, m->body.left));
	if (ret)
		return ret;
	return sender->parts->ops.len == m->part.total;
}
