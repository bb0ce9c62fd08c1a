// SPDX-License-Identifier: GPL-2.0-or-later
/* The service "@host-NODE", which reports a host's name, proxy and links to other hosts */
#include <stdio.h>

#include "common/netlink/attr.h"
#include "monitor/monitor.h"
#include "status/status.h"
#include "dashboard.h"

#define RETRY_S	1

static struct member member;
static char name[DMRING_NAME_SIZE];
static struct ev_timer retry;

static void add_neighbour(const struct nlattr *nest, void *out)
{
	if (attr_find(nest, DMRING_A_PEER_RETRANSMITS))
		out_add(nest, out);
}

/* Any member may ask, so the list has only figures that the kernel shows to every user. */
static void add_links(struct json_object *host)
{
	struct out out = { .fields = fields_link };

	if (monitor_dump(DMRING_CMD_PEER_GET, DMRING_A_PEER, ringapp_opts.ring, add_neighbour,
			 out_restart, &out))
		out_restart(&out);

	json_object_object_add(host, "links", out.list);
}

static int on_request(struct member *m, const struct dmring_msg *msg)
{
	struct json_object *host;
	const char *text;

	if (msg->type != DMRING_REC_REQUEST)
		return 0;

	host = status_of_host();
	if (host)
		add_links(host);

	text = json_object_to_json_string_ext(host, JSON_C_TO_STRING_PLAIN);
	member_reply(m, msg->ref, text, strlen(text));
	json_object_put(host);
	return 0;
}

/* Only one user at a time can offer a name. The ringapps of other users retry until it is free. */
static int offer_name(void)
{
	int err = dmring_offer_start(member.r, name, NULL);

	if (err != -EACCES)
		return err;
	timer_set(&retry, RETRY_S);
	return 0;
}

static void on_retry(struct ev_loop *loop, struct ev_timer *w, int events)
{
	if (member.r && offer_name())
		timer_set(w, RETRY_S);
}

static int on_attached(struct member *m)
{
	struct json_object *host = status_of_host();
	__u64 node = field_number(host, "node");

	json_object_put(host);
	ev_timer_stop(EV_DEFAULT, &retry);
	snprintf(name, sizeof(name), SERVICE_OF_HOST "%llu", node);
	return node ? offer_name() : 0;
}

void host_serve(void)
{
	static const struct member_ops ops = {
		.flags = MEMBER_CALLS, .space = DMRING_SPACE_MIN,
		.attached = on_attached, .message = on_request,
	};

	member.ops = &ops;
	ev_init(&retry, on_retry);
	member_auto_attach(&member, ringapp_opts.ring);
	if (ringapp_opts.http.name)
		survey_start(&member);
}
