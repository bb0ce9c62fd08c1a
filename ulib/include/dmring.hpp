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

#include <algorithm>
#include <atomic>
#include <cctype>
#include <cerrno>
#include <chrono>
#include <climits>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include <dmring.h>

namespace dmr {

using milliseconds = std::chrono::milliseconds;
inline constexpr milliseconds for_ever{-1};

/* The timeout for a deadline. A difference of times could be -1 ms, which is for_ever. */
inline milliseconds until(std::chrono::steady_clock::time_point deadline)
{
	const auto now = std::chrono::steady_clock::now();

	return std::chrono::ceil<milliseconds>(std::max(deadline, now) - now);
}

/* A timeout for dmring.h. One below for_ever has expired, and one beyond an int has no end. */
inline int to_ms(milliseconds t)
{
	if (t == for_ever || t.count() > INT_MAX)
		return -1;
	return static_cast<int>(std::max(t, milliseconds(0)).count());
}

struct error : std::system_error {
	explicit error(int err) : error(err, dmring_why()) {}
	error(int err, const char *why) :
		std::system_error(err < 0 ? -err : err, std::generic_category(), why) {}
	error(std::error_code code, const std::string &why) : std::system_error(code, why) {}
};

/* No handler has seen the request, so it is safe to repeat */
struct not_executed : error {
	using error::error;
};

/* A handler may have run, or may still run */
struct outcome_unknown : error {
	using error::error;
};

/* The headers of a message: {{"traceparent", id}, {"tenant", "7"}}. Throws EINVAL or EMSGSIZE */
class headers {
public:
	using item = std::pair<std::string_view, std::string_view>;

	headers() = default;

	headers(std::initializer_list<item> items)
	{
		for (const item &header : items)
			add(header.first, header.second);
	}

	/* Copies the text of dmring_headers() */
	static headers from_text(const char *text)
	{
		headers result;

		result.text_ = text;
		return result;
	}

	void add(std::string_view name, std::string_view value)
	{
		char text[DMRING_HEADERS_MAX + 1];

		if (name.find('\0') != name.npos || value.find('\0') != value.npos)
			throw error(EINVAL, "a header has a NUL character");

		text[text_.copy(text, DMRING_HEADERS_MAX)] = 0;
		int ret = dmring_header_add(text, sizeof(text), std::string(name).c_str(),
					    std::string(value).c_str());

		if (ret)
			throw error(ret);
		text_ = text;
	}

	/* The value of the first header of that name */
	std::optional<std::string> get(const std::string &name) const
	{
		std::size_t len;
		const char *value = dmring_header_get(c_str(), name.c_str(), &len);

		if (!value)
			return std::nullopt;
		return std::string(value, len);
	}

	/* All names and values, in their order */
	std::vector<std::pair<std::string, std::string>> items() const
	{
		std::vector<std::pair<std::string, std::string>> all;
		dmring_header h;

		for (const char *rest = c_str(); (rest = dmring_header_next(rest, &h));)
			all.emplace_back(std::string(h.name, h.name_len),
					 std::string(h.value, h.len));
		return all;
	}

	bool empty() const { return text_.empty(); }
	const char *c_str() const { return text_.c_str(); }

private:
	std::string text_;
};

/* The category of an error that has a handler's code. Its value is no errno */
inline const std::error_category &handler_category()
{
	static const struct : std::error_category {
		const char *name() const noexcept override { return "dmring handler"; }
		std::string message(int) const override { return "the handler has given a code"; }
	} category;

	return category;
}

/* A handler has run, and has failed with its own errno in code(), or with handler_code() */
class handler_error : public error {
public:
	using error::error;

	/* The failure of a call. @why names the service */
	handler_error(int err, const std::string &why, std::string own_code, std::string own_text,
		      dmr::headers h) :
		error({std::abs(err), own_code.empty() ? std::generic_category() : handler_category()},
		      why),
		details_(std::make_shared<const details>(details{
			why, std::move(own_code), std::move(own_text), std::move(h)})) {}

	const char *what() const noexcept override
	{
		return details_ ? details_->message.c_str() : error::what();
	}

	/* Such as "NOT_FOUND", or empty */
	const std::string &handler_code() const { return get().code; }
	/* The handler's own text, of up to 4 KiB */
	const std::string &text() const { return get().text; }
	const dmr::headers &headers() const { return get().headers; }

private:
	struct details {
		std::string message, code, text;
		dmr::headers headers;
	};

	const details &get() const
	{
		static const details none;

		return details_ ? *details_ : none;
	}

	std::shared_ptr<const details> details_;	/* so that a copy cannot throw */
};

/* An expected answer such as "not found". A server passes it to ring::refuse(), and call() throws */
class application_error : public handler_error {
public:
	application_error(const std::string &own_code, const std::string &own_text,
			  dmr::headers h = {}) :
		handler_error(DMRING_EAPPLICATION, own_code + ": " + own_text, own_code, own_text,
			      std::move(h)) {}

	/* The answer to a call */
	explicit application_error(const handler_error &e) : handler_error(e), is_received_(true) {}

