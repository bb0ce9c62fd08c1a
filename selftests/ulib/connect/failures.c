// SPDX-License-Identifier: GPL-2.0-only
/* The code, text and headers of a handler's failure, with both kinds of handle in both scopes */
#include <dmring_mux.h>

#include "helpers.h"

#define HEADERS	"retry-after: 3\n"

FIXTURE(failures) {
	struct dmring *client;
	struct dmring *server;
};

FIXTURE_VARIANT(failures) {
	bool connects;
	__u32 scope;
};

FIXTURE_VARIANT_ADD(failures, attached) { false, DMRING_KERNEL };
FIXTURE_VARIANT_ADD(failures, connected) { true, DMRING_KERNEL };
FIXTURE_VARIANT_ADD(failures, attached_in_process) { false, DMRING_PROCESS };
FIXTURE_VARIANT_ADD(failures, connected_in_process) { true, DMRING_PROCESS };

static struct dmring *attach_with(struct dmring_opts opts)
{
	struct dmring *r;

	opts.size = sizeof(opts);
	opts.flags |= DMRING_CALLS;
	ASSERT_OK(dmring_attach(&r, ring, &opts));
	return r;
}

FIXTURE_SETUP(failures)
{
	const struct dmring_opts opts = { .scope = variant->scope };

	add_ring();
	self->server = connection(SERVES("stock"), .scope = variant->scope);
	self->client = variant->connects ? connect_with(opts) : attach_with(opts);
}

FIXTURE_WITHOUT_TEARDOWN(failures)

struct refusal {
	struct dmring *server;
	int error;
	const char *code, *text, *headers;
};

static void *refuse_one(void *arg)
{
	const struct refusal *f = arg;
	const struct dmring_msg *m;

	CHECK(!dmring_next(f->server, &m, WAIT_MS));
	CHECK(!dmring_refuse_with(f->server, m->ref, f->error, f->code, f->text, WAIT_MS,
				  f->headers));
	return NULL;
}

static const struct dmring_failure *fail_with(struct dmring *client, struct refusal f)
{
	static struct dmring_failure got;
	struct dmring_call_args args = { .size = sizeof(args), .failure = &got };
	pthread_t server;

	ASSERT_EQ(0, pthread_create(&server, NULL, refuse_one, &f));
	EXPECT_EQ(-f.error, dmring_call_with(client, "stock", "", 0, NULL, 0, WAIT_MS, &args));
	EXPECT_EQ(DMRING_HANDLER_FAILED, args.outcome);
	ASSERT_EQ(0, pthread_join(server, NULL));
	return &got;
}

static char *repeated(const char *prefix, const char *part, size_t count, const char *suffix)
{
	char *text = malloc(strlen(prefix) + strlen(part) * count + strlen(suffix) + 1);
	char *end = stpcpy(text, prefix);

	while (count--)
		end = stpcpy(end, part);
	stpcpy(end, suffix);
	return text;
}

static bool is_marked(const char *text)
{
	const char *mark = strstr(text, DMRING_CUT_MARK);

	return mark && !mark[strlen(DMRING_CUT_MARK)];
}

TEST_F(failures, the_client_gets_every_part)
{
	const struct refusal all[] = {
		{ self->server, DMRING_EAPPLICATION, "NOT_FOUND", "no item 7", "" },
		{ self->server, DMRING_EAPPLICATION, "BUSY", "", HEADERS },
		{ self->server, EIO, "ER_DUP_ENTRY", "two\n\tlines", "" },
		{ self->server, EIO, "", "ValueError: this is no code", HEADERS },
		{ self->server, ENOENT, "", "", "" },
		{ self->server, DMRING_EAPPLICATION, repeated("", "C", DMRING_ERROR_CODE_MAX, ""),
		  repeated("", "t", DMRING_ERROR_TEXT_MAX, ""),
		  repeated("a: ", "v", DMRING_HEADERS_MAX - 4, "\n") },
	};

	for (size_t i = 0; i < ARRAY_SIZE(all); i++) {
		const struct dmring_failure *got = fail_with(self->client, all[i]);

		EXPECT_STREQ(all[i].code, got->code);
		EXPECT_STREQ(all[i].text, got->text);
		EXPECT_STREQ(all[i].headers, got->headers);
	}
}

TEST_F(failures, a_long_text_is_cut_between_characters_and_marked)
{
	size_t kept = (DMRING_ERROR_TEXT_MAX - strlen(DMRING_CUT_MARK)) / 2;
	struct refusal f = { self->server, EIO, NULL, repeated("", "\xc3\xa4", 3000, ""), HEADERS };
	const struct dmring_failure *got = fail_with(self->client, f);

	EXPECT_TRUE(is_marked(dmring_why())) TH_LOG("%s", dmring_why());
	EXPECT_STREQ(repeated("", "\xc3\xa4", kept, DMRING_CUT_MARK), got->text);
	EXPECT_STREQ(HEADERS, got->headers);
}

