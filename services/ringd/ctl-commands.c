// SPDX-License-Identifier: GPL-2.0-or-later
/* Commands of the control socket: show, survey, bootstrap, the orders, remove and reload */
#include <stdio.h>
#include <string.h>

#include "common/netlink/host.h"
#include "common/proto/json-parse.h"
#include "common/proto/ringd-client.h"
#include "common/util/log.h"
#include "common/util/nanoseconds.h"
#include "core/coordinator.h"
#include "ctl-socket.h"
#include "ring/ring.h"

#define DRAIN_WAIT_REASON	"waiting for the other hosts to receive this host's messages"
#define JOBS_WAIT_REASON	"waiting for the end of this host's jobs"
#define NO_KEY	"the ring has no key; add \"key FILE\" to dmring.conf"
#define NEEDED \
	"host %u cannot leave: the other hosts that are in the ring are no majority"
#define NOT_RESPONDING \
	"cannot drain host %u: it is not responding; if it is lost, use \"ringctl host remove\""
#define NOT_YET_MISSING	"ring \"%s\" has not declared host %u missing yet; try again in a moment"
#define STILL_RUNNING \
	"cannot remove host %u: it is still running; use \"ringctl host drain\""
#define HAS_QUORUM \
	"cannot remove host %u: the ring has a quorum; delete its \"peer\" line, and reload"
#define NO_FOUNDER \
	"cannot bootstrap ring \"%s\" here: run the command on a host that dmring.conf lists"
#define FOLLOWS_BASE	"ring \"%s\" forms by itself; run \"ringctl ring bootstrap %s\""
#define NOT_ADMIN	"permission denied: \"%s\" requires root, and not that of another container"
#define CONTROL_HIDDEN	"permission denied: only root may see the hosts of control ring \"%s\""
#define NOT_READABLE	"permission denied: you may not read ring \"%s\""
#define OTHER_NETNS \
	"ringd runs in a different network namespace, or with another DMRING_HOST; set DMRING_RUN_DIR to select another ringd"

__printf(1, 2) static struct json_object *error_response(const char *fmt, ...)
{
	struct json_object *response = json_object_new_object();
	char text[256];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	json_object_object_add(response, "error", json_object_new_string(text));
	return response;
}

static struct json_object *denied(struct json_object *response)
{
	json_object_object_add(response, "denied", json_object_new_boolean(true));
	return response;
}

/*
 * show
 */

/* Convert a loop_now() time to seconds since 1970. */
static struct json_object *time_of(u64 at)
{
	__s64 since = loop_now() - at;

	return json_object_new_int64(at ? time(NULL) - since / NS_PER_S : 0);
}

static struct json_object *addr_of(const struct addr *at)
{
	char text[ADDR_TEXT_SIZE];

	return json_object_new_string(addr_text(at, text));
}

static const char *state_of(const struct managed_ring *mr, u16 i)
{
	const struct coordinator *c = mr->c;
	const struct dmring_view *view = &c->votes.k.view;
	const struct known_host *k = &c->known[i];
	bool in = votes_live(&c->votes) && dmring_view_index(view, k->node) != DMRING_VIEW_NONE;

	if (k->removed)
		return "out";
	if (i != c->self && detector_state(c, i) == HOST_MISSING)
		return k->r.leaves ? "out" : "away";
	if (k->r.leaves || (i == c->self && mr->drain.since))
		return in && !(i == c->self ? ring_has_left(mr) : ring_all_leaving(mr)) ?
		       "leaves" : "out";
	if (in)
		return "in";
	if (k->damped_until > c->now)
		return "held";
	return k->heard_at || i == c->self ? "joins" : "away";
}

static struct json_object *host_of(const struct managed_ring *mr, u16 i)
{
	struct json_object *host = json_object_new_object();
	const struct known_host *k = &mr->c->known[i];
	const struct addr *at = ring_host_addr(mr, k->node);
	const char *state = state_of(mr, i), *name = diagnose_host_name(mr, k->node);

