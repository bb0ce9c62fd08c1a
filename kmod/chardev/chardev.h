/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The character device /dev/dmring.
 */
#ifndef _DMRING_CHARDEV_H
#define _DMRING_CHARDEV_H

#include <linux/fs.h>

struct dmring_ioc_reply;
struct dmring_ioc_request;
struct dmring_member;

int dmring_chardev_init(void);
void dmring_chardev_exit(void);

/*
 * mmap.c: mapping a member's areas
 */

int dmring_mmap(struct dmring_member *m, struct vm_area_struct *vma);

/*
 * file_io.c: read(2) and write(2) for members that map nothing, and messages that do not fit in the
 * input space
 */

ssize_t dmring_read_iter(struct kiocb *iocb, struct iov_iter *to);
ssize_t dmring_write_iter(struct kiocb *iocb, struct iov_iter *from);

/*
 * Perform DMRING_IOC_PUBLISH, or DMRING_IOC_SEND if @topic_len is 0. Returns 0, -EMSGSIZE if the
 * message is too large for the ring, -EAGAIN if another large message is pending, -ENOLINK without
 * a quorum, -EPROTO if the member's in_tail is invalid, -ENOTCONN, -EFAULT, -ENOBUFS or -ENOMEM.
 */
int dmring_send_big(struct dmring_member *m, const u8 *topic, u8 topic_len,
		    const void __user *data, u32 len, u16 flags);

/*
 * Perform DMRING_IOC_REPLY. Returns as dmring_send_big() does, with -EAGAIN if too many replies are
 * pending, or -EOPNOTSUPP if the member was attached without DMRING_ATTACH_CALLS.
 */
int dmring_send_reply(struct dmring_member *m, const struct dmring_ioc_reply *args);
/* Perform DMRING_IOC_REQUEST. Returns 0 or -errno. */
int dmring_send_request(struct dmring_member *m, const struct dmring_ioc_request *args);

#endif /* _DMRING_CHARDEV_H */
