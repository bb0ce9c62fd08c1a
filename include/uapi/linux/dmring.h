/* SPDX-License-Identifier: GPL-2.0 WITH Linux-syscall-note */
/*
 * dmring: the cluster message ring, interface of /dev/dmring
 *
 * A process opens /dev/dmring for reading and writing, attaches the descriptor
 * to a ring with DMRING_IOC_ATTACH, and maps up to seven areas at the offsets
 * below. Each is mapped whole, from its start, with MAP_SHARED:
 *
 *   DMRING_MAP_USER    rw  one page    struct dmring_user_page
 *   DMRING_MAP_KERNEL  r   one page    struct dmring_kernel_page
 *   DMRING_MAP_IN      rw  2 x in_size   input space, mapped twice in a row
 *   DMRING_MAP_OUT     r   2 x out_size  output space, mapped twice in a row
 *   DMRING_MAP_GROUP   r   one page    struct dmring_group_page, of the group
 *   DMRING_MAP_LOG     r   2 x log_size  group log, mapped twice in a row
 *   DMRING_MAP_INDEX   r   8 x index_size  group index, __u64 log positions
 *
 * All positions are 64-bit numbers that only grow; modulo the size of their area
 * (a power of two) they say where. Each shared word has one writer, named below.
 *
 * Sending:  write a struct dmring_in_rec and its payload at in_tail, where
 *           in_tail - in_head and the message must not exceed in_size. Then
 *           store-release the new in_tail, a multiple of DMRING_ALIGN: now the
 *           message is accepted. After a full barrier read marks, and ring the
 *           doorbell (DMRING_IOC_SUBMIT) if DMRING_MARK_WAKEUP is set. Without
 *           DMRING_ATTACH_POLL it always is.
 * Reading:  load-acquire group->index_tail. Each index entry from log_head up to
 *           it has the log position of a struct dmring_rec. After reading a record
 *           in place, and a read barrier, load log_base and state: if log_base is
 *           beyond the entry, or the member is detached, what was read may be
 *           anything. Store-release log_head. After a full barrier compare it with
 *           kick_at, and ring the doorbell if it is at or beyond that: somebody
 *           waits for room. The output space is read likewise, with out_tail
 *           (load-acquire it after index_tail), out_head and out_kick. A record
 *           in it is due when everything before its pos in the index has been read.
 *
 * open(2):  the rings are those of the opener's network namespace. -EACCES not for
 *           reading and writing; -ENOMEM; -ENOSPC 2^28 files are open
 *
 * mmap(2):  -ENOTCONN not attached; -ENXIO no such area, or LOG or INDEX with
 *           DMRING_ATTACH_SEND_ONLY; -EINVAL not MAP_SHARED, or not the whole area;
 *           -EACCES a protection that the area does not have; -EBUSY the user
 *           page for a second time, even if the first mapping is gone. Mappings
 *           cannot be split, moved, extended, inherited or made more accessible.
 *           Unmapping the user page ends the membership. After an eviction LOG and
 *           INDEX read as zeros, and the kernel no longer looks at the other areas. It
 *           cannot pin these pages: O_DIRECT, MSG_ZEROCOPY and fixed buffers of io_uring
 *           fail with -EFAULT on payloads in place, and debuggers cannot read them.
 *
 * Without maps: read(2), write(2) and poll(2), one message a call. A message may be
 * empty, but writev(2) of no bytes sends nothing. Reading and writing fail with -EBUSY
 * once the user page is mapped. read(2) steps over events, so it may find nothing
 * after EPOLLIN. A member that has begun to read, or to poll for EPOLLIN, has to go on:
 * what it does not read holds the log, also if that is events only. For those that only
 * write there is DMRING_ATTACH_SEND_ONLY.
 *
 *   both      -ENOTCONN not attached; -EAGAIN nothing there, or no room, or another
 *             thread is at it (O_NONBLOCK, IOCB_NOWAIT); -EINTR; -EFAULT
 *   read      -EBADF attached with DMRING_ATTACH_SEND_ONLY; -EMSGSIZE the next message
 *             is longer than the buffer, and stays
 *   write     -EMSGSIZE longer than max_msg; -ENOLINK the view has no quorum; -ENOMEM;
 *             -EPROTO the user page was mapped meanwhile, and in_tail is impossible
 *   poll      EPOLLIN something to read, at or beyond wake_at; EPOLLOUT a quarter of
 *             the input space is free, or what DMRING_IOC_ENTER did not find last, or
 *             writing fails at once; EPOLLPRI the output space holds something;
 *             EPOLLHUP | EPOLLERR not attached
 */
#ifndef _UAPI_LINUX_DMRING_H
#define _UAPI_LINUX_DMRING_H

