// SPDX-License-Identifier: GPL-2.0-only
/*
 * The statistics of services, as ringctl prints them, equal what the callers have seen.
 *
 *	host 1: a client ---+--> "work"
 *	host 2: a client ---'    its server is on host 2
 */
#include <stdio.h>

#include "common/health/service-stats.h"
#include "common/proto/json-parse.h"
#include "selftests/lib/rig-hosts.h"
#include "helpers.h"

#define HOSTS		2
#define SHORT_MS	30
#define NOBODY		"setpriv --reuid=65534 --regid=65534 --clear-groups --bounding-set=-all "
#define NAMES		3000
#define UNSERVED_MAX	128

static struct dmring *clients[1 + HOSTS], *server;

static struct json_object *run(const char *command)
{
	FILE *out = popen(command, "r");
	struct json_object *result;

	ASSERT_NE(NULL, out);
	result = json_object_from_fd(fileno(out));
	ASSERT_EQ(0, pclose(out)) TH_LOG("%s", command);
	return result;
}

static struct json_object *services_on(int node)
{
	ASSERT_EQ(0, rig_host_enter(node));
	return run("ctl/ringctl -s -j service show r");
}

static struct service_stats stats_of(const char *name)
{
	struct json_object *totals = json_object_new_object();
	struct service_stats stats;

	for (int node = 1; node <= HOSTS; node++)
		service_stats_total(totals, services_on(node));
	service_stats_read(json_object_object_get(totals, name), &stats);
	return stats;
}

static bool is_equal(const struct service_stats *seen, struct service_stats counted)
{
	ASSERT_EQ(counted.succeeded + counted.errors[SERVICE_ERROR_HANDLER],
		  service_stats_answered(&counted));
	return !memcmp(seen, &counted, offsetof(struct service_stats, latency_sum_ns)) &&
	       seen->pending == counted.pending && seen->backlog == counted.backlog;
}

static void expect_stats(const char *name, const struct service_stats *seen)
{
	struct service_stats counted;

	ASSERT_TRUE(rig_within(RIG_WAIT_MS * slower(), is_equal(seen, counted = stats_of(name)))) {
		TH_LOG("seen:    %s", json_object_get_string(service_stats_json(seen)));
		TH_LOG("counted: %s", json_object_get_string(service_stats_json(&counted)));
	}
}

/* Ends @call, which has the result @error. Adds what the program has learned to @seen. */
static void tally(struct service_stats *seen, struct dmring_result *call, int error)
{
	int outcome;

	ASSERT_OK(dmring_call_wait(call, WAIT_MS));
	ASSERT_EQ(error, call->error) TH_LOG("%s", call->why);
	outcome = dmring_outcome(call->error, call->flags);
	dmring_call_end(call);

	seen->calls++;
	if (outcome == DMRING_REPLIED)
		seen->succeeded++;
	else if (outcome == DMRING_HANDLER_FAILED)
		seen->errors[SERVICE_ERROR_HANDLER]++;
	else if (error == -ETIMEDOUT)
		seen->timeouts++;
	else if (error == -ECANCELED)
		seen->errors[SERVICE_ERROR_CANCELLED]++;
	else if (outcome == DMRING_OUTCOME_UNKNOWN)
		seen->errors[SERVICE_ERROR_UNKNOWN]++;
	else
		seen->errors[error == -ESRCH ? SERVICE_ERROR_NO_SERVER : SERVICE_ERROR_REJECTED]++;
}

static struct dmring_result *ask(struct dmring *r, const char *name, unsigned int flags, int ms)
{
	return dmring_call_begin(r, name, "job", 3, 0, flags, ms);
}

static uint64_t take(struct dmring *r)
{
	return expect_next(r, DMRING_REC_REQUEST, "job")->ref;
}

/* @error: 0 to reply, or the handler's error */
static void serve_one(struct service_stats *seen, struct dmring *r, int error)
{
	struct dmring_result *call = ask(r, "work", 0, WAIT_MS);
	uint64_t cap = take(server);

	ASSERT_OK(error ? dmring_refuse(server, cap, error) : dmring_reply(server, cap, "", 0));
	tally(seen, call, error);
}

