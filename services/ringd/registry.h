/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The registry of configured rings: loads the configuration file and keeps the rings in line */
#ifndef RINGD_REGISTRY_H
#define RINGD_REGISTRY_H

#include "provision.h"
#include "ring/ring.h"

/**
 * struct registry_entry - a ring that is configured, or is being removed
 * @next: next entry
 * @name: ring name
 * @created: the kernel has the ring as configured
 * @wanted: the ring is in the configuration file
 * @is_control: it is the control ring of another ring
 * @managed: its membership state; NULL for a local ring, or until the ring is created
 * @retry_at: when to retry after a failure (ns)
 * @backoff: the current back-off delay (ns)
 */
struct registry_entry {
	struct registry_entry *next;
	char name[DMRING_NAME_SIZE];
	bool created;
	bool wanted;
	bool is_control;
	struct managed_ring *managed;
	u64 retry_at;
	u64 backoff;
};

/**
 * struct registry - all rings of this ringd
 * @path: the configuration file
 * @daemon: resources that all rings share
 * @file: the parsed configuration
 * @provision: see provision.h
 * @first: list of rings
 * @reconcile_at: when to resolve names and retry failed rings (ns)
 * @names_at: when to log unresolved names (ns), 0 once that is done
 * @refresh_at: when to resolve the names of unreachable hosts again (ns)
 * @needs_prune: rings may have been removed from the configuration
 */
struct registry {
	const char *path;
	struct daemon *daemon;
	struct conf file;
	struct provision provision;
	struct registry_entry *first;
	u64 reconcile_at;
	u64 names_at;
	u64 refresh_at;
	bool needs_prune;
};

/* Loads or reloads the configuration. If it is invalid, logs the errors and changes nothing. */
int registry_load(struct registry *reg);

/* Creates the rings that can be created now, and runs the coordinators that are due. */
void registry_run(struct registry *reg);

/* The ring of that name, or NULL */
struct registry_entry *registry_find(const struct registry *reg, const char *name);

/* The latest time for the next registry_run() (ns) */
u64 registry_due(const struct registry *reg);

/* Does the kernel have all configured rings? */
bool registry_all_created(const struct registry *reg);

/* Has any ring failed to be configured? Waiting for an address is not a failure. */
bool registry_has_failed(const struct registry *reg);

/* Writes a one-line status of all rings into @line, which has the size of an error buffer. */
void registry_format_status(const struct registry *reg, char *line);

/* Frees the registry. The rings stay in the kernel. */
void registry_close(struct registry *reg);

#endif /* RINGD_REGISTRY_H */
