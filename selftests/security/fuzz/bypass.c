// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: a pipe of ringapp with its bypasses. The input is the other ringapp and the client.
 *
 * It is a list of operations: a letter of ops[] and its arguments. All sockets are Unix sockets of
 * this process, and the relay is a mock.
 *
 * Covers: services/ringapp/relay/bypass.c services/ringapp/relay/pipe.c
 * Covers: services/ringapp/socket/splice.c
 * Links: services/ringapp/protocol/http2.c
 * Links: services/ringapp/socket/[mtw]*.c services/ringapp/util/worker.c common/util/[a-z]*.c common/text/[a-z]*.c
 */
#include <signal.h>
#include <sys/un.h>
#include <unistd.h>

#include "options/options.h"
#include "relay/relay.h"
#include "fuzz.h"

#define TYPE		(SOCK_STREAM | SOCK_NONBLOCK)
#define KEY_SIZE	16
#define OFFER_SIZE	(2 + 2 * KEY_SIZE)
#define GREETING_SIZE	(16 << 10)
#define BULK		(1024 << 10)
#define STEPS		32
#define ROUNDS		8

enum { CLIENT, IN, OUT, SOCKETS };

struct ringapp_opts ringapp_opts = { .timeout = 30 };

static struct {
	struct pipe pipe;
	struct trunk trunk;
	bool closed;
	int fds[SOCKETS];		/* the input's ends; 0 if closed */
	char offers[SOCKETS][OFFER_SIZE];
	bool proven[SOCKETS];		/* the input has sent the key */
	bool switched;			/* the input has sent FRAME_SWITCH */
	bool ended;			/* and FRAME_END */
	bool bypassed;			/* from the pipe's FRAME_SWITCH to FRAME_RESUME */
} mock;

static char block[64 << 10];

static void set_fd(int which, int fd)
{
	if (mock.fds[which])
		close(mock.fds[which]);
	mock.fds[which] = fd;
}

static int new_pair(int which)
{
	int fds[2];

	FUZZ_ASSERT(!socketpair(AF_UNIX, TYPE, 0, fds));
	set_fd(which, fds[0]);
	return fds[1];
}

int __wrap_wire_tune(int fd) { return 0; }
double trunk_timeout(void) { return 30; }
bool path_find(struct path *p, __u64 process) { return true; }
void path_report_blocked(struct member *m) { }
int path_connect(const struct path *p, in_port_t port) { return port ? new_pair(IN) : -1; }

int path_listen(const struct path *p, in_port_t *port)
{
	struct sockaddr_un at = { AF_UNIX };
	socklen_t len = sizeof(at);
	int fd = socket(AF_UNIX, TYPE, 0);

	set_fd(OUT, socket(AF_UNIX, TYPE, 0));
	mock.proven[OUT] = false;
	FUZZ_ASSERT(!bind(fd, (void *)&at, sizeof(at.sun_family)) && !listen(fd, 1) &&
		    !getsockname(fd, (void *)&at, &len));
	FUZZ_ASSERT(!connect(mock.fds[OUT], (void *)&at, len));
	return fd;
}

void relay_attach(struct relay *r, const struct relay_ops *ops, struct trunk *t, __u64 id)
{
	*r = (struct relay){ .ops = ops, .trunk = t };
}

void relay_signal(struct relay *r, enum frame_type type, const void *data, size_t len)
{
	if (type == FRAME_BYPASS)
		memcpy(mock.offers[OUT], data, len);
	FUZZ_ASSERT(type != FRAME_SWITCH || (mock.proven[OUT] && !r->sent_end));
	mock.bypassed |= type == FRAME_SWITCH;
}

void relay_end(struct relay *r)
{
	FUZZ_ASSERT(!mock.bypassed);
	r->sent_end = true;
}

void relay_send(struct relay *r, const char *data, size_t len)
{
	FUZZ_ASSERT(!len || !mock.bypassed);
}

size_t relay_room(struct relay *r) { return r->sent_end ? 0 : BULK; }
void relay_consume(struct relay *r, size_t len) { }
void relay_close(struct relay *r) { }

static void on_closed(struct pipe *p, const char *reason)
{
	mock.closed = true;
}

static void settle(void)
{
	for (int i = 0; i < ROUNDS; i++)
		ev_run(EV_DEFAULT, EVRUN_NOWAIT);
}

/* The other end may be full or closed. */
static void put(int which, const void *data, size_t len)
{
	if (mock.fds[which])
		send(mock.fds[which], data, len, 0);
}

