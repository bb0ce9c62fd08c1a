/* SPDX-License-Identifier: GPL-2.0-only */
/* Kernel sockets. They never block, whatever the flags of a call say. */
#ifndef HOST_SHIM_SOCK_H
#define HOST_SHIM_SOCK_H

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "events.h"
#include "file.h"
#include "lock.h"
#include "netdev.h"
#include "tls-session.h"
#include "work.h"

#define PROT_SOCK	1024	/* the first port that needs no privilege */
#define SOCK_NOSPACE	0	/* a bit in socket.flags */

/* Contiguous bytes: a netlink message, or what a TCP socket has received */
struct sk_buff {
	u8 *data;
	u32 len;
	u32 size;			/* capacity */
	struct sock *sk;		/* netlink: the client's socket */
	const struct cred *sender;	/* netlink: who sent this request */
};

/* A netlink socket uses only @sk_socket and @sk_callback_lock. */
struct sock {
	struct event_source source;
	struct list_head node;		/* among all TCP sockets */
	struct { spinlock_t slock; } sk_lock;	/* held during callbacks, and by lock_sock() */
	bool has_input;			/* a read or an accept may return something */
	bool has_ended;			/* the peer has closed or reset the connection */
	bool has_sent;			/* since tcp_ack_now(), so TCP may be delaying its ACKs */
	int consumed;			/* bytes read that release_sock() has to remove */
	struct tls *tls;		/* NULL unless encrypted; it then replaces @has_input */
	bool in_handshake;		/* its events go to @handshake, not to its owner */
	struct work_struct handshake;

	int sk_family, sk_state, sk_err, sk_bound_dev_if, sk_allocation;
	struct socket *sk_socket;
	rwlock_t sk_callback_lock;
	void *sk_user_data;
	void (*sk_data_ready)(struct sock *sk);
	void (*sk_state_change)(struct sock *sk);
	void (*sk_write_space)(struct sock *sk);
	char sk_receive_queue;		/* only its address is used */
};

struct kernel_msghdr {
	int msg_flags;
	struct iov_iter msg_iter;
};

#define msg_data_left(msg)	iov_iter_count(&(msg)->msg_iter)

typedef struct {
	size_t count;
	union { void *data; } arg;
} read_descriptor_t;

typedef int (*sk_read_actor_t)(read_descriptor_t *desc, struct sk_buff *skb, unsigned int offset,
			       size_t len);

struct proto_ops {
	__poll_t (*poll)(struct file *file, struct socket *sock, poll_table *table);
	int (*sendmsg)(struct socket *sock, struct kernel_msghdr *msg, size_t len);
	int (*sendmsg_locked)(struct sock *sk, struct kernel_msghdr *msg, size_t len);
	int (*read_sock)(struct sock *sk, read_descriptor_t *desc, sk_read_actor_t actor);
	int (*peek_len)(struct socket *sock);
};

struct socket {
	struct sock *sk;
	struct file *file;
	unsigned long flags;
	const struct proto_ops *ops;
};

/*
 * While the network is cut, no socket sends, receives or connects, and the other hosts notice only
 * silence. This is how "dmring-host cluster" cuts off a host.
 */
void sockets_set_cut(bool cut);

int sock_create_kern(struct net *net, int family, int type, int protocol, struct socket **sock);
void sock_release(struct socket *sock);
int kernel_bind(struct socket *sock, void *address, int len);
int kernel_listen(struct socket *sock, int listen_queue);
int kernel_accept(struct socket *listener, struct socket **sock, int flags);
int kernel_connect(struct socket *sock, void *address, int len, int flags);
int kernel_getsockname(struct socket *sock, struct sockaddr *address);
int kernel_getpeername(struct socket *sock, struct sockaddr *address);
/* It fills only the first vector. */
int kernel_recvmsg(struct socket *sock, struct kernel_msghdr *msg, struct kvec *vec, size_t vecs,
		   size_t len, int flags);
void tcp_abort(struct sock *sk, int err);

/* The implementation of kmod/compat/tls.h */
#define dmring_tls_obstacle	tls_session_obstacle
#define dmring_tls_set_keys	sockets_set_keys
#define dmring_tls_start	sock_start_tls
#define dmring_tls_is_on(sock)	(!!(sock)->sk->tls)
#define dmring_tls_error	sock_tls_error
void sockets_set_keys(struct dmring_tls_keyring *keyring, const char *ring,
		      const u8 keys[][DMRING_KEY_SIZE], unsigned int count);
int sock_start_tls(struct socket *sock, const char *ring, bool accepted);
const char *sock_tls_error(const struct socket *sock);

struct kernel_tcp_info;
void tcp_get_info(struct sock *sk, struct kernel_tcp_info *info);
bool tcp_uses_bbr(struct sock *sk);
int tcp_set_algorithm(struct socket *sock, const char *name);

int sock_set_int(struct sock *sk, int level, int option, int value);
int sock_bindtoindex(struct sock *sk, int ifindex, bool lock);
void sock_no_linger(struct sock *sk);
#define sock_set_reuseaddr(sk)		sock_set_int(sk, SOL_SOCKET, SO_REUSEADDR, 1)
#define ip_sock_set_freebind(sk)	sock_set_int(sk, IPPROTO_IP, IP_FREEBIND, 1)
#define tcp_sock_set_nodelay(sk)	sock_set_int(sk, IPPROTO_TCP, TCP_NODELAY, 1)
/* If input is unread, the ACK leaves when it is read. */
void tcp_ack_now(struct sock *sk);
#define inet_csk_ack_scheduled(sk)	true
#define tcp_shorten_ack_delay(sk)	((void)0)

#define lock_sock(sk)			spin_lock(&(sk)->sk_lock.slock)
void release_sock(struct sock *sk);
#define sock_owned_by_me(sk)		lockdep_assert_held(&(sk)->sk_lock.slock)
#define sock_owned_by_user(sk)		false
#define sk_use_own_frag(sk)		((void)0)
#define inet_csk_enter_pingpong_mode(sk)	((void)0)
#define sock_net(sk)			(&init_net)
#define sk_user_ns(sk)			(&init_user_ns)

/* sk_write_space() is called only when there is space. */
#define sk_stream_is_writeable(sk)	true
#define sk_stream_memory_free(sk)	true
bool sock_has_input(const struct sock *sk);
#define skb_queue_empty_lockless(queue) \
	(!sock_has_input(container_of(queue, struct sock, sk_receive_queue)))

struct skb_seq_state {
	const u8 *data;
	u32 len;
};

#define skb_prepare_seq_read(skb, from, to, state) \
	(*(state) = (struct skb_seq_state){ (skb)->data + (from), (to) - (from) })
#define skb_seq_read(used, block, state) \
	(*(block) = (state)->data + (used), (state)->len - (used))
#define skb_copy_bits(skb, from, to, len)	(memcpy(to, (skb)->data + (from), len), 0)
#define skb_abort_seq_read(state)		((void)0)

#define IPV6_ADDR_LINKLOCAL		1
#define ipv6_addr_type(address)		(IN6_IS_ADDR_LINKLOCAL(address) ? IPV6_ADDR_LINKLOCAL : 0)
#define ipv6_addr_any(address)		IN6_IS_ADDR_UNSPECIFIED(address)
#define ipv6_addr_set_v4mapped(v4, address) \
	(*(address) = (struct in6_addr){ .s6_addr32 = { 0, 0, htonl(0xffff), v4 } })

#endif /* HOST_SHIM_SOCK_H */
