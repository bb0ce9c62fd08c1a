// SPDX-License-Identifier: GPL-2.0-only
/*
 * Blocked requests that wait for different resources. No waiter is blocked by another's need,
 * misses a resource that it could use, or keeps other waiters awake.
 *
 *	c, d --- requests ---> s, and in some tests t
 */
#include <sched.h>
#include <sys/epoll.h>
#include <time.h>

#include "../lib/calls.h"
#include "uring.h"

#define HALF	131072	/* of a ring's call table */
#define CROWD	2	/* clients whose calls fill that */
#define FULL	(HALF / DMRING_CALLS_MAX)	/* servers that hold those */
#define SERVERS	(FULL + 2)	/* and two for clients within their quota */
#define MEMBERS	(4 + CROWD + SERVERS)
#define SHARE	(HALF / 2 / MEMBERS)	/* of the next quarter */

FIXTURE(waiting) {
	CALL_MEMBERS;
	struct dmring *client[CROWD];
	struct dmring *server[SERVERS];
};

FIXTURE_SETUP(waiting)
{
	set_up_calls(self);
}

FIXTURE_WITHOUT_TEARDOWN(waiting)

/* Read all pending requests at once and return their number. */
static int take_all(struct dmring *r)
{
	struct dmring_msg m;
	int n = 0;

	while (!dmring_peek(r, &m))
		n++;
	dmring_release(r);
	return n;
}

/* A request that waits for a server's call limit does not block one-way requests. */
TEST_F(waiting, call_limit_does_not_block_one_way)
{
	uint64_t caps[DMRING_CALLS_MAX], i, n = 40, seen = 0;
	char text[512] = "";
	struct dmring_msg m;

	for (i = 0; i < DMRING_CALLS_MAX; i++) {
		ASSERT_EQ(0, ask(self->c, "held", i, 0, -1));
		caps[i] = expect_request(self->s, "held");
	}
	ASSERT_EQ(0, ask(self->t, "waits", 1, 0, -1));
	settle(self->t);
	memset(text, 'x', sizeof(text) - 1);
	for (i = 0; i < n; i++)
		ASSERT_EQ(0, ask(self->d, text, i, DMRING_REQUEST_ONE_WAY, -1));
	expect_nothing(self->t);
	while (seen < n) {
		ASSERT_EQ(0, peek_wait(self->s, &m, WAIT_MS))
			TH_LOG("%llu", (unsigned long long)seen);
		/* read everything, so that free space is signalled only once */
		do {
			EXPECT_EQ(sizeof(text) - 1, m.len);
			seen++;
		} while (!dmring_peek(self->s, &m));
		ASSERT_EQ(0, dmring_release(self->s));
	}
	expect_nothing(self->s);
	ASSERT_EQ(0, dmring_reply(self->s, caps[0], "", 0));
	serve_request(self->s, "waits", "done");
	expect_reply(self->t, 1, 0, "done");
}

/* Does a server take the request of c before it expires? */
static bool is_taken(FIXTURE_DATA(waiting) *self, const char *text)
{
	uint64_t served = rig_ring_stat(self->name, DMRING_A_STAT_SERVED);
	struct dmring_ev ev = {};

	ASSERT_EQ(0, ask(self->c, text, 0, DMRING_REQUEST_ONE_WAY, 100));
	ASSERT_TRUE(rig_within(WAIT_MS, !dmring_event(self->c, &ev) ||
			       rig_ring_stat(self->name, DMRING_A_STAT_SERVED) > served));
	if (!ev.what)
		return true;
	ASSERT_EQ(DMRING_EV_UNDELIVERED, ev.what);
	ASSERT_EQ(ETIMEDOUT, ev.reason);
	return false;
}

/*
 * The first waiter is itself a server and can only use t. When s reads, which it does only once,
 * the space must go to the second waiter.
 */
TEST_F(waiting, waiters_need_different_servers)
{
	char text[512] = "";
	int n, late = 0;

	memset(text, 'x', sizeof(text) - 1);
	ASSERT_EQ(0, dmring_offer(self->t, "work", NULL));
	/* until three in a row expire: a single one may expire before it reaches the ring */
	for (n = 0; n < 200 && late < 3; n++)
		late = is_taken(self, text) ? 0 : late + 1;
	ASSERT_EQ(3, late);
	ASSERT_EQ(0, ask(self->s, text, 1000, DMRING_REQUEST_ONE_WAY, -1));
	settle(self->s);
	ASSERT_EQ(0, ask(self->d, text, 1001, DMRING_REQUEST_ONE_WAY, -1));
	settle(self->d);
	rig_sleep(100);
	ASSERT_LT(5, take_all(self->s));
	expect_request(self->s, text);
	expect_nothing(self->s);
}

