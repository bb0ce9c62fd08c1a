/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Non-blocking TCP connections over kernel sockets, independent of the protocol.
 */
#ifndef _DMRING_SOCKET_CONN_H
#define _DMRING_SOCKET_CONN_H

#include <linux/dmring.h>
#include <linux/net.h>
#include <linux/socket.h>
#include <linux/uio.h>

#include "core/auth.h"
#include "congestion.h"
#include "device.h"

struct net;

/* Buffer size of a connection that carries only control frames (bytes) */
#define DMRING_CONN_SMALL	DMRING_WIRE_HEAD_MAX
/* About the most output to send with bottom halves disabled (bytes) */
#define DMRING_CONN_ATOMIC	(4U << 10)
/* Segments gathered for one sendmsg */
#define DMRING_CONN_VECS	128

struct dmring_waker;
typedef void dmring_reader_fn(struct dmring_waker *waker, struct sock *sk);

/**
 * struct dmring_waker - callbacks for socket events; they run in softirq
 * @wake: may only set bits and wake
 * @read: if set, it replaces @wake for input, and is called with the socket locked
 * @acks_paid_at: ns; the rate limit of prompt ACKs in conn.c. The waker's sockets update it without
 *                a common lock. A lost update allows one ACK more.
 * @is_duplex: input is usually answered on the same socket; invariant
 * @will_answer: @read has found input whose answer will soon carry the ACK (socket lock)
 *
 * A waker must outlive its sockets.
 */
struct dmring_waker {
	void (*wake)(struct dmring_waker *waker);
	dmring_reader_fn *read;
	u64 acks_paid_at;
	bool is_duplex;
	bool will_answer;
};

/*
 * The kind of source port: any, or a privileged one. Ring links and direct links have separate
 * ranges of privileged ports, so direct links cannot use up those of the ring.
 */
enum dmring_port {
	DMRING_PORT_ANY,
	DMRING_PORT_RING,
	DMRING_PORT_DIRECT,
};

/* A connection; it has one user at a time */
struct dmring_conn {
	struct list_head node;		/* for the owner's use */
	struct socket *sock;
	struct dmring_binding binding;
	struct sockaddr_storage peer;
	struct dmring_congestion congestion;
	u64 deadline;			/* ns; for the owner's use */
	bool closing;			/* for the owner's use: close once the output is sent */
	bool needs_name;		/* for the owner: the ring's name must be sent first */
	bool handed_over;		/* for the owner: another ring's listener accepted it */
	struct dmring_auth auth;	/* for the owner's use */

	/* input: bytes start..end of buf are not consumed */
	u8 *buf;
	u32 size;
	u32 start;
	u32 end;

	/* output: the segments hold @bytes, of which @sent are sent */
	struct kvec vec[DMRING_CONN_VECS];
	u32 vecs;
	u32 bytes;
	u32 sent;
	u32 out_used;
	u8 out[];			/* headers, control frames and short payloads */
};

/* A listening socket; belongs to one thread. All zeros while not listening */
struct dmring_listener {
	struct socket *sock;
	struct dmring_binding binding;
};

/*
 * Listen on @addr. If @device has a name, the listener and its connections are bound to it, and are
 * aborted when it disappears. Returns 0 or -errno.
 */
int dmring_listen(struct dmring_listener *l, struct dmring_device *device,
		  const struct sockaddr_storage *addr, struct dmring_waker *waker);
/* Is the socket still listening? */
bool dmring_listens(const struct dmring_listener *l);
void dmring_unlisten(struct dmring_listener *l);
/* Is @addr local or a wildcard? A listener may be bound before its address exists. May sleep. */
bool dmring_addr_is_local(struct net *net, const struct sockaddr_storage *addr);

/* Begin to connect; see dmring_conn_state(). @out_size: output buffer (bytes). */
struct dmring_conn *dmring_conn_open(struct dmring_device *device,
				     const struct sockaddr_storage *addr, enum dmring_port port,
				     u32 out_size, struct dmring_waker *waker);
/* The next connection waiting at @l; ERR_PTR(-EAGAIN) if there is none. */
struct dmring_conn *dmring_conn_accept(struct dmring_listener *l, struct dmring_device *device,
				       struct dmring_waker *waker);
/*
 * Tie an accepted connection to another owner's @device and @waker. Returns 0, or -ENODEV if it did
 * not arrive on that device or lacks its encryption; it must then be closed.
 */
int dmring_conn_move(struct dmring_conn *conn, struct dmring_device *device,
		     struct dmring_waker *waker);
/*
 * Fill @seed with a nonce and both addresses of the connection, for authentication. @accepted says
 * that it came from a listener. Returns 0, or -ENOTCONN if the connection has ended.
 */
