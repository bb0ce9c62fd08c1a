// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: an open /dev/dmring of dmring-host
 *
 * Short calls take turns on the file's connection. A wait has a connection of its own, a channel,
 * so that other threads can go on. Doorbells have no reply and take no lock.
 */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <linux/futex.h>
#include <unistd.h>

#include "packets.h"

#define STATUSES_PER_CALL	(DMRING_HOST_DATA_MAX / sizeof(struct dmring_member_status))
#define LATE_NS			20000000	/* for the daemon to report a timeout */
#define UNKNOWN_OP		0xffff	/* every daemon answers it, and does nothing else */
#define DETACH_MS		2000	/* after that, closing the connection ends the membership */
#define DETACH_STOPPED_MS	20	/* the same for a stopped daemon, with f->timeout_ms */

/* Make the request @c, for which the caller has no timeout of its own. */
static int call_with_timeout(struct dmring_host_file *f, struct call *c)
{
	c->give_up_at = deadline_in(f->timeout_ms);
	return dmring_host_call(f, c);
}

/*
 * Descriptors for poll(2)
 */

static int set_errno(int result)
{
	if (result < 0)
		errno = -result;
	return result < 0 ? -1 : result;
}

int dmring_host_edge_fd(struct dmring_host_file *f, int timeout_ms)
{
	struct call c = { .p.op = DMRING_HOST_WATCH, .p.flags = DMRING_HOST_EDGE };

	c.deadline = deadline_in(timeout_ms);
	return set_errno(dmring_host_call(f, &c) ?: c.passed);
}

void dmring_host_open_alerts(struct dmring_host_file *f)
{
	struct call c = { .p.op = DMRING_HOST_ALERTS };

	if (!dmring_host_call(f, &c))
		f->alerts = c.passed;
}

/* If the daemon has ended, the connection shows POLLHUP just as a watch would. */
int dmring_host_poll_fd(struct dmring_host_file *f)
{
	struct call c = { .p.op = DMRING_HOST_WATCH };
	int err;

	if (load_acquire(&f->watch) >= 0)
		return f->watch;

	c.give_up_at = deadline_in(f->timeout_ms);
	err = dmring_host_lock(f, &c);
	if (err)
		return err;
	if (f->watch < 0) {
		err = dmring_host_call_locked(f, &c);
		store_release(&f->watch, err ? -1 : c.passed);
	}
	pthread_mutex_unlock(&f->lock);
	if (err == -ENOTCONN)
		return f->fd;
	return err ?: f->watch;
}

bool dmring_host_drain(struct dmring_host_file *f, int fd)
{
	bool found = false;
	char bytes[512];
	ssize_t len;

	/* A read stops before an urgent byte, so a short read does not mean that all is read. */
	while ((len = uncancellable(recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT))) > 0)
		found = true;
	if (!len || errno == ECONNRESET)
		dmring_host_ended(f);
	return found;
}

/* The sockets of a dying daemon are closed one by one, and the caller may have seen either. */
void dmring_host_check(struct dmring_host_file *f)
{
	struct pollfd sockets[] = { { .fd = f->fd }, { .fd = load_acquire(&f->watch) } };

	if (uncancellable(poll(sockets, ARRAY_SIZE(sockets), 0)) > 0)
		dmring_host_ended(f);
}

void dmring_host_check_life(struct dmring_host_file *f)
{
	if (!f->life)
		dmring_host_check(f);
	else if (!(load_acquire(f->life) & FUTEX_TID_MASK))
		dmring_host_ended(f);
}

void dmring_host_rearm(struct dmring_host_file *f)
{
	int watch = load_acquire(&f->watch);

	if (watch < 0)
		dmring_host_check(f);
	else if (dmring_host_drain(f, watch))
		dmring_host_note(f, DMRING_HOST_REARM);
}

void dmring_host_repoll(struct dmring_host_file *f)
{
	int watch = load_acquire(&f->watch);

	if (watch < 0)
		return;
	dmring_host_drain(f, watch);
	dmring_host_note(f, DMRING_HOST_REARM);
}

/*
 * Mappings
 */

/* Fill @len bytes with the @size bytes of @fd, as often as they fit. */
static void *map_repeated(int fd, size_t size, size_t len, int prot)
{
	char *start = mmap(NULL, len, prot, MAP_SHARED, fd, 0);

	if (start == MAP_FAILED)
		return start;
	if ((len <= size ||
	     mmap(start + size, len - size, prot, MAP_SHARED | MAP_FIXED, fd, 0) != MAP_FAILED) &&
	    !madvise(start, len, MADV_DONTFORK) && !madvise(start, len, MADV_DONTDUMP))
		return start;
	munmap(start, len);
	return MAP_FAILED;
}

