// SPDX-License-Identifier: LGPL-2.1-or-later
/* Queue groups in process scope */
#include <pthread.h>
#include <dmring_testing.h>

#include "../../ulib/connection/entry.h"
#include "../lib/topics.h"

#define RING		"groups"
#define PATIENCE_MS	60000	/* only a failing test waits this long */
#define BLOCK		(1 << 16)
#define BACKLOG_BLOCKS	128	/* 8 MiB */

static char block[DMRING_MSG_MAX];

static struct dmring *enter(const char *service)
{
	struct dmring_opts opts = { .size = sizeof(opts), .scope = DMRING_PROCESS };
	struct dmring *r = NULL;

	CHECK(!dmring_connect(&r, RING, &opts, PATIENCE_MS));
	CHECK(!service || !dmring_offer(r, service, NULL));
	return r;
}

static int declare(const char *service, const char *topic, unsigned int flags)
{
	return dmring_declare_group(RING, service, topic, strlen(topic), flags);
}

/* Reads all that has arrived. Returns words such as "topic:text". */
static const char *jobs_of(struct dmring *r)
{
	static char text[1024];
	const struct dmring_msg *m;
	const char *topic;
	size_t at = 0, len;

	text[0] = '\0';
	while (at < sizeof(text) && !dmring_next(r, &m, 0)) {
		topic = dmring_header_get(dmring_headers(r, m), DMRING_TOPIC_HEADER, &len);
		CHECK(m->type == DMRING_REC_REQUEST && !m->ref && topic);
		at += snprintf(text + at, sizeof(text) - at, "%s%.*s:%.*s", at ? " " : "",
			       (int)len, topic, (int)m->len, (const char *)m->data);
	}
	return text;
}

static void end(struct dmring *a, struct dmring *b)
{
	CHECK(!dmring_detach(a) && !dmring_detach(b));
	dmring_clear_groups(RING);
}

TEST(each_matching_service_gets_one_job)
{
	struct dmring *billing = enter("billing"), *audit = enter("audit");

	CHECK(!declare("billing", "orders.", DMRING_PREFIX) && !declare("audit", "stock", 0));
	CHECK(!declare("billing", "orders.new", 0) && !declare("audit", "orders.new", 0));
	CHECK(!declare("audit", "stock", 0));

	CHECK(!publish(billing, "orders.new", "1") && !publish(billing, "orders.old", "2"));
	CHECK(!publish(audit, "stock", "3") && !publish(audit, "stocks", "4"));
	CHECK(!publish(audit, "orders", "5"));
	EXPECT_STREQ("orders.new:1 orders.old:2", jobs_of(billing));
	EXPECT_STREQ("orders.new:1 stock:3", jobs_of(audit));
	end(billing, audit);
}

TEST(the_members_of_a_group_share_its_jobs)
{
	struct dmring *first = enter("billing"), *second = enter("billing");

	CHECK(!declare("billing", "", DMRING_PREFIX));
	for (char text[] = "1"; *text <= '4'; text[0]++)
		CHECK(!publish(first, "t", text));

	EXPECT_STREQ("t:2 t:4", jobs_of(first));
	EXPECT_STREQ("t:1 t:3", jobs_of(second));
	end(first, second);
}

TEST(jobs_outlast_the_publisher_and_a_leaving_worker)
{
	struct dmring *publisher, *worker;
	const struct dmring_msg *m;

	CHECK(!declare("billing", "t", 0));
	publisher = enter(NULL);
	CHECK(!publish(publisher, "t", "1") && !publish(publisher, "t", "2"));
	CHECK(!publish(publisher, "t", "3") && !dmring_detach(publisher));

	worker = enter("billing");
	CHECK(!dmring_next(worker, &m, 0) && *(const char *)m->data == '1');
	CHECK(!dmring_detach(worker));

	publisher = enter(NULL);
	CHECK(!publish(publisher, "t", "4"));
	worker = enter("billing");
	EXPECT_STREQ("t:2 t:3 t:4", jobs_of(worker));
	end(publisher, worker);
}

TEST(a_job_that_a_worker_returns_is_offered_again)
{
	struct dmring *publisher = enter(NULL), *worker = enter("billing");
	const struct dmring_msg *m;
	uint64_t second;

	CHECK(!declare("billing", "t", 0));
	for (char text[] = "1"; *text <= '4'; text[0]++)
		CHECK(!publish(publisher, "t", text));

	CHECK(!dmring_next(worker, &m, 0) && !dmring_next(worker, &m, 0));
	second = dmring_keep_job(worker);
	CHECK(second && dmring_connection_return(worker, second));
	CHECK(!dmring_detach(worker));

	worker = enter("billing");
	EXPECT_STREQ("t:3 t:4 t:2", jobs_of(worker));
	end(publisher, worker);
}

TEST(clearing_removes_the_groups_and_their_jobs)
{
	struct dmring *publisher = enter(NULL), *worker;

	CHECK(!declare("billing", "t", 0) && !publish(publisher, "t", "1"));
	dmring_clear_groups(RING);

	worker = enter("billing");
	CHECK(!publish(publisher, "t", "2"));
	EXPECT_STREQ("", jobs_of(worker));
	end(publisher, worker);
}