#include <linux/ioctl.h>
#include <linux/types.h>

/* Of module, library, tool and packages, which all take it from here */
#define DMRING_VERSION		"1.1.0"
#define DMRING_ABI		3	/* changes with any layout */
#define DMRING_NAME_SIZE	32	/* ring name, terminating NUL included */
#define DMRING_WHY_SIZE		128	/* a sentence, terminating NUL included */

#define DMRING_ALIGN		16	/* of input, output and log records */
#define DMRING_COST_MIN		64	/* least log space a record takes */
#define DMRING_MSG_MAX		(1U << 20)
#define DMRING_SLOTS_MAX	4096
#define DMRING_HOSTS_MAX	128
#define DMRING_LOG_MIN		(1ULL << 16)
#define DMRING_LOG_MAX		(1ULL << 30)
#define DMRING_SPACE_MIN	4096U		/* input and output space */
#define DMRING_SPACE_MAX	(1U << 22)
#define DMRING_DIRECT_MAX	(60U << 10)	/* payload of a request or a reply (bytes) */
#define DMRING_CALLS_MAX	1024	/* a member may have under way, and to reply to */
#define DMRING_OFFERS_MAX	64	/* services of one host in one ring */
#define DMRING_STATUS_SIZE	64	/* text of a status, terminating NUL included */

/* mmap offsets; each area is mapped whole, from its start */
#define DMRING_MAP_SHIFT	32
#define DMRING_MAP_USER		(0ULL << DMRING_MAP_SHIFT)
#define DMRING_MAP_KERNEL	(1ULL << DMRING_MAP_SHIFT)
#define DMRING_MAP_IN		(2ULL << DMRING_MAP_SHIFT)
#define DMRING_MAP_OUT		(3ULL << DMRING_MAP_SHIFT)
#define DMRING_MAP_GROUP	(4ULL << DMRING_MAP_SHIFT)
#define DMRING_MAP_LOG		(5ULL << DMRING_MAP_SHIFT)
#define DMRING_MAP_INDEX	(6ULL << DMRING_MAP_SHIFT)

/**
 * struct dmring_user_page - what a member tells the kernel; the member writes
 * @in_tail: end of the accepted messages in the input space (bytes)
 * @out_head: end of what was read of the output space (bytes)
 * @log_head: end of what was read, as a position in the index (entries)
 * @wake_at: do not wake this member for data before index_tail reaches it; 0 for any
 *           data. Void while this reader holds the log full
 * @ballot: what this member stands for when a proxy is elected, see
 *          DMRING_BALLOT_*. The kernel writes it at attach and at
 *          DMRING_IOC_BALLOT, the member at any time
 * @doing: what keeps this member from reading, DMRING_DOES_*
 * @reserved: leave zero
 *
 * The kernel reads each word once and checks it. An in_tail or a length that cannot be
 * evicts the member (DMRING_REASON_BADINPUT); an impossible log_head is ignored.
 */
struct dmring_user_page {
	__u64 in_tail;
	__u8 pad0[120];
	__u64 out_head;
	__u8 pad1[120];
	__u64 log_head;
	__u8 pad2[120];
	__u64 wake_at;
	__u8 pad3[120];
	__u64 ballot;
	__u8 pad4[120];
	__u32 doing;
	__u8 pad5[124];
	__u8 reserved[3328];
};

/* dmring_user_page.doing: with the last two, a member that fills the log is skipped, not evicted */
#define DMRING_DOES_READ	0	/* it reads, or may read at any time */
#define DMRING_DOES_SEND	1	/* it has asked for no message since it attached */
#define DMRING_DOES_CALL	2	/* it waits for a reply and reads nothing until then */

/*
 * The standing ballot: a weight from 0 to DMRING_WEIGHT_MAX, and whether the member
 * is willing to be the proxy. All other bits are zero; a ballot that breaks this counts
 * as unwilling. It is read whenever ballots are counted. A change of willingness takes
 * effect at once through DMRING_IOC_BALLOT, otherwise within DMRING_BALLOT_LOOK_MS.
 */
#define DMRING_BALLOT_WEIGHT	0xffffULL
#define DMRING_BALLOT_WILLING	(1ULL << 16)
#define DMRING_WEIGHT_MAX	1000
#define DMRING_WEIGHT_DEFAULT	100
#define DMRING_BALLOT_LOOK_MS	250

