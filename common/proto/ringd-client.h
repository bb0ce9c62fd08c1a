/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Client and protocol of ringd's control socket
 *
 * The Unix socket is ringd.sock in /run/dmring or $DMRING_RUN_DIR. A connection carries one request
 * and one response, each a JSON object on one line. Times are seconds since 1970. A failure is
 * {"error":"MESSAGE"}. Each request also has "netns", the client's host_id(). ringd rejects
 * requests for another network namespace or dmring-host, where a name means a different ring.
 *
 * Only root and ringd's own user can connect to root.sock in the same directory, which has the same
 * protocol. Other users may only "show" and "survey" rings that are not control rings; otherwise
 * the failure has "denied":true.
 * ringd closes a connection without a response if its user has too many.
 *
 *	{"do":"show","ring":NAME}
 *		"ring"		NAME
 *		"node"		node ID of this host
 *		"leader"	node ID of the host that coordinates view changes, 0 for none
 *		"since"		when that host became the leader
 *		"why"		reason for the last view change, or ""
 *		"waits"		list of messages about what the next view change waits for
 *		"auth"		why the links are not authenticated, or ""
 *		"quorum"	"majority" or "dynamic": the rule that is in force
 *		"keeps_dynamic"	present if only the stored ring has that rule, not the file
 *		"unsafe_bootstrap"	present if one host without state can found a second
 *				ring: the name of the ring that needs "bootstrap manual"
 *		"has_data"	the configuration has a table or functions for the ring
 *		"problems"	a list; see "ringctl health":
 *			"node"	the host that it is about, or 0
 *			"unavailable"	the ring cannot deliver this host's messages
 *			"cause", "hint"	what is wrong, and the next step
 *			"step", "awaited"	for a view change without progress: its step, and
 *				the node ID of the host that it waits for
 *		"needed"	true if the rest of the view is no majority of the voters
 *		"hosts"		all known hosts, sorted by node ID:
 *			"node"	node ID
 *			"addr"	address, as text
 *			"state"	"in": in the current view. "leaves": in the view, about to leave.
 *				"joins": will be in the next view. "held": flap-damped.
 *				"away": unreachable from all hosts. "out": drained or removed.
 *			"until"	for "held": when the host may rejoin
 *			"awaits_jobs"	present if it is being drained, and jobs delay that
 *			"name"	host name in the configuration file, if it has one
 *	{"do":"survey","ring":NAME,"lists":["members","links","subscriptions","services",
 *	 "groups"]}
 *		Fetches these lists from all hosts; the default is all. The user needs read
 *		permission on the ring. The response takes up to 4 s, and has up to
 *		RINGD_RESPONSE_MAX bytes. Clients share the fetches, so a list can be 0.5 s older
 *		than the request. ringd may close the connection of a client that does not read.
 *		"ring", "node"	as for "show"
 *		"role"		"admin", "owner" or "reader": what the user is on this host
 *		"hosts"		all hosts that are not "out", with this one, sorted by node ID:
 *			"node", "addr", "state"	as for "show"
 *			"name"	as for "show", or ""
 *			"answered"	if false, the host has only "why" and "error" besides
 *			"why"	"silent": no answer. "slow": an incomplete answer. "failed":
 *				it cannot list the ring.
 *			"error"	the same as a message
 *			"time_ms"	when the lists were made, on that host's monotonic clock
 *			"max_lag_ms"	the lag of its slowest reader; absent for a "reader"
 *			"over_lag"	how many of its readers the limit on lag makes lossy;
 *				absent for a "reader"
 *			"members", "links", "subscriptions", "services"
 *				the objects of "ringctl -s -j member|peer|topic|service show" on
 *				that host, as this user would get them there. So only an "admin"
 *				gets "lag_ms", and the "stats" of services. A user is the owner
 *				there if the ring has that user ID as its owner on both hosts.
 *				"services" lacks the offers of other hosts, and its "stats" lack
 *				the figures that are 0
 *			"groups"	the same for "ringctl -j group show"; empty in release 1.4
 *			"lagging"	with "members": its lagging readers, for every role, even
 *				if that list is cut; see common/client/lagging.h
 *			"totals"	an object: for each list, its length on that host
 *			"cut"	the names of the lists that are incomplete because of their size.
 *				For an "admin", such a list keeps the first lagging readers.
 *			"stats_cut"	present if the "stats" of some services did not fit. Those
 *				with failures, and then the busiest, are kept
 *			"troubles_cut"	present if even some with failures or jobs did not fit
 *			"hidden"	the names of the lists that the user may not see; these
 *				are empty
 *		"services"	for every role: service_stats_total() over the hosts that have
 *				answered; empty unless "lists" has "services"
 *	{"do":"bootstrap","ring":NAME}
 *		Lets this host found the ring. The client repeats this at least every second.
 *		"exists"	the ring exists, so the request had no effect
 *		"waits"		as for "show"
 *	{"do":"drain","ring":NAME,"node":ID}
 *		Starts a view change that excludes the host until its ringd restarts. The default
 *		for "node" is this host. The response, {}, does not wait for the view change.
 *	{"do":"force","ring":NAME,"node":ID}
 *		The same, but the host does not wait for its jobs.
 *	{"do":"stay","ring":NAME,"node":ID}
 *		Withdraws those orders. Another host gets this reliably only while it awaits jobs.
 *	{"do":"remove","ring":NAME,"node":ID}
 *		Permanently removes a host that is away, so that no quorum counts it. Response: {}.
 *		These four commands also apply to the control ring and to the rings that are like
 *		this one. The response has the names of the latter in the list "likes", if any.
 *	{"do":"rings","ring":""}
 *		"rings"		the rings of the configuration file; every user may ask:
 *			"name"	its name
 *			"table"	the file has a keeper for it
 *			"drained"	this host is leaving it, or has left it
 *			"rollout"	this host votes in its base ring; another voter lacks it
 *			"stall", "hint"	present if a view change makes no progress: the problem
 *	{"do":"failures","ring":""}
 *		"rings"		an object: for each configured ring, the cause if it does not exist
 *	{"do":"keys","ring":""}
 *		"rings"		the rings that have the option "key":
 *			"name", "file"	its name, and its key file
 *			"self"	this host, like an element of "hosts"; absent until the ring runs
 *			"hosts"	the other hosts that may be part of the ring:
 *				"node"	node ID
 *				"uses"	ID of the key that it sends with; 0 if it is not heard
 *				"other"	ID of its second key, or "uses" again if it has none;
 *					0 if it is not heard, or runs release 1.4
 *	{"do":"reload","ring":""}
 *		Reloads the configuration file. The response, {}, follows the reload. If the reload
 *		had errors, "error" has the text that was logged.
 */
