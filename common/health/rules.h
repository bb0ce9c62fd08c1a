/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The rules that "ringctl health" and ringapp's dashboard share. They make no queries: the caller
 * has the facts. Each adds its findings to @report, in which @ring is an entry.
 */
#ifndef COMMON_HEALTH_RULES_H
#define COMMON_HEALTH_RULES_H

#include <linux/dmring.h>

#include "report.h"

#define SEE_RINGD	"see \"systemctl status ringd\" and \"journalctl -u ringd\""
#define SEE_AGENT	"see \"systemctl status ringd-functions\""

#define CRASH_LOOP_RESTARTS	3

/* The state of a manager that waits to start its program again; see ringapp(1) */
#define MANAGER_RESTARTING	4

/* Like ringd_request() for "show". -EINPROGRESS: the response has not arrived yet. */
typedef int (*health_ringd_fn)(const char *ring, struct json_object **response, char **why);

/* Adds the entry of a ring, and returns it. @shown is as in "ringctl -j ring show". */
struct json_object *health_check_ring(struct json_object *report, struct json_object *shown,
				      health_ringd_fn show);

/* Each host that is in @control needs an agent. @status is as in "ringctl-run -j health". */
void health_check_agents(struct json_object *report, struct json_object *ring,
			 struct json_object *control, struct json_object *status);
void health_check_functions(struct json_object *report, struct json_object *ring,
			    struct json_object *status);

/**
 * struct crash_loop - a program that its manager keeps restarting
 * @name: its service, or else its command
 * @node: its host
 * @restarts: since the manager started
 * @reason: why it last ended, or ""
 */
struct crash_loop {
	char name[DMRING_STATUS_SIZE];
	__u32 node;
	__u64 restarts;
	char reason[DMRING_STATUS_SIZE];
};

/*
 * Does @status, an element of "ringctl -j status", show a crash loop? Sets *@loop whenever it is
 * the status of a manager that waits for a restart, and clears *@loop otherwise.
 */
bool health_is_crash_loop(struct json_object *status, struct crash_loop *loop);
void health_add_crash_loop(struct json_object *report, struct json_object *ring,
			   const struct crash_loop *loop);

#endif /* COMMON_HEALTH_RULES_H */
