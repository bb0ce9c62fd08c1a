/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring for C++17: a thin wrapper of dmring.h, which has the full documentation
 *
 *	dmr::ring ring = dmr::connect("news");
 *	ring.send("hello");
 *	while (dmr::message m = ring.next())
 *		std::cout << m.text() << '\n';
 *
 * Destroying a handle leaves the ring. Handles are movable but not copyable. Expected outcomes (a
 * receive timeout, a full buffer) are return values. All other failures throw dmr::error: code() is
 * the errno and what() the error message.
 *
 * Threads: one thread at a time may receive, and any number may send and call meanwhile. The
 * constructors of dmr::ring use dmring_attach() instead. Such a handle allows one sender, does not
 * attach again, and allocates nothing for a received message.
 */
#ifndef DMRING_HPP
#define DMRING_HPP

#include <cerrno>
#include <chrono>
#include <climits>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include <dmring.h>

namespace dmr {

using milliseconds = std::chrono::milliseconds;
inline constexpr milliseconds for_ever{-1};

/* A timeout for dmring.h. One that does not fit an int counts as for_ever. */
inline int to_ms(milliseconds t)
{
	return t.count() < 0 || t.count() > INT_MAX ? -1 : static_cast<int>(t.count());
}

struct error : std::system_error {
	explicit error(int err) : error(err, dmring_why()) {}
	error(int err, const char *why) :
		std::system_error(err < 0 ? -err : err, std::generic_category(), why) {}
};

/* A view of a received message; valid until the next call of ring::next() */
class message {
public:
	message() = default;
	explicit message(const dmring_msg *m) : m_(m) {}

	explicit operator bool() const { return m_; }
	/* All fields of struct dmring_msg */
	const dmring_msg *operator->() const { return m_; }
	std::string_view text() const { return {static_cast<const char *>(m_->data), m_->len}; }

	/* Empty if the message has no topic */
	std::string_view topic() const
	{
		std::size_t len;
		const char *name = dmring_topic(m_, &len);

		return {name, len};
	}

	bool is_data() const { return m_->type == DMRING_REC_DATA; }
	bool is_request() const { return m_->type == DMRING_REC_REQUEST; }
	bool is_reply() const { return m_->type == DMRING_REC_REPLY; }
	bool is_event() const { return m_->type == DMRING_REC_EVENT; }
	const dmring_ev &event() const { return *static_cast<const dmring_ev *>(m_->data); }

private:
	const dmring_msg *m_ = nullptr;
};

/* A call of ring::call_begin(). Destroying it cancels the call. It must not outlive its ring. */
class pending_call {
public:
	explicit pending_call(dmring_result *call) : call_(call) {}

	/* Returns true if the call has a result, even an error; otherwise the call goes on */
	[[nodiscard]] bool wait(milliseconds timeout = for_ever)
	{
		return !dmring_call_wait(call_.get(), to_ms(timeout));
	}

	/* Waits for the reply, and returns a copy. Throws the call's error */
	[[nodiscard]] std::string get()
	{
		while (!wait())
			;

		if (call_->error)
			throw error(call_->error, call_->why);
		return {static_cast<const char *>(call_->data), call_->len};
	}

	/* Ends the call with ECANCELED, unless it has a result. Another thread may be waiting */
	void cancel() { dmring_call_cancel(call_.get()); }

	/* All fields of struct dmring_result; valid after get() or a successful wait() */
	const dmring_result *operator->() const { return call_.get(); }

private:
	struct end {
		void operator()(dmring_result *call) const { dmring_call_end(call); }
	};

	std::unique_ptr<dmring_result, end> call_;
};

class ring {
public:
	/* @flags: as in struct dmring_opts. @services implies DMRING_CALLS */
	explicit ring(const std::string &name, unsigned int flags = 0,
		      std::initializer_list<const char *> services = {})
	{
		dmring_opts opts = {};

		opts.size = sizeof(opts);
		opts.flags = flags | (services.size() ? DMRING_CALLS : 0);
		attach(name, opts);
		for (const char *service : services)
			offer(service);
	}

	ring(const std::string &name, const dmring_opts &opts) { attach(name, opts); }

	/* The C handle, for functions that this class does not wrap */
	dmring *get() const { return r_.get(); }
	int fd() const { return dmring_fd(get()); }

	/* Returns false if the other hosts may have continued without this one */
	[[nodiscard]] bool has_quorum() const
	{
		int ret = dmring_quorum_get(get(), nullptr);

		if (ret != -ENOLINK)
			check(ret);
		return !ret;
	}

	/* Waits for buffer space; throws after @timeout */
	void send(std::string_view data, milliseconds timeout = for_ever)
	{
		check(dmring_send_wait(get(), data.data(), data.size(), to_ms(timeout)));
	}

	/* Returns false if the send buffer is full */
	[[nodiscard]] bool try_send(std::string_view data)
	{
		return done(dmring_send(get(), data.data(), data.size()));
	}

	/* Like send(), but only the subscribers of @topic receive the message */
	void publish(std::string_view topic, std::string_view data, milliseconds timeout = for_ever)
	{
		check(dmring_publish_wait(get(), topic.data(), topic.size(), data.data(),
					  data.size(), to_ms(timeout)));
	}

	/* Returns false if the send buffer is full */
	[[nodiscard]] bool try_publish(std::string_view topic, std::string_view data)
	{
		return done(dmring_publish(get(), topic.data(), topic.size(), data.data(),
					   data.size()));
	}

	/* Waits until no failure can lose the messages sent so far; throws if that is unknown */
	void flush(milliseconds timeout = for_ever) { check(dmring_flush(get(), to_ms(timeout))); }

