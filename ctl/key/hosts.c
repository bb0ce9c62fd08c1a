// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl key: the keys of all hosts, as this host's ringd knows them */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/proto/json-parse.h"
#include "common/proto/ringd-client.h"
#include "key.h"

#define RELOAD_TIMEOUT_MS	60000
#define FORCE_HINT	"add \"force\" if you know that all hosts have finished the previous step"

/* The ends of sentences about a host */
#define USES_REMOVED_KEY \
	"sends with a key that this step removes; finish \"ringctl key switch\" on all hosts"
#define USES_NEW_KEY \
	"already sends with it; finish this rotation with \"ringctl key switch\" and \"retire\""
#define LACKS_KEY \
	"does not accept the key that this host would use; finish \"ringctl key add\" on all hosts"
#define HAS_OLD_RELEASE	"runs release 1.4, which does not report its keys; " FORCE_HINT
#define IS_SILENT \
	"does not answer; start it, or add \"force\" and copy the key file to it later"

#define for_each_item(item, object, list) \
	for (size_t n_ = 0; ((item) = field_item(object, list, n_)); n_++)

/* Returns NULL with a message in @why on failure. */
static struct json_object *fetch_rings(char *why)
{
	struct json_object *response;
	char *error;

	if (!ringd_request("keys", "", 0, &response, &error))
		return response;

	errmsg_set(why, 0, "cannot get the hosts' keys from ringd: %s", error);
	free(error);
	return NULL;
}

static bool uses_file(struct json_object *ring, const char *path)
{
	char real[PATH_MAX];

	return realpath(field_text(ring, "file"), real) && !strcmp(real, path);
}

/* Returns the response, or NULL with a message in @why if no ring has the key file @path. */
static struct json_object *fetch_users(const char *path, char *why)
{
	struct json_object *ring, *response = fetch_rings(why);

	if (!response)
		return NULL;

	for_each_item(ring, response, "rings")
		if (uses_file(ring, path))
			return response;

	errmsg_set(why, 0, "no ring of this host's ringd has that key file");
	json_object_put(response);
	return NULL;
}

static int find_only_file(struct json_object *response, char path[PATH_MAX])
{
	struct json_object *ring = field_item(response, "rings", 0);

	if (!ring)
		return log_err("no ring has a key; add \"key FILE\" to its line in dmring.conf");
	if (!realpath(field_text(ring, "file"), path))
		return log_err("cannot open key file %s: %m", field_text(ring, "file"));

	for_each_item(ring, response, "rings")
		if (!uses_file(ring, path))
			return log_err("the rings have several key files, such as %s and %s; %s",
				       path, field_text(ring, "file"),
				       "choose one with \"file FILE\"");
	return STATUS_OK;
}

int key_hosts_find_file(char path[PATH_MAX])
{
	char why[ERRMSG_SIZE];
	struct json_object *response = fetch_rings(why);
	int status;

	if (!response)
		return log_err("%s; or name the key file with \"file FILE\"", why);

	status = find_only_file(response, path);
	json_object_put(response);
	return status;
}

/*
 * Checking a change
 */

static struct key_ids ids_of(struct json_object *host)
{
	return (struct key_ids){ field_number(host, "uses"), field_number(host, "other") };
}

/* A host that keeps its key, and accepts no fewer keys than before, cannot lose a link. */
static bool is_harmless(struct key_ids from, struct key_ids to)
{
	return from.uses == to.uses && key_ids_have(to, from.other);
}

/* Returns why @host prevents the change, or NULL. */
static const char *find_obstacle(const struct key_change *c, struct key_ids host)
{
	if (host.uses && !key_ids_have(c->to, host.uses))
		return host.uses == c->new_id ? USES_NEW_KEY : USES_REMOVED_KEY;
	if (key_ids_have(host, c->to.uses))
		return NULL;
	if (host.other)
		return LACKS_KEY;

	if (c->force)
		return NULL;
	return host.uses ? HAS_OLD_RELEASE : IS_SILENT;
}

