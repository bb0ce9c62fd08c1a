// SPDX-License-Identifier: GPL-2.0-only
/*
 * The three kinds of failure of a call, with both kinds of handle
 *
 *	client --> "charge", which fails with the error of its own call --> "missing"
 */
#include "helpers.h"

FIXTURE(outcomes) {
	struct dmring *client;
	struct dmring *server;
};

FIXTURE_VARIANT(outcomes) {
	bool connects;
};

FIXTURE_VARIANT_ADD(outcomes, attached) { false };
FIXTURE_VARIANT_ADD(outcomes, connected) { true };

FIXTURE_SETUP(outcomes)
{
	add_ring();
	self->server = connection(SERVES("charge"));
	self->client = variant->connects ? connection() : attach(DMRING_CALLS);
}

FIXTURE_WITHOUT_TEARDOWN(outcomes)

static void expect_outcome(struct dmring *r, const char *service, int timeout_ms, ssize_t result,
			   int outcome)
{
	struct dmring_call_args args = { .size = sizeof(args), .outcome = -1 };

	EXPECT_EQ(result, dmring_call_with(r, service, "job", 3, NULL, 0, timeout_ms, &args));
	EXPECT_EQ(outcome, args.outcome) TH_LOG("%s: %s", service, dmring_why());
}

static void *fail_then_reply(void *r)
{
	const struct dmring_msg *m;

	CHECK(!dmring_next(r, &m, WAIT_MS));
	CHECK(!dmring_refuse(r, m->ref, dmring_call(r, "missing", "", 0, NULL, 0, WAIT_MS)));
	CHECK(!dmring_next(r, &m, WAIT_MS));
	CHECK(!dmring_reply(r, m->ref, "done", 4));
	return NULL;
}

TEST_F(outcomes, the_same_errno_from_the_ring_and_from_a_handler)
{
	pthread_t server;

	ASSERT_EQ(0, pthread_create(&server, NULL, fail_then_reply, self->server));
	expect_outcome(self->client, "missing", WAIT_MS, -ESRCH, DMRING_NOT_EXECUTED);
	expect_outcome(self->client, "charge", WAIT_MS, -ESRCH, DMRING_HANDLER_FAILED);
	expect_outcome(self->client, "charge", WAIT_MS, 4, DMRING_REPLIED);
	expect_outcome(self->client, "", WAIT_MS, -EINVAL, DMRING_NOT_EXECUTED);
	ASSERT_EQ(0, pthread_join(server, NULL));
}

static void *evict_client(void *arg)
{
	FIXTURE_DATA(outcomes) *self = arg;

	CHECK(!next_within(self->server, WAIT_MS));
	CHECK(!rig_evict(ring, dmring_id(self->client)));
	return NULL;
}

TEST_F(outcomes, a_detach_during_the_call_and_before_it)
{
	pthread_t server;

	ASSERT_EQ(0, pthread_create(&server, NULL, evict_client, self));
	expect_outcome(self->client, "charge", WAIT_MS, -ENOTCONN, DMRING_OUTCOME_UNKNOWN);
	expect_outcome(self->client, "charge", WAIT_MS, -ENOTCONN, DMRING_NOT_EXECUTED);
	ASSERT_EQ(0, pthread_join(server, NULL));
}

TEST_F(outcomes, invalid_arguments_are_rejected)
{
	struct dmring_call_args args[2] = { { .size = sizeof(args) }, { .size = 1 } };
	struct dmring *r = self->client;

	EXPECT_EQ(-EINVAL, dmring_call_with(r, "missing", "", 0, NULL, 0, WAIT_MS, NULL));
	EXPECT_EQ(-EINVAL, dmring_call_with(r, "missing", "", 0, NULL, 0, WAIT_MS, &args[1]));
	EXPECT_EQ(-E2BIG, dmring_call_with(r, "missing", "", 0, NULL, 0, WAIT_MS, args));

	args[1].size = 0;
	EXPECT_EQ(-ESRCH, dmring_call_with(r, "missing", "", 0, NULL, 0, WAIT_MS, args));
}

TEST(a_call_that_waits_to_be_repeated_may_have_run)
{
	struct dmring_result *call;
	struct dmring *r, *server;

	add_ring();
	server = connection(SERVES("s"));
	r = connection();
	call = dmring_call_begin(r, "s", "job", 3, 0, DMRING_REQUEST_IDEMPOTENT, -1);
	expect_next(server, DMRING_REC_REQUEST, "job");

	ASSERT_EQ(0, rig_ring_del(ring));
	ASSERT_TRUE(rig_within(WAIT_MS, dmring_state(r) == DMRING_STATE_CONNECTING));
	dmring_call_cancel(call);
	ASSERT_OK(dmring_call_wait(call, 0));
	EXPECT_EQ(DMRING_OUTCOME_UNKNOWN, dmring_outcome(call->error, call->flags));
}
