// SPDX-License-Identifier: GPL-2.0-only
#include "helpers.h"

#define MAX_QUEUED	10000	/* requests */
#define BLOCKED_MS	1000	/* without progress; longer than a busy daemon pauses */

char ring[DMRING_NAME_SIZE];
static pid_t daemon_pid;

static void clean_up(void)
{
	if (daemon_pid)
		kill(daemon_pid, SIGKILL);
	else
		rig_ring_del(ring);
}

void add_ring_with(const struct rig_conf *conf)
{
	snprintf(ring, sizeof(ring), "%s", rig_name("connect"));
	ASSERT_EQ(0, rig_ring_add(ring, conf));
	kself.cleanup = clean_up;
}

void add_ring(void)
{
	add_ring_with(&(struct rig_conf){ });
}

void recreate_ring(void)
{
	ASSERT_EQ(0, rig_ring_del(ring));
	add_ring();
}

void name_daemon(void)
{
	char name[32];

	snprintf(name, sizeof(name), "@connect-%d", getpid());
	setenv("DMRING_HOST", name, 1);
	snprintf(ring, sizeof(ring), "%s", rig_name("connect"));
}

void start_daemon(void)
{
	int fd;

	ASSERT_EQ(0, system("selftests/harness/native/daemon"));
	fd = rig_open();
	daemon_pid = rig_daemon_of(fd);
	rig_close(fd);
	add_ring();
}

void signal_daemon(int sig)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/status", daemon_pid);
	ASSERT_EQ(0, kill(daemon_pid, sig));

	if (sig == SIGSTOP)
		ASSERT_TRUE(rig_within(WAIT_MS, rig_file_has(path, "stopped")));
	if (sig == SIGKILL)
		ASSERT_TRUE(rig_within(WAIT_MS, access(path, F_OK)));
}

struct dmring *attach(unsigned int flags)
{
	struct dmring_opts opts = { .size = sizeof(opts), .flags = flags };
	struct dmring *r;

	ASSERT_OK(dmring_attach(&r, ring, &opts));
	return r;
}

struct dmring *connect_with(struct dmring_opts opts)
{
	struct dmring *r;

	opts.size = sizeof(opts);
	ASSERT_OK(dmring_connect(&r, ring, &opts, opts.flags & DMRING_LAZY ? 0 : WAIT_MS));
	return r;
}

void await_reconnects(struct dmring *r, uint64_t count)
{
	ASSERT_TRUE(rig_within(WAIT_MS, dmring_reconnects(r) == count));
}

void publish(struct dmring *r, const char *topic, const char *text)
{
	ASSERT_OK(dmring_publish_wait(r, topic, strlen(topic), text, strlen(text), WAIT_MS));
	ASSERT_OK(dmring_flush(r, WAIT_MS));
}

const struct dmring_msg *expect_next(struct dmring *r, int type, const char *text)
{
	const struct dmring_msg *m;

	ASSERT_OK(dmring_next(r, &m, WAIT_MS));
	ASSERT_EQ(type, m->type);
	ASSERT_STREQ(text, strndupa(m->data, m->len));
	return m;
}

int next_within(struct dmring *r, int ms)
{
	const struct dmring_msg *m;

	return dmring_next(r, &m, ms);
}

short poll_events(int fd, short events, int ms)
{
	struct pollfd p = { .fd = fd, .events = events };

	return poll(&p, 1, ms) == 1 ? p.revents : 0;
}

struct dmring_result *begin(struct dmring *r, const char *service, const char *text)
{
	struct dmring_result *call = dmring_call_begin(r, service, text, strlen(text), 0, 0, -1);

	ASSERT_NE(NULL, call);
	return call;
}

void expect_result(struct dmring_result *call, int error, const char *text)
{
	ASSERT_OK(dmring_call_wait(call, WAIT_MS));
	ASSERT_EQ(error, call->error) TH_LOG("%s", call->why);

	EXPECT_CONTAINS(call->why, error ? text : "");
	if (!error)
		ASSERT_STREQ(text, strndupa(call->data, call->len));
	dmring_call_end(call);
}

void block_input(struct dmring *r, const char *service)
{
	static char data[1024 - sizeof(struct dmring_in_rec) - sizeof(struct dmring_in_request)];

	for (int i = 0; i < MAX_QUEUED; i++)
		if (dmring_call_start(r, service, data, sizeof(data), i, 0, -1) == -EAGAIN &&
		    dmring_wait(r, DMRING_WAIT_WRITE, 0, BLOCKED_MS) == -ETIMEDOUT)
			return;

	ASSERT_TRUE(false) TH_LOG("the input space did not fill up");
}

static void *echo(void *r)
{
	const struct dmring_msg *m;
	int ret;

	while ((ret = dmring_next(r, &m, -1)) != -ECANCELED) {
		if (!ret && m->type == DMRING_REC_REQUEST)
			ret = dmring_reply_wait(r, m->ref, m->data, m->len, -1);
		if (ret && ret != -EOVERFLOW)
			break;
	}
	CHECK(ret == -ECANCELED);
	return NULL;
}

struct echo start_echo(struct dmring *r)
{
	struct echo e = { .r = r };

	ASSERT_EQ(0, pthread_create(&e.thread, NULL, echo, r));
	return e;
}

void stop_echo(struct echo e)
{
	ASSERT_OK(dmring_wake(e.r));
	ASSERT_EQ(0, pthread_join(e.thread, NULL));
	ASSERT_OK(dmring_detach(e.r));
}
