// SPDX-License-Identifier: GPL-2.0-or-later
/* The gateway's end of WebSockets and forwarded TCP connections */
#include "forward.h"

struct tunnel {
	GList link;
	struct pipe pipe;
	char service[DMRING_NAME_SIZE];
	struct load_share share;
	struct peer_user user;	/* zeros if the client needs no permission */
	struct ticket *ticket;	/* or NULL */
};

static GQueue all;

static void on_closed(struct pipe *p, const char *reason)
{
	struct tunnel *t = container_of(p, struct tunnel, pipe);

	if (reason)
		log_err("service \"%s\": reset a connection: %s", t->service, reason);
	g_queue_unlink(&all, &t->link);
	load_leave(&t->share);
	peer_forget(&t->user);
	ticket_free(t->ticket);
	g_free(t);
}

void tunnel_recheck(void)
{
	const char *reason;
	GList *link, *next;
	struct tunnel *t;

	for (link = all.head; link; link = next) {
		next = link->next;
		t = link->data;
		reason = rights_recheck(&t->user, t->ticket, t->user.at ? ringapp_opts.ring : NULL,
					MAY_SEND);
		if (reason)
			pipe_reset(&t->pipe, reason);
	}
}

static void on_ticket_expired(struct ev_loop *loop, struct ev_periodic *w, int events)
{
	pipe_reset(&((struct tunnel *)w->data)->pipe, TICKET_EXPIRED);
}

void tunnel_open(struct wire *w, const char *service, const struct part *reply,
		 struct load_share *share, struct peer_user *user, struct ticket *ticket)
{
	struct tunnel *t = g_new0(struct tunnel, 1);

	g_strlcpy(t->service, service, sizeof(t->service));
	t->share = *share;
	share->load = NULL;
	if (user) {
		t->user = *user;
		user->groups = NULL;
	}
	t->ticket = ticket;
	if (ticket)
		ticket_watch(ticket, on_ticket_expired, t);
	t->link.data = t;
	g_queue_push_tail_link(&all, &t->link);
	pipe_start(&t->pipe, w, trunk_get(&call_hub, reply->server), reply->exchange, on_closed);
}

unsigned int tunnel_count(void)
{
	return all.length;
}

void tunnel_drain(void)
{
	GList *link;

	for (link = all.head; link; link = link->next)
		pipe_drain(&((struct tunnel *)link->data)->pipe);
}

void tunnel_cut_all(void)
{
	while (all.length)
		pipe_reset(&((struct tunnel *)all.head->data)->pipe, GRACE_OVER);
}
