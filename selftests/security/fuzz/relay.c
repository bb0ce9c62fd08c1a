// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: the trunks and relays of a ringapp sidecar. The input is the gateway, and the owner
 * of the relays.
 *
 * It is a list of operations: a letter of ops[] and its arguments. Relays have the IDs 0 to 3.
 *
 * Covers: services/ringapp/relay/trunk.c services/ringapp/relay/relay.c
 * Links: services/ringapp/protocol/part.c services/ringapp/protocol/service-name.c
 * Links: common/util/[a-z]*.c common/text/[a-z]*.c
 */
#include <endian.h>

#include "options/options.h"
#include "relay/relay.h"
#include "fuzz.h"

#define RELAYS		4
#define KEY		(1ULL << 62)
#define CALL_MAX	50000
#define RELAY_WINDOW	(256 << 10)
#define KERNEL_BUFFER	(181 << 10)
#define STEPS		100

struct ringapp_opts ringapp_opts = { .timeout = 30, .idle = 60 };

static struct owner {
	struct relay relay;
	size_t held;		/* received and not consumed */
} owners[RELAYS];

static struct member member;
static struct hub hub;
static size_t unacknowledged;	/* bytes of frames that the sidecar has sent */
static int reply_error;
static char zeros[RELAY_WINDOW];

int dmring_reply_part(struct dmring *r, __u64 cap, const void *data, size_t len)
{
	int err = reply_error;

	reply_error = 0;
	free(fuzz_copy(data, len));
	unacknowledged += err ? 0 : len - sizeof(__be32);
	FUZZ_ASSERT(cap && len <= CALL_MAX && unacknowledged <= KERNEL_BUFFER);
	return err;
}

int dmring_call_start(struct dmring *r, const char *service, const void *data, size_t len,
		      __u64 cookie, unsigned int flags, int timeout_ms) { return 0; }
int dmring_offer_start(struct dmring *r, const char *service, __u32 *handle) { return 0; }
int dmring_withdraw(struct dmring *r, const char *service) { return 0; }
void member_refuse(struct member *m, __u64 cap, int error, const char *reason) { }
size_t member_call_max(const struct member *m) { return CALL_MAX; }
const char *member_strerror(int err) { return "error"; }
const char *dmring_end_str(int err) { return "end"; }
__u64 random_id(void) { return 1; }

static void on_data(struct relay *r, const char *data, size_t len)
{
	struct owner *o = container_of(r, struct owner, relay);

	free(fuzz_copy(data, len));
	o->held += len;
	FUZZ_ASSERT(!r->got_end && o->held <= RELAY_WINDOW);
}

static void on_changed(struct relay *r)
{
	FUZZ_ASSERT(relay_room(r) <= RELAY_WINDOW);
}

static void on_reset(struct relay *r, const char *reason)
{
	FUZZ_ASSERT(!r->trunk);
}

static void on_bypass(struct relay *r, const struct frame *f)
{
	free(fuzz_copy(f->data, f->type == FRAME_BYPASS ? f->value : 0));
}

static bool on_attach(struct trunk *t, __u64 id)
{
	static const struct relay_ops ops = { on_data, on_changed, on_reset, on_bypass };

	if (id >= RELAYS || owners[id].relay.trunk)
		return false;
	owners[id].held = 0;
	relay_attach(&owners[id].relay, &ops, t, id);
	return true;
}

static void receive(const void *data, size_t len, __u32 flags, int error)
{
	void *copy = fuzz_copy(data, len);
	__be32 ack = 0;

	if (len >= sizeof(ack))
		memcpy(&ack, data, sizeof(ack));
	unacknowledged -= MIN(be32toh(ack), unacknowledged);
	hub_take(&hub, &(struct dmring_msg){
		.type = DMRING_REC_REPLY, .ref = KEY, .data = copy, .len = len, .flags = flags,
		.error = error,
	});
	free(copy);
}

static void op_hello(struct fuzz_input *in)
{
	g_autoptr(GString) s = g_string_new(NULL);

	if (!g_hash_table_size(hub.trunks))
		unacknowledged = 0;
	part_write(s, &(struct part){ .flags = PART_TRUNK, .server = 2, .exchange = KEY });
	hub_take(&hub, &(struct dmring_msg){
		.type = DMRING_REC_REQUEST, .ref = 1, .data = s->str, .len = s->len,
	});
}

/* Argument: the bytes of a part, up to "|" */
static void op_part(struct fuzz_input *in)
{
	size_t len;
	char *data = fuzz_text(in, '|', &len);

	receive(data, len, DMRING_REPLY_MORE, 0);
	free(data);
}

/* Arguments: a byte each for the relay, the type, the value in KiB, and the ack in KiB */
static void op_frame(struct fuzz_input *in)
{
	static __be32 words[4 + (256 << 10) / sizeof(__be32)];
	__u32 id = fuzz_byte(in) % 8, type = fuzz_byte(in) % 16, value = fuzz_byte(in) << 10;

	words[0] = htobe32(fuzz_byte(in) << 10);
	words[2] = htobe32(id);
	words[3] = htobe32(type << 24 | value);
	receive(words, 4 * sizeof(*words) + (type == FRAME_DATA ? value : 0), DMRING_REPLY_MORE, 0);
}

static void op_call_fails(struct fuzz_input *in)
{
	receive("", 0, DMRING_REPLY_RING, fuzz_byte(in) % 2 ? -ESRCH : -EHOSTDOWN);
}

static void op_reply_fails(struct fuzz_input *in)
{
	reply_error = fuzz_byte(in) % 2 ? -EAGAIN : -ENOTCONN;
}

/* Arguments: the relay, and 0 to send, 1 to consume, 2 to end or 3 to close */
static void op_owner(struct fuzz_input *in)
{
	struct owner *o = &owners[fuzz_byte(in) % RELAYS];

	switch (fuzz_byte(in) % 4) {
	case 0:
		relay_send(&o->relay, zeros, relay_room(&o->relay));
		break;
	case 1:
		relay_consume(&o->relay, o->held);
		o->held = 0;
		break;
	case 2:
		relay_end(&o->relay);
		break;
	default:
		relay_close(&o->relay);
	}
}

static void (*const ops[FUZZ_OPS])(struct fuzz_input *in) = {
	[FUZZ_OP('c')] = op_call_fails,
	[FUZZ_OP('f')] = op_frame,
	[FUZZ_OP('h')] = op_hello,
	[FUZZ_OP('o')] = op_owner,
	[FUZZ_OP('p')] = op_part,
	[FUZZ_OP('r')] = op_reply_fails,
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };

	member.r = (struct dmring *)&member;
	hub.member = &member;
	hub.ops = &relay_trunk_ops;
	hub.attach = on_attach;
	reply_error = 0;
	FUZZ_ASSERT(!hub_offer(&hub));
	for (int steps = STEPS; in.size && steps; steps--) {
		uint8_t op = FUZZ_OP(fuzz_byte(&in));

		if (ops[op])
			ops[op](&in);
		ev_run(EV_DEFAULT, EVRUN_NOWAIT);
	}
	hub_reset(&hub, "end");
	for (int i = 0; i < RELAYS; i++)
		FUZZ_ASSERT(!owners[i].relay.trunk);
	return 0;
}
