// SPDX-License-Identifier: LGPL-2.1-or-later
// Tests of dmring.hpp: handles, messages, topics, requests and errors
#include <barrier>
#include <thread>
#include <type_traits>
#include <unistd.h>

#include <dmring.hpp>
#include <dmring_testing.hpp>
#include "../lib/check.h"

static dmring_opts opts(unsigned int flags, const char *const *services = nullptr)
{
	dmring_opts o = {};

	o.size = sizeof(o);
	o.scope = DMRING_PROCESS;
	o.flags = flags;
	o.services = services;
	return o;
}

/* Returns the errno that @action throws, or 0 */
template <typename Error = dmr::error, typename Action> static int thrown_by(Action action)
{
	try {
		action();
	} catch (const Error &e) {
		return e.code().value();
	}
	return 0;
}

/* Call with a 3-byte reply buffer */
static int fails(dmr::ring &r, const char *service, const char *text)
{
	char buf[3];

	return thrown_by([&] { return r.call(service, text, buf, sizeof(buf)); });
}

extern "C" void cxx_messages()
{
	dmr::ring a("messages", opts(0)), b = std::move(a), c("messages", opts(DMRING_SEND_ONLY));

	static_assert(!std::is_copy_constructible_v<dmr::ring>);
	static_assert(std::is_nothrow_move_constructible_v<dmr::ring>);
	for (int i = 0; i < 100; i++) {
		c.send("one");
		CHECK(c.try_send("another"));
		CHECK(b.next().text() == "one");
		CHECK(b.next(dmr::milliseconds(1000)).text() == "another");
	}
	c.flush();
	CHECK(!b.next(dmr::milliseconds(0)));
}

extern "C" void cxx_topics()
{
	dmring_opts one_message = opts(0);

	one_message.queue_len = 1;
	dmr::ring rx("topics", one_message), tx("topics", opts(DMRING_SEND_ONLY));
	const std::string_view binary("a\0b", 3);

	rx.subscribe("a", DMRING_PREFIX);
	tx.publish("b", "unwanted");
	tx.publish(binary, "one");
	CHECK(!tx.try_publish("a", "full"));
	dmr::message m = rx.next(dmr::milliseconds(0));
	CHECK(m && m.is_data() && m.topic() == binary && m.text() == "one");
	rx.unsubscribe("a", DMRING_PREFIX);
	CHECK(tx.try_publish("a", "late") && !rx.next(dmr::milliseconds(0)));
	tx.send("plain");
	m = rx.next();
	CHECK(m.topic().empty() && m.text() == "plain");
	try {
		rx.unsubscribe("a");
		CHECK(!"unsubscribed");
	} catch (const dmr::error &e) {
		CHECK(e.code().value() == ENOENT);
	}
}

extern "C" void cxx_requests()
{
	const char *const services[] = { "twice", nullptr };
	dmr::ring server("requests", opts(DMRING_CALLS, services));
	dmr::ring client("requests", opts(DMRING_CALLS));
	std::thread thread([&] {
		while (dmr::message m = server.next()) {
			char text[16];

			if (m.text() == "no") {
				CHECK(server.refuse(m, EPERM));
				continue;
			}
			m.text().copy(text, 8);
			m.text().copy(text + m->len, 8);
			server.reply(m, {text, 2 * m->len});
		}
	});
	char buf[8];

	CHECK(client.call("twice", "abc", buf, sizeof(buf)) == "abcabc");
	CHECK(fails(client, "twice", "abc") == EMSGSIZE);
	CHECK(fails(client, "twice", "no") == EPERM);
	CHECK(fails(client, "none", "") == ESRCH);
	CHECK(client.call_start("twice", "x", 7));
	dmr::message m = client.next();
	CHECK(m.is_reply() && m->ref == 7 && m.text() == "xx");
	server.wake();
	thread.join();
}

