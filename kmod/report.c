// SPDX-License-Identifier: GPL-2.0-only
#include <linux/container_of.h>
#include <linux/kernel.h>
#include <linux/rwsem.h>

#include "report.h"

#define CREATE_TRACE_POINTS
#include "trace.h"

/*
 * The hook through which lower ranks tell whoever watches; netlink takes it. An rwsem, not RCU,
 * since it allocates and may sleep. Anybody may listen, and the filters of all listeners run in the
 * context of the caller. So no other lock may be held, and members that come or go leave it to the
 * ring's thread.
 */
static DECLARE_RWSEM(notify_sem);
static dmring_notify_t notify_fn;	/* protected by notify_sem */

void dmring_notify_set(dmring_notify_t fn)
{
	down_write(&notify_sem);
	notify_fn = fn;
	up_write(&notify_sem);
}

void dmring_notify(struct net *net, const struct dmring_ntf_info *info)
{
	down_read(&notify_sem);
	if (notify_fn)
		notify_fn(net, info);
	up_read(&notify_sem);
}

/* Kernels from 6.2 have 80 bytes for a sentence, too few for ours, and older ones none. */
void dmring_extack(struct netlink_ext_ack *extack, const char *fmt, ...)
{
	struct dmring_refusal *to = container_of(extack, struct dmring_refusal, extack);
	va_list args;

	if (!extack)
		return;
	va_start(args, fmt);
	vsnprintf(to->text, sizeof(to->text), fmt, args);
	va_end(args);
	extack->_msg = to->text;
}
