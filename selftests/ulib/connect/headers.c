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

static const char *mixed_headers(size_t i)
{
	static const char *const texts[] = { TRACE, "a: 1\n", "", TRACE "b: \xc3\xa4\t\n" EMPTY };

	return i % 200 < 80 ? "" : texts[i % 7 % ARRAY_SIZE(texts)];
}

/* A burst has messages with different headers, and with none. Each round submits one batch. */
static void expect_mixed_stream(struct dmring *sender, struct dmring *r)
{
	for (size_t round = 0; round < 4; round++) {
		for (size_t i = 0; i < 300; i++)
			post(sender, (i / 150 + round) % 2 ? "t" : NULL, i % 100, mixed_headers(i));
		ASSERT_OK(dmring_submit(sender));

		for (size_t i = 0; i < 300; i++)
			expect_record(r, DMRING_REC_DATA, i % 100, mixed_headers(i));
	}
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
	EXPECT_EQ(NULL, dmring_header_get("a: b: c\n", "a: b", &len));
	EXPECT_EQ(NULL, dmring_header_get("a: b: c\n", "b", &len));
	EXPECT_EQ(NULL, dmring_header_get(NULL, "a", &len));
	EXPECT_STREQ(EMPTY "ab: 2\n", dmring_header_next(text, &h));
	EXPECT_EQ(NULL, dmring_header_next(NULL, &h));
}

static bool is_allowed(unsigned int byte, bool in_name)
{
	if (in_name)
		return byte > ' ' && byte < 0x7f && byte != ':';
	return (byte >= ' ' && byte != 0x7f) || byte == '\t';
}

/* The text has a name and a value of 20 bytes each. Byte @at of them becomes @byte. */
static void expect_checked(struct dmring *r, char *text, size_t at, unsigned int byte)
{
	bool is_valid = is_allowed(byte, at < 20);
	struct dmring_header h;
	const char *rest;

	sprintf(text, "%020d: %020d\n", 0, 0);
	text[at < 20 ? at : at + 2] = byte;

	rest = dmring_header_next(text, &h);
	ASSERT_EQ(is_valid, rest && !*rest);
	ASSERT_EQ(is_valid ? 0 : -EINVAL, dmring_publish_with(r, "t", 1, "", 0, WAIT_MS, text));
}

