// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl ring: creating, changing, deleting and showing rings, and waiting for them
 */
#include <poll.h>
#include <stddef.h>
#include <string.h>

#include <json-c/json.h>
#include <dmring.h>
#include <linux/dmring_netlink.h>

#include "common/cli/deadline.h"
#include "common/cli/verb.h"
#include "common/client/attach.h"
#include "common/netlink/genl.h"
#include "common/netlink/ring-list.h"
#include "common/netlink/ring-options.h"
#include "common/netlink/socket.h"
#include "common/proto/ringd-client.h"
#include "common/util/signals.h"
#include "ringctl.h"

#define REREAD_MS	1000	/* polling interval, in case an event is lost */
#define STATUS_DELETED	-1	/* in addition to enum exit_status */
#define NO_HOST		"the dmring-host of DMRING_HOST is not running"
#define NO_RING \
	"the ring does not exist in this network namespace; check its name, and whether ringd runs"
#define EXPOSED \
	"a process without the key can pose as a host; see \"auth\" in dmring.conf(5)"

static int ring_add(struct args *w)
{
	char buf[NL_REQUEST_SIZE];
	int status = ring_options_parse_add(w, buf);

	if (status)
		return status;
	ring_options_add_sizes((void *)buf, 1);
	return nl_do((void *)buf, NULL, NULL);
}

static int ring_set(struct args *w)
{
	char buf[NL_REQUEST_SIZE];

	return ring_options_parse_set(w, buf) ?: nl_do((void *)buf, NULL, NULL);
}

static int ring_del(struct args *w)
{
	char buf[NL_REQUEST_SIZE];
	const char *name;

	if (args_ring(w, &name) || args_end(w))
		return STATUS_USAGE;
	mnl_attr_nest_end((void *)buf,
			  request_begin(buf, DMRING_CMD_RING_DEL, 0, DMRING_A_RING, name));
	return nl_do((void *)buf, NULL, NULL);
}

static bool has_value(struct json_object *ring, const char *field, const char *value)
{
	return !strcmp(json_object_get_string(json_object_object_get(ring, field)) ?: "", value);
}

static void extend_ring(struct json_object *ring)
{
	if (has_value(ring, "scope", names_scope[DMRING_SCOPE_NETWORK]) &&
	    !has_value(ring, "auth", names_auth[DMRING_AUTH_REQUIRED]))
		json_object_object_add(ring, "exposed", json_object_new_string(EXPOSED));
	ringd_status_add(ring);
}

static int ring_show(struct args *w)
{
	static const struct out_field fields[] = {
		OUT("kernel", NULL, 0, .flags = OUT_FLAT, .sub = fields_ring),
		OUT("exposed", NULL, 0, .flags = OUT_LINE, .text = "exposed:"),
		OUT("led", NULL, 0, .flags = OUT_LINE, .sub = ringd_status_fields),
		{ }
	};
	struct out out = { .fields = fields, .extend = extend_ring };

	return request_out(w, DMRING_CMD_RING_GET, 0, DMRING_A_RING, &out);
}

struct wait {
	const char *name;
	__s64 timeout;	/* ns, negative for no limit */
	__s64 deadline;
};

static const struct arg_spec wait_options[] = {
	ARG("timeout", args_set_seconds, offsetof(struct wait, timeout),
	    .help = "wait at most this long, also for the ring to exist"),
	{ }
};

static void ignore_event(const struct nlattr *event, void *arg)
{
	(void)event;
	(void)arg;
}

/* Sleeps until an event, a signal or the next poll. */
static int wait_event(struct nl *events, __s64 deadline)
{
	int ms = stall_notice_ms(stop_ms_left(deadline));

	if (stop_poll(nl_fd(events), POLLIN, ms < REREAD_MS ? ms : REREAD_MS))
		return STATUS_FAILED;
	return nl_events(events, ignore_event, NULL);
}

