// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Transports for the code that the manual teaches: dmring_connect() with default options
 *
 *   connect        dmring_publish_wait() or dmring_send_wait(), and a blocking dmring_next()
 *   connect-call   dmring_call(), or dmring_call_queue() for many requests in flight
 *   connect-job    dmring_call_queue() for pipelined jobs, or dmring_publish_wait() to a group
 *   epoll, epoll-call
 *                  The same in an event loop, which reads until nothing is left.
 *   reconnect      dmring_connect(), dmring_subscribe() and dmring_detach()
 *
 * A case with headers uses the functions that end in _with.
 */
#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <dmring.h>

#include "bench.h"
#include "headers.h"
#include "topics.h"

#define RETRY_US	1000
#define JOB_HEADS	256	/* maximum header bytes of a request */
#define TRAITS		(BENCH_NETWORK | BENCH_ENCRYPTS | BENCH_HEADERS)

/* A process has only one end. */
static struct dmring *ring;
static const char *service;
static int epoll_fd = -1;
static __u64 cap;		/* of the request being served */
static __u64 asked;
static void *reply;		/* from dmring_call(), until recv() delivers it */
static ssize_t reply_len;

static int result(int err, const char *what)
{
	return err < 0 ? bench_fail(-err, "%s: %s", what, dmring_why()) : 0;
}

static int open_loop(void)
{
	struct epoll_event event = { .events = EPOLLIN };

	epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	if (epoll_fd < 0 || epoll_ctl(epoll_fd, EPOLL_CTL_ADD, dmring_read_fd(ring), &event))
		return bench_fail(errno, "epoll");
	return 0;
}

static int connection_open(struct bench_end *e)
{
	const struct bench_case *c = e->c;
	bool has_loop = c->t == &bench_epoll || c->t == &bench_epoll_call;
	int err = result(dmring_connect(&ring, c->ring, NULL, 0), c->ring);

	if (err || (e->who == BENCH_SENDER && !bench_has_replies(c)))
		return err;

	if (c->topics)
		err = dmring_subscribe(ring, BENCH_PREFIX, BENCH_PREFIX_LEN, DMRING_PREFIX);
	if (err)
		return result(err, "subscribe");

	return has_loop ? open_loop() : 0;
}

static void connection_close(struct bench_end *e)
{
	result(dmring_detach(ring), "detach");
	free(reply);
}

static __attribute((noinline)) int await_event(const struct dmring_msg **m)
{
	struct epoll_event event;
	int err;

	do {
		if (epoll_wait(epoll_fd, &event, 1, dmring_until(ring)) < 0)
			return -errno;
		err = dmring_next(ring, m, 0);
	} while (err == -ETIMEDOUT);
	return err;
}

static inline int next(const struct dmring_msg **m)
{
	int err = dmring_next(ring, m, epoll_fd < 0 ? -1 : 0);

	return result(err == -ETIMEDOUT ? await_event(m) : err, "receive");
}

static int check_headers(const struct bench_case *c, const struct dmring_msg *m)
{
	return bench_check_header_text(c, m->data, dmring_headers(ring, m));
}

/*
 * Messages
 */

static inline int publish(const struct bench_case *c, const char *topic, size_t topic_len,
			  const void *data, size_t len)
{
	const char *headers = bench_header_text(c, data);

	if (headers)
		return dmring_publish_with(ring, topic, topic_len, data, len, -1, headers);
	if (topic_len)
		return dmring_publish_wait(ring, topic, topic_len, data, len, -1);
	return dmring_send_wait(ring, data, len, -1);
}

static int message_send(struct bench_end *e, const void *data, size_t len)
{
	return result(publish(e->c, NULL, 0, data, len), "send");
}

static int message_publish(struct bench_end *e, const void *data, size_t len)
{
	const char *topic = bench_topic(e->c, data);

	return result(publish(e->c, topic, BENCH_TOPIC_LEN, data, len), "publish");
}

static int message_confirm(struct bench_end *e)
{
	return result(dmring_flush(ring, -1), "flush");
}

static int message_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	const struct dmring_msg *m;
	int err = 0;

	while (max-- && !err) {
		err = next(&m);
		if (!err && e->c->topics)
			err = bench_check_ring_topic(e->c, m);
		if (!err && e->c->headers)
			err = check_headers(e->c, m);
		if (!err)
			err = sink(arg, m->data, m->len);
	}
	return err;
}

#define MESSAGES(title) {								\
	.name = title,									\
	.shapes = BENCH_ONE_WAY | _BITUL(BENCH_CONFIRMED),				\
	.traits = TRAITS | BENCH_MANY_RECEIVERS | BENCH_TOPICS,				\
	.servers = BENCH_DMRING_SERVERS,						\
	.open = connection_open,							\
	.close = connection_close,							\
	.send = message_send,								\
	.publish = message_publish,							\
	.confirm = message_confirm,							\
	.recv = message_recv,								\
}

const struct bench_transport bench_connect = MESSAGES("connect");
const struct bench_transport bench_epoll = MESSAGES("epoll");

