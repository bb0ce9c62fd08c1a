/* SPDX-License-Identifier: GPL-2.0-only */
/* A line of the driver protocol, on top of json-c */
#ifndef CONFORMANCE_JSON_HH
#define CONFORMANCE_JSON_HH

#include <cstdio>
#include <glib.h>
#include <json-c/json.h>

#include <dmring.hpp>

/* A JSON object. Copies share it, so only one thread at a time may use them. */
class json {
public:
	json() : object_(json_object_new_object(), json_object_put) {}
	explicit json(const std::string &line) :
		object_(json_tokener_parse(line.c_str()), json_object_put) {}

	bool has(const char *name) const { return field(name); }
	std::int64_t number(const char *name) const { return json_object_get_int64(field(name)); }
	unsigned int flag(const char *name, unsigned int bit) const { return number(name) ? bit : 0; }
	std::string text(const char *name) const { return text_of(field(name)); }

	std::string bytes(const char *name) const
	{
		std::string data = text(name);
		gsize len = 0;

		if (!data.empty())
			g_base64_decode_inplace(data.data(), &len);
		return data.substr(0, len);
	}

	dmr::milliseconds timeout() const
	{
		return has("timeout") ? dmr::milliseconds(number("timeout")) : dmr::for_ever;
	}

	dmr::headers headers() const
	{
		dmr::headers all;

		if (!has("headers"))
			return all;

		json_object_iterator at = json_object_iter_begin(field("headers"));
		const json_object_iterator end = json_object_iter_end(field("headers"));

		for (; !json_object_iter_equal(&at, &end); json_object_iter_next(&at))
			all.add(json_object_iter_peek_name(&at),
				text_of(json_object_iter_peek_value(&at)));
		return all;
	}

	json &set(const char *name, std::int64_t n) { return add(name, json_object_new_int64(n)); }

	json &set(const char *name, const json &inner)
	{
		return add(name, json_object_get(inner.object_.get()));
	}

	json &set(const char *name, const std::string &value)
	{
		return add(name, json_object_new_string(value.c_str()));
	}

	void append(const char *name, const json &element)
	{
		if (!has(name))
			add(name, json_object_new_array());
		json_object_array_add(field(name), json_object_get(element.object_.get()));
	}

	json &set_bytes(const char *name, std::string_view data)
	{
		char *encoded = g_base64_encode(reinterpret_cast<const guchar *>(data.data()),
						data.size());

		set(name, encoded);
		g_free(encoded);
		return *this;
	}

	json &set_content(std::string_view data, const dmr::headers &h)
	{
		json all;

		for (const auto &[name, value] : h.items())
			all.set(name.c_str(), value);
		return set("headers", all).set_bytes("data", data);
	}

	/* One call of stdio keeps the lines of all threads apart. */
	void print() const
	{
		std::printf("%s\n", json_object_to_json_string(object_.get()));
		std::fflush(stdout);
	}

private:
	json_object *field(const char *name) const
	{
		return json_object_object_get(object_.get(), name);
	}

	static std::string text_of(json_object *value)
	{
		if (!value)
			return "";
		return std::string(json_object_get_string(value), json_object_get_string_len(value));
	}

	json &add(const char *name, json_object *value)
	{
		json_object_object_add(object_.get(), name, value);
		return *this;
	}

	std::shared_ptr<json_object> object_;
};

#endif /* CONFORMANCE_JSON_HH */
