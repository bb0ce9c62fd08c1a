// SPDX-License-Identifier: GPL-2.0-only
/*
 * Kernel TCP sockets on ordinary ones. Edge-triggered events call a socket's callbacks.
 *
 * The module polls all its sockets in each pass, which is cheap in the kernel. So each socket
 * remembers whether it may have input, and a poll needs no system call.
 */
#include <sys/ioctl.h>
#include <sys/uio.h>
#include <unistd.h>

#include "memory.h"
#include "openssl.h"
#include "sock.h"
#include "tcp-info.h"
#include "tls.h"

#define READ_SIZE	65536	/* bytes that read_sock() offers at a time */
#define SHORT_SEGMENT	536	/* TCP's default MSS; a longer segment may count as full */
#define SOCKET_FLAGS	(SOCK_NONBLOCK | SOCK_CLOEXEC)
#define ALL_EVENTS	(EPOLLIN | EPOLLOUT | EPOLLRDHUP)

struct tcp_socket {
	struct socket socket;
	struct sock sk;
};

static LIST_HEAD(sockets);
static bool is_cut;

static int fd_of(const struct socket *sock)
{
	return sock->sk->source.fd;
}

bool sock_has_input(const struct sock *sk)
{
	if (is_cut)
		return false;
	return sk->tls ? tls_has_input(sk->tls) : sk->has_input;
}

/* Notes the @result of reading @wanted bytes. After a short read, new input causes a new event. */
static int note_read(struct sock *sk, long result, size_t wanted)
{
	if (!sk->has_ended && (result == -EAGAIN || (result > 0 && (size_t)result < wanted)))
		sk->has_input = false;
	return result;
}

/* Notes the @result of a TLS call. An earlier error of the socket is the cause of a later one. */
static int note_tls(struct sock *sk, int result)
{
	if (result >= 0 || result == -EAGAIN)
		return result;

	if (tls_error(sk->tls) && sk->sk_state != TCP_CLOSE)
		tcp_abort(sk, -result);
	return -sk->sk_err ?: result;
}

/*
 * Events
 */

/* Reading the error clears it in the kernel. The read functions report sk_err instead. */
static void update_state(struct sock *sk)
{
	struct tcp_info info = { .tcpi_state = TCP_CLOSE };
	int err = 0;

	getsockopt(sk->source.fd, SOL_SOCKET, SO_ERROR, &err, &(socklen_t){ sizeof(err) });
	getsockopt(sk->source.fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){ sizeof(info) });
	sk->sk_err = sk->sk_err ?: err;
	sk->sk_state = info.tcpi_state;
}

/* Returns the @events that remain for the socket's owner. */
static u32 pass_to_tls(struct sock *sk, u32 events)
{
	if (sk->has_ended || events & EPOLLIN)
		tls_note_input(sk->tls, sk->has_ended);

	/* Any other error ends the connection, which causes an event of its own. */
	if (!sk->has_ended && events & EPOLLOUT && tls_flush(sk->tls) == -EAGAIN)
		return events & ~EPOLLOUT;
	return events;
}

/*
 * Remove what read_sock() has consumed. TCP may send an ACK then, so that waits until the input has
 * been forwarded. With MSG_TRUNC, TCP discards the bytes instead of copying them again.
 */
static void discard_consumed(struct sock *sk)
{
	u8 unused[READ_SIZE];
	int len = sk->consumed;

	sk->consumed = 0;
	if (len && recv(sk->source.fd, unused, len, MSG_TRUNC) != len)
		tcp_abort(sk, sk->sk_err ?: EIO);
}

void release_sock(struct sock *sk)
{
	discard_consumed(sk);
	spin_unlock(&sk->sk_lock.slock);
}

static void on_event(struct event_source *source, u32 events)
{
	struct sock *sk = container_of(source, struct sock, source);
	bool ends = events & (EPOLLERR | EPOLLHUP | EPOLLRDHUP);

	if (is_cut)
		return;

	sk->has_ended |= ends;
	if (sk->in_handshake) {
		schedule_work(&sk->handshake);
		return;
	}

	lock_sock(sk);
	sk->has_input |= ends || events & EPOLLIN;
	if (sk->tls)
		events = pass_to_tls(sk, events);

	if (ends || sk->sk_state == TCP_SYN_SENT) {
		update_state(sk);
		sk->sk_state_change(sk);
	}

	if (events & EPOLLIN)
		sk->sk_data_ready(sk);
	if (events & EPOLLOUT && test_bit(SOCK_NOSPACE, &sk->sk_socket->flags))
		sk->sk_write_space(sk);
	release_sock(sk);
}

