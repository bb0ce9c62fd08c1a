// SPDX-License-Identifier: GPL-2.0-only
/*
 * The verbs that test the synchronous dmring_call()
 *
 *	workload call -t SEC RING SERVICE [OTHER]
 *		Sends "line", and prints the result. With OTHER, first leaves a reply from that
 *		service unread. A negative SEC means no timeout.
 *	workload long -k PARTS -c COUNT RING SERVICE
 *		Asks "workload serve -k PARTS" for long replies, one at a time.
 *	workload opens RING SERVICE
 *		Replies with the name of a new service, and withdraws that service after one call.
 *	workload enters -c COUNT RING SERVICE
 *		Asks "workload opens" for such names, and calls each service at once.
 */
#include "rpc.h"

int verb_call(void)
{
	const char *other = opt.operands[2];
	struct dmring *r = attach_rpc(0);
	char reply[64];
	ssize_t len;

	if (other) {
		check(dmring_call_start(r, other, "", 0, 1, 0, -1), "start a request");
		check(dmring_wait(r, DMRING_WAIT_READ, 1, -1), "wait for its reply");
	}
	len = dmring_call(r, opt.name, "line", 4, reply, sizeof(reply), (int)opt.seconds * 1000);
	if (len < 0)
		printf("%s: %s\n", strerrorname_np(-len), dmring_why());
	else
		printf("answer %.*s\n", (int)len, reply);
	return dmring_detach(r) || len < 0;
}

int verb_long(void)
{
	size_t size = (size_t)opt.parts * PART_LEN;
	struct traffic_id id = { .sender = opt.id };
	struct dmring *r = attach_rpc(0);
	char *reply = rig_shared(size);

	for (; id.number < opt.count; id.number++) {
		struct iovec request = message_make(id, message_len(id));
		size_t len = check(dmring_call(r, opt.name, request.iov_base, request.iov_len,
					       reply, size, opt.seconds * 1000), "call");

		if (len != size)
			fail("reply %u has %zu of %zu bytes", id.number, len, size);
		for (uint32_t part = 0; part < opt.parts; part++)
			if (!reply_is_correct(id, part, reply + part * PART_LEN, PART_LEN))
				fail("part %u of reply %u is wrong", part, id.number);
	}
	return check(dmring_detach(r), "detach");
}

int verb_opens(void)
{
	struct dmring *r = server_start(opt.name, 0);
	char service[DMRING_NAME_SIZE] = "";
	struct dmring_msg m;

	/* The requests alternate between the fixed service and the new one. */
	for (unsigned int n = 0;; n++) {
		while (!next_message(r, &m, -1) || m.type != DMRING_REC_REQUEST)
			;
		snprintf(service, sizeof(service), "room%u", n / 2);
		if (n % 2)
			check(dmring_withdraw(r, service), "withdraw a service");
		else
			check(dmring_offer(r, service, NULL), "offer a service");
		check(dmring_reply(r, m.ref, service, sizeof(service)), "reply");
		release(r);
	}
}

int verb_enters(void)
{
	char service[DMRING_NAME_SIZE], reply[DMRING_NAME_SIZE];
	struct dmring *r = attach_rpc(0);

	for (uint32_t n = 0; n < opt.count; n++) {
		check(dmring_call(r, opt.name, "", 0, service, sizeof(service), -1), "call");
		check(dmring_call(r, service, "", 0, reply, sizeof(reply), -1), "call again");
	}
	return check(dmring_detach(r), "detach");
}
