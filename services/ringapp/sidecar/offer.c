// SPDX-License-Identifier: GPL-2.0-or-later
/* The ring member that offers the application's service and publishes its status */
#include "common/proto/functions.h"
#include "options/options.h"
#include "util/util.h"
#include "sidecar.h"

#define RETRY_S	1

/* One of the service's names; empty if it is not used */
struct name {
	char text[DMRING_NAME_SIZE];
	bool offered;
	__u32 handle;
};

static struct {
	struct member member;
	struct name http;
	struct name bare;
	struct name instance;
	struct name any_origin;
	char *cookie;		/* with "sticky": the Set-Cookie header that names @instance */
	enum offer_state state;
	bool keeps;		/* the service stays offered while @state is OFFER_DOWN */
	unsigned int restarts;
	char text[DMRING_STATUS_SIZE];
	char detail[REPORT_SIZE];
	int logged_err;
	struct ev_timer retry;
} offer;

static int set_name(struct name *n, bool wanted)
{
	int err;

	if (n->offered == wanted || !n->text[0])
		return 0;
	err = wanted ? dmring_offer_start(offer.member.r, n->text, &n->handle) :
		       dmring_withdraw(offer.member.r, n->text);
	if (!err)
		n->offered = wanted;
	return err;
}

static int publish(struct member *m)
{
	bool wanted = offer.state == OFFER_SERVING || (offer.state == OFFER_DOWN && offer.keeps);

	return set_name(&offer.any_origin, true) ?: set_name(&offer.instance, wanted) ?:
	       set_name(&offer.http, wanted) ?: set_name(&offer.bare, wanted) ?:
	       dmring_status_set(m->r, offer.state, offer.restarts, offer.text);
}

void offer_report(const char *state, const char *detail)
{
	if (ringapp_opts.supervised && dprintf(REPORT_FD, "%s: %s", state, detail) < 0)
		log_err("cannot report the state to ringd-agent: %m");
}

/*
 * Reports the state to ringd-agent. With an @obstacle to offering the service, that state is down.
 */
static void report(const char *obstacle)
{
	if (obstacle && ringapp_opts.service && offer.state == OFFER_SERVING)
		offer_report(offer_state_names[OFFER_DOWN], obstacle);
	else
		offer_report(offer_state_names[offer.state], offer.detail);
}

static void on_retry(struct ev_loop *loop, struct ev_timer *w, int events)
{
	int err = offer.member.r ? publish(&offer.member) : 0;

	if (offer.member.r)
		report(err ? member_strerror(err) : NULL);
	else
		report(offer.member.reason);
	if (err && err != offer.logged_err)
		log_err("cannot publish the service or status on ring %s: %s; retrying",
			ringapp_opts.ring, member_strerror(err));
	offer.logged_err = err;
	if (err)
		timer_set(w, RETRY_S);
}

static int on_attached(struct member *m)
{
	offer.http.offered = false;
	offer.bare.offered = false;
	offer.instance.offered = false;
	offer.any_origin.offered = false;
	timer_set(&offer.retry, 0);
	return 0;
}

static bool is_for(const struct name *n, const struct dmring_msg *msg)
{
	return msg->type == DMRING_REC_REQUEST && n->text[0] && msg->service == n->handle;
}

/*
 * HTTP requests come to "SERVICE/". "SERVICE" is offered only for listings, and rejects requests.
 */
static int on_request(struct member *m, const struct dmring_msg *msg)
{
	if (is_for(&offer.http, msg))
		exchange_take_first(msg, offer.cookie);
	else if (is_for(&offer.instance, msg))
		exchange_take_first(msg, NULL);
	else if (is_for(&offer.bare, msg))
		member_refuse(m, msg->ref, EPROTOTYPE, SPEAKS_HTTP);
	else
		exchange_take_other(msg);
	return 0;
}

static void on_lost(struct member *m, const char *reason)
{
	log_err("detached from ring %s: %s", ringapp_opts.ring, reason);
	report(reason);
	exchange_drop_all();
}

static void choose_instance(const char *service)
{
	g_autofree char *name = service_sticky_cookie(service);
	char digits[INSTANCE_DIGITS + 1];

	snprintf(digits, sizeof(digits), "%08x", ringapp_opts.instance ?: (__u32)random_id());
	service_of_instance(offer.instance.text, service, digits);
	offer.cookie = g_strdup_printf("%s=%s; Path=/; HttpOnly", name, digits);
}

static void choose_names(const char *service)
{
	service_of_http(offer.http.text, service);
	g_strlcpy(offer.bare.text, service, sizeof(offer.bare.text));
	if (ringapp_opts.sticky)
		choose_instance(service);
	if (ringapp_opts.any_origin)
		service_of_any_origin(offer.any_origin.text, service);
}

/* Publishes the state with @detail, which may be NULL. Returns the whole text, for g_free(). */
static char *set_status(const char *detail)
{
	const char *name = ringapp_opts.service ?: basename(ringapp_opts.command[0]);
	char *text = g_strjoin(": ", name, offer_state_names[offer.state], detail, NULL);

	g_strlcpy(offer.text, make_printable(text), sizeof(offer.text));
	on_retry(EV_DEFAULT, &offer.retry, 0);
	return text;
}

static void show_errors(const char *detail)
{
	if (offer.state == OFFER_SERVING)
		g_free(set_status(detail));
}

void offer_init(void)
{
	static const struct member_ops ops = {
		.flags = MEMBER_CALLS, .space = 128 << 10,
		.attached = on_attached, .message = on_request, .lost = on_lost,
	};

	if (ringapp_opts.service)
		choose_names(ringapp_opts.service);
	exchange_init(&offer.member);
	errors_init(&offer.member, show_errors);
	ev_init(&offer.retry, on_retry);
	offer.state = OFFER_STARTING;
	offer.member.ops = &ops;
	member_auto_attach(&offer.member, ringapp_opts.ring);
}

enum offer_state offer_get(void)
{
	return offer.state == OFFER_SERVING && !offer.http.offered ? OFFER_STARTING : offer.state;
}

void offer_set(enum offer_state state, unsigned int restarts, const char *detail)
{
	g_autofree char *text = NULL;

	if (state == OFFER_SERVING && offer.state == OFFER_SERVING) {
		offer_report("healthy", "");
		return;
	}

	offer.state = state;
	offer.restarts = restarts;
	g_strlcpy(offer.detail, detail ?: "", sizeof(offer.detail));
	errors_reset();
	text = set_status(detail);
	log_info("%s", text);
}

void offer_keep(bool keeps)
{
	if (keeps == offer.keeps)
		return;

	offer.keeps = keeps;
	if (offer.state == OFFER_DOWN)
		on_retry(EV_DEFAULT, &offer.retry, 0);
}

const struct member *offer_member(void)
{
	return &offer.member;
}

void offer_report_alive(void)
{
	offer_report("alive", offer.detail);
}