/* The checks take 16 bytes at a time. */
TEST(each_byte_is_checked_at_each_alignment)
{
	struct dmring *r;
	char buffer[64];

	snprintf(ring, sizeof(ring), "headers");
	r = connection(.scope = DMRING_PROCESS);

	for (size_t start = 0; start < 16; start++)
		for (size_t at = 0; at < 40; at++)
			for (unsigned int byte = 1; byte < 256; byte++)
				expect_checked(r, buffer + start, at, byte);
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
		ASSERT_OK(dmring_detach(plain));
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

	ASSERT_EQ(0, rig_host_enter(1));
	expect_mixed_stream(attach(DMRING_SEND_ONLY | DMRING_BATCH), r);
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

/* Replies with the request's payload, and with its headers or else the longest ones */
static void *mirror(void *r)
{
	const struct dmring_msg *m;

	while (!dmring_next(r, &m, -1)) {
		const char *headers = *dmring_headers(r, m) ? dmring_headers(r, m) : longest;

		CHECK(!(m->flags & ~DMRING_REQUEST_FLAGS));
		CHECK(!dmring_reply_with(r, m->ref, m->data, m->len, -1, headers));
	}
	return NULL;
}

static struct echo start_mirror(struct dmring *r)
{
	struct echo e = { .r = r };

	ASSERT_EQ(0, pthread_create(&e.thread, NULL, mirror, r));
	return e;
}

static void expect_call(struct dmring *r, const char *service, size_t len, const char *sent,
			const char *returned)
{
	static char reply[DMRING_MSG_MAX];
	char headers[DMRING_HEADERS_MAX + 1] = "stale";
	struct dmring_call_args args = {
		.size = sizeof(args), .headers = sent, .reply_headers = headers,
	};

	ASSERT_EQ((ssize_t)len, dmring_call_with(r, service, payload, len, reply, sizeof(reply),
						 WAIT_MS, &args))
		TH_LOG("%zu bytes: %s", len, dmring_why());
	ASSERT_EQ(0, memcmp(payload, reply, len));
	ASSERT_STREQ(returned, headers);
}

static void expect_async_calls(struct dmring *r, size_t len, const char *headers)
{
	struct dmring_result *call;

	call = dmring_call_begin_with(r, "s", payload, len, 0, 0, -1, headers);
	ASSERT_OK(dmring_call_wait(call, WAIT_MS));
	ASSERT_TRUE(!call->error && !call->flags && call->len == len) TH_LOG("%s", call->why);
	ASSERT_EQ(0, memcmp(payload, call->data, len));
	ASSERT_STREQ(headers, call->headers);
	dmring_call_end(call);

	ASSERT_OK(dmring_call_start_with(r, "s", payload, len, 7, 0, -1, headers));
	EXPECT_EQ(7, expect_record(r, DMRING_REC_REPLY, len, headers)->ref);
}

/* With some of these lengths, the headers make the record large, or span its fragments. */
static void expect_calls(struct dmring *r, struct dmring *plain)
{
	const size_t sizes[] = {
		0, 1, 1900, 3000, DMRING_DIRECT_MAX - 100, DMRING_DIRECT_MAX, 2 * 32640 - 1001,
		2 * 32640, 200000, DMRING_MSG_MAX - DMRING_HEADERS_MAX,
	};

	for (size_t i = 0; i < ARRAY_SIZE(sizes) * 2; i++) {
		const char *text = i % 2 ? longest : TRACE;
		size_t len = sizes[i / 2];

		expect_call(r, "s", len, text, text);
		expect_async_calls(r, len, text);
		if (len <= DMRING_DIRECT_MAX) {
			expect_call(r, "plain", len, text, "");
			expect_call(plain, "s", len, NULL, "");
		}
	}
}

static struct dmring *attach_to(__u32 scope, const char *service)
{
	struct dmring_opts opts = {
		.size = sizeof(opts), .scope = scope, .flags = DMRING_CALLS | DMRING_SEND_ONLY,
		.services = (const char *[]){ service, NULL },
	};
	struct dmring *r;

	ASSERT_OK(dmring_attach(&r, ring, &opts));
	return r;
}

TEST(only_connections_get_the_headers_of_requests_and_replies)
{
	fill_buffers();
	add_ring();

	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct echo server = start_mirror(connection(SERVES("s"), .scope = scope));
		struct echo plain = start_echo(attach_to(scope, "plain"));

		expect_calls(connection(.scope = scope), attach_to(scope, NULL));
		stop_echo(server);
		stop_echo(plain);
	}
}

/* The announcements of both services precede this message. */
static void await_services(struct dmring *server, struct dmring *client)
{
	post(server, NULL, 0, NULL);
	expect_record(client, DMRING_REC_DATA, 0, "");
}

static void expect_calls_between_hosts(struct rig_conf conf)
{
	struct dmring *r, *plain, *server;
	struct echo echo;

	fill_buffers();
	start_hosts(conf);
	r = connection();
	plain = attach_to(DMRING_KERNEL, NULL);

	ASSERT_EQ(0, rig_host_enter(3));
	echo = start_echo(attach_to(DMRING_KERNEL, "plain"));
	server = connection(SERVES("s"));
	start_mirror(server);
	await_services(server, r);
	expect_calls(r, plain);
	stop_echo(echo);
}

TEST(headers_of_requests_and_replies_reach_other_hosts)
{
	expect_calls_between_hosts((struct rig_conf){ });
}

TEST(headers_of_requests_and_replies_reach_other_hosts_with_identities)
{
	expect_calls_between_hosts((struct rig_conf){ .flags = DMRING_RING_IDENTIFY });
}