/* Mark bits: dmring_kernel_page.marks. IN, OUT, LOG and EVENT are hints; positions are the truth */
#define DMRING_MARK_IN		(1U << 0)	/* a quarter of the input space was free */
#define DMRING_MARK_OUT		(1U << 1)	/* output space holds something */
#define DMRING_MARK_LOG		(1U << 2)	/* the log held data at the last wake */
#define DMRING_MARK_OFFICE	(1U << 3)	/* this member is the proxy */
#define DMRING_MARK_EVENT	(1U << 4)	/* as OUT */
#define DMRING_MARK_WAKEUP	(1U << 5)	/* nobody watches in_tail: ring the doorbell */
#define DMRING_MARK_EVICTED	(1U << 6)	/* no longer a member, see reason */

/* dmring_kernel_page.state */
#define DMRING_STATE_ATTACHED	1
#define DMRING_STATE_DETACHED	2

/* Why a member is no longer one: dmring_kernel_page.reason, events */
#define DMRING_REASON_NONE	0
#define DMRING_REASON_DETACHED	1	/* DMRING_IOC_DETACH */
#define DMRING_REASON_CLOSED	2	/* its process closed or unmapped it, or exited */
#define DMRING_REASON_KILLED	3	/* its process died of a signal */
#define DMRING_REASON_SLOW	4	/* held the log full beyond the ring's limit */
#define DMRING_REASON_BADINPUT	5	/* wrote impossible values into its slot */
#define DMRING_REASON_ADMIN	6	/* member evict */
#define DMRING_REASON_RINGDEL	7	/* ring del */
#define DMRING_REASON_NETNS	8	/* end of the network namespace */

/**
 * struct dmring_run - messages of this member in the stream
 * @first: index position of the first
 * @count: how many follow each other
 */
struct dmring_run {
	__u64 first;
	__u64 count;
};

#define DMRING_OWN_RUNS		64	/* entries of dmring_kernel_page.own */

/**
 * struct dmring_kernel_page - what the kernel tells a member; the kernel writes
 * @marks: DMRING_MARK_*
 * @state: DMRING_STATE_*
 * @reason: DMRING_REASON_*, once detached
 * @max_msg: largest payload accepted now (bytes). It may change until the ring has carried
 *           its first message, and with each view. A message that waits then, and is too
 *           long, comes back (DMRING_EV_REJECTED)
 * @in_head: end of what was taken out of the input space (bytes)
 * @out_tail: end of what the output space holds (bytes)
 * @log_base: oldest index position this member may still read; moves when it is skipped
 * @dropped: records skipped for this member, with those it held then, which it may have read
 * @kick_at: ring the doorbell when log_head reaches it; ~0 for never
 * @out_kick: ring the doorbell when out_head reaches it; ~0 for never
 * @sent: messages of this member put into the log
 * @stable: of these, how many are held by every host
 * @rejected: messages of this member refused by the pump; each comes back as an
 *            event, as long as the output space has room
 * @own_tail: end of @own (entries)
 * @own: this member's own messages, with DMRING_ATTACH_NO_ECHO and DMRING_ATTACH_OWN only.
 *       When all runs are in use, its next message waits until it has read one. With order total
 *       and safe a message whose place is not known yet takes a run by itself
 */
struct dmring_kernel_page {
	__u32 marks;
	__u32 state;
	__u32 reason;
	__u32 max_msg;
	__u8 pad0[112];
	__u64 in_head;
	__u8 pad1[120];
	__u64 out_tail;
	__u8 pad2[120];
	__u64 log_base;
	__u64 dropped;
	__u64 kick_at;
	__u64 sent;
	__u64 rejected;
	__u64 own_tail;
	__u64 stable;
	__u64 out_kick;
	__u8 pad3[64];
	struct dmring_run own[DMRING_OWN_RUNS];
	__u8 reserved[2560];
};

/**
 * struct dmring_group_page - what the kernel tells the whole group
 * @index_tail: end of what is delivered (index entries)
 * @view: number of the installed view; 1 until one is installed
 * @hosts: hosts in it
 * @flags: DMRING_GROUP_*
 */
struct dmring_group_page {
	__u64 index_tail;
	__u8 pad0[120];
	__u32 view;
	__u32 hosts;
	__u32 flags;
	__u8 pad1[116];
	__u8 reserved[3840];
};

/*
 * No message is accepted. A sender that uses the areas looks at this before each message, and
 * reports -ENOLINK; what is marked all the same waits for a view with a quorum.
 */
#define DMRING_GROUP_NO_QUORUM	(1U << 0)

/* Record types */
#define DMRING_REC_DATA		1
#define DMRING_REC_EVENT	2	/* payload: struct dmring_ev */
#define DMRING_REC_REQUEST	3	/* a struct dmring_in_request or dmring_request, data */
#define DMRING_REC_REPLY	4	/* a struct dmring_in_reply or dmring_reply, data */

/* Record flags */
#define DMRING_REC_IDENT	(1U << 0)	/* struct dmring_ident before the payload */