TEST_F(failures, an_invalid_failure_leaves_the_request_open)
{
	const struct dmring_msg *m;
	struct dmring_failure got;
	struct dmring *r = self->server;
	__u64 cap;

	ASSERT_OK(dmring_call_start(self->client, "stock", "job", 3, 7, 0, -1));
	cap = expect_next(r, DMRING_REC_REQUEST, "job")->ref;
	EXPECT_EQ(-EINVAL, dmring_refuse_with(r, cap, DMRING_EAPPLICATION, NULL, "", 0, NULL));
	EXPECT_EQ(-EINVAL, dmring_refuse_with(r, cap, DMRING_EAPPLICATION, "a b", "", 0, NULL));
	EXPECT_EQ(-EINVAL, dmring_refuse_with(r, cap, EIO, NULL, "", 0, "no header"));
	ASSERT_OK(dmring_refuse_with(r, cap, EIO, "left out", "a\033b", 0, HEADERS));

	ASSERT_OK(dmring_next(self->client, &m, WAIT_MS));
	dmring_failure_parse(&got, m->error, m->data, m->len);
	EXPECT_STREQ("", got.code);
	EXPECT_STREQ("a b", got.text);
	EXPECT_STREQ(HEADERS, got.headers);
}

TEST_F(failures, the_result_of_a_nested_call_can_be_passed_on)
{
	const struct dmring_msg *m;

	ASSERT_OK(dmring_call_start(self->client, "stock", "job", 3, 7, 0, -1));
	m = expect_next(self->server, DMRING_REC_REQUEST, "job");
	ASSERT_OK(dmring_refuse(self->server, m->ref, -DMRING_EAPPLICATION));

	ASSERT_OK(dmring_next(self->client, &m, WAIT_MS));
	EXPECT_EQ(-EREMOTEIO, m->error);
}

/* The client does not read meanwhile, so in process scope no timer runs. */
TEST_F(failures, a_failure_at_the_deadline_is_a_timeout)
{
	const struct dmring_msg *m;

	for (int timeout_ms = 20, tried = 0; tried < 10;) {
		ASSERT_OK(dmring_call_start(self->client, "stock", "", 0, 7, 0, timeout_ms));
		if (dmring_next(self->server, &m, timeout_ms)) {
			timeout_ms *= 2;
		} else {
			usleep(m->left_ms * 1000);
			ASSERT_OK(dmring_refuse_why(self->server, m->ref, EIO, "gave up"));
			tried++;
		}

		ASSERT_OK(dmring_next(self->client, &m, WAIT_MS));
		ASSERT_EQ(-ETIMEDOUT, m->error);
		ASSERT_TRUE(m->flags & DMRING_REPLY_RING);
	}
}

TEST(a_cut_by_a_small_space_is_marked)
{
	struct refusal f = { NULL, DMRING_EAPPLICATION, "LONG", repeated("", "t", 4000, ""),
			     repeated("a: ", "v", 4000, "\n") };
	const struct dmring_failure *got;

	add_ring();
	f.server = connection(SERVES("stock"));
	got = fail_with(attach_with((struct dmring_opts){ .out_size = 4096 }), f);
	EXPECT_STREQ("LONG", got->code);
	EXPECT_TRUE(is_marked(got->text));

	ASSERT_OK(dmring_detach(f.server));
	f.server = attach_with((struct dmring_opts){ SERVES("stock"), .in_size = 4096 });
	got = fail_with(connection(), f);
	EXPECT_STREQ("LONG", got->code);
	EXPECT_TRUE(is_marked(got->text));
}

TEST(a_program_of_the_last_release_has_shorter_arguments)
{
	struct dmring_call_args args = {
		.size = offsetof(struct dmring_call_args, failure), .failure = (void *)1,
	};

	add_ring();
	EXPECT_EQ(-ESRCH, dmring_call_with(connection(), "missing", "", 0, NULL, 0, -1, &args));
}

TEST(a_job_that_times_out_does_not_speak_of_a_reply)
{
	struct dmring *r;

	add_ring();
	attach_with((struct dmring_opts){ SERVES("stuck") });
	r = connection();
	block_input(r, "stuck");
	expect_result(dmring_call_begin(r, "stuck", "job", 3, 0, DMRING_REQUEST_ONE_WAY, 20),
		      -ETIMEDOUT, "has not taken it");
}

TEST(a_multiplexer_rejects_unknown_flags)
{
	struct dmring_mux *mux;

	add_ring();
	ASSERT_OK(dmring_mux_open(&mux, ring, NULL));
	EXPECT_EQ(-EINVAL, dmring_mux_publish(mux, 1, "t", 1, "", 0, NULL, 0x100));
	EXPECT_EQ(-EINVAL, dmring_mux_subscribe(mux, 2, NULL, 0, 0x100));
	EXPECT_EQ(-EINVAL, dmring_mux_subscribe(mux, 3, "t", 1, 0x100));
	ASSERT_OK(dmring_mux_close(mux));
}
