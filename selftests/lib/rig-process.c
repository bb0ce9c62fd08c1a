// SPDX-License-Identifier: GPL-2.0-only
/* Clocks, child processes, users and files for tests; see rig-process.h */
#include <ctype.h>
#include <dirent.h>
#include <err.h>
#include <fcntl.h>
#include <grp.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "common/util/nanoseconds.h"
#include "rig-process.h"

uint64_t rig_ns(void)
{
	return ns_now(CLOCK_MONOTONIC);
}

uint64_t rig_ms(void)
{
	return rig_ns() / 1000000;
}

void rig_sleep(int ms)
{
	struct timespec ts = { .tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000L };

	while (nanosleep(&ts, &ts) && errno == EINTR)
		;
}

pid_t rig_child(int (*fn)(void *arg), void *arg)
{
	pid_t pid = fork();

	if (pid)
		return pid;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	_exit(fn(arg));
}

int rig_wait(pid_t pid)
{
	int status;

	while (waitpid(pid, &status, 0) != pid)
		if (errno != EINTR)
			return -errno;
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

int rig_in_child(int (*fn)(void *arg), void *arg)
{
	return rig_wait(rig_child(fn, arg));
}

int rig_kill(pid_t pid, int sig)
{
	return kill(pid, sig) ? -errno : rig_wait(pid);
}

static bool has_stopped(pid_t pid)
{
	int status;

	return waitpid(pid, &status, WUNTRACED) == pid && WIFSTOPPED(status);
}

bool rig_stop(pid_t pid)
{
	return !kill(pid, SIGSTOP) && has_stopped(pid);
}

bool rig_continue(pid_t pid)
{
	siginfo_t info;

	return !kill(pid, SIGCONT) && !waitid(P_PID, pid, &info, WCONTINUED);
}

/* Avoids stdio: the paths of the children in kmod/crash-points depend on the inherited heap. */
static void read_proc(pid_t tid, const char *name, char *text, size_t size)
{
	ssize_t len = 0;
	int fd;

	snprintf(text, size, "/proc/%d/%s", tid, name);
	fd = open(text, O_RDONLY | O_CLOEXEC);
	if (fd >= 0) {
		len = read(fd, text, size - 1);
		close(fd);
	}
	text[len > 0 ? len : 0] = '\0';
}

static bool is_waiting_call(long nr)
{
#ifdef SYS_poll
	if (nr == SYS_poll)
		return true;
#endif
	/* After SIGCONT, poll(2) continues as restart_syscall(2). */
	return nr == SYS_ioctl || nr == SYS_ppoll || nr == SYS_restart_syscall;
}

/* The state comes last, so a thread that has meanwhile stopped for its tracer does not count. */
bool rig_is_waiting(pid_t tid)
{
	const char *state;
	char text[256];

	read_proc(tid, "syscall", text, sizeof(text));
	if (!isdigit(*text) || !is_waiting_call(atol(text)))
		return false;
	read_proc(tid, "stat", text, sizeof(text));
	state = strrchr(text, ')');
	return state && !strncmp(state, ") S", 3);
}

static void do_nothing(int sig)
{
	(void)sig;
}

int rig_pin(pid_t pid, int cpu)
{
	cpu_set_t set;

	CPU_ZERO(&set);
	CPU_SET(cpu, &set);
	return sched_setaffinity(pid, sizeof(set), &set);
}

void rig_interrupt_on(int sig)
{
	sigaction(sig, &(struct sigaction){ .sa_handler = do_nothing }, NULL);
}

void *rig_shared(size_t size)
{
	void *map = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (map == MAP_FAILED)
		err(EXIT_FAILURE, "cannot map shared memory");
	return map;
}

int rig_drop(uint32_t id)
{
	if (setgroups(0, NULL) || setresgid(id, id, id) || setresuid(id, id, id))
		return -errno;
	return 0;
}

bool rig_map_ids(pid_t pid, const char *uid_map, const char *gid_map)
{
	char uids[64], gids[64];

	snprintf(uids, sizeof(uids), "/proc/%d/uid_map", pid);
	snprintf(gids, sizeof(gids), "/proc/%d/gid_map", pid);
	return has_stopped(pid) && rig_write_file(uids, uid_map) && rig_write_file(gids, gid_map);
}

bool rig_write_file(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC);
	bool ok = fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text);

	if (fd >= 0)
		close(fd);
	return ok;
}

bool rig_set_parameter(const char *name, unsigned int value)
{
	char path[128], text[16];

	snprintf(path, sizeof(path), "/sys/module/dmring/parameters/%s", name);
	snprintf(text, sizeof(text), "%u", value);
	return rig_write_file(path, text);
}

bool rig_file_has(const char *path, const char *text)
{
	FILE *f = fopen(path, "re");
	bool found = false;
	char line[512];

	while (f && !found && fgets(line, sizeof(line), f))
		found = strstr(line, text);
	if (f)
		fclose(f);
	return found;
}

size_t rig_threads_of(const char *ring, pid_t *pids, size_t most)
{
	DIR *proc = opendir("/proc");
	char comm[64], short_comm[64], path[64];
	struct dirent *entry;
	size_t count = 0;

	snprintf(comm, sizeof(comm), "dmring/%s\n", ring);
	/* Before Linux 5.17, the name of a kernel thread has at most 15 characters. */
	snprintf(short_comm, sizeof(short_comm), "dmring/%.8s\n", ring);
	while (proc && count < most && (entry = readdir(proc))) {
		snprintf(path, sizeof(path), "/proc/%d/comm", atoi(entry->d_name));
		if (rig_file_has(path, comm) || rig_file_has(path, short_comm))
			pids[count++] = atoi(entry->d_name);
	}
	if (proc)
		closedir(proc);
	return count;
}

pid_t rig_thread_of(const char *ring)
{
	pid_t pid;

	return rig_threads_of(ring, &pid, 1) ? pid : 0;
}

unsigned long rig_knob(const char *name, unsigned long fallback)
{
	const char *value = getenv(name);

	return value && *value ? strtoul(value, NULL, 0) : fallback;
}

unsigned int slower(void)
{
	return rig_knob("DMRING_SLOWER", 1);
}