extern "C" void cxx_pending_calls()
{
	dmr::ring server = dmr::connect("calls", opts(0)), client = dmr::connect("calls", opts(0));
	const std::string large(DMRING_MSG_MAX, 'x');

	server.offer("other");
	std::uint32_t number = server.offer("s");
	dmr::pending_call call = client.call_begin("s", large);
	dmr::message m = server.next();
	CHECK(m->service == number && !call.wait(dmr::milliseconds(0)));
	server.reply(m, m.text());
	CHECK(call.get() == large);

	call = client.call_begin("s", "");
	CHECK(!dmring_refuse_why(server.get(), server.next()->ref, EPERM, "not today"));
	CHECK(thrown_by([&] { return call.get(); }) == EPERM);
	CHECK(std::string_view(call->why).find("not today") != std::string_view::npos);

	call = client.call_begin("s", "");
	std::thread canceller([&] { call.cancel(); });
	CHECK(thrown_by([&] { return call.get(); }) == ECANCELED);
	canceller.join();

	server.withdraw("s");
	CHECK(thrown_by([&] { return client.call("s", ""); }) == ESRCH);
}

static void answer_later(dmr::ring server)
{
	dmr::ring client = dmr::connect("kept", opts(0));
	dmr::pending_call one = client.call_begin("s", "one", std::chrono::hours(1));
	dmr::pending_call two = client.call_begin("s", "two");
	dmr::message first = server.next(), second = server.next();

	CHECK(client.call_start("s", "job", 0, DMRING_REQUEST_ONE_WAY));
	dmr::message one_way = server.next();
	server.reply(one_way, "discarded");
	CHECK(server.refuse(one_way, EIO));
	CHECK(!server.next(dmr::milliseconds(0)));
	CHECK(thrown_by([&] { server.keep(one_way); }) == EINVAL);

	CHECK(first.time_left() > std::chrono::minutes(50));
	CHECK(first.time_left() <= std::chrono::hours(1));
	CHECK(second.time_left() == dmr::for_ever);
	server.reply(second, second.text());
	std::thread([&server, first] { server.reply(first, first.text()); }).join();
	CHECK(one.get() == "one" && two.get() == "two");
}

extern "C" void cxx_kept_requests()
{
	const char *const services[] = { "s", nullptr };

	answer_later(dmr::ring("kept", opts(0, services)));
}

extern "C" void cxx_kept_messages()
{
	dmr::ring ring("kept", opts(0));
	dmr::mark start = ring.mark();

	ring.subscribe_start("", 7, DMRING_PREFIX);
	CHECK(ring.next()->ref == 7);
	ring.publish("a", "one");
	ring.publish("b", "two");
	ring.send("");
	ring.flush_since(start);

	dmr::message first = ring.next();
	std::string_view second = ring.next().text();
	CHECK(second == "two");
	CHECK(ring.next().text().empty());
	CHECK(first.topic() == "a" && first.text() == "one");
	CHECK(thrown_by([&] { ring.reply(first, ""); }) == EINVAL);

	ring.unsubscribe_start("a", 8);
	CHECK(ring.next()->error == -ENOENT);
}

static bool is_numbered(const dmr::message &m, const std::string &number)
{
	return m && m.topic() == "topic " + number && m.text() == "text " + number &&
	       m.headers().get("number") == number;
}

extern "C" void cxx_owned_messages()
{
	dmr::message first, copied, moved;

	{
		dmr::ring ring("owned", opts(0));

		ring.subscribe("topic", DMRING_PREFIX);
		for (int i = 0; i < 100; i++) {
			const std::string number = std::to_string(i);

			ring.publish("topic " + number, "text " + number, dmr::for_ever,
				     {{"number", number}});
			dmr::message m = ring.next();

			CHECK(is_numbered(m, number));
			if (i == 0)
				first = dmr::message(m);
			else if (i == 1)
				copied = m;
			else if (i == 2)
				moved = std::move(m);
		}
		CHECK(is_numbered(first, "0"));
	}

	CHECK(is_numbered(first, "0") && is_numbered(copied, "1") && is_numbered(moved, "2"));
}