static void start(struct rig_conf conf, size_t max_requests)
{
	strcpy(ring, "r");
	ASSERT_EQ(0, rig_hosts_start(ring, HOSTS, conf));

	for (int node = 1; node <= HOSTS; node++) {
		ASSERT_EQ(0, rig_host_enter(node));
		clients[node] = connection(.flags = DMRING_SEND_ONLY);
	}

	server = connection(SERVES("work"), .max_requests = max_requests);
	ASSERT_TRUE(rig_within(WAIT_MS, json_object_array_length(services_on(1))));
}

TEST(each_outcome_is_counted_once)
{
	struct service_stats work = {}, missing = {};
	struct dmring_result *calls[1 + HOSTS];

	start((struct rig_conf){}, 100);
	for (int node = 1; node <= HOSTS; node++) {
		struct dmring *r = clients[node];
		struct dmring_result *call;
		uint64_t cap;

		for (int i = 0; i < 10; i++)
			serve_one(&work, r, i < 7 ? 0 : -ESRCH);
		tally(&missing, ask(r, "missing", 0, WAIT_MS), -ESRCH);

		call = ask(r, "work", 0, WAIT_MS);
		cap = take(server);
		dmring_call_cancel(call);
		tally(&work, call, -ECANCELED);
		expect_stats("work", &work);
		ASSERT_OK(dmring_reply(server, cap, "late", 4));

		ASSERT_OK(dmring_call_start(r, "work", "job", 3, 0, DMRING_REQUEST_ONE_WAY, -1));
		take(server);
		expect_result(ask(r, "work", DMRING_REQUEST_ONE_WAY, WAIT_MS), 0, "");
		take(server);
		work.one_way += 2;
		work.jobs_done += 2;

		ASSERT_OK(dmring_call_start(r, "missing", "", 0, 0, DMRING_REQUEST_ONE_WAY, -1));
		expect_result(ask(r, "missing", DMRING_REQUEST_ONE_WAY, WAIT_MS), -ESRCH, "");
		missing.one_way += 2;
		missing.dropped += 2;
	}

	for (int node = 1; node <= HOSTS; node++) {
		calls[node] = ask(clients[node], "work", 0, WAIT_MS);
		take(server);
	}
	for (int node = 1; node <= HOSTS; node++)
		tally(&work, ask(clients[node], "work", 0, SHORT_MS), -ETIMEDOUT);

	dmring_detach(server);
	for (int node = 1; node <= HOSTS; node++)
		tally(&work, calls[node], -EOWNERDEAD);

	expect_stats("work", &work);
	expect_stats("missing", &missing);
}

static bool purges_a_job(void)
{
	struct json_object *result = run("ctl/ringctl -j service purge r work");

	return json_object_get_int(json_object_object_get(result, "purged"));
}

TEST(a_purged_job_that_a_server_has_had_is_unknown)
{
	const struct service_stats work = { .one_way = 1, .jobs_unknown = 1 };
	unsigned int flags = DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_IDEMPOTENT;

	start((struct rig_conf){}, 100);
	expect_result(ask(clients[1], "work", flags, -1), 0, "");
	take(server);
	ASSERT_NE(0, dmring_keep_job(server));
	dmring_detach(server);

	ASSERT_EQ(0, rig_host_enter(1));
	ASSERT_TRUE(rig_within(WAIT_MS, purges_a_job()));
	expect_stats("work", &work);
}

