// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: ringapp's requests, parts, page commands and table operations
 *
 *	clients ==> gateway --> mock ring --> sidecar ==> application
 *	   ^                     ^     ^                      ^
 *	   '------------- the input speaks for these ---------'
 *
 * Clients and the application are Unix sockets of this process. Timers and the clock are mocks.
 * The input is a digit with the flags below, and a list of operations: a letter of ops[] and its
 * arguments. A text ends with "|", and "~" in it stands for NUL.
 *
 * Covers: services/ringapp/routes.c services/ringapp/httpd/[a-z]*.c
 * Covers: services/ringapp/protocol/[bhp]*.c services/ringapp/auth/[jt]*.c
 * Covers: services/ringapp/table/[joqs]*.c services/ringapp/table/table.c
 * Covers: services/ringapp/table/lock.c services/ringapp/forward/f*.c
 * Covers: services/ringapp/messages/[a-z]*.c services/ringapp/util/topic-map.c
 * Covers: services/ringapp/socket/wire.c services/ringapp/options/[ps]*.c
 * Covers: services/ringapp/relay/pipe.c services/ringapp/sidecar/[cer]*.c
 * Covers: services/ringapp/sidecar/upstream.c
 * Links: services/ringapp/table/[a-z]*.c services/ringapp/status/counters.c
 * Links: services/ringapp/protocol/service-name.c services/ringapp/relay/[brt]*.c
 * Links: services/ringapp/auth/r*.c services/ringapp/socket/[amst]*.c
 * Links: services/ringapp/forward/[clot]*.c services/ringapp/sidecar/d*.c common/proto/entries.c
 * Links: services/ringapp/sidecar/pool.c ulib/headers.c ulib/failure.c
 * Links: common/proto/json-parse.c common/proto/table-json.c common/netlink/format.c
 * Links: common/proto/json-bytes.c
 * Links: common/cli/verb.c common/cli/args.c common/util/[a-z]*.c common/text/[a-z]*.c
 */
#include <fcntl.h>
#include <math.h>
#include <signal.h>
#include <sys/un.h>
#include <unistd.h>

#include <dmring_table.h>

#include "forward/forward.h"
#include "httpd/httpd.h"
#include "messages/messages.h"
#include "ulib/failure.h"
#include "options/options.h"
#include "protocol/ring.h"
#include "services/ringapp/routes.h"
#include "sidecar/sidecar.h"
#include "mock-ringapp.h"
#include "mock-alarm.h"

#define TOKEN		0x1	/* the gateway has the token "secret" */
#define CONFINED	0x2	/* "at" has a path */
#define TCP		0x4	/* the gateway believes that it listens on loopback */

#define FROM_SIDECAR	(1ULL << 63)	/* in the capability of its calls */
#define CLIENTS		2
#define SESSION		7
#define CALL_MAX	2000	/* bytes; larger bodies take several parts */
#define STEPS		64	/* operations for one input */
#define ROUNDS		64	/* of the event loop, after one operation */

struct ringapp_opts ringapp_opts = {
	.ring = "r", .tables = (char *[]){ "t", NULL }, .origins = (char *[]){ "http://o", NULL },
	.body = 100000, .headers = 4096, .history = 2000, .connections = 8, .members = 1,
	.streams = 256, .timeout = 30, .app_timeout = 60, .wait = 3, .keep = 60, .idle = 60,
	.buffer = 10000, .buffer_total = 15000,
	.service = "app", .at = "unix:/mock", .access_log = "/dev/null",
};

struct target target_app = { .authority = "localhost" };
static struct member sidecar;

/* A record on its way to a member: a request if it has a service, else a reply to the gateway */
struct record {
	char service[DMRING_NAME_SIZE];
	struct dmring_msg msg;
};

struct offer {
	char service[DMRING_NAME_SIZE];
	struct member *member;	/* NULL: free */
};

struct timer {
	struct ev_timer *watcher;
	double when;
};

/* What lasts from one input to the next */
static struct {
	struct sockaddr_un gateway;
	socklen_t gateway_len;
	double now;
	GQueue timers;		/* sorted */
	GQueue members;
	struct offer offers[16];
	dmring_watch_fn *watch;
	void *watch_arg;
} world;

static struct {
	uint8_t flags;
	bool authorized;	/* the gateway has no token, or the input may contain it */
	bool may_be_public;	/* the input may name the site, or have a preflight */
	bool busy;		/* something has happened in this round */
	bool served;		/* see status/served.c */
	bool leased;		/* the gateway may have a lease, which it must end */
	unsigned int catch_ups;
	int commit_error;	/* of the next commit */
	__u64 random;
	__u64 parked;		/* the last call to a server that the input plays */
	GQueue records;
	GQueue finished_work;
	int clients[CLIENTS];	/* descriptors; 0 if closed */
	int app;		/* the application's newest connection */
	GString *app_head;	/* what it has received there, until the head is complete */
} mock;

