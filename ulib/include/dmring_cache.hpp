/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring for C++17: a cache in each process, whose keys any process on any host can invalidate
 *
 *	dmr::cache<user> users("fleet", "users", load_user);
 *	std::shared_ptr<const user> u = users.get("7");
 *	users.invalidate("7");		// after the change is committed
 *
 * dmring_cache.h has the rules. Any number of threads may share a cache. A child of fork() starts
 * with an empty one, and may use it if no other thread of the parent was using it.
 */
#ifndef DMRING_CACHE_HPP
#define DMRING_CACHE_HPP

#include <cstdint>
#include <functional>
#include <future>
#include <mutex>
#include <thread>

#include <dmring.hpp>
#include <dmring_cache.h>

namespace dmr {

struct cache_options {
	/* The least recently used entry makes room */
	std::size_t max_entries = DMRING_CACHE_ENTRIES;
	/* How long a value is used, from the start of its load; for_ever is no limit */
	milliseconds ttl{DMRING_CACHE_TTL_MS};
	/* How long an invalidation waits until it takes effect */
	milliseconds timeout{DMRING_CACHE_TIMEOUT_MS};
	/* DMRING_PROCESS selects a private ring, for unit tests */
	unsigned int scope = DMRING_KERNEL;
	/* Gets the warnings, such as that the cache is bypassed. By default, they go to stderr */
	std::function<void(const char *)> warn = nullptr;
};

template <typename Value> class cache {
public:
	using pointer = std::shared_ptr<const Value>;
	using loader = std::function<Value(std::string_view key)>;

	/* Does not wait. All caches of the same data have the same @topic */
	cache(const std::string &name, std::string_view topic, loader load,
	      cache_options options = {}) :
		load_(std::move(load)), options_(std::move(options))
	{
		dmring_opts connection = detail::options(0);
		const dmring_cache_opts opts = {
			sizeof(opts), options_.max_entries, ttl_ns(options_.ttl), &connection,
		};

		if (!load_ || !opts.max_entries || !opts.ttl_ns)
			throw error(EINVAL, "a cache needs a loader, and a positive size and ttl");

		connection.scope = options_.scope;
		check(dmring_cache_open(&c_, name.c_str(), topic.data(), topic.size(), &opts));
	}

	cache(const cache &) = delete;
	cache &operator=(const cache &) = delete;

	/* Invalidations that have timed out end here */
	~cache() { dmring_cache_free(c_); }

	/*
	 * Returns the cached value, or that of the loader. Concurrent lookups of a key share one
	 * call of the loader, and its exception, for the first 5 s of that call. A wait for another
	 * thread's call throws ETIMEDOUT after @timeout, or at the deadline of the request that
	 * this thread works on. A shared call does not inherit that deadline; see class handling.
	 */
	[[nodiscard]] pointer get(std::string_view key, milliseconds timeout = for_ever)
	{
		const int limit = to_ms(timeout);
		const auto end = std::min(limit < 0 ? clock::time_point::max() :
						      clock::now() + milliseconds(limit),
					  detail::current_work.deadline);

		for (;;) {
			attempt a;

			look_up(key, a);
			if (a.result == DMRING_CACHE_HIT)
				return std::move(a.value);
			if (a.result == DMRING_CACHE_BYPASS)
				return std::make_shared<const Value>(load_(key));
			if (a.result == DMRING_CACHE_LOAD)
				return run_load(key, a);
			if (await_load(a, end))
				return a.shared->future.get();
		}
	}

	/*
	 * Removes @key from all caches with this topic. No lookup that starts after this has
	 * returned gets the old value. After ETIMEDOUT, the cache goes on sending the invalidation.
	 */
	void invalidate(std::string_view key)
	{
		int ret = dmring_cache_invalidate(c_, key.data(), key.size(),
						  to_ms(options_.timeout));

		check(ret);
		tidy_up(DMRING_CACHE_COLLECT);
	}

	void invalidate_all() { invalidate({}); }

	/* The counts of this process */
	[[nodiscard]] dmring_cache_stats stats() const
	{
		dmring_cache_stats counts;

		dmring_cache_stats_get(c_, &counts);
		return counts;
	}

private:
	using clock = std::chrono::steady_clock;

	struct shared_load {
		std::promise<pointer> promise;
		std::shared_future<pointer> future = promise.get_future();
		std::thread::id owner = std::this_thread::get_id();
	};

	/* It has a value, a running load, or neither */
	struct slot {
		pointer value;
		std::shared_ptr<shared_load> load;
	};

	struct attempt {
		struct dmring_cache_lookup lookup = {};
		int result = DMRING_CACHE_WAIT;
		pointer value;
		std::shared_ptr<shared_load> shared;
	};

	static void check(int ret)
	{
		if (ret < 0)
			throw error(ret);
	}

	static __s64 ttl_ns(milliseconds ttl)
	{
		if (ttl == for_ever || ttl.count() > INT64_MAX / 1000000)
			return -1;
		return std::max<__s64>(ttl.count(), 0) * 1000000;
	}

	/* Values are destroyed without the lock, so this returns what the slot had. */
	slot begin_load(attempt &a)
	{
		try {
			a.shared = std::make_shared<shared_load>();
			slots_.resize(std::max<std::size_t>(slots_.size(), a.lookup.slot + 1));
		} catch (...) {
			dmring_cache_finish(c_, a.lookup.slot, a.lookup.load, false);
			throw;
		}
		return std::exchange(slots_[a.lookup.slot], {nullptr, a.shared});
	}

	void ask(std::string_view key, attempt &a)
	{
		slot old;
		const std::lock_guard<std::mutex> locked(lock_);

		a.result = dmring_cache_lookup(c_, key.data(), key.size(), &a.lookup);
		check(a.result);

		if (a.result == DMRING_CACHE_HIT)
			a.value = slots_[a.lookup.slot].value;
		else if (a.result == DMRING_CACHE_JOIN)
			a.shared = slots_[a.lookup.slot].load;
		else if (a.result == DMRING_CACHE_LOAD)
			old = begin_load(a);
	}

	void look_up(std::string_view key, attempt &a)
	{
		for (ask(key, a); a.result == DMRING_CACHE_WAIT || is_recursive(a); ask(key, a)) {
			if (a.result == DMRING_CACHE_WAIT)
				std::this_thread::sleep_for(milliseconds(a.lookup.wait_ms));
			else
				a.lookup.flags = DMRING_CACHE_RELOAD;
		}

		/* A load tidies up at its end, so that an exception here cannot abandon it. */
		if (a.result != DMRING_CACHE_LOAD)
			tidy_up(a.lookup.pending);
	}

	static bool is_recursive(const attempt &a)
	{
		return a.result == DMRING_CACHE_JOIN &&
		       a.shared->owner == std::this_thread::get_id();
	}

	pointer run_load(std::string_view key, attempt &a)
	{
		try {
			/* Other callers may share this load, so it inherits no deadline. */
			const handling no_request;

			a.value = std::make_shared<const Value>(load_(key));
		} catch (...) {
			const unsigned int pending = finish(a);

			a.shared->promise.set_exception(std::current_exception());
			tidy_up(pending);
			throw;
		}

		const unsigned int pending = finish(a);

		a.shared->promise.set_value(a.value);
		tidy_up(pending);
		return a.value;
	}

	/* If the loader has forked, another load may have the slot. */
	unsigned int finish(const attempt &a)
	{
		const std::lock_guard<std::mutex> locked(lock_);
		slot &own = slots_[a.lookup.slot];

		if (own.load == a.shared)
			own = {a.value, nullptr};
		return dmring_cache_finish(c_, a.lookup.slot, a.lookup.load, a.value != nullptr);
	}

	/* Returns false if the load may hang. */
	static bool await_load(const attempt &a, clock::time_point end)
	{
		const auto until = std::min(end, clock::now() + milliseconds(a.lookup.wait_ms));

		if (a.shared->future.wait_until(until) == std::future_status::ready)
			return true;
		if (until == end)
			throw error(ETIMEDOUT, "the cache has not loaded the key in time");
		return false;
	}

	/* Returns false if no slot has lost its entry. */
	bool collect_one()
	{
		slot old;
		const std::lock_guard<std::mutex> locked(lock_);
		__u32 index;

		if (!dmring_cache_collect(c_, &index, 1))
			return false;
		if (index < slots_.size())
			old = std::exchange(slots_[index], {});
		return true;
	}

	void tidy_up(unsigned int pending)
	{
		char text[DMRING_CACHE_NOTICE_SIZE];

		while (pending & DMRING_CACHE_COLLECT && collect_one())
			;

		while (pending & DMRING_CACHE_NOTICE && dmring_cache_notice(c_, text)) {
			if (options_.warn)
				options_.warn(text);
			else
				std::fprintf(stderr, "dmring: %s\n", text);
		}
	}

	const loader load_;
	const cache_options options_;
	dmring_cache *c_ = nullptr;
	std::mutex lock_;	/* protects slots_, and keeps them in step with the library */
	std::vector<slot> slots_;
};

} // namespace dmr

#endif /* DMRING_CACHE_HPP */
