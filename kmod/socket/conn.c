// SPDX-License-Identifier: GPL-2.0-only
/*
 * TCP connections over kernel sockets.
 *
 * The sockets hold no reference to their network namespace, which may be destroyed while a ring
 * exists. So they are always aborted, never closed gracefully, and none stays in FIN_WAIT with
 * timers running. Data that an abort cuts off is retransmitted when the link resumes.
 *
 * Locking: a connection has one user at a time. The socket callbacks run in softirq under
 * sk_callback_lock, and call the waker in sk_user_data. An accepted socket starts with the
 * listener's callbacks and waker, so its first input wakes the listener's owner.
 */
#include <linux/in.h>
#include <linux/in6.h>
#include <linux/ktime.h>
#include <linux/mm.h>
#include <linux/poll.h>
#include <linux/random.h>
#include <linux/slab.h>
#include <linux/tcp.h>
#include <net/ip.h>
#include <net/ipv6.h>
#include <net/sock.h>
#include <net/tcp.h>

#include "compat/compat.h"
#include "compat/tls.h"
#include "conn.h"

#define RING_PORTS	256	/* ring links use the highest privileged ports */
#define DIRECT_PORTS	100	/* direct links share this many ports below those */
#define LISTEN_QUEUE	128	/* all rings that share a listener can connect at once */
#define ACK_BURST	16	/* prompt ACKs after a quiet period */
#define ACK_PERIOD_NS	NSEC_PER_MSEC	/* one further prompt ACK is earned in this time */

/*
 * The peer counts the delay of an ACK as round-trip time, and derives its pacing and loss recovery
 * from that. So acknowledge input as soon as it has been forwarded. An ACK costs about as much as a
 * short message, hence the rate limit. In denser traffic, later input causes the next ACK. Input
 * that TCP has acknowledged by itself counts too, because it shows that the traffic is dense.
 */
static void ack_promptly(struct dmring_waker *waker, struct sock *sk)
{
	u64 now, paid_at;

	if (READ_ONCE(sk->sk_state) != TCP_ESTABLISHED)
		return;

	now = ktime_get_ns();
	paid_at = READ_ONCE(waker->acks_paid_at);
	if (paid_at > now + ACK_BURST * ACK_PERIOD_NS) {
		/* Dense requests and replies carry their own ACKs, so only a pause earns one. */
		if (waker->is_duplex)
			WRITE_ONCE(waker->acks_paid_at, now + (ACK_BURST + 1) * ACK_PERIOD_NS);
		return;
	}

	WRITE_ONCE(waker->acks_paid_at, max(paid_at, now) + ACK_PERIOD_NS);
	if (inet_csk_ack_scheduled(sk))
		tcp_ack_now(sk);
}

static void call_waker(struct sock *sk, bool input)
{
	struct dmring_waker *waker;

	read_lock_bh(&sk->sk_callback_lock);
	waker = sk->sk_user_data;
	if (waker && input && waker->read)
		waker->read(waker, sk);
	else if (waker)
		waker->wake(waker);

	if (waker && input && !waker->will_answer)
		ack_promptly(waker, sk);
	read_unlock_bh(&sk->sk_callback_lock);
}

static void link_data_ready(struct sock *sk)
{
	call_waker(sk, true);
}

static void link_state_change(struct sock *sk)
{
	call_waker(sk, false);
}

static void link_write_space(struct sock *sk)
{
	if (!sk_stream_is_writeable(sk))
		return;
	if (sk->sk_socket)
		clear_bit(SOCK_NOSPACE, &sk->sk_socket->flags);
	call_waker(sk, false);
}

static void hook(struct socket *sock, struct dmring_waker *waker)
{
	struct sock *sk = sock->sk;

	write_lock_bh(&sk->sk_callback_lock);
	sk->sk_user_data = waker;
	sk->sk_data_ready = link_data_ready;
	sk->sk_state_change = link_state_change;
	sk->sk_write_space = link_write_space;
	write_unlock_bh(&sk->sk_callback_lock);
}

static void unhook_and_abort(struct socket *sock)
{
	struct sock *sk = sock->sk;

	write_lock_bh(&sk->sk_callback_lock);
	sk->sk_user_data = NULL;
	write_unlock_bh(&sk->sk_callback_lock);
	sock_no_linger(sk);
	sock_release(sock);
}

/*
 * The thread checks all its sockets in each pass, and most are idle. A poll costs a few loads,
 * whereas a read locks the socket and an accept creates and destroys one. Input that arrives after
 * the poll calls the waker and causes another pass.
 */