static void note_mapping(struct dmring_host_file *f, __u64 offset, void *start)
{
	if (offset == DMRING_MAP_USER)
		f->user = start;
	else if (offset == DMRING_MAP_KERNEL)
		f->kernel = start;
	else if (offset == DMRING_MAP_GROUP)
		f->group = start;
	else if (offset == DMRING_MAP_LOG)
		f->has_log = true;
}

void *dmring_host_mmap(struct dmring_host_file *f, __u64 offset, size_t len, int prot)
{
	struct call c = { .p = { .op = DMRING_HOST_MMAP, .address = offset, .len = len } };
	void *start;

	c.p.flags = prot & PROT_WRITE ? DMRING_HOST_WRITABLE : 0;
	/* That area is mapped during a send, which must not block. */
	if (offset == DMRING_MAP_LARGE_IN) {
		c.deadline = deadline_in(BRIEF_MS);
		c.is_brief = true;
	}

	if (set_errno(call_with_timeout(f, &c)))
		return MAP_FAILED;
	start = map_repeated(c.passed, c.p.len, len, prot);
	uncancellable(close(c.passed));
	if (start != MAP_FAILED)
		note_mapping(f, offset, start);
	return start;
}

void dmring_host_map_life(struct dmring_host_file *f)
{
	struct call c = { .p.op = DMRING_HOST_LIFE };
	size_t len = sysconf(_SC_PAGESIZE);
	void *start;

	if (call_with_timeout(f, &c))
		return;

	start = map_repeated(c.passed, len, len, PROT_READ);
	uncancellable(close(c.passed));
	if (start != MAP_FAILED)
		f->life = start;
}

/*
 * ioctls
 */

/* Closing the channel ends the wait in the daemon. poll(2) is interrupted as the ioctl would be. */
static int wait_on_channel(struct dmring_host_file *f, struct call *c, int *idle)
{
	struct pollfd reply = { __atomic_exchange_n(idle, -1, __ATOMIC_ACQUIRE), POLLIN, 0 };
	struct call open = { .p.op = DMRING_HOST_CHANNEL, .deadline = c->deadline };
	int err;

	if (reply.fd < 0)
		reply.fd = dmring_host_call(f, &open) ?: open.passed;
	if (reply.fd < 0)
		return reply.fd;
	err = dmring_host_send(f, reply.fd, c);
	if (!err && poll(&reply, 1, left_ms(c->deadline)) < 0)
		err = -errno;
	if (!err && !reply.revents)
		err = -ETIMEDOUT;
	if (!err) {
		err = dmring_host_receive(f, reply.fd, c, 0);
		reply.fd = __atomic_exchange_n(idle, reply.fd, __ATOMIC_ACQ_REL);
	}
	if (reply.fd >= 0)
		close(reply.fd);
	return err;
}

static __u64 wait_deadline(const struct dmring_ioc_enter *e)
{
	if (e->timeout_ns < 0)
		return 0;
	if (!e->timeout_ns)
		return deadline_in(BRIEF_MS);
	return (e->flags & DMRING_ENTER_UNTIL ? 0 : now_ns()) + e->timeout_ns + LATE_NS;
}

static int enter(struct dmring_host_file *f, struct call *c, const struct dmring_ioc_enter *e)
{
	int *idle = &f->channel[e->flags & DMRING_ENTER_READ && !__libc_single_threaded];
	int err;

	if (e->flags == DMRING_ENTER_WAKE && !e->room) {
		/* Pairs with await_wakeup(). */
		__atomic_store_n(&f->is_woken, true, __ATOMIC_SEQ_CST);
		return dmring_host_note(f, DMRING_HOST_WAKE);
	}
	if (__libc_single_threaded)
		c->p.flags |= DMRING_HOST_ONLY_THREAD;

	c->deadline = wait_deadline(e);
	err = uncancellable(dmring_host_sleep(f, e, c->deadline ? c->deadline - LATE_NS : 0));
	if (err != -EAGAIN)
		return err;

	c->is_brief = !e->timeout_ns;
	err = e->timeout_ns ? uncancellable(wait_on_channel(f, c, idle)) : dmring_host_call(f, c);
	/*
	 * The caller counts the doorbell as rung, also if the request never reached the daemon.
	 */
	if (err && !c->p.result && e->flags & DMRING_ENTER_SUBMIT)
		dmring_host_note(f, DMRING_HOST_SUBMIT);
	if (err == -ETIMEDOUT && e->flags & DMRING_ENTER_WRITE)
		dmring_host_plug(f);
	return err;
}

static struct call ioctl_call(unsigned long cmd, void *arg)
{
	return (struct call){
		.p = { .op = DMRING_HOST_IOCTL, .cmd = cmd, .address = (uintptr_t)arg },
		.arg = { arg, _IOC_SIZE(cmd) },
	};
}

