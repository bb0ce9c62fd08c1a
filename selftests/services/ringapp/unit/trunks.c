// SPDX-License-Identifier: GPL-2.0-only
/* A sidecar's trunk, whose peer attaches unknown relays and never reads the answers */
#include <endian.h>

#include "options/options.h"
#include "relay/relay.h"
#include "../../../lib/kself.h"

#define KEY	0x4000000000000001ULL

struct ringapp_opts ringapp_opts;

static bool knows_no_relay(struct trunk *t, __u64 relay)
{
	return false;
}

TEST(answers_to_unknown_relays_are_bounded)
{
	const struct dmring_opts opts = { .size = sizeof(opts), .scope = DMRING_PROCESS };
	struct member member = { };
	struct hub hub = { .member = &member, .ops = &relay_trunk_ops, .attach = knows_no_relay };
	const __be32 attach[] = { 0, 0, htobe32(7), htobe32(FRAME_ATTACH << 24) };
	struct dmring_msg msg = { .type = DMRING_REC_REQUEST, .ref = 1 };
	g_autoptr(GString) hello = g_string_new(NULL);
	int frames;

	ASSERT_EQ(0, dmring_attach(&member.r, "trunks", &opts));
	hub.trunks = g_hash_table_new(g_int64_hash, g_int64_equal);
	hub.id = 1;
	part_write(hello, &(struct part){ .flags = PART_TRUNK, .server = 2, .exchange = KEY });
	msg.data = hello->str;
	msg.len = hello->len;
	hub_take(&hub, &msg);
	msg = (struct dmring_msg){
		.type = DMRING_REC_REPLY, .flags = DMRING_REPLY_MORE, .ref = KEY, .data = attach,
		.len = sizeof(attach),
	};
	for (frames = 0; frames < 1000000 && g_hash_table_size(hub.trunks); frames++)
		hub_take(&hub, &msg);
	EXPECT_GT(frames, 100000);
	EXPECT_LT(frames, 200000);
}

TEST_HARNESS_MAIN
