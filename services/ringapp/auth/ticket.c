// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Tickets: signed JSON Web Tokens (RFC 7519) that limit a client to some topics and services
 *
 * jwt.c verifies the signature, and this file checks the claims. A grant is one entry of the claim
 * "read", "write" or "call": a topic, a topic prefix or a service name.
 */
#include "common/proto/json-parse.h"
#include "protocol/ring.h"
#include "auth.h"

#define TEXT_MAX	8192
#define LIFETIME_MAX_S	86400	/* catches an "exp" in milliseconds, which would never expire */

static const struct {
	const char *claim;
	const char *action;
	const char *error;
} rights[] = {
	[TICKET_READ] = {
		"read", "reading the topic",
		"the ticket's \"read\" must be a list of topics and {\"prefix\": TEXT}",
	},
	[TICKET_WRITE] = {
		"write", "writing to the topic",
		"the ticket's \"write\" must be a list of topics and {\"prefix\": TEXT}",
	},
	[TICKET_CALL] = {
		"call", "calling the service",
		"the ticket's \"call\" must be a list of service names",
	},
};

static bool has(struct json_object *claims, const char *name)
{
	return json_object_object_get_ex(claims, name, NULL);
}

static bool read_time(struct json_object *claims, const char *name, double *time)
{
	struct json_object *value = field(claims, name, json_type_int) ?:
				    field(claims, name, json_type_double);

	*time = json_object_get_double(value);
	return value;
}

/* Returns an error message or NULL. */
static const char *check_times(struct ticket *t, struct json_object *claims, double time)
{
	double start;

	if (!read_time(claims, "exp", &t->expires))
		return "the ticket has no expiry time: set \"exp\" to a number";
	if (t->expires <= time)
		return TICKET_EXPIRED;
	if (t->expires > time + LIFETIME_MAX_S)
		return "the ticket is valid for more than 24 hours: \"exp\" counts seconds";
	if (has(claims, "nbf") && (!read_time(claims, "nbf", &start) || start > time))
		return "the ticket is not valid yet: check \"nbf\" and the clocks";
	return NULL;
}

static bool is_our_ring(struct json_object *name)
{
	return json_object_is_type(name, json_type_string) &&
	       !strcmp(json_object_get_string(name), ringapp_opts.ring);
}

static bool is_for_us(struct json_object *claims)
{
	struct json_object *list = field(claims, "aud", json_type_array);
	size_t i;

	for (i = 0; list && i < json_object_array_length(list); i++)
		if (is_our_ring(json_object_array_get_idx(list, i)))
			return true;
	return !has(claims, "aud") || is_our_ring(json_object_object_get(claims, "aud"));
}

static bool is_valid(enum ticket_right right, const struct topic_key *key)
{
	if (right == TICKET_CALL)
		return !key->kind && key->len <= DMRING_SERVICE_MAX && service_is_plain(key->name);
	return key->len <= DMRING_TOPIC_MAX && (key->len || key->kind);
}

/* A prefix is written as {"prefix": TEXT}, so that no user's topic name can act as a wildcard. */
static bool add_grant(struct ticket *t, enum ticket_right right, struct json_object *item)
{
	struct topic_key key = {};

	if (json_object_is_type(item, json_type_object) && json_object_object_length(item) == 1) {
		key.kind = DMRING_PREFIX;
		item = json_object_object_get(item, "prefix");
	}
	if (!json_object_is_type(item, json_type_string))
		return false;
	key.name = json_object_get_string(item);
	key.len = json_object_get_string_len(item);
	if (!is_valid(right, &key))
		return false;
	g_ptr_array_add(t->grants[right], topic_key_alloc(sizeof(key), &key));
	return true;
}

static bool add_grants(struct ticket *t, enum ticket_right right, struct json_object *claims)
{
	struct json_object *list = field(claims, rights[right].claim, json_type_array);
	size_t i;

	for (i = 0; list && i < json_object_array_length(list); i++)
		if (!add_grant(t, right, json_object_array_get_idx(list, i)))
			return false;
	return list || !has(claims, rights[right].claim);
}