TEST(small_output_spaces_get_headers_in_fragments_or_not_at_all)
{
	struct dmring_opts small = {
		.size = sizeof(small), .flags = DMRING_CALLS, .out_size = 4096,
	};
	struct dmring *r, *plain;
	struct echo echo;

	fill_buffers();
	add_ring();
	start_mirror(connection(SERVES("s")));
	ASSERT_OK(dmring_attach(&plain, ring, &small));
	expect_call(plain, "s", 3000, TRACE, "");

	ASSERT_OK(dmring_offer(plain, "plain", NULL));
	echo = start_echo(plain);
	r = connection(.out_size = 4096);
	for (size_t len = 0; len < 3000; len += 331) {
		expect_call(r, "s", len, longest, longest);
		expect_async_calls(r, len, longest);
		expect_call(r, "plain", len, longest, "");
	}
	stop_echo(echo);
}

/* The first server gets the requests in its output space, or leaves them in the ring's queue. */
TEST(requests_keep_their_headers_when_they_move_to_another_server)
{
	const size_t sizes[] = { 1, 2, 3, 4, 100000 };
	struct dmring *r, *first, *second;

	fill_buffers();
	add_ring();
	first = connection(SERVES("s"));
	r = connection();

	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++)
		ASSERT_OK(dmring_call_start_with(r, "s", payload, sizes[i], i,
						 i == 1 ? DMRING_REQUEST_ONE_WAY : 0, -1, TRACE));
	ASSERT_TRUE(poll_events(dmring_fd(first), POLLIN, WAIT_MS));
	ASSERT_OK(dmring_pause(first, true));

	second = connection(SERVES("s"), .max_requests = ARRAY_SIZE(sizes));
	ASSERT_OK(dmring_detach(first));
	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
		const struct dmring_msg *m;

		ASSERT_OK(dmring_next(second, &m, WAIT_MS));
		EXPECT_EQ(0, memcmp(payload, m->data, m->len));
		EXPECT_STREQ(TRACE, dmring_headers(second, m));
	}
}

TEST(each_server_gets_the_headers)
{
	const unsigned int flags = DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_EACH;
	struct dmring *r, *near, *far;

	fill_buffers();
	start_hosts((struct rig_conf){ });
	r = connection();
	near = connection(SERVES("s"));
	ASSERT_EQ(0, rig_host_enter(3));
	far = connection(SERVES("s"));
	await_services(far, r);

	for (size_t len = 10; len <= 100000; len *= 100) {
		ASSERT_OK(dmring_call_start_with(r, "s", payload, len, 0, flags, -1, TRACE));
		expect_record(near, DMRING_REC_REQUEST, len, TRACE);
		expect_record(far, DMRING_REC_REQUEST, len, TRACE);
	}
}

TEST(a_call_that_is_sent_again_after_a_reconnect_has_its_headers)
{
	char headers[] = TRACE;
	struct dmring_result *call;
	struct dmring *r, *server;

	fill_buffers();
	add_ring();
	server = connection(SERVES("s"));
	r = connection(.flags = DMRING_SEND_ONLY);
	call = dmring_call_begin_with(r, "s", payload, 9, 0, DMRING_REQUEST_IDEMPOTENT, -1,
				      headers);
	memset(headers, 0, sizeof(headers));
	expect_record(server, DMRING_REC_REQUEST, 9, TRACE);

	start_mirror(server);
	recreate_ring();
	ASSERT_OK(dmring_call_wait(call, WAIT_MS));
	ASSERT_EQ(0, call->error) TH_LOG("%s", call->why);
	EXPECT_STREQ(TRACE, call->headers);
}

TEST(a_call_with_invalid_headers_is_not_executed)
{
	struct dmring_call_args args = { .size = sizeof(args), .headers = "a" };
	struct dmring *r;

	add_ring();
	r = connection();
	EXPECT_EQ(-EINVAL, dmring_call_with(r, "s", "", 0, NULL, 0, -1, &args));
	EXPECT_EQ(DMRING_NOT_EXECUTED, args.outcome);
	EXPECT_EQ(-EINVAL, dmring_call_start_with(r, "s", "", 0, 0, 0, -1, "a"));
	EXPECT_EQ(-EINVAL, dmring_reply_with(r, 1, "", 0, -1, "a"));

	expect_result(dmring_call_begin_with(r, "s", "", 0, 0, 0, -1, "a"), -EINVAL,
		      "invalid header");
	expect_result(dmring_call_begin_with(r, "s", payload, sizeof(payload), 0, 0, -1, TRACE),
		      -EMSGSIZE, "too large");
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