/*
 * Time and chance
 */

gint64 __wrap_g_get_monotonic_time(void)
{
	return world.now * 1e6;
}

__u64 random_id(void)
{
	return ++mock.random;
}

static int by_time(const void *a, const void *b, void *unused)
{
	return ((const struct timer *)a)->when <= ((const struct timer *)b)->when ? -1 : 1;
}

void __wrap_ev_timer_start(struct ev_loop *loop, struct ev_timer *w)
{
	struct timer t = { w, world.now + w->at };

	if (!w->active)
		g_queue_insert_sorted(&world.timers, g_memdup2(&t, sizeof(t)), by_time, NULL);
	w->active = true;
}

void __wrap_ev_timer_stop(struct ev_loop *loop, struct ev_timer *w)
{
	GList *link = world.timers.head;

	ev_clear_pending(loop, w);
	if (!w->active)
		return;
	while (((struct timer *)link->data)->watcher != w)
		link = link->next;
	g_free(link->data);
	g_queue_delete_link(&world.timers, link);
	w->active = false;
}

void __wrap_ev_timer_again(struct ev_loop *loop, struct ev_timer *w)
{
	__wrap_ev_timer_stop(loop, w);
	w->at = w->repeat;
	if (w->repeat)
		__wrap_ev_timer_start(loop, w);
}

/* Fires the next timer, if it is due within @seconds. */
static bool fire_timer(double seconds)
{
	struct timer *t = g_queue_peek_head(&world.timers);
	struct ev_timer *w = t ? t->watcher : NULL;

	if (!t || t->when > world.now + seconds)
		return false;
	world.now = MAX(world.now, t->when);
	__wrap_ev_timer_stop(EV_DEFAULT, w);
	w->at = w->repeat;
	if (w->repeat)
		__wrap_ev_timer_start(EV_DEFAULT, w);
	ev_feed_event(EV_DEFAULT, w, EV_TIMER);
	return true;
}

/*
 * The ring. A member's handle is the member itself.
 */

static void queue(const char *service, struct dmring_msg msg)
{
	struct record *r = g_new0(struct record, 1);

	g_strlcpy(r->service, service, sizeof(r->service));
	r->msg = msg;
	r->msg.type = *service ? DMRING_REC_REQUEST : DMRING_REC_REPLY;
	r->msg.data = fuzz_copy(msg.data, msg.len);
	g_queue_push_tail(&mock.records, r);
}

static struct offer *find_offer(const char *service)
{
	for (struct offer *o = world.offers; o < world.offers + G_N_ELEMENTS(world.offers); o++)
		if (service ? o->member && !strcmp(o->service, service) : !o->member)
			return o;
	return NULL;
}

static void lose(struct member *m)
{
	member_detach(m);
	if (m->ops->lost)
		m->ops->lost(m, "evicted");
}

static void give(struct member *m, const struct dmring_msg *msg)
{
	if (m->r && m->ops->message && m->ops->message(m, msg))
		lose(m);
}

/* The input plays the servers whose names start with "e" or "@", unless a member offers them. */
static void deliver(struct record *r)
{
	struct offer *o = find_offer(r->service);

	r->msg.service = o ? o - world.offers : 0;
	if (!r->service[0] && r->msg.ref & FROM_SIDECAR) {
		r->msg.ref &= ~FROM_SIDECAR;
		give(&sidecar, &r->msg);
	} else if (o || !r->service[0]) {
		give(o ? o->member : &call_member, &r->msg);
	} else if (strchr("e@", r->service[0])) {
		mock.parked = r->msg.ref ?: mock.parked;
	} else {
		queue("", (struct dmring_msg){
			.ref = r->msg.ref, .error = -ESRCH, .flags = DMRING_REPLY_RING,
		});
	}
	free((void *)r->msg.data);
	g_free(r);
}

int member_attach(struct member *m, const char *ring)
{
	if (m->r)
		return 0;
	m->r = (struct dmring *)m;
	g_queue_push_tail(&world.members, m);
	return m->ops->attached ? m->ops->attached(m) : 0;
}

void member_detach(struct member *m)
{
	for (size_t i = 0; i < G_N_ELEMENTS(world.offers); i++)
		if (world.offers[i].member == m)
			world.offers[i].member = NULL;
	g_queue_remove(&world.members, m);
	m->r = NULL;
}

