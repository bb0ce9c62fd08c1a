// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the state of a handle: its counters, its quorum, its status and the proxy election
 */
#include "api.h"

#define STATUS_BATCH	64

int dmring_state(struct dmring *r)
{
	if (dmring_check_handle(r))
		return DMRING_STATE_DETACHED;
	return is_connection(r) ? dmring_connection_state(r) : r->ops->state(r);
}

int dmring_reason(struct dmring *r)
{
	if (dmring_check_handle(r))
		return DMRING_REASON_NONE;
	return is_connection(r) ? dmring_connection_reason(r) : r->ops->reason(r);
}

uint64_t dmring_sent(struct dmring *r)
{
	if (dmring_check_handle(r))
		return 0;
	return is_connection(r) ? dmring_connection_sent(r) : r->ops->sent(r);
}

uint64_t dmring_stable(struct dmring *r)
{
	if (dmring_check_handle(r))
		return 0;
	return is_connection(r) ? dmring_connection_stable(r) : r->ops->stable(r);
}

uint64_t dmring_dropped(struct dmring *r)
{
	if (dmring_check_handle(r))
		return 0;
	return is_connection(r) ? dmring_connection_dropped(r) : r->ops->dropped(r);
}

uint64_t dmring_rejected(struct dmring *r)
{
	if (dmring_check_handle(r))
		return 0;
	return is_connection(r) ? dmring_connection_rejected(r) : r->ops->rejected(r);
}

uint32_t dmring_max_msg(struct dmring *r)
{
	if (dmring_check_handle(r))
		return 0;
	return is_connection(r) ? dmring_connection_max_msg(r) : r->ops->max_msg(r);
}

uint32_t dmring_max_payload(struct dmring *r, size_t topic_len)
{
	size_t head = topic_len ? DMRING_TOPIC_HEAD(topic_len) : 0, max = dmring_max_msg(r);

	if (head <= DMRING_TOPIC_ROOM(max))
		return max;
	return max > head ? max - head : 0;
}

uint32_t dmring_id(struct dmring *r)
{
	return r ? load_relaxed(&r->id) : 0;
}

int dmring_position_get(struct dmring *r, uint32_t view, struct dmring_position *p)
{
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;

	*p = (struct dmring_position){ .view = view };
	return is_connection(r) ? dmring_connection_position(r, p) : r->ops->position(r, p);
}

static int read_quorum(struct dmring *r, struct dmring_quorum *q)
{
	return is_connection(r) ? dmring_connection_quorum(r, q) : r->ops->quorum(r, q);
}

int dmring_quorum_get(struct dmring *r, struct dmring_quorum *q)
{
	struct dmring_quorum found = { 0 };
	int ret = dmring_api_enter(r) ?: read_quorum(r, &found);

	if (q)
		*q = found;
	return ret;
}

void dmring_group_get(struct dmring *r, struct dmring_group *group)
{
	*group = (struct dmring_group){ 0 };
	if (!dmring_check_handle(r) && !is_connection(r) && r->ops->group)
		r->ops->group(r, group);
}

/*
 * The status
 */

int dmring_status_set(struct dmring *r, __u32 state, __u32 progress, const char *text)
{
	int ret = dmring_api_enter(r);

	if (!ret && !text)
		ret = dmring_fail(-EINVAL, "the status text is NULL");
	if (!ret)
		ret = dmring_check_text("status text", text, DMRING_STATUS_SIZE);
	if (ret)
		return ret;

	return is_connection(r) ? dmring_connection_status(r, state, progress, text) :
				  r->ops->status(r, state, progress, text);
}

static int read_statuses(struct dmring *r, __u64 *next, struct dmring_member_status *batch)
{
	return is_connection(r) ? dmring_connection_statuses(r, next, batch, STATUS_BATCH) :
				  r->ops->statuses(r, next, batch, STATUS_BATCH);
}

/* Read in batches, so that @fn runs with no lock held and may call the library. */
int dmring_status_each(struct dmring *r,
		       int (*fn)(const struct dmring_member_status *s, void *arg), void *arg)
{
	struct dmring_member_status batch[STATUS_BATCH];
	int count = 0, n = STATUS_BATCH, i, ret;
	__u64 next = 0;

	if (!fn)
		return dmring_fail(-EINVAL, "the callback is NULL");
	while (n == STATUS_BATCH) {
		n = dmring_api_enter(r) ?: read_statuses(r, &next, batch);
		for (i = 0; i < n; i++) {
			ret = fn(&batch[i], arg);
			if (ret)
				return ret;
			count++;
		}
	}
	return n < 0 ? n : count;
}

/*
 * The proxy election
 */

int dmring_ballot(struct dmring *r, int willing, unsigned int weight)
{
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;
	if (weight > DMRING_WEIGHT_MAX)
		return dmring_fail(-ERANGE, "weight %u is out of range (0 to %u)",
				   weight, DMRING_WEIGHT_MAX);

	return is_connection(r) ? dmring_connection_ballot(r, willing, weight) :
				  r->ops->ballot(r, willing, weight);
}

int dmring_resign(struct dmring *r)
{
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;
	return is_connection(r) ? dmring_connection_resign(r) : r->ops->resign(r);
}

int dmring_in_office(struct dmring *r)
{
	if (dmring_check_handle(r))
		return 0;
	return is_connection(r) ? dmring_connection_in_office(r) : r->ops->in_office(r);
}
