/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * How the machine's root proves that it is not the root of a container
 *
 * A server cannot always inspect its client, for example if the server runs in a container. So root
 * sends its first packet with the server's own PID as the sender. The kernel allows that only with
 * CAP_SYS_ADMIN over a PID namespace that contains the server.
 */
#ifndef DMRING_HOST_PROOF_H
#define DMRING_HOST_PROOF_H

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

/* glibc's header ends with a flexible array, so no member may follow it. */
union dmring_proof {
	char bytes[CMSG_SPACE(sizeof(struct ucred))];	/* with the padding */
	struct {
		char head_space[CMSG_LEN(0)];
		struct ucred sender;
	};
	struct cmsghdr head;
};

/* Like send() with MSG_NOSIGNAL. A process that cannot give the proof sends only the packet. */
static inline ssize_t dmring_send_with_proof(int fd, const void *packet, size_t len)
{
	union dmring_proof proof = { .bytes = { } };
	const struct msghdr msg = {
		.msg_iov = &(struct iovec){ (void *)packet, len }, .msg_iovlen = 1,
		.msg_control = &proof, .msg_controllen = sizeof(proof),
	};
	socklen_t size = sizeof(struct ucred);
	struct ucred server;
	ssize_t sent;

	if (geteuid() || getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &server, &size) || !server.pid)
		return send(fd, packet, len, MSG_NOSIGNAL);

	proof.head.cmsg_len = CMSG_LEN(sizeof(proof.sender));
	proof.head.cmsg_level = SOL_SOCKET;
	proof.head.cmsg_type = SCM_CREDENTIALS;
	proof.sender = (struct ucred){ .pid = server.pid, .uid = 0, .gid = getegid() };
	sent = sendmsg(fd, &msg, MSG_NOSIGNAL);
	return sent >= 0 || errno == EAGAIN ? sent : send(fd, packet, len, MSG_NOSIGNAL);
}

#endif /* DMRING_HOST_PROOF_H */