TEST(waiting_calls_are_the_queue_and_their_wait_is_latency)
{
	struct service_stats seen = { .pending = 6, .backlog = 5 }, counted;
	struct dmring_result *calls[6];
	uint64_t cap;

	start((struct rig_conf){}, 1);
	calls[0] = ask(clients[1], "work", 0, WAIT_MS);
	cap = take(server);
	for (int i = 1; i < 6; i++)
		calls[i] = ask(clients[1 + i % HOSTS], "work", 0, WAIT_MS);
	expect_stats("work", &seen);

	tally(&seen, ask(clients[1], "work", 0, SHORT_MS), -ETIMEDOUT);
	for (int i = 0; i < 6; i++)
		ASSERT_OK(dmring_reply(server, i ? take(server) : cap, "", 0));
	for (int i = 0; i < 6; i++)
		tally(&seen, calls[i], 0);

	seen.pending = 0;
	seen.backlog = 0;
	expect_stats("work", &seen);

	counted = stats_of("work");
	EXPECT_GE(counted.latency_sum_ns, 6 * SHORT_MS * 1000000ULL);
	EXPECT_GE(service_stats_percentile_us(&counted, 1), SHORT_MS * 1000 / 2);
}

/* The ring returns those that its queue cannot hold, and the library sends them again. */
TEST(repeated_and_unsent_calls_are_counted_once)
{
	static struct dmring_result *calls[1000];
	static char data[16 << 10];
	struct service_stats seen = {};

	start((struct rig_conf){}, 1);
	for (size_t i = 0; i < ARRAY_SIZE(calls); i++)
		calls[i] = dmring_call_begin(clients[2], "work", data, sizeof(data), 0, 0, -1);
	ASSERT_EQ(0, rig_host_enter(2));
	ASSERT_TRUE(rig_within(WAIT_MS, rig_ring_stat(ring, DMRING_A_STAT_CALLS_FAILED) > 3));

	tally(&seen, ask(clients[2], "work", 0, SHORT_MS), -ETIMEDOUT);
	start_echo(server);
	for (size_t i = 0; i < ARRAY_SIZE(calls); i++)
		tally(&seen, calls[i], 0);
	expect_stats("work", &seen);
}

TEST(an_idempotent_call_that_outlives_its_server_is_counted_once)
{
	struct service_stats seen = {};
	struct dmring_result *call;
	struct dmring *heir;

	start((struct rig_conf){}, 0);
	call = ask(clients[1], "work", DMRING_REQUEST_IDEMPOTENT, WAIT_MS);
	take(server);

	ASSERT_EQ(0, rig_host_enter(1));
	heir = connection(SERVES("work"));
	dmring_detach(server);
	start_echo(heir);
	tally(&seen, call, 0);
	expect_stats("work", &seen);
}

TEST(own_calls_and_those_of_a_departed_client_are_counted)
{
	struct service_stats seen = {};

	start((struct rig_conf){}, 0);
	serve_one(&seen, server, 0);
	serve_one(&seen, server, -EIO);

	ASSERT_OK(dmring_call_start(clients[1], "work", "job", 3, 0, 0, -1));
	take(server);
	dmring_detach(clients[1]);
	seen.calls++;
	seen.errors[SERVICE_ERROR_CANCELLED]++;
	expect_stats("work", &seen);
}

TEST(distinct_names_displace_no_service)
{
	struct service_stats seen = {}, others = {};
	char name[DMRING_NAME_SIZE];
	struct dmring *flooder;

	start((struct rig_conf){}, 0);
	flooder = attach(DMRING_CALLS | DMRING_SEND_ONLY);
	for (int i = 0; i < NAMES; i++) {
		snprintf(name, sizeof(name), "name-%d", i);
		ASSERT_EQ(-ESRCH, dmring_call(flooder, name, "", 0, NULL, 0, WAIT_MS));
	}

	serve_one(&seen, clients[1], 0);
	expect_stats("work", &seen);

	others.calls = NAMES - UNSERVED_MAX;
	others.errors[SERVICE_ERROR_NO_SERVER] = others.calls;
	expect_stats("", &others);
	EXPECT_EQ(UNSERVED_MAX + 3, json_object_array_length(services_on(1)));
}

TEST(a_gateway_adds_only_served_names)
{
	struct service_stats seen = {};
	struct dmring *gateway;

	start((struct rig_conf){}, 0);
	gateway = attach(DMRING_CALLS | DMRING_SEND_ONLY | DMRING_FOREIGN_NAMES);
	ASSERT_EQ(-ESRCH, dmring_call(gateway, "invented", "", 0, NULL, 0, WAIT_MS));
	ASSERT_EQ(-ETIMEDOUT, dmring_call(gateway, "work", "", 0, NULL, 0, SHORT_MS));

	seen.calls = 1;
	seen.timeouts = 1;
	expect_stats("work", &seen);
	expect_stats("invented", &(struct service_stats){});
	expect_stats("", &(struct service_stats){});
}

