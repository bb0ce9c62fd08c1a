// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: the handshake and the frames of a direct link, and relayed unicasts
 *
 * Host 1 of two is under test. The first byte has options: 1 "identify", 2 a key. Then follow:
 *
 *   h BLOCK   a handshake frame without its length     o   a valid OPEN
 *   f BLOCK   a frame of the link without its length   r   a valid request with the next number
 *   u BLOCK   a unicast that the ring delivers         s N a local request of N bytes
 *   t N       N * N ms pass                            g   the link sends its output
 *   d N       the link fails with errno N              y   the ring takes a relayed record
 *   a         the next handshake is an acceptor's      v   the peer is lost in a view change
 *
 * Covers: kmod/core/direct-links/channel.c kmod/core/direct-links/mesh*.c
 * Links: kmod/core/[a-z]*.c kmod/core/rpc/[a-z]*.c selftests/lib/links.c
 */
#include "../../lib/links.h"
#include "fuzz.h"
#include "direct-links/mesh.h"

#define SLOTS	1024
#define QUEUE	1024
#define PEER	2

static struct dmring_entry table[SLOTS];
static struct dmring_core core;
static struct dmring_exchange x;
static struct dmring_mesh mesh;
static struct dmring_handshake hs;
static struct dmring_sender sender;
static struct dmring_mesh_peer *const peer = &mesh.peer[0];
static char why[DMRING_WHY_SIZE];
static u64 now;

static void nothing(void *ring)
{
}

static const struct dmring_exchange_ops ops = { .retry = nothing, .due = nothing };

static void start(u8 options)
{
	struct dmring_core_cfg cfg = {
		.name = "r", .node = 1, .inc = 1, .log = 65536, .dead_ms = 100, .network = true,
		.identify = options & 1,
	};
	u32 node = PEER;

	FUZZ_ASSERT(!dmring_core_init(&core, &cfg, table, NULL, SLOTS, why));
	FUZZ_ASSERT(!dmring_core_set_hosts(&core, &node, 1, 0, why));
	core.sizes.final = true;
	core.gate = true;
	core.auth = (struct dmring_auth_cfg){
		.mac = links_mac, .keys = !!(options & 2),
	};
	x = (struct dmring_exchange){ .ops = &ops };
	hs = (struct dmring_handshake){ .link = &hs };
	sender = (struct dmring_sender){ };
	now = 1;
	dmring_mesh_init(&mesh, &core, &x, nothing, QUEUE);
}

/* A frame of exactly its length, for free() */
static u8 *frame_of(struct fuzz_input block)
{
	u8 buf[4 + 255];

	put_unaligned_le32(4 + block.size, buf);
	memcpy(buf + 4, block.data, block.size);
	return fuzz_copy(buf, 4 + block.size);
}

static void greet(const u8 *buf)
{
	int ret = dmring_handshake_frame_len(buf, why);

	if (hs.peer && hs.peer->state != DMRING_MESH_HANDSHAKE)
		return;
	if (ret > 0)
		ret = dmring_mesh_handshake(&mesh, &hs, now, buf, ret, why);
	FUZZ_ASSERT(hs.out_len <= sizeof(hs.out));
	FUZZ_ASSERT(ret <= 0 || (hs.peer->node == PEER && mesh.links == 1));
	FUZZ_ASSERT(ret <= 0 || !core.auth.keys || hs.auth.step == DMRING_AUTH_DONE);
	if (ret < 0 && hs.peer)
		dmring_mesh_down(&mesh, hs.peer, now, ret);
	if (ret)
		hs = (struct dmring_handshake){ .link = &hs };
}

static void receive(const u8 *buf)
{
	int ret = dmring_channel_frame_len(buf, why);
	struct dmring_channel_frame f;
	u32 had = peer->ch.have;

	if (peer->state != DMRING_MESH_UP)
		return;
	if (ret > 0)
		ret = dmring_mesh_decode(&mesh, peer, buf, ret, &f, why) ?:
		      dmring_mesh_receive(&mesh, peer, &f, why);
	if (dmring_mesh_probe_is_back(peer))
		dmring_mesh_adjust(&mesh, peer, now);
	FUZZ_ASSERT(peer->ch.have == had + (ret > 0));
	FUZZ_ASSERT(ret <= 0 || (f.p.from == PEER && f.p.no && f.head + f.p.len == f.len));
	if (ret < 0)
		dmring_mesh_down(&mesh, peer, now, ret);
}

static void with_frame(struct fuzz_input *in, void (*handle)(const u8 *buf))
{
	u8 *buf = frame_of(fuzz_block(in));

	handle(buf);
	free(buf);
}

static void op_greet(struct fuzz_input *in)
{
	with_frame(in, greet);
}

static void op_frame(struct fuzz_input *in)
{
	with_frame(in, receive);
}

static void op_open(struct fuzz_input *in)
{
	static const u8 open[64] = {
		64, [4] = DMRING_CHANNEL_OPEN, [8] = PEER, [12] = 1, [16] = 9, [24] = 1, [28] = 100,
		[32] = 'r',
	};

	greet(open);
}

static struct dmring_unicast request(u32 from, u32 dest)
{
	return (struct dmring_unicast){
		.kind = DMRING_UNICAST_REQUEST, .from = from, .dest = dest, .no = 1, .name = "s",
	};
}