static int watch(struct sock *sk, int state)
{
	sk->sk_state = state;
	order_release(&sk->sk_lock.slock);
	return event_watch(&sk->source, ALL_EVENTS | EPOLLET);
}

void sockets_set_cut(bool cut)
{
	struct sock *sk;

	is_cut = cut;
	/* Events were ignored during the cut. Registering a socket again reports its state. */
	list_for_each_entry(sk, &sockets, node) {
		if (cut || !sk->source.events)
			continue;
		event_watch(&sk->source, 0);
		if (event_watch(&sk->source, ALL_EVENTS | EPOLLET))
			tcp_abort(sk, ENOMEM);
	}
}

/*
 * Sending and receiving
 */

static __poll_t tcp_poll(struct file *file, struct socket *sock, poll_table *table)
{
	return sock_has_input(sock->sk) ? EPOLLIN : 0;
}

/* Fills @to with what remains of @iter, which must not be empty. Returns the number of vectors. */
static size_t remaining(const struct iov_iter *iter, struct iovec *to)
{
	size_t i, count = 0, skip = iter->done;

	for (i = 0; i < iter->vecs && count < UIO_MAXIOV; i++) {
		const struct kvec *vec = &iter->vec[i];

		if (skip < vec->iov_len)
			to[count++] = (struct iovec){ vec->iov_base + skip, vec->iov_len - skip };
		skip -= min(skip, vec->iov_len);
	}
	return count;
}

static int send_vectors(struct sock *sk, struct iovec *vec, size_t count)
{
	struct msghdr header = { .msg_iov = vec, .msg_iovlen = count };

	if (is_cut)
		return -EAGAIN;

	sk->has_sent = true;
	if (sk->tls)
		return note_tls(sk, tls_send(sk->tls, vec, count));
	return syscall_result(sendmsg(sk->source.fd, &header, MSG_NOSIGNAL));
}

static int tcp_sendmsg(struct socket *sock, struct kernel_msghdr *msg, size_t len)
{
	struct iovec vec[UIO_MAXIOV];
	int result = send_vectors(sock->sk, vec, remaining(&msg->msg_iter, vec));

	if (result == -EAGAIN)
		set_bit(SOCK_NOSPACE, &sock->flags);
	return result == -EPIPE && sock->sk->sk_err ? -sock->sk->sk_err : result;
}

static int tcp_sendmsg_locked(struct sock *sk, struct kernel_msghdr *msg, size_t len)
{
	return tcp_sendmsg(sk->sk_socket, msg, len);
}

int kernel_recvmsg(struct socket *sock, struct kernel_msghdr *msg, struct kvec *vec, size_t vecs,
		   size_t len, int flags)
{
	long result;

	if (sock->sk->tls)
		return note_tls(sock->sk, tls_recv(sock->sk->tls, vec->iov_base, len));

	result = syscall_result(recv(fd_of(sock), vec->iov_base, len, 0));
	return note_read(sock->sk, result ?: -sock->sk->sk_err, len);
}

/*
 * What @actor does not consume stays in the socket, and has been copied in vain. So it is offered
 * no more than desc->count. The caller has the socket's lock.
 */
static int tcp_read_sock(struct sock *sk, read_descriptor_t *desc, sk_read_actor_t actor)
{
	u8 data[READ_SIZE];
	struct sk_buff skb = { .data = data };
	int wanted, len, used;

	do {
		wanted = clamp_t(size_t, desc->count, 1, sizeof(data));
		discard_consumed(sk);
		len = syscall_result(recv(sk->source.fd, data, wanted, MSG_PEEK));
		used = len > 0 ? actor(desc, &skb, 0, len) : 0;
		sk->consumed = used;
	} while (used == wanted && desc->count);
	if (len < 0 || used == len)
		note_read(sk, len, wanted);
	return 0;
}

static int tcp_peek_len(struct socket *sock)
{
	int len;

	return is_cut || ioctl(fd_of(sock), FIONREAD, &len) ? 0 : len;
}