static bool has_input(struct socket *sock)
{
	return sock->ops->poll(NULL, sock, NULL) & (EPOLLIN | EPOLLERR | EPOLLHUP);
}

static int addr_len(const struct sockaddr_storage *addr)
{
	return addr->ss_family == AF_INET ? sizeof(struct sockaddr_in) :
					    sizeof(struct sockaddr_in6);
}

static void tune(struct socket *sock)
{
	/* Memory reclaim never sends on these sockets, so their allocations may start I/O. */
	sock->sk->sk_allocation = GFP_KERNEL;
	sk_use_own_frag(sock->sk);
	tcp_sock_set_nodelay(sock->sk);
	/* The end of a burst may exceed the limit of ack_promptly(). */
	tcp_shorten_ack_delay(sock->sk);
}

static struct socket *make_socket(struct net *net, int family, struct dmring_waker *waker)
{
	struct socket *sock;
	int err = sock_create_kern(net, family, SOCK_STREAM, IPPROTO_TCP, &sock);

	/*
	 * Both errors mean that an allocation failed. The caller must not get -ENOBUFS, which
	 * RING_ADD uses for the user's memory limit.
	 */
	if (err == -ENFILE || err == -ENOBUFS)
		err = -ENOMEM;
	if (err)
		return ERR_PTR(err);
	tune(sock);
	hook(sock, waker);
	return sock;
}

static int bind_and_listen(struct dmring_listener *l, struct dmring_device *device,
			   const struct sockaddr_storage *addr)
{
	int err = dmring_device_bind(device, &l->binding, l->sock->sk);

	lockdep_assert_held(&device->lock);
	if (err)
		return err;
	sock_set_reuseaddr(l->sock->sk);
	/* At boot, a ring may be created before its address is configured. */
	ip_sock_set_freebind(l->sock->sk);
	err = kernel_bind(l->sock, (void *)addr, addr_len(addr));
	/*
	 * Binding to a link-local address moves the socket to the interface of that address, which
	 * may differ from @device.
	 */
	if (!err && !dmring_device_has(device, l->sock->sk))
		err = -EADDRNOTAVAIL;
	return err ?: kernel_listen(l->sock, LISTEN_QUEUE);
}

int dmring_listen(struct dmring_listener *l, struct dmring_device *device,
		  const struct sockaddr_storage *addr, struct dmring_waker *waker)
{
	struct socket *sock = make_socket(device->net, addr->ss_family, waker);
	int err;

	if (IS_ERR(sock))
		return PTR_ERR(sock);
	l->sock = sock;
	mutex_lock(&device->lock);
	err = bind_and_listen(l, device, addr);
	mutex_unlock(&device->lock);
	if (err)
		dmring_unlisten(l);
	return err;
}

bool dmring_listens(const struct dmring_listener *l)
{
	return l->sock && READ_ONCE(l->sock->sk->sk_state) == TCP_LISTEN;
}

void dmring_unlisten(struct dmring_listener *l)
{
	if (!l->sock)
		return;
	dmring_device_leave(&l->binding);
	unhook_and_abort(l->sock);
	l->sock = NULL;
}

static __be16 *port_of(struct sockaddr_storage *addr)
{
	if (addr->ss_family == AF_INET)
		return &((struct sockaddr_in *)addr)->sin_port;
	return &((struct sockaddr_in6 *)addr)->sin6_port;
}

/* An address is local if a socket can be bound to it. The test uses an ephemeral port. */
bool dmring_addr_is_local(struct net *net, const struct sockaddr_storage *addr)
{
	struct sockaddr_storage any_port = *addr;
	struct socket *sock = make_socket(net, addr->ss_family, NULL);
	int err;

	if (IS_ERR(sock))
		return true;
	*port_of(&any_port) = 0;
	err = kernel_bind(sock, (void *)&any_port, addr_len(&any_port));
	unhook_and_abort(sock);
	return err != -EADDRNOTAVAIL;
}

static struct dmring_conn *conn_alloc(u32 out_size)
{
	struct dmring_conn *conn = kvzalloc(struct_size(conn, out, out_size),
					    GFP_KERNEL_ACCOUNT | __GFP_NOWARN);

	if (conn)
		INIT_LIST_HEAD(&conn->node);
	return conn;
}

static void conn_free(struct dmring_conn *conn)
{
	kvfree(conn->buf);
	kvfree(conn);
}

