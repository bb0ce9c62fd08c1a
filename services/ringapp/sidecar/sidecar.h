/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The sidecar, which supervises an application and offers it as a service on the ring
 *
 * An exchange is one request from a gateway together with the application's response. A relay is a
 * byte stream to the gateway that continues an exchange.
 */
#ifndef RINGAPP_SIDECAR_SIDECAR_H
#define RINGAPP_SIDECAR_SIDECAR_H

#include "protocol/http.h"
#include "protocol/ring.h"
#include "relay/trunk.h"
#include "socket/spool.h"
#include "socket/wire.h"

/*
 * The sidecar's HTTP client, which connects to the application that the option "at" names
 *
 * A wire is a buffered socket in the event loop.
 */

/* target.c: The application's address: the option "at" */

#define TARGET_ADDRS	8

/* Invariant after target_setup(), except for the addresses of a host name */
struct target {
	bool is_tls;
	char *host;		/* a name or an IP address, without brackets */
	char *authority;	/* the Host header for a request that has none */
	char *prefix;		/* the path, without a trailing slash */
	char *credentials;	/* the Authorization header for the URL's user; or NULL */
	struct addr addrs[TARGET_ADDRS];
	unsigned int count;	/* entries in @addrs; 0 for a Unix socket or an unresolved @host */
	unsigned int preferred;	/* the index of the address that has last worked */
	const char *error;	/* the error of the last name lookup; or NULL */
};

extern struct target target_app;

/* Parses "at", and reads "at-ca". Returns an exit status. */
int target_setup(void);

/* Returns the address for messages. Unlike the URL, it has no password. */
const char *target_name(void);

/*
 * Looks up the host name if its addresses are old, sooner if @failed. Only the first call blocks.
 */
void target_refresh(bool failed);

/* dial.c: New connections to the application */

/**
 * struct dial - one attempt to connect; zero it first
 * @done: receives the connection, or NULL and @error. Never called from within dial_start()
 * @error: why it has failed; valid until dial_stop()
 * @rejected: listener_check() has found that another user listens at the address
 * @first: the address to start with
 * @tried: the number of addresses that have failed
 * @slow: 1 plus the index of an address that has not answered in time; or 0
 * @opened: a time before connect()
 * @connecting: @io has a socket
 * @tls: the TLS session during its handshake; or NULL
 * @io: waits for the socket
 * @timer: starts the attempt, or moves on to the next address
 */
struct dial {
	void (*done)(struct dial *d, struct wire *w);
	char *error;
	bool rejected;
	unsigned int first;
	unsigned int tried;
	unsigned int slow;
	double opened;
	bool connecting;
	struct ssl_st *tls;
	struct ev_io io;
	struct ev_timer timer;
};

/* Starts to connect. It fails if listener_check() fails. The caller must limit the time. */
void dial_start(struct dial *d, void (*done)(struct dial *d, struct wire *w));

/* Abandons the attempt, and frees d->error. It may be called at any time, also from d->done. */
void dial_stop(struct dial *d);

/* listener-check.c: The check that no other local user listens at the application's address */

/*
 * Call it for each new connection, before sending. @opened is a time before connect(). Returns NULL
 * if @fd may be used, and otherwise the reason, which the caller frees.
 */
char *listener_check(int fd, double opened);

/*
 * Keeps the first listener's user across reloads. The master calls it before it forks a worker.
 * Returns an exit status.
 */
int listener_share(void);

/* Forgets the users that the previous run of the program had switched to. */
void listener_reset(void);

/* pool.c: Idle keep-alive connections to the application */

/* Takes the most recently used connection from the pool, or NULL. The caller sets its owner. */
struct wire *pool_get(void);

/* Takes ownership of @w, which has neither input nor output left. */
void pool_put(struct wire *w);

/* Closes all idle connections, so that they do not delay the application's shutdown. */
void pool_clear(void);

/* confine.c: Confinement of requests to the path of "at" */

/* The path of "at" is put before each target. Returns how @h could escape that path, or NULL. */
const char *confine_check(struct head h);

