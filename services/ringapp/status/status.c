// SPDX-License-Identifier: GPL-2.0-or-later
/* Status snapshots of the ring, read over netlink */
#include <unistd.h>

#include <dmring.h>
#include <libmnl/libmnl.h>

#include "common/health/services.h"
#include "monitor/monitor.h"
#include "protocol/ring.h"
#include "status.h"

#define EVENTS_KEPT	100
#define RESUBSCRIBE_S	0.25
#define ACCESS_AGE_S	1	/* cached permissions expire, even those from a failed query */

static struct nl *subscription;
static struct json_object *recent;
static struct ev_io readable;
static struct ev_timer resubscribe;
static status_review_fn review;

/* This cache maps a ring's name to its struct ring_access. */
static GTree *accesses;
static double accesses_expire;

/* Members come and go all the time, and a host without any has no proxy. */
static bool is_routine(struct json_object *event)
{
	const char *what = field_text(event, "event");

	return g_str_has_prefix(what, "member-") ||
	       (!strcmp(what, "proxy") && !field_number(event, "member"));
}

/* Keeps an event for snapshots, unless it is routine. NULL means lost events. */
static void record_event(const struct nlattr *nest, void *arg)
{
	struct json_object *event = out_object(fields_event, nest);

	out_keep_public(fields_event, event, OUT_OWNER | OUT_ADMIN);
	if (!nest || g_str_has_prefix(field_text(event, "event"), "ring-"))
		accesses_expire = 0;
	if (!nest) {
		field_set_text(event, "event", "events-lost");
	} else if (strcmp(field_text(event, "ring"), ringapp_opts.ring) || is_routine(event)) {
		json_object_put(event);
		return;
	}
	json_object_array_add(recent, event);
	if (json_object_array_length(recent) > EVENTS_KEPT)
		json_object_array_del_idx(recent, 0, 1);
}

static void on_readable(struct ev_loop *loop, struct ev_io *w, int events)
{
	if (!nl_events(subscription, record_event, NULL))
		return;

	ev_io_stop(loop, w);
	timer_set(&resubscribe, RESUBSCRIBE_S);
}

static int subscribe(void)
{
	nl_close(subscription);
	subscription = nl_open();
	if (!subscription || nl_subscribe(subscription))
		return STATUS_FAILED;

	ev_io_init(&readable, on_readable, nl_fd(subscription), EV_READ);
	ev_set_priority(&readable, EV_MAXPRI);
	ev_io_start(EV_DEFAULT, &readable);
	return STATUS_OK;
}

/* dmring-host has ended. Look for the next one first, because subscribe() logs each failure. */
static void on_resubscribe(struct ev_loop *loop, struct ev_timer *w, int events)
{
	int fd = dmring_netlink_open();

	if (fd >= 0)
		close(fd);

	if (fd < 0 || subscribe())
		timer_set(w, RESUBSCRIBE_S);
	else
		record_event(NULL, NULL);
}

int status_init(void)
{
	recent = json_object_new_array();
	/* A manager's private gateway takes no events. Each would wake hundreds of managers. */
	if (ringapp_opts.private_gateway)
		return STATUS_OK;
	ev_init(&resubscribe, on_resubscribe);
	return subscribe();
}

static void add_public(const struct nlattr *nest, void *arg)
{
	struct out *out = arg;
	struct json_object *o = out_object(out->fields, nest);

	out_keep_public(out->fields, o, 0);
	json_object_array_add(out->list, o);
}

/* Dumps the objects of @ring, or of all rings if NULL. On error, logs and returns an empty list. */
static struct json_object *dump(__u8 cmd, __u16 object, const struct out_field *fields,
				const char *ring)
{
	struct out out = { .fields = fields };

	if (monitor_dump(cmd, object, ring, add_public, out_restart, &out))
		out_restart(&out);
	return out.list;
}

#define DUMP(what, fields, ring)	dump(DMRING_CMD_##what##_GET, DMRING_A_##what, fields, ring)