/**
 * struct dmring_in_rec - header of a message in the input space
 * @len: payload (bytes)
 * @type: DMRING_REC_DATA; with DMRING_ATTACH_CALLS also DMRING_REC_REQUEST, DMRING_REC_REPLY
 * @flags: zero
 * @reserved: zero
 *
 * The next header follows the payload at the next multiple of DMRING_ALIGN. A message that is
 * too long, or whose header makes no sense, comes back as DMRING_EV_REJECTED.
 */
struct dmring_in_rec {
	__u32 len;
	__u16 type;
	__u16 flags;
	__u64 reserved;
};

/**
 * struct dmring_rec - header of a record in the log or the output space
 * @pos: in the log, its own position; in the output space, the index position it
 *       follows
 * @len: payload (bytes), struct dmring_ident not counted
 * @type: DMRING_REC_*
 * @flags: DMRING_REC_IDENT
 */
struct dmring_rec {
	__u64 pos;
	__u32 len;
	__u16 type;
	__u16 flags;
};

/* dmring_in_request.flags, dmring_request.flags */
#define DMRING_REQUEST_ONE_WAY	(1U << 0)	/* no reply is wanted */
#define DMRING_REQUEST_EACH	(1U << 1)	/* to each that serves it; with ONE_WAY only */
#define DMRING_REQUEST_IDEMPOTENT (1U << 2)	/* another server may carry it out again */
#define DMRING_REQUEST_FLAGS	0x7U
/* dmring_in_request.flags only: ends with EAGAIN rather than wait for a full server */
#define DMRING_REQUEST_RETURN	(1U << 31)

/**
 * struct dmring_in_request - a request, in the input space before its payload
 * @cookie: the sender's own number, which comes back with the reply or DMRING_EV_UNDELIVERED
 * @deadline: CLOCK_MONOTONIC of the process that attached (ns), 0 for none
 * @flags: DMRING_REQUEST_*
 * @reserved: zero
 * @service: name of the service, padded with NUL
 *
 * A request ends exactly once: with a DMRING_REC_REPLY in the output space that does not have
 * DMRING_REPLY_MORE. With ONE_WAY nothing comes back, unless it could not be delivered.
 * While all servers have full output spaces it waits, and so does everything that this member
 * sends after it, except its replies.
 *
 * DMRING_EV_REJECTED: EINVAL without DMRING_ATTACH_CALLS, unknown flags, EACH without ONE_WAY,
 * reserved fields, no valid name; EMSGSIZE more than DMRING_DIRECT_MAX bytes of payload.
 */
struct dmring_in_request {
	__u64 cookie;
	__u64 deadline;
	__u32 flags;
	__u32 reserved[3];
	char service[DMRING_NAME_SIZE];
};

/**
 * struct dmring_request - a request, in the output space of who serves it
 * @cap: capability to reply to it, once; 0 with DMRING_REQUEST_ONE_WAY
 * @deadline: when it expires, CLOCK_MONOTONIC of the process that attached (ns), 0 for never
 * @service: number that DMRING_IOC_OFFER gave to the service
 * @flags: DMRING_REQUEST_*
 * @reserved: zero
 */
struct dmring_request {
	__u64 cap;
	__u64 deadline;
	__u32 service;
	__u32 flags;
	__u64 reserved;
};

/* dmring_in_reply.flags, dmring_reply.flags */
#define DMRING_REPLY_MORE	(1U << 0)	/* a part; another one follows */
#define DMRING_REPLY_RING	(1U << 1)	/* from the ring, not from a server; see error */
#define DMRING_REPLY_UNKNOWN	(1U << 2)	/* the request may have been carried out */

/**
 * struct dmring_in_reply - a reply, in the input space before its payload
 * @cap: of the request
 * @error: 0, or the errno (1 to 4095) with which the server refuses it; the payload is then
 *         a sentence about that, or empty
 * @flags: DMRING_REPLY_MORE or 0
 *
 * DMRING_EV_REJECTED: ESTALE this member does not hold the capability, or no longer; EINVAL
 * without DMRING_ATTACH_CALLS, unknown flags, an @error that is no errno or comes with MORE;
 * EMSGSIZE more than DMRING_DIRECT_MAX bytes, or no room for so much in the client's output space
 * even when that is empty: then the request stays open.
 */
struct dmring_in_reply {
	__u64 cap;
	__u32 error;
	__u32 flags;
};

/**
 * struct dmring_reply - a reply, in the output space of the member that asked
 * @cookie: of the request
 * @error: 0, or why there is no reply: an errno from the server or, with DMRING_REPLY_RING,
 *         from the ring: ESRCH nobody serves this, ETIMEDOUT the deadline has passed,
 *         EOWNERDEAD the server's member has left, EHOSTDOWN its host is lost, EMSGSIZE it
 *         fits into no output space, EAGAIN all servers are full, ENOBUFS the reply found no
 *         room here
 * @flags: DMRING_REPLY_*
 */
