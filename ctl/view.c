// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl view: showing views, and the steps of a manual view change
 */
#include <ctype.h>
#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <json-c/json.h>
#include <libmnl/libmnl.h>
#include <linux/dmring.h>
#include <linux/genetlink.h>
#include <linux/dmring_netlink.h>

#include "common/cli/args.h"
#include "common/netlink/genl.h"

#define LIST_MAX	(2 * DMRING_HOSTS_MAX)	/* the kernel enforces the real limit */
#define ITEM_SIZE	36			/* bytes of attributes per host */
#define FILL_SIZE	(NL_REQUEST_SIZE + 2 * LIST_MAX * ITEM_SIZE)

#define VIEW(name)	DMRING_A_VIEW_##name
#define HOST(name)	DMRING_A_VIEW_HOST_##name

/*
 * Host lists. "hosts" has incarnations: "1:8f0e45d1c2b3a495:stays,4:77aa00cc00ee1234".
 * "cut" has message counts: "1:1200,2:0,3:17:silent".
 */

static bool put_reason(struct nlmsghdr *nlh, const char *name)
{
	__u16 i;

	for (i = 0; names_away[i]; i++) {
		if (!strcmp(names_away[i], name)) {
			mnl_attr_put_u16(nlh, HOST(REASON), i);
			return true;
		}
	}
	return false;
}

static bool put_number(struct nlmsghdr *nlh, __u16 attr, const char *text, int base)
{
	unsigned long long n;
	char *end;

	errno = 0;
	n = text && isxdigit(*text) ? strtoull(text, &end, base) : 0;
	if (!text || !isxdigit(*text) || *end || errno)
		return false;
	mnl_attr_put_u64(nlh, attr, n);
	return true;
}

static bool put_node(struct nlmsghdr *nlh, const char *text)
{
	unsigned long n;
	char *end;

	errno = 0;
	n = isdigit(*text) ? strtoul(text, &end, 10) : 0;
	if (!isdigit(*text) || *end || errno || n > UINT32_MAX)
		return false;
	mnl_attr_put_u32(nlh, HOST(NODE), n);
	return true;
}

static bool put_new_host(struct nlmsghdr *nlh, char *item)
{
	if (!put_node(nlh, strsep(&item, ":")) ||
	    !put_number(nlh, HOST(INCARNATION), strsep(&item, ":"), 16))
		return false;
	if (item && !strcmp(item, "stays"))
		mnl_attr_put(nlh, HOST(STAYS), 0, NULL);
	else if (item)
		return false;
	return true;
}

static bool put_cut(struct nlmsghdr *nlh, char *item)
{
	return put_node(nlh, strsep(&item, ":")) &&
	       put_number(nlh, HOST(SEQ), strsep(&item, ":"), 10) &&
	       (!item || put_reason(nlh, item));
}

static int put_list(struct args *w, const struct arg_spec *d, struct nlmsghdr *nlh, char *list)
{
	bool good = true;
	struct nlattr *nest;
	char *item;
	int n = 0;

	while (good && (item = strsep(&list, ","))) {
		if (n++ == LIST_MAX)
			return args_error(w, "\"%s\": the list has too many hosts", d->name);
		nest = mnl_attr_nest_start(nlh, d->at);
		good = d->at == VIEW(CUT) ? put_cut(nlh, item) : put_new_host(nlh, item);
		mnl_attr_nest_end(nlh, nest);
	}
	if (good)
		return STATUS_OK;
	return args_error(w, "\"%s\": invalid list of hosts; expected %s", d->name, d->value);
}

static int put_hosts(struct args *w, const struct arg_spec *d, void *to)
{
	const char *text;
	char *list;
	int status;

	status = args_require(w, &text, "\"%s\" needs a list of hosts", d->name);
	if (status)
		return status;
	list = strdup(text);
	if (!list)
		return log_err("cannot parse the list of hosts: out of memory");
	status = put_list(w, d, to, list);
	free(list);
	return status;
}

/*
 * Verbs
 */

static const struct arg_spec prepare_options[] = {
	ARG("number", args_put_u32, VIEW(NUMBER), .required = true,
	    .help = "the number of the next view"),
	ARG("attempt", args_put_u32, VIEW(ATTEMPT), .required = true,
	    .help = "a higher attempt restarts the view change"),
	ARG("join", args_put_flag, VIEW(JOIN),
	    .help = "leave the current view, and join as a new host"),
	{ }
};