/* Total CPU time (jiffies) */
static unsigned long long machine_busy(void)
{
	unsigned long long user, nice, sys, idle, io, irq, soft;
	FILE *f = fopen("/proc/stat", "r");
	int n = f ? fscanf(f, "cpu %llu %llu %llu %llu %llu %llu %llu", &user, &nice, &sys, &idle,
			   &io, &irq, &soft) : 0;

	if (f)
		fclose(f);
	return n == 7 ? user + nice + sys + irq + soft : 0;
}

/* dmring-host shares its machine with other programs, so only its own time counts. */
static unsigned long long busy(struct dmring *r)
{
	pid_t daemon = rig_daemon_of(rig_file_of(r));
	struct timespec used;
	clockid_t clock;

	if (!daemon)
		return machine_busy();
	ASSERT_EQ(0, clock_getcpuclockid(daemon, &clock) ?: clock_gettime(clock, &used));
	return used.tv_sec * 100 + used.tv_nsec / 10000000;
}

static void hold(struct dmring *client, struct dmring *server, int n)
{
	char name[16];
	int i;

	snprintf(name, sizeof(name), "held%u", dmring_id(server));
	ASSERT_EQ(0, dmring_offer(server, name, NULL));
	for (i = 0; i < n; i++)
		ASSERT_TRUE(rig_within(WAIT_MS,
				       !dmring_call_start(client, name, "h", 1, i, 0, -1)));
}

/* Half of the table is taken, and @d has used up its share of the other half. */
static void fill_table(FIXTURE_DATA(waiting) *self)
{
	int i;

	for (i = 0; i < SERVERS; i++)
		self->server[i] = join_calls(self->name, .out_size = 128 << 10);
	for (i = 0; i < CROWD; i++)
		self->client[i] = join_calls(self->name);
	for (i = 0; i < FULL; i++)
		hold(self->client[i % CROWD], self->server[i], DMRING_CALLS_MAX);
	/* If d overtook requests of the crowd, those would be beyond the crowd's share. */
	ASSERT_TRUE(are_open(self->name, HALF));
	hold(self->d, self->server[FULL], SHARE);
	ASSERT_TRUE(are_open(self->name, HALF + SHARE));
}

/* Whatever one client uses, the others get their share, even after clients have left. */
TEST_F(waiting, each_client_has_a_quota)
{
	struct dmring *other;
	uint64_t i;

	fill_table(self);
	other = self->server[FULL + 1];
	ASSERT_EQ(0, dmring_call_start(self->d, "work", "d", 1, 5000, 0, -1));
	expect_nothing(self->s);
	ASSERT_EQ(0, dmring_offer(other, "else", NULL));
	/* The input space fills up if the ring's thread has the lock meanwhile. */
	for (i = 0; i < SHARE; i++)
		ASSERT_TRUE(rig_within(WAIT_MS,
				       !dmring_call_start(self->c, "else", "c", 1, i, 0, -1)));
	for (i = 0; i < SHARE; i++) {
		serve_request(other, "c", "r");
		expect_reply(self->c, i, 0, "r");
	}
	expect_nothing(self->s);
	/* their requests that servers still hold no longer belong to any client */
	for (i = 0; i < CROWD; i++)
		leave(&self->client[i]);
	expect_request(self->s, "d");
}

/* A member that leaves with many unsent requests gets none of the second half of the table. */
TEST_F(waiting, departed_member_has_no_quota)
{
	int i;

	fill_table(self);
	for (i = 0; i < 100; i++)
		ASSERT_EQ(0, ask(self->d, "d", i, 0, -1));
	leave(&self->d);
	EXPECT_TRUE(are_open(self->name, HALF));
	expect_nothing(self->s);
	ASSERT_EQ(0, dmring_call_start(self->c, "work", "c", 1, 1, 0, WAIT_MS));
	serve_request(self->s, "c", "r");
	expect_reply(self->c, 1, 0, "r");
}

/* A client that keeps signalling that it has read, but has not, or refills the space at once */
struct pretender {
	struct rig_member m;
	bool stop;
};

