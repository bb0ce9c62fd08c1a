/* SPDX-License-Identifier: GPL-2.0-only */
/* A socket that shows the poll events of an open file to its client */
#ifndef HOST_SERVER_WATCH_H
#define HOST_SERVER_WATCH_H

#include <linux/dmring.h>

#include "shim/file.h"
#include "shim/work.h"

enum watch_kind {
	WATCH_POLL,	/* DMRING_HOST_WATCH */
	WATCH_EDGE,	/* the same with DMRING_HOST_EDGE */
	WATCH_WAKEUPS,	/* DMRING_HOST_WAKEUPS */
	WATCH_ALERTS,	/* DMRING_HOST_ALERTS */
	WATCH_KINDS
};

/**
 * struct watch - the daemon's end of that socket; all zeros while it is closed
 * @file: NULL while it is closed
 * @account: pays for the socket
 * @user: for WATCH_WAKEUPS, the member's user page. The client can write to it at any time
 * @shown: the events for which the socket holds a byte
 * @may_be_plugged: the client may have written to the socket
 * @entry: in the file's wait queue
 * @update: polls the file again after a wake-up
 */
struct watch {
	struct file *file;
	struct mem_cgroup *account;
	int fd;
	enum watch_kind kind;
	struct dmring_user_page *user;
	__poll_t shown;
	bool may_be_plugged;
	struct wait_queue_entry entry;
	struct work_struct update;
};

/* Opens or replaces @watch. Returns the client's end, which the caller closes, or -errno. */
int watch_open(struct watch *watch, struct file *file, enum watch_kind kind,
	       struct dmring_user_page *user);

/* These two do nothing to a watch that is closed. */
void watch_rearm(struct watch *watch, bool unplugs);
void watch_close(struct watch *watch);

#endif /* HOST_SERVER_WATCH_H */
