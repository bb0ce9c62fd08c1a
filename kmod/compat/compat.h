/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The differences between kernels in sockets, mappings, netlink and hashes. These need large
 * headers, so they are not in backports.h. probe.sh defines the HAVE_ macros.
 */
#ifndef _DMRING_COMPAT_H
#define _DMRING_COMPAT_H

#include <crypto/blake2s.h>
#include <linux/mm.h>
#include <net/genetlink.h>
#include <net/tcp.h>

/* A send in softirq must not use the page fragment of the interrupted task. */
#if !HAVE_SK_USE_TASK_FRAG
#define sk_use_own_frag(sk)	((void)0)	/* GFP_ATOMIC in sk_allocation has that effect */
#else
#define sk_use_own_frag(sk)	((sk)->sk_use_task_frag = false)
#endif

/* A member of struct vm_operations_struct */
#if !HAVE_MAY_SPLIT
#define may_split	split
#endif

#if !HAVE_VM_FLAGS_SET
static inline void vm_flags_set(struct vm_area_struct *vma, vm_flags_t flags)
{
	vma->vm_flags |= flags;
}

static inline void vm_flags_clear(struct vm_area_struct *vma, vm_flags_t flags)
{
	vma->vm_flags &= ~flags;
}
#endif

/*
 * Do @len bytes of a compound page stay one fragment? MSG_SPLICE_PAGES makes one for each page.
 * That flag is no test for the feature: updates of Linux 6.1 define it too.
 */
#if HAVE_KERNEL_SENDPAGE
#define sock_splices_whole(len)	true
#else
#define sock_splices_whole(len)	((len) <= PAGE_SIZE)
#endif

/* Send the first @len bytes of @page by reference, without waiting. @more: another send follows. */
static inline int sock_splice_page(struct socket *sock, struct page *page, u32 len, bool more)
{
	int flags = MSG_DONTWAIT | MSG_NOSIGNAL | (more ? MSG_MORE : 0);
#if HAVE_KERNEL_SENDPAGE

	return kernel_sendpage(sock, page, 0, len, flags | (more ? MSG_SENDPAGE_NOTLAST : 0));
#else
	struct msghdr msg = { .msg_flags = flags | MSG_SPLICE_PAGES };
	struct bio_vec vec = { .bv_page = page, .bv_len = len };

	iov_iter_bvec(&msg.msg_iter, ITER_SOURCE, &vec, 1, len);
	return sock->ops->sendmsg(sock, &msg, len);
#endif
}

/* Acknowledge all input of @sk, which is locked. The kernel does not export tcp_send_ack(). */
static inline void tcp_ack_now(struct sock *sk)
{
#if !HAVE_TCP_SEND_ACK_FLAGS
	__tcp_send_ack(sk, tcp_sk(sk)->rcv_nxt);
#else
	__tcp_send_ack(sk, tcp_sk(sk)->rcv_nxt, 0);
#endif
}

/* Set the lowest value of the option TCP_DELACK_MAX_US, for which modules have no function. */
static inline void tcp_shorten_ack_delay(struct sock *sk)
{
	lock_sock(sk);
	inet_csk(sk)->icsk_delack_max = TCP_TIMEOUT_MIN;
	release_sock(sk);
}

/* Modules have no function to read or set the option TCP_CONGESTION. */
static inline bool tcp_uses_bbr(struct sock *sk)
{
	bool is_bbr;

	lock_sock(sk);
	is_bbr = !strcmp(inet_csk(sk)->icsk_ca_ops->name, "bbr");
	release_sock(sk);
	return is_bbr;
}

static inline int tcp_set_algorithm(struct socket *sock, char *name)
{
	return sock->ops->setsockopt(sock, SOL_TCP, TCP_CONGESTION, KERNEL_SOCKPTR(name),
				     strlen(name));
}

#if !HAVE_BLAKE2S_KEY_FIRST
#define blake2s(key, keylen, in, inlen, out, outlen) blake2s(out, in, key, outlen, inlen, keylen)
#endif

#if !HAVE_NLA_STRSCPY
static inline ssize_t nla_strscpy(char *to, const struct nlattr *attr, size_t size)
{
	size_t len = nla_strlcpy(to, attr, size);

	return len < size ? (ssize_t)len : -E2BIG;
}
#endif

#ifndef GENL_MCAST_CAP_NET_ADMIN
#define GENL_MCAST_CAP_NET_ADMIN	GENL_UNS_ADMIN_PERM
#endif

#endif /* _DMRING_COMPAT_H */