int dmring_conn_seed(struct dmring_conn *conn, bool accepted, struct dmring_auth_seed *seed);
/* Does the connection come from a privileged port, below 1024? */
bool dmring_conn_is_reserved(struct dmring_conn *conn);
void dmring_conn_set_waker(struct dmring_conn *conn, struct dmring_waker *waker);
/* Set @read in the connection's waker, which no other connection may use. */
void dmring_conn_set_reader(struct dmring_conn *conn, dmring_reader_fn *read);
/* Has an established connection been reset or closed? */
bool dmring_conn_has_ended(const struct dmring_conn *conn);
/* Abort the connection. Nothing lingers, so the namespace can be destroyed at once. */
void dmring_conn_close(struct dmring_conn *conn);

/* Returns 0 if connected, -EINPROGRESS, or the error of the connection. */
int dmring_conn_state(const struct dmring_conn *conn);

/*
 * Read once, up to a total of @want unconsumed bytes. The buffer grows as needed. Returns the
 * number of bytes read, -EAGAIN if there is no input, -ENOBUFS if @want bytes are already buffered,
 * -ECONNRESET if the peer has closed, or another error.
 */
int dmring_conn_fill(struct dmring_conn *conn, u32 want);
/*
 * In the socket's callback, read less than @most bytes without growing the buffer. Returns false if
 * input remains in the socket, or the connection has ended.
 */
bool dmring_conn_fill_atomic(struct dmring_conn *conn, u32 most);
/*
 * Consume @len bytes into @to: the buffered ones, and then others straight from the socket. Returns
 * false if fewer were there; the connection must then be closed.
 */
bool dmring_conn_take(struct dmring_conn *conn, u8 *to, u32 len);

/* The number of bytes that have arrived, and are still in the socket */
static inline int dmring_conn_queued(const struct dmring_conn *conn)
{
	return conn->sock->ops->peek_len(conn->sock);
}

static inline u32 dmring_conn_have(const struct dmring_conn *conn)
{
	return conn->end - conn->start;
}

static inline const u8 *dmring_conn_peek(const struct dmring_conn *conn)
{
	return conn->buf + conn->start;
}

static inline void dmring_conn_consume(struct dmring_conn *conn, u32 n)
{
	conn->start += n;
	if (conn->start != conn->end)
		return;
	conn->start = 0;
	conn->end = 0;
}

/* Start gathering output. The caller stays within the output buffer and DMRING_CONN_VECS. */
void dmring_conn_begin(struct dmring_conn *conn);

/* Add bytes by reference. They must stay in place until they are sent. */
static inline void dmring_conn_add(struct dmring_conn *conn, const void *data, u32 len)
{
	struct kvec *vec = conn->vec + conn->vecs;

	if (conn->vecs && vec[-1].iov_base + vec[-1].iov_len == data)
		vec[-1].iov_len += len;
	else if (len && !WARN_ON_ONCE(conn->vecs == DMRING_CONN_VECS))
		conn->vec[conn->vecs++] = (struct kvec){ (void *)data, len };
	else
		return;
	conn->bytes += len;
}

/* The free part of the output buffer. Write there, then add the bytes with dmring_conn_put(). */
static inline u8 *dmring_conn_tail(struct dmring_conn *conn)
{
	return conn->out + conn->out_used;
}

static inline void dmring_conn_put(struct dmring_conn *conn, u32 len)
{
	dmring_conn_add(conn, dmring_conn_tail(conn), len);
	conn->out_used += len;
}

/* Point @iter at the gathered output that is not sent yet. */
static inline void dmring_conn_unsent(const struct dmring_conn *conn, struct iov_iter *iter)
{
	iov_iter_kvec(iter, ITER_SOURCE, conn->vec, conn->vecs, conn->bytes);
	if (conn->sent)
		iov_iter_advance(iter, conn->sent);
}

/* Send the gathered output, or the rest of it. Returns 0 if all is sent, -EAGAIN, or an error. */
int dmring_conn_send(struct dmring_conn *conn);
/* The same with bottom halves disabled. Returns false if dmring_conn_send() must do the rest. */
bool dmring_conn_send_atomic(struct dmring_conn *conn);
/* The same in the callback of this connection, which has the lock of its socket */
bool dmring_conn_send_locked(struct dmring_conn *conn);
static inline bool dmring_conn_sending(const struct dmring_conn *conn)
{
	return conn->bytes;
}

/* Does the peer have address @addr, ignoring the port? */
bool dmring_conn_from(const struct dmring_conn *conn, const struct sockaddr_storage *addr);

#endif /* _DMRING_SOCKET_CONN_H */
