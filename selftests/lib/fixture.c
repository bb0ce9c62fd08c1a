// SPDX-License-Identifier: GPL-2.0-only
/* A test's rings and members; see fixture.h */
#include <urcu-bp.h>

#include "fixture.h"

#define RINGS_MAX	16
#define MEMBERS_MAX	1024

#pragma weak test_scope
uint32_t test_scope = DMRING_KERNEL;

/* Only the test's main thread uses these. */
static char rings[RINGS_MAX][DMRING_NAME_SIZE];
static bool is_deleted[RINGS_MAX];
static struct dmring *members[MEMBERS_MAX];
static unsigned int ring_count, member_count;

static void clean_up(void)
{
	/* After a failure, other threads may still be using the members. */
	while (member_count && !kself_has_failed())
		EXPECT_EQ(0, dmring_detach(members[--member_count]));
	while (ring_count--)
		if (!is_deleted[ring_count])
			delete_ring(rings[ring_count]);
	/* The library frees memory after a grace period. The leak check must come after that. */
	if (in_process_scope() && !kself_has_failed())
		urcu_bp_barrier();
}

const char *add_ring_with(const struct rig_conf *conf)
{
	char *name = rings[ring_count];

	ASSERT_GT(RINGS_MAX, ring_count);
	snprintf(name, DMRING_NAME_SIZE, "test-%d-%u", getpid(), ring_count++);
	ASSERT_EQ(0, in_process_scope() ? 0 : rig_ring_add(name, conf));
	kself.cleanup = clean_up;
	return name;
}

void delete_ring(const char *name)
{
	EXPECT_EQ(0, in_process_scope() ? 0 : rig_ring_del(name));
	for (unsigned int i = 0; i < RINGS_MAX; i++)
		is_deleted[i] |= name == rings[i];
}

int try_attach_with(struct dmring **r, const char *ring, struct dmring_opts opts)
{
	opts.size = sizeof(opts);
	opts.scope = test_scope;
	return dmring_attach(r, ring, &opts);
}

struct dmring *join_with(const char *ring, struct dmring_opts opts)
{
	ASSERT_GT(MEMBERS_MAX, member_count);
	ASSERT_EQ(0, try_attach_with(&members[member_count], ring, opts))
		TH_LOG("%s", dmring_why());
	kself.cleanup = clean_up;
	return members[member_count++];
}

void leave(struct dmring **r)
{
	if (!*r)
		return;
	for (unsigned int i = 0; i < member_count; i++)
		if (members[i] == *r)
			members[i] = members[--member_count];
	EXPECT_EQ(0, dmring_detach(*r));
	*r = NULL;
}

void settle(struct dmring *r)
{
	if (!in_process_scope())
		CHECK(!rig_sync(rig_file_of(r)));
}

int peek_wait(struct dmring *r, struct dmring_msg *m, int ms)
{
	int ret;

	rig_await(ms, (ret = dmring_peek(r, m)) != -EAGAIN,
		  dmring_wait(r, DMRING_WAIT_READ, 1, 20));
	return ret;
}

ssize_t recv_wait(struct dmring *r, void *buf, size_t size)
{
	ssize_t len;

	rig_await(DELIVERY_MS, (len = dmring_recv(r, buf, size)) != -EAGAIN,
		  dmring_wait(r, DMRING_WAIT_READ, 1, 100));
	return len;
}

/* The kernel's harness lets only a test's body skip it. 255 is its exit status for that. */
void require_users(void)
{
	if (!rig_file_has("/proc/self/uid_map", " 1\n"))
		return;
	if (kself.cleanup)
		kself.cleanup();
	SKIP(_exit(255), "this user namespace has only one user");
}

pthread_t start_thread(void *(*fn)(void *arg), void *arg)
{
	pthread_t thread;

	ASSERT_EQ(0, pthread_create(&thread, NULL, fn, arg));
	return thread;
}

void *join_thread(pthread_t thread)
{
	void *result;

	ASSERT_EQ(0, pthread_join(thread, &result));
	return result;
}