/* A later message reuses the memory of one that nobody keeps, and nothing else. */
extern "C" void cxx_reused_messages()
{
	static const char *const services[] = {"s", nullptr};
	dmr::ring ring("reused", opts(0, services)), client("reused", opts(0));
	dmr::message m;

	ring.subscribe("topic");
	for (std::size_t i = 0; i < 60; i++) {
		const std::string text(i % 5 * 200, 'a' + i % 26);

		if (i % 3 == 0)
			client.publish("topic", text, dmr::for_ever, {{"a", "1"}});
		else if (i % 3 == 1)
			client.send(text);
		else
			CHECK(client.call_start("s", text, i, 0, dmr::milliseconds(600000)));

		m = ring.next();
		CHECK(m.text() == text && m.topic() == (i % 3 == 0 ? "topic" : ""));
		CHECK(m.headers().empty() == (i % 3 != 0));
		CHECK((m.time_left() == dmr::for_ever) == (i % 3 != 2));
		if (m.is_request())
			ring.reply(m, "");
	}
}

/* Only a kernel ring can identify senders, so this message is made by hand. */
extern "C" void cxx_owned_sender()
{
	char text[] = "one";
	dmring_ident sender = {};
	dmring_msg m = {};

	sender.pid = 7;
	m.type = DMRING_REC_DATA;
	m.data = text;
	m.len = 3;
	m.ident = &sender;
	dmr::message kept(&m);

	sender.pid = 8;
	text[0] = 'x';
	CHECK(kept->ident->pid == 7 && kept.text() == "one");
}

extern "C" void cxx_deadlines()
{
	dmr::ring server = dmr::connect("late", opts(0)), client = dmr::connect("late", opts(0));
	dmring_msg request = {};

	server.offer("s");
	CHECK(dmr::to_ms(dmr::milliseconds(-1)) == -1 && dmr::for_ever.count() == -1);
	for (dmr::milliseconds late : { dmr::until(std::chrono::steady_clock::now() -
						   dmr::milliseconds(1)),
					dmr::milliseconds(-3), dmr::milliseconds::min() }) {
		CHECK(thrown_by([&] { return client.call("s", "", late); }) == ETIMEDOUT);
		CHECK(!client.next(late));
	}

	request.type = DMRING_REC_REQUEST;
	request.left_ms = 1;
	dmr::message kept(&request);
	std::this_thread::sleep_until(kept.deadline() + dmr::milliseconds(3));
	CHECK(kept.time_left() == dmr::milliseconds(0));
}

extern "C" void cxx_inherited_deadlines()
{
	using std::chrono::hours;
	dmr::ring client("chain", opts(0)), outer("chain", opts(0)), inner("chain", opts(0));
	const auto passed_on = [&](dmr::milliseconds timeout) {
		const dmr::pending_call call = outer.call_begin("inner", "", timeout);
		dmr::milliseconds left;

		std::thread([&] { left = inner.next().time_left(); }).join();
		return left;
	};

	outer.offer("outer");
	inner.offer("inner");
	const dmr::pending_call call = client.call_begin("outer", "", hours(4));
	const dmr::message request = outer.next();

	for (dmr::milliseconds timeout : { dmr::for_ever, dmr::milliseconds(hours(9)) })
		CHECK(std::chrono::round<hours>(passed_on(timeout)) == hours(4));
	CHECK(std::chrono::round<hours>(passed_on(hours(2))) == hours(2));
	{
		const dmr::handling nothing;

		CHECK(passed_on(dmr::for_ever) == dmr::for_ever);
	}

	CHECK(passed_on(dmr::for_ever) != dmr::for_ever);
	outer.reply(request, "");
	CHECK(passed_on(dmr::for_ever) == dmr::for_ever);
}

/* Both replicas have their request before either calls, so neither is free for the other. */
extern "C" void cxx_replicas()
{
	dmr::ring client("replicas", opts(0));
	std::vector<dmr::pending_call> calls;
	std::vector<std::thread> replicas;
	std::barrier both(2);

	for (int i = 0; i < 2; i++) {
		dmr::ring server("replicas", opts(0));

		server.offer("s");
		replicas.emplace_back([&both, ring = std::move(server)]() mutable {
			const bool has_request = !!ring.next(dmr::milliseconds(5000));

			both.arrive_and_wait();
			if (has_request)
				CHECK(thrown_by([&] { return ring.call("s", ""); }) == ETIMEDOUT);
			both.arrive_and_wait();
		});
	}

	for (int i = 0; i < 2; i++)
		calls.push_back(client.call_begin("s", "", dmr::milliseconds(500)));
	for (std::thread &replica : replicas)
		replica.join();
}