static void op_request(struct fuzz_input *in)
{
	struct dmring_unicast p = request(PEER, 1);
	struct dmring_ident ident = { .node = PEER };
	u8 buf[256];
	struct dmring_channel ch = {
		.queue = buf, .size = sizeof(buf), .tail.seq = peer->ch.have,
		.have = peer->ch.tail.seq,
	};

	dmring_channel_append(&ch, &p, core.cfg.identify ? &ident : NULL, 0, 0);
	receive(buf);
}

static void op_unicast(struct fuzz_input *in)
{
	struct fuzz_input block = fuzz_block(in);
	struct dmring_unicast p;

	if (!dmring_unicast_get(block.data, block.size, &p, why) && p.from == PEER)
		dmring_mesh_arrived(&mesh, &p);
}

static void op_send(struct fuzz_input *in)
{
	struct dmring_unicast p = request(1, PEER);
	struct dmring_ident ident = { .node = 1 };
	struct dmring_mesh_peer *to;
	u32 len = fuzz_byte(in);
	enum dmring_path path = dmring_mesh_route(&mesh, &sender, &p, len, &to);

	if (path == DMRING_PATH_WAIT) {
		dmring_mesh_set_round_trip(to, (1 + len) * DMRING_NS_PER_MS);
		dmring_mesh_held_back(to, now);
	}
	if (path == DMRING_PATH_DIRECT)
		dmring_mesh_append(&mesh, &sender, to, &p, core.cfg.identify ? &ident : NULL, len);
}

static void op_time(struct fuzz_input *in)
{
	u64 n = fuzz_byte(in);
	enum dmring_mesh_act act;
	u32 turns = 0;

	now += n * n * DMRING_NS_PER_MS;
	while ((act = dmring_mesh_tick(&mesh, peer, now, why))) {
		FUZZ_ASSERT(++turns < 5);
		if (act == DMRING_MESH_ALLOC || act == DMRING_MESH_FREE)
			free(dmring_mesh_set_queue(&mesh, peer,
						   act == DMRING_MESH_FREE ? NULL : malloc(QUEUE)));
		if (act == DMRING_MESH_RESIZE) {
			peer->needed_from = peer->ch.tail.at;
			free(dmring_mesh_move_queue(&mesh, peer, malloc(peer->window.queue_size)));
		}
		if (act != DMRING_MESH_CONNECT)
			continue;
		hs = (struct dmring_handshake){ .link = &hs, .peer = peer };
		dmring_mesh_connected(&mesh, &hs);
	}
	FUZZ_ASSERT(dmring_mesh_deadline(&mesh, now) > now);
}

static void op_gather(struct fuzz_input *in)
{
	struct dmring_channel_output out;

	if (!dmring_mesh_next_output(&mesh))
		return;
	dmring_mesh_gather(&mesh, peer, &out);
	FUZZ_ASSERT(out.len[0] + out.len[1] <= peer->ch.size);
	dmring_mesh_sent(&mesh, peer);
}

static void op_down(struct fuzz_input *in)
{
	int err = -1 - fuzz_byte(in);

	if (peer->node)
		dmring_mesh_down(&mesh, peer, now, err);
}

static void op_relay(struct fuzz_input *in)
{
	struct dmring_relay r;

	dmring_mesh_follow(&mesh, &sender, 0);
	if (!dmring_mesh_next_relay(&mesh, &r))
		return;
	FUZZ_ASSERT(r.f.seq == peer->ch.relayed.seq + 1 && dmring_unicast_is_relayed(&r.f.p));
	dmring_mesh_relayed(&mesh, &r);
}

static void op_accept(struct fuzz_input *in)
{
	hs = (struct dmring_handshake){ .link = &hs };
}

static void op_view(struct fuzz_input *in)
{
	dmring_mesh_stop(&mesh);
	dmring_mesh_new_view(&mesh);
	dmring_mesh_view(&mesh);
}

static void (*const op[FUZZ_OPS])(struct fuzz_input *in) = {
	[FUZZ_OP('h')] = op_greet, [FUZZ_OP('o')] = op_open, [FUZZ_OP('f')] = op_frame,
	[FUZZ_OP('r')] = op_request, [FUZZ_OP('u')] = op_unicast, [FUZZ_OP('s')] = op_send,
	[FUZZ_OP('t')] = op_time, [FUZZ_OP('g')] = op_gather, [FUZZ_OP('d')] = op_down,
	[FUZZ_OP('y')] = op_relay, [FUZZ_OP('a')] = op_accept, [FUZZ_OP('v')] = op_view,
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };
	const struct dmring_channel *ch = &peer->ch;

	start(fuzz_byte(&in));
	while (in.size) {
		void (*run)(struct fuzz_input *in) = op[FUZZ_OP(fuzz_byte(&in))];

		if (run)
			run(&in);
		FUZZ_ASSERT(mesh.peers <= 1 && ch->tail.at - ch->acked.at <= ch->size);
		FUZZ_ASSERT(ch->window <= ch->size && ch->size <= DMRING_MESH_GROWTH * QUEUE);
		FUZZ_ASSERT(ch->acked.at <= ch->relayed.at && ch->relayed.at <= ch->tail.at);
		FUZZ_ASSERT(ch->acked.at <= ch->gathered && ch->gathered <= ch->tail.at);
	}
	free(ch->queue);
	return 0;
}
