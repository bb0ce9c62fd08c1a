/* SPDX-License-Identifier: GPL-2.0-only */
/* What the tests of connections share. Each test has a ring of its own. */
#ifndef SELFTESTS_CONNECT_HELPERS_H
#define SELFTESTS_CONNECT_HELPERS_H

#include <pthread.h>

#include <dmring.h>

#include "selftests/lib/kself.h"
#include "selftests/lib/rig.h"

#define WAIT_MS		60000

#define ASSERT_OK(call)	({ ASSERT_EQ(0, (call)) TH_LOG("%s", dmring_why()); })

extern char ring[DMRING_NAME_SIZE];

/* Create the ring, with default options. The end of the test deletes it. */
void add_ring(void);
void add_ring_with(const struct rig_conf *conf);
void recreate_ring(void);

/* For tests with a daemon of their own, which the end of the test kills */
void name_daemon(void);
void start_daemon(void);
/* Returns when SIGSTOP or SIGKILL has taken effect. */
void signal_daemon(int sig);

struct dmring *attach(unsigned int flags);
struct dmring *connect_with(struct dmring_opts opts);
#define connection(...)	connect_with((struct dmring_opts){ __VA_ARGS__ })
#define SERVES(name)	.flags = DMRING_SEND_ONLY, .services = (const char *[]){ name, NULL }
void await_reconnects(struct dmring *r, uint64_t count);

void publish(struct dmring *r, const char *topic, const char *text);
const struct dmring_msg *expect_next(struct dmring *r, int type, const char *text);
/* The result of dmring_next() */
int next_within(struct dmring *r, int ms);
short poll_events(int fd, short events, int ms);

struct dmring_result *begin(struct dmring *r, const char *service, const char *text);
/* Wait for the call and end it. @text is its reply, or a part of its error message. */
void expect_result(struct dmring_result *call, int error, const char *text);
/* Fill the input space of @r to the last byte, with requests to a @service that never reads. */
void block_input(struct dmring *r, const char *service);

/* A thread that replies to each request with its data, until stop_echo() */
struct echo {
	struct dmring *r;
	pthread_t thread;
};

struct echo start_echo(struct dmring *r);
void stop_echo(struct echo echo);

#endif /* SELFTESTS_CONNECT_HELPERS_H */
