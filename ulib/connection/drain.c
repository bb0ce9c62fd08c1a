// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the graceful shutdown of a connection
 *
 *   DRAIN_NONE       the background thread withdraws the services. The ring then passes the
 *                    requests that are on their way to other servers
 *   DRAIN_FETCHING   only if there is no other server: the member takes the whole queue first
 *   DRAIN_SERVING    the program answers the requests that have arrived. Unread jobs go back to
 *                    the ring, if there are other servers
 *   DRAIN_READING    it reads the messages that had arrived by then, up to a REC_END
 *   DRAIN_FLUSHING   its own calls end, and its messages are confirmed
 */
#include "drain.h"
#include "inbox.h"
#include "intake.h"
#include "reported.h"
#include "serving.h"
#include "settings.h"
#include "state.h"
#include "wake.h"

#define TIMED_OUT	"the drain has timed out: "

static bool is_unread_job(const struct connection *c, const struct item *item)
{
	if (item->m.type != DMRING_REC_REQUEST || item->is_claimed || item == c->loopback.request)
		return false;
	return item->m.flags & DMRING_REQUEST_ONE_WAY;
}

/* A job that is begun now might not finish in time. Without space, it is begun all the same. */
static void return_jobs(struct connection *c, struct cds_list_head *list)
{
	struct item *item, *next;

	cds_list_for_each_entry_safe(item, next, list, node) {
		struct dmring_in_reply unseen = {
			.cap = item->m.ref, .flags = DMRING_REPLY_UNSEEN,
		};

		if (!is_unread_job(c, item) || !item->m.ref ||
		    c->ops->reply(c->member, &unseen, "", 0))
			continue;

		dmring_conn_discard(c, item);
		/* After a failure, the next submit notices that the member is lost. */
		if (c->ops->submit(c->member))
			store_relaxed(&c->is_unsubmitted, true);
	}
}

static bool has_unread_job(struct connection *c, struct cds_list_head *list)
{
	struct item *item;

	cds_list_for_each_entry(item, list, node) {
		if (is_unread_job(c, item))
			return true;
	}
	return false;
}

bool dmring_conn_has_one_way_work(struct connection *c)
{
	dmring_conn_collect(c);
	for (unsigned int i = 0; i < c->serving.count; i++)
		c->serving.has_one_way |= c->serving.all[i].is_job;

	return c->serving.has_one_way || has_unread_job(c, &c->inbox.items) ||
	       has_unread_job(c, &c->inbox.parked);
}

static bool has_unread_request(struct connection *c, const struct item *except)
{
	struct item *item;

	cds_list_for_each_entry(item, &c->inbox.items, node) {
		if (item->m.type == DMRING_REC_REQUEST && item != except)
			return true;
	}
	return !cds_list_empty(&c->inbox.parked);
}

static bool has_requests(struct connection *c)
{
	if (!dmring_conn_collect(c) || c->inbox.partial)
		return true;

	if (c->serving.has_heirs && c->kernel) {
		return_jobs(c, &c->inbox.parked);
		return_jobs(c, &c->inbox.items);
	}
	return dmring_conn_is_serving(c) || has_unread_request(c, NULL);
}

/* Without memory, the next call tries again. */
static void push_end(struct connection *c)
{
	struct dmring_msg m = { .type = REC_END, .data = "" };
	struct item *end = NULL;

	if (!dmring_conn_copy(c, &end, &m))
		return;

	end->is_claimed = !is_ready(c);
	end->place.after = c->backlog.added;
	if (is_ready(c))
		c->ops->find_end(c->member, &end->place);
	dmring_conn_push(c, end, false);
	c->drain_step = DRAIN_READING;
}

/* In scope process, a pause can have moved requests behind the end. */
void dmring_conn_reach_end(struct connection *c)
{
	c->drain_step = has_unread_request(c, c->loopback.request) ? DRAIN_SERVING : DRAIN_FLUSHING;
}

static bool is_finished(struct connection *c)
{
	struct needs all = { .what = NEED_CONFIRM, .last = tally_of(c)->accepted };

	return c->drain_step == DRAIN_FLUSHING && !has_calls(c) && !c->inbox.replies &&
	       !dmring_conn_is_serving(c) && dmring_conn_is_writable(c, &all);
}

int dmring_conn_drain_result(struct connection *c)
{
	/* Only the program knows whether a handler of a one-way request or a message still runs. */
	if (c->drained && c->loopback.is_promised && left_ms(load_relaxed(&c->drain_until)))
		return 0;
	if (c->drained)
		return c->drained;

	if (c->drain_step == DRAIN_SERVING && !has_requests(c))
		push_end(c);
	if (is_finished(c) && !*c->cut_call)
		return dmring_conn_unflushed(c) <= tally_of(c)->doubtful ? -ECONNRESET : -ESHUTDOWN;
	return left_ms(load_relaxed(&c->drain_until)) ? 0 : -ETIME;
}

static int timed_out(struct connection *c)
{
	static const char *const unfinished[] = {
		[DRAIN_NONE] = "the services are not withdrawn yet",
		[DRAIN_FETCHING] = "requests are still arriving",
		[DRAIN_SERVING] = "requests are still unanswered",
		[DRAIN_READING] = "messages are still unread",
		[DRAIN_FLUSHING] = "messages are unconfirmed",
	};
	const char *service = NULL;

	if (dmring_conn_is_serving(c))
		service = dmring_conn_service_name(c, c->serving.all->service);
	if (service)
		return dmring_fail(-ETIME, TIMED_OUT "service \"%s\" has an unanswered request",
				   service);

	service = c->cut_call;
	if (c->drain_step == DRAIN_FLUSHING && has_calls(c))
		service = container_of(c->queue.all.next, struct dmring_queued, node)->head.service;
	if (*service)
		return dmring_fail(-ETIME, TIMED_OUT "a call to service \"%s\" has not ended",
				   service);

	return dmring_fail(-ETIME, TIMED_OUT "%s%s", unfinished[c->drain_step],
			   dmring_conn_lacks_quorum(c) ? "; " NO_QUORUM_TEXT : "");
}

int dmring_conn_drain_error(struct connection *c)
{
	if (c->drained == -ETIME) {
		note_all_reported(c);
		return timed_out(c);
	}

	if (c->drained == -ECONNRESET)
		note_reported_loss(c);
	return dmring_fail(c->drained, "the connection is drained%s",
			   c->drained == -ECONNRESET ? ", but sent messages may be lost" : "");
}

/* A signal handler must not clear the error message of the code that it interrupts. */
int dmring_drain(struct dmring *r, int timeout_ms)
{
	__u64 none = 0;

	if (!r || !is_connection(r))
		return check_connection(r, __func__);

	compare_and_swap(&connection_of(r)->drain_until, &none,
			 deadline_in(timeout_ms < 0 ? INT_MAX : timeout_ms));
	dmring_conn_interrupt(connection_of(r));
	return 0;
}