	/* Whether a call has thrown it */
	bool is_received() const { return is_received_; }

private:
	bool is_received_ = false;
};

/* @outcome: from dmring_outcome(). @code, @text and @h are those of a handler's failure */
[[noreturn]] inline void throw_call_error(int outcome, int err, const char *why,
					  const char *code = "", const char *text = "",
					  const char *h = "")
{
	if (outcome == DMRING_NOT_EXECUTED)
		throw not_executed(err, why);
	if (outcome != DMRING_HANDLER_FAILED)
		throw outcome_unknown(err, why);

	/* @why has only the start of a long text, after the name of the service. */
	std::string message = why;
	const std::size_t name_end = message.find("\" refused the request: ");

	if (*text && name_end != message.npos)
		message = message.substr(0, message.find(':', name_end)) + ": " + code +
			  (*code ? ": " : "") + text;

	const handler_error e(err, message, code, text, headers::from_text(h));

	if (std::abs(err) == DMRING_EAPPLICATION)
		throw application_error(e);
	throw e;
}

/*
 * A received message. It owns its data, which its copies share. It may be kept and passed to other
 * threads, so a request can be answered later. A move leaves the source empty.
 */
class message {
public:
	using clock = std::chrono::steady_clock;

	message() = default;

	/* Copies @m, and the text of dmring_headers(). Without @m, the message is empty */
	explicit message(const dmring_msg *m, const char *headers = "") :
		copy_(m ? std::make_shared<const copy>(*m, headers) : nullptr) {}

	explicit operator bool() const { return copy_ != nullptr; }
	/* All fields of struct dmring_msg */
	const dmring_msg *operator->() const { return copy_ ? &copy_->m : nullptr; }

	std::string_view text() const
	{
		return {static_cast<const char *>(copy_->m.data), copy_->m.len};
	}

	/* That of a message, or of the message behind a queue group's job; otherwise empty */
	std::string_view topic() const
	{
		if (is_request())
			return copy_->job_topic;

		std::size_t len;
		const char *name = dmring_topic(&copy_->m, &len);

		return {name, len};
	}

	/* Valid as long as this message */
	const dmr::headers &headers() const
	{
		static const dmr::headers none;

		return copy_ ? copy_->headers : none;
	}

	/* The sender of a message or a request; null unless the ring has "identify" */
	const dmring_ident *sender() const { return copy_->m.ident; }

	bool is_data() const { return copy_->m.type == DMRING_REC_DATA; }
	bool is_request() const { return copy_->m.type == DMRING_REC_REQUEST; }
	bool is_reply() const { return copy_->m.type == DMRING_REC_REPLY; }
	bool is_event() const { return copy_->m.type == DMRING_REC_EVENT; }
	const dmring_ev &event() const { return *static_cast<const dmring_ev *>(copy_->m.data); }

	/* When the client of a request stops waiting; clock::time_point::max() for never */
	clock::time_point deadline() const
	{
		return copy_ ? copy_->deadline : clock::time_point::max();
	}

	/* The time until then, or for_ever. Calls inherit it; see class handling */
	milliseconds time_left() const
	{
		if (deadline() == clock::time_point::max())
			return for_ever;
		return until(deadline());
	}

private:
	friend class ring;

	struct copy {
		dmring_msg m;
		dmring_ident ident;
		std::vector<char> bytes;	/* dmring_topic() needs what precedes the data */
		dmr::headers headers;
		clock::time_point deadline = clock::time_point::max();
		std::string job_topic;

		/* Of a job: the thread that has read it, until the next read; or its capability */
		mutable std::atomic<const void *> reader{nullptr};
		mutable std::atomic<std::uint64_t> kept{0};

		copy(const dmring_msg &from, const char *text) :
			m(from), ident(from.ident ? *from.ident : dmring_ident{}),
			headers(dmr::headers::from_text(text))
		{
			const char *data = static_cast<const char *>(from.data);
			std::size_t topic_len;
			std::size_t head = dmring_topic(&from, &topic_len) ?
					   DMRING_TOPIC_HEAD(topic_len) : 0;

			bytes.assign(data - head, data + from.len);
			m.data = bytes.empty() ? "" : bytes.data() + head;
			m.ident = from.ident ? &ident : nullptr;

			if (from.type == DMRING_REC_REQUEST && from.left_ms >= 0)
				deadline = clock::now() + milliseconds(from.left_ms);
			if (from.type == DMRING_REC_REQUEST && !from.ref)
				job_topic = unescape(headers.get("dmring-topic").value_or(""));
		}
	};

	static std::string unescape(const std::string &text)
	{
		const auto is_hex = [&](std::size_t at) {
			return std::isxdigit(static_cast<unsigned char>(text[at]));
		};
		std::string bytes;

		for (std::size_t i = 0; i < text.size(); i++) {
			if (text[i] == '%' && is_hex(i + 1) && is_hex(i + 2)) {
				bytes += static_cast<char>(std::stoi(text.substr(i + 1, 2), nullptr, 16));
				i += 2;
			} else {
				bytes += text[i];
			}
		}
		return bytes;
	}

	std::shared_ptr<const copy> copy_;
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

		last_ = m ? message(m, dmring_headers(get(), m)) : message();
		if (m && last_.is_event() && last_.event().what == DMRING_EV_NO_QUORUM)
			log_no_quorum();
		if (m && last_.is_request()) {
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
