// SPDX-License-Identifier: LGPL-2.1-or-later
// Tests of dmring_cache.hpp, on private rings
#include <atomic>

#include <dmring_cache.hpp>
#include <dmring_testing.h>
#include "../lib/check.h"

using namespace std::chrono_literals;

static dmr::cache_options private_ring()
{
	dmr::cache_options options;

	options.scope = DMRING_PROCESS;
	return options;
}

template <typename Condition> static void await(Condition condition)
{
	for (int ms = 0; ms < 60000 && !condition(); ms++)
		std::this_thread::sleep_for(1ms);
	CHECK(condition());
}

/* Returns the errno that @action throws, or 0 */
template <typename Action> static int thrown_by(Action action)
{
	try {
		action();
	} catch (const dmr::error &e) {
		return e.code().value();
	}
	return 0;
}

extern "C" void cxx_cache_invalidations()
{
	int loads = 0;
	const auto count = [&](std::string_view) { return std::make_unique<int>(++loads); };
	dmr::cache<std::unique_ptr<int>> a("cache", "t", count, private_ring());
	dmr::cache<std::unique_ptr<int>> b("cache", "t", count, private_ring());
	const std::weak_ptr old = b.get("k");

	CHECK(**b.get("k") == 1 && **b.get("kept") == 2);
	a.invalidate("k");
	CHECK(**b.get("kept") == 2 && old.expired());
	CHECK(**b.get("k") == 3);

	a.invalidate_all();
	CHECK(**b.get("kept") == 4);
	CHECK(b.stats().hits == 2 && b.stats().misses == 4 && b.stats().entries == 1);
	CHECK(thrown_by([] { dmr::cache<int>("cache", "t", nullptr); }) == EINVAL);
}

extern "C" void cxx_cache_shared_loads()
{
	std::promise<int> outcomes[3];
	std::atomic<int> loads = 0;
	dmr::cache<int> c("cache", "t", [&](auto) { return outcomes[loads++].get_future().get(); },
			  private_ring());
	const auto get = [&] { return *c.get("k"); };
	const auto start = [&] { return std::async(std::launch::async, get); };

	auto first = start(), second = start();
	await([&] { return c.stats().hits == 1; });
	CHECK(thrown_by([&] { return c.get("k", 1ms); }) == ETIMEDOUT);
	outcomes[0].set_exception(std::make_exception_ptr(dmr::error(EIO, "the source is down")));
	CHECK(thrown_by([&] { first.get(); }) == EIO && thrown_by([&] { second.get(); }) == EIO);

	auto early = start();
	await([&] { return loads == 2; });
	c.invalidate("k");
	outcomes[2].set_value(2);
	CHECK(*c.get("k") == 2);
	outcomes[1].set_value(1);
	CHECK(early.get() == 1 && *c.get("k") == 2);
}

extern "C" void cxx_cache_deadlines()
{
	dmring_opts opts = dmr::detail::options(0);
	dmring_msg raw = {};

	opts.scope = DMRING_PROCESS;
	raw.data = "";
	raw.type = DMRING_REC_REQUEST;

	dmr::ring db("deadline", opts), client("deadline", opts);
	const auto query = [&](auto key) { return client.call("db", key, dmr::milliseconds(60000)); };
	dmr::cache<std::string> c("deadline", "t", query, private_ring());
	const auto expired_handler = [&] {
		const dmr::handling request{dmr::message(&raw)};

		return *c.get("k");
	};

	db.offer("db");
	auto first = std::async(std::launch::async, expired_handler);
	const dmr::message request = db.next(dmr::milliseconds(20000));

	CHECK(request && request.time_left().count() > 30000);
	CHECK(thrown_by(expired_handler) == ETIMEDOUT);
	db.reply(request, "value");
	CHECK(first.get() == "value" && expired_handler() == "value");
}

extern "C" void cxx_cache_recursion()
{
	int depth = 0;
	dmr::cache<int> c("cache", "t", [&](auto key) { return depth++ ? 1 : *c.get(key) + 1; },
			  private_ring());

	CHECK(*c.get("k") == 2 && *c.get("k") == 2 && c.stats().hits == 1);
}

extern "C" void cxx_cache_outage()
{
	dmr::cache_options options = private_ring();
	std::string warnings;
	int loads = 0;

	options.timeout = 1ms;
	options.warn = [&](const char *text) { warnings += text; };
	dmr::cache<int> c("outage", "t", [&](auto) { return ++loads; }, options);

	CHECK(*c.get("k") == 1);
	CHECK(!dmring_inject("outage", DMRING_FAULT_NO_QUORUM));
	CHECK(*c.get("k") == 2 && *c.get("k") == 3);
	CHECK(thrown_by([&] { c.invalidate("other"); }) == ETIMEDOUT);
	CHECK(warnings.contains("is bypassed: no quorum"));

	CHECK(!dmring_inject("outage", DMRING_FAULT_RECOVERY));
	CHECK(*c.get("k") == 4 && *c.get("k") == 4 && warnings.ends_with("is in use again"));
}
