// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * HTTP/1.1 server. Each event of a connection calls run(), which advances it as far as it can:
 *
 *   head --> body to the handler --> response --+--> next head
 *                                               '--> linger, close
 *
 * A wire is a buffered socket. A connection lingers by discarding input before it closes.
 */
#include <arpa/inet.h>
#include <math.h>

#include "common/util/linger.h"
#include "status/status.h"
#include "httpd.h"

#define QUIET_S		5	/* a lingering connection closes after this much silence */
#define LAST_REQUEST_S	2	/* a draining gateway waits this long for a kept-alive connection */
#define FULL_RESPONSE	\
	"HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\n" \
	"Content-Type: text/plain\r\n\r\n" \
	"too many clients: the gateway's limit \"connections\" is reached\n"

static struct {
	struct acceptor acceptor;
	void (*route)(struct request *req);
	GQueue clients;
	unsigned int connections;
	unsigned int busy;
	bool draining;
	bool is_ending;
	double kept_alive;	/* when a connection last became ready for a request */
} httpd;

struct client {
	GList link;
	struct wire *wire;
	struct addr addr;
	char ip[INET6_ADDRSTRLEN];
	struct peer_user user;
	struct request *request;	/* or NULL */
	enum response_state response;	/* the state of the response to @request */
	bool is_kept_alive;		/* it has had a response */
	size_t scanned;			/* bytes of the next head that were searched for its end */
	double linger_until;		/* when lingering ends; 0 until lingering begins */
	struct ev_timer idle;		/* active while the gateway waits for the client */
};

static void end_request(struct client *c)
{
	struct request *req = g_steal_pointer(&c->request);

	req->suspended = false;
	if (req->head_sent)
		counters_all.responses[req->status]++;
	access_log_add(req);
	if (req->ops && req->ops->end)
		req->ops->end(req);
	ticket_free(req->ticket);
	response_free(req);
	intake_free(req);
	g_free(req);
	httpd.busy--;
}

static void forget(struct client *c)
{
	if (c->request)
		end_request(c);
	ev_timer_stop(EV_DEFAULT, &c->idle);
	g_queue_unlink(&httpd.clients, &c->link);
	peer_forget(&c->user);
	g_free(c);
}

static void drop(struct client *c)
{
	struct wire *w = c->wire;

	forget(c);
	wire_close(w);
}

static void on_idle(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct client *c = container_of(w, struct client, idle);

	if (c->request)
		request_log_failure(c->request, "disconnected the client: it stalled (\"idle\")");
	drop(c);
}

static void wait_for_client(struct client *c, double seconds)
{
	c->idle.repeat = seconds;
	ev_timer_again(EV_DEFAULT, &c->idle);
}

static void await_request(struct client *c)
{
	httpd.kept_alive = ev_now(EV_DEFAULT);
	wait_for_client(c, ringapp_opts.idle);
}

/* Discards input, because closing with unread input sends a reset that may destroy the response. */
static size_t linger(struct wire *w, const char *data, size_t len)
{
	struct client *c = w->owner;

	if (w->eof || w->error || now() > c->linger_until)
		drop(c);
	else
		wait_for_client(c, QUIET_S);
	return len;
}

static void begin_lingering(struct client *c)
{
	c->linger_until = now() + ringapp_opts.idle;
	wire_shutdown(c->wire);
	wire_set_owner(c->wire, linger, c, 1);
	wire_wake(c->wire);
}

static struct request *new_request(struct client *c)
{
	struct request *req = g_new0(struct request, 1);

	req->wire = c->wire;
	req->user = &c->user;
	req->client = &c->addr;
	req->client_ip = c->ip;
	c->request = req;
	c->response = RESPONSE_WAITS;
	c->scanned = 0;
	httpd.busy++;
	return req;
}

/* Detects other protocols, such as TLS, which may never send the empty line that ends a head. */
static bool may_be_http(const char *data, size_t len)
{
	return !len || g_ascii_isgraph(data[0]);
}

/* Starts a request if its head is complete. Returns the number of bytes consumed. */
static size_t take_head(struct client *c, const char *data, size_t len)
{
	size_t size = message_measure(data, MIN(len, ringapp_opts.headers), &c->scanned);

	if (!size && len >= ringapp_opts.headers)
		intake_oversized(new_request(c), data, len);
	else if (size)
		intake_head(new_request(c), data, size);
	else if (!may_be_http(data, len))
		intake_head(new_request(c), "\n\n", strlen("\n\n"));
	if (c->request && !c->request->response) {
		httpd.route(c->request);
		intake_begin_body(c->request);
	}
	return size;
}

/* Clients may send empty lines between requests. */
static size_t skip_empty_lines(const char *data, size_t len)
{
	size_t n = 0;

	while (n < len && (data[n] == '\r' || data[n] == '\n'))
		n++;
	return n;
}

static void respond(struct client *c)
{
	struct request *req = c->request;

	if (c->wire->eof && !req->hung_up && req->ops && req->ops->hangup) {
		req->hung_up = true;
		req->ops->hangup(req);
	}
	if (!req->response || c->response == RESPONSE_SENT || c->response == RESPONSE_BROKEN)
		return;
	req->closes |= httpd.draining;
	c->response = response_send(req);
}