/* upstream.c: One HTTP request to the application, with a small buffer in each direction */

/* Allocate it with g_new0(). The caller reads only @dial, and the members from @in_ended on. */
struct upstream {
	bool probes;	/* set by the caller of a health check, which needs a new connection */
	bool is_overdue;	/* set by the caller: a close no longer completes a response */
	void *progress;		/* the caller's watcher, for invoke_soon() after each change */
	/* The caller's receiver of the encoded heads of interim (1xx) responses; or NULL. */
	void (*interim)(struct upstream *u, const GString *head);
	struct dial dial;
	struct wire *wire;	/* the connection; NULL before it exists and after the response */
	GString *unsent;	/* the request, kept as long as it may have to be sent */
	bool may_repeat;	/* the request is safe to send twice */
	bool reused;		/* @wire is from the pool, so it may have been closed */
	bool has_sent;		/* the request was sent on a pooled connection, and may have run */
	bool is_head;
	bool upgrades;
	bool keeps_alive;
	__s64 in_left;		/* bytes still expected by upstream_put(), or LENGTH_UNKNOWN */
	size_t scanned;		/* bytes of the response head that were searched for its end */
	struct body framing;
	double began;		/* when the response began, or 0; for a probe, the request */

	bool in_ended;		/* the request body is complete */
	unsigned int status;
	GString *head;		/* the response's encoded head; NULL until it is complete */
	bool is_events;		/* the response is an event stream */
	__s64 length;		/* as announced for the response body, or LENGTH_UNKNOWN */
	GString *out;		/* response body that is not yet consumed */
	struct spool rest;	/* what follows @out, if the application answers before it reads */
	bool overflows;		/* @rest has reached its limit */
	bool switched;		/* @wire is a WebSocket or TCP stream for upstream_take_wire() */
	bool done;		/* @out or @rest holds the end of the response body */
	int error;		/* 0, ECONNREFUSED (nothing was sent), ECONNRESET or EPROTO */
	char *reason;		/* the message for @error */
};

/* Sends the request @h; with @upgrade, for a WebSocket. If @h is NULL, it only connects. */
void upstream_start(struct upstream *u, const struct head *h, bool upgrade, void *progress);
void upstream_free(struct upstream *u);

/* Appends to the request body. Returns false if that contradicts the announced length. */
bool upstream_put(struct upstream *u, const char *data, size_t len, bool more);

/* Has the socket taken all of the request so far? */
bool upstream_wants_more(const struct upstream *u);

/* Removes @len forwarded bytes from u->out. */
void upstream_consume(struct upstream *u, size_t len);

/* Is u->out full? Once the request is complete, the response then waits for upstream_consume(). */
bool upstream_is_full(const struct upstream *u);

/* Returns when the application last showed that it serves clients, on the clock of now(); or 0. */
double upstream_last_answer(void);

/* Hands the connection to the caller. u->switched must be set. */
struct wire *upstream_take_wire(struct upstream *u);

/* manager.c: Supervision of the managed program; its service is offered while it is healthy */

/* Is this ringapp a sidecar? If not, the functions that stop the manager do nothing. */
bool manager_is_wanted(void);

/* Starts the program and its health checks. Without a command, it only checks the application. */
void manager_start(void);

/* Withdraws the service and disables restarts. This is the first step of a shutdown. */
void manager_withdraw(void);

/* Signals the program if it is running. A signal that stops it goes to all its processes. */
void manager_signal(int signo);

/* Returns 1 while the program is running. */
unsigned int manager_busy(void);

/* peers.c: The instances of this sidecar's service, including this one */

/* Returns their statuses, which end with a state of 0. The caller frees the array. */
GArray *peers_read(const struct member *m);

static inline const struct dmring_member_status *peers_first(const GArray *list)
{
	return &g_array_index(list, struct dmring_member_status, 0);
}

bool peers_any_serving(const struct member *m);

/* Counts those that are being restarted, or are down and precede @m, which is on host @node. */
unsigned int peers_count_ahead(const struct member *m, __u32 node);

