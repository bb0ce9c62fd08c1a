// SPDX-License-Identifier: GPL-2.0-or-later
/* Counting the replicas of a table by the statuses that they publish on their ring */
#include <stdlib.h>
#include <linux/dmring_netlink.h>

#include "common/netlink/genl.h"
#include "common/text/table-status.h"
#include "health.h"

static void add_copy(struct table_census *c, struct json_object *status)
{
	const char *unshared = strstr(field_text(status, "text"), DMT_STATUS_UNSHARED);

	if (c->copies < TABLE_COPIES_MAX)
		c->copy[c->copies++] = (struct table_copy){
			field_number(status, "node"), field_number(status, "member"),
			unshared ? atoi(unshared + strlen(DMT_STATUS_UNSHARED)) : 0,
		};
}

static void add_backup(struct table_census *c, struct json_object *status)
{
	struct table_backup *b = c->backup + c->backups;

	if (c->backups == DMRING_HOSTS_MAX)
		return;

	b->node = field_number(status, "node");
	b->number = field_number(status, "progress");
	b->error = field_number(status, "state");
	snprintf(b->path, sizeof(b->path), "%s",
		 field_text(status, "text") + strlen(DMT_STATUS_LOST));
	c->backups++;
}

static void count_replica(const struct nlattr *nest, void *arg)
{
	struct json_object *status = out_object(fields_status, nest);
	const char *text = field_text(status, "text");
	bool loaded = field_number(status, "state");
	struct table_census *c = arg;

	if (!strncmp(text, DMT_STATUS_SESSION, strlen(DMT_STATUS_SESSION)) &&
	    !strstr(text, DMT_STATUS_CLIENT)) {
		++*(loaded ? &c->loaded : &c->waiting);
		if (strstr(text, DMT_STATUS_REPLICA))
			add_copy(c, status);
		if (strstr(text, DMT_STATUS_KEEPER) && c->keepers < DMRING_HOSTS_MAX) {
			c->keeper[c->keepers].node = field_number(status, "node");
			c->keeper[c->keepers].member = field_number(status, "member");
			c->keeper[c->keepers++].loaded = loaded;
		}
	}

	if (!strncmp(text, DMT_STATUS_LOST, strlen(DMT_STATUS_LOST)))
		add_backup(c, status);
	c->failed += !strcmp(text, DMT_STATUS_FAILED);
	json_object_put(status);
}

static void clear_census(void *census)
{
	memset(census, 0, sizeof(struct table_census));
}

int table_census_take_with(request_dump_fn dump, const char *name, struct table_census *census)
{
	clear_census(census);
	return dump(DMRING_CMD_STATUS_GET, DMRING_A_STATUS, name, count_replica, clear_census,
		    census);
}

int table_census_take(const char *name, struct table_census *census)
{
	return table_census_take_with(request_dump, name, census);
}

bool table_census_is_kept_on(const struct table_census *census, __u32 node)
{
	unsigned int i;

	for (i = 0; i < census->keepers; i++)
		if (census->keeper[i].node == node && census->keeper[i].loaded)
			return true;
	return false;
}