void dmring_host_unmap(struct dmring_host_file *f)
{
	if (f->staging.iov_len)
		munmap(f->staging.iov_base, f->staging.iov_len);
	f->staging.iov_len = 0;
}

static int replace_staging(struct dmring_host_file *f, size_t len, __u64 deadline)
{
	struct call c = { .p = { .op = DMRING_HOST_STAGING, .len = len }, .deadline = deadline };
	void *start;
	int err;

	dmring_host_unmap(f);
	err = dmring_host_call_locked(f, &c);
	if (err)
		return err;
	start = map_repeated(c.passed, c.p.len, c.p.len, PROT_READ | PROT_WRITE);
	close(c.passed);
	if (start == MAP_FAILED)
		return -ENOMEM;
	f->staging = (struct iovec){ start, c.p.len };
	return 0;
}

/* The module rejects a buffer above the limit before it reads it. */
static int stage(struct dmring_host_file *f, const void *buffer, __u64 len, __u64 deadline)
{
	bool is_claimed;
	int err;

	if (!len || len > DMRING_MSG_MAX)
		return 0;

	is_claimed = dmring_host_claim_staging(f);
	err = is_claimed && len <= f->staging.iov_len ? 0 : replace_staging(f, len, deadline);
	if (err == -ENOMEM || err == -EMFILE)
		return dmring_fail(-ENOMEM, "cannot share %llu bytes with dmring-host: %s", len,
				   err == -EMFILE ? "too many open files; raise \"ulimit -n\"" :
						    "out of memory; see its log");
	if (!err)
		memcpy(f->staging.iov_base, buffer, len);
	return err;
}

static int has_reply(void *fd)
{
	return poll(&(struct pollfd){ *(int *)fd, POLLIN, 0 }, 1, 0) ? 0 : -EAGAIN;
}

/* A stream of large messages waits for each reply, so it must not sleep each time. */
static int send_staged(struct dmring_host_file *f, struct call *c)
{
	int err = stage(f, (void *)(uintptr_t)c->p.buffer, c->p.len, c->deadline);

	if (!err)
		err = dmring_host_send(f, f->fd, c);
	f->is_late = err == -ETIMEDOUT;
	if (err)
		return err;

	if (dmring_host_may_spin(f))
		dmring_host_spin(f, has_reply, &f->fd);
	err = dmring_host_await_reply(f, c);
	if (!c->is_abandoned)
		return err;

	store_relaxed(&f->send_result, -EINPROGRESS);
	return -EINPROGRESS;
}

static int call_staged(struct dmring_host_file *f, struct call *c, __u64 buffer, __u64 len)
{
	int err;

	c->p.buffer = buffer;
	c->p.len = len;
	c->deadline = deadline_in(BRIEF_MS);
	c->is_brief = true;

	err = dmring_host_lock(f, c);
	if (!err) {
		err = send_staged(f, c);
		pthread_mutex_unlock(&f->lock);
	}

	store_relaxed(&f->send_timed_out, err == -ETIMEDOUT);
	return err == -ETIMEDOUT ? -EAGAIN : err;
}

int dmring_host_send_result(struct dmring_host_file *f)
{
	struct call c = { .deadline = now_ns() };

	if (!dmring_host_lock(f, &c))
		pthread_mutex_unlock(&f->lock);
	return load_relaxed(&f->send_result);
}

bool dmring_host_is_late(struct dmring_host_file *f, bool is_repeat)
{
	struct call c = { .p.op = UNKNOWN_OP, .deadline = deadline_in(BRIEF_MS), .is_brief = true };
	int err = dmring_host_lock(f, &c);

	if (err)
		return true;

	/* A late answer counts, or a daemon that is always slow would never pass. */
	if (!is_repeat)
		err = dmring_host_call_locked(f, &c);
	pthread_mutex_unlock(&f->lock);
	return err == -ETIMEDOUT;
}

/* A reply holds a limited number of statuses, and fewer than were asked for would mean the end. */
static int read_statuses(struct dmring_host_file *f, struct dmring_ioc_statuses *all)
{
	struct dmring_ioc_statuses part = *all;
	__u32 found = 0;
	int err;

	do {
		struct call c = ioctl_call(DMRING_IOC_STATUSES, &part);

		part.statuses = all->statuses + found * sizeof(struct dmring_member_status);
		part.count = all->count - found < STATUSES_PER_CALL ? all->count - found :
								      STATUSES_PER_CALL;
		c.p.flags = DMRING_HOST_WRITABLE;
		c.p.buffer = part.statuses;
		c.p.len = part.count * sizeof(struct dmring_member_status);
		c.out = (struct iovec){ (void *)(uintptr_t)c.p.buffer, c.p.len };
		err = call_with_timeout(f, &c);
		found += part.count;
	} while (!err && part.count == STATUSES_PER_CALL && found < all->count);
	memcpy(all->why, part.why, sizeof(all->why));
	all->next = err ? all->next : part.next;
	all->count = err ? all->count : found;
	return err;
}

