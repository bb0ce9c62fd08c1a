// SPDX-License-Identifier: GPL-2.0-or-later
/* Event IDs: positions in the ring's message stream */
#include <stdio.h>

#include "messages.h"

void event_id_write(char to[EVENT_ID_SIZE], const struct event_id *id)
{
	int len = snprintf(to, EVENT_ID_SIZE, "%u-%llu-%x-%x", id->view, id->count, id->epoch,
			   id->sum);

	if (id->topics)
		snprintf(to + len, EVENT_ID_SIZE - len, "-%llu-%x", id->topics, id->topic_sum);
}

bool event_id_read(struct event_id *id, const char *text)
{
	char canonical[EVENT_ID_SIZE];

	*id = (struct event_id){};
	if (sscanf(text, "%10u-%19llu-%8x-%8x-%19llu-%8x", &id->view, &id->count, &id->epoch,
		   &id->sum, &id->topics, &id->topic_sum) < 4)
		return false;
	event_id_write(canonical, id);
	return !strcmp(canonical, text);
}

static bool differ(__u32 a, __u32 b)
{
	return a && b && a != b;
}

bool event_id_epochs_differ(const struct event_id *a, const struct event_id *b)
{
	return differ(a->epoch, b->epoch);
}

static bool may_precede(__u64 from, __u32 from_sum, __u64 to, __u32 to_sum)
{
	return from < to || (from == to && !differ(from_sum, to_sum));
}

__s64 event_id_distance(const struct event_id *from, const struct event_id *to)
{
	if (from->view != to->view || event_id_epochs_differ(from, to) ||
	    !may_precede(from->count, from->sum, to->count, to->sum) ||
	    !may_precede(from->topics, from->topic_sum, to->topics, to->topic_sum))
		return -1;
	return to->count - from->count + to->topics - from->topics;
}

bool event_id_is_before(const struct event_id *a, const struct event_id *b)
{
	if (a->view != b->view)
		return a->view < b->view;
	return a->count != b->count ? a->count < b->count : a->topics < b->topics;
}