static void give_frame(enum frame_type type, const void *data, size_t len)
{
	mock.pipe.relay.ops->bypass(&mock.pipe.relay, &(struct frame){ 0, type, len, data });
}

/* Argument: the bytes, up to "|" */
static void op_offer(struct fuzz_input *in)
{
	size_t len;
	char *data = fuzz_text(in, '|', &len);

	memcpy(mock.offers[IN], data, MIN(len, OFFER_SIZE));
	give_frame(FRAME_BYPASS, data, len);
	free(data);
}

static void op_switch(struct fuzz_input *in)
{
	mock.switched = true;
	give_frame(FRAME_SWITCH, NULL, 0);
}

static void op_resume(struct fuzz_input *in)
{
	mock.bypassed = false;
	give_frame(FRAME_RESUME, NULL, 0);
}

static void op_broken(struct fuzz_input *in)
{
	give_frame(FRAME_BROKEN, NULL, 0);
	settle();
	FUZZ_ASSERT(mock.closed);
}

static void op_end(struct fuzz_input *in)
{
	mock.ended = true;
	mock.pipe.relay.got_end = true;
	mock.pipe.relay.ops->changed(&mock.pipe.relay);
}

/* Argument: "0" for the right greeting; otherwise which byte is wrong */
static void op_greet(struct fuzz_input *in)
{
	char greeting[GREETING_SIZE] = {};
	uint8_t wrong = fuzz_byte(in) - '0';

	memcpy(greeting, mock.offers[IN] + 2, KEY_SIZE);
	greeting[wrong] ^= !!wrong;
	mock.proven[IN] |= !wrong;
	put(IN, greeting, sizeof(greeting));
}

static void op_answer(struct fuzz_input *in)
{
	mock.proven[OUT] = true;
	put(OUT, mock.offers[OUT] + 2 + KEY_SIZE, KEY_SIZE);
}

/* Arguments: the socket, and the length in units of 256 bytes, or 16 bytes for 0 */
static void op_write(struct fuzz_input *in)
{
	int which = fuzz_byte(in) % SOCKETS;

	put(which, block, fuzz_byte(in) << 8 ?: KEY_SIZE);
}

static void op_bulk(struct fuzz_input *in)
{
	for (size_t sent = 0; sent < 2 * BULK && !mock.closed; sent += sizeof(block)) {
		put(CLIENT, block, sizeof(block));
		ev_run(EV_DEFAULT, EVRUN_NOWAIT);
	}
}

/* Nothing comes through the relay, so the client's data is from a bypass. Only a reset ends it. */
static void op_read(struct fuzz_input *in)
{
	static char got[BULK];
	int which = fuzz_byte(in) % SOCKETS;
	ssize_t n = mock.fds[which] ? recv(mock.fds[which], got, sizeof(got), 0) : -1;

	if (which == CLIENT && n >= 0)
		FUZZ_ASSERT(n ? mock.proven[IN] && mock.switched : mock.ended || mock.closed);
}

static void op_shut(struct fuzz_input *in)
{
	int fd = mock.fds[fuzz_byte(in) % SOCKETS];

	if (fd)
		shutdown(fd, SHUT_WR);
}

static void op_close(struct fuzz_input *in)
{
	set_fd(fuzz_byte(in) % SOCKETS, 0);
}

static void (*const ops[FUZZ_OPS])(struct fuzz_input *in) = {
	[FUZZ_OP('a')] = op_answer,
	[FUZZ_OP('b')] = op_bulk,
	[FUZZ_OP('c')] = op_close,
	[FUZZ_OP('e')] = op_end,
	[FUZZ_OP('g')] = op_greet,
	[FUZZ_OP('h')] = op_shut,
	[FUZZ_OP('k')] = op_broken,
	[FUZZ_OP('o')] = op_offer,
	[FUZZ_OP('r')] = op_read,
	[FUZZ_OP('s')] = op_switch,
	[FUZZ_OP('u')] = op_resume,
	[FUZZ_OP('w')] = op_write,
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };

	signal(SIGPIPE, SIG_IGN);
	memset(block, 'x', sizeof(block));
	memset(&mock, 0, sizeof(mock));
	pipe_start(&mock.pipe, wire_new(new_pair(CLIENT), false), &mock.trunk, 0, on_closed);
	for (int steps = STEPS; in.size && steps && !mock.closed; steps--) {
		uint8_t op = FUZZ_OP(fuzz_byte(&in));

		if (ops[op])
			ops[op](&in);
		settle();
	}
	if (!mock.closed)
		pipe_reset(&mock.pipe, NULL);
	for (int i = 0; i < SOCKETS; i++)
		set_fd(i, 0);
	return 0;
}