/* Removes the objects of this host's other rings, which clients must not see. */
static struct json_object *only_ours(struct json_object *list, const char *key)
{
	size_t i = json_object_array_length(list);

	while (i--)
		if (strcmp(field_text(json_object_array_get_idx(list, i), key), ringapp_opts.ring))
			json_object_array_del_idx(list, i, 1);
	return list;
}

/* Returns a new list without the internal service names, and frees @list. */
static struct json_object *only_users(struct json_object *list)
{
	struct json_object *offered = services_offered(list), *kept = json_object_new_array(), *o;

	for (size_t i = 0; (o = json_object_array_get_idx(list, i)); i++)
		if (field(offered, field_text(o, "service"), json_type_object))
			json_object_array_add(kept, json_object_get(o));

	json_object_put(offered);
	json_object_put(list);
	return kept;
}

static bool is_in_view(struct json_object *view, __u64 node)
{
	struct json_object *in = field(view, "hosts", json_type_array);
	size_t i;

	for (i = 0; in && i < json_object_array_length(in); i++)
		if (field_number(json_object_array_get_idx(in, i), "node") == node)
			return true;
	return !in;
}

/* Sets "service" in each host that runs a ringapp, to the service that reports on that host. */
static void name_host_services(struct json_object *hosts, struct json_object *services)
{
	struct json_object *s, *host;
	size_t i, j;

	for (i = 0; (s = json_object_array_get_idx(services, i)); i++) {
		if (!g_str_has_prefix(field_text(s, "service"), SERVICE_OF_HOST))
			continue;
		for (j = 0; (host = json_object_array_get_idx(hosts, j)); j++)
			if (field_number(host, "node") == field_number(s, "node"))
				field_set_text(host, "service", field_text(s, "service"));
	}
}

static struct json_object *own_host(struct json_object *ring)
{
	struct json_object *host = json_object_new_object();

	field_set_text(host, "ring", ringapp_opts.ring);
	field_set_number(host, "node", field_number(ring, "node"));
	field_set_text(host, "addr", field_text(ring, "listen"));
	field_set_flag(host, "self", true);
	return host;
}

static struct json_object *hosts(struct json_object *ring, struct json_object *services)
{
	struct json_object *views = only_ours(DUMP(VIEW, fields_view, NULL), "ring");
	struct json_object *list = DUMP(PEER, fields_peer, ringapp_opts.ring), *host;
	size_t i;
	bool in;

	json_object_array_add(list, own_host(ring));
	for (i = 0; (host = json_object_array_get_idx(list, i)); i++) {
		in = is_in_view(json_object_array_get_idx(views, 0), field_number(host, "node"));
		field_set_flag(host, "in_view", in);
	}
	name_host_services(list, services);
	json_object_put(views);
	return list;
}

/* If the ring runs functions, sets "functions" to the service that reports on them. */
static void name_functions_service(struct json_object *all, struct json_object *services)
{
	struct json_object *s;
	size_t i;

	for (i = 0; (s = json_object_array_get_idx(services, i)); i++)
		if (!strcmp(field_text(s, "service"), SERVICE_OF_FUNCTIONS))
			field_set_text(all, "functions", SERVICE_OF_FUNCTIONS);
}

static struct json_object *sites(void)
{
	struct json_object *list = json_object_new_array(), *o;
	const struct site *site;
	size_t i;

	for (i = 0; ringapp_opts.sites && i < ringapp_opts.sites->len; i++) {
		site = &g_array_index(ringapp_opts.sites, struct site, i);
		o = json_object_new_object();
		field_set_text(o, "host", site->host);
		field_set_text(o, "service", site->service);
		json_object_array_add(list, o);
	}
	return list;
}