TEST(a_gateway_counts_a_service_that_went_down_before_its_first_call)
{
	struct service_stats seen = { .calls = 1, .errors[SERVICE_ERROR_NO_SERVER] = 1 };
	struct dmring *gateway, *server;
	__u32 number;

	start((struct rig_conf){}, 0);
	server = attach(DMRING_CALLS);
	ASSERT_OK(dmring_offer(server, "down", &number));
	ASSERT_OK(dmring_withdraw(server, "down"));

	gateway = attach(DMRING_CALLS | DMRING_SEND_ONLY | DMRING_FOREIGN_NAMES);
	ASSERT_EQ(-ESRCH, dmring_call(gateway, "down", "", 0, NULL, 0, WAIT_MS));
	expect_stats("down", &seen);
}

static bool has_problem(void)
{
	struct json_object *report = run("ctl/ringctl -j health r || [ $? = 1 ]");

	return strstr(json_object_get_string(report), "service \\\"work\\\" failed");
}

/* The lifetime totals point the other way in both steps. */
TEST(health_judges_the_recent_calls)
{
	struct service_stats seen = {};

	start((struct rig_conf){}, 0);
	for (int i = 0; i < 200; i++)
		serve_one(&seen, clients[1], 0);
	EXPECT_FALSE(has_problem());

	for (int i = 0; !has_problem(); i++) {
		ASSERT_LT(i, 100);
		serve_one(&seen, clients[1], -EIO);
		usleep(100000);
	}

	for (int i = 0; i < 500; i++)
		serve_one(&seen, clients[1], -EIO);
	serve_one(&seen, clients[1], 0);
	EXPECT_TRUE(rig_within(WAIT_MS, !has_problem()));
}

static bool nobody_sees_calls(void)
{
	struct json_object *services = run(NOBODY "ctl/ringctl -s -j service show r");
	struct json_object *totals = json_object_new_object();

	service_stats_total(totals, services);
	return json_object_object_length(totals) || json_object_array_length(services) != 1;
}

TEST(only_an_administrator_sees_which_host_calls)
{
	start((struct rig_conf){ .uid = 65534, .mode = 0666 }, 0);
	serve_one(&(struct service_stats){}, clients[1], 0);
	EXPECT_FALSE(nobody_sees_calls());
}

TEST(with_identify_a_reader_sees_that_too)
{
	start((struct rig_conf){ .flags = DMRING_RING_IDENTIFY, .mode = 0666 }, 0);
	serve_one(&(struct service_stats){}, clients[1], 0);
	EXPECT_TRUE(nobody_sees_calls());

	ASSERT_EQ(0, rig_ring_mode(ring, 0622, 0, 0));
	EXPECT_EQ(0, system(NOBODY "ctl/ringctl -s service show r 2>&1 | grep -q 'need read'"));
}

TEST(samples_are_subtracted_unless_the_counters_have_restarted)
{
	const struct service_stats before = { .calls = 10, .latency[1] = 10, .backlog = 9 };
	struct service_stats after = {
		.calls = 110, .latency = { [1] = 60, [3] = 49, [SERVICE_BUCKETS - 1] = 1 },
		.backlog = 2,
	};
	struct service_stats restarted = { .calls = 20, .latency[2] = 20 };

	service_stats_subtract(&after, &before);
	EXPECT_EQ(100, after.calls);
	EXPECT_EQ(2, after.backlog);
	EXPECT_EQ(12, service_stats_percentile_us(&after, 25));
	EXPECT_EQ(64, service_stats_percentile_us(&after, 99));
	EXPECT_EQ(1 << 25, service_stats_percentile_us(&after, 100));

	service_stats_subtract(&restarted, &before);
	EXPECT_EQ(20, restarted.calls);
}

TEST_HARNESS_MAIN
