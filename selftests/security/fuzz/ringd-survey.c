// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: what another host sends in a survey
 *
 * The input is a sequence of operations:
 *
 *   m TEXT NEWLINE            a message, as fuzz_text() reads it
 *   p FIELDS TEXT NEWLINE     a part with TEXT; its snapshot, total and index have 1, 3 and 1 bytes
 *   s TEXT NEWLINE            a whole snapshot, in parts
 *   t MS                      time passes, and the requests that are due are sent
 *
 * Then each role gets its response.
 *
 * Covers: services/ringd/survey/transfer.c services/ringd/survey/response.c
 * Covers: common/client/host-lists-filter.c common/client/lagging.c
 * Links: services/ringd/survey/[rsw]*.c services/ringd/util/loop.c common/client/host-lists.c
 * Links: common/client/host-lists-services.c
 * Links: common/health/[a-z]*.c common/netlink/[a-z]*.c common/util/[a-z]*.c
 * Links: common/cli/[a-z]*.c common/proto/[a-z]*.c
 */
#include "common/proto/json-parse.h"
#include "fuzz.h"
#include "survey/internal.h"

#define SELF	1
#define OTHER	2
#define OUTLINE	"{\"ring\":\"r\",\"node\":1,\"hosts\":[{\"node\":2}]}"
#define STEPS	32

static struct survey survey;
static struct survey_ring ring;
static u64 now;

static void check_ask(void *arg, const char *name, u32 node, const u8 *buf, size_t len)
{
	const struct transfer *t = &ring.round->of[0].transfer;
	struct survey_message m;

	FUZZ_ASSERT(!survey_message_get(buf, len, &m) && m.type == SURVEY_ASK && node == OTHER);
	FUZZ_ASSERT(t->data ? survey_part_len(t->total, m.index) && !t->has[m.index] : !m.index);
}

static void receive(const void *bytes, size_t len)
{
	u8 *buf = fuzz_copy(bytes, len), again[MESSAGE_MAX];
	struct survey_message m;

	if (!survey_message_get(buf, len, &m)) {
		size_t size = survey_message_put(again, &m);

		/* The version and the two zero bytes are not kept. */
		FUZZ_ASSERT(size <= len && !memcmp(again + 1, buf + 1, SURVEY_HEADER - 3));
		FUZZ_ASSERT(!memcmp(again + SURVEY_HEADER, m.data, size - SURVEY_HEADER));
		if (m.type != SURVEY_ASK)
			round_receive(ring.round, &m, now);
	}
	free(buf);
}

static void op_message(struct fuzz_input *in)
{
	size_t len;
	char *text = fuzz_text(in, '\n', &len);

	receive(text, len);
	free(text);
}

static void send_part(u64 snapshot, u32 total, u16 index, const char *data)
{
	const struct survey_message m = {
		.type = SURVEY_PART, .from = OTHER, .round = ring.round->number,
		.snapshot = snapshot, .total = total, .index = index, .data = (const u8 *)data,
	};
	u8 buf[MESSAGE_MAX];

	receive(buf, survey_message_put(buf, &m));
}

static void op_part(struct fuzz_input *in)
{
	u64 snapshot = fuzz_byte(in), total = fuzz_number(in, 3), index = fuzz_byte(in);
	char *text = fuzz_text(in, '\n', NULL), data[SURVEY_PART_SIZE + 1];

	snprintf(data, sizeof(data), "%-*s", SURVEY_PART_SIZE, text);
	send_part(snapshot, total, index, data);
	free(text);
}

static void op_snapshot(struct fuzz_input *in)
{
	const struct fetch *f = &ring.round->of[0];
	bool is_running = f->state == FETCH_RUNNING && f->transfer.snapshot < UINT64_MAX;
	u64 id = f->transfer.snapshot + 1;
	size_t len;
	char *text = fuzz_text(in, '\n', &len);

	for (size_t i = (len + SURVEY_PART_SIZE - 1) / SURVEY_PART_SIZE; i--; )
		send_part(id, len, i, text + i * SURVEY_PART_SIZE);

	if (is_running && len)
		FUZZ_ASSERT(f->state == FETCH_DONE && !memcmp(f->transfer.data, text, len));
	free(text);
}

static void op_time(struct fuzz_input *in)
{
	now += fuzz_byte(in) * DMRING_NS_PER_MS;
	round_run(&survey, &ring, now);
}

static void settle(void)
{
	FUZZ_ASSERT(ring.round->of[0].transfer.total <= SURVEY_SNAPSHOT_MAX);
}

static void check_hidden(struct json_object *host, enum survey_role role)
{
	struct json_object *o;

	for (size_t i = 0; (o = field_item(host, "members", i)); i++)
		FUZZ_ASSERT(!json_object_object_get(o, "sent") &&
			    !json_object_object_get(o, "lag_ms"));
	for (size_t i = 0; (o = field_item(host, "lagging", i)); i++)
		FUZZ_ASSERT(!json_object_object_get(o, "backlog") && !field_flag(o, "no_echo"));
	for (size_t i = 0; (o = field_item(host, "services", i)); i++)
		FUZZ_ASSERT(!json_object_object_get(o, "stats") &&
			    !json_object_object_get(o, "busy") && field_number(o, "members"));
	FUZZ_ASSERT(role == SURVEY_OWNER || !field_item(host, "subscriptions", 0));
	FUZZ_ASSERT(role == SURVEY_OWNER || !json_object_object_get(host, "over_lag"));
}

static void check_response(enum survey_role role)
{
	const struct survey_client client = { .lists = SURVEY_ALL, .role = role };
	struct survey_text *text = response_compose(ring.round, &client);
	struct json_object *response;

	FUZZ_ASSERT(text && memchr(text->data, '\n', text->len) == text->data + text->len - 1);
	FUZZ_ASSERT(!memchr(text->data, '\033', text->len));

	response = json_parse(text->data, text->len, JSON_ALLOW_BYTES | JSON_ALLOW_LARGE, NULL);
	FUZZ_ASSERT(field(field_item(response, "hosts", 0), "answered", json_type_boolean));
	if (role != SURVEY_ADMIN)
		check_hidden(field_item(response, "hosts", 0), role);

	json_object_put(response);
	survey_text_put(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static void (*const ops[FUZZ_OPS])(struct fuzz_input *) = {
		[FUZZ_OP('m')] = op_message, [FUZZ_OP('p')] = op_part,
		[FUZZ_OP('s')] = op_snapshot, [FUZZ_OP('t')] = op_time,
	};
	struct fuzz_input in = { data, size };

	now = 1;
	survey = (struct survey){ .send = check_ask };
	ring = (struct survey_ring){ .self = SELF };
	ring.round = round_new(json_parse(OUTLINE, strlen(OUTLINE), 0, NULL), SURVEY_ALL, now);

	fuzz_run_ops(&in, ops, STEPS, settle);
	round_run(&survey, &ring, now + 10000 * DMRING_NS_PER_MS);
	FUZZ_ASSERT(ring.round->is_fetched);

	for (int role = 0; role < SURVEY_ROLES; role++)
		check_response(role);
	round_free(ring.round);
	return 0;
}