/* Lists the counter at @offset of struct counters_second for each recent second, oldest first. */
static void add_rate(struct json_object *to, const char *name, size_t offset)
{
	struct json_object *list = json_object_new_array();
	unsigned int ago;

	for (ago = COUNTERS_SECONDS; ago; ago--) {
		struct counters_second second = counters_of_second(ago);
		__u64 count = G_STRUCT_MEMBER(__u64, &second, offset);

		json_object_array_add(list, json_object_new_uint64(count));
	}
	json_object_object_add(to, name, list);
}

static struct json_object *rates(void)
{
	struct json_object *o = json_object_new_object();

	add_rate(o, "requests", offsetof(struct counters_second, requests));
	add_rate(o, "messages", offsetof(struct counters_second, messages));
	add_rate(o, "bytes", offsetof(struct counters_second, bytes));
	return o;
}

static struct json_object *gateway(void)
{
	struct json_object *o = json_object_new_object();

	field_set_number(o, "pid", getpid());
	field_set_number(o, "messages", counters_all.messages);
	field_set_number(o, "bytes", counters_all.bytes);
	field_set_number(o, "requests", counters_all.waits_count);
	field_set_number(o, "streams", counters_all.streams);
	json_object_object_add(o, "sites", sites());
	json_object_object_add(o, "rates", rates());
	return o;
}

/* Adds @list without its @hidden fields, which the kernel would not show to the client itself. */
static void add_list(struct json_object *all, const char *name, struct json_object *list,
		     const struct out_field *fields, unsigned int hidden)
{
	size_t i;

	for (i = 0; i < json_object_array_length(list); i++)
		out_keep_public(fields, json_object_array_get_idx(list, i), hidden);
	json_object_object_add(all, name, list);
}

static void empty_list(struct json_object *o, const char *name)
{
	if (field(o, name, json_type_array))
		json_object_object_add(o, name, json_object_new_array());
}

/* The review needs the names, because it remembers the services for all clients. */
static void hide_names(struct json_object *all)
{
	struct json_object *health = field(all, "health", json_type_object), *member;
	size_t i;

	for (i = 0; (member = field_item(all, "members", i)); i++)
		empty_list(member, "services");

	empty_list(all, "services");
	empty_list(all, "status");
	empty_list(all, "events");
	empty_list(health, "services");
	empty_list(health, "problems");
	empty_list(health, "notices");
	empty_list(health, "unknown");
	if (health)
		json_object_object_del(health, "functions");
}

struct json_object *status_snapshot(unsigned int hidden)
{
	struct json_object *rings = only_ours(DUMP(RING, fields_ring, NULL), "name");
	struct json_object *ring = json_object_array_get_idx(rings, 0), *services, *all;

	if (!ring) {
		json_object_put(rings);
		return NULL;
	}
	services = DUMP(SERVICE, fields_service, ringapp_opts.ring);
	all = json_object_new_object();
	add_list(all, "rings", rings, fields_ring, hidden);
	add_list(all, "hosts", hosts(ring, services), fields_peer, hidden);
	add_list(all, "members", DUMP(MEMBER, fields_member, ringapp_opts.ring), fields_member,
		 hidden);
	name_functions_service(all, services);
	add_list(all, "services", services, fields_service, hidden);
	add_list(all, "status", DUMP(STATUS, fields_status, ringapp_opts.ring), fields_status,
		 hidden);
	json_object_object_add(all, "events", json_object_get(recent));
	json_object_object_add(all, "gateway", gateway());
	if (review)
		review(all, hidden);
	json_object_object_add(all, "services", only_users(json_object_get(services)));
	if (hidden & STATUS_HIDE_NAMES)
		hide_names(all);
	return all;
}

void status_set_review(status_review_fn fn)
{
	review = fn;
}

static void copy_link(struct json_object *to, struct json_object *peer, const char *direction)
{
	if (strcmp(field_text(peer, direction), "none"))
		field_set_text(to, direction, field_text(peer, direction));
}