	json_object_object_add(host, "node", json_object_new_int64(k->node));
	json_object_object_add(host, "addr", addr_of(at));
	json_object_object_add(host, "state", json_object_new_string(state));
	if (!strcmp(state, "held"))
		json_object_object_add(host, "until", time_of(k->damped_until));
	if (!strcmp(state, "out") && i != mr->c->self && !diagnose_is_expected(mr, i))
		json_object_object_add(host, "removed", json_object_new_boolean(true));
	if (i == mr->c->self ? drain_awaits_jobs(mr) : k->r.awaits_jobs && !k->missing_since)
		field_set_flag(host, "awaits_jobs", true);
	if (*name)
		json_object_object_add(host, "name", json_object_new_string(name));
	return host;
}

static void add_problem(const struct problem *p, void *list)
{
	struct json_object *problem = json_object_new_object();

	json_object_object_add(problem, "node", json_object_new_int64(p->node));
	json_object_object_add(problem, "unavailable", json_object_new_boolean(p->unavailable));
	json_object_object_add(problem, "cause", json_object_new_string(p->cause));
	json_object_object_add(problem, "hint", json_object_new_string(p->hint));
	if (p->step) {
		field_set_text(problem, "step", p->step);
		field_set_number(problem, "awaited", p->awaited);
	}
	json_object_array_add(list, problem);
}

static void add_diagnosis(struct json_object *response, const struct managed_ring *mr)
{
	const struct persistent_state *disk = &mr->c->votes.disk;
	const struct voters *voters = disk->cluster_id ? &disk->voters : &mr->c->cfg.voters;
	const char *quorum = voters->count ? "majority" : "dynamic";
	struct json_object *problems = json_object_new_array();
	const struct managed_ring *base = mr->base ?: mr;
	struct problem stall;

	if (stall_describe(mr, &stall))
		add_problem(&stall, problems);
	diagnose_ring(mr, add_problem, problems);
	lost_jobs_diagnose(mr, add_problem, problems);
	json_object_object_add(response, "quorum", json_object_new_string(quorum));
	json_object_object_add(response, "needed", json_object_new_boolean(drain_is_needed(mr->c)));
	json_object_object_add(response, "problems", problems);

	json_object_object_add(response, "has_data", json_object_new_boolean(mr->has_data));
	if (!mr->base && mr->c->cfg.voters.count && coordinator_keeps_dynamic(mr->c))
		json_object_object_add(response, "keeps_dynamic", json_object_new_boolean(true));
	if (base->founds_alone)
		field_set_text(response, "unsafe_bootstrap", base->name);
}

static struct json_object *waits_of(const struct managed_ring *mr)
{
	struct json_object *waits = json_object_new_array();
	const struct coordinator *c = mr->c;
	char text[COORDINATOR_TEXT_SIZE];
	u16 i;

	if (c->plan.wait_reason[0])
		json_object_array_add(waits, json_object_new_string(c->plan.wait_reason));
	if (drain_awaits_jobs(mr))
		json_object_array_add(waits, json_object_new_string(JOBS_WAIT_REASON));
	else if (drain_waits(&mr->drain, c))
		json_object_array_add(waits, json_object_new_string(DRAIN_WAIT_REASON));
	for (i = 0; i < c->count; i++) {
		snprintf(text, sizeof(text), NEEDED, c->known[i].node);
		if (drain_is_held(c, i))
			json_object_array_add(waits, json_object_new_string(text));
	}
	return waits;
}

static struct json_object *show(struct managed_ring *mr, u32 node)
{
	struct json_object *response = json_object_new_object(), *hosts = json_object_new_array();
	const char *auth = keyring_own(&mr->secure->keys)->has_secret ? "" : NO_KEY;
	const struct coordinator *c = mr->c;
	u16 i;