/*
 * Bind to a privileged source port. The choice is random, because the peer may still have the
 * previous connection from the same port, and would then ignore the SYN.
 */
static int bind_reserved(struct socket *sock, bool direct)
{
	struct sockaddr_storage any = { .ss_family = sock->sk->sk_family };
	u32 top = PROT_SOCK - 1 - (direct ? RING_PORTS : 0);
	u32 ports = direct ? DIRECT_PORTS : RING_PORTS;
	u32 i, first = get_random_u32() % ports;
	int err = -EADDRINUSE;

	if (direct)
		sock_set_reuseaddr(sock->sk);
	for (i = 0; i < ports && err == -EADDRINUSE; i++) {
		*port_of(&any) = htons(top - (first + i) % ports);
		err = kernel_bind(sock, (void *)&any, addr_len(&any));
	}
	return err;
}

static int encrypt_if_needed(struct socket *sock, const struct dmring_device *device, bool accepted)
{
	return device->tls_ring ? dmring_tls_start(sock, device->tls_ring, accepted) : 0;
}

static int connect_to(struct dmring_conn *conn, struct dmring_device *device, enum dmring_port port)
{
	int err = encrypt_if_needed(conn->sock, device, false);

	if (err)
		return err;

	mutex_lock(&device->lock);
	err = dmring_device_bind(device, &conn->binding, conn->sock->sk);
	if (!err && port != DMRING_PORT_ANY)
		err = bind_reserved(conn->sock, port == DMRING_PORT_DIRECT);
	if (!err)
		err = kernel_connect(conn->sock, (void *)&conn->peer, addr_len(&conn->peer),
				     O_NONBLOCK);
	mutex_unlock(&device->lock);
	return err == -EINPROGRESS ? 0 : err;
}

struct dmring_conn *dmring_conn_open(struct dmring_device *device,
				     const struct sockaddr_storage *addr, enum dmring_port port,
				     u32 out_size, struct dmring_waker *waker)
{
	struct dmring_conn *conn = conn_alloc(out_size);
	int err;

	if (!conn)
		return ERR_PTR(-ENOMEM);
	conn->peer = *addr;
	conn->sock = make_socket(device->net, addr->ss_family, waker);
	if (IS_ERR(conn->sock)) {
		err = PTR_ERR(conn->sock);
		conn_free(conn);
		return ERR_PTR(err);
	}
	err = connect_to(conn, device, port);
	if (err) {
		dmring_conn_close(conn);
		return ERR_PTR(err);
	}
	return conn;
}

/* Accept a connection and tie it to the listener's device. */
static struct dmring_conn *take_next(struct dmring_listener *l, struct dmring_device *device)
{
	struct dmring_conn *conn;
	struct socket *sock;
	int err = kernel_accept(l->sock, &sock, O_NONBLOCK);

	lockdep_assert_held(&device->lock);
	if (err)
		return ERR_PTR(err);
	/* The device may have gone since this connection arrived. The listener is aborted soon. */
	if (!dmring_device_has(device, sock->sk)) {
		unhook_and_abort(sock);
		return ERR_PTR(-EAGAIN);
	}

	err = encrypt_if_needed(sock, device, true);
	if (err) {
		unhook_and_abort(sock);
		return ERR_PTR(err);
	}

	conn = conn_alloc(DMRING_CONN_SMALL);
	if (!conn) {
		unhook_and_abort(sock);
		return ERR_PTR(-ENOMEM);
	}
	conn->sock = sock;
	dmring_device_adopt(device, &conn->binding, sock->sk);
	return conn;
}

struct dmring_conn *dmring_conn_accept(struct dmring_listener *l, struct dmring_device *device,
				       struct dmring_waker *waker)
{
	struct dmring_conn *conn;

	if (!has_input(l->sock))
		return ERR_PTR(-EAGAIN);
	mutex_lock(&device->lock);
	conn = take_next(l, device);
	mutex_unlock(&device->lock);
	if (IS_ERR(conn))
		return conn;
	tune(conn->sock);
	hook(conn->sock, waker);
	/* For a connection that was reset, the call fails after it has set the family. */
	if (kernel_getpeername(conn->sock, (struct sockaddr *)&conn->peer) < 0)
		conn->peer.ss_family = AF_UNSPEC;
	return conn;
}

int dmring_conn_move(struct dmring_conn *conn, struct dmring_device *device,
		     struct dmring_waker *waker)
{
	struct sock *sk = conn->sock->sk;
	bool arrived;

