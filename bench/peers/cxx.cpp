// SPDX-License-Identifier: GPL-2.0-or-later
/* The transport "c++": the cases of src/connection.c and the cache, through <dmring.hpp> */
#include <array>
#include <optional>
#include <stdatomic.h>
#include <thread>

#include <dmring.hpp>
#include <dmring_cache.hpp>

extern "C" {
#include "peer.h"
}

namespace {

using namespace std::chrono_literals;

/* A process has only one end. */
std::optional<dmr::ring> ring;
std::optional<dmr::cache<std::string>> cache;
std::array<dmr::headers, BENCH_HEADER_SETS> header_sets;
std::array<std::string, BENCH_HEADER_COUNT> header_names;
dmr::message request;	/* the one being served */
std::string reply;	/* from call(), until receive() delivers it */
std::uint64_t asked, loads;

/* Turns the exceptions of a transport's function into its result. */
template <auto function, typename... Args> int guarded(Args... args)
{
	try {
		return function(args...);
	} catch (const std::exception &e) {
		return bench_fail(0, "%s", e.what());
	}
}

/* Returns false for a miss. */
bool look_up()
{
	const std::uint64_t before = loads;
	unsigned int nr;
	const std::string_view key(bench_next_cache_key(&nr), BENCH_KEY_LEN);

	if (*cache->get(key) != key)
		throw std::runtime_error("a lookup has returned the wrong value");
	return loads == before;
}

/* A new cache is bypassed until it has a read lease. */
void fill_cache(const bench_case *c)
{
	cache.emplace(c->ring, "hits", [](std::string_view key) {
		loads++;
		return std::string(key);
	});

	for (int hits = 0; hits < BENCH_CACHE_KEYS;)
		hits = look_up() ? hits + 1 : 0;
}

int open_end(bench_end *e)
{
	for (int i = 0; e->c->headers && i < BENCH_HEADER_COUNT; i++) {
		header_names[i] = bench_headers[i].name;
		for (int set = 0; set < BENCH_HEADER_SETS; set++)
			header_sets[set].add(header_names[i], bench_header_sets[set].value[i]);
	}

	if (e->c->shape == BENCH_HITS)
		fill_cache(e->c);
	if (!e->c->receivers)
		return 0;

	ring.emplace(e->c->ring);
	if (e->c->topics && e->who != BENCH_SENDER)
		ring->subscribe(BENCH_PREFIX, DMRING_PREFIX);
	return 0;
}

/* Returns false until the offer has reached this host. */
bool probe()
{
	try {
		return ring->call(BENCH_SERVICE, "").empty();
	} catch (const dmr::not_executed &e) {
		if (e.code() != std::errc::no_such_process)
			throw;
		return false;
	}
}

int connect_end(bench_end *e)
{
	if (!bench_has_replies(e->c) && !bench_has_worker(e->c))
		return 0;

	if (e->who != BENCH_SENDER) {
		ring->offer(BENCH_SERVICE);
		ring->reply(ring->next(), "");
		return 0;
	}

	while (!probe())
		std::this_thread::sleep_for(1ms);
	return 0;
}

void close_end(bench_end *e)
{
	ring.reset();
	cache.reset();
}

void publish(const bench_case *c, std::string_view topic, std::string_view data,
	     const dmr::headers &headers)
{
	if (topic.empty())
		ring->send(data, dmr::for_ever, headers);
	else if (c->headers)
		ring->publish(topic, data, dmr::for_ever, headers);
	else
		ring->publish(topic, data);
}

void start_call(std::string_view data, const dmr::headers &headers)
{
	asked++;
	while (!ring->call_start(BENCH_SERVICE, data, asked, 0, dmr::for_ever, headers)) {
		const int err = dmring_wait(ring->get(), DMRING_WAIT_WRITE,
					    data.size() + DMRING_HEADERS_MAX, -1);

		if (err < 0)
			throw dmr::error(err);
	}
}

void send_first(const bench_case *c, std::string_view data)
{
	const dmr::headers &headers = header_sets[bench_header_set_nr(data.data())];

	if (c->shape == BENCH_ROUNDTRIP)
		reply = ring->call(BENCH_SERVICE, data, dmr::for_ever, headers);
	else if (c->shape == BENCH_REQUESTS)
		start_call(data, headers);
	else if (c->shape == BENCH_JOBS)
		ring->send_job(BENCH_SERVICE, data, dmr::for_ever, 0, headers);
	else if (c->shape == BENCH_GROUP)
		publish(c, BENCH_GROUP_TOPIC, data, headers);
	else
		publish(c, {bench_topic(c, data.data()), c->topics ? BENCH_TOPIC_LEN : 0}, data,
			headers);
}

int send_one(bench_end *e, const void *data, size_t len)
{
	const std::string_view bytes(static_cast<const char *>(data), len);

	if (e->c->shape == BENCH_HITS)
		return look_up() ? 0 : bench_fail(0, "a lookup has missed");

	if (e->c->shape == BENCH_CONNECTS)
		dmr::ring(e->c->ring).subscribe(BENCH_PREFIX);
	else if (e->who == BENCH_SENDER)
		send_first(e->c, bytes);
	else
		ring->reply(request, bytes);
	return 0;
}

int confirm(bench_end *e)
{
	ring->flush();
	return 0;
}

int end_jobs(bench_end *e)
{
	return bench_has_worker(e->c) ? confirm(e) : 0;
}

int check(const bench_end *e, const dmr::message &m)
{
	int err = m->error ? bench_fail(-m->error, "request failed") : 0;

	if (!err && e->c->topics)
		err = bench_check_topic(e->c, m->data, m.topic().data(), m.topic().size());

	for (int i = 0; !err && e->c->headers && !m.is_reply() && i < BENCH_HEADER_COUNT; i++) {
		const auto value = m.headers().get(header_names[i]).value_or("");

		err = bench_check_header(m->data, i, value.data(), value.size());
	}
	return err;
}

int receive(bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	if (e->who == BENCH_SENDER && e->c->shape == BENCH_ROUNDTRIP)
		return sink(arg, reply.data(), reply.size());

	request = ring->next();
	const int err = check(e, request) ?: sink(arg, request->data, request->len);

	request = {};
	return err;
}

} // namespace

extern "C" const bench_transport bench_cxx = {
	.name = "c++",
	.shapes = _BITUL(BENCH_STREAM) | _BITUL(BENCH_CONFIRMED) | BENCH_CALLS | BENCH_WORK |
		  _BITUL(BENCH_CONNECTS) | _BITUL(BENCH_HITS),
	.traits = BENCH_NETWORK | BENCH_ENCRYPTS | BENCH_MANY_RECEIVERS | BENCH_TOPICS |
		  BENCH_HEADERS | BENCH_QUEUES | BENCH_BUFFERS,
	.servers = BENCH_DMRING_SERVERS,
	.open = guarded<open_end>,
	.connect = guarded<connect_end>,
	.close = close_end,
	.send = guarded<send_one>,
	.flush = guarded<end_jobs>,
	.confirm = guarded<confirm>,
	.recv = guarded<receive>,
};
