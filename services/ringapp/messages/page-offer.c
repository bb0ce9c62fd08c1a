// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The services that a web page offers
 *
 * A page must not receive the requests of an HTTP application, not even while the application is
 * down. So this file rejects offers and requests for an application's name. A page also offers a
 * notice, "/NAME", shortly before NAME, and withdraws it after NAME. A calling gateway that finds
 * no notice thus knows that no page offers NAME.
 */
#include "protocol/ring.h"
#include "status/status.h"
#include "messages.h"

/* All pages together may offer this many names. They count towards the limit of the host. */
#define NAMES_MAX	16
/* An offer is answered when all hosts know it. Other offers could prolong that wait for ever. */
#define LOOK_S		0.002
#define WAIT_MAX_S	2

struct offer {
	char service[DMRING_SERVICE_MAX + 1];
	struct page_offers *all;
	GList link;		/* in all->list */
	bool offered;		/* false while only the notice is offered */
	__u32 handle;
	struct page_copies waiting;	/* of the "offer" command */
	struct ev_timer notice;	/* before the offer, and then between looks */
	double offered_at;
};

/* A name that pages of this gateway offer */
struct name {
	char text[DMRING_SERVICE_MAX + 1];
	unsigned int pages;
};

static GTree *names;

static bool get_name(const char *service)
{
	struct name *n;

	names = names ?: string_tree_new(g_free);
	n = g_tree_lookup(names, service);
	if (!n && g_tree_nnodes(names) >= NAMES_MAX)
		return false;
	if (!n) {
		n = g_new0(struct name, 1);
		g_strlcpy(n->text, service, sizeof(n->text));
		g_tree_insert(names, n->text, n);
	}
	n->pages++;
	return true;
}

static void put_name(const char *service)
{
	struct name *n = g_tree_lookup(names, service);

	if (!--n->pages)
		g_tree_remove(names, service);
}

static bool is_application(const char *service)
{
	return service_may_speak_http(service) &&
	       (served_by_application(service) || status_has_application(service));
}

static struct offer *find(const struct page_offers *all, const char *service)
{
	GList *link;

	for (link = all->list.head; link; link = link->next)
		if (!strcmp(((struct offer *)link->data)->service, service))
			return link->data;
	return NULL;
}

/* Replies to the "offer" command that waits for @o, if there is one. */
static void answer(struct offer *o, int err, const char *reason)
{
	page_copies_answer(&o->waiting, o->all->commands, err, err ? reason : "");
}

static void free_offer(struct offer *o)
{
	answer(o, -ECANCELED, "the page has withdrawn the service or left the ring");
	ev_timer_stop(EV_DEFAULT, &o->notice);
	g_queue_unlink(&o->all->list, &o->link);
	put_name(o->service);
	g_free(o);
}

/* Offers or withdraws the notice. A name that is too long for an application needs none. */
static int set_notice(const struct offer *o, bool wanted)
{
	char name[DMRING_NAME_SIZE];

	if (!service_may_speak_http(o->service))
		return 0;
	service_of_page(name, o->service);
	return wanted ? dmring_offer_start(o->all->page->r, name, NULL) :
			dmring_withdraw(o->all->page->r, name);
}

/* Withdraws the service before its notice, so that the service is never offered without it. */
static int withdraw(struct offer *o)
{
	int err = o->offered ? dmring_withdraw(o->all->page->r, o->service) : 0;

	if (!err)
		err = set_notice(o, false);
	free_offer(o);
	return err;
}

static void on_look(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct offer *o = container_of(w, struct offer, notice);
	struct dmring *r = o->all->page->r;

	if (!r)
		free_offer(o);
	else if (dmring_offer_wait(r, 0) == -EAGAIN && now() < o->offered_at + WAIT_MAX_S)
		timer_set(w, LOOK_S);
	else
		answer(o, 0, NULL);
}

static void on_notice(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct offer *o = container_of(w, struct offer, notice);
	int err;

	if (!o->all->page->r) {
		free_offer(o);
		return;
	}
	err = dmring_offer_start(o->all->page->r, o->service, &o->handle);
	if (!err) {
		o->offered = true;
		o->offered_at = now();
		ev_set_cb(w, on_look);
		on_look(loop, w, events);
		return;
	}

	answer(o, err, member_strerror(err));
	if (withdraw(o))
		log_err("cannot withdraw a page's notice: %s", dmring_why());
}

static int begin(struct page_offers *all, const char *service, __u64 cap)
{
	struct offer *o = g_new(struct offer, 1);
	int err;

	*o = (struct offer){ .all = all, .link.data = o };
	g_strlcpy(o->service, service, sizeof(o->service));
	ev_init(&o->notice, on_notice);
	g_queue_push_tail_link(&all->list, &o->link);
	err = set_notice(o, true);
	if (err) {
		free_offer(o);
		return err;
	}
	page_copies_add(&o->waiting, all->commands, cap);
	ev_now_update(EV_DEFAULT);
	timer_set(&o->notice, PAGE_NOTICE_S);
	return -EINPROGRESS;
}

static int fail(const char **reason, int err, const char *text)
{
	*reason = text;
	return err;
}

int page_offer_add(struct page_offers *all, const char *service, __u64 cap, const char **reason)
{
	struct offer *o = find(all, service);

	if (o && o->offered && !ev_is_active(&o->notice))
		return 0;
	if (o) {
		page_copies_add(&o->waiting, all->commands, cap);
		return -EINPROGRESS;
	}
	if (!service_is_plain(service) || strlen(service) > DMRING_SERVICE_MAX)
		return fail(reason, -EINVAL,
			    "invalid service name: empty, too long, or with \"/\" or a leading \"@\"");
	if (is_application(service))
		return fail(reason, -EACCES, "a page cannot offer the name of an HTTP application");
	if (!get_name(service))
		return fail(reason, -ENOSPC, "the pages of this gateway offer too many services");
	return begin(all, service, cap);
}

int page_offer_withdraw(struct page_offers *all, const char *service)
{
	struct offer *o = find(all, service);

	return o ? withdraw(o) : 0;
}

void page_offer_clear(struct page_offers *all)
{
	while (all->list.head)
		free_offer(all->list.head->data);
}

const char *page_offer_admit(struct page_offers *all, const struct dmring_msg *request)
{
	const struct offer *o;
	GList *link;

	for (link = all->list.head; link; link = link->next) {
		o = link->data;
		if (!o->offered || o->handle != request->service)
			continue;
		if (!is_application(o->service))
			return o->service;
		member_refuse(all->page, request->ref, EPROTOTYPE, SPEAKS_HTTP);
		return NULL;
	}
	member_refuse(all->page, request->ref, ENOENT, "the page does not offer this service");
	return NULL;
}
