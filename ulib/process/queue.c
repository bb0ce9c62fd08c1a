// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: process scope: a member's receive queue and its list of dequeued entries
 *
 * Threads: the receive side. Memory ordering: see the top of process.c.
 */
#define _LGPL_SOURCE
#include <urcu/arch.h>

#include "process.h"

bool dmring_process_queue_empty(struct process_member *m)
{
	return cds_wfcq_empty(&m->head, &m->tail);
}

struct queue_entry *dmring_process_dequeue(struct process_member *m)
{
	struct cds_wfcq_node *node;
	struct queue_entry *entry;

	node = __cds_wfcq_dequeue_nonblocking(&m->head, &m->tail);
	if (!node || node == CDS_WFCQ_WOULDBLOCK)
		return NULL;
	entry = caa_container_of(node, struct queue_entry, node);
	tsan_acquire(entry);
	entry->next = NULL;
	*m->taken_end = entry;
	m->taken_end = &entry->next;
	return entry;
}

/* Also waits for entries that a sender is still enqueueing */
static void take_all(struct process_member *m)
{
	struct queue_entry *entry;

	while (!dmring_process_queue_empty(m)) {
		entry = dmring_process_dequeue(m);
		if (!entry)
			caa_cpu_relax();
		else if (!m->cur)
			m->cur = entry;
	}
}

static bool is_private(__u16 type)
{
	return type == DMRING_REC_REQUEST || type == DMRING_REC_REPLY;
}

/* Calls go on while messages are paused, and must not search all of those each time. */
static struct queue_entry **start_of_search(struct process_member *m, __u16 type)
{
	struct queue_entry **at = &m->taken;

	if (!is_private(type))
		m->searched = NULL;
	if (m->searched)
		at = &m->searched->next;
	while (!m->searched && *at != m->cur)
		at = &(*at)->next;

	for (; is_private(type) && *at && !is_private((*at)->p->type); at = &(*at)->next)
		m->searched = *at;
	return at;
}

struct queue_entry *dmring_process_extract(struct process_member *m, __u16 type, __u64 ref)
{
	struct queue_entry **at, *entry;

	take_all(m);
	at = start_of_search(m, type);
	while (*at && ((*at)->p->type != type || (ref && unicast((*at)->p)->ref != ref)))
		at = &(*at)->next;
	entry = *at;
	if (!entry)
		return NULL;
	*at = entry->next;
	if (!entry->next)
		m->taken_end = at;
	if (m->cur == entry)
		m->cur = entry->next;
	return entry;
}

bool dmring_process_has_request(struct dmring *r, __u32 service)
{
	struct process_member *m = process_member(r);

	take_all(m);
	for (struct queue_entry *entry = m->cur; entry; entry = entry->next) {
		if (entry->p->type == DMRING_REC_REQUEST && unicast(entry->p)->service == service)
			return true;
	}
	return false;
}

static __u64 drop_type(struct process_member *m, __u16 type)
{
	struct queue_entry *entry;
	__u64 load = 0;

	/* The space stays reserved meanwhile, so the senders cannot keep this loop running. */
	while ((entry = dmring_process_extract(m, type, 0))) {
		load += ONE_MESSAGE + cost(entry->p->len);
		dmring_process_put_packet(entry->p);
	}
	return load;
}

__u64 dmring_process_drop_messages(struct process_member *m)
{
	return drop_type(m, DMRING_REC_DATA) + drop_type(m, DMRING_REC_TOPIC);
}

void dmring_process_drain(struct process_member *m)
{
	struct queue_entry *entry;

	while (dmring_process_dequeue(m))
		;
	while (m->taken) {
		entry = m->taken;
		m->taken = entry->next;
		dmring_process_put_packet(entry->p);
	}
}