struct dmring_reply {
	__u64 cookie;
	__u32 error;
	__u32 flags;
};

/**
 * struct dmring_ident - who sent a message; only in a ring made with "identify"
 * @pid: process, in the sending host's first pid namespace
 * @uid: user, in the sending host's first user namespace
 * @gid: group, likewise
 * @node: host
 */
struct dmring_ident {
	__u32 pid;
	__u32 uid;
	__u32 gid;
	__u32 node;
};

/*
 * Events in the stream: dmring_ev.what. They stand at the same place for all members of a group.
 * LEFT goes to all hosts; the others are those of one host. Events for which there is no room are
 * lost, and counted (DMRING_A_STAT_EVENTS_LOST), but never a VIEW.
 */
/*
 * A member has left; this stands behind its last message. node = its host (0 in scope machine),
 * reason = DMRING_REASON_*, arg = its id there, arg2 = how long it was a member (ns). So others can
 * tell where a member was that sends a single message and leaves, also without "identify".
 */
#define DMRING_EV_LEFT		1
#define DMRING_EV_HOST_AWAY	2	/* neighbour node; arg = DMRING_AWAY_* */
#define DMRING_EV_HOST_BACK	3	/* neighbour node */
#define DMRING_EV_HOST_REFUSED	4	/* neighbour node; arg = errno */
#define DMRING_EV_CLOSED	5	/* the ring is closed: all links are up */
#define DMRING_EV_BROKEN	6	/* it is no longer closed */
/*
 * A term began: reason = DMRING_TERM_*, arg = its number, arg2 = the proxy's member
 * id + 1, 0 for nobody.
 */
#define DMRING_EV_PROXY		7
/*
 * A new view; this stands between the messages of both views. arg = its number, arg2 =
 * DMRING_VIEW_*. A struct dmring_ev_host follows for each host of it, and for each that was left
 * out, up to the end of the record.
 */
#define DMRING_EV_VIEW		8
/* Events of one member, in its output space; lost if that is full */
#define DMRING_EV_OFFICE	32	/* arg = DMRING_OFFICE_*, arg2 = term, reason as in PROXY */
#define DMRING_EV_REJECTED	33	/* a message: reason = errno, arg = its length */
/*
 * This host has lost its place in the ring and joined again, or with order safe has gone on
 * without a quorum. Of this member's messages, counted from 1, those from arg to arg2 may not have
 * reached everybody.
 */
#define DMRING_EV_LOST		34
/*
 * A request with DMRING_REQUEST_ONE_WAY could not be delivered: reason = errno as in struct
 * dmring_reply, arg = its cookie, arg2 = DMRING_REPLY_UNKNOWN or 0.
 */
#define DMRING_EV_UNDELIVERED	35
/* Made by the library from log_base */
#define DMRING_EV_GAP		64	/* arg = records skipped for this member, events included */

/* Why a term began: dmring_ev.reason of DMRING_EV_PROXY and DMRING_EV_OFFICE */
#define DMRING_TERM_VACANT	1	/* nobody was in office */
#define DMRING_TERM_LEFT	2	/* the proxy left or died */
#define DMRING_TERM_RESIGNED	3	/* DMRING_IOC_RESIGN */
#define DMRING_TERM_ELECTED	4	/* proxy elect */
#define DMRING_TERM_ROTATED	5	/* "rotate" seconds were over */
#define DMRING_TERM_STOPPED	6	/* the proxy stood still longer than proxy-timeout */
#define DMRING_TERM_UNWILLING	7	/* the proxy's ballot says so, or is invalid */

/* dmring_ev.arg of DMRING_EV_OFFICE */
#define DMRING_OFFICE_WON	1	/* the proxy before has left, or there was none */
#define DMRING_OFFICE_TOOK_OVER	2	/* the proxy before is still a member */
#define DMRING_OFFICE_LOST	3	/* it was stopped, or became unwilling */
#define DMRING_OFFICE_HANDED_OVER 4	/* resigned, rotated, or by proxy elect */

/* dmring_ev.arg of DMRING_EV_HOST_AWAY */
#define DMRING_AWAY_BROKEN	1	/* connection closed or reset */
#define DMRING_AWAY_SILENT	2	/* nothing heard for "dead" ms */
#define DMRING_AWAY_PROTOCOL	3	/* it broke the protocol */

/* dmring_ev.arg2 of DMRING_EV_VIEW */
#define DMRING_VIEW_QUORUM	(1U << 0)	/* it accepts messages */
#define DMRING_VIEW_JOINED	(1U << 1)	/* this host has joined: messages may be missing */

