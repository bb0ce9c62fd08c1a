// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Conversion of ringd's status response for output. Texts are sanitized: other hosts supply some.
 */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <json-c/json.h>

#include "common/cli/verb.h"
#include "ringd-client.h"

/* A member of the response and its converter. A NULL result omits the member. */
struct converter {
	const char *name;
	struct json_object *(*get)(struct json_object *value);
};

static struct json_object *get_text(struct json_object *value)
{
	const char *text = json_object_get_string(value);

	return text && *text ? out_string(text, strlen(text)) : NULL;
}

static struct json_object *get_number(struct json_object *value)
{
	return json_object_new_int64(json_object_get_int64(value));
}

static struct json_object *get_leader(struct json_object *value)
{
	bool nobody = !cli_flags.json && !json_object_get_int64(value);

	return nobody ? json_object_new_string("nobody") : get_number(value);
}

/* Seconds since 1970 in JSON, local time in text */
static struct json_object *get_time(struct json_object *value)
{
	time_t at = json_object_get_int64(value);
	struct tm tm;
	char text[64];

	if (cli_flags.json)
		return at ? get_number(value) : NULL;
	if (!at || !localtime_r(&at, &tm) || !strftime(text, sizeof(text), "%F %T", &tm))
		return NULL;
	return json_object_new_string(text);
}

static struct json_object *get_texts(struct json_object *value)
{
	struct json_object *list = json_object_new_array(), *text;
	size_t i;

	if (!json_object_is_type(value, json_type_array))
		return list;
	for (i = 0; i < json_object_array_length(value); i++) {
		text = get_text(json_object_array_get_idx(value, i));
		if (text)
			json_object_array_add(list, text);
	}
	return list;
}

static void convert(struct json_object *to, const struct converter *t, struct json_object *from)
{
	struct json_object *value, *shown;

	for (; t->name; t++) {
		shown = json_object_object_get_ex(from, t->name, &value) ? t->get(value) : NULL;
		if (shown)
			json_object_object_add(to, t->name, shown);
	}
}

/*
 * Hosts
 */

const struct out_field ringd_status_host_fields[] = {
	{ .name = "ring" },
	{ .name = "node" },
	{ .name = "addr" },
	{ .name = "state", .words = WORDS_HOST },
	{ .name = "until" },
	{ }
};

static const struct converter host_converters[] = {
	{ "node", get_number },
	{ "addr", get_text },
	{ "state", get_text },
	{ "until", get_time },
	{ "name", get_text },
	{ }
};

struct json_object *ringd_status_hosts(struct json_object *response)
{
	struct json_object *list = json_object_new_array(), *hosts, *host;
	static const struct converter ring[] = { { "ring", get_text }, { } };
	size_t i;

	if (!json_object_object_get_ex(response, "hosts", &hosts) ||
	    !json_object_is_type(hosts, json_type_array))
		return list;
	for (i = 0; i < json_object_array_length(hosts); i++) {
		host = json_object_new_object();
		convert(host, ring, response);
		convert(host, host_converters, json_object_array_get_idx(hosts, i));
		json_object_array_add(list, host);
	}
	return list;
}

/*
 * Rings
 */

static const struct out_field held_fields[] = {
	{ .name = "node", .flags = OUT_BARE },
	{ .name = "until" },
	{ }
};

const struct out_field ringd_status_fields[] = {
	{ .name = "leader", .text = "by" },
	{ .name = "since" },
	{ .name = "quorum" },
	{ .name = "auth", .text = "not authenticated:", .flags = OUT_LINE },
	{ .name = "why", .text = "last change:", .flags = OUT_LINE },
	{ .name = "waits", .text = "waits:", .flags = OUT_LINE },
	{ .name = "held", .text = "held back:", .flags = OUT_LINE, .sub = held_fields },
	{ }
};

static const struct converter ring_converters[] = {
	{ "leader", get_leader },
	{ "since", get_time },
	{ "quorum", get_text },
	{ "auth", get_text },
	{ "why", get_text },
	{ "waits", get_texts },
	{ }
};

struct json_object *ringd_status_waits(struct json_object *response)
{
	return get_texts(json_object_object_get(response, "waits"));
}

/* The flap-damped hosts */
static struct json_object *damped_hosts(struct json_object *response)
{
	struct json_object *hosts = ringd_status_hosts(response);
	struct json_object *held = json_object_new_array(), *host;
	struct json_object *state;
	size_t i;

	for (i = 0; i < json_object_array_length(hosts); i++) {
		host = json_object_array_get_idx(hosts, i);
		if (!json_object_object_get_ex(host, "state", &state) ||
		    strcmp(json_object_get_string(state), "held"))
			continue;
		json_object_object_del(host, "ring");
		json_object_object_del(host, "addr");
		json_object_object_del(host, "state");
		json_object_array_add(held, json_object_get(host));
	}
	json_object_put(hosts);
	return held;
}

void ringd_status_add(struct json_object *ring)
{
	struct json_object *name, *response, *status;
	char *why;
	int error;

	if (!json_object_get_boolean(json_object_object_get(ring, "coordinated")))
		return;
	name = json_object_object_get(ring, "name");
	error = ringd_request("show", json_object_get_string(name), 0, &response, &why);
	if (error) {
		/* ringd is optional, and does not show every ring to every user. */
		if (error != -ENOENT && error != -ECONNREFUSED && error != -EACCES)
			log_err("%s", why);
		free(why);
		return;
	}
	status = json_object_new_object();
	convert(status, ring_converters, response);
	json_object_object_add(status, "held", damped_hosts(response));
	json_object_object_add(ring, "led", status);
	json_object_put(response);
}
