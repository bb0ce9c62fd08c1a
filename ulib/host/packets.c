// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: requests to dmring-host and their replies
 *
 * The daemon may be stopped for any time, and timeouts must end nevertheless. So a caller can
 * abandon its request at a deadline. The next caller reads the late reply first.
 */
#include <poll.h>
#include <sys/mman.h>

#include "packets.h"

#define SEND_FLAGS	(MSG_DONTWAIT | MSG_NOSIGNAL)
#define PLUG_SIZE	2048	/* bytes that fill a watch; see host/server/watch.c */
#define LOCK_SLICE_NS	10000000ULL

/*
 * The daemon has ended, and the kernel page is read-only. Replace it with a copy that says
 * "detached". Other threads see one page or the other.
 */
int dmring_host_ended(struct dmring_host_file *f)
{
	size_t len = sysconf(_SC_PAGESIZE);
	struct dmring_kernel_page *copy;

	if (!f->kernel || load_acquire(&f->kernel->state) != DMRING_STATE_ATTACHED)
		return -ENOTCONN;
	copy = mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (copy == MAP_FAILED)
		return -ENOTCONN;
	*copy = *f->kernel;
	copy->marks = DMRING_MARK_EVICTED | DMRING_MARK_WAKEUP;
	copy->state = DMRING_STATE_DETACHED;
	copy->reason = DMRING_REASON_NETNS;
	if (madvise(copy, len, MADV_DONTFORK) ||
	    mremap(copy, len, len, MREMAP_MAYMOVE | MREMAP_FIXED, f->kernel) == MAP_FAILED)
		munmap(copy, len);
	return -ENOTCONN;
}

static int socket_error(struct dmring_host_file *f)
{
	return errno == EPIPE || errno == ECONNRESET ? dmring_host_ended(f) : -errno;
}

/*
 * Requests without a reply
 */

#define FLAGGED_NOTE	0x80000000	/* in f->forced: the note with DMRING_HOST_UNPLUG */

static int try_note(struct dmring_host_file *f, enum dmring_host_op op, __u32 flags)
{
	struct dmring_host_packet p = { .op = op, .flags = flags };

	return uncancellable(send(f->fd, &p, sizeof(p), SEND_FLAGS)) < 0 ? socket_error(f) : 0;
}

/*
 * Doorbells have filled the socket, so enlarge it for one packet. The kernel doubles the size that
 * it is given. Another thread may reduce it too early, hence the retries.
 */
static int force_note(struct dmring_host_file *f, enum dmring_host_op op, __u32 flags)
{
	int half = f->buffer_size / 2, err = -EAGAIN, tries;

	for (tries = 0; tries < 3 && err == -EAGAIN; tries++) {
		setsockopt(f->fd, SOL_SOCKET, SO_SNDBUF, &f->buffer_size, sizeof(f->buffer_size));
		err = try_note(f, op, flags);
		setsockopt(f->fd, SOL_SOCKET, SO_SNDBUF, &half, sizeof(half));
	}
	return err;
}

/* While the socket stays full, one unread note of each kind is enough. Each is a doorbell too. */
static int send_note(struct dmring_host_file *f, enum dmring_host_op op, __u32 flags)
{
	unsigned int kind = flags ? FLAGGED_NOTE : 1U << op;
	int err = try_note(f, op, flags);

	if (err != -EAGAIN) {
		store_relaxed(&f->forced, 0);
		return err;
	}

	if (op == DMRING_HOST_SUBMIT)
		return 0;
	if (__atomic_fetch_or(&f->forced, kind, __ATOMIC_RELAXED) & kind)
		return 0;
	return force_note(f, op, flags);
}

int dmring_host_note(struct dmring_host_file *f, enum dmring_host_op op)
{
	return send_note(f, op, 0);
}

/* The input space is full: take POLLOUT from the watch until the daemon reads these bytes. */
void dmring_host_plug(struct dmring_host_file *f)
{
	static const char plug[PLUG_SIZE];
	int watch = load_acquire(&f->watch);

	if (watch >= 0 && uncancellable(send(watch, plug, sizeof(plug), MSG_NOSIGNAL)) > 0)
		dmring_host_note(f, DMRING_HOST_REARM);
}

void dmring_host_unplug(struct dmring_host_file *f)
{
	if (load_acquire(&f->watch) >= 0)
		send_note(f, DMRING_HOST_REARM, DMRING_HOST_UNPLUG);
}

/*
 * Requests with a reply
 */

