// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl monitor: printing the kernel's events
 */
#include <limits.h>
#include <poll.h>
#include <string.h>

#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/cli/args.h"
#include "common/netlink/genl.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"

struct monitor {
	const char *ring;	/* NULL for all */
	int status;
	bool has_lost;
};

static bool is_about(const struct nlattr *event, const char *ring)
{
	const struct nlattr *attr;

	mnl_attr_for_each_nested(attr, event)
		if (mnl_attr_get_type(attr) == DMRING_A_EVENT_RING)
			return !ring || !strcmp(mnl_attr_get_str(attr), ring);
	return false;
}

static void show_event(const struct nlattr *event, void *arg)
{
	struct monitor *m = arg;

	m->has_lost |= !event;
	if (!event)
		log_err("some events were lost: they arrived faster than they could be printed, or the module was reloaded");
	else if (is_about(event, m->ring))
		m->status = out_line(fields_event, out_object(fields_event, event));
}

static int monitor_run(struct monitor *m, struct nl *nl)
{
	if (nl_subscribe(nl) || request_report_hidden(m->ring))
		return STATUS_FAILED;
	while (!m->status && !output_closed()) {
		if (stop_poll(nl_fd(nl), POLLIN, INT_MAX))
			break;
		if (nl_events(nl, show_event, m))
			return STATUS_FAILED;
	}
	return m->has_lost ? STATUS_FAILED : m->status;
}

static int monitor(struct args *w)
{
	struct monitor m = { .status = STATUS_OK };
	int status = STATUS_FAILED;
	struct nl *nl;

	if (args_last(w, &m.ring))
		return STATUS_USAGE;
	stop_catch();
	stop_with_reader();
	nl = nl_open();
	if (nl)
		status = monitor_run(&m, nl);
	nl_close(nl);
	return status;
}

const struct verb monitor_verbs[] = {
	VERB(NULL, "[NAME]", monitor,
	     .help = "Print each event of the ring NAME or of all rings, until a signal arrives.",
	     .example = "ringctl monitor fleet"),
	{ }
};
