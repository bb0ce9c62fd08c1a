// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl module reload": the processes that keep the module loaded */
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <json-c/json.h>

#include "common/netlink/format.h"
#include "reload.h"

/* A container has its own node, so the number counts. The flag avoids a wait for an NFS server. */
static bool is_device(DIR *dir, const char *name, dev_t device)
{
	struct statx st;

	if (statx(dirfd(dir), name, AT_STATX_DONT_SYNC, STATX_TYPE, &st))
		return false;
	return S_ISCHR(st.stx_mode) && makedev(st.stx_rdev_major, st.stx_rdev_minor) == device;
}

static bool folder_has(pid_t pid, const char *folder, dev_t device)
{
	const struct dirent *entry;
	char path[VALUE_SIZE];
	bool found = false;
	DIR *dir;

	snprintf(path, sizeof(path), "/proc/%d/%s", pid, folder);
	dir = opendir(path);
	if (!dir)
		return false;

	while (!found && (entry = readdir(dir)))
		found = is_device(dir, entry->d_name, device);
	closedir(dir);
	return found;
}

static void log_holder(pid_t pid)
{
	char path[VALUE_SIZE], name[VALUE_SIZE];
	struct json_object *printable;

	snprintf(path, sizeof(path), "/proc/%d/comm", pid);
	system_read(path, name);

	printable = out_string(name, strlen(name));
	log_err("process %d (%s) keeps " DEVICE " open", pid, json_object_get_string(printable));
	json_object_put(printable);
}

void holders_log(dev_t device)
{
	DIR *proc = opendir("/proc");
	const struct dirent *entry;
	pid_t pid;

	if (!proc) {
		log_err("cannot list the processes in /proc: %m");
		return;
	}

	while ((entry = readdir(proc))) {
		pid = atoi(entry->d_name);
		if (folder_has(pid, "fd", device) || folder_has(pid, "map_files", device))
			log_holder(pid);
	}
	closedir(proc);
}