	(void)node;
	for (i = 0; i < c->count; i++)
		json_object_array_add(hosts, host_of(mr, i));
	json_object_object_add(response, "ring", json_object_new_string(mr->name));
	json_object_object_add(response, "node", json_object_new_int64(c->known[c->self].node));
	json_object_object_add(response, "leader", json_object_new_int64(mr->status.leader));
	json_object_object_add(response, "since", time_of(mr->status.leader_at));
	json_object_object_add(response, "why", json_object_new_string(mr->status.change));
	json_object_object_add(response, "waits", waits_of(mr));
	json_object_object_add(response, "auth", json_object_new_string(auth));
	json_object_object_add(response, "hosts", hosts);
	add_diagnosis(response, mr);
	return response;
}

/*
 * survey
 */

static struct json_object *outline_of(const struct managed_ring *mr)
{
	struct json_object *outline = json_object_new_object(), *hosts = json_object_new_array();
	const struct coordinator *c = mr->c;
	struct json_object *host;

	for (u16 i = 0; i < c->count; i++) {
		if (i != c->self && !strcmp(state_of(mr, i), "out"))
			continue;
		host = host_of(mr, i);
		field_set_text(host, "name", diagnose_host_name(mr, c->known[i].node));
		json_object_array_add(hosts, host);
	}

	field_set_text(outline, "ring", mr->name);
	field_set_number(outline, "node", c->known[c->self].node);
	json_object_object_add(outline, "hosts", hosts);
	return outline;
}

/* Returns NULL if the survey has begun. */
static struct json_object *begin_survey(struct managed_ring *mr, struct json_object *request,
					struct client *c)
{
	struct kernel *kernel = &mr->daemon->kernel;
	int role;

	c->survey.lists = ctl_survey_lists(request);
	if (!c->survey.lists)
		return error_response("invalid request: \"lists\" is empty or has unknown names");

	role = ctl_survey_role(kernel, mr->name, c);
	if (role == -EACCES)
		return denied(error_response(NOT_READABLE, mr->name));
	if (role < 0)
		return error_response("cannot read the permissions of ring \"%s\": %s", mr->name,
				      kernel_error(kernel, role));

	c->survey.role = role;
	c->survey.uid = c->uid;
	if (survey_request(&mr->daemon->survey, &c->survey, outline_of(mr)))
		return error_response("cannot survey ring \"%s\": out of memory", mr->name);
	return NULL;
}

/*
 * bootstrap, drain, remove
 */

static struct json_object *bootstrap(struct managed_ring *mr, u32 node)
{
	struct json_object *response;
	int err;

	(void)node;
	if (mr->base && founding_needs_order(mr->base->c))
		return error_response(FOLLOWS_BASE, mr->name, mr->base->name);

	err = founding_order(mr->c, loop_now());
	if (err == -EPERM)
		return error_response(NO_FOUNDER, mr->name);
	mr->due = 0;

	response = json_object_new_object();
	json_object_object_add(response, "exists", json_object_new_boolean(err == -EEXIST));
	json_object_object_add(response, "waits", waits_of(mr));
	return response;
}

static struct json_object *give_order(struct managed_ring *mr, u32 node, enum host_order order)
{
	if (ring_order(mr, node, order))
		return error_response(NOT_RESPONDING, node);
	return json_object_new_object();
}

static struct json_object *drain(struct managed_ring *mr, u32 node)
{
	return give_order(mr, node, ORDER_LEAVE);
}

static struct json_object *force(struct managed_ring *mr, u32 node)
{
	return give_order(mr, node, ORDER_FORCE);
}

static struct json_object *stay(struct managed_ring *mr, u32 node)
{
	return give_order(mr, node, ORDER_STAY);
}

/* Would @f reject the removal of the host at index @i only because it lags behind its base? */
static bool lags_behind(const struct managed_ring *f, u16 i)
{
	u32 node = f->c->known[i].node;
	bool votes = voters_has(&f->c->votes.disk.voters, node);

	if (detector_state(f->c, i) != HOST_MISSING)
		return votes || ring_has_host(f, node);

	/* A ring keeps its voters while its links are up. */
	return votes && ring_has_host(f, node) && f->c->votes.k.closed &&
	       !f->base->c->votes.k.closed;
}

