// SPDX-License-Identifier: GPL-2.0-only
/*
 * Headers: their text, and their way to connections on this host and on others
 */
#include "helpers.h"
#include "selftests/lib/rig-hosts.h"

#define TRACE	"traceparent: 00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01\na: 1\n"
#define EMPTY	"a:\040\n"

static char payload[DMRING_MSG_MAX], longest[DMRING_HEADERS_MAX + 1];

static void fill_buffers(void)
{
	for (size_t i = 0; i < sizeof(payload); i++)
		payload[i] = i % 251;

	for (size_t i = 0; i < DMRING_HEADERS_MAX; i++)
		longest[i] = 'a' + i % 26;
	memcpy(longest, "x: ", 3);
	longest[DMRING_HEADERS_MAX - 1] = '\n';
}

static const struct dmring_msg *expect_record(struct dmring *r, int type, size_t len,
					      const char *headers)
{
	const struct dmring_msg *m;

	ASSERT_OK(dmring_next(r, &m, WAIT_MS));
	ASSERT_EQ(type, m->type);
	ASSERT_EQ(len, m->len);
	ASSERT_EQ(0, memcmp(payload, m->data, len));
	ASSERT_EQ(0, m->flags & ~DMRING_REQUEST_FLAGS);
	ASSERT_STREQ(headers, dmring_headers(r, m));
	return m;
}

static void post(struct dmring *r, const char *topic, size_t len, const char *headers)
{
	ASSERT_OK(dmring_publish_with(r, topic, topic ? strlen(topic) : 0, payload, len, WAIT_MS,
				      headers));
}

/* The lengths go through the input space, and through an ioctl. @plain is no connection. */
static void expect_messages(struct dmring *sender, struct dmring *r, struct dmring *plain)
{
	const size_t sizes[] = { 0, 1, 64, 9000, 100000, 300000 };
	const char *const texts[] = { TRACE, "", longest }, *const topics[] = { NULL, "t" };

	ASSERT_OK(dmring_subscribe(r, "t", 1, 0));
	ASSERT_OK(dmring_subscribe(plain, "t", 1, 0));

	for (size_t i = 0; i < ARRAY_SIZE(sizes) * ARRAY_SIZE(texts) * ARRAY_SIZE(topics); i++) {
		const char *topic = topics[i % 2], *text = texts[i / 2 % 3];
		size_t len = sizes[i / 6], topic_len;

		post(sender, topic, len, text);
		dmring_topic(expect_record(r, DMRING_REC_DATA, len, text), &topic_len);
		EXPECT_EQ(!!topic, topic_len);
		expect_record(plain, DMRING_REC_DATA, len, "");
	}
}

/* Messages with headers interrupt the bursts of the others. */
static void expect_mixed_stream(struct dmring *sender, struct dmring *r)
{
	for (size_t i = 0; i < 300; i++)
		post(sender, i / 50 % 2 ? "t" : NULL, i, i % 7 < 2 ? TRACE : NULL);
	for (size_t i = 0; i < 300; i++)
		expect_record(r, DMRING_REC_DATA, i, i % 7 < 2 ? TRACE : "");
}

static void start_hosts(struct rig_conf conf)
{
	snprintf(ring, sizeof(ring), "headers");
	ASSERT_EQ(0, rig_hosts_start(ring, 3, conf));
}

TEST(headers_are_added_and_found)
{
	char text[24] = "";
	struct dmring_header h;
	size_t len;

	ASSERT_OK(dmring_header_add(text, sizeof(text), "ab", "1:\t2"));
	ASSERT_OK(dmring_header_add(text, sizeof(text), "a", ""));
	ASSERT_OK(dmring_header_add(text, sizeof(text), "ab", "2"));
	EXPECT_EQ(-EMSGSIZE, dmring_header_add(text, sizeof(text), "c", "12"));
	EXPECT_EQ(-EINVAL, dmring_header_add(text, sizeof(text), "", ""));
	EXPECT_EQ(-EINVAL, dmring_header_add(text, sizeof(text), "c:", ""));
	EXPECT_EQ(-EINVAL, dmring_header_add(text, sizeof(text), "c", "\n"));
	EXPECT_STREQ("ab: 1:\t2\n" EMPTY "ab: 2\n", text);

	EXPECT_TRUE(dmring_header_get(text, "ab", &len) == text + 4 && len == 4);
	EXPECT_TRUE(dmring_header_get(text, "a", &len) && !len);
	EXPECT_EQ(NULL, dmring_header_get(text, "A", &len));
	EXPECT_STREQ(EMPTY "ab: 2\n", dmring_header_next(text, &h));
	EXPECT_EQ(NULL, dmring_header_next(NULL, &h));
}

