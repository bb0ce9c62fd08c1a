/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring for C++17: timeouts, errors, headers and messages. <dmring.hpp> includes this file. */
#ifndef DMRING_MESSAGE_HPP
#define DMRING_MESSAGE_HPP

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <climits>
#include <cstdint>
#include <cstdlib>
#include <cstring>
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
	friend class message;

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
	explicit message(const dmring_msg *m, const char *headers = "") : message()
	{
		if (m)
			assign(*m, headers);
	}

	message(const message &other) noexcept : copy_(other.copy_)
	{
		if (copy_)
			copy_->owners.fetch_add(1, std::memory_order_relaxed);
	}

	message(message &&other) noexcept : copy_(std::exchange(other.copy_, nullptr)) {}

	message &operator=(message other) noexcept
	{
		std::swap(copy_, other.copy_);
		return *this;
	}

	~message()
	{
		if (copy_ && copy_->owners.fetch_sub(1, std::memory_order_acq_rel) == 1)
			destroy(copy_);
	}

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
		/* Unlike shared_ptr::use_count(), this orders a reuse after the other owners' reads */
		std::atomic<std::size_t> owners{1};

		dmring_msg m;
		dmring_ident ident;
		std::unique_ptr<char[]> bytes;	/* dmring_topic() needs what precedes the data */
		std::size_t capacity = 0;
		dmr::headers headers;
		clock::time_point deadline;
		std::string job_topic;

		/* Of a job: the thread that has read it, until the next read; or its capability */
		std::atomic<const void *> reader{nullptr};
		std::atomic<std::uint64_t> kept{0};

		void set_data(const dmring_msg &from)
		{
			std::size_t topic_len;
			const std::size_t head = dmring_topic(&from, &topic_len) ?
						 DMRING_TOPIC_HEAD(topic_len) : 0;
			const std::size_t size = head + from.len;
			const std::size_t room = std::max<std::size_t>(size, 128);

			/* The program may keep this message, so it must not hold much unused memory. */
			if (room > capacity || 2 * room < capacity) {
				bytes.reset(new char[room]);
				capacity = room;
			}

			if (size)
				std::memcpy(bytes.get(), static_cast<const char *>(from.data) - head, size);
			m = from;
			m.data = bytes.get() + head;
			if (from.ident)
				m.ident = &(ident = *from.ident);
		}

		void set_request()
		{
			std::size_t len = 0;
			const char *name = m.ref ? nullptr :
					   dmring_header_get(headers.c_str(), DMRING_TOPIC_HEADER, &len);

			unescape({name, len}, job_topic);
			kept.store(0, std::memory_order_relaxed);
			if (m.left_ms >= 0)
				deadline = clock::now() + milliseconds(m.left_ms);
		}
	};

	/* Not inlined, because GCC would then warn of a use after free in the other owners */
	[[gnu::noinline]] static void destroy(copy *unused) { delete unused; }

	bool is_sole_owner() const
	{
		return copy_ && copy_->owners.load(std::memory_order_acquire) == 1;
	}

	/* Becomes a copy of @from. It reuses its memory if no other message shares that */
	void assign(const dmring_msg &from, const char *text)
	{
		if (!is_sole_owner()) {
			*this = message();
			copy_ = new copy;
		}

		copy_->set_data(from);
		if (*text)
			copy_->headers.text_ = text;
		else
			copy_->headers.text_.clear();

		copy_->deadline = clock::time_point::max();
		if (from.type == DMRING_REC_REQUEST)
			copy_->set_request();
	}

	static void unescape(std::string_view text, std::string &bytes)
	{
		bytes.clear();
		while (!text.empty()) {
			const char *digits = text.data() + 1;
			unsigned char byte = 0;
			const bool is_escape = text.size() >= 3 && text[0] == '%' &&
					       std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2;

			bytes += is_escape ? static_cast<char>(byte) : text[0];
			text.remove_prefix(is_escape ? 3 : 1);
		}
	}

	copy *copy_ = nullptr;
};

} // namespace dmr

#endif /* DMRING_MESSAGE_HPP */