extern "C" void cxx_lone_server()
{
	dmr::ring client("lone", opts(0)), server("lone", opts(0));

	server.offer("s");
	const dmr::pending_call call = client.call_begin("s", "");

	CHECK(server.next().is_request());
	CHECK(thrown_by<dmr::not_executed>([&] { return server.call("s", ""); }) == ESRCH);
}

template <typename Call> static void expect_three_kinds(Call call)
{
	const char *const services[] = { "charge", nullptr };
	std::thread handler([server = dmr::connect("kinds", opts(0, services))]() mutable {
		dmr::message m = server.next();

		CHECK(server.refuse(m, thrown_by([&] { return server.call("missing", ""); })));
		CHECK(server.next());
	});

	CHECK(thrown_by<dmr::not_executed>([&] { call("missing"); }) == ESRCH);
	CHECK(thrown_by<dmr::handler_error>([&] { call("charge"); }) == ESRCH);
	CHECK(thrown_by<dmr::outcome_unknown>([&] { call("charge"); }) == EOWNERDEAD);
	handler.join();
}

extern "C" void cxx_outcomes()
{
	dmr::ring ring("kinds", opts(0));
	char buf[8];

	expect_three_kinds([&](const char *name) { return ring.call(name, ""); });
	expect_three_kinds([&](const char *name) { return ring.call(name, "", buf, 8); });
}

extern "C" void cxx_drain()
{
	dmr::ring server("drain", opts(0)), client("drain", opts(0));

	server.offer("s");
	CHECK(!server.next(dmr::milliseconds(0)) && !server.is_drained());
	dmr::pending_call one = client.call_begin("s", "1"), two = client.call_begin("s", "2");

	server.drain();
	while (dmr::message m = server.next())
		server.reply(m, m.text());
	CHECK(server.is_drained() && one.get() == "1" && two.get() == "2");

	server.serve_self();
	dmr::pending_call own = server.call_begin("s", "");
	server.reply(server.next(), "own");
	CHECK(own.get() == "own");

	CHECK(thrown_by([] { return dmr::connect("a/b", opts(0)); }) == EINVAL);
}

extern "C" void cxx_headers()
{
	dmr::ring r = dmr::connect("headers", opts(0));
	dmr::headers sent = {{"b", "1"}, {"a", ""}};

	r.subscribe("t");
	r.publish("t", "one", dmr::for_ever, sent);
	dmr::message kept = r.next();

	r.send("two", dmr::for_ever, kept.headers());
	r.send("three");
	CHECK(r.next().headers().items() == sent.items() && r.next().headers().empty());
	CHECK(kept.text() == "one" && kept.topic() == "t" && sent.items().at(1).first == "a");
	CHECK(kept.headers().get("b") == "1" && kept.headers().get("a") == "");
	CHECK(!kept.headers().get("c"));

	CHECK(thrown_by([&] { sent.add("c", "\n"); }) == EINVAL);
	CHECK(thrown_by([&] { sent.add("c", std::string(1, 0)); }) == EINVAL);
	CHECK(thrown_by([&] { sent.add("c", std::string(4090, 'x')); }) == EMSGSIZE);
	CHECK(thrown_by([&] { r.publish({}, "", dmr::for_ever, sent); }) == EINVAL);
}

extern "C" void cxx_call_headers()
{
	dmr::ring server = dmr::connect("calls", opts(0)), client = dmr::connect("calls", opts(0));

	server.offer("s");
	dmr::pending_call call = client.call_begin("s", "1", dmr::for_ever, 0, 0, {{"a", "1"}});
	CHECK(client.call_start("s", "2", 7, 0, dmr::for_ever, {{"a", "2"}}));
	dmr::message first = server.next(), second = server.next();

	server.reply(first, "one", dmr::for_ever, {{"b", *first.headers().get("a")}});
	server.reply(second, "two", dmr::for_ever, second.headers());
	CHECK(call.get() == "one" && call.headers().get("b") == "1");
	CHECK(client.next().headers().get("a") == "2");
}

