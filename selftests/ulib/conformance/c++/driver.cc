// SPDX-License-Identifier: GPL-2.0-only
/*
 * The driver of dmring.hpp. That header has no handlers, so this is a program as its user writes it:
 *
 *   a thread that reads --+--> a queue for each subscription --> its thread
 *                         +--> a thread for each request
 *
 * Each command has a thread too. One lock protects all state, and no thread holds it while it waits.
 * The state is never destroyed, because these threads still run at exit.
 */
#include <condition_variable>
#include <deque>
#include <functional>
#include <iostream>
#include <map>
#include <mutex>
#include <set>
#include <thread>

#include "caches.hh"
#include "json.hh"
#include "tables.hh"

using guard = std::unique_lock<std::mutex>;

static constexpr std::size_t QUEUE_BYTES = 1 << 20;

/* A subscription or a service */
struct source {
	std::int64_t id, hold, head;
	unsigned int flags;
	std::set<std::string> topics = {};	/* none for the messages without a topic */
	std::deque<dmr::message> queue = {};	/* an empty message is a gap */
	std::size_t bytes = 0;
	std::int64_t skip = 0;
	bool is_running = false, expires = false;
};

struct connection {
	std::shared_ptr<dmr::ring> ring;	/* null after close */
	std::thread reader;
	std::map<std::int64_t, std::shared_ptr<source>> subscriptions, services;
	std::size_t handlers = 0;
	dmr::milliseconds close_timeout{DMRING_LINGER_MS};
	bool has_ended = false;
	std::exception_ptr drain_error;
};

struct task {
	std::deque<json> commands;
	dmr::mark position;
	std::exception_ptr last_error;
};

static std::mutex &lock = *new std::mutex;
static std::condition_variable &changed = *new std::condition_variable;
static auto &connections = *new std::map<std::int64_t, connection>;
static auto &tasks = *new std::map<std::int64_t, task>;
static auto &calls = *new std::map<std::int64_t, std::shared_ptr<dmr::pending_call>>;

static void execute(const json &command, task &t);

static std::shared_ptr<dmr::ring> ring_of(const connection &c)
{
	guard held(lock);

	if (!c.ring)
		throw dmr::error(ENOTCONN, "the program has destroyed the ring");
	return c.ring;
}

static std::int64_t new_task(dmr::mark position = {})
{
	guard held(lock);
	const std::int64_t number = tasks.size() + 1;

	tasks[number].position = position;
	return number;
}

/* Executes the task's commands, and returns the one that ends it. Throws the task's failure */
static json run_task(std::int64_t number)
{
	for (;;) {
		guard held(lock);
		task &t = tasks[number];

		changed.wait(held, [&] { return !t.commands.empty(); });
		json command = t.commands.front();

		t.commands.pop_front();
		held.unlock();
		if (command.text("op") != "return") {
			execute(command, t);
			continue;
		}

		json().set("id", command.number("id")).print();
		if (command.number("rethrow"))
			std::rethrow_exception(t.last_error);
		if (command.has("code"))
			throw dmr::application_error(command.text("code"), command.text("fail"),
						     command.headers());
		if (command.has("errno"))
			throw std::system_error(command.number("errno"), std::system_category(),
						command.text("fail"));
		if (command.has("fail"))
			throw std::runtime_error(command.text("fail"));
		return command;
	}
}

void steer(json event)
{
	const std::int64_t number = new_task();

	event.set("task", number).print();
	run_task(number);
}

/* Prints the event of a handler. Returns its task, or 0 */
static std::int64_t announce(source &s, const dmr::message &m)
{
	guard held(lock);
	const bool holds = s.skip-- <= 0 && s.hold-- > 0;
	json event;

	held.unlock();
	const std::int64_t number = holds ? new_task() : 0;

	event.set("event", m.is_request() ? "request" : "message").set("source", s.id);
	event.set_content(m.text().substr(0, s.head ? s.head : m->len), m.headers());
	event.set_bytes("topic", m.topic());
	if (m.time_left() != dmr::for_ever)
		event.set("left", m.time_left().count());
	if (const dmring_ident *from = m.sender())
		event.set("sender", json().set("pid", from->pid).set("uid", from->uid)
					  .set("gid", from->gid).set("node", from->node));
	event.set("task", number).print();
	return number;
}

