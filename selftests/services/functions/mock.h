/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fixture: a supervisor on a process-scope table, with mock agents and a mock clock */
#ifndef SELFTESTS_FUNCTIONS_MOCK_H
#define SELFTESTS_FUNCTIONS_MOCK_H

#include "scheduler/scheduler.h"
#include "../../lib/kself.h"

/**
 * struct mock - the state of the fixture
 * @view: 0-terminated node IDs that the supervisor sees on the control ring
 * @time: the mock clock
 * @dir: stands for functions.d; the ring is named "r", and the host also has "other"
 */
struct mock {
	struct model model;
	struct supervisor supervisor;
	struct conf_dir conf;
	__u32 view[DMRING_HOSTS_MAX + 1];
	double time;
	char *dir;
};

extern struct mock mock;

static inline void assert_contains(const char *text, const char *part)
{
	ASSERT_TRUE(text && strstr(text, part))
		TH_LOG("expected \"%s\" in \"%s\"", part, text ?: "(no text)");
}

/* Starts over with an empty table and agents on hosts 1 to @hosts. */
void mock_reset(unsigned int hosts);

/* The batch is static. mock_commit() returns whether it had any writes. */
struct batch *mock_begin(void);
bool mock_commit(struct batch *b);

/* A NULL @json deletes the key. */
void mock_put(const char *key, const char *json);

/* Registers the host's agent with the current digest of functions.d, or removes the agent. */
void mock_set_host(__u32 node, bool up);

/* The definition of "ringctl run r LINE", for definition_free() */
struct definition *mock_parse(const char *line);

/* Like "ringctl run r ARGUMENTS", but without its checks */
__printf(1, 2) void mock_define(const char *fmt, ...);

/* Gives the table a format as an agent does, and returns it. */
__u64 mock_init_format(void);

/* Writes a file of functions.d, or removes it if @text is NULL. Returns the parser's error. */
const char *mock_write_file(const char *name, const char *text);

/* The text of the alert @name, or "" */
const char *mock_alert(const char *name);

/* Runs the supervisor until it is idle. Returns how many instances it has moved or replaced. */
unsigned int mock_supervise(void);

/*
 * Reports new instances as steady, but "version N" fails on host N. Deletes the reports of moved
 * instances. Returns whether anything has changed.
 */
bool mock_report(void);

/* Alternates mock_supervise() and mock_report() until nothing changes. Returns the total moves. */
unsigned int mock_settle(void);

#endif /* SELFTESTS_FUNCTIONS_MOCK_H */
