// SPDX-License-Identifier: GPL-2.0-or-later
/* Logging the errors of operations that a ring keeps retrying */
#include <errno.h>
#include <string.h>

#include "common/util/log.h"
#include "ring.h"

int errors_report(struct managed_ring *mr, enum error_kind kind, int err, const char *detail)
{
	static const struct {
		const char *before, *after;
	} texts[] = {
		[ERROR_VIEW] = { "cannot read the ring's view from the kernel: ", "" },
		[ERROR_STEP] = { "the kernel rejected a step of the view change: ", "" },
		[ERROR_STATE_FILE] = { "", "; this host cannot vote" },
		[ERROR_PEER] = { "cannot set the address of a host in the kernel: ", "" },
		[ERROR_TUNNEL] = { "", "; retrying" },
		[ERROR_AUTH] = { "cannot set the link keys in the kernel: ", "; retrying" },
		[ERROR_PROBE] = { "cannot test the link to another host: ", "; retrying" },
		[ERROR_TCP_PING] = { "cannot measure the loss of TCP packets: ", "; retrying" },
		[ERROR_TRANSPORT] = { "cannot reach the other hosts: ", "" },
		[ERROR_LOSSES] = { "cannot track lost messages in the kernel: ", "; retrying" },
		[ERROR_MARKER] = { "", "; retrying" },
		[ERROR_JOBS_MARKER] = { "", "; a loss of jobs may not be reported" },
		[ERROR_NOTE] = { "cannot update the record of its table: ", "; retrying" },
	};

	if (err == -EAGAIN || err == -ESTALE)
		return err;

	if (err && err != mr->last_error[kind])
		log_ring(mr->name, "%s%s%s", texts[kind].before, *detail ? detail : strerror(-err),
			 texts[kind].after);
	if (err && (kind == ERROR_VIEW || kind == ERROR_STATE_FILE))
		snprintf(mr->fault, sizeof(mr->fault), "%s%s", texts[kind].before,
			 *detail ? detail : strerror(-err));

	mr->last_error[kind] = err;
	return err;
}

int errors_report_kernel(struct managed_ring *mr, enum error_kind kind, int err)
{
	return errors_report(mr, kind, err, kernel_error(&mr->daemon->kernel, err));
}