/*
 * Calls
 */

static bool calls_and_waits(const struct bench_end *e)
{
	return e->who == BENCH_SENDER && e->c->shape == BENCH_ROUNDTRIP && epoll_fd < 0;
}

static int start_server(void)
{
	int err = result(dmring_offer(ring, service, NULL), "offer");
	const struct dmring_msg *m;

	if (!err)
		err = next(&m);
	return err ?: result(dmring_reply(ring, m->ref, "", 0), "reply");
}

/* The client repeats an empty request until the offer has reached its host. */
static int call_connect(struct bench_end *e)
{
	service = e->c->apart ? "apart" : BENCH_SERVICE;
	if (e->who != BENCH_SENDER)
		return start_server();

	reply = malloc(e->c->size);
	if (!reply)
		return bench_fail(ENOMEM, "buffer");

	while ((reply_len = dmring_call(ring, service, "", 0, reply, 0, -1)) == -ESRCH)
		usleep(RETRY_US);
	return result(reply_len, "request");
}

static inline int queue(const struct bench_case *c, const void *data, size_t len, __u64 cookie,
			unsigned int flags)
{
	const char *headers = bench_header_text(c, data);

	if (headers)
		return dmring_call_queue_with(ring, service, data, len, cookie, flags, -1, headers);
	return dmring_call_queue(ring, service, data, len, cookie, flags, -1);
}

static ssize_t call_with_headers(const struct bench_case *c, const void *data, size_t len)
{
	struct dmring_call_args args = {
		.size = sizeof(args), .headers = bench_header_text(c, data),
	};

	return dmring_call_with(ring, service, data, len, reply, c->size, -1, &args);
}

static int call_send(struct bench_end *e, const void *data, size_t len)
{
	if (e->who != BENCH_SENDER)
		return result(dmring_reply_wait(ring, cap, data, len, -1), "reply");
	if (!calls_and_waits(e))
		return result(queue(e->c, data, len, ++asked, 0), "call");

	if (e->c->headers)
		reply_len = call_with_headers(e->c, data, len);
	else
		reply_len = dmring_call(ring, service, data, len, reply, e->c->size, -1);
	return result(reply_len, "call");
}

static int call_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	const struct dmring_msg *m;
	int err;

	if (calls_and_waits(e))
		return sink(arg, reply, reply_len);

	err = next(&m);
	if (err)
		return err;
	if (m->error)
		return bench_fail(-m->error, "request failed");

	if (e->c->headers && e->who != BENCH_SENDER && check_headers(e->c, m))
		return -EBADMSG;

	cap = m->ref;
	return sink(arg, m->data, m->len);
}

#define CALLS(title) {							\
	.name = title,							\
	.shapes = BENCH_CALLS,						\
	.traits = TRAITS | BENCH_QUEUES,				\
	.servers = BENCH_DMRING_SERVERS,				\
	.open = connection_open,					\
	.connect = call_connect,					\
	.close = connection_close,					\
	.send = call_send,						\
	.recv = call_recv,						\
}

const struct bench_transport bench_connect_call = CALLS("connect-call");
const struct bench_transport bench_epoll_call = CALLS("epoll-call");

/*
 * Jobs
 */

static int queue_job(const struct bench_case *c, const void *data, size_t len)
{
	int err;

	do {
		err = queue(c, data, len, 0, DMRING_REQUEST_ONE_WAY);
		if (err != -EAGAIN)
			break;
		err = dmring_wait(ring, DMRING_WAIT_WRITE, JOB_HEADS + len, -1);
	} while (!err);
	return result(err, "job");
}

static int job_send(struct bench_end *e, const void *data, size_t len)
{
	static const char topic[] = BENCH_GROUP_TOPIC;

	if (e->c->shape == BENCH_JOBS)
		return queue_job(e->c, data, len);
	return result(publish(e->c, topic, sizeof(topic) - 1, data, len), topic);
}

const struct bench_transport bench_connect_job = {
	.name = "connect-job",
	.shapes = BENCH_WORK,
	.traits = TRAITS | BENCH_BUFFERS,
	.servers = BENCH_DMRING_SERVERS,
	.open = connection_open,
	.connect = call_connect,
	.close = connection_close,
	.send = job_send,
	.flush = message_confirm,
	.recv = message_recv,
};

/*
 * Connecting
 */

static int reconnect(struct bench_end *e, const void *data, size_t len)
{
	int err = dmring_connect(&ring, e->c->ring, NULL, 0);

	if (!err)
		err = dmring_subscribe(ring, BENCH_PREFIX, BENCH_PREFIX_LEN, 0);
	return result(err ?: dmring_detach(ring), e->c->ring);
}

const struct bench_transport bench_reconnect = {
	.name = "reconnect",
	.shapes = _BITUL(BENCH_CONNECTS),
	.traits = BENCH_NETWORK | BENCH_ENCRYPTS,
	.servers = BENCH_DMRING_SERVERS,
	.send = reconnect,
};