TEST(only_connections_get_the_headers_of_messages)
{
	fill_buffers();
	add_ring_with(&(struct rig_conf){ .log = 4 << 20 });

	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct dmring_opts opts = { .size = sizeof(opts), .scope = scope };
		struct dmring *sender = connection(.scope = scope, .flags = DMRING_SEND_ONLY);
		struct dmring *r = connection(.scope = scope), *plain;

		ASSERT_OK(dmring_attach(&plain, ring, &opts));
		expect_messages(sender, r, plain);
		expect_mixed_stream(sender, r);
	}
}

static void expect_messages_between_hosts(struct rig_conf conf)
{
	struct dmring *sender, *r;

	fill_buffers();
	conf.log = 4 << 20;
	start_hosts(conf);
	sender = attach(DMRING_SEND_ONLY);

	ASSERT_EQ(0, rig_host_enter(3));
	r = connection();
	expect_messages(sender, r, attach(0));
	expect_mixed_stream(sender, r);
}

TEST(headers_of_messages_reach_other_hosts)
{
	expect_messages_between_hosts((struct rig_conf){ });
}

TEST(headers_of_messages_reach_other_hosts_with_identities)
{
	expect_messages_between_hosts((struct rig_conf){
		.order = DMRING_ORDER_TOTAL, .flags = DMRING_RING_IDENTIFY,
	});
}

/* The messages are several times the log, so the sender ends only if the backlog takes them. */
TEST(a_backlog_keeps_the_headers)
{
	struct dmring *sender, *r;

	fill_buffers();
	add_ring_with(&(struct rig_conf){ .log = 1 << 20, .slow = DMRING_SLOW_BLOCK });
	sender = connection(.flags = DMRING_SEND_ONLY);
	r = connection(.backlog = 8 << 20);
	ASSERT_OK(dmring_subscribe(r, "t", 1, 0));

	for (size_t i = 0; i < 1000; i++)
		post(sender, i % 3 ? "t" : NULL, i, i % 2 ? longest : TRACE);
	for (size_t i = 0; i < 1000; i++)
		expect_record(r, DMRING_REC_DATA, i, i % 2 ? longest : TRACE);
}

TEST(invalid_headers_are_not_sent)
{
	struct dmring *r;
	char *too_long;
	size_t max;

	fill_buffers();
	add_ring();
	r = connection();
	max = dmring_max_msg(r);
	ASSERT_LT(0, asprintf(&too_long, "%sy: 1\n", longest));

	EXPECT_EQ(-EINVAL, dmring_publish_with(r, NULL, 0, "", 0, 0, "a: 1\nb: 2"));
	EXPECT_CONTAINS(dmring_why(), "at byte 5");
	EXPECT_EQ(-EINVAL, dmring_publish_with(r, "", 0, "", 0, 0, TRACE));
	EXPECT_EQ(-EMSGSIZE, dmring_publish_with(r, NULL, 0, "", 0, 0, too_long));
	EXPECT_EQ(-EMSGSIZE, dmring_publish_with(r, NULL, 0, payload, max - 15, 0, "a: 1\n"));
	EXPECT_CONTAINS(dmring_why(), "16 bytes of headers");

	post(r, NULL, max - 16, "a: 1\n");
	expect_record(r, DMRING_REC_DATA, max - 16, "a: 1\n");
}

/* A member without the library may send any bytes and any length. */
TEST(invalid_headers_are_not_received)
{
	struct dmring_ioc_attach args = { .abi = DMRING_ABI, .flags = DMRING_ATTACH_SEND_ONLY };
	struct dmring_ioc_send send = { .data = (uintptr_t)payload, .len = 40 };
	struct dmring *r;
	int fd;

	fill_buffers();
	add_ring();
	r = connection();
	fd = rig_open();
	strcpy(args.name, ring);
	ASSERT_EQ(0, rig_ioctl(fd, DMRING_IOC_ATTACH, &args));

	send.flags = DMRING_HEADERS_FLAGS(48);
	EXPECT_EQ(-EINVAL, rig_ioctl(fd, DMRING_IOC_SEND, &send));

	memcpy(payload + 8, "a: 1\nb\e: 2\n", 11);
	send.flags = DMRING_HEADERS_FLAGS(32);
	ASSERT_EQ(0, rig_ioctl(fd, DMRING_IOC_SEND, &send));
	expect_record(r, DMRING_REC_DATA, 8, "");
}