/* The ring limits the requests in progress. Queues need a pause. */
static void update_locked(connection &c)
{
	unsigned int kinds = 0;

	for (const auto &each : c.subscriptions)
		if (each.second->bytes > QUEUE_BYTES)
			kinds |= DMRING_PAUSE_MESSAGES;

	if (c.ring)
		dmring_pause_only(c.ring->get(), kinds);
	changed.notify_all();
}

static void answer(connection &c, source &s, const dmr::message &m)
{
	if (s.expires) {
		std::this_thread::sleep_until(m.deadline());
		throw std::runtime_error("the deadline has passed");
	}

	if (const std::int64_t number = announce(s, m)) {
		const json end = run_task(number);

		ring_of(c)->reply(m, end.bytes("data"), dmr::for_ever, end.headers());
	} else {
		ring_of(c)->reply(m, m.text(), dmr::for_ever, m.headers());
	}
}

static void handle_request(connection &c, source &s, const dmr::message &m)
{
	const dmr::handling scope(m);

	try {
		try {
			answer(c, s, m);
		} catch (const std::exception &e) {
			ring_of(c)->refuse(m, e);
		}
	} catch (const dmr::error &e) {
		std::cerr << "cannot answer a request: " << e.what() << '\n';
	}

	guard held(lock);

	c.handlers--;
	update_locked(c);
}

static void handle_messages(connection &c, std::shared_ptr<source> s)
{
	guard held(lock);

	while (!s->queue.empty() && c.ring) {
		const dmr::message m = s->queue.front();

		s->queue.pop_front();
		s->bytes -= m ? m->len : 0;
		update_locked(c);

		held.unlock();
		if (!m)
			json().set("event", "gap").set("source", s->id).print();
		else if (const std::int64_t number = announce(*s, m))
			run_task(number);
		held.lock();
	}

	s->is_running = false;
	c.handlers--;
	update_locked(c);
}

static bool matches(const source &s, const std::string &topic)
{
	if (topic.empty() || s.topics.empty())
		return topic.empty() && s.topics.empty();
	if (s.flags & DMRING_PREFIX)
		return !topic.rfind(*s.topics.begin(), 0);
	return s.topics.count(topic);
}

static void enqueue_locked(connection &c, const dmr::message &m)
{
	for (const auto &each : c.subscriptions) {
		source &s = *each.second;

		if (m && !matches(s, std::string(m.topic())))
			continue;

		s.queue.push_back(m);
		s.bytes += m ? m->len : 0;
		if (!std::exchange(s.is_running, true)) {
			c.handlers++;
			std::thread(handle_messages, std::ref(c), each.second).detach();
		}
	}
}

/* A request can arrive before offer() has returned the number of its service. */
static void start_request(connection &c, const dmr::message &m, guard &held)
{
	changed.wait(held, [&] { return c.services.count(m->service); });
	c.handlers++;
	std::thread(handle_request, std::ref(c), std::ref(*c.services[m->service]), m).detach();
}

static void read_all(connection &c, dmr::ring &ring)
{
	for (;;) {
		std::exception_ptr error;
		bool is_gap = false;
		dmr::message m;

		try {
			/* wake() needs the daemon, which may be stopped. */
			m = ring.next(dmr::milliseconds(500));
			if (m && m.is_request())
				ring.keep(m);
		} catch (const dmr::error &e) {
			is_gap = e.code().value() == EOVERFLOW;
			error = is_gap ? nullptr : std::current_exception();
		}

		guard held(lock);

		if (is_gap || (m && m.is_data()))
			enqueue_locked(c, m);
		else if (m && m.is_request())
			start_request(c, m, held);

		c.drain_error = error;
		c.has_ended = error || ring.is_drained() || !c.ring;
		update_locked(c);
		if (c.has_ended)
			return;
	}
}

/* What an op gets: its command, the command's connection and task, and the result to fill in */
struct op {
	const json &command;
	connection &c;
	task &t;
	json &result;

	std::shared_ptr<source> new_source() const
	{
		return std::make_shared<source>(source{ command.number("id"), command.number("hold"),
			command.number("head"), command.flag("prefix", DMRING_PREFIX) });
	}