int dmring_host_send(struct dmring_host_file *f, int fd, struct call *c)
{
	struct iovec vec[] = { { &c->p, sizeof(c->p) }, c->arg };
	struct msghdr msg = { .msg_iov = vec, .msg_iovlen = ARRAY_SIZE(vec) };
	int err = 0;

	while (!err && sendmsg(fd, &msg, SEND_FLAGS) < 0)
		err = errno == EAGAIN ? dmring_host_await(f->name, fd, POLLOUT, c) :
					socket_error(f);
	return err;
}

int dmring_host_receive(struct dmring_host_file *f, int fd, struct call *c, int flags)
{
	char control[CMSG_SPACE(sizeof(int))] __attribute((aligned(sizeof(long))));
	struct iovec vec[] = { { &c->p, sizeof(c->p) }, c->arg, c->out };
	struct msghdr msg = {
		.msg_iov = vec, .msg_iovlen = ARRAY_SIZE(vec),
		.msg_control = control, .msg_controllen = sizeof(control),
	};
	ssize_t len = TEMP_FAILURE_RETRY(recvmsg(fd, &msg, flags | MSG_CMSG_CLOEXEC));

	c->passed = -1;
	if (len <= 0)
		return len ? socket_error(f) : dmring_host_ended(f);
	if (msg.msg_controllen)
		memcpy(&c->passed, CMSG_DATA((struct cmsghdr *)control), sizeof(int));
	return msg.msg_flags & MSG_CTRUNC ? -EMFILE : c->p.result;
}

static int read_late_reply(struct dmring_host_file *f)
{
	struct call late = { };
	int result = dmring_host_receive(f, f->fd, &late, 0);

	if (late.passed >= 0)
		close(late.passed);
	if (f->send_result == -EINPROGRESS)
		store_relaxed(&f->send_result, result);
	f->owes_reply = false;
	return 0;
}

/* Wait until the daemon has dealt with whatever made an earlier call fail. */
static int catch_up(struct dmring_host_file *f, const struct call *c)
{
	const struct call at_once = { .deadline = now_ns() };
	int err = dmring_host_await(f->name, f->fd, f->owes_reply ? POLLIN : POLLOUT,
				    c->is_brief ? &at_once : c);

	if (err)
		return err;

	f->is_late = false;
	return f->owes_reply ? read_late_reply(f) : 0;
}

/* Not every C library can wait for a mutex by the monotonic clock. */
static int lock_until(pthread_mutex_t *lock, __u64 deadline)
{
	if (!deadline)
		return -pthread_mutex_lock(lock);
	if (!pthread_mutex_trylock(lock))
		return 0;

	while (left_ms(deadline)) {
		__u64 ns = clock_ns(CLOCK_REALTIME) + LOCK_SLICE_NS;
		struct timespec end = { .tv_sec = ns / 1000000000, .tv_nsec = ns % 1000000000 };

		if (!pthread_mutex_timedlock(lock, &end))
			return 0;
	}
	return -ETIMEDOUT;
}

int dmring_host_lock(struct dmring_host_file *f, const struct call *c)
{
	bool is_hopeless = c->is_brief && load_relaxed(&f->is_lock_stuck);
	int err = lock_until(&f->lock, is_hopeless ? now_ns() : c->deadline);

	store_relaxed(&f->is_lock_stuck, !!err);
	if (err || !f->is_late)
		return err;

	err = uncancellable(catch_up(f, c));
	if (err)
		pthread_mutex_unlock(&f->lock);
	return err;
}

int dmring_host_await_reply(struct dmring_host_file *f, struct call *c)
{
	if (!(c->deadline || c->give_up_at) || !dmring_host_await(f->name, f->fd, POLLIN, c))
		return dmring_host_receive(f, f->fd, c, 0);

	c->is_abandoned = true;
	f->owes_reply = true;
	f->is_late = true;
	return -ETIMEDOUT;
}

int dmring_host_call_locked(struct dmring_host_file *f, struct call *c)
{
	int err = uncancellable(dmring_host_send(f, f->fd, c));

	f->is_late = err == -ETIMEDOUT;
	return err ?: uncancellable(dmring_host_await_reply(f, c));
}

int dmring_host_call(struct dmring_host_file *f, struct call *c)
{
	int err = dmring_host_lock(f, c);

	if (err)
		return err;

	err = dmring_host_call_locked(f, c);
	pthread_mutex_unlock(&f->lock);
	return err;
}
