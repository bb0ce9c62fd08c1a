// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Sending a transaction that exceeds the ring's largest message
 *
 * The operations are cut into parts at any byte. The replicas collect them, and apply the
 * transaction when the last one is delivered; see state/parts.c. Each part waits for its outcome,
 * so other commits queue behind at most one part. A session has at most one unfinished transaction.
 */
#include <stdio.h>

#include "table.h"

#define PART_SIZE	(256U << 10)

/* @sent: the number of bytes of the operations that the replicas have */
struct transfer {
	struct dmring_table *table;
	const struct dmt_request *request;
	struct dmt_reader ops;
	size_t sent;
	__u64 deadline;
	struct dmt_buf msg;
};

static uint64_t max_msg(struct dmring *r)
{
	return dmring_max_msg(r);
}

/* The limit is 0 while the handle has no ring. A part that turns out too large is cut again. */
static size_t part_size(struct dmring_table *t)
{
	__u64 max = dmt_link_count(&t->link, max_msg);

	return max > DMT_PART_HEAD ? MIN(max - DMT_PART_HEAD, PART_SIZE) : PART_SIZE;
}

static void encode_part(struct transfer *x, size_t len)
{
	x->msg.len = 0;
	dmt_write_head(&x->msg, DMT_PART, 0, 0);
	dmt_write_part(&x->msg, (struct dmt_part){ x->sent, x->ops.left });
	dmt_buf_add(&x->msg, x->ops.at + x->sent, len);
}

/* Returns -EPIPE if the transaction has had no effect, and must be sent again from its start. */
static __s64 send_part(struct transfer *x)
{
	size_t size = part_size(x->table), len = MIN(size, x->ops.left - x->sent);
	struct dmt_request part = *x->request;
	__s64 ret;

	encode_part(x, len);
	part.msg = &x->msg;
	part.whole = x->request->msg;
	part.is_unfinished = x->sent + len < x->ops.left;
	if (part.is_unfinished) {
		part.leases = false;
		part.locks = (struct dmt_buf){ 0 };
	}

	ret = dmt_submit_message(x->table, &part, x->deadline);
	if (ret > 0)
		x->sent += len;
	if (ret == -ENOBUFS || (ret == -EINPROGRESS && part.is_unfinished) ||
	    (ret == -EMSGSIZE && part_size(x->table) < size))
		return -EPIPE;
	return ret;
}

static int timed_out(const struct transfer *x)
{
	return dmring_fail(-ETIMEDOUT,
			   "the transaction has no effect: timed out after %zu of its %zu bytes were sent",
			   x->sent, x->ops.left);
}

static __s64 send_parts(struct transfer *x)
{
	long ns = 0;
	__s64 ret;

	do {
		if (!dmt_has_time(x->deadline))
			return timed_out(x);

		ret = send_part(x);
		if (ret == -EPIPE && dmt_back_off(&ns, x->deadline))
			x->sent = 0;
	} while (ret == -EPIPE || (ret > 0 && x->sent < x->ops.left));
	return ret;
}

/* If this cannot be sent, the parts end with the session, or with its next large transaction. */
static int withdraw(struct transfer *x, int error)
{
	__u64 session = load_relaxed(&x->table->live);
	char why[DMT_WHY_SIZE];

	snprintf(why, sizeof(why), "%s", dmring_why());
	x->msg.len = 0;
	dmt_write_head(&x->msg, DMT_PART, session, 0);
	dmt_write_part(&x->msg, (struct dmt_part){ 0 });
	if (session)
		dmt_link_send(&x->table->link, &x->msg);

	return dmring_fail(error, "%s", why);
}

static bool take_turn(struct dmring_table *t, __u64 deadline)
{
	long ns = 0;

	while (__atomic_exchange_n(&t->sends_parts, true, __ATOMIC_ACQUIRE)) {
		if (!dmt_back_off(&ns, deadline))
			return false;
	}
	return true;
}

static __s64 submit_in_parts(struct dmring_table *t, const struct dmt_request *req, __u64 deadline)
{
	struct transfer x = {
		.table = t, .request = req, .ops = dmt_ops_of(req->msg), .deadline = deadline,
	};
	__s64 ret;

	if (!take_turn(t, deadline))
		return timed_out(&x);

	ret = send_parts(&x);
	if (ret < 0)
		ret = withdraw(&x, ret);

	store_release(&t->sends_parts, false);
	dmt_buf_free(&x.msg);
	return ret;
}

int64_t dmt_submit(struct dmring_table *t, const struct dmt_request *req, __u64 deadline)
{
	__u64 len = req->msg->len;
	__s64 ret;

	if (len > DMT_HEAD_SIZE + DMT_PARTS_MAX)
		return dmring_fail(-EMSGSIZE,
				   "the transaction is too large (at most %llu bytes, not %llu)",
				   DMT_PARTS_MAX, len - DMT_HEAD_SIZE);

	ret = dmt_submit_message(t, req, deadline);
	if (ret != -EMSGSIZE)
		return ret;

	dmring_why_clear();
	ret = submit_in_parts(t, req, deadline);
	if (ret != -EPROTONOSUPPORT)
		return ret;

	return dmring_fail(-EMSGSIZE,
			   "the transaction (%llu bytes) exceeds the ring's largest message, and a keeper or program of release 1.4 has the table open; upgrade and restart it first",
			   len);
}