static bool allow_unchecked(const struct key_change *c, char *why)
{
	if (c->force || is_harmless(c->from, c->to))
		return true;

	errmsg_set(why, 0, "%s; or " FORCE_HINT, strdupa(why));
	return false;
}

static bool ring_allows(const struct key_change *c, struct json_object *ring, char *why)
{
	struct json_object *host, *self = field(ring, "self", json_type_object);
	const char *obstacle, *name = field_text(ring, "name");

	if (!self) {
		errmsg_set(why, 0, "ring \"%s\" does not run on this host; start it", name);
		return allow_unchecked(c, why);
	}
	if (is_harmless(ids_of(self), c->to))
		return true;

	for_each_item(host, ring, "hosts") {
		obstacle = find_obstacle(c, ids_of(host));
		if (!obstacle)
			continue;

		errmsg_set(why, 0, "host %llu of ring \"%s\" %s", field_number(host, "node"), name,
			   obstacle);
		return false;
	}
	return true;
}

bool key_hosts_allow(const struct key_change *c, char *why)
{
	struct json_object *ring, *response = fetch_users(c->path, why);
	bool allowed = true;

	if (!response)
		return allow_unchecked(c, why);

	for_each_item(ring, response, "rings")
		if (allowed && uses_file(ring, c->path))
			allowed = ring_allows(c, ring, why);

	json_object_put(response);
	return allowed;
}

int key_hosts_reload(const char *path)
{
	char why[ERRMSG_SIZE], *error;
	struct json_object *response = fetch_users(path, why);

	if (!response) {
		log_info("ringd was not reloaded: %s", why);
		return STATUS_OK;
	}
	json_object_put(response);

	if (ringd_request_within("reload", "", 0, RELOAD_TIMEOUT_MS, &response, &error)) {
		/* The log lines of ringd end with a newline. */
		if (*error && error[strlen(error) - 1] == '\n')
			error[strlen(error) - 1] = '\0';

		log_err("key file %s is up to date, but the reload of ringd has failed: %s; %s",
			path, error, "correct that, and repeat this command");
		free(error);
		return STATUS_FAILED;
	}

	json_object_put(response);
	return STATUS_OK;
}

/*
 * show
 */

static const struct out_field row_fields[] = {
	{ .name = "ring" }, { .name = "node" }, { .name = "uses" }, { .name = "second" }, { }
};

static void set_id(struct json_object *row, const char *name, __u32 id)
{
	char text[16];

	snprintf(text, sizeof(text), KEY_ID_FORMAT, id);
	field_set_text(row, name, id ? text : "unknown");
}

static void add_row(struct json_object *list, struct json_object *ring, struct json_object *host)
{
	struct json_object *row = json_object_new_object();
	struct key_ids ids = ids_of(host);

	field_set_text(row, "ring", field_text(ring, "name"));
	field_set_number(row, "node", field_number(host, "node"));
	set_id(row, "uses", ids.uses);
	if (ids.other && ids.other == ids.uses)
		field_set_text(row, "second", "none");
	else
		set_id(row, "second", ids.other);
	json_object_array_add(list, row);
}

static void add_rows(struct json_object *list, struct json_object *ring)
{
	struct json_object *host, *self = field(ring, "self", json_type_object);

	if (self)
		add_row(list, ring, self);
	for_each_item(host, ring, "hosts")
		add_row(list, ring, host);
}

int key_hosts_show(struct args *w)
{
	struct out out = { .fields = row_fields, .columns = true };
	struct json_object *ring, *response;
	char why[ERRMSG_SIZE];

	if (args_end(w))
		return STATUS_USAGE;
	response = fetch_rings(why);
	if (!response)
		return log_err("%s", why);

	out.list = json_object_new_array();
	for_each_item(ring, response, "rings")
		add_rows(out.list, ring);

	json_object_put(response);
	return out_end(&out);
}
