/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A test's rings and its members, through the library and in either scope. When the test ends,
 * its members are detached and its rings are deleted. A failure to do so fails the test.
 */
#ifndef SELFTESTS_LIB_FIXTURE_H
#define SELFTESTS_LIB_FIXTURE_H

#include <pthread.h>

#include <dmring.h>
#include "kself.h"
#include "rig.h"

#define WAIT_MS	RIG_WAIT_MS

/* The scope of all rings and members below. It is DMRING_KERNEL unless the test changes it. */
extern uint32_t test_scope;

#define in_process_scope()	(test_scope == DMRING_PROCESS)
/* The time that a delivery may take. In process scope, it is complete when the send returns. */
#define DELIVERY_MS		(in_process_scope() ? 0 : WAIT_MS)

/*
 * Creates a ring from the given fields of struct rig_conf, and returns its name. In process scope,
 * the first member creates the ring, and the fields are ignored.
 */
#define add_ring(...)		add_ring_with(&(struct rig_conf){ __VA_ARGS__ })
const char *add_ring_with(const struct rig_conf *conf);
/* Deletes a ring of add_ring() before the test ends. */
void delete_ring(const char *name);

/* Attaches with the given fields of struct dmring_opts. A failure ends the test. */
#define join(ring, ...)		join_with(ring, (struct dmring_opts){ __VA_ARGS__ })
struct dmring *join_with(const char *ring, struct dmring_opts opts);
/* Detaches a member before the test ends, and clears the pointer. Ignores a NULL pointer. */
void leave(struct dmring **r);

/* For other threads, children and expected failures: returns 0 or -errno. The caller detaches. */
#define try_attach(r, ring, ...) try_attach_with(r, ring, (struct dmring_opts){ __VA_ARGS__ })
int try_attach_with(struct dmring **r, const char *ring, struct dmring_opts opts);

/* Waits until dmring-host has handled the doorbells of @r. The module does that in the call. */
void settle(struct dmring *r);

/* Peeks at the next record of any type, waiting up to @ms. Returns 0 or -errno. */
int peek_wait(struct dmring *r, struct dmring_msg *m, int ms);
/* Receives the next message, waiting up to DELIVERY_MS. Returns its length or -errno. */
ssize_t recv_wait(struct dmring *r, void *buf, size_t size);

/* Skips the test in a user namespace with only one ID, as an ordinary user's native run has. */
void require_users(void);

/* These fail the test if the thread cannot be started or joined. */
pthread_t start_thread(void *(*fn)(void *arg), void *arg);
void *join_thread(pthread_t thread);

/* Expects that a library call fails with @error, and that its message contains @phrase. */
#define EXPECT_FAILS(error, call, phrase) do {				\
	EXPECT_EQ(error, call);						\
	EXPECT_CONTAINS(dmring_why(), phrase);				\
} while (0)

/* Expects the value of DMRING_A_STAT_@stat. A ring of process scope has no statistics. */
#define EXPECT_STAT(value, ring, stat) do {				\
	if (!in_process_scope())					\
		EXPECT_EQ(value, rig_ring_stat(ring, DMRING_A_STAT_##stat)); \
} while (0)

/* The variants of a fixture whose tests run in both scopes */

/* The fixture's set-up must first copy variant->scope to test_scope. */
#define FIXTURE_SCOPES(name)							\
	FIXTURE_VARIANT(name) {							\
		uint32_t scope;							\
		uint32_t ring_flags;						\
	};									\
	FIXTURE_VARIANT_ADD(name, process) { .scope = DMRING_PROCESS };		\
	FIXTURE_VARIANT_ADD(name, machine) { .scope = DMRING_KERNEL }

#endif /* SELFTESTS_LIB_FIXTURE_H */