int dmring_offer_wait(struct dmring *r, int timeout_ms) { return 0; }

int dmring_offer_start(struct dmring *r, const char *service, __u32 *handle)
{
	struct offer *o = find_offer(NULL);

	FUZZ_ASSERT(r && strlen(service) < DMRING_NAME_SIZE);
	if (!o)
		return -ENOSPC;
	strcpy(o->service, service);
	o->member = (struct member *)r;
	if (handle)
		*handle = o - world.offers;
	return 0;
}

int dmring_withdraw(struct dmring *r, const char *service)
{
	struct offer *o = find_offer(service);

	if (o)
		o->member = NULL;
	return o ? 0 : -ENOENT;
}

int dmring_reply(struct dmring *r, __u64 cap, const void *data, size_t len)
{
	queue("", (struct dmring_msg){ .ref = cap, .data = data, .len = len });
	return 0;
}

int dmring_reply_part(struct dmring *r, __u64 cap, const void *data, size_t len)
{
	FUZZ_ASSERT(len <= CALL_MAX);
	queue("", (struct dmring_msg){
		.ref = cap, .data = data, .len = len, .flags = DMRING_REPLY_MORE,
	});
	return 0;
}

int dmring_refuse_why(struct dmring *r, __u64 cap, int error, const char *why)
{
	queue("", (struct dmring_msg){
		.ref = cap, .error = -abs(error), .data = why, .len = strlen(why),
	});
	return 0;
}

int dmring_refuse_with(struct dmring *r, __u64 cap, int error, const char *code, const char *text,
		       int timeout_ms, const char *headers)
{
	struct failure_reply f;
	int err = dmring_failure_encode(&f, error, code, text, headers);

	if (!err)
		queue("", (struct dmring_msg){
			.ref = cap, .error = -f.error, .data = f.payload, .len = f.len,
		});
	return err;
}

/* The sidecar accepts each head that the gateway sends. */
int dmring_call_start(struct dmring *r, const char *service, const void *data, size_t len,
		      __u64 cookie, unsigned int flags, int timeout_ms)
{
	struct part p;
	struct head h;

	if (r == sidecar.r)
		cookie |= FROM_SIDECAR;
	FUZZ_ASSERT((mock.authorized || mock.may_be_public || r == sidecar.r) && len <= CALL_MAX);
	FUZZ_ASSERT(*service);
	if (cookie && strlen(service) > 1 && g_str_has_suffix(service, "/"))
		FUZZ_ASSERT(!part_read(&p, data, len) && head_read(&h, p.head, p.head_len) &&
			    head_is_target(h.target));
	queue(service, (struct dmring_msg){
		.ref = cookie, .data = data, .len = len, .left_ms = timeout_ms,
	});
	return 0;
}

void member_reply(struct member *m, __u64 cap, const void *data, size_t len)
{
	FUZZ_ASSERT(len <= CALL_MAX);
	dmring_reply(m->r, cap, data, len);
}

void member_refuse(struct member *m, __u64 cap, int error, const char *reason)
{
	dmring_refuse_why(m->r, cap, error, reason);
}

int dmring_reserve(struct dmring *r, size_t len, void **buf)
{
	static char space[CALL_MAX];

	*buf = space + sizeof(space) - len;
	return len > sizeof(space) ? -EMSGSIZE : 0;
}

int dmring_position_get(struct dmring *r, __u32 view, struct dmring_position *p)
{
	*p = (struct dmring_position){ .view = view ?: 1, .epoch = 1 };
	return 0;
}

/* Whatever a client can read or change needs the token. */
static int guarded(int result)
{
	FUZZ_ASSERT(mock.authorized);
	return result;
}

int dmring_publish(struct dmring *r, const void *topic, size_t topic_len, const void *data,
		   size_t len)
{
	free(fuzz_copy(topic, topic_len));
	free(fuzz_copy(data, len));
	return 0;
}

int dmring_call_start_with(struct dmring *r, const char *service, const void *data, size_t len,
			   __u64 cookie, unsigned int flags, int timeout_ms, const char *headers)
{
	FUZZ_ASSERT(len + strlen(headers ?: "") <= CALL_MAX);
	return dmring_call_start(r, service, data, len, cookie, flags, timeout_ms);
}

int dmring_publish_with(struct dmring *r, const void *topic, size_t topic_len, const void *data,
			size_t len, int timeout_ms, const char *headers)
{
	FUZZ_ASSERT(len + strlen(headers) <= CALL_MAX - topic_len);
	return topic ? dmring_publish(r, topic, topic_len, data, len) : guarded(0);
}