static const struct proto_ops tcp_ops = {
	.peek_len = tcp_peek_len,
	.poll = tcp_poll,
	.sendmsg = tcp_sendmsg,
	.sendmsg_locked = tcp_sendmsg_locked,
	.read_sock = tcp_read_sock,
};

/*
 * Encryption
 */

static int tls_read_sock(struct sock *sk, read_descriptor_t *desc, sk_read_actor_t actor)
{
	struct sk_buff skb = { };
	int len, used;

	do {
		len = note_tls(sk, tls_peek(sk->tls, &skb.data));
		used = len > 0 ? actor(desc, &skb, 0, len) : 0;
		tls_consume(sk->tls, used);
	} while (used == len);
	return 0;
}

/* The caller relies on getting that many bytes, but a record may still turn out to be invalid. */
static int tls_peek_len(struct socket *sock)
{
	return 0;
}

static const struct proto_ops tls_ops = {
	.peek_len = tls_peek_len,
	.poll = tcp_poll,
	.sendmsg = tcp_sendmsg,
	.sendmsg_locked = tcp_sendmsg_locked,
	.read_sock = tls_read_sock,
};

/* An outgoing socket counts as connecting until its handshake is complete. */
static void end_handshake(struct sock *sk, int err)
{
	sk->in_handshake = false;
	update_state(sk);
	if (err)
		tcp_abort(sk, sk->sk_err ?: -err);

	sk->sk_state_change(sk);
	sk->sk_data_ready(sk);
}

/*
 * All rings reconnect at once when a host fails or returns. The worker yields between their
 * handshakes, so requests and messages wait for one step at most.
 */
static void continue_handshake(struct work_struct *work)
{
	struct sock *sk = container_of(work, struct sock, handshake);
	int err;

	if (is_cut || !sk->in_handshake)
		return;

	lock_sock(sk);
	tls_note_input(sk->tls, sk->has_ended);
	err = tls_handshake(sk->tls);
	if (err != -EAGAIN)
		end_handshake(sk, err);
	release_sock(sk);
}

int sock_start_tls(struct socket *sock, const char *ring, bool accepted)
{
	sock->sk->tls = tls_open(fd_of(sock), ring, accepted);
	if (!sock->sk->tls)
		return -ENOMEM;

	sock->ops = &tls_ops;
	sock->sk->in_handshake = true;
	return 0;
}

const char *sock_tls_error(const struct socket *sock)
{
	return sock->sk->tls ? tls_error(sock->sk->tls) : NULL;
}

void sockets_set_keys(struct dmring_tls_keyring *keyring, const char *ring,
		      const u8 keys[][DMRING_KEY_SIZE], unsigned int count)
{
	OPENSSL_SECTION();
	struct sock *sk;

	tls_keys_set(keyring, ring, keys, count);

	list_for_each_entry(sk, &sockets, node)
		if (sk->tls && tls_has_lost_key(sk->tls))
			tcp_abort(sk, EKEYEXPIRED);
}

/*
 * Opening and closing
 */

/* Takes over @fd, which is the result of socket() or accept(). */
static int adopt(int fd, int family, struct socket **sock)
{
	struct tcp_socket *new;

	if (fd < 0)
		return -errno;
	new = kzalloc(sizeof(*new), GFP_KERNEL_ACCOUNT);
	if (!new) {
		close(fd);
		return -ENOMEM;
	}
	new->socket = (struct socket){ .sk = &new->sk, .ops = &tcp_ops };
	new->sk.source = (struct event_source){ .fd = fd, .fn = on_event };
	new->sk.sk_family = family;
	new->sk.sk_state = TCP_CLOSE;
	new->sk.sk_socket = &new->socket;
	INIT_WORK(&new->sk.handshake, continue_handshake);
	list_add(&new->sk.node, &sockets);
	*sock = &new->socket;
	return 0;
}

int sock_create_kern(struct net *net, int family, int type, int protocol, struct socket **sock)
{
	return adopt(socket(family, type | SOCKET_FLAGS, protocol), family, sock);
}

void sock_release(struct socket *sock)
{
	order_acquire(&sock->sk->sk_lock.slock);
	list_del(&sock->sk->node);
	cancel_work(&sock->sk->handshake);
	tls_close(sock->sk->tls);
	event_close(&sock->sk->source);
	kfree(container_of(sock, struct tcp_socket, socket));
}

