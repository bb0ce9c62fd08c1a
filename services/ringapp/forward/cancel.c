// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Cancellation of a request whose server is not known yet
 *
 * The cancellation goes to every server of the service. Such a request travels round the ring, and
 * waits for any host that has failed. That would delay the sender's later requests, so
 * cancellations have their own member.
 */
#include "forward.h"

/*
 * The kernel drops a cancellation that is still queued after TIMEOUT_MS. Until then, one for a hung
 * sidecar holds up the later ones, and the member's SPACE must hold them all.
 */
#define TIMEOUT_MS	10000
#define SPACE		(64 << 10)

static const struct member_ops ops = {
	.flags = MEMBER_CALLS | DMRING_FOREIGN_NAMES, .space = SPACE,
};

static struct member member = { .ops = &ops };

/* Errors are ignored. Without the cancellation, the server ends the request at its deadline. */
void cancel_everywhere(const char *service, __u64 exchange)
{
	g_autoptr(GString) part = g_string_new(NULL);
	char name[DMRING_NAME_SIZE];

	service_of_http(name, service);
	part_write(part, &(struct part){ .flags = PART_CANCEL, .exchange = exchange });
	if (!member_attach(&member, ringapp_opts.ring))
		dmring_call_start(member.r, name, part->str, part->len, 0,
				  DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_EACH, TIMEOUT_MS);
}
