// SPDX-License-Identifier: GPL-2.0-or-later
/* Messages between ringapp and its monitor, on a SOCK_SEQPACKET socket */
#include <sys/socket.h>
#include <unistd.h>

#include "internal.h"

/* CMSG_SPACE() would add padding, into which the kernel could put a second descriptor. */
#define CONTROL_LEN	CMSG_LEN(sizeof(int))

union control {
	struct cmsghdr head;
	char bytes[CMSG_SPACE(sizeof(int))];
};

bool monitor_msg_send(int channel, const struct monitor_msg *msg, int fd)
{
	union control control = {
		.head = { .cmsg_len = CONTROL_LEN, .cmsg_level = SOL_SOCKET,
			  .cmsg_type = SCM_RIGHTS },
	};
	struct msghdr packet = {
		.msg_iov = &(struct iovec){ (void *)msg, sizeof(*msg) }, .msg_iovlen = 1,
		.msg_control = &control, .msg_controllen = fd < 0 ? 0 : CONTROL_LEN,
	};

	memcpy(CMSG_DATA(&control.head), &fd, sizeof(fd));
	return TEMP_FAILURE_RETRY(sendmsg(channel, &packet, MSG_NOSIGNAL)) == sizeof(*msg);
}

bool monitor_msg_receive(int channel, struct monitor_msg *msg, int *fd)
{
	union control control = { };
	struct msghdr packet = {
		.msg_iov = &(struct iovec){ msg, sizeof(*msg) }, .msg_iovlen = 1,
		.msg_control = &control, .msg_controllen = CONTROL_LEN,
	};
	ssize_t len = TEMP_FAILURE_RETRY(recvmsg(channel, &packet, MSG_CMSG_CLOEXEC));

	*fd = packet.msg_flags & MSG_CTRUNC ? -EMFILE : -EBADF;
	if (control.head.cmsg_type == SCM_RIGHTS && control.head.cmsg_len == CONTROL_LEN)
		memcpy(fd, CMSG_DATA(&control.head), sizeof(*fd));
	return len == sizeof(*msg) && !(packet.msg_flags & MSG_TRUNC);
}
