// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: process scope: queue groups, which turn published messages into jobs
 *
 * Only tests declare groups here, and only a few. So each message is compared with each binding.
 *
 * Threads: any, under the ring's topics_lock.
 */
#define _LGPL_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "jobs.h"
#include "services.h"

/* A topic or a prefix of a group. The bindings of one service are neighbors in the ring's list. */
struct binding {
	struct cds_list_head node;
	char service[DMRING_NAME_SIZE];
	bool is_prefix;
	__u8 len;
	__u8 topic[];
};

static bool matches(const struct binding *b, const __u8 *topic, size_t len)
{
	return (b->is_prefix ? b->len <= len : b->len == len) && !memcmp(b->topic, topic, b->len);
}

int dmring_process_bind(struct process_ring *ring, const char *service, const void *topic,
			size_t len, bool is_prefix)
{
	struct cds_list_head *before = &ring->bindings;
	struct binding *b;

	cds_list_for_each_entry(b, &ring->bindings, node) {
		if (strcmp(b->service, service))
			continue;
		if (b->is_prefix == is_prefix && b->len == len && matches(b, topic, len))
			return 0;
		before = &b->node;
	}

	b = malloc(sizeof(*b) + len);
	if (!b)
		return -ENOMEM;

	strcpy(b->service, service);
	b->is_prefix = is_prefix;
	b->len = len;
	memcpy(b->topic, topic, len);
	cds_list_add_tail(&b->node, before);
	return 0;
}

void dmring_process_unbind_all(struct process_ring *ring)
{
	struct binding *b, *next;

	cds_list_for_each_entry_safe(b, next, &ring->bindings, node)
		free(b);
	CDS_INIT_LIST_HEAD(&ring->bindings);
}

/* The first matching binding of a service after that of @last, which may be NULL; or NULL */
static struct binding *next_group(struct process_ring *ring, struct binding *last,
				  const __u8 *topic, size_t len)
{
	struct cds_list_head *at = last ? last->node.next : ring->bindings.next;

	for (; at != &ring->bindings; at = at->next) {
		struct binding *b = container_of(at, struct binding, node);

		if (matches(b, topic, len) && (!last || strcmp(b->service, last->service)))
			return b;
	}
	return NULL;
}

/* A publisher that waited for itself would never read. */
static bool has_other_server(struct process_member *from, const char *service)
{
	const struct offer *o = dmring_process_find_offer(from->ring, service);

	return o && dmring_process_has_other(o, from);
}

bool dmring_process_groups_block(struct process_member *from, const __u8 *topic, size_t len)
{
	struct process_ring *ring = from->ring;
	struct binding *b = next_group(ring, NULL, topic, len);

	if (!b)
		return false;

	pthread_mutex_lock(&ring->calls_lock);
	while (b && !(dmring_process_is_backlog_full_locked(ring, b->service) &&
		      has_other_server(from, b->service)))
		b = next_group(ring, b, topic, len);
	pthread_mutex_unlock(&ring->calls_lock);
	return b;
}

/* The job has the message's payload, the header with its topic, and then the message's headers. */
static struct unicast *new_job(struct process_member *from, const __u8 *topic, size_t len,
			       const struct dmring_body *body)
{
	const struct dmring_in_request q = { .flags = DMRING_REQUEST_ONE_WAY };
	size_t payload = body->len - HEADERS_LEN(body->flags), headers, padded;
	char text[DMRING_TOPIC_LINE_MAX + DMRING_HEADERS_MAX + DMRING_ALIGN] = "";
	struct unicast *job;

	headers = dmring_topic_line(text, topic, len);
	if (payload < body->len)
		memcpy(text + headers, (const char *)body->data + payload, body->len - payload);
	padded = (strlen(text) + DMRING_ALIGN - 1) / DMRING_ALIGN * DMRING_ALIGN;

	job = dmring_process_new_request(from, &q, NULL, payload + padded);
	if (!job)
		return NULL;

	if (payload)
		memcpy(job->p.data, body->data, payload);
	memcpy(job->p.data + payload, text, padded);
	job->flags |= HEADERS_FLAGS(padded);
	job->job.is_of_group = true;
	return job;
}

int dmring_process_make_jobs(struct process_member *from, const __u8 *topic, size_t len,
			     const struct dmring_body *body, struct cds_list_head *jobs)
{
	for (struct binding *b = NULL; (b = next_group(from->ring, b, topic, len));) {
		struct unicast *job = new_job(from, topic, len, body);

		if (!job)
			return -ENOMEM;

		strcpy(job->job.service, b->service);
		cds_list_add_tail(&job->job.of_service, jobs);
	}
	return 0;
}

static void keep_or_drop(struct process_member *from, struct unicast *job)
{
	if (!dmring_process_is_backlog_full_locked(from->ring, job->job.service) ||
	    has_other_server(from, job->job.service)) {
		dmring_process_keep_job_locked(from->ring, job, false);
		return;
	}

	/* The count fails the flush. A publisher that reads no events must not collect them. */
	if (fits(from, load_relaxed(&from->load), cost(0), 1))
		dmring_process_notify_sender(from->ring, job, ENOBUFS);
	else
		__atomic_add_fetch(&from->undelivered, 1, __ATOMIC_RELAXED);
	dmring_process_put_packet(&job->p);
}

void dmring_process_end_jobs(struct process_member *from, struct cds_list_head *jobs,
			     bool is_accepted)
{
	struct job *job, *next;

	if (cds_list_empty(jobs))
		return;

	pthread_mutex_lock(&from->ring->calls_lock);
	cds_list_for_each_entry_safe(job, next, jobs, of_service) {
		if (is_accepted)
			keep_or_drop(from, request_of(job));
		else
			dmring_process_put_packet(&request_of(job)->p);
	}

	dmring_process_offer_jobs_locked(from->ring);
	pthread_mutex_unlock(&from->ring->calls_lock);
}
