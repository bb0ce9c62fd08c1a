/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages between ringapp and its monitor. Each request gets one reply. */
#ifndef RINGAPP_MONITOR_MESSAGE_H
#define RINGAPP_MONITOR_MESSAGE_H

#include <stdbool.h>

#include <linux/dmring.h>

/* A request never carries a path or a command. The monitor takes those from its own options. */
enum monitor_op {
	MONITOR_ATTACH,		/* attach the descriptor as @attach says */
	MONITOR_DUMP,		/* @value: a DMRING_CMD_*_GET. Returns a file of attributes */
	MONITOR_OPEN_CONF,	/* returns /etc/dmring.conf */
	MONITOR_CONNECT,	/* returns a connection to the Unix socket of "at" */
	MONITOR_UNLINK,		/* remove the Unix socket of "listen", or of "redis" if @value */
	MONITOR_START,		/* start the program */
	MONITOR_SIGNAL,		/* @value: a signal for the program */
	MONITOR_RUNS_AS,	/* @value: a user ID. Succeeds if the program has such a process */
};

/**
 * struct monitor_msg - a request or its reply
 * @op: enum monitor_op
 * @value: the argument; in a reply, 0 or a negative errno
 * @attach: for MONITOR_ATTACH. For MONITOR_DUMP, its name selects a ring, or all if empty.
 */
struct monitor_msg {
	__u32 op;
	__s32 value;
	struct dmring_ioc_attach attach;
};

/* @fd is passed along unless it is negative. Returns false if the peer has exited. */
bool monitor_msg_send(int channel, const struct monitor_msg *msg, int fd);

/*
 * *@fd becomes the passed descriptor, or -EBADF if there is none, or -EMFILE if it was dropped.
 * Returns false if the peer has exited or the message is malformed.
 */
bool monitor_msg_receive(int channel, struct monitor_msg *msg, int *fd);

#endif /* RINGAPP_MONITOR_MESSAGE_H */