#ifndef COMMON_PROTO_RINGD_CLIENT_H
#define COMMON_PROTO_RINGD_CLIENT_H

#include <errno.h>
#include <netinet/in.h>
#include <stdint.h>
#include <string.h>

#include "common/netlink/format.h"
#include "json-parse.h"

#define RINGD_RUN_DIR		"/run/dmring"
#define RINGD_STATE_DIR		"/var/lib/dmring"
#define RINGD_SOCKET		"ringd.sock"
#define RINGD_ROOT_SOCKET	"root.sock"
#define RINGD_TIMEOUT_MS	5000
#define RINGD_RESPONSE_MAX	(32 << 20)	/* bytes */

/* The lists of a survey. A set of lists has the bit 1 << SURVEY_* for each. */
enum survey_list {
	SURVEY_MEMBERS,
	SURVEY_LINKS,
	SURVEY_SUBSCRIPTIONS,
	SURVEY_SERVICES,
	SURVEY_GROUPS,
	SURVEY_LISTS
};

#define SURVEY_ALL	((1U << SURVEY_LISTS) - 1)

/* Their names in requests and responses */
extern const char *const ringd_survey_lists[SURVEY_LISTS];

/*
 * Sends the request @what about @ring and, unless it is 0, the host @node. Returns 0 and sets
 * *@response, or returns a negative errno and sets *@why. The caller frees whichever was set.
 * -EACCES: permission denied. -EPERM: the socket belongs to a user who is not trusted.
 */
int ringd_request(const char *what, const char *ring, __u32 node, struct json_object **response,
		  char **why);

/* The same, with @ms instead of RINGD_TIMEOUT_MS for the response */
int ringd_request_within(const char *what, const char *ring, __u32 node, int ms,
			 struct json_object **response, char **why);

/*
 * The request "survey" for the set @lists. Blocks, and returns as ringd_request(). -EINVAL: ringd
 * does not manage the ring.
 */
int ringd_survey(const char *ring, unsigned int lists, struct json_object **response, char **why);

/* The same, but without the groups if ringd has release 1.4 */
int ringd_survey_any(const char *ring, unsigned int lists, struct json_object **response,
		     char **why);

/* Is @list in the @set "cut" or "hidden" of @host, an element of a survey's "hosts"? */
static inline bool survey_has(struct json_object *host, const char *set, enum survey_list list)
{
	struct json_object *name;

	for (size_t i = 0; (name = field_item(host, set, i)); i++)
		if (!strcmp(json_object_get_string(name), ringd_survey_lists[list]))
			return true;
	return false;
}

/* Whether an error of ringd_request() means that no ringd is running */
static inline bool ringd_is_missing(int error)
{
	return error == -ENOENT || error == -ECONNREFUSED;
}

/* The number of ringd's state files in the directory @path, or a negative errno */
int ringd_count_states(const char *path);

/*
 * Whether an error of ringd_request() means only that this process does not see ringd's
 * directories, as in an application's container. Ask only about a ringd that has created a ring.
 */
bool ringd_is_out_of_reach(int error);

/* Whether ringd's socket accepts connections. A ringd that is slow to respond counts as running. */
bool ringd_is_running(void);

/*
 * ringd-status.c: Conversion of ringd's status response for output
 */

/* Fields of the member "led" from ringd_status_add(): the leader and the state of view changes */
extern const struct out_field ringd_status_fields[];

/* Adds ringd's status as the member "led" to an object of "ring show", if ringd is available. */
void ringd_status_add(struct json_object *ring);

/* Returns a new list of the hosts in a "show" response, and the fields of each. */
extern const struct out_field ringd_status_host_fields[];
struct json_object *ringd_status_hosts(struct json_object *response);

/* Returns a new list of messages about what the next view change waits for. */
struct json_object *ringd_status_waits(struct json_object *response);

/* The ports that ringd derives from a host's port. All ports are in network byte order. */

#define RINGD_TUNNEL_PREFIX	"dmr-"	/* of the names of WireGuard devices */
#define RINGD_ANNOUNCE_PORT	61770	/* in host byte order */

static inline in_port_t ringd_shift_port(in_port_t port, int step)
{
	int from = ntohs(port);

	return htons(from + step > UINT16_MAX ? from - step : from + step);
}

/* The UDP port of the WireGuard device */
static inline in_port_t ringd_tunnel_port(in_port_t port)
{
	return ringd_shift_port(port, 10000);
}

#endif /* COMMON_PROTO_RINGD_CLIENT_H */
