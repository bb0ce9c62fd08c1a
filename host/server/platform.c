// SPDX-License-Identifier: GPL-2.0-only
/*
 * What the daemon needs from the kernel. A sandbox such as gVisor, or a seccomp filter, may lack a
 * feature or only pretend to have it. Each probe returns NULL, or why it has failed.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/rtnetlink.h>

#include "common/util/log.h"
#include "platform.h"

#define ANY_SIZE	4096

static const char *try_seal(int fd)
{
	void *mapping;

	if (ftruncate(fd, ANY_SIZE) || fcntl(fd, F_ADD_SEALS, F_SEAL_FUTURE_WRITE))
		return strerror(errno);

	mapping = mmap(NULL, ANY_SIZE, PROT_WRITE, MAP_SHARED, fd, 0);
	if (mapping != MAP_FAILED)
		munmap(mapping, ANY_SIZE);
	if (mapping != MAP_FAILED || write(fd, "", 1) > 0)
		return "the seal is accepted, but not enforced";
	return NULL;
}

static const char *try_link_events(int fd)
{
	struct sockaddr_nl links = { .nl_family = AF_NETLINK, .nl_groups = RTMGRP_LINK };

	return bind(fd, (struct sockaddr *)&links, sizeof(links)) ? strerror(errno) : NULL;
}

/* A socket without a peer gives ENODATA. */
static const char *try_peer_groups(int fd)
{
	if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, NULL, &(socklen_t){ 0 }) && errno != ENODATA)
		return strerror(errno);
	return NULL;
}

/* Runs @probe on @fd, which is the result of the last system call, and closes it. */
static bool has(const char *feature, const char *(*probe)(int fd), int fd)
{
	const char *why = fd < 0 ? strerror(errno) : probe(fd);

	if (fd >= 0)
		close(fd);
	if (why)
		log_err("cannot start without %s: %s", feature, why);
	return !why;
}

int platform_check(void)
{
	bool ok = true;

	ok &= has("memfds with F_SEAL_FUTURE_WRITE, which protect a ring from its members",
		  try_seal, memfd_create("probe", MFD_CLOEXEC | MFD_ALLOW_SEALING));
	ok &= has("rtnetlink's events about network devices (RTMGRP_LINK)",
		  try_link_events, socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE));
	ok &= has("SO_PEERGROUPS, which gives the groups of a client",
		  try_peer_groups, socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
	if (ok)
		return STATUS_OK;

	return log_err("allow that in the sandbox, or use a runtime such as runc");
}