/**
 * struct dmring_ev_host - a host in DMRING_EV_VIEW
 * @node: its id
 * @what: DMRING_HOST_*
 * @reason: of DMRING_HOST_LEFT: DMRING_AWAY_*, 0 if none was given
 */
struct dmring_ev_host {
	__u32 node;
	__u16 what;
	__u16 reason;
};

#define DMRING_HOST_STAYED	0
#define DMRING_HOST_JOINED	1
#define DMRING_HOST_LEFT	2

/**
 * struct dmring_ev - an event
 * @what: DMRING_EV_*
 * @reason: DMRING_REASON_* or as said at the event
 * @node: host it is about, 0 for none
 * @arg: as said at the event
 * @arg2: as said at the event
 */
struct dmring_ev {
	__u16 what;
	__u16 reason;
	__u32 node;
	__u64 arg;
	__u64 arg2;
};

/* dmring_ioc_attach.flags */
#define DMRING_ATTACH_NO_ECHO	(1U << 0)	/* do not deliver my own messages to me */
#define DMRING_ATTACH_SEND_ONLY	(1U << 1)	/* deliver nothing: log and index are not mapped */
#define DMRING_ATTACH_POLL	(1U << 2)	/* the ring's thread watches my marks */
#define DMRING_ATTACH_UNWILLING	(1U << 3)	/* begin with a ballot that says unwilling */
#define DMRING_ATTACH_OWN	(1U << 4)	/* tell me which messages are my own */
#define DMRING_ATTACH_CALLS	(1U << 5)	/* I send or serve requests */
#define DMRING_ATTACH_FLAGS	0x3fU

/**
 * struct dmring_ioc_attach - join a ring
 * @abi: DMRING_ABI
 * @flags: DMRING_ATTACH_*
 * @name: the ring
 * @in_size: input space (bytes, a power of two), 0 for 32 KiB; out: what was given
 * @out_size: output space, likewise, 0 for 4 KiB
 * @reserved: zero
 * @id: out: the member's number in the group
 * @max_msg: out: largest payload (bytes)
 * @log_size: out: size of the log (bytes)
 * @index_size: out: size of the index (entries)
 * @start: out: index position of the first record this member will read
 * @why: out: why it was refused, a sentence; empty on success
 *
 * Members need read and write permission on the ring, those with SEND_ONLY write permission.
 * CAP_NET_ADMIN over the ring's network namespace replaces both. Errors, in the order in which
 * they are looked for:
 *
 * -EPROTONOSUPPORT @abi; -EINVAL unknown flags, reserved fields, or SEND_ONLY with NO_ECHO or OWN;
 * -ENAMETOOLONG no name, or no NUL in it; -EINTR a signal while another call on this file was under
 * way; -EISCONN this file was attached before, even if it no longer is; -EINVAL a size that is no
 * power of two from DMRING_SPACE_MIN to DMRING_SPACE_MAX; -ENOENT no such ring in this network
 * namespace; -EACCES permission; -ENOBUFS the locked-memory limit; -EMSGSIZE CALLS in a ring
 * between machines with a "max" below 128 bytes; -ENOMEM; -EUSERS all slots are taken.
 */
struct dmring_ioc_attach {
	__u32 abi;
	__u32 flags;
	char name[DMRING_NAME_SIZE];
	__u32 in_size;
	__u32 out_size;
	__u64 reserved[4];
	__u32 id;
	__u32 max_msg;
	__u64 log_size;
	__u64 index_size;
	__u64 start;
	char why[DMRING_WHY_SIZE];
};

/* dmring_ioc_enter.flags */
#define DMRING_ENTER_SUBMIT	(1U << 0)	/* first do what DMRING_IOC_SUBMIT does */
#define DMRING_ENTER_READ	(1U << 1)	/* wait until there is something to read */
#define DMRING_ENTER_WRITE	(1U << 2)	/* wait until @room bytes of input space are free */
#define DMRING_ENTER_SPIN	(1U << 3)	/* spin before sleeping (not on one CPU) */
#define DMRING_ENTER_UNTIL	(1U << 4)	/* timeout_ns is a point in time, see there */
#define DMRING_ENTER_WAKE	(1U << 5)	/* end another thread's wait for reading; alone */
#define DMRING_ENTER_FLAGS	0x3fU

