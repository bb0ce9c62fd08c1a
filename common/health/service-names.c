// SPDX-License-Identifier: GPL-2.0-or-later
/* The services that users have named; see services.h */
#include "services.h"

#define PROCESS_DIGITS	16
#define NODE_SIZE	sizeof("18446744073709551615")

static bool is_hex(const char *text, size_t digits)
{
	return strspn(text, "0123456789abcdef") == digits && !text[digits];
}

static bool is_daemon(const char *name)
{
	return !strncmp(name, SERVICE_OF_HOST, strlen(SERVICE_OF_HOST)) ||
	       is_hex(name + 1, PROCESS_DIGITS) || !strcmp(name, SERVICE_OF_FUNCTIONS) ||
	       !strcmp(name, DMRING_SERVICE_SHUTDOWN) || !strcmp(name, SERVICE_NO_BYPASS);
}

bool service_subject(const char *name, char to[DMRING_NAME_SIZE])
{
	const char *slash = strchr(name, '/');

	/* Another host may send any name, and the cut must not split a character. */
	if (snprintf(to, DMRING_NAME_SIZE, "%s", name) >= DMRING_NAME_SIZE)
		return false;
	if (name[0] == '@')
		return !is_daemon(name);
	if (!slash || slash == name)
		return true;

	if (!slash[1])
		to[slash - name] = '\0';
	return slash[1] != '@' || (slash[2] && !is_hex(slash + 2, INSTANCE_DIGITS));
}

static bool could_be_notice(const char *name)
{
	return name[0] == '/' && name[1] && name[1] != '@' && !strchr(name + 1, '/');
}

bool service_is_notice(struct json_object *offered, const char *name)
{
	return could_be_notice(name) && !field(offered, name, json_type_object);
}

static struct json_object *get_service(struct json_object *offered, const char *name)
{
	struct json_object *service = field(offered, name, json_type_object);

	if (!service) {
		service = json_object_new_object();
		json_object_object_add(service, "hosts", json_object_new_object());
		json_object_object_add(offered, name, service);
	}
	return service;
}

/* The sidecar of an application offers both of its names, but is one server. */
static void add_offer(struct json_object *service, struct json_object *offer, bool is_alias)
{
	struct json_object *hosts = field(service, "hosts", json_type_object);
	__u64 members = field_number(offer, "members");
	char node[NODE_SIZE];

	snprintf(node, sizeof(node), "%llu", field_number(offer, "node"));
	if (is_alias && field_number(hosts, node)) {
		field_set_flag(service, "http", true);
		return;
	}

	field_set_number(hosts, node, field_number(hosts, node) + members);
	field_set_number(service, "servers", field_number(service, "servers") + members);
}

/* Takes either the names that depend on others, or those others. */
static void add_offers(struct json_object *offered, struct json_object *offers, bool dependent)
{
	char subject[DMRING_NAME_SIZE];
	struct json_object *offer;

	for (size_t i = 0; offers && (offer = json_object_array_get_idx(offers, i)); i++) {
		const char *name = field_text(offer, "service");
		bool is_alias;

		if (!*name || !field_number(offer, "members") || !service_subject(name, subject))
			continue;

		is_alias = strcmp(name, subject);
		if (dependent != (is_alias || could_be_notice(name)))
			continue;
		if (!could_be_notice(name) || !field(offered, name + 1, json_type_object))
			add_offer(get_service(offered, subject), offer, is_alias);
	}
}

struct json_object *services_offered(struct json_object *offers)
{
	struct json_object *offered = json_object_new_object();

	add_offers(offered, offers, false);
	add_offers(offered, offers, true);
	return offered;
}
