// SPDX-License-Identifier: GPL-2.0-only
/*
 * An asynchronous RPC client, which checks that each call ends exactly once and gets its own reply.
 * With --plant, the client ignores one completion ("lost") or handles one twice ("doubled").
 */
#include "rpc.h"

void client_init(struct client *c, const char *service, uint32_t id, uint32_t capacity,
		 uint32_t attach_flags)
{
	*c = (struct client){
		.r = attach_rpc(attach_flags),
		.service = service,
		.id = id,
		.capacity = capacity,
		.call = rig_shared(capacity * sizeof(struct call)),
	};
}

bool client_start(struct client *c, uint32_t number, unsigned int flags)
{
	struct traffic_id id = { c->id, number };
	struct iovec request = message_make(id, message_len(id));
	int err;

	if (number >= c->capacity)
		fail("client %u: too many requests", c->id);
	c->call[number].started_ns = rig_ns();
	err = dmring_call_start(c->r, c->service, request.iov_base, request.iov_len, number, flags,
				-1);
	if (err == -EAGAIN)
		return false;
	check(err, "start a request");
	c->call[number].open = !(flags & DMRING_REQUEST_ONE_WAY);
	c->started += c->call[number].open;
	return true;
}

bool reply_is_correct(struct traffic_id request, uint32_t part, const void *data, size_t len)
{
	struct traffic_id id;

	return traffic_parse(data, len, &id) && id.sender == reply_id(request, part).sender &&
	       id.number == request.number &&
	       len == (opt.parts > 1 ? PART_LEN : message_len(request));
}

static void check_reply(struct client *c, const struct dmring_msg *m)
{
	struct traffic_id request = { c->id, m->ref };
	bool more = m->flags & DMRING_REPLY_MORE;
	struct call *call;

	if (m->ref >= c->capacity || !c->call[m->ref].open) {
		fault("client %u: request %llu ended twice", c->id, m->ref);
		return;
	}
	call = &c->call[m->ref];
	if (!m->error && (!reply_is_correct(request, call->parts++, m->data, m->len) ||
			  more != (call->parts < opt.parts)))
		fault("client %u: request %llu got a wrong reply", c->id, m->ref);
	if (more)
		return;
	call->open = false;
	c->ended++;
	c->results[-m->error % ERRNOS]++;
	c->last_end_ms = unix_ms();
	c->first_end_ms = c->first_end_ms ?: c->last_end_ms;
	if (m->error && c->on_error)
		c->on_error(c, m);
}

void client_check(struct client *c, const struct dmring_msg *m)
{
	struct traffic_id request = { c->id, m->ref };

	if (m->type != DMRING_REC_REPLY || rpc_planted("lost", request))
		return;
	print_source(m);
	check_reply(c, m);
	if (rpc_planted("doubled", request))
		check_reply(c, m);
}

/* Starts all calls that are due. Returns how long the client may then sleep (ms). */
static int start_due(struct client *c)
{
	while (c->started < opt.count && c->started - c->ended < opt.in_flight) {
		bool idempotent = c->is_idempotent && c->is_idempotent(c->started);
		uint64_t now = rig_ns();

		if (c->due_ns > now)
			return (c->due_ns - now) / 1000000 + 1;
		if (!client_start(c, c->started, idempotent ? DMRING_REQUEST_IDEMPOTENT : 0))
			break;
		c->due_ns += c->interval_ns;
		if (opt.delay_us && !check(dmring_submit(c->r), "submit"))
			usleep(opt.delay_us);
		if (opt.verbose && c->started == opt.count && !check(dmring_submit(c->r), "submit"))
			puts("begun");
	}
	return 1000;
}

void client_run(struct client *c)
{
	uint64_t heard = rig_ms();
	struct dmring_msg m;

	while (c->ended < opt.count) {
		/* Read the clock first, so that a pause of the machine causes no false timeout. */
		bool late = rig_ms() - heard > opt.seconds * 1000ULL;

		if (next_message(c->r, &m, start_due(c))) {
			client_check(c, &m);
			release(c->r);
			if (opt.read_delay_us)
				usleep(opt.read_delay_us);
			heard = rig_ms();
		} else if (late) {
			fault("client %u: no reply for %u s", c->id, opt.seconds);
			return;
		}
	}
}

void client_print(const struct client *c)
{
	printf("asked %u", c->started);
	for (int err = 0; err < ERRNOS; err++)
		if (c->results[err])
			printf(" %s %u", err ? strerrorname_np(err) : "replied", c->results[err]);
	printf(" open %u", c->started - c->ended);
}