static void *pretend(void *arg)
{
	struct pretender *p = arg;

	while (!__atomic_load_n(&p->stop, __ATOMIC_ACQUIRE)) {
		__atomic_store_n(&p->m.user->out_head, DMRING_ALIGN, __ATOMIC_SEQ_CST);
		rig_submit(&p->m);
		rig_sleep(20);
		__atomic_store_n(&p->m.user->out_head, 0, __ATOMIC_SEQ_CST);
		rig_submit(&p->m);
		rig_sleep(20);
	}
	return NULL;
}

static void write_raw(struct rig_member *m, const char *service, uint64_t cookie)
{
	struct dmring_in_request req = { .cookie = cookie };
	const struct dmring_in_rec rec = { .len = sizeof(req), .type = DMRING_REC_REQUEST };

	strcpy(req.service, service);
	memcpy(m->in + m->in_tail, &rec, sizeof(rec));
	memcpy(m->in + m->in_tail + sizeof(rec), &req, sizeof(req));
	m->in_tail += sizeof(rec) + sizeof(req);
}

static void ask_raw(struct rig_member *m, uint64_t cookie)
{
	write_raw(m, "work", cookie);
	__atomic_store_n(&m->user->in_tail, m->in_tail, __ATOMIC_RELEASE);
	ASSERT_EQ(0, rig_submit(m));
}

TEST_F(waiting, for_one_that_pretends_to_read)
{
	static const char text[3000];
	struct pretender p = { .m.at.out_size = 4096 };
	pthread_t thread;
	uint64_t i;

	ASSERT_EQ(0, rig_attach(&p.m, self->name, DMRING_ATTACH_CALLS));
	ASSERT_EQ(0, rig_map(&p.m));
	for (i = 0; i < 2; i++)
		ask_raw(&p.m, i);
	ASSERT_EQ(0, dmring_call_start(self->d, "work", "d", 1, 2, 0, -1));
	thread = start_thread(pretend, &p);
	for (i = 0; i < 2; i++)
		ASSERT_EQ(0, dmring_reply(self->s, expect_request(self->s, ""), text,
					  sizeof(text)));
	serve_request(self->s, "d", "r");
	expect_reply(self->d, 2, 0, "r");
	__atomic_store_n(&p.stop, true, __ATOMIC_RELEASE);
	pthread_join(thread, NULL);
}

#define FILLS	8000	/* requests that fail at once */

/* The replies to 64 of them, one turn's worth, fill half of its output space. */
static void *read_and_fill(void *arg)
{
	struct pretender *p = arg;
	uint64_t head = 0;

	while (!__atomic_load_n(&p->stop, __ATOMIC_ACQUIRE)) {
		head += p->m.at.out_size / 2;
		__atomic_store_n(&p->m.user->out_head, head, __ATOMIC_SEQ_CST);
		rig_submit(&p->m);
		rig_sleep(100);
	}
	return NULL;
}

TEST_F(waiting, for_one_that_reads_and_fills)
{
	static const char text[1000];
	struct pretender p = { .m.at.out_size = 4096, .m.at.in_size = 1 << 20 };
	pthread_t thread;
	int i;

	ASSERT_EQ(0, rig_attach(&p.m, self->name, DMRING_ATTACH_CALLS));
	ASSERT_EQ(0, rig_map(&p.m));
	for (i = 0; i < FILLS; i++)
		write_raw(&p.m, i ? "nobody" : "work", i);
	ASSERT_LE(p.m.in_tail, p.m.at.in_size);
	__atomic_store_n(&p.m.user->in_tail, p.m.in_tail, __ATOMIC_RELEASE);
	ASSERT_EQ(0, rig_submit(&p.m));
	ASSERT_EQ(0, dmring_call_start(self->d, "work", "d", 1, 1, 0, -1));
	ASSERT_TRUE(are_open(self->name, 2));
	ASSERT_EQ(0, dmring_reply(self->s, expect_request(self->s, ""), text, sizeof(text)));
	thread = start_thread(read_and_fill, &p);
	serve_request(self->s, "d", "r");
	expect_reply(self->d, 1, 0, "r");
	/* it still has requests to send */
	EXPECT_LT(rig_ring_stat(self->name, DMRING_A_STAT_CALLS), FILLS);
	__atomic_store_n(&p.stop, true, __ATOMIC_RELEASE);
	pthread_join(thread, NULL);
}