struct json_object *status_of_host(void)
{
	struct json_object *rings = only_ours(DUMP(RING, fields_ring, NULL), "name");
	struct json_object *ring = json_object_array_get_idx(rings, 0), *peers, *peer, *host = NULL;
	size_t i;

	if (ring) {
		host = json_object_new_object();
		field_set_number(host, "node", field_number(ring, "node"));
		json_object_object_add(host, "name",
				       out_string(g_get_host_name(), strlen(g_get_host_name())));
		field_set_number(host, "members", field_number(ring, "members"));
		field_set_number(host, "proxy",
				 field_number(field(ring, "proxy", json_type_object), "pid"));
		peers = DUMP(PEER, fields_peer, ringapp_opts.ring);
		for (i = 0; (peer = json_object_array_get_idx(peers, i)); i++) {
			copy_link(host, peer, "in");
			copy_link(host, peer, "out");
		}
		json_object_put(peers);
	}
	json_object_put(rings);
	return host;
}

static int by_service(const void *a, const void *b)
{
	return strcmp(field_text(*(struct json_object **)a, "service"),
		      field_text(*(struct json_object **)b, "service"));
}

char **status_service_names(void)
{
	struct json_object *list = DUMP(SERVICE, fields_service, ringapp_opts.ring);
	struct json_object *service;
	char **names = g_new0(char *, json_object_array_length(list) + 1);
	size_t i, n = 0;

	json_object_array_sort(list, by_service);
	for (i = 0; (service = json_object_array_get_idx(list, i)); i++)
		if (service_is_plain(field_text(service, "service")) &&
		    (!n || strcmp(names[n - 1], field_text(service, "service"))))
			names[n++] = g_strdup(field_text(service, "service"));
	json_object_put(list);
	return names;
}

/* Does @list have an entry that shows an HTTP application named @service? Frees @list. */
static bool shows_application(struct json_object *list, const char *service)
{
	char http_name[DMRING_NAME_SIZE];
	struct json_object *o;
	bool found = false;
	size_t i;

	service_of_http(http_name, service);
	for (i = 0; !found && (o = json_object_array_get_idx(list, i)); i++)
		found = !strcmp(field_text(o, "service"), http_name) ||
			offer_state_describes(service, field_number(o, "state"),
					      field_text(o, "text"));
	json_object_put(list);
	return found;
}

bool status_has_application(const char *service)
{
	return shows_application(DUMP(SERVICE, fields_service, ringapp_opts.ring), service) ||
	       shows_application(DUMP(STATUS, fields_status, ringapp_opts.ring), service);
}

static void add_access(struct json_object *ring)
{
	struct ring_access *a = g_new(struct ring_access, 1);

	g_strlcpy(a->name, field_text(ring, "name"), sizeof(a->name));
	a->owner = field_number(ring, "owner");
	a->has_default_owner = field_flag(ring, "default_owner");
	a->group = field_number(ring, "group");
	a->mode = g_ascii_strtoull(field_text(ring, "mode"), NULL, 8);
	g_tree_replace(accesses, a->name, a);
}

/*
 * An event about a ring expires the cache. The kernel sends that event before it acknowledges the
 * change, and the loop reads it before any request, so no later request sees the old permissions.
 * Without events, the cache lasts for one iteration of the loop.
 */
void status_refresh(void)
{
	struct json_object *rings, *ring;
	static unsigned int iteration;
	size_t i;

	if (now() < accesses_expire &&
	    (ev_is_active(&readable) || iteration == ev_iteration(EV_DEFAULT)))
		return;

	iteration = ev_iteration(EV_DEFAULT);
	accesses_expire = now() + ACCESS_AGE_S;
	accesses = accesses ?: string_tree_new(g_free);
	tree_clear(accesses);
	rings = DUMP(RING, fields_ring, NULL);
	for (i = 0; (ring = json_object_array_get_idx(rings, i)); i++)
		add_access(ring);
	json_object_put(rings);
}

const struct ring_access *status_access(const char *ring)
{
	return g_tree_lookup(accesses, ring);
}