int dmring_subscribe(struct dmring *r, const void *t, size_t len, unsigned int flags) { return 0; }
int dmring_send(struct dmring *r, const void *data, size_t len) { return guarded(0); }
int dmring_commit(struct dmring *r, size_t len) { return 0; }
uint32_t dmring_max_msg(struct dmring *r) { return CALL_MAX; }
uint32_t dmring_max_payload(struct dmring *r, size_t topic_len) { return CALL_MAX - topic_len; }
uint64_t dmring_accepted(struct dmring *r) { return 1; }
void member_confirm(struct member *m, struct confirmation *c, double timeout) { c->done(c, NULL); }
void member_cancel(struct member *m, struct confirmation *c) { }
size_t member_call_max(const struct member *m) { return CALL_MAX; }
void member_wait_writable(struct member *m) { abort(); }

/*
 * The table has the entry "k" and the lock "l", and forgets all writes except a lease on "f".
 */

static const struct dmring_entry entry = { "k", 1, "\xff", 1, 5 };
static const struct dmring_entry lock = { "l", 1, "token=4 ttl_ms=9 ", 17, 5 };
static const struct dmring_entry lease = { "f", 1, "", 0, 6, SESSION };

static bool is_key(const struct dmring_entry *e, const void *key, size_t len)
{
	return len == e->key_len && !memcmp(key, e->key, len);
}

static const struct dmring_entry *find(const void *key, size_t len)
{
	if (is_key(&lease, key, len))
		return mock.leased ? &lease : NULL;
	return is_key(&entry, key, len) ? &entry : is_key(&lock, key, len) ? &lock : NULL;
}

static int64_t commit(void)
{
	int err = mock.commit_error;

	mock.commit_error = 0;
	return err ?: (int64_t)lease.version;
}

static int check_key(const void *key, size_t len)
{
	free(fuzz_copy(key, len));
	return guarded(!len ? -EINVAL : len > DMRING_TABLE_KEY_MAX ? -ENAMETOOLONG : 0);
}

int dmring_txn_get(struct dmring_txn *txn, const void *key, size_t len, struct dmring_entry *e)
{
	*e = *(find(key, len) ?: &entry);
	return check_key(key, len) ?: find(key, len) ? 0 : -ENOENT;
}

/* The replica lags for every other read. A read that waits gets the error of the next commit. */
int dmring_table_catch_up(struct dmring_table *t, const void *key, size_t len, int timeout_ms)
{
	int64_t result;

	free(fuzz_copy(key, len));
	if (!timeout_ms)
		return mock.catch_ups++ % 2 ? 0 : -EAGAIN;

	result = commit();
	return MIN(result, 0);
}

ssize_t dmring_table_get_local(struct dmring_table *t, const void *key, size_t len, void *buf,
			       size_t size, uint64_t *version)
{
	if (version)
		*version = find(key, len) ? entry.version : 0;
	return find(key, len) ? 0 : -ENOENT;
}

int dmring_txn_del(struct dmring_txn *txn, const void *key, size_t len)
{
	mock.leased &= !is_key(&lease, key, len);
	return check_key(key, len);
}

int64_t dmring_table_lock_unless(struct dmring_table *t, const void *key, size_t key_len,
				 const void *value, size_t len, int timeout_ms,
				 const int *cancelled)
{
	int64_t result = check_key(key, key_len) ?: find(key, key_len) ? -EAGAIN : commit();

	mock.leased |= is_key(&lease, key, key_len) && (result > 0 || result == -EINPROGRESS);
	return result;
}

int dmring_table_lock_enter(struct dmring_table *t, const void *key, size_t key_len,
			    uint64_t token)
{
	return check_key(key, key_len);
}

void dmring_table_lock_leave(struct dmring_table *t, const void *key, size_t key_len,
			     uint64_t token)
{
}

int64_t dmring_table_put_ttl(struct dmring_table *t, const void *key, size_t key_len,
			     const void *value, size_t len, uint64_t version, uint64_t ttl_ms,
			     int timeout_ms)
{
	mock.leased &= !is_key(&lease, key, key_len);
	return dmring_txn_put_ttl(NULL, key, key_len, value, len, ttl_ms) ?: commit();
}

int dmring_txn_put_ttl(struct dmring_txn *txn, const void *key, size_t key_len, const void *value,
		       size_t len, uint64_t ttl_ms)
{
	FUZZ_ASSERT(ttl_ms && ttl_ms <= DMRING_TABLE_TTL_MAX);
	return dmring_txn_put(txn, key, key_len, value, len, 0);
}

int64_t dmring_table_del_prefix(struct dmring_table *t, const void *prefix, size_t len,
				int timeout_ms)
{
	FUZZ_ASSERT(len);
	return check_key(prefix, len) ?: commit();
}