/* Each ring notices by itself that a host is missing, and its dead timeout may be longer. */
static const struct managed_ring *find_follower_with(const struct managed_ring *base, u32 node)
{
	const struct managed_ring *f;
	u16 i;

	for (f = base->followers; f; f = f->next_follower) {
		i = roster_index(f->c, node);
		if (f->c->votes.disk.cluster_id && i < f->c->count && lags_behind(f, i))
			return f;
	}
	return NULL;
}

static struct json_object *remove_host(struct managed_ring *mr, u32 node)
{
	const struct managed_ring *slower = find_follower_with(mr, node);
	int err = slower ? -EBUSY : coordinator_remove(mr->c, node);

	mr->due = 0;
	if (slower && !ring_hears(mr, node))
		return error_response(NOT_YET_MISSING, slower->name, node);
	if (err == -ENOENT)
		return error_response("ring \"%s\" has no host %u", mr->name, node);
	if (err == -EPERM)
		return error_response(HAS_QUORUM, node);
	if (err)
		return error_response(STILL_RUNNING, node);
	return json_object_new_object();
}

/*
 * failures, rings
 */

#define MISSING	"reload ringd; if the ring stays missing, its log has the cause"
#define SEE_RELOAD	"ringd's log has the cause; correct it, and reload ringd"

/* Rings that exist are listed too. The client may have looked for them before their creation. */
static struct json_object *list_failures(const struct registry *reg)
{
	struct json_object *response = json_object_new_object(), *rings = json_object_new_object();
	const struct registry_entry *e;

	for (e = reg->first; e; e = e->next)
		if (e->wanted)
			field_set_text(rings, e->name, e->error[0] ? e->error : MISSING);
	json_object_object_add(response, "rings", rings);
	return response;
}

/* The cause of a rejection may name files, so only a @trusted client gets it. */
static void add_rejection(struct json_object *to, const struct registry_entry *e, bool trusted)
{
	if (e && e->rejected)
		field_set_text(to, "rejected", trusted && e->error[0] ? e->error : SEE_RELOAD);
}

static void add_stall(struct json_object *to, const struct registry_entry *e)
{
	struct problem p;

	if (!e || !e->managed || !stall_describe(e->managed, &p))
		return;

	field_set_text(to, "stall", p.cause);
	field_set_text(to, "hint", p.hint);
}

static struct json_object *list_rings(const struct registry *reg, bool trusted)
{
	struct json_object *response = json_object_new_object(), *rings = json_object_new_array();
	const struct conf_ring *conf;

	for (conf = reg->file.first; conf; conf = conf->next) {
		const struct registry_entry *e = registry_find(reg, conf->name);
		bool drained = e && e->managed && e->managed->drain.since;
		bool rollout = e && e->managed && bootstrap_is_rolling_out(e->managed);
		struct json_object *ring = json_object_new_object();

		field_set_text(ring, "name", conf->name);
		json_object_object_add(ring, "table", json_object_new_boolean(conf->has_table));
		json_object_object_add(ring, "drained", json_object_new_boolean(drained));
		json_object_object_add(ring, "rollout", json_object_new_boolean(rollout));
		add_rejection(ring, e, trusted);
		add_stall(ring, e);
		json_object_array_add(rings, ring);
	}

	json_object_object_add(response, "rings", rings);
	return response;
}

static const struct command {
	const char *name;
	bool changes;
	struct json_object *(*run)(struct managed_ring *mr, u32 node);
} commands[] = {
	{ "show", false, show },
	{ "bootstrap", true, bootstrap },
	{ "drain", true, drain },
	{ "force", true, force },
	{ "stay", true, stay },
	{ "remove", true, remove_host },
	{ "survey", false, NULL },
	{ "rings", false, NULL },
	{ "reload", true, NULL },
	{ "failures", true, NULL },	/* changes nothing, but the causes name files */
	{ "keys", true, NULL },		/* the same */
	{ }
};