static bool is_finished(const struct client *c)
{
	return c->response == RESPONSE_SENT && !wire_unsent(c->wire) &&
	       (c->request->closes || c->request->framing.state == BODY_DONE);
}

/* Returns true if the connection is ready for the next request. Otherwise @c may be freed. */
static bool finish(struct client *c)
{
	struct request *req = c->request;
	bool closes = req->closes;

	if (req->status == HTTP_SWITCHING_PROTOCOLS) {
		req->ops->upgraded(req, c->wire);
		forget(c);
		return false;
	}
	if (req->content_length < 0 && !req->chunked)
		wire_set_incomplete(c->wire, false);
	end_request(c);
	c->is_kept_alive = !closes;
	if (closes)
		begin_lingering(c);
	else
		await_request(c);
	return !closes;
}

static bool needs_body(const struct client *c)
{
	const struct request *req = c->request;

	if (req->framing.state == BODY_DONE)
		return false;
	return req->response ? c->response == RESPONSE_SENT : !req->notified;
}

/*
 * Drops a dead connection, or sets its idle timer. @has_input means that unconsumed input waits.
 * The timer does not restart while a head arrives, so a client cannot trickle a head forever.
 */
static void wait_for_more(struct client *c, bool has_input)
{
	struct request *req = c->request;
	bool needs_input = !req || (!has_input && needs_body(c));
	bool blocked = c->response == RESPONSE_BLOCKED || wire_unsent(c->wire);

	if (c->wire->error || (c->wire->eof && needs_input && !blocked) ||
	    (c->response == RESPONSE_BROKEN && !blocked)) {
		drop(c);
	} else if (req) {
		req->suspended = !blocked;
		wait_for_client(c, needs_input || blocked ? ringapp_opts.idle : 0);
	}
}

static size_t run(struct wire *w, const char *data, size_t len)
{
	struct client *c = w->owner;
	size_t used = 0;

	while (!w->error) {
		if (!c->request) {
			used += skip_empty_lines(data + used, len - used);
			used += take_head(c, data + used, len - used);
		}
		if (!c->request)
			break;
		c->request->suspended = false;
		used += intake_body(c->request, data + used, len - used);
		respond(c);
		if (!is_finished(c))
			break;
		if (!finish(c))
			return used;
	}
	wait_for_more(c, used < len);
	return used;
}

/* Rejects a client with 503. Unread input would cause a reset, so the request is read first. */
static void turn_away(int fd)
{
	static double logged;
	char head[4096];

	if (now() > logged + 1) {
		logged = now();
		log_err("rejecting HTTP clients: the limit \"connections\" is reached");
	}
	linger_limit(true);
	recv(fd, head, sizeof(head), 0);
	send(fd, FULL_RESPONSE, strlen(FULL_RESPONSE), MSG_NOSIGNAL);
	linger_close(fd);
}

static void admit(struct acceptor *a, int fd, const struct addr *peer)
{
	struct client *c;

	if (httpd.connections >= ringapp_opts.connections) {
		turn_away(fd);
		return;
	}
	c = g_new(struct client, 1);
	*c = (struct client){ .wire = wire_new(fd, !a->listener->at->addr.len), .addr = *peer };
	c->user.at = a->listener->at;
	c->link.data = c;
	g_queue_push_tail_link(&httpd.clients, &c->link);
	inet_ntop(peer->any.sa_family, addr_bytes(peer), c->ip, sizeof(c->ip));
	wire_set_owner(c->wire, run, c, ringapp_opts.headers);
	c->wire->count = &httpd.connections;
	httpd.connections++;
	ev_init(&c->idle, on_idle);
	await_request(c);
}

void httpd_start(struct listener *l, void (*route)(struct request *req))
{
	httpd.acceptor = (struct acceptor){ .listener = l, .admit = admit };
	httpd.route = route;
	acceptor_start(&httpd.acceptor);
}

bool httpd_is_outdated(void)
{
	return rules_are_replaced_at(&ringapp_opts.http) || rules_are_replaced_for_tickets();
}

static void recheck_request(struct request *req)
{
	const char *reason;

	if (!req->ops || !req->ops->revoked)
		return;

	reason = rights_recheck(req->user, req->ticket, req->ring, req->need);
	if (reason)
		req->ops->revoked(req, reason);
}

/* The next request of an idle client may have the new token, which only the new worker knows. */
void httpd_recheck(void)
{
	GList *link, *next;
	struct client *c;

	for (link = httpd.clients.head; link; link = next) {
		next = link->next;
		c = link->data;
		if (c->request)
			recheck_request(c->request);
		else if (httpd_is_outdated() && c->is_kept_alive && !c->scanned)
			drop(c);
	}
}

void httpd_drain(bool is_ending)
{
	httpd.is_ending = is_ending;
	httpd.draining = true;
	acceptor_stop(&httpd.acceptor);
}

bool httpd_is_ending(void)
{
	return httpd.is_ending;
}

/* Closing a connection would fail a request on its way. A response can announce the end. */
unsigned int httpd_busy(void)
{
	if (fabs(ev_now(EV_DEFAULT) - httpd.kept_alive) < LAST_REQUEST_S)
		return httpd.connections;
	return httpd.busy;
}
