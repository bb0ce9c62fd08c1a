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

#include "packets.h"

#define OPTIONAL_FLAGS	(DMRING_ENTER_SPIN | DMRING_ENTER_UNTIL)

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
	return f->slept_at != before && load_relaxed(&f->group->uncollected);
}

static bool is_plain_wait(struct dmring_host_file *f, const struct dmring_ioc_enter *e)
{
	if ((e->flags & ~OPTIONAL_FLAGS) != DMRING_ENTER_READ || e->room || !e->timeout_ns)
		return false;
	if (!f->user || !f->kernel || !f->group || f->lacks_wakeups)
		return false;
	return !load_relaxed(&f->user->wake_at) && !may_end_stream(f);
}

/* Open the socket, or discard the last wake-up. Doing that only now adds no latency. */
static int prepare_socket(struct dmring_host_file *f, __u64 deadline)
{
	struct call open = { .p.op = DMRING_HOST_WAKEUPS, .deadline = deadline };
	char bytes[16];
	int err;

	if (f->wakeups >= 0) {
		recv(f->wakeups, bytes, sizeof(bytes), MSG_DONTWAIT);
		return 0;
	}

	err = dmring_host_call(f, &open);
	if (!err)
		f->wakeups = open.passed;
	f->lacks_wakeups = err == -EOPNOTSUPP;
	return f->lacks_wakeups ? -EAGAIN : err;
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
