// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The response to a client. Parsed JSON takes ten times the memory of its text, so only one host's
 * snapshot is parsed at a time.
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/health/service-stats.h"
#include "common/proto/json-parse.h"
#include "internal.h"

#define FORMAT	(JSON_C_TO_STRING_PLAIN | JSON_C_TO_STRING_NOSLASHESCAPE)

static const struct {
	const char *why, *error;
} failures[] = {
	[FETCH_SILENT] = { "silent", "its ringd does not answer" },
	[FETCH_SLOW] = { "slow", "its answer did not arrive in time" },
};

static void add_services(struct json_object *sums, struct json_object *snapshot)
{
	struct json_object *worst = field(snapshot, "worst", json_type_object);
	struct json_object *first = field(snapshot, "services", json_type_array);
	struct json_object *rest = field(worst, "services", json_type_array);

	if (first)
		service_stats_total(sums, first);
	if (rest)
		service_stats_total(sums, rest);
}

static void add_answer(struct json_object *host, struct json_object *sums, const struct fetch *f,
		       const struct survey_client *c)
{
	struct json_object *snapshot;

	if (f->state != FETCH_DONE) {
		host_lists_set_unanswered(host, failures[f->state].why, failures[f->state].error);
		return;
	}

	if (f->own)
		snapshot = json_parse(f->own->data, f->own->len, JSON_ALLOW_BYTES, NULL);
	else
		snapshot = json_parse(f->transfer.data, f->transfer.total, JSON_ALLOW_BYTES, NULL);
	host_lists_filter(host, snapshot, c->lists, c->role, c->uid);
	if (c->lists & 1U << SURVEY_SERVICES)
		add_services(sums, snapshot);
	json_object_put(snapshot);
}

static bool print_host(FILE *to, struct json_object *sums, const struct round *round,
		       unsigned int i, const struct survey_client *c)
{
	struct json_object *host = NULL;
	const char *text;

	if (json_object_deep_copy(field_item(round->outline, "hosts", i), &host, NULL))
		return false;
	add_answer(host, sums, &round->of[i], c);

	text = json_object_to_json_string_ext(host, FORMAT);
	if (text)
		fprintf(to, "%s%s", i ? "," : "", text);
	json_object_put(host);
	return text;
}

static bool print_hosts(FILE *to, const struct round *round, const struct survey_client *c)
{
	struct json_object *sums = json_object_new_object();
	bool good = sums;
	const char *text;

	fputs("\"hosts\":[", to);
	for (unsigned int i = 0; good && i < round->count; i++)
		good = print_host(to, sums, round, i, c);

	text = good ? json_object_to_json_string_ext(sums, FORMAT) : NULL;
	if (text)
		fprintf(to, "],\"services\":%s", text);
	json_object_put(sums);
	return text;
}

struct survey_text *response_compose(const struct round *round, const struct survey_client *c)
{
	struct json_object *ring = json_object_object_get(round->outline, "ring");
	char *data = NULL;
	size_t len;
	FILE *to = open_memstream(&data, &len);
	bool good;

	if (!to)
		return NULL;

	fprintf(to, "{\"ring\":%s,\"node\":%llu,\"role\":\"%s\",",
		json_object_to_json_string_ext(ring, FORMAT), field_number(round->outline, "node"),
		host_lists_roles[c->role]);
	good = print_hosts(to, round, c);
	fputs("}\n", to);

	good &= !ferror(to);
	if (!fclose(to) && good)
		return survey_text_new(data, len);
	free(data);
	return NULL;
}