static const struct arg_spec fill_options[] = {
	ARG("number", args_put_u32, VIEW(NUMBER), .required = true,
	    .help = "the number of the next view"),
	ARG("attempt", args_put_u32, VIEW(ATTEMPT), .required = true,
	    .help = "a higher attempt restarts the view change"),
	ARG("prev", args_put_u32, VIEW(PREV), .required = true,
	    .help = "the number of the old view"),
	ARG("hosts", put_hosts, VIEW(HOST), .value = "ID:INCARNATION[:stays],...",
	    .required = true,
	    .help = "the hosts of the next view"),
	ARG("cut", put_hosts, VIEW(CUT), .value = "ID:MESSAGES[:REASON],...",
	    .help = "how many messages of each old host are delivered"),
	ARG("sequencer", args_put_u32, VIEW(SEQUENCER), .value = "ID",
	    .help = "the host that decides the total order"),
	ARG("ordered", args_put_u64, VIEW(ORDERED),
	    .help = "the highest position that a remaining host knows"),
	ARG("base", args_put_u64, VIEW(BASE),
	    .help = "the previous base, plus 1, plus the messages in the cut"),
	ARG("quorum", args_put_flag, VIEW(QUORUM),
	    .help = "the next view accepts messages"),
	{ }
};

static const struct arg_spec install_options[] = {
	ARG("number", args_put_u32, VIEW(NUMBER), .required = true,
	    .help = "the number of the next view"),
	ARG("attempt", args_put_u32, VIEW(ATTEMPT), .required = true,
	    .help = "a higher attempt restarts the view change"),
	{ }
};

static int view_show(struct args *w)
{
	return request_show(w, DMRING_CMD_VIEW_GET, 0, DMRING_A_VIEW, fields_view);
}

/* Prints the messages that this host holds: the coordinator needs them for the next step. */
static int view_prepare(struct args *w)
{
	struct out out = { .fields = fields_view, .list = json_object_new_array() };
	char buf[NL_REQUEST_SIZE];
	int status = request_parse(w, DMRING_CMD_VIEW_PREPARE, DMRING_A_VIEW, prepare_options, buf);

	if (!status)
		status = nl_do((void *)buf, out_add, &out);
	status = status ?: out_print(&out);
	json_object_put(out.list);
	return status;
}

/* Summary of a view, or of the record of the next view */
struct tally {
	unsigned int hosts, stay;
	bool quorum, joins;
};

static void count(const struct nlattr *view, void *arg)
{
	const struct nlattr *attr, *of_host;
	struct tally *t = arg;

	mnl_attr_for_each_nested(attr, view) {
		t->quorum |= mnl_attr_get_type(attr) == VIEW(QUORUM);
		t->joins |= mnl_attr_get_type(attr) == VIEW(JOIN);
		if (mnl_attr_get_type(attr) != VIEW(HOST))
			continue;
		t->hosts++;
		mnl_attr_for_each_nested(of_host, attr)
			t->stay += mnl_attr_get_type(of_host) == HOST(STAYS);
	}
}

/* The kernel trusts the quorum flag, so warn here if the new view lacks a majority. */
static void check_majority(const char *ring, const void *fill)
{
	struct tally next = { 0 }, now = { 0 };
	const struct nlattr *attr;
	char buf[NL_REQUEST_SIZE];

	mnl_attr_for_each(attr, fill, sizeof(struct genlmsghdr))
		count(attr, &next);
	request_get(buf, DMRING_CMD_VIEW_GET, 0, DMRING_A_VIEW, ring);
	if (!next.quorum || nl_do((void *)buf, count, &now))
		return;
	if (now.quorum && !now.joins && 2 * next.stay <= now.hosts)
		log_info("warning: \"quorum\" for %u of %u hosts is not a majority; %s", next.stay,
			 now.hosts, "the other hosts may continue separately (split brain)");
}

static int view_fill(struct args *w)
{
	const char *ring = w->argc ? w->argv[0] : NULL;
	char buf[FILL_SIZE];
	int status = request_parse(w, DMRING_CMD_VIEW_FILL, DMRING_A_VIEW, fill_options, buf);

	if (!status)
		status = nl_do((void *)buf, NULL, NULL);
	if (!status)
		check_majority(ring, buf);
	return status;
}

static int view_install(struct args *w)
{
	return request_do(w, DMRING_CMD_VIEW_INSTALL, DMRING_A_VIEW, install_options);
}

const struct verb view_verbs[] = {
	VERB("show", "[NAME]", view_show,
	     .help = "Show the view: the agreed list of a ring's current hosts.",
	     .example = "ringctl view show fleet"),
	VERB("prepare", "NAME", view_prepare, .options = prepare_options,
	     .help = "Step 1 of a view change without ringd: pause the flow of messages.",
	     .example = "ringctl view prepare fleet number 2 attempt 1"),
	VERB("fill", "NAME", view_fill, .options = fill_options,
	     .help = "Step 2: define the next view, and fetch the messages that this host lacks.",
	     .example = "ringctl view fill fleet number 2 attempt 1 prev 1 hosts 1:8f:stays cut\n"
			"1:5,2:0"),
	VERB("install", "NAME", view_install, .options = install_options,
	     .help = "Step 3: switch to the next view, after all its hosts show \"complete\".",
	     .example = "ringctl view install fleet number 2 attempt 1"),
	{ }
};