int dmring_table_stat(struct dmring_table *t, struct dmring_table_info *info, size_t size)
{
	*info = (struct dmring_table_info){ .session = SESSION };
	return 0;
}

int dmring_table_watch_from(struct dmring_table *t, const void *prefix,
			    size_t len, uint64_t version, dmring_watch_fn *fn, void *arg)
{
	if (version != entry.version - 1)
		return -ERANGE;
	fn(t, &(struct dmring_table_event){ DMRING_TABLE_EV_PUT, 0, entry.version, entry }, arg);
	return guarded(1);
}

int dmring_txn_put(struct dmring_txn *txn, const void *key, size_t key_len, const void *value,
		   size_t len, unsigned int flags)
{
	free(fuzz_copy(value, len));
	return check_key(key, key_len);
}

int dmring_txn_each(struct dmring_txn *txn, const void *prefix, size_t len, dmring_entry_fn *fn,
		    void *arg)
{
	return guarded(fn(&entry, arg));
}

int dmring_table_watch(struct dmring_table *t, const void *prefix, size_t len, dmring_watch_fn *fn,
		       void *arg)
{
	world.watch = fn;
	world.watch_arg = arg;
	return 0;
}

/* Transactions run in this thread, and settle() reports their results. */
bool work_start(struct worker_pool *pool, struct work *work)
{
	work->run(work);
	g_queue_push_tail(&mock.finished_work, work);
	return true;
}

int dmring_txn_expect(struct dmring_txn *txn, const void *key, size_t n, uint64_t v) { return 0; }
int64_t dmring_txn_ttl(struct dmring_txn *txn, const void *key, size_t len) { return 1500; }
int dmring_table_unwatch(struct dmring_table *t, int watch) { return 0; }

int dmring_table_keepers(struct dmring_table *t, struct dmring_table_keeper *k, size_t n)
{
	return 1;
}

int64_t dmring_table_wait(struct dmring_table *t, uint64_t v, int ms) { return entry.version; }
int dmring_table_open(struct dmring_table **t, const char *name, const struct dmring_table_opts *o,
		      int timeout_ms) { return guarded(0); }
int dmring_table_close(struct dmring_table *t) { return 0; }
int dmring_table_begin_local(struct dmring_table *t, struct dmring_txn **txn) { return 0; }
void dmring_table_abort(struct dmring_txn *txn) { }
int64_t dmring_table_commit(struct dmring_txn *txn, int timeout_ms) { return commit(); }
int64_t dmring_table_sync(struct dmring_table *t, int timeout_ms) { return entry.version; }
uint64_t dmring_txn_version(const struct dmring_txn *txn) { return entry.version; }

/*
 * The parts of ringapp that read no input, or only the kernel's
 */

static void respond_empty(struct request *req, unsigned int status)
{
	request_respond(req, status, TYPE_TEXT, "", 0);
}

char **status_service_names(void) { return g_strsplit("ext", ",", guarded(0)); }
bool status_has_application(const char *service) { return !strcmp(service, "app"); }
bool path_find(struct path *p, __u64 process) { return false; }
void path_report_blocked(struct member *m) { }
int monitor_open_log(void) { return open(ringapp_opts.access_log, O_WRONLY); }
int dmring_table_writable(struct dmring_table *t) { return 0; }
int path_listen(const struct path *p, in_port_t *port) { abort(); }
int path_connect(const struct path *p, in_port_t port) { abort(); }
void served_note(const char *service, bool http) { mock.served = true; }
bool served_recently(const char *service) { return mock.served; }
bool served_by_application(const char *service) { return false; }
void traffic_record(const char *service, unsigned int status, double seconds) { }
void traffic_record_truncated(const char *service, unsigned int status) { }
bool assets_exist(const char *path) { return !strcmp(path, "/") || !strcmp(path, "/dmring.js"); }
void assets_respond(struct request *req, unsigned int status) { respond_empty(req, status); }
void metrics_respond(struct request *req) { respond_empty(req, guarded(HTTP_OK)); }
void snapshot_respond(struct request *req) { respond_empty(req, guarded(HTTP_OK)); }
void probes_respond(struct request *req) { respond_empty(req, HTTP_OK); }
void listen_close(struct listener *l) { abort(); }
static void show_errors(const char *detail) { }
void health_failed(const char *reason) { }
char *listener_check(int fd, double opened) { return NULL; }
const char *ringapp_opts_at_socket(void) { return strchr(ringapp_opts.at, '/'); }
bool ringapp_opts_at_is_tcp(void) { return false; }
void target_refresh(bool failed) { }
const char *target_name(void) { return ringapp_opts.at; }
bool directory_is_application(const char *service) { return !strcmp(service, "app"); }
bool directory_is_being_replaced(const char *service) { return false; }
bool directory_allows_any_origin(const char *service) { return !strcmp(service, "ext"); }

