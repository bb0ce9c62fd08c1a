// SPDX-License-Identifier: GPL-2.0-or-later
/* The command "keys" of the control socket: which keys each host uses and accepts */
#include "common/proto/json-parse.h"
#include "ctl-socket.h"
#include "ring/ring.h"

static struct json_object *describe_host(u32 node, u32 uses, u32 other)
{
	struct json_object *host = json_object_new_object();

	field_set_number(host, "node", node);
	field_set_number(host, "uses", uses);
	field_set_number(host, "other", other);
	return host;
}

/* A host that is not heard may have changed its keys since its last datagram. */
static void add_other_host(struct json_object *hosts, struct managed_ring *mr, u16 i)
{
	u32 node = mr->c->known[i].node;
	const struct host *host = hosts_find(&mr->hosts, node);

	if (host && ring_hears(mr, node))
		json_object_array_add(hosts, describe_host(node, host->contact.key_id,
							   host->contact.other_key_id));
	else if (diagnose_is_expected(mr, i))
		json_object_array_add(hosts, describe_host(node, 0, 0));
}

static void add_hosts(struct json_object *ring, struct managed_ring *mr)
{
	const struct keyring *keys = &mr->secure->keys;
	struct json_object *hosts = json_object_new_array();

	for (u16 i = 0; i < mr->c->count; i++)
		if (i != mr->c->self)
			add_other_host(hosts, mr, i);

	json_object_object_add(ring, "hosts", hosts);
	json_object_object_add(ring, "self", describe_host(mr->transport.node,
							   keyring_own(keys)->id,
							   keyring_other(keys)->id));
}

static struct json_object *describe_ring(const struct registry *reg, const struct conf_ring *conf)
{
	const struct registry_entry *e = registry_find(reg, conf->name);
	struct json_object *ring = json_object_new_object();

	field_set_text(ring, "name", conf->name);
	field_set_text(ring, "file", conf->key);
	if (e && e->managed)
		add_hosts(ring, e->managed);
	return ring;
}

/* A follower has the hosts and the key file of its base ring. */
struct json_object *ctl_keys_list(const struct registry *reg)
{
	struct json_object *response = json_object_new_object(), *rings = json_object_new_array();
	const struct conf_ring *conf;

	for (conf = reg->file.first; conf; conf = conf->next)
		if (conf->key && !conf->like)
			json_object_array_add(rings, describe_ring(reg, conf));

	json_object_object_add(response, "rings", rings);
	return response;
}