TEST(a_job_has_the_largest_message_with_all_headers)
{
	char headers[DMRING_HEADERS_MAX + 1], topic[DMRING_TOPIC_MAX];
	struct dmring *publisher = enter(NULL), *worker = enter("billing");
	char expected[DMRING_JOB_HEADERS_MAX + 1] = DMRING_TOPIC_HEADER ": ";
	const size_t len = DMRING_MSG_MAX - DMRING_HEADERS_MAX;
	const struct dmring_msg *m;

	for (size_t i = 0; i < sizeof(topic); i++) {
		topic[i] = i % 2 ? '%' : i % 4 ? i | 0x80 : i % 33;
		sprintf(expected + strlen(expected), "%%%02X", (unsigned char)topic[i]);
	}
	sprintf(headers, "x: %0*d\n", DMRING_HEADERS_MAX - 4, 7);
	strcat(strcat(expected, "\n"), headers);
	memset(block, 'b', len);

	CHECK(!declare("billing", "", DMRING_PREFIX));
	CHECK(!dmring_publish_with(publisher, topic, sizeof(topic), block, len, 0, headers));
	CHECK(!dmring_next(worker, &m, 0) && m->len == len && !memcmp(m->data, block, len));
	EXPECT_STREQ(expected, dmring_headers(worker, m));
	end(publisher, worker);
}

TEST(a_full_group_without_members_drops_and_fails_the_flush)
{
	struct dmring *publisher = enter(NULL), *worker;
	const struct dmring_msg *m;
	int count = 0;

	CHECK(!declare("billing", "t", 0));
	for (int i = 0; i < BACKLOG_BLOCKS; i++)
		CHECK(!dmring_publish_wait(publisher, "t", 1, block, BLOCK, 0));
	CHECK(!dmring_flush(publisher, PATIENCE_MS));

	CHECK(!dmring_publish_wait(publisher, "t", 1, block, BLOCK, 0));
	EXPECT_EQ(-ECONNRESET, dmring_flush(publisher, PATIENCE_MS));
	EXPECT_EQ(1, dmring_one_way_losses(publisher));

	worker = enter("billing");
	while (!dmring_next(worker, &m, 0))
		count++;
	EXPECT_EQ(BACKLOG_BLOCKS, count);
	end(publisher, worker);
}

TEST(the_flush_of_an_attached_publisher_fails_once)
{
	struct dmring_opts opts = { .size = sizeof(opts), .scope = DMRING_PROCESS };
	struct dmring *publisher;

	CHECK(!declare("billing", "t", 0) && !dmring_attach(&publisher, RING, &opts));
	for (int i = 0; i < BACKLOG_BLOCKS + 2; i++)
		CHECK(!dmring_publish_wait(publisher, "t", 1, block, BLOCK, 0));

	EXPECT_EQ(-ECONNRESET, dmring_flush(publisher, PATIENCE_MS));
	EXPECT_CONTAINS(dmring_why(), "has lost 2 jobs");
	CHECK(!dmring_flush(publisher, PATIENCE_MS) && !dmring_detach(publisher));
	dmring_clear_groups(RING);
}

static void *publish_more(void *publisher)
{
	for (int i = 0; i < BACKLOG_BLOCKS; i++)
		CHECK(!dmring_publish_wait(publisher, "t", 1, block, BLOCK, PATIENCE_MS));
	return NULL;
}

TEST(a_slow_member_delays_the_publisher_and_loses_nothing)
{
	struct dmring *publisher = enter(NULL), *worker = enter("billing");
	const struct dmring_msg *m;
	pthread_t thread;
	int count = 0;

	CHECK(!declare("billing", "t", 0));
	while (count < 2 * BACKLOG_BLOCKS &&
	       !dmring_publish_wait(publisher, "t", 1, block, BLOCK, 0))
		count++;
	CHECK(count > BACKLOG_BLOCKS && count < 2 * BACKLOG_BLOCKS);

	CHECK(!pthread_create(&thread, NULL, publish_more, publisher));
	for (int i = 0; i < count + BACKLOG_BLOCKS; i++)
		CHECK(!dmring_next(worker, &m, PATIENCE_MS) && m->len == BLOCK);
	CHECK(!pthread_join(thread, NULL) && !dmring_flush(publisher, PATIENCE_MS));
	EXPECT_STREQ("", jobs_of(worker));
	end(publisher, worker);
}

TEST(invalid_groups_are_rejected)
{
	EXPECT_EQ(-EINVAL, declare("", "t", 0));
	EXPECT_EQ(-EINVAL, declare("billing", "", 0));
	EXPECT_EQ(-EINVAL, declare("billing", "t", ~0U));
	EXPECT_EQ(-EINVAL, dmring_declare_group(NULL, "billing", "t", 1, 0));
	EXPECT_EQ(-ENAMETOOLONG,
		  dmring_declare_group(RING, "billing", block, DMRING_TOPIC_MAX + 1, 0));
}