/* One client waits for space and another for a table entry. Meanwhile the CPUs must be idle. */
TEST_F(waiting, for_space_and_for_a_table_entry)
{
	unsigned long long before, alone;
	char text[512], big[3000];
	struct dmring_msg m;
	int i;

	fill_table(self);
	hold(self->c, self->server[FULL + 1], SHARE);
	memset(text, 'x', sizeof(text));
	memset(big, 'y', sizeof(big));
	/* less space than the large request needs */
	for (i = 0; i < 12; i++)
		ASSERT_EQ(0, dmring_call_start(self->t, "work", text, sizeof(text), i,
					       DMRING_REQUEST_ONE_WAY, -1));
	before = busy(self->s);
	rig_sleep(2000);
	alone = busy(self->s) - before;
	ASSERT_EQ(0, dmring_call_start(self->c, "work", big, sizeof(big), 1, 0, -1));
	rig_sleep(100);
	ASSERT_EQ(0, dmring_call_start(self->d, "work", "s", 1, 2, 0, -1));
	rig_sleep(100);
	before = busy(self->s);
	rig_sleep(2000);
	/* one busy CPU would use about 200 */
	EXPECT_GT(alone + 100, busy(self->s) - before);
	EXPECT_EQ(12, take_all(self->s));
	/* now there is space, but no table entry */
	expect_nothing(self->s);
	leave(&self->server[0]);
	for (i = 0; i < 2; i++) {
		ASSERT_EQ(0, peek_wait(self->s, &m, WAIT_MS));
		ASSERT_EQ(DMRING_REC_REQUEST, m.type);
		ASSERT_EQ(0, dmring_reply(self->s, m.ref, m.data, m.len));
		ASSERT_EQ(0, dmring_release(self->s));
	}
	expect_reply(self->d, 2, 0, "s");
	ASSERT_EQ(0, peek_wait(self->c, &m, WAIT_MS));
	EXPECT_EQ(sizeof(big), m.len);
	EXPECT_EQ(0, memcmp(m.data, big, sizeof(big)));
	ASSERT_EQ(0, dmring_release(self->c));
}

/*
 * Free space: x sends until it is blocked, and y reads. Every report of free space must be true,
 * whatever was blocked and for whatever reason.
 */
struct scene {
	struct dmring *x;
	struct dmring *y;
	uint64_t cap;
};

static const char text[12000];

static int send_short(struct scene *s)
{
	return dmring_send(s->x, text, 500);
}

/* Longer than the input space */
static int send_long(struct scene *s)
{
	return dmring_send(s->x, text, sizeof(text));
}

static int send_request(struct scene *s)
{
	return dmring_call_start(s->x, "y", text, 500, 1, DMRING_REQUEST_ONE_WAY, -1);
}

/* y is serving the maximum number of requests */
static int send_call(struct scene *s)
{
	return dmring_call_start(s->x, "y", text, 100, 1, 0, -1);
}

static int send_reply(struct scene *s)
{
	return dmring_reply_part(s->x, s->cap, text, 500);
}

static const struct {
	const char *name;
	int (*send)(struct scene *s);
	size_t len;
	bool replies;		/* reading is not enough */
} ways[] = {
	{ "messages", send_short, 500, false },
	{ "long messages", send_long, sizeof(text), false },
	{ "requests", send_request, 500, false },
	{ "replies", send_reply, 500, false },
	{ "calls", send_call, 100, true },
};

static void read_on(struct scene *s, bool replies)
{
	struct dmring_msg m;

	while (!dmring_peek(s->y, &m)) {
		if (replies && m.ref && m.type == DMRING_REC_REQUEST)
			dmring_reply(s->y, m.ref, "", 0);
		dmring_release(s->y);
	}
}

/* Send until no more space becomes free. Every wait that ends must have been right. */
static void fill_up(struct scene *s, int way)
{
	int err, n = 0, in_vain = 0;

	do {
		while (!(err = ways[way].send(s)))
			n++;
		ASSERT_EQ(-EAGAIN, err);
		in_vain++;
		err = dmring_wait(s->x, DMRING_WAIT_WRITE, ways[way].len, 200);
	} while (!err && in_vain <= n);
	EXPECT_EQ(-ETIMEDOUT, err);
}

/* io_uring's task work interrupts epoll_wait() as a signal does, also after the ring is closed. */
static int wait_edge(int edge, int ms)
{
	struct epoll_event ev;

	return TEMP_FAILURE_RETRY(epoll_wait(edge, &ev, 1, ms));
}