	if (device->tls_ring && !dmring_tls_is_on(conn->sock))
		return -ENODEV;

	dmring_device_leave(&conn->binding);
	mutex_lock(&device->lock);
	arrived = dmring_device_is_ready(device) && dmring_device_has(device, sk);
	if (arrived)
		dmring_device_adopt(device, &conn->binding, sk);
	mutex_unlock(&device->lock);
	if (!arrived)
		return -ENODEV;
	hook(conn->sock, waker);
	return 0;
}

/* An IPv6 listener shows an IPv4 address in mapped form, so both ends use that form. */
static void put_endpoint(u8 *to, struct sockaddr_storage *addr)
{
	struct in6_addr v6 = ((struct sockaddr_in6 *)addr)->sin6_addr;

	if (addr->ss_family == AF_INET)
		ipv6_addr_set_v4mapped(((struct sockaddr_in *)addr)->sin_addr.s_addr, &v6);
	memcpy(to, &v6, sizeof(v6));
	memcpy(to + sizeof(v6), port_of(addr), sizeof(__be16));
}

int dmring_conn_seed(struct dmring_conn *conn, bool accepted, struct dmring_auth_seed *seed)
{
	struct sockaddr_storage local = { };

	if (!conn->peer.ss_family || kernel_getsockname(conn->sock, (struct sockaddr *)&local) < 0)
		return -ENOTCONN;
	get_random_bytes(seed->nonce, sizeof(seed->nonce));
	put_endpoint(seed->ends[accepted], &local);
	put_endpoint(seed->ends[!accepted], &conn->peer);
	return 0;
}

/* The peer's port is 0, and is not privileged, if the connection ended before it was read. */
bool dmring_conn_is_reserved(struct dmring_conn *conn)
{
	u16 port = ntohs(*port_of(&conn->peer));

	return port && port < PROT_SOCK;
}

void dmring_conn_set_waker(struct dmring_conn *conn, struct dmring_waker *waker)
{
	hook(conn->sock, waker);
}

void dmring_conn_set_reader(struct dmring_conn *conn, dmring_reader_fn *read)
{
	struct sock *sk = conn->sock->sk;
	struct dmring_waker *waker;

	write_lock_bh(&sk->sk_callback_lock);
	waker = sk->sk_user_data;
	waker->read = read;
	write_unlock_bh(&sk->sk_callback_lock);
}

bool dmring_conn_has_ended(const struct dmring_conn *conn)
{
	return READ_ONCE(conn->sock->sk->sk_state) != TCP_ESTABLISHED;
}

void dmring_conn_close(struct dmring_conn *conn)
{
	dmring_device_leave(&conn->binding);
	unhook_and_abort(conn->sock);
	conn_free(conn);
}

int dmring_conn_state(const struct dmring_conn *conn)
{
	struct sock *sk = conn->sock->sk;
	int err = READ_ONCE(sk->sk_err);

	if (err)
		return -err;
	switch (READ_ONCE(sk->sk_state)) {
	case TCP_ESTABLISHED:
	case TCP_CLOSE_WAIT:
		return 0;
	case TCP_SYN_SENT:
	case TCP_SYN_RECV:
		return -EINPROGRESS;
	default:
		return -ECONNREFUSED;
	}
}

/* Move the unconsumed input to the front of a buffer of at least @want bytes. */
static int grow_buffer(struct dmring_conn *conn, u32 want)
{
	u32 have = dmring_conn_have(conn), size = max_t(u32, conn->size, roundup_pow_of_two(want));
	u8 *buf = size == conn->size ? conn->buf :
				       kvmalloc(size, GFP_KERNEL_ACCOUNT | __GFP_NOWARN);

	if (!buf)
		return -ENOMEM;
	if (have)
		memmove(buf, dmring_conn_peek(conn), have);
	if (buf != conn->buf)
		kvfree(conn->buf);
	conn->buf = buf;
	conn->size = size;
	conn->start = 0;
	conn->end = have;
	return 0;
}

/* Returns the number of bytes read, or -errno. */
static int read_once(struct dmring_conn *conn, u8 *to, u32 len)
{
	struct kvec vec = { to, len };
	struct msghdr msg = {};

	return kernel_recvmsg(conn->sock, &msg, &vec, 1, len, MSG_DONTWAIT) ?: -ECONNRESET;
}

