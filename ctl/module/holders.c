// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * "ringctl module reload": the processes that keep the module loaded
 *
 * Linux cannot take a file or a mapping away from a process, so each holder must close the device
 * itself. One that only waits for a CPU will do so.
 */
#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <json-c/json.h>

#include "common/netlink/format.h"
#include "common/util/nanoseconds.h"
#include "common/util/signals.h"
#include "reload.h"

#define WATCH_NS	NS_PER_S	/* a holder is blamed if its problem lasts so long */
#define WATCH_US	100000		/* between two looks at it */

/* @since, @cpu: the monotonic time and its CPU time when it was found (ns). @problem: the latest */
struct holder {
	struct holder *next;
	pid_t pid;
	dev_t device;
	__s64 since, cpu;
	const char *problem;
};

/* Returns why @h does not close the device, and the remedy, or NULL. */
typedef const char *(*problem_fn)(const struct holder *h);
/* @name: of the device's entry in a folder of /proc/@pid */
typedef bool (*entry_fn)(pid_t pid, const char *name);

/* A container has its own node, so the number counts. The flag avoids a wait for an NFS server. */
static bool is_device(DIR *dir, const char *name, dev_t device)
{
	struct statx st;

	if (statx(dirfd(dir), name, AT_STATX_DONT_SYNC, STATX_TYPE, &st))
		return false;
	return S_ISCHR(st.stx_mode) && makedev(st.stx_rdev_major, st.stx_rdev_minor) == device;
}

/* @matches may be NULL. */
static bool folder_has(const struct holder *h, const char *folder, entry_fn matches)
{
	const struct dirent *entry;
	char path[VALUE_SIZE];
	bool found = false;
	DIR *dir;

	snprintf(path, sizeof(path), "/proc/%d/%s", h->pid, folder);
	dir = opendir(path);
	if (!dir)
		return false;

	while (!found && (entry = readdir(dir)))
		if (is_device(dir, entry->d_name, h->device))
			found = !matches || matches(h->pid, entry->d_name);
	closedir(dir);
	return found;
}

static bool has_device(const struct holder *h)
{
	return folder_has(h, "fd", NULL) || folder_has(h, "map_files", NULL);
}

/* Closing the copy does not detach a member. A security module may deny the copy. */
static bool is_unattached(pid_t pid, const char *fd)
{
	int pidfd = syscall(SYS_pidfd_open, pid, 0);
	struct pollfd copy = { 0 };

	if (pidfd < 0)
		return false;

	copy.fd = syscall(SYS_pidfd_getfd, pidfd, atoi(fd), 0);
	close(pidfd);
	if (copy.fd < 0)
		return false;

	poll(&copy, 1, 0);
	close(copy.fd);
	return copy.revents & POLLHUP;
}

/* Returns @otherwise if the process can run. */
static const char *problem_of_state(enum process_state state, const char *otherwise)
{
	switch (state) {
	case PROCESS_TRACED:
		return "a debugger has stopped it; continue or end it";
	case PROCESS_STOPPED:
		return "it is stopped; send it SIGCONT, or end it";
	case PROCESS_FROZEN:
		return "its cgroup is frozen; thaw the cgroup, or end the process";
	default:
		return otherwise;
	}
}

/* The deletion of the rings tells nothing to a file that is not attached. */
static const char *problem_before_deletion(const struct holder *h)
{
	enum process_state state = process_state(h->pid);

	if (state == PROCESS_ASLEEP && folder_has(h, "fd", is_unattached))
		return "it is not attached to a ring; end it";

	return problem_of_state(state, NULL);
}

static const char *problem_after_deletion(const struct holder *h)
{
	enum process_state state = process_state(h->pid);
	__s64 used = process_cpu_ns(h->pid) - h->cpu;

	if (state == PROCESS_RUNNABLE && used <= (ns_now(CLOCK_MONOTONIC) - h->since) / 2)
		return NULL;

	return problem_of_state(state, "it ignores the deletion of its ring; end it");
}

static const char *problem_at_timeout(const struct holder *h)
{
	return problem_after_deletion(h) ?: "it waits for a CPU; raise its limit, or the timeout";
}

static int find_holders(struct holder **list, dev_t device)
{
	struct holder h = { .device = device };
	DIR *proc = opendir("/proc");
	const struct dirent *entry;

	if (!proc)
		return log_err("cannot list the processes in /proc: %m");

	while ((entry = readdir(proc))) {
		h.pid = atoi(entry->d_name);
		if (h.pid == getpid() || !has_device(&h))
			continue;

		h.since = ns_now(CLOCK_MONOTONIC);
		h.cpu = process_cpu_ns(h.pid);
		*list = memcpy(must_alloc(sizeof(h)), &h, sizeof(h));
		list = &(*list)->next;
	}
	closedir(proc);
	return STATUS_OK;
}

static void drop_blameless(struct holder **list, problem_fn problem_of)
{
	struct holder *h;

	while ((h = *list)) {
		h->problem = problem_of(h);
		if (h->problem && has_device(h)) {
			list = &h->next;
		} else {
			*list = h->next;
			free(h);
		}
	}
}

static int log_holder(const struct holder *h)
{
	char path[VALUE_SIZE], name[VALUE_SIZE];
	struct json_object *printable;

	snprintf(path, sizeof(path), "/proc/%d/comm", h->pid);
	system_read(path, name);

	printable = out_string(name, strlen(name));
	log_err("process %d (%s) keeps " DEVICE " open: %s", h->pid,
		json_object_get_string(printable), h->problem);
	json_object_put(printable);
	return STATUS_FAILED;
}

static int blame(dev_t device, problem_fn problem_of, __s64 watch_ns)
{
	struct holder *list = NULL, *next;
	int status = find_holders(&list, device);
	__s64 deadline = stop_deadline(watch_ns);

	do {
		usleep(WATCH_US);
		drop_blameless(&list, problem_of);
	} while (list && stop_ms_left(deadline));

	for (; list; list = next) {
		status = log_holder(list);
		next = list->next;
		free(list);
	}
	return status;
}

int holders_check(dev_t device)
{
	return blame(device, problem_before_deletion, WATCH_NS);
}

int holders_check_progress(dev_t device)
{
	return blame(device, problem_after_deletion, WATCH_NS);
}

void holders_log(dev_t device)
{
	blame(device, problem_at_timeout, 0);
}