/**
 * struct dmring_ioc_enter - submit and wait in one call
 * @flags: DMRING_ENTER_*
 * @room: input space to wait for (bytes, header included), 0 for a quarter of it. The wait
 *        does not end before a message of DMRING_IOC_SEND has been moved
 * @timeout_ns: how long to wait, by CLOCK_MONOTONIC; negative for ever. With 0 the call does not
 *              sleep, but edge-triggered epoll then reports what was missing when it comes.
 *              With DMRING_ENTER_UNTIL: when to give up, by the same clock
 * @reserved: zero
 *
 * Returns 0 when one of the things waited for has come; private events end a wait for reading, as
 * does DMRING_ENTER_WAKE: the wait under way, or else the next one. -EINVAL unknown flags,
 * reserved fields, @room without WRITE or larger than the input space, UNTIL without READ or
 * WRITE, WAKE with another flag; -ETIMEDOUT; -ENOTCONN; -EINTR after a signal's handler has run,
 * whatever its SA_RESTART says. A process that was only stopped (SIGSTOP, a debugger, a freezer)
 * goes on waiting; a relative time then begins anew.
 */
struct dmring_ioc_enter {
	__u32 flags;
	__u32 room;
	__s64 timeout_ns;
	__u64 reserved[2];
};

/**
 * struct dmring_ioc_send - send one message of any size up to max_msg
 * @data: its payload's address
 * @len: its length (bytes)
 * @reserved: zero
 *
 * For messages that do not fit the input space. The message takes its place behind everything
 * that in_tail has marked. -EINVAL @reserved; -EMSGSIZE over max_msg; -ENOLINK the view has no
 * quorum; -EAGAIN an earlier one is still waiting; -ENOMEM; -EPROTO in_tail is impossible;
 * -ENOTCONN.
 */
struct dmring_ioc_send {
	__u64 data;
	__u32 len;
	__u32 reserved;
};

/**
 * struct dmring_ioc_reply - reply to a request, when the input space has no room for that
 * @reply: as it would stand there
 * @data: address of its payload
 * @len: length of that (bytes), DMRING_DIRECT_MAX at most
 * @reserved: zero
 *
 * Takes its place behind all that in_tail has marked, as any reply. -EAGAIN while DMRING_CALLS_MAX
 * of them wait; -EOPNOTSUPP attached without DMRING_ATTACH_CALLS; others as DMRING_IOC_SEND. A
 * @reply that makes no sense comes back as DMRING_EV_REJECTED.
 */
struct dmring_ioc_reply {
	struct dmring_in_reply reply;
	__u64 data;
	__u32 len;
	__u32 reserved;
};

/* dmring_ioc_ballot.flags */
#define DMRING_BALLOT_IS_WILLING (1U << 0)

/**
 * struct dmring_ioc_ballot - change the standing ballot
 * @flags: DMRING_BALLOT_IS_WILLING or 0
 * @weight: 0 to DMRING_WEIGHT_MAX
 * @reserved: zero
 * @why: out: why it was refused, a sentence; empty on success
 *
 * -EINVAL unknown flags or @reserved, -ERANGE the weight, -EOPNOTSUPP the ring has scope
 * machine and so no proxy. A refused ballot changes nothing. A proxy that becomes unwilling
 * may have to wait, see DMRING_IOC_RESIGN.
 */
struct dmring_ioc_ballot {
	__u32 flags;
	__u32 weight;
	__u64 reserved;
	char why[DMRING_WHY_SIZE];
};

/**
 * struct dmring_ioc_resign - give the office of the proxy to the next one
 * @reserved: zero
 * @why: out: why it was refused, a sentence; empty on success
 *
 * -EINVAL @reserved; -EPERM not in office; -EBUSY nobody else is willing and running, so the
 * caller stays in office; -EOPNOTSUPP the ring has scope machine. Members can give the office
 * away every 10 ms; the call waits until then.
 */
struct dmring_ioc_resign {
	__u64 reserved;
	char why[DMRING_WHY_SIZE];
};

/* dmring_ioc_offer.flags */
#define DMRING_OFFER_END	(1U << 0)	/* stop serving it */

/**
 * struct dmring_ioc_offer - start or stop serving requests to a name
 * @service: the name, 1 to DMRING_NAME_SIZE - 1 printable characters, padded with NUL
 * @flags: DMRING_OFFER_END or 0
 * @handle: out: its number, in dmring_request.service
 * @reserved: zero
 * @why: out: why it was refused, a sentence; empty on success
 *
 * -EINVAL unknown flags, reserved fields, no name or a control character; -EOPNOTSUPP attached
 * without DMRING_ATTACH_CALLS; -ENAMETOOLONG; -EEXIST this member serves it already; -ENOENT
 * (with END) it does not; -ENOSPC this host serves DMRING_OFFERS_MAX names; -ENOMEM.
 */
struct dmring_ioc_offer {
	char service[DMRING_NAME_SIZE];
	__u32 flags;
	__u32 handle;
	__u64 reserved;
	char why[DMRING_WHY_SIZE];
};

