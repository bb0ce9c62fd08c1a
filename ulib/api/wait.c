// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: waiting for messages or for space
 *
 * Memory ordering: dmring_wake() stores @woken and then wakes the handle, which is a full barrier.
 * It pairs with dmring_wait(), which loads @woken after the wait has returned.
 */
#include "api.h"

int dmring_fd(struct dmring *r)
{
	if (!r)
		return -EINVAL;
	if (dmring_forked(r->generation))
		return r->fd;
	return is_connection(r) ? dmring_connection_fd(r) : r->ops->poll_fd(r);
}

int dmring_read_fd(struct dmring *r)
{
	if (!r || !is_connection(r) || dmring_forked(r->generation))
		return dmring_fd(r);
	return dmring_connection_read_fd(r);
}

static int no_space(struct dmring *r)
{
	const char *what = "timed out waiting for space to send";

	return is_connection(r) ? dmring_connection_timed_out(r, what) : r->ops->timed_out(r, what);
}

int dmring_cannot_receive(struct dmring *r)
{
	return dmring_check_handle(r) ?:
	       dmring_fail(-EBUSY, "cannot receive: a dispatch thread owns the handle");
}

int dmring_wait(struct dmring *r, unsigned int what, size_t n, int timeout_ms)
{
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;
	if (what & DMRING_WAIT_READ && load_relaxed(&r->dispatch))
		return dmring_cannot_receive(r);
	if (!what || what & ~(DMRING_WAIT_READ | DMRING_WAIT_WRITE))
		return dmring_fail(-EINVAL,
				   "nothing to wait for: pass DMRING_WAIT_READ, DMRING_WAIT_WRITE or both");

	update_weight(r);
	if (what & DMRING_WAIT_READ && dmring_woken(r))
		return -ECANCELED;

	ret = is_connection(r) ? dmring_connection_wait(r, what, n, timeout_ms) :
				 r->ops->wait(r, what, n, timeout_ms);
	if (ret == -ETIMEDOUT && what == DMRING_WAIT_WRITE)
		return no_space(r);
	return !ret && what & DMRING_WAIT_READ && dmring_woken(r) ? -ECANCELED : ret;
}

int dmring_resend(struct dmring *r, const struct resend *s)
{
	int ret;

	do {
		ret = dmring_wait(r, DMRING_WAIT_WRITE, s->len, left_ms(s->deadline));
		if (!ret)
			ret = s->try(r, s);
	} while (ret == -EAGAIN && left_ms(s->deadline));

	return ret == -EAGAIN ? no_space(r) : ret;
}

int dmring_wake(struct dmring *r)
{
	/* A signal handler must not clear the error message of the code that it interrupts. */
	int ret = r && is_connection(r) ? dmring_check_handle(r) : dmring_api_enter(r);

	if (ret)
		return ret;

	store_release(&r->woken, true);
	if (!is_connection(r))
		return r->ops->wake(r);

	dmring_connection_wake(r);
	return 0;
}
