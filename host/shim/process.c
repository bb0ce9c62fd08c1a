// SPDX-License-Identifier: GPL-2.0-only
/*
 * The processes of clients. A pidfd shows that a process has exited, and /proc shows whether it is
 * stopped. Where the daemon has neither, the process counts as running until its connection ends.
 */
#include <dirent.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "common/util/container.h"
#include "process.h"
#include "text.h"
#include "ulib/host/protocol.h"

#define PROC_FILE_SIZE	4096
#define ENTRIES_MAX	18	/* of /proc/PID/task that are inspected */

/* Fields of /proc/PID/stat, numbered as in proc(5), and a bit of the flags */
#define STAT_STATE	3
#define STAT_FLAGS	9
#define STAT_EXIT_CODE	52
#define STAT_IS_EXITING	0x4

/* The headers of Debian 12 lack this. The exit code is from Linux 6.15. */
struct process_info {
	u64 mask;
	u64 cgroup;
	u32 ids[11];
	s32 exit_code;
};

#define PROCESS_GET_INFO	_IOWR(0xff, 11, struct process_info)	/* PIDFD_GET_INFO */
#define PROCESS_INFO_EXIT	BIT(3)

struct pid *pid_of_peer(int fd, int nr, struct mem_cgroup *account)
{
	struct pid *pid = calloc(1, sizeof(*pid));

	if (!pid || !account_charge_descriptor(account)) {
		free(pid);
		return NULL;
	}
	pid->refs = 1;
	pid->account = account;
	pid->nr = nr;
	pid->pidfd = container_peer_pidfd(fd, nr);
	pid->leader.signal = &pid->signal;
	return pid;
}

struct pid *get_pid(struct pid *pid)
{
	if (pid)
		pid->refs++;
	return pid;
}

void put_pid(struct pid *pid)
{
	if (!pid)
		return;
	order_release(pid);
	if (--pid->refs)
		return;
	order_acquire(pid);
	if (pid->pidfd >= 0)
		close(pid->pidfd);
	account_return_descriptor(pid->account);
	free(pid);
}

void task_join(struct pid *pid)
{
	current->tgid = pid;
	current->group_leader = &pid->leader;
	current->files = &pid->files;
}

/* Reads /proc/PID/@name into @text. It is empty if the file cannot be read. */
static void read_proc(const struct pid *pid, const char *name, char text[PROC_FILE_SIZE])
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/%s", pid->nr, name);
	dmring_host_read_file(path, text, PROC_FILE_SIZE);
}

/* The name before the state may contain anything, so counting starts at its closing bracket. */
static unsigned long stat_field(const char *stat, int field)
{
	const char *at = strrchr(stat, ')');

	for (; at && field >= STAT_STATE; field--)
		at = strchr(at + 1, ' ');
	return at ? strtoul(at, NULL, 10) : 0;
}

/* The exit code is in /proc until the parent has reaped the process, and then in the pidfd. */
void task_check_exit(void)
{
	struct process_info info = { .mask = PROCESS_INFO_EXIT };
	struct pid *pid = current->tgid;
	char stat[PROC_FILE_SIZE];

	read_proc(pid, "stat", stat);
	if (!ioctl(pid->pidfd, PROCESS_GET_INFO, &info) && info.mask & PROCESS_INFO_EXIT)
		current->exit_code = info.exit_code;
	else if (stat_field(stat, STAT_FLAGS) & STAT_IS_EXITING)
		current->exit_code = stat_field(stat, STAT_EXIT_CODE);
	else
		return;
	current->flags |= PF_EXITING;
}

/* Returns what follows @key in the text of /proc/PID/status, or "". */
static const char *status_value(const char *status, const char *key)
{
	const char *at = strstr(status, key);

	return at ? at + strlen(key) : "";
}

/* An exiting thread first loses its address space, and with it this line of its status. */
static bool is_exiting(const char *status)
{
	return strstr(status, "\nThreads:") && !strstr(status, "\nVmSize:");
}

/* The first thread may exit before the others. Replaces its @status with that of a live one. */
static void read_live_thread(const struct pid *pid, char status[PROC_FILE_SIZE])
{
	char name[32], other[PROC_FILE_SIZE];
	struct dirent *entry;
	DIR *threads;
	int i;

	snprintf(name, sizeof(name), "/proc/%d/task", pid->nr);
	threads = opendir(name);
	if (!threads)
		return;
	for (i = 0; i < ENTRIES_MAX && is_exiting(status) && (entry = readdir(threads)); i++) {
		snprintf(name, sizeof(name), "task/%d/status", atoi(entry->d_name));
		read_proc(pid, name, other);
		if (*other)
			strscpy(status, other, PROC_FILE_SIZE);
	}
	closedir(threads);
}

static unsigned int signal_flags(const char *status)
{
	char state = *status_value(status, "\nState:\t");

	if (is_exiting(status) || *status_value(status, "\nCoreDumping:\t") == '1')
		return SIGNAL_GROUP_EXIT;
	return state == 'T' || state == 't' ? SIGNAL_STOP_STOPPED : 0;
}

struct task_struct *pid_task(struct pid *pid, enum pid_type type)
{
	struct pollfd exited = { .fd = pid->pidfd, .events = POLLIN };
	char status[PROC_FILE_SIZE];

	if (poll(&exited, 1, 0) > 0)
		return NULL;
	read_proc(pid, "status", status);
	if (is_exiting(status))
		read_live_thread(pid, status);
	pid->signal.flags = signal_flags(status);
	pid->leader.nvcsw = atol(status_value(status, "\nvoluntary_ctxt_switches:"));
	pid->leader.nivcsw = atol(status_value(status, "\nnonvoluntary_ctxt_switches:"));
	return &pid->leader;
}