int kernel_bind(struct socket *sock, void *address, int len)
{
	return syscall_result(bind(fd_of(sock), address, len));
}

int kernel_listen(struct socket *sock, int listen_queue)
{
	return syscall_result(listen(fd_of(sock), listen_queue)) ?: watch(sock->sk, TCP_LISTEN);
}

int kernel_connect(struct socket *sock, void *address, int len, int flags)
{
	int err = is_cut ? -EHOSTUNREACH : syscall_result(connect(fd_of(sock), address, len));

	return err && err != -EINPROGRESS ? err : watch(sock->sk, TCP_SYN_SENT);
}

int kernel_accept(struct socket *listener, struct socket **sock, int flags)
{
	struct sock *from = listener->sk, *sk;
	int err = adopt(accept4(fd_of(listener), NULL, NULL, SOCKET_FLAGS), from->sk_family, sock);

	if (err)
		return note_read(from, err, 0);
	sk = (*sock)->sk;
	sk->sk_bound_dev_if = from->sk_bound_dev_if;
	sk->sk_user_data = from->sk_user_data;
	sk->sk_data_ready = from->sk_data_ready;
	sk->sk_state_change = from->sk_state_change;
	sk->sk_write_space = from->sk_write_space;
	sk->has_input = true;
	err = watch(sk, TCP_ESTABLISHED);
	if (err)
		sock_release(*sock);
	return err;
}

/* Connecting to AF_UNSPEC resets a connection, and makes a listener stop listening. */
void tcp_abort(struct sock *sk, int err)
{
	struct sockaddr nowhere = { .sa_family = AF_UNSPEC };

	sk->sk_err = err;
	sk->sk_state = TCP_CLOSE;
	sk->has_ended = true;
	sk->has_input = true;
	sk->in_handshake = false;
	if (sk->tls)
		tls_note_input(sk->tls, true);

	if (connect(sk->source.fd, &nowhere, sizeof(nowhere)))
		shutdown(sk->source.fd, SHUT_RDWR);
}

/*
 * Addresses and options
 */

int kernel_getsockname(struct socket *sock, struct sockaddr *address)
{
	socklen_t len = sizeof(struct sockaddr_storage);

	return getsockname(fd_of(sock), address, &len) ? -errno : (int)len;
}

int kernel_getpeername(struct socket *sock, struct sockaddr *address)
{
	socklen_t len = sizeof(struct sockaddr_storage);

	return getpeername(fd_of(sock), address, &len) ? -errno : (int)len;
}

void tcp_get_info(struct sock *sk, struct kernel_tcp_info *info)
{
	tcp_info_read(sk->source.fd, info);
	if (sk->tls)
		info->tcpi_notsent_bytes += tls_unsent(sk->tls);
}

bool tcp_uses_bbr(struct sock *sk)
{
	char name[sizeof("bbr")];
	socklen_t len = sizeof(name);

	if (getsockopt(sk->source.fd, IPPROTO_TCP, TCP_CONGESTION, name, &len))
		return false;

	return !memcmp(name, "bbr", sizeof(name));
}

int tcp_set_algorithm(struct socket *sock, const char *name)
{
	return syscall_result(setsockopt(fd_of(sock), IPPROTO_TCP, TCP_CONGESTION, name,
					 strlen(name)));
}

int sock_set_int(struct sock *sk, int level, int option, int value)
{
	return syscall_result(setsockopt(sk->source.fd, level, option, &value, sizeof(value)));
}

/* Reading a short segment acknowledges it, unless TCP has learned to wait for an answer. */
void tcp_ack_now(struct sock *sk)
{
	if (!sk->has_sent && sk->consumed && sk->consumed < SHORT_SEGMENT)
		return;

	sk->has_sent = false;
	sock_set_int(sk, IPPROTO_TCP, TCP_QUICKACK, 1);
}

int sock_bindtoindex(struct sock *sk, int ifindex, bool lock)
{
	sk->sk_bound_dev_if = ifindex;
	return sock_set_int(sk, SOL_SOCKET, SO_BINDTOIFINDEX, ifindex);
}

void sock_no_linger(struct sock *sk)
{
	struct linger none = { .l_onoff = 1 };

	setsockopt(sk->source.fd, SOL_SOCKET, SO_LINGER, &none, sizeof(none));
}
