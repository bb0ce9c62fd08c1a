// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: waiting for something to read, without a request to dmring-host
 *
 * A request would wake the daemon a second time for each message. Instead, the member sets
 * is_asleep in its user page, and the daemon writes a byte to the member's wake-up socket.
 *
 *	member				daemon
 *	store is_asleep			store the tails
 *	full fence			full barrier
 *	load the tails: sleep if equal	swap is_asleep: write a byte if it was set
 *
 * This file handles only a member that has read everything. The daemon judges all other waits.
 *
 * Threads: the receive side.
 */
#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "packets.h"

#define OPTIONAL_FLAGS	(DMRING_ENTER_SPIN | DMRING_ENTER_UNTIL)
#define STREAM_BYTES	256	/* the least input that the daemon may take for a stream */
#define SOCKETS_MAX	16	/* a process with more members needs its descriptors for those */

static unsigned int sockets;	/* the wake-up sockets of this process; a relaxed atomic */

static bool has_news(const struct dmring_host_file *f)
{
	const struct dmring_kernel_page *kernel = f->kernel;
	const struct dmring_user_page *user = f->user;

	if (load_relaxed(&kernel->state) != DMRING_STATE_ATTACHED ||
	    load_relaxed(&kernel->out_tail) != load_relaxed(&user->out_head))
		return true;

	return f->has_log &&
	       (load_relaxed(&f->group->index_tail) > load_relaxed(&user->log_head) ||
		load_relaxed(&kernel->topic_tail) > load_relaxed(&user->topic_head));
}

/* The daemon defers the wake-ups of a stream until it learns that the sender waits. */
static bool may_end_stream(struct dmring_host_file *f)
{
	__u64 before = f->slept_at;

	f->slept_at = load_relaxed(&f->user->in_tail);
	return f->slept_at - before >= STREAM_BYTES;
}

static bool is_plain_wait(struct dmring_host_file *f, const struct dmring_ioc_enter *e)
{
	if ((e->flags & ~OPTIONAL_FLAGS) != DMRING_ENTER_READ || e->room || !e->timeout_ns)
		return false;
	if (!f->user || !f->kernel || !f->group || f->lacks_wakeups)
		return false;
	return !load_relaxed(&f->user->wake_at) && !may_end_stream(f);
}

/* If descriptors are short, the member does without the socket. */
static int open_socket(struct dmring_host_file *f, __u64 deadline)
{
	struct call open = { .p.op = DMRING_HOST_WAKEUPS, .deadline = deadline };
	int err;

	if (load_relaxed(&sockets) >= SOCKETS_MAX)
		return -EAGAIN;

	err = dmring_host_call(f, &open);
	f->lacks_wakeups = err && err != -ETIMEDOUT;
	if (err)
		return -EAGAIN;

	f->wakeups = open.passed;
	__atomic_add_fetch(&sockets, 1, __ATOMIC_RELAXED);
	return 0;
}

void dmring_host_close_wakeups(struct dmring_host_file *f)
{
	if (f->wakeups < 0)
		return;

	close(f->wakeups);
	__atomic_sub_fetch(&sockets, 1, __ATOMIC_RELAXED);
}

/* Returns false if the daemon has closed the socket. recv() would be a cancellation point. */
static bool discard_wakeups(struct dmring_host_file *f)
{
	char bytes[16];

	return syscall(SYS_recvfrom, f->wakeups, bytes, sizeof(bytes), MSG_DONTWAIT, NULL, NULL);
}

/* The last wake-up is discarded only now, so that this adds no latency. */
static int prepare_socket(struct dmring_host_file *f, __u64 deadline)
{
	if (f->wakeups < 0)
		return open_socket(f, deadline);

	discard_wakeups(f);
	return 0;
}

/* Returns 0 after a wake-up, which may be for a record that is read already. */
static int await_wakeup(struct dmring_host_file *f, __u64 deadline)
{
	struct pollfd socket = { .fd = f->wakeups, .events = POLLIN };
	int ready;

	store_relaxed(&f->user->is_asleep, 1);
	full_fence();
	if (has_news(f) || __atomic_exchange_n(&f->is_woken, false, __ATOMIC_SEQ_CST))
		return -EAGAIN;

	ready = poll(&socket, 1, left_ms(deadline));
	if (ready <= 0)
		return ready ? -errno : -ETIMEDOUT;
	return socket.revents == POLLIN ? 0 : -EAGAIN;
}

int dmring_host_sleep(struct dmring_host_file *f, const struct dmring_ioc_enter *e, __u64 deadline)
{
	int err;

	if (!is_plain_wait(f, e))
		return -EAGAIN;

	do {
		err = prepare_socket(f, deadline) ?: await_wakeup(f, deadline);
		store_relaxed(&f->user->is_asleep, 0);
	} while (!err && !has_news(f));

	return load_acquire(&f->kernel->state) == DMRING_STATE_ATTACHED ? err : -ENOTCONN;
}

int dmring_host_arm(struct dmring_host_file *f)
{
	if (f->wakeups < 0)
		return -1;

	if (!discard_wakeups(f))
		dmring_host_ended(f);

	store_relaxed(&f->user->is_asleep, 1);
	full_fence();
	return f->wakeups;
}