	/* @flags: 0 or DMRING_PREFIX. Throws EEXIST if the subscription exists */
	void subscribe(std::string_view topic, unsigned int flags = 0)
	{
		check(dmring_subscribe(get(), topic.data(), topic.size(), flags));
	}

	/* Takes the arguments of subscribe(). Throws ENOENT if the subscription does not exist */
	void unsubscribe(std::string_view topic, unsigned int flags = 0)
	{
		check(dmring_unsubscribe(get(), topic.data(), topic.size(), flags));
	}

	/*
	 * Returns the next message of any type; an empty one after a timeout, wake(), a finished
	 * drain() or an interrupting signal. Throws EOVERFLOW at a gap; reading may then go on.
	 */
	[[nodiscard]] message next(milliseconds timeout = for_ever)
	{
		const dmring_msg *m;
		int ret = dmring_next(get(), &m, to_ms(timeout));

		is_drained_ = ret == -ESHUTDOWN;
		if (ret != -ETIMEDOUT && ret != -ECANCELED && ret != -EINTR && !is_drained_)
			check(ret);
		return message(m);
	}

	void wake() { check(dmring_wake(get())); }

	/*
	 * Starts a graceful shutdown of a connection; a signal handler may call it. next() throws
	 * ETIME if that takes longer than @timeout, and ECONNRESET if messages may be lost.
	 */
	void drain(milliseconds timeout = for_ever) { check(dmring_drain(get(), to_ms(timeout))); }

	/* For the receiver: whether next() was empty because the drain has finished */
	[[nodiscard]] bool is_drained() const { return is_drained_; }

	/* Starts serving. Returns the number that the requests have in their field "service" */
	std::uint32_t offer(const char *service)
	{
		__u32 number;

		check(dmring_offer(get(), service, &number));
		return number;
	}

	/* Stops serving. Requests that have arrived still need a reply */
	void withdraw(const char *service) { check(dmring_withdraw(get(), service)); }

	/* Begins a call on a connection. @flags and @cookie: as for dmring_call_begin() */
	[[nodiscard]] pending_call call_begin(const char *service, std::string_view data,
					      milliseconds timeout = for_ever,
					      unsigned int flags = 0, std::uint64_t cookie = 0)
	{
		dmring_result *call = dmring_call_begin(get(), service, data.data(), data.size(),
							cookie, flags, to_ms(timeout));

		if (!call)
			throw error(ENOMEM, "cannot begin the call");
		return pending_call(call);
	}

	/* Synchronous RPC on a connection, for a reply of any length */
	[[nodiscard]] std::string call(const char *service, std::string_view data,
				       milliseconds timeout = for_ever)
	{
		return call_begin(service, data, timeout).get();
	}

	/* Synchronous RPC. The reply is stored in @buf; throws EMSGSIZE if it does not fit */
	[[nodiscard]] std::string_view call(const char *service, std::string_view data, char *buf,
					    std::size_t size, milliseconds timeout = for_ever)
	{
		ssize_t n = dmring_call(get(), service, data.data(), data.size(), buf, size,
					to_ms(timeout));

		if (n < 0)
			check(static_cast<int>(n));
		if (static_cast<std::size_t>(n) > size)
			throw error(EMSGSIZE, "the reply does not fit the buffer");
		return {buf, static_cast<std::size_t>(n)};
	}

	/* Asynchronous RPC: the reply has @cookie as ref. Returns false if the buffer is full */
	[[nodiscard]] bool call_start(const char *service, std::string_view data,
				      std::uint64_t cookie, unsigned int flags = 0,
				      milliseconds timeout = for_ever)
	{
		return done(dmring_call_start(get(), service, data.data(), data.size(), cookie,
					      flags, to_ms(timeout)));
	}

	/* Replies to @request; @data may be request.text() */
	void reply(message request, std::string_view data, milliseconds timeout = for_ever)
	{
		check(dmring_reply_wait(get(), request->ref, data.data(), data.size(),
					to_ms(timeout)));
	}

	/* Rejects @request with errno @err. Returns false if the send buffer is full */
	[[nodiscard]] bool refuse(message request, int err)
	{
		return done(dmring_refuse(get(), request->ref, err));
	}

private:
	struct leave {
		void operator()(dmring *r) const { dmring_detach(r); }
	};

	friend ring connect(const std::string &name, const dmring_opts &opts, milliseconds timeout);

	explicit ring(std::unique_ptr<dmring, leave> r) : r_(std::move(r)) {}

	void attach(const std::string &name, const dmring_opts &opts)
	{
		dmring *r;
		int ret = dmring_attach(&r, name.c_str(), &opts);

		r_.reset(r);
		check(ret);
	}

	static void check(int ret)
	{
		if (ret < 0)
			throw error(ret);
	}

	static bool done(int ret)
	{
		if (ret != -EAGAIN)
			check(ret);
		return !ret;
	}

	std::unique_ptr<dmring, leave> r_;
	bool is_drained_ = false;
};

/* Joins a ring and stays in it, see dmring_connect(). Waits up to @timeout for the ring */
[[nodiscard]] inline ring connect(const std::string &name, const dmring_opts &opts,
				  milliseconds timeout = {})
{
	dmring *r;

	ring::check(dmring_connect(&r, name.c_str(), &opts, to_ms(timeout)));
	return ring(std::unique_ptr<dmring, ring::leave>(r));
}

/* @flags: as in struct dmring_opts */
[[nodiscard]] inline ring connect(const std::string &name, unsigned int flags = 0,
				  milliseconds timeout = {})
{
	dmring_opts opts = {};

	opts.size = sizeof(opts);
	opts.flags = flags;
	return connect(name, opts, timeout);
}

} // namespace dmr

#endif /* DMRING_HPP */
