// SPDX-License-Identifier: GPL-2.0-only
/*
 * Batched writes of a sidecar. The other tests' guests have one CPU, and so no helper threads.
 *
 *   wire_write() --> batch --> multisend_run() ==socket pairs==> the test
 */
#include <sched.h>
#include <sys/socket.h>

#include "socket/wire.h"
#include "../../lib/kself.h"
#include "../../lib/random.h"

#define LINKS		150	/* more than one batch holds */
#define ROUNDS		40
#define WRITE_MAX	9000	/* more than a batch takes, and than the socket holds */
#define TURNS_MAX	10000

struct link {
	struct wire *wire;
	int peer;
	size_t written;
	size_t received;
	bool drained;		/* the owner has run since the last write, with nothing unsent */
};

static struct link links[LINKS];

static size_t on_event(struct wire *w, const char *data, size_t len)
{
	((struct link *)w->owner)->drained = !wire_unsent(w);
	return len;
}

static void open_links(void)
{
	const int size = 2048;
	int fds[2];

	for (struct link *l = links; l < links + LINKS; l++) {
		CHECK(!socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds));
		CHECK(!setsockopt(fds[0], SOL_SOCKET, SO_SNDBUF, &size, sizeof(size)));
		*l = (struct link){ .wire = wire_new(fds[0], false), .peer = fds[1] };
		l->wire->batches = true;
		wire_set_owner(l->wire, on_event, l, 1);
	}
}

static char byte_at(const struct link *l, size_t offset)
{
	return offset % 251 + (l - links);
}

static void put(struct link *l, size_t len)
{
	static char data[WRITE_MAX];

	for (size_t i = 0; i < len; i++)
		data[i] = byte_at(l, l->written++);
	l->drained &= !len;
	wire_write(l->wire, data, len);
	l->drained |= len && !wire_unsent(l->wire);
}

/* Returns true if the peer has all data, and the owner knows it. */
static bool take(struct link *l)
{
	char data[WRITE_MAX];
	ssize_t n = read(l->peer, data, sizeof(data));
	bool same = true;

	for (ssize_t i = 0; i < n; i++)
		same &= data[i] == byte_at(l, l->received++);
	CHECK(same);
	return l->received == l->written && l->drained;
}

static bool turn(void)
{
	bool done = true;

	ev_run(EV_DEFAULT, EVRUN_NOWAIT);
	for (struct link *l = links; l < links + LINKS; l++)
		done &= take(l);
	return done;
}

TEST(writes_arrive_in_order_through_full_sockets)
{
	__u64 seed = 1;
	int turns = 0;

	open_links();
	for (int round = 0; round < ROUNDS; round++) {
		for (int i = 0; i < (round % 2 ? 3 : 30) * LINKS; i++) {
			struct link *l = links + next_random(&seed) % (round % 4 ? LINKS : 20);

			put(l, next_random(&seed) % (next_random(&seed) % 200 ? 300 : WRITE_MAX));
		}
		for (int i = next_random(&seed) % 20; i > 0; i--)
			turn();
	}
	while (!turn() && turns < TURNS_MAX)
		turns++;
	CHECK(turns < TURNS_MAX);
}

TEST(closing_sends_the_batched_write)
{
	char byte;

	open_links();
	put(&links[0], 10);
	put(&links[1], 20);
	CHECK(wire_unsent(links[0].wire) == 10);
	g_clear_pointer(&links[0].wire, wire_close);
	ev_run(EV_DEFAULT, EVRUN_NOWAIT);
	take(&links[0]);
	CHECK(links[0].received == 10 && !read(links[0].peer, &byte, 1));
	CHECK(take(&links[1]));
}

TEST(error_reaches_only_its_owner)
{
	open_links();
	for (int i = 0; i < LINKS; i++) {
		CHECK(i % 3 || !shutdown(links[i].peer, SHUT_RD));
		put(&links[i], 10);
	}
	turn();
	for (int i = 0; i < LINKS; i++) {
		CHECK(links[i].drained && links[i].wire->error == (i % 3 ? 0 : EPIPE));
		CHECK(links[i].received == (i % 3 ? 10 : 0));
	}
}

static __u64 status_of(const char *thread, const char *field, int base)
{
	g_autofree char *path = g_strdup_printf("/proc/self/task/%s/status", thread);
	g_autofree char *text = NULL;

	CHECK(g_file_get_contents(path, &text, NULL, NULL));
	return strtoull(strstr(text, field) + strlen(field), NULL, base);
}

static void send_full_batches(void)
{
	for (int i = 0; i < LINKS; i++)
		put(&links[i], 1);
	turn();
}

/* Returns true if the thread has gone to sleep five more times while full batches were sent. */
static bool wakes_again(const char *thread)
{
	const char *sleeps = "\nvoluntary_ctxt_switches:";
	__u64 goal = status_of(thread, sleeps, 10) + 5;
	int turns;

	for (turns = 0; turns < TURNS_MAX && status_of(thread, sleeps, 10) < goal; turns++)
		send_full_batches();
	return turns < TURNS_MAX;
}

TEST(each_further_cpu_has_a_helper_without_signals)
{
	g_autoptr(GDir) threads = NULL;
	const char *thread;
	bool is_helper;
	cpu_set_t cpus;
	int count = 0;

	open_links();
	for (int round = 0; round < ROUNDS; round++)
		send_full_batches();
	threads = g_dir_open("/proc/self/task", 0, NULL);
	CHECK(!sched_getaffinity(0, sizeof(cpus), &cpus));
	for (; (thread = g_dir_read_name(threads)); count++) {
		is_helper = atoi(thread) != getpid();
		CHECK((status_of(thread, "SigBlk:", 16) >> (SIGALRM - 1) & 1) == is_helper);
		CHECK(!is_helper || wakes_again(thread));
	}
	CHECK(count == MIN(CPU_COUNT(&cpus), 4));
}

TEST_HARNESS_MAIN