static void tells_of_room(struct scene *s, int way)
{
	struct pollfd p = { .fd = dmring_fd(s->x), .events = POLLOUT };
	struct epoll_event ev = { .events = EPOLLOUT | EPOLLET };
	int edge = epoll_create1(0);
	struct uring u;
	uint64_t op;

	ASSERT_EQ(0, epoll_ctl(edge, EPOLL_CTL_ADD, p.fd, &ev));
	ASSERT_EQ(1, wait_edge(edge, WAIT_MS));
	ASSERT_EQ(0, uring_open(&u));
	u.events = POLLOUT;
	fill_up(s, way);
	while (wait_edge(edge, 0))
		;
	ASSERT_EQ(-EAGAIN, ways[way].send(s));
	EXPECT_EQ(0, poll(&p, 1, 0)) TH_LOG("%s", ways[way].name);
	EXPECT_EQ(0, wait_edge(edge, 50)) TH_LOG("%s", ways[way].name);
	ASSERT_EQ(1, uring_put(&u, IORING_OP_POLL_ADD, p.fd, NULL, 0));
	read_on(s, ways[way].replies);
	EXPECT_EQ(1, wait_edge(edge, WAIT_MS)) TH_LOG("%s", ways[way].name);
	EXPECT_EQ(1, poll(&p, 1, WAIT_MS)) TH_LOG("%s", ways[way].name);
	EXPECT_EQ(POLLOUT, uring_get(&u, &op) & POLLOUT);
	EXPECT_EQ(0, dmring_wait(s->x, DMRING_WAIT_WRITE, ways[way].len, WAIT_MS));
	EXPECT_EQ(0, ways[way].send(s)) TH_LOG("%s", ways[way].name);
	close(u.fd);
	close(edge);
}

TEST(free_space_is_reported)
{
	struct scene s;

	for (size_t i = 0; i < ARRAY_SIZE(ways); i++) {
		const char *name = add_ring(.log = 64 << 10, .slow_ms = 60000);

		s.x = join(name, .flags = DMRING_CALLS | DMRING_SEND_ONLY, .in_size = 4096);
		s.y = join_calls(name, .out_size = 1 << 18, .services = SERVICES("y"));
		ASSERT_EQ(0, dmring_offer(s.x, "x", NULL));
		ASSERT_EQ(0, dmring_call_start(s.y, "x", "", 0, 1, 0, -1));
		s.cap = expect_request(s.x, "");
		tells_of_room(&s, i);
	}
}

/*
 * Time namespaces: a container's clock may be a day ahead of the host's. Each member sees deadlines
 * by its own clock.
 *
 *	c or s, here --- "work" or "far" ---> its other side, a day ahead
 */
static int serve_one(struct dmring *r)
{
	struct dmring_msg m;
	int err = peek_wait(r, &m, WAIT_MS);
	int left = m.left_ms;

	if (!err)
		err = dmring_reply(r, m.ref, "", 0);
	dmring_release(r);
	return err || left <= 0 || left > WAIT_MS;
}

static int a_day_ahead(void *arg)
{
	struct dmring *r;
	char buf[1];

	if (try_attach(&r, arg, .flags = DMRING_CALLS) || dmring_offer(r, "far", NULL))
		return 1;
	if (dmring_call(r, "work", "", 0, buf, 0, WAIT_MS))
		return 2;
	/* the deadline is by this clock, not the host's, so it is not long past */
	if (dmring_call(r, "nobody", "", 0, buf, 0, WAIT_MS) != -ESRCH)
		return 3;
	return serve_one(r) ? 4 : dmring_detach(r);
}

static int go_ahead(void *arg)
{
	if (unshare(CLONE_NEWTIME) || !rig_write_file("/proc/self/timens_offsets", "monotonic 86400 0"))
		return 5;
	return rig_in_child(a_day_ahead, arg);
}

TEST_F(waiting, in_another_time_namespace)
{
	char buf[1];
	pid_t pid;

	if (access("/proc/self/ns/time", F_OK))
		SKIP(return, "this kernel has no time namespaces");
	pid = rig_child(go_ahead, (void *)self->name);
	EXPECT_EQ(0, serve_one(self->s));
	EXPECT_EQ(0, dmring_call(self->c, "far", "", 0, buf, 0, WAIT_MS))
		TH_LOG("%s", dmring_why());
	EXPECT_EQ(0, rig_wait(pid));
}

TEST_HARNESS_MAIN