/* Returns an error message or NULL. */
static const char *read_claims(struct ticket *t, struct json_object *claims, double time)
{
	enum ticket_right right;

	if (!json_object_is_type(claims, json_type_object))
		return "the ticket's claims are not a JSON object";
	if (!is_for_us(claims))
		return "the ticket is for another ring: \"aud\" must be absent or name this ring";
	for (right = 0; right < TICKET_RIGHTS; right++)
		if (!add_grants(t, right, claims))
			return rights[right].error;
	return check_times(t, claims, time);
}

/* Frees @claims. */
static struct ticket *ticket_of(struct json_object *claims, double time, const char **error)
{
	struct ticket *t = g_new0(struct ticket, 1);
	enum ticket_right right;

	for (right = 0; right < TICKET_RIGHTS; right++)
		t->grants[right] = g_ptr_array_new_with_free_func(g_free);
	*error = read_claims(t, claims, time);
	json_object_put(claims);
	if (*error)
		g_clear_pointer(&t, ticket_free);
	return t;
}

struct ticket *ticket_verify(const char *text, double time, const char **error)
{
	struct json_object *claims;
	struct ticket *t;

	if (strlen(text) > TEXT_MAX || !jwt_is_well_formed(text)) {
		*error = "the ticket is not a signed JWT of up to " G_STRINGIFY(TEXT_MAX) " bytes";
		return NULL;
	}
	claims = jwt_verify(text, ringapp_opts.ticket_key);
	if (!claims) {
		*error = "the ticket is invalid: sign it with HS256 and the \"ticket-key\"";
		return NULL;
	}
	t = ticket_of(claims, time, error);
	if (t)
		g_strlcpy(t->id, strrchr(text, '.') + 1, sizeof(t->id));
	return t;
}

void ticket_free(struct ticket *t)
{
	enum ticket_right right;

	if (!t)
		return;
	ev_periodic_stop(EV_DEFAULT, &t->expiry);
	for (right = 0; right < TICKET_RIGHTS; right++)
		g_ptr_array_unref(t->grants[right]);
	g_free(t);
}

static bool covers(const struct topic_key *grant, const struct topic_key *key)
{
	bool is_exact = !key->kind && key->len == grant->len;
	bool is_within_prefix = grant->kind == DMRING_PREFIX && key->len >= grant->len;

	return (is_exact || is_within_prefix) && !memcmp(key->name, grant->name, grant->len);
}

char *ticket_check(const struct ticket *t, enum ticket_right right, const struct topic_key *key)
{
	g_autofree char *name = NULL;
	unsigned int i;

	if (!t)
		return NULL;
	if (!key->len && !key->kind)
		return g_strdup(TICKET_DENIED "messages without a topic");
	for (i = 0; i < t->grants[right]->len; i++)
		if (covers(t->grants[right]->pdata[i], key))
			return NULL;
	name = make_printable(g_utf8_make_valid(key->name, MIN(key->len, DMRING_TOPIC_MAX)));
	return g_strdup_printf(TICKET_DENIED "%s%s \"%s\"", rights[right].action,
			       key->kind ? " prefix" : "", name);
}

char *ticket_check_subscriptions(const struct ticket *t, const GPtrArray *keys)
{
	char *denial = NULL;
	unsigned int i;

	for (i = 0; i < keys->len && !denial; i++)
		denial = ticket_check(t, TICKET_READ, keys->pdata[i]);
	return denial;
}

static ev_tstamp next_call(struct ev_periodic *w, ev_tstamp time)
{
	double expires = container_of(w, struct ticket, expiry)->expires;

	return time < expires ? expires : time + 1;
}

/* Unlike a timer, libev's periodic watcher follows the wall clock when that clock is set. */
void ticket_watch(struct ticket *t, void (*fn)(struct ev_loop *loop, struct ev_periodic *w, int ev),
		  void *data)
{
	ev_periodic_stop(EV_DEFAULT, &t->expiry);
	ev_periodic_init(&t->expiry, fn, 0, 0, next_call);
	t->expiry.data = data;
	ev_periodic_start(EV_DEFAULT, &t->expiry);
}
