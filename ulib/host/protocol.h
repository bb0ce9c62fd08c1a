/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The protocol between libdmring and dmring-host, on a Unix socket of type SOCK_SEQPACKET.
 * Documentation/internals/host.rst explains it.
 *
 * A connection begins with a struct dmring_host_hello, which a struct dmring_host_packet answers.
 * It then stands for an open /dev/dmring, or carries netlink messages as a netlink socket does.
 * The daemon closes a connection that violates the protocol.
 *
 * This is a released interface: any library from 1.4 on works with any daemon from 1.4 on. So the
 * version, the two structures and the numbers below never change. A new feature is a new operation
 * with a reply, or a new ioctl. An older daemon answers EOPNOTSUPP or ENOTTY and keeps the
 * connection, and the library must then do without. An older daemon ignores a new flag.
 */
#ifndef DMRING_HOST_PROTOCOL_H
#define DMRING_HOST_PROTOCOL_H

#include <sys/socket.h>
#include <sys/un.h>

#include <linux/types.h>

#define DMRING_HOST_VERSION	3
#define DMRING_HOST_DATA_MAX	65536	/* bytes that an ioctl can fill */
#define DMRING_HOST_ARG_MAX	512	/* bytes of an ioctl's argument */

/* This netlink message replaces NETLINK_ADD_MEMBERSHIP. NLMSG_OVERRUN replaces ENOBUFS. */
#define DMRING_HOST_NLMSG_JOIN	0xf

enum dmring_host_kind { DMRING_HOST_FILE, DMRING_HOST_NETLINK };

/* What a time namespace adds to CLOCK_MONOTONIC and to CLOCK_BOOTTIME (ns) */
struct dmring_host_clocks {
	__s64 monotonic;
	__s64 boottime;
};

/* The daemon takes the credentials from the socket. These concern only the client itself. */
struct dmring_host_hello {
	__u32 version;
	__u32 kind;
	struct dmring_host_clocks clocks;
	char name[16];	/* of the process */
};

enum dmring_host_op {
	/*
	 * These have no reply, and each also does what DMRING_IOC_SUBMIT does. Only they can fill
	 * the socket, so a doorbell that does not fit is not needed.
	 */
	DMRING_HOST_SUBMIT,
	DMRING_HOST_WAKE,	/* DMRING_ENTER_WAKE */
	DMRING_HOST_REARM,	/* the client has emptied its watch, or has plugged it */

	/* The reply to these is the packet itself, with @result. */
	DMRING_HOST_STAGING,	/* reply: a memfd of @len, this connection's new staging area */
	DMRING_HOST_IOCTL,	/* @cmd; its argument follows, and is at @address in the client */
	DMRING_HOST_MMAP,	/* @len bytes at offset @address; reply: a memfd of @len */
	DMRING_HOST_CHANNEL,	/* reply: another connection to this file, for calls that block */
	DMRING_HOST_WATCH,	/* reply: a stream socket that shows the file's poll events */
	DMRING_HOST_TOKEN,	/* reply: @token, with which another process can attach it */
	DMRING_HOST_WAKEUPS,	/* reply: a stream socket; see dmring_user_page.is_asleep */
	DMRING_HOST_ALERTS,	/* reply: a stream socket with a byte for each EPOLLRDBAND */
	DMRING_HOST_LIFE,	/* reply: a memfd of @len with the daemon's robust futex */
};

/* dmring_host_packet.flags */
#define DMRING_HOST_WRITABLE	0x1	/* MMAP; or IOCTL fills the buffer, in the reply */
#define DMRING_HOST_ONLY_THREAD	0x2	/* the client's process has one thread */
#define DMRING_HOST_BY_TOKEN	0x4	/* IOCTL: it is for the file with @token */
#define DMRING_HOST_EDGE	0x8	/* WATCH: a byte for each wake-up with EPOLLPRI */
#define DMRING_HOST_UNPLUG	0x10	/* REARM: show EPOLLOUT even if the input space is full */

/*
 * @buffer and @len describe the buffer to which an ioctl's argument points. If the ioctl reads that
 * buffer, the client has copied it to the start of the staging area.
 */
struct dmring_host_packet {
	__u16 op;
	__u16 flags;
	__u32 cmd;
	__s64 result;	/* 0 or -errno */
	__u64 address;
	__u64 buffer;
	__u64 len;
	__u64 token[2];
};

/* protocol.c: for both sides. A name with a leading '@' is abstract. 0: it is too long. */
socklen_t dmring_host_address(const char *name, struct sockaddr_un *address);
struct dmring_host_clocks dmring_host_clocks(void);
/* Read a small file of /proc as a string. It is empty if the file cannot be read. */
void dmring_host_read_file(const char *path, char *text, size_t size);

#endif /* DMRING_HOST_PROTOCOL_H */
