// SPDX-License-Identifier: GPL-2.0-only
/* The commands of caches */
#include <map>
#include <mutex>

#include <dmring_cache.hpp>

#include "caches.hh"

using cache = dmr::cache<std::string>;

/* Never destroyed, because threads still run at exit. The lock protects the map */
static std::mutex &lock = *new std::mutex;
static auto &caches = *new std::map<std::int64_t, std::shared_ptr<cache>>;

static std::shared_ptr<cache> exchange(std::int64_t id, std::shared_ptr<cache> c)
{
	const std::lock_guard held(lock);

	return std::exchange(caches[id], c);
}

static std::shared_ptr<cache> find(std::int64_t id)
{
	const std::lock_guard held(lock);

	return caches.at(id);
}

static void open(const json &command, std::shared_ptr<dmr::ring> ring)
{
	const auto load = [ring = std::weak_ptr(ring), service = command.text("service")](auto key) {
		return ring.lock()->call(service.c_str(), key);
	};
	dmr::cache_options options;

	options.timeout = command.timeout();
	if (command.has("max_size"))
		options.max_entries = command.number("max_size");
	if (command.has("max_age"))
		options.ttl = dmr::milliseconds(command.number("max_age"));

	exchange(command.number("id"),
		 std::make_shared<cache>(command.text("ring"), command.bytes("topic"), load, options));
}

static void get(cache &c, const json &command, json &result)
{
	const std::string key = command.text("cache_key");
	cache::pointer value = c.get(key);

	for (std::int64_t left = command.number("count") - 1; left > 0; left--)
		value = c.get(key);
	result.set_bytes("data", *value);
}

static void stats(cache &c, json &result)
{
	const dmring_cache_stats counts = c.stats();

	result.set("hits", counts.hits).set("misses", counts.misses);
	result.set("bypasses", counts.bypasses).set("size", counts.entries);
}

bool perform_on_cache(const json &command, json &result,
		      const std::function<std::shared_ptr<dmr::ring>()> &ring)
{
	const std::string op = command.text("op");
	const std::int64_t id = command.number("cache");

	if (op == "cache")
		open(command, ring());
	else if (op == "cache_get")
		get(*find(id), command, result);
	else if (op == "cache_invalidate" && command.has("cache_key"))
		find(id)->invalidate(command.text("cache_key"));
	else if (op == "cache_invalidate")
		find(id)->invalidate_all();
	else if (op == "cache_stats")
		stats(*find(id), result);
	else if (op == "cache_close")
		exchange(id, nullptr);
	else
		return false;
	return true;
}