int dmring_conn_fill(struct dmring_conn *conn, u32 want)
{
	int n;

	if (dmring_conn_have(conn) >= want)
		return -ENOBUFS;
	if (!has_input(conn->sock))
		return -EAGAIN;
	if (conn->start + want > conn->size && grow_buffer(conn, want))
		return -ENOMEM;
	n = read_once(conn, conn->buf + conn->end, want - dmring_conn_have(conn));
	if (n > 0)
		conn->end += n;
	return n;
}

bool dmring_conn_take(struct dmring_conn *conn, u8 *to, u32 len)
{
	u32 buffered = min(len, dmring_conn_have(conn));

	memcpy(to, dmring_conn_peek(conn), buffered);
	dmring_conn_consume(conn, buffered);
	len -= buffered;
	return !len || read_once(conn, to + buffered, len) == len;
}

/* desc->count is the number of bytes that may still be read. */
static int copy_packet(read_descriptor_t *desc, struct sk_buff *skb, unsigned int offset,
		       size_t len)
{
	struct dmring_conn *conn = desc->arg.data;

	if (len >= desc->count || skb_copy_bits(skb, offset, conn->buf + conn->end, len)) {
		desc->count = 0;
		return 0;
	}
	conn->end += len;
	desc->count -= len;
	return len;
}

bool dmring_conn_fill_atomic(struct dmring_conn *conn, u32 most)
{
	read_descriptor_t desc = { .arg.data = conn, .count = min(most, conn->size - conn->end) };

	sock_owned_by_me(conn->sock->sk);
	/* Otherwise TCP acknowledges every short segment, before the caller can forward it. */
	inet_csk_enter_pingpong_mode(conn->sock->sk);
	conn->sock->ops->read_sock(conn->sock->sk, &desc, copy_packet);
	return desc.count && !dmring_conn_has_ended(conn);
}

void dmring_conn_begin(struct dmring_conn *conn)
{
	conn->vecs = 0;
	conn->bytes = 0;
	conn->sent = 0;
	conn->out_used = 0;
}

static int send_rest(struct dmring_conn *conn, bool is_locked)
{
	const struct proto_ops *ops = conn->sock->ops;

	while (conn->sent < conn->bytes) {
		struct msghdr msg = { .msg_flags = MSG_DONTWAIT | MSG_NOSIGNAL };
		int n;

		dmring_conn_unsent(conn, &msg.msg_iter);
		/*
		 * Bypass sock_sendmsg(). Its security hook would apply the policy of the current
		 * task, which may be any member that happens to send for the whole ring.
		 */
		n = is_locked ? ops->sendmsg_locked(conn->sock->sk, &msg, msg_data_left(&msg)) :
				ops->sendmsg(conn->sock, &msg, msg_data_left(&msg));
		if (n < 0)
			return n;
		conn->sent += n;
	}
	dmring_conn_begin(conn);
	return 0;
}

int dmring_conn_send(struct dmring_conn *conn)
{
	dmring_congestion_check(&conn->congestion, conn->sock);
	return send_rest(conn, false);
}

bool dmring_conn_send_locked(struct dmring_conn *conn)
{
	struct sock *sk = conn->sock->sk;
	int err;

	/* Sending would consume a pending error, which the connection's owner has to report. */
	if (sk->sk_state != TCP_ESTABLISHED || READ_ONCE(sk->sk_err))
		return false;

	sk->sk_allocation = GFP_ATOMIC;
	err = send_rest(conn, true);
	sk->sk_allocation = GFP_KERNEL;
	return !err;
}

/* The kernel's espintcp and ovpn send from softirq in the same way. */
bool dmring_conn_send_atomic(struct dmring_conn *conn)
{
	struct sock *sk = conn->sock->sk;
	bool is_sent = false;

	if (!spin_trylock(&sk->sk_lock.slock))
		return false;

	if (!sock_owned_by_user(sk))
		is_sent = dmring_conn_send_locked(conn);
	spin_unlock(&sk->sk_lock.slock);
	return is_sent;
}

bool dmring_conn_from(const struct dmring_conn *conn, const struct sockaddr_storage *addr)
{
	const struct sockaddr_in6 *a6 = (void *)&conn->peer, *b6 = (void *)addr;
	const struct sockaddr_in *a4 = (void *)&conn->peer, *b4 = (void *)addr;

	if (conn->peer.ss_family != addr->ss_family)
		return false;
	if (addr->ss_family == AF_INET)
		return a4->sin_addr.s_addr == b4->sin_addr.s_addr;
	return !memcmp(&a6->sin6_addr, &b6->sin6_addr, sizeof(a6->sin6_addr));
}
