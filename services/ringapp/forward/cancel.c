// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Cancellation of a request whose server is not known yet
 *
 * A request to each server travels round the ring, and waits for a host that has failed. It has its
 * own member, because that would delay the member's later requests.
 */
#include "call.h"

/*
 * The kernel drops a request that is still queued after TIMEOUT_MS. Until then, one for a hung
 * sidecar holds up the others, and SPACE must fit them.
 */
#define TIMEOUT_MS	10000
#define SPACE		(64 << 10)

static const struct member_ops ops = { .flags = MEMBER_CALLS, .space = SPACE };
static struct member member = { .ops = &ops };

/* If it fails, the server ends the request at its deadline. */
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