/* errors.c: The decision whether errors are this instance's own fault */

#define ERRORS_TCP	1	/* the errors_url() of all TCP connections */

/* @show must put its argument, which may be NULL, into the status "serving". */
void errors_init(const struct member *m, void (*show)(const char *detail));

/* Forgets all errors, after the status was replaced. */
void errors_reset(void);

/* Returns a checksum of the request's method and URL. It is never 0. */
__u16 errors_url(const struct head *h);

/* Returns true if the ring should avoid this instance. */
bool errors_note_failure(__u16 url);
void errors_note_success(__u16 url);

/* Should the ring avoid this TCP server? A connection fails only after its own call has ended. */
bool errors_drops_connections(void);

/* offer.c: The ring member that offers the application's service and publishes its status */

void offer_init(void);

/* Publishes and logs the state. OFFER_SERVING offers the service. @detail may be NULL. */
void offer_set(enum offer_state state, unsigned int restarts, const char *detail);

/* Decides whether OFFER_DOWN offers the service too. */
void offer_keep(bool keeps);

const struct member *offer_member(void);

/* Tells ringd-agent that the application, although it is down, has answered a client. */
void offer_report_alive(void);

/* Returns the state. It is OFFER_SERVING only once the ring has the offer. */
enum offer_state offer_get(void);

/* Reports the state to ringd-agent, if that supervises ringapp. offer_set() also does this. */
void offer_report(const char *state, const char *detail);

/* health-check.c: Health checks of the application, by HTTP request or by connecting to its port */

/*
 * The initial state is down. @changed receives NULL for up, or the reason for down. @untrusted
 * means that another user listens at the address. A change of @untrusted also calls @changed.
 */
void health_start(void (*changed)(const char *reason, bool untrusted));
void health_stop(void);

/* Has a check of this run got a response that was no server error? */
bool health_answered_well(void);

/*
 * Is an application that is down still better than none? It is if it answers clients, and if it
 * is silent but @has_requests that may just be slow.
 */
bool health_still_answers(bool has_requests);

/* Marks the application as down after a request could not connect. */
void health_failed(const char *reason);

/* exchange.c: Server side of HTTP over the ring: each exchange is one request to the application */

void exchange_init(struct member *m);

/* Handles a request that starts an exchange. @cookie is a Set-Cookie header to add, or NULL. */
void exchange_take_first(const struct dmring_msg *msg, const char *cookie);

/* Handles a later call of an exchange, or a record that belongs to the relays. */
void exchange_take_other(const struct dmring_msg *msg);

/* Drops all exchanges after the member was detached. */
void exchange_drop_all(void);

unsigned int exchange_busy(void);

/* Returns the work left. Poll it during a shutdown. */
unsigned int exchange_drain(void);

/*
 * Call this when "grace" is over, and before the program is stopped. It truncates the event
 * streams. Connections are reset, unless a managed program can still end them in its own way.
 * Returns the number of other requests, which go on.
 */
unsigned int exchange_expire(void);

/* Ends all work, so that each client sees an error. */
void exchange_cut_all(void);

/* Returns the number of responses from the application so far, and of those below status 500. */
__u64 exchange_answered(void);
__u64 exchange_succeeded(void);

/* relayed.c: The sidecar's end of relays: long responses, WebSockets and TCP connections */

/*
 * Continues the exchange @id as a relay on @t, and takes over @u. @u has either switched protocols,
 * or its response head has been sent to the gateway.
 */
void relayed_start(struct upstream *u, struct trunk *t, __u64 id);

/* The relays' parts of exchange_drain(), exchange_expire() and exchange_cut_all() */
void relayed_drain(void);
unsigned int relayed_expire(bool stops_program);
void relayed_cut_all(void);

/* Resets the WebSockets and TCP connections. Responses go on. */
void relayed_reset_connections(void);

/* The program gets its signal. If it then closes a connection in silence, that is a reset. */
void relayed_note_signal(void);

unsigned int relayed_count(void);
unsigned int relayed_count_idle(void);

#endif /* RINGAPP_SIDECAR_SIDECAR_H */