/* Another instance serves without errors. */
GArray *peers_read(const struct member *m)
{
	const struct dmring_member_status peer = { .state = OFFER_SERVING, .text = "app: serving" };

	return g_array_append_vals(g_array_new(true, true, sizeof(peer)), &peer, 1);
}

/*
 * The sidecar and its application
 */

static int offer_app(struct member *m)
{
	return dmring_offer_start(m->r, "app/", NULL);
}

static int serve(struct member *m, const struct dmring_msg *msg)
{
	if (msg->type == DMRING_REC_REQUEST && world.offers[msg->service].service[0] != '@')
		exchange_take_first(msg, "sticky=1");
	else
		exchange_take_other(msg);
	return 0;
}

static void drop_exchanges(struct member *m, const char *reason)
{
	exchange_drop_all();
}

static struct member sidecar = {
	.ops = &(struct member_ops){
		.attached = offer_app, .message = serve, .lost = drop_exchanges,
	},
};

static void close_socket(int *fd)
{
	if (*fd)
		close(*fd);
	*fd = 0;
}

int monitor_connect(void)
{
	int fds[2];

	FUZZ_ASSERT(!socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds));
	close_socket(&mock.app);
	mock.app = fds[0];
	g_string_assign(mock.app_head, "");
	return fds[1];
}

/* Whatever a member has sent, the application gets a request line, fields, and one framing. */
static void check_request(char *head)
{
	char *verb = strsep(&head, " "), *target = strsep(&head, " "), *line;
	int framings = 0;

	FUZZ_ASSERT(head_is_token(verb) && target && head_is_target(target));
	FUZZ_ASSERT(head && !strcmp(strsep(&head, "\r"), "HTTP/1.1"));
	target = strsep(&target, "?");
	FUZZ_ASSERT(!(mock.flags & CONFINED) ||
		    (!strstr(target, "/../") && !g_str_has_suffix(target, "/..") &&
		     !strcasestr(target, "/%2e%2e/")));
	while ((line = strsep(&head, "\r"))) {
		char *name = strsep(&line, ":");

		FUZZ_ASSERT(*name++ == '\n' && head_is_token(name) && line && head_is_value(line));
		framings += !strcasecmp(name, "Content-Length");
		framings += !strcasecmp(name, "Transfer-Encoding");
	}
	FUZZ_ASSERT(framings <= 1);
}

static void read_sockets(void)
{
	static char buf[65536];
	ssize_t n = mock.app ? recv(mock.app, buf, sizeof(buf), 0) : 0;
	g_autofree char *head = NULL;
	char *end;

	mock.busy |= n > 0;
	if (n > 0 && !strstr(mock.app_head->str, "\r\n\r\n")) {
		end = strstr(g_string_append_len(mock.app_head, buf, n)->str, "\r\n\r\n");
		head = end ? g_strndup(mock.app_head->str, end - mock.app_head->str) : NULL;
		if (head)
			check_request(head);
	}
	for (int i = 0; i < CLIENTS; i++)
		mock.busy |= mock.clients[i] && recv(mock.clients[i], buf, sizeof(buf), 0) > 0;
}

static void invoke_pending(struct ev_loop *loop)
{
	mock.busy |= ev_pending_count(loop);
	ev_invoke_pending(loop);
}

static void settle(void)
{
	int rounds = ROUNDS;
	struct work *work;

	do {
		mock.busy = fire_timer(0) || mock.records.length;
		if (mock.records.length)
			deliver(g_queue_pop_head(&mock.records));
		ev_run(EV_DEFAULT, EVRUN_NOWAIT);
		while ((work = g_queue_pop_head(&mock.finished_work))) {
			work->done(work);
			mock.busy = true;
		}
		read_sockets();
	} while ((mock.busy || mock.records.length) && rounds--);
}

/*
 * Operations
 */

static GString *text(struct fuzz_input *in)
{
	GString *s = fuzz_string(in);

	for (char *at = s->str; (at = memchr(at, '~', s->str + s->len - at));)
		*at = '\0';
	return s;
}