static bool has_failed(struct json_object *response)
{
	return json_object_object_get(response, "error");
}

/* A ring that rejects the command does not need it: it lacks the host, or does not wait for it. */
static void run_on_like(const struct command *cmd, struct managed_ring *mr, u32 node,
			struct json_object *response)
{
	struct json_object *own = cmd->run(mr, node);

	if (!json_object_object_get(response, "likes"))
		json_object_object_add(response, "likes", json_object_new_array());
	if (!has_failed(own))
		json_object_array_add(json_object_object_get(response, "likes"),
				      json_object_new_string(mr->name));
	json_object_put(own);
}

/* A host that leaves a ring leaves its followers too. */
static struct json_object *run_with_followers(const struct command *cmd, struct managed_ring *mr,
					      u32 node)
{
	struct json_object *response = cmd->run(mr, node);
	struct managed_ring *f;

	if (!cmd->changes || cmd->run == bootstrap || has_failed(response))
		return response;
	for (f = mr->followers; f; f = f->next_follower) {
		if (!f->is_control)
			continue;
		json_object_put(response);
		response = cmd->run(f, node);
	}
	for (f = mr->followers; f; f = f->next_follower)
		if (!f->is_control)
			run_on_like(cmd, f, node, response);
	return response;
}

static struct json_object *run(struct registry *reg, struct json_object *request, struct client *c)
{
	const char *what = json_object_get_string(json_object_object_get(request, "do"));
	const char *ring = json_object_get_string(json_object_object_get(request, "ring"));
	struct json_object *netns = json_object_object_get(request, "netns");
	__s64 node = json_object_get_int64(json_object_object_get(request, "node"));
	const struct command *cmd = commands;
	const struct registry_entry *e;
	struct json_object *response;
	bool trusted = c->is_admin;

	while (what && cmd->name && strcmp(cmd->name, what))
		cmd++;
	if (!what || !ring || !cmd->name)
		return error_response("invalid request: unknown command, or no ring name");
	if (node < 0 || node > UINT32_MAX)
		return error_response("invalid request: the node ID is out of range");
	if (netns && (__u64)json_object_get_int64(netns) != host_id())
		return error_response(OTHER_NETNS);
	if (cmd->changes && !trusted)
		return denied(error_response(NOT_ADMIN, what));
	if (!strcmp(what, "rings"))
		return list_rings(reg, trusted);
	if (!strcmp(what, "keys"))
		return ctl_keys_list(reg);
	if (!cmd->run && strcmp(what, "survey"))
		return strcmp(what, "reload") ? list_failures(reg) : NULL;
	e = registry_find(reg, ring);
	if (!e || !e->managed)
		return error_response("ring \"%s\" is not managed by ringd on this host", ring);
	if (e->is_control && !trusted)
		return denied(error_response(CONTROL_HIDDEN, ring));
	if (!cmd->run)
		return begin_survey(e->managed, request, c);

	response = run_with_followers(cmd, e->managed, node);
	add_rejection(response, e, trusted);
	return response;
}

struct json_object *ctl_commands_run(struct registry *reg, struct client *c)
{
	struct json_object *request, *response;
	const char *error;

	request = json_parse(c->text, strlen(c->text), JSON_ALLOW_BYTES, &error);
	if (json_object_is_type(request, json_type_object))
		response = run(reg, request, c);
	else
		response = error_response("invalid request: not a JSON object%s%s",
					  error ? ": " : "", error ?: "");
	json_object_put(request);
	return response;
}

struct json_object *ctl_commands_reload_response(const char *error)
{
	struct json_object *response = json_object_new_object();

	if (error)
		json_object_object_add(response, "error", json_object_new_string(error));
	return response;
}