	void connect()
	{
		const unsigned int lazy = command.flag("lazy", DMRING_LAZY);
		dmring_opts opts = {};

		opts.size = sizeof(opts);
		opts.flags = lazy | command.flag("no_echo", DMRING_NO_ECHO) |
			     command.flag("send_only", DMRING_SEND_ONLY) |
			     command.flag("lossy", DMRING_LOSSY) |
			     command.flag("confirms", DMRING_CONFIRMS);
		opts.scope = command.flag("private", DMRING_PROCESS);
		opts.max_requests = command.number("max_requests");
		opts.backlog = command.number("backlog");
		if (command.has("close_timeout"))
			c.close_timeout = dmr::milliseconds(command.number("close_timeout"));

		c.ring = std::make_shared<dmr::ring>(dmr::connect(command.text("ring"), opts,
			lazy ? dmr::milliseconds(0) : command.timeout()));
		c.ring->serve_self();
		c.reader = std::thread(read_all, std::ref(c), std::ref(*c.ring));
	}

	void state()
	{
		const auto ring = ring_of(c);
		const bool is_connected = dmring_state(ring->get()) == DMRING_STATE_ATTACHED;

		result.set("connected", is_connected).set("quorum", ring->has_quorum());
		result.set("reconnects", dmring_reconnects(ring->get()));
	}

	void send(dmr::ring &ring, const std::string &data)
	{
		const dmr::mark position = ring.mark();

		if (command.has("topic"))
			ring.publish(command.bytes("topic"), data, command.timeout(), command.headers());
		else
			ring.send(data, command.timeout(), command.headers());
		if (command.number("confirm"))
			ring.flush_since(position, command.timeout());
	}

	void publish()
	{
		const std::size_t count = command.number("count"), size = command.number("size");

		for (std::size_t i = 0; i < std::max<std::size_t>(count, 1); i++) {
			std::string data = count ? std::to_string(i) : command.bytes("data");

			data.resize(std::max(data.size(), size), ' ');
			send(*ring_of(c), data);
			result.set("sent", i + 1);
		}
	}

	/* The ring has each subscription once, however many queues want it. */
	bool is_wanted(const std::string &topic, unsigned int flags) const
	{
		guard held(lock);

		return std::any_of(c.subscriptions.begin(), c.subscriptions.end(), [&](auto &each) {
			return each.second->flags == flags && each.second->topics.count(topic);
		});
	}

	void subscribe()
	{
		const auto s = new_source();

		for (std::int64_t i = 0; i < command.number("count"); i++)
			s->topics.insert(command.bytes("topic") + std::to_string(i));
		if (s->topics.empty() && command.has("topic"))
			s->topics.insert(command.bytes("topic"));

		for (const std::string &topic : s->topics)
			if (!is_wanted(topic, s->flags))
				ring_of(c)->subscribe(topic, s->flags);

		guard held(lock);

		c.subscriptions[s->id] = s;
	}

	void unsubscribe()
	{
		guard held(lock);
		const auto s = c.subscriptions.extract(command.number("target")).mapped();

		held.unlock();
		for (const std::string &topic : s->topics)
			if (!is_wanted(topic, s->flags))
				ring_of(c)->unsubscribe(topic, s->flags);
	}

	void serve()
	{
		const std::uint32_t number = ring_of(c)->offer(command.text("service").c_str());
		guard held(lock);

		c.services[number] = new_source();
		c.services[number]->skip = command.number("skip");
		c.services[number]->expires = command.number("expire");
		changed.notify_all();
	}

	void call()
	{
		const auto ring = ring_of(c);
		const unsigned int flags = command.flag("idempotent", DMRING_REQUEST_IDEMPOTENT) |
					   command.flag("one_way", DMRING_REQUEST_ONE_WAY) |
					   command.flag("each", DMRING_REQUEST_EACH);

		if (command.number("pipelined"))
			return ring->send_job(command.text("service").c_str(), command.bytes("data"),
					      command.timeout(), flags, command.headers());

		const auto pending = std::make_shared<dmr::pending_call>(ring->call_begin(
			command.text("service").c_str(), command.bytes("data"), command.timeout(), flags,
			0, command.headers()));
		guard held(lock);

		calls[command.number("id")] = pending;
		changed.notify_all();
		held.unlock();
		while (!pending->wait())
			;

		held.lock();
		calls.erase(command.number("id"));
		const std::string reply = pending->get();

		result.set_content(reply, pending->headers());
	}

