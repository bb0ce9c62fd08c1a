// SPDX-License-Identifier: GPL-2.0-only
/*
 * RPC servers. They print "serving" when they are ready, and exit after SIGTERM.
 *
 *	workload serve [-k PARTS] RING SERVICE	replies at once, and prints each new identity
 *	workload hold RING SERVICE		accepts requests, and replies only after SIGTERM
 *
 * With --plant, a server sends one wrong reply ("damaged") or rejects one request with EOWNERDEAD
 * ("early").
 */
#include "rpc.h"

#define HELD_MAX	4096

static uint32_t damaged;	/* requests */

struct dmring *server_start(const char *service, uint32_t attach_flags)
{
	struct dmring *r = attach_rpc(attach_flags);

	check(dmring_offer(r, service, NULL), "offer the service");
	return r;
}

static void refuse(struct dmring *r, uint64_t ref, int error)
{
	int err;

	while ((err = dmring_refuse(r, ref, error)) == -EAGAIN)
		dmring_wait(r, DMRING_WAIT_WRITE, 64, 100);
	check(err, "reject a request");
}

bool server_accept(struct dmring *r, const struct dmring_msg *m, struct traffic_id *id)
{
	if (m->type != DMRING_REC_REQUEST)
		return false;
	print_source(m);
	if (traffic_parse(m->data, m->len, id))
		return true;
	damaged++;
	if (m->ref)
		refuse(r, m->ref, EBADMSG);
	return false;
}

static void send_part(struct dmring *r, uint64_t ref, struct iovec part, bool last)
{
	typeof(dmring_reply) *send = last ? dmring_reply : dmring_reply_part;
	int err;

	while ((err = send(r, ref, part.iov_base, part.iov_len)) == -EAGAIN)
		dmring_wait(r, DMRING_WAIT_WRITE, part.iov_len + 64, 100);
	check(err, "reply");
}

void server_reply(struct dmring *r, uint64_t ref, struct traffic_id id, size_t len)
{
	if (!ref)
		return;
	if (rpc_planted("early", id)) {
		refuse(r, ref, EOWNERDEAD);
		return;
	}
	id.number += rpc_planted("damaged", id);
	for (uint32_t i = 0; i < opt.parts; i++)
		send_part(r, ref, message_make(reply_id(id, i), opt.parts > 1 ? PART_LEN : len),
			  i + 1 == opt.parts);
}

int verb_serve(void)
{
	struct dmring *r = server_start(opt.name, 0);
	struct traffic_id id;
	struct dmring_msg m;
	uint32_t served = 0;

	catch_sigterm();
	puts("serving");
	while (!terminating) {
		if (!next_message(r, &m, 200))
			continue;
		served += m.type == DMRING_REC_REQUEST;
		if (server_accept(r, &m, &id))
			server_reply(r, m.ref, id, m.len);
		release(r);
	}
	printf("served %u damaged %u\n", served, damaged);
	return dmring_detach(r) || damaged;
}

int verb_hold(void)
{
	static struct dmring_msg held[HELD_MAX];
	static struct traffic_id ids[HELD_MAX];
	struct dmring *r = server_start(opt.name, 0);
	int count = 0;

	catch_sigterm();
	puts("serving");
	while (!terminating) {
		if (count == HELD_MAX)
			fail("too many requests");
		if (!next_message(r, &held[count], 200))
			continue;
		if (server_accept(r, &held[count], &ids[count]))
			printf("held %d\n", ++count);
		release(r);
	}
	for (int i = 0; i < count; i++)
		server_reply(r, held[i].ref, ids[i], held[i].len);
	/* Wait until the input space is empty, so that the replies precede the departure. */
	dmring_wait(r, DMRING_WAIT_WRITE, RPC_SPACE - 16, 1000);
	return dmring_detach(r) || damaged;
}
