// SPDX-License-Identifier: GPL-2.0-only
/*
 * The verbs that send asynchronous requests
 *
 *	workload ask -s CLIENT -c COUNT [OPTIONS] RING SERVICE
 *		Makes calls, and prints how they ended, and when the first and the last one did.
 *		-f N	calls in flight		-v	print "begun" when all calls have started
 *		-u US	sleep after each call	-U US	sleep after each read
 *		-k N	parts of each reply	-O N	bytes of output space
 *	workload round -s CLIENT -c COUNT RING SERVICE OTHER
 *		Serves SERVICE until SIGTERM, and calls OTHER without waiting for the replies.
 *	workload job -c COUNT RING SERVICE
 *		Sends one-way requests, and counts those that come back as undelivered.
 *	workload lazy RING SERVICE
 *		Makes one call, and reads the reply only after SIGTERM.
 */
#include "rpc.h"

#define RETRIES_MAX	(1 << 22)

static struct client client;

int verb_ask(void)
{
	client_init(&client, opt.name, opt.id, opt.count, 0);
	client_run(&client);
	client_print(&client);
	printf(" at %lu %lu\n", client.first_end_ms, client.last_end_ms);
	return check(dmring_detach(client.r), "detach");
}

/* ESRCH means that the service has no server yet, and EAGAIN that its servers are full. */
static void allow_only_retries(struct client *c, const struct dmring_msg *m)
{
	if (m->error != -ESRCH && m->error != -EAGAIN)
		fault("client %u: request %llu: %s", c->id, m->ref, strerrorname_np(-m->error));
}

/* Starts calls until enough have been answered or are open. Returns false if space is lacking. */
static bool start_missing(struct client *c)
{
	while (c->results[0] + c->started - c->ended < opt.count)
		if (!client_start(c, c->started, 0))
			return false;
	return true;
}

int verb_round(void)
{
	struct client *c = &client;
	struct traffic_id id;
	struct dmring_msg m;

	catch_sigterm();
	client_init(c, opt.operands[2], opt.id, opt.count + RETRIES_MAX, 0);
	c->on_error = allow_only_retries;
	check(dmring_offer(c->r, opt.name, NULL), "offer the service");
	while (!terminating) {
		unsigned int what = DMRING_WAIT_READ | (start_missing(c) ? 0 : DMRING_WAIT_WRITE);

		dmring_wait(c->r, what, TRAFFIC_MIN + opt.max_len, 1000);
		while (!dmring_peek(c->r, &m)) {
			if (server_accept(c->r, &m, &id))
				server_reply(c->r, m.ref, id, m.len);
			client_check(c, &m);
			release(c->r);
			if (m.type == DMRING_REC_REPLY && c->results[0] == opt.count)
				printf("replied %u of %u\n", c->results[0], c->started);
		}
	}
	return dmring_detach(c->r) || c->results[0] != opt.count;
}

int verb_job(void)
{
	uint8_t *back = rig_shared(opt.count);
	uint32_t undelivered = 0, reason = 0;
	struct dmring_msg m;
	struct dmring_ev ev;

	client_init(&client, opt.name, opt.id, opt.count, 0);
	for (uint32_t number = 0; number < opt.count; number++)
		if (!client_start(&client, number, DMRING_REQUEST_ONE_WAY))
			fail("the input space is full");
	/* Deliveries are not confirmed, so only silence shows that no more requests come back. */
	for (int idle = 0; idle < 3; idle++) {
		if (next_message(client.r, &m, 500 * slower()))
			release(client.r);
		while (!dmring_event(client.r, &ev)) {
			if (ev.what != DMRING_EV_UNDELIVERED)
				continue;
			if (ev.arg >= opt.count || back[ev.arg]++)
				fault("request %llu came back twice", ev.arg);
			reason = ev.reason;
			undelivered++;
			idle = -1;
		}
	}
	printf("undelivered %u %s\n", undelivered, reason ? strerrorname_np(reason) : "none");
	return check(dmring_detach(client.r), "detach");
}

int verb_lazy(void)
{
	const struct dmring_msg *m;
	int err;

	catch_sigterm();
	client_init(&client, opt.name, opt.id, 1, 0);
	if (!client_start(&client, 0, 0))
		fail("the input space is full");
	puts("asked");
	await_sigterm(client.r);
	/* Skip missed messages and partial replies, up to the final reply. */
	do {
		err = dmring_next(client.r, &m, opt.seconds * 1000);
	} while (err == -EOVERFLOW ||
		 (!err && (m->type != DMRING_REC_REPLY || m->flags & DMRING_REPLY_MORE)));
	check(err, "read");
	printf("ended %s\n", m->error ? strerrorname_np(-m->error) : "well");
	return check(dmring_detach(client.r), "detach");
}
