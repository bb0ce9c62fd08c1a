// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The option "forward": each TCP connection to a port goes to one server of a service
 *
 * No data is sent before a sidecar has connected to its application, so every retry is safe.
 */
#include "socket/listen.h"
#include "status/status.h"
#include "forward.h"

struct port {
	const char *service;
	struct listener listener;
	struct acceptor acceptor;
};

/* A connection that waits for its server */
struct opening {
	const char *service;
	struct wire *wire;
	struct addr client;
	struct peer_user user;
	struct load_share share;
	struct call call;
	double wait_until;
};

static struct port *ports;
static unsigned int connections, openings;

static void finish(struct opening *o)
{
	call_free(&o->call);
	load_leave(&o->share);
	peer_forget(&o->user);
	g_free(o);
	openings--;
}

static void fail(struct opening *o, const char *reason)
{
	char client[ADDR_TEXT_SIZE];

	log_err("%s: cannot forward a connection to service \"%s\": %s",
		addr_text(&o->client, client), o->service, reason);
	wire_reset(o->wire);
	finish(o);
}

static void call_failed(struct opening *o, const struct dmring_msg *msg)
{
	g_autofree char *reason = outcome_message(msg);
	enum outcome how = outcome_of(msg, true);
	bool no_server = how == OUTCOME_ABSENT && msg->error == -ESRCH;
	bool may_retry = how == OUTCOME_ABSENT || how == OUTCOME_DIED;

	if (may_retry && (!o->wait_until || directory_is_being_replaced(o->service)))
		o->wait_until = now() + ringapp_opts.wait;
	if (may_retry && now() < MIN(o->wait_until, o->call.deadline) &&
	    (!no_server || served_recently(o->service)))
		call_retry(&o->call);
	else
		fail(o, reason);
}

static void on_reply(struct call *c, const struct dmring_msg *msg)
{
	struct opening *o = container_of(c, struct opening, call);
	struct part p;
	int err;

	if (msg->error) {
		call_failed(o, msg);
		return;
	}
	if (part_read(&p, msg->data, msg->len) || !(p.flags & PART_RELAY)) {
		fail(o, "malformed reply or incompatible ringapp version");
		return;
	}
	err = hub_offer(&call_hub);
	if (err) {
		fail(o, member_strerror(err));
		return;
	}
	served_note(o->service, true);
	tunnel_open(o->wire, o->service, &p, &o->share, &o->user, NULL);
	finish(o);
}

/* Returns an error message or NULL. *@reason is for the caller to free. */
static const char *check(struct opening *o, char **reason)
{
	int fd = wire_fd(o->wire);

	if (connections > ringapp_opts.connections)
		return "the limit \"connections\" is reached";
	if (!o->user.at->is_open && !rights_need_no_token(&o->user, fd))
		return "only the sidecar's user may connect; add \"open\" for all users";
	if (rights_check(&o->user, fd, ringapp_opts.ring, MAY_SEND, reason))
		return *reason;
	return load_enter(&o->share, o->service, true) ?: call_prepare_relay();
}

static void admit(struct acceptor *a, int fd, const struct addr *peer)
{
	g_autofree char *reason = NULL;
	struct opening *o = g_new0(struct opening, 1);
	const char *problem;

	o->service = container_of(a, struct port, acceptor)->service;
	o->client = *peer;
	o->user.at = a->listener->at;
	o->wire = wire_new(fd, false);
	o->wire->count = &connections;
	connections++;
	openings++;
	call_init(&o->call, on_reply);
	problem = check(o, &reason);
	if (problem) {
		fail(o, problem);
		return;
	}
	service_of_http(o->call.service, o->service);
	part_write(o->call.data, &(struct part){ .flags = PART_RELAY });
	o->call.deadline = now() + ringapp_opts.timeout;
	call_start(&o->call);
}

/* No other ringapp may share such a port, because it might forward to another service. */
int ports_open(void)
{
	unsigned int i;

	ports = g_new0(struct port, ringapp_opts.forward_count);
	for (i = 0; i < ringapp_opts.forward_count; i++) {
		ports[i] = (struct port){
			.service = ringapp_opts.forwards[i].service,
			.listener = { .at = &ringapp_opts.forwards[i].at, .exclusive = true },
			.acceptor = { .listener = &ports[i].listener, .admit = admit },
		};
		if (listen_open(&ports[i].listener))
			return STATUS_FAILED;
	}
	return STATUS_OK;
}

void ports_start(void)
{
	struct port *p;
	unsigned int i;
	char *url;

	for (i = 0; i < ringapp_opts.forward_count; i++) {
		p = &ports[i];
		acceptor_start(&p->acceptor);
		url = listen_url(&p->listener, "tcp");
		rights_warn_if_open(p->listener.at, "service", p->service);
		log_info("service %s is at %s", p->service, url);
		g_free(url);
	}
}

void ports_stop(void)
{
	unsigned int i;

	for (i = 0; i < ringapp_opts.forward_count; i++)
		acceptor_stop(&ports[i].acceptor);
}

unsigned int ports_busy(void)
{
	return openings;
}
