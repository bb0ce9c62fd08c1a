/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring for C++17: a thin wrapper of dmring.h, which has the full documentation
 *
 *	dmr::ring ring("news");
 *	ring.send("hello");
 *	while (dmr::message m = ring.next())
 *		std::cout << m.text() << '\n';
 *
 * Handles are movable but not copyable. Expected outcomes (a receive timeout, a full buffer) are
 * return values. All other failures throw dmr::error: code() is the errno and what() the error
 * message. A failed call throws one of its three subclasses.
 *
 * ring::close() confirms what was sent, and leaves the ring. So does the destructor, but it can
 * report a loss only on stderr. ring::next() also prints there when its host has lost the quorum.
 *
 * Threads: one thread at a time may receive, and any number may send and call meanwhile.
 */
#ifndef DMRING_HPP
#define DMRING_HPP

#include <cstdio>
#include <exception>

#include <dmring_message.hpp>

namespace dmr {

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
			throw_call_error(dmring_outcome(call_->error, call_->flags), call_->error,
					 call_->why, call_->code,
					 static_cast<const char *>(call_->data), call_->headers);
		return {static_cast<const char *>(call_->data), call_->len};
	}

	/* Those of the reply; valid after get() or a successful wait() */
	[[nodiscard]] dmr::headers headers() const
	{
		return dmr::headers::from_text(call_->headers);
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

/* A flush position: a place in the sequence of what a ring has sent. See ring::flush_since() */
struct mark {
	std::uint64_t accepted = 0;
	std::uint64_t one_way_losses = 0;
};

namespace detail {

inline dmring_opts options(unsigned int flags)
{
	dmring_opts opts = {};

	opts.size = sizeof(opts);
	opts.flags = flags;
	return opts;
}

/* A timeout for dmring.h that several waits share */
class countdown {
public:
	explicit countdown(int ms) : ms_(ms), end_(message::clock::now() + milliseconds(ms)) {}

	int left_ms() const { return ms_ < 0 ? -1 : to_ms(until(end_)); }

private:
	int ms_;
	message::clock::time_point end_;
};

/* The request that a thread works on. @reader has returned it to that thread, or is null */
struct work {
	const dmring *reader = nullptr;
	std::uint64_t cap = 0;
	message::clock::time_point deadline = message::clock::time_point::max();
};

inline thread_local work current_work;

/* The timeout of a call, which ends no later than the request that this thread works on */
inline int call_ms(milliseconds timeout)
{
	const int own = to_ms(timeout);

	if (current_work.deadline == message::clock::time_point::max())
		return own;

	const int left = to_ms(until(current_work.deadline));

	return own < 0 ? left : std::min(own, left);
}

} // namespace detail

/*
 * A thread's calls end no later than the request that it works on. That is the one that
 * ring::next() has returned to it, until the thread answers that request or reads that ring again.
 *
 * An object of this class sets another request for its lifetime. A worker thread creates one for
 * the request that it has got. One without a request lets a call run in any case, such as a refund.
 */
class handling {
public:
	explicit handling(const message &request = {}) :
		outer_(std::exchange(detail::current_work,
				     {nullptr, request ? request->ref : 0, request.deadline()})) {}
	~handling() { detail::current_work = outer_; }

	handling(const handling &) = delete;
	handling &operator=(const handling &) = delete;

private:
	detail::work outer_;
};

/* A connection. It joins a ring and stays in it; see dmring_connect(). */
class ring {
public:
	/* Waits up to @timeout for the ring */
	ring(const std::string &name, const dmring_opts &opts, milliseconds timeout = {})
	{
		dmring *r;

		check(dmring_connect(&r, name.c_str(), &opts, to_ms(timeout)));
		r_.reset(r);
	}

	/* @flags: as in struct dmring_opts */
	explicit ring(const std::string &name, unsigned int flags = 0,
		      std::initializer_list<const char *> services = {}) :
		ring(name, detail::options(flags))
	{
		for (const char *service : services)
			offer(service);
	}

	/*
	 * Waits up to @timeout until what was sent is confirmed, and leaves the ring in any case.
	 * Throws ECONNRESET or ETIMEDOUT if something may be lost; see dmring_linger(3). No other
	 * thread may be using the ring. Afterwards, close() does nothing, and all else throws.
	 */
	void close(milliseconds timeout = milliseconds(DMRING_LINGER_MS))
	{
		const auto r = std::move(r_);

		if (r)
			check(dmring_linger(r.get(), to_ms(timeout)));
	}

	/* The C handle, for functions that this class does not wrap */
	dmring *get() const { return r_.get(); }
	int fd() const { return dmring_fd(get()); }
	int read_fd() const { return dmring_read_fd(get()); }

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

	void send(std::string_view data, milliseconds timeout, const headers &h)
	{
		check(dmring_publish_with(get(), nullptr, 0, data.data(), data.size(),
					  to_ms(timeout), h.c_str()));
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

	void publish(std::string_view topic, std::string_view data, milliseconds timeout,
		     const headers &h)
	{
		/* An empty topic is an error, but a null one would mean all members. */
		check(dmring_publish_with(get(), topic.empty() ? "" : topic.data(), topic.size(),
					  data.data(), data.size(), to_ms(timeout), h.c_str()));
	}

	/* Returns false if the send buffer is full */
	[[nodiscard]] bool try_publish(std::string_view topic, std::string_view data)
	{
		return done(dmring_publish(get(), topic.data(), topic.size(), data.data(),
					   data.size()));
	}

	/* Waits until no failure can lose the messages sent so far; throws if that is unknown */
	void flush(milliseconds timeout = for_ever) { check(dmring_flush(get(), to_ms(timeout))); }

	/* The present flush position. A task takes it before it sends, for flush_since() */
	[[nodiscard]] dmr::mark mark() const
	{
		return {dmring_accepted(get()), dmring_one_way_losses(get())};
	}

	/* Like flush(), for messages and one-way requests since then. No task can hide their loss */
	void flush_since(dmr::mark since, milliseconds timeout = for_ever)
	{
		const std::uint64_t last = dmring_accepted(get());
		const detail::countdown time(to_ms(timeout));

		check(dmring_one_way_wait(get(), time.left_ms()));
		check(dmring_confirm(get(), since.accepted + 1, last, time.left_ms()));
		check(dmring_one_way_check(get(), since.one_way_losses));
	}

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

	/* These two do not block. next() returns the result as a reply that has @cookie as ref */
	void subscribe_start(std::string_view topic, std::uint64_t cookie, unsigned int flags = 0)
	{
		check(dmring_subscribe_start(get(), topic.data(), topic.size(), flags, cookie));
	}

	void unsubscribe_start(std::string_view topic, std::uint64_t cookie, unsigned int flags = 0)
	{
		check(dmring_unsubscribe_start(get(), topic.data(), topic.size(), flags, cookie));
	}

	/*
	 * Returns the next message of any type; an empty one after a timeout, wake(), a finished
	 * drain() or an interrupting signal. Throws EOVERFLOW at a gap; reading may then go on.
	 * The job that the previous call has returned ends as done, unless it is refused or kept.
	 */
	[[nodiscard]] message next(milliseconds timeout = for_ever)
	{
		end_work(get());
		if (last_)
			last_.copy_->reader.store(nullptr, std::memory_order_relaxed);

		const dmring_msg *m;
		int ret = dmring_next(get(), &m, to_ms(timeout));

		is_drained_ = ret == -ESHUTDOWN;
		if (ret == -EOVERFLOW)
			throw_gap();
		if (ret != -ETIMEDOUT && ret != -ECANCELED && ret != -EINTR && !is_drained_)
			check(ret);

		if (!m)
			return {};

		/* A program that assigns each message to one variable still has the previous one. */
		if (!last_.is_sole_owner())
			std::swap(last_.copy_, spare_.copy_);
		last_.assign(*m, dmring_headers(get(), m));

		if (last_.is_event() && last_.event().what == DMRING_EV_NO_QUORUM)
			log_no_quorum();
		if (last_.is_request()) {
			detail::current_work = {get(), m->ref, last_.deadline()};
			last_.copy_->reader.store(&detail::current_work, std::memory_order_relaxed);
		}
		return last_;
	}

	/*
	 * Keeps the job that next() has just returned to this thread unfinished, for a worker thread.
	 * reply() then ends it as done, and refuse() as failed. Any other request needs nothing.
	 */
	void keep(const message &request)
	{
		if (!request || !request.is_request() || !is_current(request))
			throw error(EINVAL, "cannot keep the message: it is not the request just read");
		if (!request->ref && !request.copy_->kept)
			request.copy_->kept = dmring_keep_job(get());
	}

	void wake() { check(dmring_wake(get())); }

	/*
	 * Starts a graceful shutdown; a signal handler may call it. next() throws ETIME if
	 * that takes longer than @timeout, and ECONNRESET if messages may be lost.
	 */
	void drain(milliseconds timeout = for_ever) { check(dmring_drain(get(), to_ms(timeout))); }

	/* For a server whose handlers call its own services; see dmring_serve_self(3) */
	void serve_self() { check(dmring_serve_self(get())); }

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

	/* Begins a call. @flags and @cookie: as for dmring_call_begin() */
	[[nodiscard]] pending_call call_begin(const char *service, std::string_view data,
					      milliseconds timeout = for_ever,
					      unsigned int flags = 0, std::uint64_t cookie = 0,
					      const headers &h = {})
	{
		dmring_result *call = dmring_call_begin_with(get(), service, data.data(),
							     data.size(), cookie, flags,
							     detail::call_ms(timeout), h.c_str());

		if (!call)
			throw not_executed(ENOMEM, "cannot begin the call");
		return pending_call(call);
	}

	/* Synchronous RPC, for a reply of any length */
	[[nodiscard]] std::string call(const char *service, std::string_view data,
				       milliseconds timeout = for_ever, const headers &h = {})
	{
		return call_begin(service, data, timeout, 0, 0, h).get();
	}

	/* Synchronous RPC. The reply is stored in @buf; throws EMSGSIZE if it does not fit */
	[[nodiscard]] std::string_view call(const char *service, std::string_view data, char *buf,
					    std::size_t size, milliseconds timeout = for_ever)
	{
		dmring_call_args args = {};
		dmring_failure failure;

		args.size = sizeof(args);
		args.failure = &failure;
		ssize_t n = dmring_call_with(get(), service, data.data(), data.size(), buf, size,
					     detail::call_ms(timeout), &args);

		if (n < 0)
			throw_call_error(args.outcome, static_cast<int>(n), dmring_why(),
					 failure.code, failure.text, failure.headers);
		if (static_cast<std::size_t>(n) > size)
			throw outcome_unknown(EMSGSIZE, "the reply does not fit the buffer");
		return {buf, static_cast<std::size_t>(n)};
	}

	/* Asynchronous RPC: the reply has @cookie as ref. Returns false if the buffer is full */
	[[nodiscard]] bool call_start(const char *service, std::string_view data,
				      std::uint64_t cookie, unsigned int flags = 0,
				      milliseconds timeout = for_ever, const headers &h = {})
	{
		return done(dmring_call_start_with(get(), service, data.data(), data.size(), cookie,
						   flags, detail::call_ms(timeout), h.c_str()));
	}

	/*
	 * Sends a pipelined job, and waits only for buffer space. @flags: 0 or
	 * DMRING_REQUEST_IDEMPOTENT. A flush and close() wait until the ring has taken the job, and
	 * throw ECONNRESET if it was refused. This function throws only not_executed.
	 */
	void send_job(const char *service, std::string_view data, milliseconds timeout = for_ever,
		      unsigned int flags = 0, const headers &h = {})
	{
		if (try_send_job(service, data, flags, h))
			return;

		const detail::countdown time(detail::call_ms(timeout));

		do {
			const int left = time.left_ms();
			const int ret = dmring_wait(get(), DMRING_WAIT_WRITE, data.size(), left);

			if (ret < 0 && ret != -EINTR && ret != -ETIMEDOUT)
				throw not_executed(ret);
			if (!left)
				throw not_executed(ETIMEDOUT,
						   "the job was not sent in time; a queue may be full");
		} while (!try_send_job(service, data, flags, h));
	}

	/* Returns false if the send buffer is full */
	[[nodiscard]] bool try_send_job(const char *service, std::string_view data,
					unsigned int flags = 0, const headers &h = {})
	{
		const int ret = dmring_call_queue_with(get(), service, data.data(), data.size(), 0,
						       flags | DMRING_REQUEST_ONE_WAY, -1, h.c_str());

		if (ret && ret != -EAGAIN)
			throw not_executed(ret);
		return !ret;
	}

	/* Replies to @request, at any time. The reply to a one-way request is discarded */
	void reply(const message &request, std::string_view data, milliseconds timeout = for_ever,
		   const headers &h = {})
	{
		const std::uint64_t cap = begin_answer(request).value_or(0);

		if (cap)
			check(dmring_reply_with(get(), cap, data.data(), request->ref ? data.size() : 0,
						to_ms(timeout), h.c_str()));
	}

	/* Rejects @request, or fails a job, with errno @err. Returns false if the send buffer is full */
	[[nodiscard]] bool refuse(const message &request, int err)
	{
		const auto cap = begin_answer(request);

		return !cap || done(dmring_refuse(get(), *cap, err));
	}

	/* The same with the text @why for the client, which is cut to 4 KiB */
	[[nodiscard]] bool refuse(const message &request, int err, const char *why)
	{
		const auto cap = begin_answer(request);

		return !cap || done(dmring_refuse_why(get(), *cap, err, why));
	}

	/*
	 * Fails @request with the exception of its handler, and waits for buffer space. Only the
	 * handler's own application_error is an expected answer. The error of a nested call becomes
	 * EREMOTEIO, unless it is a timeout.
	 */
	void refuse(const message &request, const std::exception &e,
		    milliseconds timeout = for_ever)
	{
		const auto *answer = dynamic_cast<const application_error *>(&e);
		const auto cap = begin_answer(request);

		if (!cap)
			return;

		if (!answer || answer->is_received())
			return check(dmring_refuse_with(get(), *cap, errno_for(e), nullptr, e.what(),
							to_ms(timeout), nullptr));

		int ret = dmring_refuse_with(get(), *cap, DMRING_EAPPLICATION,
					     answer->handler_code().c_str(), answer->text().c_str(),
					     to_ms(timeout), answer->headers().c_str());

		/* The client must not wait in vain because the code is invalid. */
		if (ret == -EINVAL)
			refuse(request, error(ret), timeout);
		else
			check(ret);
	}

private:
	static int errno_for(const std::exception &e)
	{
		const auto *system = dynamic_cast<const std::system_error *>(&e);

		if (!system)
			return EIO;
		if (dynamic_cast<const not_executed *>(&e) ||
		    dynamic_cast<const outcome_unknown *>(&e) ||
		    dynamic_cast<const handler_error *>(&e))
			return system->code() == std::errc::timed_out ? ETIMEDOUT : EREMOTEIO;

		const std::error_condition condition = system->code().default_error_condition();
		const bool is_errno = condition.category() == std::generic_category() &&
				      condition.value() > 0 &&
				      condition.value() < DMRING_EAPPLICATION;

		return is_errno ? condition.value() : EIO;
	}

	struct leave {
		void operator()(dmring *r) const
		{
			/* An exception has interrupted the job just read, so that is not done. */
			if (std::uncaught_exceptions() && detail::current_work.reader == r)
				static_cast<void>(dmring_keep_job(r));

			end_work(r);
			if (dmring_detach(r))
				std::fprintf(stderr, "dmring: %s\n", dmring_why());
		}
	};

	/* A loop that only goes on after a gap would leave no trace of the outage. */
	static void log_no_quorum()
	{
		std::fputs("dmring: no quorum: this host is cut off from most other hosts\n", stderr);
	}

	[[noreturn]] void throw_gap() const
	{
		const error gap(EOVERFLOW);

		if (dmring_quorum_get(get(), nullptr) == -ENOLINK)
			log_no_quorum();
		throw gap;
	}

	static void end_work(const dmring *reader)
	{
		if (detail::current_work.reader == reader)
			detail::current_work = {};
	}

	static bool is_current(const message &m)
	{
		return m.copy_->reader.load(std::memory_order_relaxed) == &detail::current_work;
	}

	/*
	 * The start of each answer, which ends this thread's work on @m. Returns its capability, which
	 * is 0 for the job just read, or nothing for a job that has ended.
	 */
	static std::optional<std::uint64_t> begin_answer(const message &m)
	{
		if (!m || !m.is_request())
			throw error(EINVAL, "cannot reply: the message is not a request");

		if (detail::current_work.cap == m->ref && detail::current_work.deadline == m.deadline())
			detail::current_work = {};

		if (const std::uint64_t cap = m->ref ? m->ref : m.copy_->kept.load())
			return cap;
		return is_current(m) ? std::optional<std::uint64_t>(0) : std::nullopt;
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
	message last_;	/* keeps next().text() valid until the next call */
	message spare_;	/* an earlier one, whose memory next() may reuse */
};

/* The constructor of ring, under the name that it has in the other languages */
[[nodiscard]] inline ring connect(const std::string &name, const dmring_opts &opts,
				  milliseconds timeout = {})
{
	return ring(name, opts, timeout);
}

/* @flags: as in struct dmring_opts */
[[nodiscard]] inline ring connect(const std::string &name, unsigned int flags = 0,
				  milliseconds timeout = {})
{
	return ring(name, detail::options(flags), timeout);
}

} // namespace dmr

#endif /* DMRING_HPP */