/* A digit with the flags, 4 for no part, 8 for PART_RELAY; the exchange; the head; the data */
static GString *part(struct fuzz_input *in)
{
	uint8_t flags = fuzz_byte(in);
	struct part p = { .flags = flags % 4, .server = 0xe, .exchange = fuzz_byte(in) % 16 };
	g_autoptr(GString) head = text(in), data = text(in);
	struct part again;
	GString *bytes;

	if (flags & 4)
		return g_steal_pointer(&data);
	p.flags |= flags & 8 ? PART_RELAY : 0;
	p.head = head->str;
	p.head_len = MIN(head->len, UINT16_MAX);
	p.data = data->str;
	p.len = data->len;
	bytes = g_string_new(NULL);
	part_write(bytes, &p);
	FUZZ_ASSERT(!part_read(&again, bytes->str, bytes->len));
	FUZZ_ASSERT(again.head_len == p.head_len && again.len == p.len && again.flags == p.flags);
	return bytes;
}

static void send_text(int fd, struct fuzz_input *in)
{
	g_autoptr(GString) s = text(in);

	if (fd)
		send(fd, s->str, s->len, MSG_NOSIGNAL);
}

/* Arguments: the client, which connects if it is closed, and a text */
static void op_client(struct fuzz_input *in)
{
	int *fd = &mock.clients[fuzz_byte(in) % CLIENTS];

	if (!*fd) {
		*fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
		FUZZ_ASSERT(!connect(*fd, (void *)&world.gateway, world.gateway_len));
	}
	send_text(*fd, in);
}

static void op_client_closes(struct fuzz_input *in)
{
	close_socket(&mock.clients[fuzz_byte(in) % CLIENTS]);
}

static void op_app(struct fuzz_input *in)
{
	send_text(mock.app, in);
}

static void op_app_closes(struct fuzz_input *in)
{
	close_socket(&mock.app);
}

/* Arguments: an offer, counted from the sidecar's; 1 for a one-way request; and a part */
static void op_request(struct fuzz_input *in)
{
	const struct offer *o = &world.offers[fuzz_byte(in) % G_N_ELEMENTS(world.offers)];
	__u64 cap = fuzz_byte(in) % 2 ? 0 : ~0ULL;
	g_autoptr(GString) s = part(in);

	if (o->member && s->len <= CALL_MAX)
		queue(o->service, (struct dmring_msg){
			.ref = cap, .data = s->str, .len = s->len, .left_ms = 1000,
		});
}

/* Arguments: an index of errors[], DMRING_REPLY_*, and a part */
static void op_reply(struct fuzz_input *in)
{
	static const int errors[] = {
		0, ESRCH, EAGAIN, ETIMEDOUT, ECONNREFUSED, ECONNRESET, EPROTOTYPE, EOWNERDEAD,
	};
	int error = errors[fuzz_byte(in) % G_N_ELEMENTS(errors)];
	__u32 flags = fuzz_byte(in) % 8;
	g_autoptr(GString) s = part(in);

	/* The kernel rejects a part of a reply that has an error or other flags. */
	if (flags & DMRING_REPLY_MORE && (error || flags != DMRING_REPLY_MORE))
		return;
	queue("", (struct dmring_msg){
		.ref = mock.parked, .error = -error, .flags = flags, .data = s->str, .len = s->len,
	});
}

static void broadcast(const struct dmring_msg *msg)
{
	for (GList *link = world.members.head; link; link = link->next)
		if (!(((struct member *)link->data)->ops->flags & DMRING_SEND_ONLY))
			give(link->data, msg);
}

static void op_message(struct fuzz_input *in)
{
	g_autoptr(GString) s = text(in);

	broadcast(&(struct dmring_msg){ .type = DMRING_REC_DATA, .data = s->str, .len = s->len });
}

/* Arguments: a digit with the length of the topic, and a text that starts with the topic */
static void op_publish(struct fuzz_input *in)
{
	size_t len = fuzz_byte(in) % 16;
	g_autoptr(GString) s = text(in);
	struct dmring_msg msg = message_with_topic(s, MIN(len, s->len));

	if (len <= s->len)
		broadcast(&msg);
}

/* Arguments: the number of the view, and its flags */
static void op_view(struct fuzz_input *in)
{
	struct dmring_ev ev = { .what = DMRING_EV_VIEW, .arg = fuzz_byte(in) % 16 };

	ev.arg2 = fuzz_byte(in) % 4;
	broadcast(&(struct dmring_msg){ .type = DMRING_REC_EVENT, .data = &ev, .len = sizeof(ev) });
}

static void op_table_event(struct fuzz_input *in)
{
	struct dmring_table_event ev = {
		.what = 1 + fuzz_byte(in) % DMRING_TABLE_EV_STALE, .version = entry.version + 1,
		.entry = entry,
	};

	if (world.watch)
		world.watch(NULL, &ev, world.watch_arg);
}