static int detach(struct dmring_host_file *f, struct call *c)
{
	/* Closing the connection could interrupt a message that counts as accepted. */
	if (load_relaxed(&f->send_result) != -EINPROGRESS) {
		c->deadline = deadline_in(DETACH_MS);
		c->give_up_at = f->timeout_ms < 0 ? 0 : deadline_in(DETACH_STOPPED_MS);
	}
	return dmring_host_call(f, c);
}

static int ioctl_result(struct dmring_host_file *f, unsigned long cmd, void *arg)
{
	const struct dmring_ioc_publish *publish = arg;
	const struct dmring_ioc_request *request = arg;
	const struct dmring_ioc_reply *reply = arg;
	const struct dmring_ioc_send *big = arg;
	struct call c = ioctl_call(cmd, arg);
	int err;

	switch (cmd) {
	case DMRING_IOC_SUBMIT:
		err = dmring_host_note(f, DMRING_HOST_SUBMIT);
		if (f->kernel && load_acquire(&f->kernel->state) != DMRING_STATE_ATTACHED)
			return -ENOTCONN;
		return err;
	case DMRING_IOC_DETACH:
		return detach(f, &c);
	case DMRING_IOC_ENTER:
		return enter(f, &c, arg);
	case DMRING_IOC_SEND:
		return uncancellable(call_staged(f, &c, big->data, big->len));
	case DMRING_IOC_PUBLISH:
		return uncancellable(call_staged(f, &c, publish->data, publish->len));
	case DMRING_IOC_REQUEST:
		return uncancellable(call_staged(f, &c, request->data, request->len));
	case DMRING_IOC_REPLY:
		return uncancellable(call_staged(f, &c, reply->data, reply->len));
	case DMRING_IOC_STATUSES:
		return read_statuses(f, arg);
	default:
		return call_with_timeout(f, &c);
	}
}

int dmring_host_ioctl(struct dmring_host_file *f, unsigned long cmd, void *arg)
{
	return set_errno(ioctl_result(f, cmd, arg));
}

/*
 * Opening and closing
 */

int dmring_host_open(struct dmring_host_file **to, int timeout_ms)
{
	int fd = uncancellable(dmring_host_connect(DMRING_HOST_FILE, timeout_ms));

	if (fd < 0)
		return fd;
	*to = malloc(sizeof(**to));
	if (!*to) {
		close(fd);
		return dmring_fail(-ENOMEM, "cannot attach: out of memory");
	}
	**to = (struct dmring_host_file){
		.fd = fd, .lock = PTHREAD_MUTEX_INITIALIZER, .channel = { -1, -1 }, .watch = -1,
		.wakeups = -1, .alerts = -1, .timeout_ms = timeout_ms,
	};
	strcpy((*to)->name, dmring_host());	/* it has fitted into a socket address */
	getsockopt(fd, SOL_SOCKET, SO_SNDBUF, &(*to)->buffer_size, &(socklen_t){ sizeof(int) });
	return 0;
}

void dmring_host_close(struct dmring_host_file *f)
{
	const int fds[] = { f->channel[0], f->channel[1], f->watch, f->alerts, f->fd };
	size_t i;

	dmring_host_close_wakeups(f);
	for (i = 0; i < ARRAY_SIZE(fds); i++)
		if (fds[i] >= 0)
			close(fds[i]);
	free(f);
}

/*
 * The daemon takes credentials from a connection, so the privileged process attaches through one of
 * its own. It names the file by a token. That waits unread in the descriptor that it is given.
 */
int dmring_host_delegate(struct dmring_host_file *f, int (*attach)(int, struct dmring_ioc_attach *),
			 struct dmring_ioc_attach *args)
{
	struct call c = { .p.op = DMRING_HOST_TOKEN };
	int err = dmring_host_send(f, f->fd, &c) ?: dmring_host_receive(f, f->fd, &c, MSG_PEEK);

	if (err)
		return err;
	err = attach(f->fd, args);
	return dmring_host_receive(f, f->fd, &c, 0) ?: err;
}

int dmring_host_attach_other(int fd, unsigned long cmd, struct dmring_ioc_attach *args)
{
	struct call c = ioctl_call(cmd, args);
	struct dmring_host_packet unread;
	struct dmring_host_file *own;
	int err;

	if (recv(fd, &unread, sizeof(unread), MSG_PEEK | MSG_DONTWAIT) != sizeof(unread))
		return -EBADF;
	memcpy(c.p.token, unread.token, sizeof(c.p.token));
	c.p.flags = DMRING_HOST_BY_TOKEN;
	err = dmring_host_open(&own, -1);
	if (err)
		return err;
	err = dmring_host_call(own, &c);
	dmring_host_close(own);
	return err;
}