/* Says what is missing, or returns NULL. The next query reports any other error. */
static const char *find_missing(const char *name)
{
	struct netlink_family family = { 0 };
	const char *missing = dmring_host() ? NO_HOST : NETLINK_NO_MODULE;
	struct netlink link = { 0 };
	char buf[NL_REQUEST_SIZE];
	int err;

	err = netlink_open_dmring(&link) ?:
	      netlink_find_family(&link, DMRING_GENL_NAME, NULL, &family);
	if (!err) {
		missing = NO_RING;
		request_get(buf, DMRING_CMD_RING_GET, 0, DMRING_A_RING, name);
		((struct nlmsghdr *)buf)->nlmsg_type = family.id;
		err = netlink_call(&link, (void *)buf, NULL, NULL);
	}
	netlink_close(&link);
	return err == -ENOENT ? missing : NULL;
}

/* Without a timeout, a missing ring is an error: a misspelt name would wait for ever. */
static const char *find_awaited(const struct wait *wait)
{
	return wait->timeout < 0 ? NULL : find_missing(wait->name);
}

static int wait_created(const struct wait *wait)
{
	struct retry retry = retry_until(wait->deadline);
	const char *missing;

	while ((missing = find_awaited(wait)))
		if (!retry_pause(&retry, missing))
			return log_err("%s waiting for ring \"%s\": %s",
				       stop_requested() ? "interrupted while" : "timed out",
				       wait->name, missing);
	return STATUS_OK;
}

static int wait_closed(const struct wait *wait, struct nl *events, struct nl *nl)
{
	struct ring_health now;

	stall_notice_begin(wait->name);
	do {
		if (rings_get_state(nl, wait->name, &now))
			return STATUS_FAILED;
		if (now.state == DMRING_RING_UP || now.state == DMRING_RING_CLOSED)
			return STATUS_OK;
		if (!stop_ms_left(wait->deadline))
			return log_err("timed out waiting for ring \"%s\", which is %s%s%s",
				       wait->name, text_word(WORDS_RING, names_state[now.state]),
				       now.why[0] ? ": " : "", now.why);
		stall_notice_check(false);
		if (wait_event(events, wait->deadline))
			return STATUS_FAILED;
	} while (!find_awaited(wait));
	return STATUS_DELETED;
}

/* Subscribes to events before the first query, so that no change is missed. */
static int watch_ring(const struct wait *wait)
{
	struct nl *events = nl_open(), *nl = NULL;
	int status = STATUS_FAILED;

	if (events && !nl_subscribe(events))
		nl = nl_open();
	if (nl)
		status = wait_closed(wait, events, nl);
	nl_close(nl);
	nl_close(events);
	return status;
}

/* ringd recreates a deleted ring, so the wait starts again. */
static int ring_wait(struct args *w)
{
	struct wait wait = { .timeout = -1 };
	int status;

	if (args_ring(w, &wait.name) || args_parse(w, wait_options, &wait))
		return STATUS_USAGE;
	stop_catch();
	wait.deadline = deadline_set(stop_deadline(wait.timeout));
	do {
		status = wait_created(&wait) ?: watch_ring(&wait);
	} while (status == STATUS_DELETED);
	return status;
}

const struct verb ring_verbs[] = {
	VERB("add", "NAME", ring_add, .get_options = ring_options_for_add,
	     .help = "Create the ring NAME: a group of programs that exchange messages. For a\n"
		     "ring of several hosts, start with \"ringctl init\".",
	     .example = "ringctl ring add cache group users mode 0660"),
	VERB("set", "NAME", ring_set, .get_options = ring_options_for_set,
	     .help = "Change options of a ring while it is in use.",
	     .example = "ringctl ring set cache slow evict 5s"),
	VERB("del", "NAME", ring_del,
	     .help = "Delete a ring, and detach its members.",
	     .example = "ringctl ring del cache"),
	VERB("show", "[NAME]", ring_show,
	     .help = "Show the options and the state of one ring or of all rings.",
	     .example = "ringctl ring show"),
	VERB("wait", "NAME", ring_wait, .options = wait_options,
	     .help = "Wait until all links between the hosts are up.",
	     .example = "ringctl ring wait fleet timeout 1min"),
	VERB("bootstrap", "NAME", bootstrap_run, .options = bootstrap_options,
	     .help = "Found a new ring that has \"bootstrap manual\" in dmring.conf. Run this\n"
		     "once, on one host, and only if no host has the ring yet.",
	     .example = "ringctl ring bootstrap fleet"),
	{ }
};
