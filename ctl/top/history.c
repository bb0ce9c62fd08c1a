// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The counters of earlier surveys
 *
 * A survey is kept as an object with an entry for each source. An entry has "time_ms", "is_cut",
 * "services" with each service by its name, and "sent" with the count of each member.
 */
#include <string.h>

#include "common/health/service-stats.h"
#include "top.h"

#define KEY_SIZE	48

static const char *host_key(char key[KEY_SIZE], struct json_object *host)
{
	snprintf(key, KEY_SIZE, "%llu", field_number(host, "node"));
	return key;
}

/* IDs are reused. */
static const char *member_key(char key[KEY_SIZE], struct json_object *member)
{
	snprintf(key, KEY_SIZE, "%llu/%llu", field_number(member, "id"),
		 field_number(member, "pid"));
	return key;
}

/* Two sums can be compared only if they cover the same hosts. Returns the first, or NULL. */
static struct json_object *sum_key(char key[KEY_SIZE], struct json_object *survey)
{
	struct json_object *host, *first = NULL;
	__u64 hash = 0;

	for (size_t i = 0; (host = field_item(survey, "hosts", i)); i++) {
		if (!field_flag(host, "answered"))
			continue;
		hash = hash * 1000003 + field_number(host, "node");
		first = first ?: host;
	}

	snprintf(key, KEY_SIZE, "sum %llx", hash);
	return first;
}

static struct json_object *values_of(struct json_object *object)
{
	struct json_object *values = json_object_new_array();
	struct json_object_iter it;

	json_object_object_foreachC(object, it)
		json_object_array_add(values, json_object_get(it.val));
	return values;
}

void history_each_source(struct json_object *survey,
			 void (*fn)(const char *key, struct json_object *host,
				    struct json_object *services, void *arg), void *arg)
{
	struct json_object *sums = field(survey, "services", json_type_object), *host, *services;
	char key[KEY_SIZE];

	if (!strcmp(field_text(survey, "role"), "admin")) {
		for (size_t i = 0; (host = field_item(survey, "hosts", i)); i++)
			if (field_flag(host, "answered"))
				fn(host_key(key, host), host,
				   field(host, "services", json_type_array), arg);
		return;
	}

	host = sum_key(key, survey);
	if (!host || !sums)
		return;
	services = values_of(sums);
	fn(key, host, services, arg);
	json_object_put(services);
}

static struct json_object *sent_of(struct json_object *host)
{
	struct json_object *sent = json_object_new_object(), *member;
	char key[KEY_SIZE];

	for (size_t i = 0; (member = field_item(host, "members", i)); i++)
		if (field_number(member, "sent"))
			field_set_number(sent, member_key(key, member),
					 field_number(member, "sent"));
	return sent;
}

static void add_entry(const char *key, struct json_object *host, struct json_object *services,
		      void *to)
{
	struct json_object *entry = json_object_new_object(), *by_name = json_object_new_object();
	struct json_object *service;

	for (size_t i = 0; (service = json_object_array_get_idx(services, i)); i++)
		if (field(service, "stats", json_type_object))
			json_object_object_add(by_name, field_text(service, "service"),
					       json_object_get(service));

	field_set_number(entry, "time_ms", field_number(host, "time_ms"));
	field_set_flag(entry, "is_cut", host_lists_names(host, "cut", SURVEY_SERVICES));
	json_object_object_add(entry, "services", by_name);
	if (!host_lists_names(host, "cut", SURVEY_MEMBERS))
		json_object_object_add(entry, "sent", sent_of(host));
	json_object_object_add(to, key, entry);
}

void history_add(struct history *h, struct json_object *survey)
{
	if (h->count == HISTORY_LENGTH) {
		json_object_put(h->of[0]);
		memmove(h->of, h->of + 1, --h->count * sizeof(*h->of));
	}

	h->of[h->count] = json_object_new_object();
	history_each_source(survey, add_entry, h->of[h->count++]);
}

void history_free(struct history *h)
{
	while (h->count)
		json_object_put(h->of[--h->count]);
}

struct json_object *history_find(const struct history *h, const char *key, struct json_object *host,
				 double *seconds)
{
	__u64 now = field_number(host, "time_ms");
	struct json_object *entry;

	for (unsigned int i = 0; i < h->count; i++) {
		entry = field(h->of[i], key, json_type_object);
		if (!entry || field_number(entry, "time_ms") >= now)
			continue;

		*seconds = (now - field_number(entry, "time_ms")) / 1e3;
		return entry;
	}
	return NULL;
}

/* A complete list lacks only the services that had no calls. */
bool history_service(struct json_object *entry, const char *service, struct service_stats *stats)
{
	struct json_object *by_name = field(entry, "services", json_type_object);

	return service_stats_read_net(field(by_name, service, json_type_object), stats) ||
	       (entry && !field_flag(entry, "is_cut"));
}

double history_send_rate(const struct history *h, struct json_object *host)
{
	struct json_object *before, *member;
	double seconds, sent = 0;
	char key[KEY_SIZE];
	__u64 then;

	before = field(history_find(h, host_key(key, host), host, &seconds), "sent",
		       json_type_object);
	if (!before || host_lists_names(host, "cut", SURVEY_MEMBERS))
		return -1;

	for (size_t i = 0; (member = field_item(host, "members", i)); i++) {
		then = field_number(before, member_key(key, member));
		if (field_number(member, "sent") > then)
			sent += field_number(member, "sent") - then;
	}
	return sent / seconds;
}
