// SPDX-License-Identifier: GPL-2.0-only
/* Mock ring for the RPC tests; see exchange-fixture.h. */
#include "exchange-fixture.h"

/* Most of the ops are empty. */
#pragma GCC diagnostic ignored "-Wunused-parameter"

struct dmring_exchange x;
struct dmring_view view;

struct exchange_ring ring;

static int serve(void *of, const struct dmring_unicast *p, u64 deadline, const void *load,
		 struct dmring_call *c)
{
	ring.served++;
	ring.deadline = deadline;
	if (!ring.serve && c)
		dmring_exchange_assign(c, SERVER, 0);
	return ring.serve;
}

static void requeue(void *of, struct dmring_call *c)
{
	dmring_exchange_set_waiting(&x, c, true);
}

static void release(void *of, struct dmring_call *c)
{
	c->stored = NULL;
}

static bool reassign(void *of, struct dmring_call *c)
{
	if (ring.moves)
		dmring_exchange_assign(c, OTHER, 0);
	return ring.moves;
}

static int reply(void *of, struct dmring_call *c, u32 error, u32 flags, const void *load)
{
	ring.replies++;
	return ring.reply;
}

static bool notify(void *of, struct dmring_call *c, u32 error, u32 flags)
{
	if (ring.full)
		return false;
	ring.told++;
	ring.error = error;
	ring.end = flags;
	return true;
}

static void wait_for_space(void *of, struct dmring_party *client)
{
	ring.wants += client == CLIENT;
}

static bool is_unstarted(void *of, const struct dmring_call *c)
{
	return ring.is_unstarted;
}

static void one_way_ended(void *of, struct dmring_call *c, u32 error, u32 flags)
{
	ring.ended++;
	ring.ended_error = error;
	ring.ended_flags = flags;
}

static void missed(void *of, const struct dmring_unicast *p)
{
	ring.missed += p->member == NAME && p->arg == 5;
}

static void nothing(void *of)
{
}

static void arm_timer(void *of, u64 when)
{
	ring.looks++;
}

static void *alloc(void *of, size_t size)
{
	return ring.no_memory ? NULL : malloc(size);
}

static const struct dmring_exchange_ops ops = {
	.serve = serve, .reassign = reassign, .reply = reply, .notify = notify,
	.is_unstarted = is_unstarted, .one_way_ended = one_way_ended,
	.wait_for_space = wait_for_space, .missed = missed, .retry = nothing,
	.arm_timer = arm_timer, .requeue = requeue, .release = release,
	.due = nothing, .alloc = alloc, .free = free,
};

void reset(void)
{
	u32 i;

	memset(&ring, 0, sizeof(ring));
	view.count = 2;
	for (i = 0; i < DMRING_HOSTS_MAX; i++)
		view.node[i] = HERE + i;
	dmring_exchange_destroy(&x);
	CHECK(!x.mem.bytes);
	dmring_exchange_init(&x, &ops, NULL, HERE, &view);
}

struct dmring_call *begin(u32 flags, u64 deadline)
{
	static u64 seed = 3;

	return dmring_exchange_begin(&x, CLIENT, 5, flags, deadline,
				     next_random(&seed));
}

struct dmring_call *remote_call(u32 flags, u64 deadline)
{
	struct dmring_unicast p = { .dest = FAR };
	struct dmring_call *c = begin(flags, deadline);

	dmring_exchange_send(&x, c, &p, 100);
	CHECK(p.no == c->no);
	return c;
}

struct dmring_call *held(u32 flags)
{
	struct dmring_call *c = begin(flags, 0);

	dmring_exchange_assign(c, SERVER, 0);
	return c;
}

void arrives(u8 kind, u32 from, u64 no, u8 flags, u16 error, u64 arg)
{
	struct dmring_unicast p = {
		.kind = kind, .flags = flags, .error = error, .from = from, .dest = HERE,
		.no = no, .arg = arg, .name = "x",
	};
	static u64 seed = 4;

	dmring_exchange_arrived(&x, &p, NULL, 1000, next_random(&seed));
}

void request_of(u32 from, u64 no)
{
	arrives(DMRING_UNICAST_REQUEST, from, no, 0, 0, 0);
}

void replies(u32 from, u64 no, u8 flags, u16 error)
{
	arrives(DMRING_UNICAST_REPLY, from, no, flags, error, 0);
}

void time_out(u64 at)
{
	dmring_exchange_expire(&x, at, ~0U);
	dmring_exchange_expire(&x, at + DMRING_VERDICT_NS, ~0U);
}

void check_empty(void)
{
	u32 i;

	CHECK(!x.calls.used && !x.calls.notify.count);
	for (i = 0; i < 3; i++)
		CHECK(!ring.party[i].calls[0].count && !ring.party[i].calls[1].count &&
		      !ring.party[i].ended.count && !ring.party[i].parts.count);
}
