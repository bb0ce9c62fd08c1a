// SPDX-License-Identifier: GPL-2.0-only
/*
 * The system calls on /dev/dmring, or the library's requests to dmring-host that replace them.
 *
 * The daemon handles a doorbell or a close some time after the call has returned. These functions
 * wait for that, so that a test can expect the same of both.
 */
#include <err.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "rig.h"
#include "ulib/kernel/stream.h"

#define FILES_MAX	8192

/* The open files of dmring-host, by descriptor */
static struct dmring_host_file *files[FILES_MAX];

static int remember(struct dmring_host_file *f)
{
	if (f->fd >= FILES_MAX)
		errx(EXIT_FAILURE, "a test has more than %d descriptors", FILES_MAX);
	files[f->fd] = f;
	return f->fd;
}

static struct dmring_host_file *host_file(int fd)
{
	return fd >= 0 && fd < FILES_MAX ? files[fd] : NULL;
}

int rig_open(void)
{
	struct dmring_host_file *f;

	if (!dmring_host())
		return rig_result(open("/dev/dmring", O_RDWR | O_CLOEXEC));
	return dmring_host_open(&f, -1) ?: remember(f);
}

int rig_file_of(struct dmring *r)
{
	const struct dmring_slot *s = &dmring_member(r)->s;

	return s->host ? remember(s->host) : s->fd;
}

/* The daemon shuts the connection down when it has released the file. */
void rig_close(int fd)
{
	struct dmring_host_file *f = host_file(fd);
	struct pollfd ended = { .fd = fd };

	if (!f) {
		close(fd);
		return;
	}
	if (shutdown(fd, SHUT_WR) || TEMP_FAILURE_RETRY(poll(&ended, 1, -1)) < 0)
		err(EXIT_FAILURE, "cannot close a connection to dmring-host");
	files[fd] = NULL;
	dmring_host_unmap(f);
	dmring_host_close(f);
}

/* The requests on a connection are handled in order. This one is unknown, and has no effect. */
int rig_sync(int fd)
{
	struct dmring_host_file *f = host_file(fd);

	return !f || !dmring_host_ioctl(f, 0, NULL) || errno == ENOTTY ? 0 : -errno;
}

/* The doorbell has no reply. A call that does nothing supplies its result, 0 or ENOTCONN. */
static int ring_doorbell(struct dmring_host_file *f)
{
	struct dmring_ioc_enter nothing = {};

	return dmring_host_ioctl(f, DMRING_IOC_SUBMIT, NULL) ?:
	       dmring_host_ioctl(f, DMRING_IOC_ENTER, &nothing);
}

static int host_ioctl(struct dmring_host_file *f, unsigned long cmd, const void *arg)
{
	return rig_result(cmd == DMRING_IOC_SUBMIT ? ring_doorbell(f) :
						     dmring_host_ioctl(f, cmd, (void *)arg));
}

/* The library gives up on a daemon that is late, but a test needs the ring's own answer. */
int rig_ioctl(int fd, unsigned long cmd, const void *arg)
{
	struct dmring_host_file *f = host_file(fd);
	int ret;

	if (!f)
		return rig_result(ioctl(fd, cmd, arg));

	ret = host_ioctl(f, cmd, arg);
	while ((ret == -EAGAIN || ret == -ETIMEDOUT) && f->is_late)
		ret = rig_sync(fd) ?: host_ioctl(f, cmd, arg);

	if (ret == -EINPROGRESS)
		ret = rig_sync(fd) ?: dmring_host_send_result(f);
	return ret;
}

void *rig_mmap(int fd, uint64_t offset, size_t len, int prot)
{
	struct dmring_host_file *f = host_file(fd);

	return f ? dmring_host_mmap(f, offset, len, prot) :
		   mmap(NULL, len, prot, MAP_SHARED, fd, offset);
}

/*
 * As in the library, a wait for space that times out takes POLLOUT away. The daemon updates the
 * descriptor after its first reply, and before its second.
 */
int rig_poll_fd(int fd, short events)
{
	struct dmring_ioc_enter space = { .flags = DMRING_ENTER_WRITE };
	struct dmring_host_file *f = host_file(fd);
	int watch = f ? dmring_host_poll_fd(f) : fd;

	if (!f || watch < 0)
		return watch;
	if (events & POLLOUT)
		dmring_host_ioctl(f, DMRING_IOC_ENTER, &space);
	dmring_host_repoll(f);
	return rig_sync(fd) ?: rig_sync(fd) ?: watch;
}

int rig_poll(int fd, short events, int ms)
{
	struct pollfd p = { .fd = rig_poll_fd(fd, events), .events = events };

	if (p.fd < 0)
		return p.fd;
	return poll(&p, 1, ms) < 0 ? -errno : p.revents;
}

pid_t rig_daemon_of(int fd)
{
	struct ucred peer = {};

	if (host_file(fd) &&
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) }))
		err(EXIT_FAILURE, "cannot identify dmring-host");
	return peer.pid;
}

/*
 * Before Linux 6.15, the daemon can read an exit status only until the process is reaped. It
 * handles the end of the process before it answers a later connection.
 */
int rig_kill_member(pid_t pid, int sig)
{
	siginfo_t info;
	int fd;

	if (kill(pid, sig) || waitid(P_PID, pid, &info, WEXITED | WNOWAIT))
		return -errno;
	fd = rig_open();
	if (fd < 0)
		return fd;
	rig_close(fd);
	return rig_wait(pid);
}