/* A job for one server would wait for the next one. */
static dmr::ring ring_with_lost_job()
{
	dmr::ring r("close", opts(0)), server("close", opts(0));

	server.offer("s");
	CHECK(r.call_start("s", "job", 1, DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_EACH));
	return r;
}

template <typename Action> static std::string stderr_of(Action action)
{
	const int saved = dup(STDERR_FILENO);
	char log[256] = "";
	int ends[2];

	CHECK(!pipe(ends) && dup2(ends[1], STDERR_FILENO) >= 0);
	action();
	CHECK(dup2(saved, STDERR_FILENO) >= 0 && !close(ends[1]) && !close(saved));
	CHECK(read(ends[0], log, sizeof(log) - 1) >= 0 && !close(ends[0]));
	return log;
}

extern "C" void cxx_close()
{
	dmr::ring r = ring_with_lost_job();

	CHECK(thrown_by([&] { r.close(); }) == ECONNRESET);
	CHECK(thrown_by([&] { r.close(); }) == 0);
	CHECK(thrown_by([&] { r.send("late"); }) == EINVAL);

	CHECK(stderr_of(ring_with_lost_job).contains("requests may be lost"));
}

extern "C" void cxx_errors()
{
	try {
		dmr::ring r("a/b", opts(0));
		CHECK(!"connected");
	} catch (const std::system_error &e) {
		CHECK(e.code() == std::errc::invalid_argument);
		CHECK(std::string_view(e.what()).find("slash") != std::string_view::npos);
	}
}

extern "C" void cxx_faults()
{
	CHECK(thrown_by([] { dmr::inject("faults", dmr::fault::gap); }) == ENOENT);
	dmr::ring r("faults", opts(0));
	const auto next = [&] { return r.next(dmr::milliseconds(0)); };

	dmr::inject("faults", dmr::fault::gap);
	CHECK(thrown_by(next) == EOVERFLOW);

	dmr::inject("faults", dmr::fault::lost_message);
	r.send("lost");
	CHECK(thrown_by([&] { r.flush(); }) == ECONNRESET && thrown_by(next) == EOVERFLOW);

	dmr::inject("faults", dmr::fault::no_quorum);
	r.send("late");
	CHECK(!r.has_quorum() && thrown_by(next) == EOVERFLOW && !next());

	dmr::inject("faults", dmr::fault::recovery);
	CHECK(r.has_quorum() && next().text() == "late");
}

extern "C" void cxx_groups()
{
	CHECK(thrown_by([] { dmr::declare_group("groups", "billing", ""); }) == EINVAL);
	dmr::declare_group("groups", "billing", "orders.", DMRING_PREFIX);
	dmr::ring r("groups", opts(0));

	r.publish("orders.new", "17");
	r.offer("billing");
	const dmr::message job = r.next(dmr::milliseconds(0));
	CHECK(job.text() == "17" && job.headers().get("dmring-topic") == "orders.new");
	dmr::clear_groups("groups");
}

extern "C" void cxx_quorum()
{
	dmr::ring plain("quorum", opts(0)), watcher("quorum", opts(DMRING_EVENTS));
	const auto expect_gap = [&] { CHECK(thrown_by([&] { return plain.next(); }) == EOVERFLOW); };
	const auto expect_event = [&](unsigned int what) {
		dmr::message m;

		do {
			m = watcher.next(dmr::milliseconds(5000));
			CHECK(m && m.is_event());
		} while (m.event().what != what);
	};

	dmr::inject("quorum", dmr::fault::gap);
	CHECK(stderr_of(expect_gap).empty());

	dmr::inject("quorum", dmr::fault::no_quorum);
	CHECK(stderr_of(expect_gap).contains("dmring: no quorum"));
	CHECK(stderr_of([&] { expect_event(DMRING_EV_NO_QUORUM); }).contains("dmring: no quorum"));

	dmr::inject("quorum", dmr::fault::recovery);
	expect_event(DMRING_EV_QUORUM);
}