static void op_commit_fails(struct fuzz_input *in)
{
	static const int errors[] = { EINPROGRESS, EAGAIN, EROFS, EOPNOTSUPP };

	mock.commit_error = -errors[fuzz_byte(in) % G_N_ELEMENTS(errors)];
}

static void op_wait(struct fuzz_input *in)
{
	fire_timer(INFINITY);
}

static void (*const ops[FUZZ_OPS])(struct fuzz_input *in) = {
	[FUZZ_OP('a')] = op_app,
	[FUZZ_OP('c')] = op_client,
	[FUZZ_OP('f')] = op_commit_fails,
	[FUZZ_OP('m')] = op_message,
	[FUZZ_OP('p')] = op_publish,
	[FUZZ_OP('q')] = op_request,
	[FUZZ_OP('r')] = op_reply,
	[FUZZ_OP('t')] = op_table_event,
	[FUZZ_OP('v')] = op_view,
	[FUZZ_OP('w')] = op_wait,
	[FUZZ_OP('x')] = op_client_closes,
	[FUZZ_OP('z')] = op_app_closes,
};

/* When all clients and members have gone, each request ends within its time limits. */
static void finish(void)
{
	for (int i = 0; i < CLIENTS; i++)
		close_socket(&mock.clients[i]);
	mock.commit_error = 0;
	settle();
	for (unsigned int left = world.members.length; left-- && world.members.length;)
		lose(g_queue_peek_head(&world.members));
	close_socket(&mock.app);
	settle();
	for (int left = 10000; left-- && fire_timer(httpd_busy() ? INFINITY : 0);)
		settle();
	FUZZ_ASSERT(!httpd_busy() && !exchange_busy() && !mock.leased);
	/* The gateway forgets the senders of batches. */
	for (unsigned int left = world.timers.length; left-- && fire_timer(INFINITY);)
		ev_invoke_pending(EV_DEFAULT);
	while (mock.records.length)
		deliver(g_queue_pop_head(&mock.records));
	while (world.members.length > 1)
		lose(g_queue_peek_tail(&world.members));
	close_socket(&mock.app);
}

static void run(const uint8_t *data, size_t size, __u64 random)
{
	g_autoptr(GString) app_head = g_string_new(NULL);
	struct fuzz_input in = { data, size };

	mock = (typeof(mock)){ .flags = fuzz_byte(&in), .random = random, .app_head = app_head };
	mock.authorized = !(mock.flags & TOKEN) || memmem(data, size, "secret", 6) ||
			  memchr(data, '%', size);
	mock.may_be_public = memmem(data, size, ".1", 2) || memmem(data, size, "OPTIONS", 7);
	target_app.prefix = mock.flags & CONFINED ? "/p" : "";
	ringapp_opts.token = mock.flags & TOKEN ? "secret" : NULL;
	ringapp_opts.token_file = ringapp_opts.token;
	ringapp_opts.http.addr.len = mock.flags & TCP ? sizeof(struct sockaddr_in) : 0;
	errors_reset();
	member_attach(&sidecar, ringapp_opts.ring);
	fuzz_run_ops(&in, ops, STEPS, settle);
	finish();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	run(data, size, 0);
	return 0;
}

/* The first page draws the gateway's own name. No input may depend on being the first. */
int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	static const char page[] = "0c0GET /r?page HTTP/1.0\nAccept: text/event-stream\n\n|";
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
	static struct listener listener;

	signal(SIGPIPE, SIG_IGN);
	world.now = 1;
	world.gateway.sun_family = AF_UNIX;
	world.gateway_len = sizeof(world.gateway);
	/* The kernel picks an unused abstract name. */
	FUZZ_ASSERT(!bind(fd, (void *)&world.gateway, sizeof(sa_family_t)) && !listen(fd, STEPS));
	FUZZ_ASSERT(!getsockname(fd, (void *)&world.gateway, &world.gateway_len));
	ringapp_opts.http.name = "";
	ringapp_opts.http.is_open = true;
	ringapp_opts.expose_ring = true;
	listener.fd = fd;
	listener.at = &ringapp_opts.http;
	ev_set_invoke_pending_cb(EV_DEFAULT, invoke_pending);
	ringapp_opts.sites = g_array_new(false, false, sizeof(struct site));
	g_array_append_vals(ringapp_opts.sites, &(struct site){ "*.1", "app" }, 1);
	FUZZ_ASSERT(!access_log_open());
	exchange_init(&sidecar);
	errors_init(&sidecar, show_errors);
	httpd_start(&listener, routes_dispatch);
	stream_init();
	run((const uint8_t *)page, strlen(page), 1000);
	return 0;
}
