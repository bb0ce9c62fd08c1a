// SPDX-License-Identifier: GPL-2.0-only
/* The released protocol. Its numbers are spelled out, so that a change of protocol.h fails. */
#include "daemon.h"

struct released_packet {
	__u16 op, flags;
	__u32 cmd;
	__s64 result;
	__u64 rest[5];
};

static long exchange(int fd, const void *request, size_t len)
{
	struct released_packet reply;

	ASSERT_EQ(len, send(fd, request, len, 0));
	ASSERT_EQ(sizeof(reply), recv(fd, &reply, sizeof(reply), MSG_TRUNC));
	return reply.result;
}

TEST_F(host, the_released_hello_is_accepted_and_unknown_requests_do_no_harm)
{
	const struct released_packet later_op = { .op = 1000 };
	const struct released_packet token = { .op = 8, .flags = 0x8000 };
	const struct released_packet later_ioctl = {
		.op = 4, .cmd = DMRING_IOC_SUBMIT | _IOC_NRMASK,
	};
	const __u32 hello[10] = { 3 };
	int fd = connect_silently();

	ASSERT_EQ(0, exchange(fd, hello, sizeof(hello)));
	EXPECT_EQ(-EOPNOTSUPP, exchange(fd, &later_op, sizeof(later_op)));
	EXPECT_EQ(-ENOTTY, exchange(fd, &later_ioctl, sizeof(later_ioctl)));
	EXPECT_EQ(0, exchange(fd, &token, sizeof(token)));
}
