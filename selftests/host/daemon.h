/* SPDX-License-Identifier: GPL-2.0-only */
/* Fixture: a dmring-host for each test, and helpers that use and inspect it */
#ifndef SELFTESTS_HOST_DAEMON_H
#define SELFTESTS_HOST_DAEMON_H

#include <fcntl.h>
#include <sys/resource.h>

#include <dmring.h>

#include "selftests/lib/kself.h"
#include "selftests/lib/rig-process.h"
#include "ulib/host/host.h"

#define WAIT_MS		60000
#define ROUND_TRIPS	300	/* of expect_service() */

extern pid_t daemon_pid;

/* Starts a daemon with the ring "r". */
void start_daemon(void);
void shell(const char *command);
/* Returns a connection that has not said hello. */
int connect_silently(void);
int try_attach(struct dmring **r, unsigned int flags, unsigned int space);
struct dmring *attach(unsigned int flags);
long daemon_status(const char *key);
size_t daemon_descriptors(void);
short events_of(struct dmring *r, short events, int ms);
void expect_message(struct dmring *r, const char *text);
void expect_service(void);
/* A request with a reply comes after the member's doorbells, and gives the daemon a turn. */
void settle(struct dmring *r);
void raise_file_limit(void);
/* A sanitizer's own memory would hide the daemon's. */
bool is_sanitized(void);

FIXTURE(host) { };

static inline FIXTURE_SETUP(host)
{
	start_daemon();
}

static inline FIXTURE_TEARDOWN(host)
{
	kill(daemon_pid, SIGTERM);
}

#endif /* SELFTESTS_HOST_DAEMON_H */