/**
 * struct dmring_ioc_status - what this member shows of itself to all members on all hosts
 * @state: a number with a meaning of its own
 * @progress: another one
 * @text: printable, padded with NUL
 * @reserved: zero
 * @why: out: why it was refused, a sentence; empty on success
 *
 * Replaces the previous one, and disappears with the member. -EINVAL reserved fields or a control
 * character, -ENAMETOOLONG the text, -EMSGSIZE as at DMRING_IOC_ATTACH with CALLS, -ENOMEM.
 */
struct dmring_ioc_status {
	__u32 state;
	__u32 progress;
	char text[DMRING_STATUS_SIZE];
	__u64 reserved;
	char why[DMRING_WHY_SIZE];
};

/**
 * struct dmring_member_status - the status of one member, here or on another host
 * @node: its host; 0 on a ring of scope machine
 * @member: its id there
 * @state: see struct dmring_ioc_status, like @progress and @text
 */
struct dmring_member_status {
	__u32 node;
	__u32 member;
	__u32 state;
	__u32 progress;
	char text[DMRING_STATUS_SIZE];
};

/**
 * struct dmring_ioc_statuses - read the statuses of the members of the ring, on all hosts
 * @statuses: address of an array of struct dmring_member_status
 * @next: where to begin, 0 for the first; out: where to go on
 * @count: for how many there is room; out: how many were written, fewer only at the end
 * @reserved: zero
 * @why: out: why it was refused, a sentence; empty on success
 *
 * In ascending order of node and member. A status that is set or disappears between the first
 * call and the last may be shown or not; all others are shown once. -EINVAL reserved fields;
 * -EFAULT: a part of the array may have been written, and @next and @count are unchanged.
 */
struct dmring_ioc_statuses {
	__u64 statuses;
	__u64 next;
	__u32 count;
	__u32 reserved[3];
	char why[DMRING_WHY_SIZE];
};

/**
 * struct dmring_position - where a member's stream begins in a view
 * @view: its number; 0 for the view in which the member attached, whose number comes back
 * @epoch: out: the same for members that count the same sequence of messages, and most likely
 *         another number otherwise, as after the ring was made anew. With order fifo each host has
 *         its own. With total and safe it is 0 unless @view is installed and its hosts have met
 * @count: out: messages (DMRING_REC_DATA) of @view that were delivered before the member attached
 * @reserved: zero, or -EINVAL
 *
 * A member that counts on from here, and from 0 at each DMRING_EV_VIEW, gives each message the
 * same name as all other members of that @epoch, on whichever host.
 */
struct dmring_position {
	__u32 view;
	__u32 epoch;
	__u64 count;
	__u64 reserved[2];
};

/*
 * DETACH leaves the ring; accepted messages are still delivered. SUBMIT is the doorbell: it has
 * marked input moved, and does not wait. All but ATTACH fail with -ENOTCONN without a membership.
 * -ENOTTY an unknown number, -EFAULT a bad address. Arguments are checked whole before anything is
 * done.
 */
#define DMRING_IOC_MAGIC	0xDA
#define DMRING_IOC_ATTACH	_IOWR(DMRING_IOC_MAGIC, 1, struct dmring_ioc_attach)
#define DMRING_IOC_DETACH	_IO(DMRING_IOC_MAGIC, 2)
#define DMRING_IOC_SUBMIT	_IO(DMRING_IOC_MAGIC, 3)
#define DMRING_IOC_ENTER	_IOW(DMRING_IOC_MAGIC, 4, struct dmring_ioc_enter)
#define DMRING_IOC_SEND		_IOW(DMRING_IOC_MAGIC, 5, struct dmring_ioc_send)
#define DMRING_IOC_BALLOT	_IOWR(DMRING_IOC_MAGIC, 6, struct dmring_ioc_ballot)
#define DMRING_IOC_RESIGN	_IOWR(DMRING_IOC_MAGIC, 7, struct dmring_ioc_resign)
#define DMRING_IOC_OFFER	_IOWR(DMRING_IOC_MAGIC, 8, struct dmring_ioc_offer)
#define DMRING_IOC_STATUS	_IOWR(DMRING_IOC_MAGIC, 9, struct dmring_ioc_status)
#define DMRING_IOC_STATUSES	_IOWR(DMRING_IOC_MAGIC, 10, struct dmring_ioc_statuses)
#define DMRING_IOC_REPLY	_IOW(DMRING_IOC_MAGIC, 11, struct dmring_ioc_reply)
#define DMRING_IOC_POSITION	_IOWR(DMRING_IOC_MAGIC, 12, struct dmring_position)

#endif /* _UAPI_LINUX_DMRING_H */