	void cancel()
	{
		guard held(lock);

		changed.wait(held, [&] { return calls.count(command.number("target")); });
		calls[command.number("target")]->cancel();
	}

	void drain()
	{
		ring_of(c)->drain(command.timeout());

		guard held(lock);

		changed.wait(held, [&] { return c.has_ended && (c.drain_error || !c.handlers); });
		if (c.drain_error)
			std::rethrow_exception(c.drain_error);
	}

	/* If other threads still use the ring, the last one destroys it. */
	void close()
	{
		guard held(lock);
		const auto ring = std::move(c.ring);

		held.unlock();
		ring->wake();
		c.reader.join();
		if (ring.use_count() == 1)
			ring->close(c.close_timeout);
	}

	void begin()
	{
		const std::int64_t number = new_task(ring_of(c)->mark());

		result.set("task", number);
		std::thread(run_task, number).detach();
	}

	void flush() { ring_of(c)->flush_since(t.position, command.timeout()); }
	void ping() {}
};

static const auto &ops = *new std::map<std::string, void (op::*)()>{
	{ "ping", &op::ping }, { "connect", &op::connect }, { "state", &op::state },
	{ "publish", &op::publish }, { "subscribe", &op::subscribe },
	{ "unsubscribe", &op::unsubscribe }, { "serve", &op::serve }, { "call", &op::call },
	{ "cancel", &op::cancel }, { "drain", &op::drain }, { "close", &op::close },
	{ "begin", &op::begin }, { "flush", &op::flush },
};

static const char *kind_of(const dmr::error &e)
{
	if (dynamic_cast<const dmr::not_executed *>(&e))
		return "not_executed";
	if (dynamic_cast<const dmr::outcome_unknown *>(&e))
		return "unknown";
	return dynamic_cast<const dmr::handler_error *>(&e) ? "handler" : "";
}

static json describe(const dmr::error &e)
{
	const bool has_errno = e.code().category() == std::generic_category();
	json fields;

	fields.set("text", e.what()).set("errno", has_errno ? e.code().value() : 0);
	fields.set("kind", kind_of(e));
	fields.set("application", !!dynamic_cast<const dmr::application_error *>(&e));

	if (const auto *failure = dynamic_cast<const dmr::handler_error *>(&e)) {
		fields.set_content("", failure->headers());
		fields.set("code", failure->handler_code()).set("reason", failure->text());
	}
	return fields;
}

static void execute(const json &command, task &t)
{
	guard held(lock);
	connection &c = connections[command.number(command.has("conn") ? "conn" : "id")];
	json result;

	held.unlock();
	try {
		if (!perform_on_table(command, result) &&
		    !perform_on_cache(command, result, [&] { return ring_of(c); }))
			std::invoke(ops.at(command.text("op")), op{ command, c, t, result });
	} catch (const dmr::error &e) {
		t.last_error = std::current_exception();
		result.set("error", describe(e));
	}
	result.set("id", command.number("id")).print();
}

int main()
{
	json().set("lacks", json()
		.set("context", "dmring.hpp runs no handlers, so it has no context to keep apart")
		.set("log", "dmring.hpp has no log of handlers; the program gets each error")
		.set("places", "dmring.hpp runs no handlers, so it has only the limit of the connection")
		.set("queues", "dmring.hpp has one loop, and no queue for each subscription")
		.set("state events", "the loop gets DMRING_EV_NO_QUORUM, or a gap that says so")
		.set("close under use", "a dmr::ring must not be destroyed while it is in use")
		.set("cancelled lookups", "a lookup runs the loader in its own thread")
		.set("NUL in names", "the name of a service is a C string")).print();

	std::ios::sync_with_stdio(false);
	for (std::string line; std::getline(std::cin, line);) {
		const json command(line);
		guard held(lock);

		if (command.has("in")) {
			tasks[command.number("in")].commands.push_back(command);
			changed.notify_all();
		} else {
			std::thread([command] {
				task none;

				execute(command, none);
			}).detach();
		}
	}
}
