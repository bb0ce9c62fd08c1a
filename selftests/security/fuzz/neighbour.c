// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: the ARP requests and neighbour solicitations that a floating address receives
 *
 * The input is a hop limit and a packet. Both protocols read it.
 *
 * Covers: services/functions/address/arp.c services/functions/address/ndisc.c
 * Links: common/util/sockaddr.c
 */
#include <arpa/inet.h>
#include <sys/param.h>

#include "address/address.h"
#include "fuzz.h"

static struct {
	struct fuzz_input packet;
	int hops;
	bool replied;
} mock;

ssize_t __wrap_recvfrom(int fd, void *buf, size_t len, int flags, struct sockaddr *from,
			socklen_t *from_len)
{
	len = MIN(len, mock.packet.size);
	memcpy(buf, mock.packet.data, len);
	memset(from, 0, *from_len);
	return len;
}

ssize_t __wrap_recvmsg(int fd, struct msghdr *msg, int flags)
{
	memcpy(CMSG_DATA(CMSG_FIRSTHDR(msg)), &mock.hops, sizeof(mock.hops));
	return __wrap_recvfrom(fd, msg->msg_iov->iov_base, msg->msg_iov->iov_len, flags,
			       msg->msg_name, &msg->msg_namelen);
}

ssize_t __wrap_sendto(int fd, const void *buf, size_t len, int flags, const struct sockaddr *to,
		      socklen_t to_len)
{
	mock.replied = true;
	return len;
}

/* Without its sysctls, ARP assumes that the kernel does not answer. */
FILE *__wrap_fopen(const char *path, const char *mode)
{
	FILE *__real_fopen(const char *path, const char *mode);

	return strstr(path, "/arp_ignore") ? NULL : __real_fopen(path, mode);
}

static bool replies(const struct neighbour_ops *ops, struct neighbour *n)
{
	mock.replied = false;
	FUZZ_ASSERT(!ops->answer(n));
	return mock.replied;
}

static bool packet_has(size_t offset, const void *bytes, size_t len)
{
	return mock.packet.size >= offset + len && !memcmp(mock.packet.data + offset, bytes, len);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct in6_addr v6 = { .s6_addr = { 0xfd, [15] = 9 } };
	const struct in_addr v4 = { inet_addr("192.0.2.9") };
	struct neighbour n = { .fd = -1 };

	mock.packet = (struct fuzz_input){ data, size };
	mock.hops = fuzz_byte(&mock.packet);
	addr_set_v4(&n.addr, v4);
	FUZZ_ASSERT(replies(&neighbour_arp, &n) ==
		    (packet_has(0, "\0\1\10\0\6\4\0\1", 8) && packet_has(24, &v4, sizeof(v4))));
	addr_set_v6(&n.addr, v6, 0);
	FUZZ_ASSERT(replies(&neighbour_ndisc, &n) ==
		    (mock.hops == 255 && packet_has(0, "\x87\0", 2) &&
		     packet_has(8, &v6, sizeof(v6))));
	return 0;
}
