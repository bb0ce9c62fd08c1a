// SPDX-License-Identifier: GPL-2.0-or-later
/* Encrypted UDP transport between the ringd processes of a ring */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <sodium.h>

#include "common/util/log.h"
#include "transport.h"
#include "util/loop.h"

#define VERSION		1
#define HEADER_SIZE	76	/* bytes */
#define HEADER_COMMON	12	/* bytes that all releases have; they end with the sender */
#define FLAG_SHARES	0x01	/* in byte 2 of the header; release 1.4 tests it */
#define FLAG_SURVEYS	0x02	/* set from release 1.4 on */
#define ALL		0	/* receiver of an announcement */
#define DATAGRAM_MAX	(HEADER_SIZE + TRANSPORT_MAX + KEY_OVERHEAD)
#define SOCKET_BUFFER	4194304	/* socket buffer in each direction, in bytes */
#define PACKET_HEADERS	48	/* bytes of IPv6 and UDP */

static_assert(PACKET_HEADERS + HEADER_SIZE + SEGMENT_MAX + KEY_OVERHEAD < 1280,
	      "a segment fits into the minimum MTU of IPv6");
static_assert(MESSAGE_MAX == TRANSPORT_MAX, "a message of the transport can be reassembled");

static __u64 random_number(void)
{
	__u64 n = 0;

	while (!n)
		randombytes_buf(&n, sizeof(n));
	return n;
}

void transport_renew_nonce(struct transport *t)
{
	t->nonce = random_number();
	t->twin = (struct contact){ .node = t->node, .nonce = t->nonce };
}

int transport_open(struct transport *t, const struct addr *at, char *errbuf)
{
	t->fd = -1;
	t->session = random_number();
	transport_renew_nonce(t);
	t->reassembly = calloc(1, sizeof(*t->reassembly));
	if (!t->reassembly)
		return errmsg_set(errbuf, -ENOMEM, "cannot open a UDP socket: out of memory");
	return transport_rebind(t, at, errbuf);
}

static void close_socket(struct transport *t)
{
	if (t->fd >= 0)
		close(t->fd);
	t->fd = -1;
}

/*
 * All hosts can send at once. Also, a datagram to a dead host on the local network stays in the
 * send buffer for seconds during address resolution. With the default size, that blocks all sends.
 */
static void enlarge_buffers(int fd)
{
	int size = SOCKET_BUFFER;

	/* Root in a user namespace is limited to net.core.rmem_max and wmem_max. */
	if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size)))
		setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof(size));
	if (setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof(size)))
		setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
}

/* Without a key, only the device keeps outsiders away. */
static int bind_device(struct transport *t, char *errbuf)
{
	unsigned int index;

	if (!t->dev[0])
		return 0;
	index = if_nametoindex(t->dev);
	if (!index || setsockopt(t->fd, SOL_SOCKET, SO_BINDTODEVICE, t->dev, strlen(t->dev)))
		return errmsg_set(errbuf, -errno, "cannot bind to device %s: %s", t->dev,
				  strerror(errno));
	t->bound = index;
	return 0;
}

bool transport_needs_rebind(const struct transport *t)
{
	return t->fd < 0 || t->bound != (t->dev[0] ? if_nametoindex(t->dev) : 0);
}

static int bind_port(struct transport *t, const struct addr *at, char *errbuf)
{
	unsigned int port = ntohs(addr_port(at));

	t->local.len = sizeof(t->local.v6);
	if (!bind(t->fd, &at->any, at->len) && !getsockname(t->fd, &t->local.any, &t->local.len))
		return 0;
	if (errno == EADDRINUSE)
		return errmsg_set(errbuf, -errno,
				  "cannot bind UDP port %u: it is in use by another ringd or program; \"ss -ulpe sport = %u\" shows which",
				  port, port);
	return errmsg_set(errbuf, -errno, "cannot bind UDP port %u: %s", port, strerror(errno));
}

int transport_rebind(struct transport *t, const struct addr *at, char *errbuf)
{
	int err;

	close_socket(t);
	t->bound = 0;
	t->fd = socket(at->any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (t->fd < 0)
		return errmsg_set(errbuf, -errno, "cannot open a UDP socket: %s", strerror(errno));
	enlarge_buffers(t->fd);
	err = bind_device(t, errbuf) ?: bind_port(t, at, errbuf);
	if (err)
		close_socket(t);
	return err;
}

void transport_close(struct transport *t)
{
	close_socket(t);
	free(t->reassembly);
	t->reassembly = NULL;
}

/*
 * The datagram header. Byte 1 is its length in 4-byte words: later versions may append fields.
 * @key is not sent; it is the key that decrypted the datagram.
 */
struct header {
	__u32 other_key_id;
	__u32 from;
	__u32 to;
	__u64 session;
	__u64 nonce;
	__u64 echo;
	__u64 id;
	struct origin origin;
	unsigned int key;
};

static void put_header(u8 *buf, const struct header *h)
{
	memset(buf, 0, HEADER_SIZE);
	buf[0] = VERSION;
	buf[1] = HEADER_SIZE / 4;
	buf[2] = FLAG_SURVEYS | FLAG_SHARES;
	put_unaligned_le32(h->other_key_id, buf + 4);
	put_unaligned_le32(h->from, buf + 8);
	put_unaligned_le32(h->to, buf + 12);
	put_unaligned_le64(h->session, buf + 16);
	put_unaligned_le64(h->origin.count, buf + 24);
	put_unaligned_le64(h->nonce, buf + 32);
	put_unaligned_le64(h->echo, buf + 40);
	put_unaligned_le64(h->id, buf + 48);
	memcpy(buf + 56, h->origin.claimed, ORIGIN_BYTES);
}

/* @h is all zeros. Returns the offset of the message, or 0 if the header is invalid. */
static size_t get_header(const u8 *buf, size_t len, struct header *h)
{
	size_t size = len < HEADER_SIZE ? 0 : buf[1] * 4U;

	if (size < HEADER_SIZE || size > len || buf[0] < VERSION)
		return 0;
	h->other_key_id = get_unaligned_le32(buf + 4);
	h->from = get_unaligned_le32(buf + 8);
	h->to = get_unaligned_le32(buf + 12);
	h->session = get_unaligned_le64(buf + 16);
	h->origin.count = get_unaligned_le64(buf + 24);
	h->nonce = get_unaligned_le64(buf + 32);
	h->echo = get_unaligned_le64(buf + 40);
	h->id = get_unaligned_le64(buf + 48);
	memcpy(h->origin.claimed, buf + 56, ORIGIN_BYTES);
	/* 0 means "not heard", and such a session would need no challenge. */
	return h->session ? size : 0;
}

/* "dmring-host cut" disconnects a host of a development cluster by creating a file. */
static bool is_cut_off(void)
{
	const char *flag = getenv("RINGD_CUT_FILE");

	return flag && !access(flag, F_OK);
}

/*
 * Sending
 */

/* The source address of a datagram to @to. On a wildcard socket it depends on the route. */
static struct addr source_for(const struct transport *t, const struct addr *to)
{
	struct addr at = t->local;
	int fd;

	if (!addr_is_any(&at))
		return at;
	fd = socket(at.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return at;
	/* After a failure the address stays a wildcard, which matches no source. */
	if (!setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, t->dev, strlen(t->dev)) &&
	    !connect(fd, &to->any, to->len) && !getsockname(fd, &at.any, &at.len))
		addr_set_port(&at, addr_port(&t->local));
	close(fd);
	return at;
}

static void send_datagram(const struct transport *t, const struct header *h, const struct addr *to,
			  const void *data, size_t len)
{
	u8 buf[DATAGRAM_MAX];
	int total;

	put_header(buf, h);
	if (len)
		memcpy(buf + HEADER_SIZE, data, len);
	total = key_encrypt(keyring_own(t->keys), buf, HEADER_SIZE + len, sizeof(buf));
	if (total > 0 && !is_cut_off())
		sendto(t->fd, buf, total, 0, &to->any, to->len);
}

static void send_long(const struct transport *t, const struct header *h, const struct contact *to,
		      const void *data, size_t len)
{
	u8 segment[SEGMENT_MAX];
	unsigned int i;
	size_t part;

	/* A host without a session would drop the message and reply with a challenge. */
	if (!to->session) {
		send_datagram(t, h, &to->at, data, 0);
		return;
	}
	for (i = 0; (part = segment_put(segment, data, len, i)); i++)
		send_datagram(t, h, &to->at, segment, part);
}

void transport_send(struct transport *t, const struct contact *to, const void *data, size_t len)
{
	struct header h = {
		.from = t->node, .to = to->node, .session = t->session, .origin.count = ++t->count,
		.nonce = to->nonce, .echo = to->echo, .id = t->id,
		.other_key_id = keyring_other(t->keys)->id,
	};

	if (!to->at.len)
		return;
	h.origin.source = source_for(t, &to->at);
	roaming_put_addr(h.origin.claimed, &h.origin.source);
	if (len > SEGMENT_MAX)
		send_long(t, &h, to, data, len);
	else
		send_datagram(t, &h, &to->at, data, len);
}

void transport_announce(struct transport *t, const struct addr *group)
{
	const struct contact all = { .node = ALL, .at = *group, .nonce = t->nonce };

	transport_send(t, &all, NULL, 0);
}

/*
 * Sender authentication
 */

/* Send the nonce to a host that starts a session without knowing it. */
static void challenge(struct transport *t, const struct contact *c, const struct header *h)
{
	struct contact dest = *c;

	dest.at = h->origin.source;
	dest.echo = h->nonce;
	transport_send(t, &dest, NULL, 0);
}

/* The sender's random node ID is in use by another host. */
static bool is_clash(const struct transport *t, const struct contact *c, const struct header *h)
{
	return h->id && (h->from == t->node || (c && c->session && c->id && c->id != h->id));
}

static void report_clash(const struct transport *t, const struct header *h)
{
	const struct contact dest = {
		.node = h->from, .at = h->origin.source, .nonce = t->nonce, .echo = h->nonce,
		.id = h->id,
	};

	t->hosts->clash(t->arg, &dest);
}

static void note_duplicate(struct transport *t, const struct header *h)
{
	t->duplicate = h->from;
	t->duplicate_at = h->origin.source;
}

static void note_restart(struct transport *t, struct contact *c)
{
	c->restarts++;
	t->restarts++;
}

/* Returns false if the sender has yet to show that the session is not a replay. */
static bool begin_session(struct transport *t, struct contact *c, const struct header *h)
{
	if (!c->nonce)
		c->nonce = random_number();
	if (h->echo != c->nonce) {
		challenge(t, c, h);
		return false;
	}
	/* A stopped ringd answers no challenge. If its session returns, two hosts share the ID. */
	if (h->session == c->prev_session)
		note_duplicate(t, h);
	c->prev_session = c->session;
	c->session = h->session;
	c->count = 0;
	c->nonce = random_number();
	c->roaming = (struct roaming){ .confirmed = 0 };
	note_restart(t, c);
	return true;
}

static void follow(struct transport *t, struct contact *c, const struct header *h, bool fresh)
{
	if (!roaming_has_moved(&c->roaming, &c->at, &h->origin, fresh, loop_now()))
		return;
	c->at = h->origin.source;
	note_restart(t, c);
}

/* Accept a datagram if it is not a replay and comes from the host that it names. */
static bool accept_datagram(struct transport *t, struct contact *c, const struct header *h,
			    bool empty)
{
	bool begins = h->session != c->session, fresh;

	if (begins && !begin_session(t, c, h))
		return false;
	fresh = h->origin.count > c->count;
	/* Any replay gets an empty challenge, which could be forwarded: do not trust its source. */
	if (begins || !empty)
		follow(t, c, h, fresh);
	if (!fresh)
		return false;
	c->count = h->origin.count;
	c->echo = h->nonce;
	c->key = h->key;
	c->key_id = t->keys->of[h->key].id;
	c->other_key_id = h->other_key_id;
	c->id = h->id;
	memcpy(c->claimed, h->origin.claimed, ORIGIN_BYTES);
	/* An empty datagram is a challenge: reply with the echo. */
	if (begins && empty)
		challenge(t, c, h);
	return true;
}

/* The nonce changes when a host is forgotten, so one datagram can add a host only once. */
static struct contact *add_sender(struct transport *t, const struct header *h)
{
	const struct contact dest = { .node = h->from, .nonce = t->nonce };
	struct contact *c;

	if (h->echo != t->nonce) {
		challenge(t, &dest, h);
		return NULL;
	}
	c = t->hosts->add(t->arg, h->from);
	if (c)
		c->nonce = t->nonce;
	return c;
}

static bool is_from_other(const struct transport *t, const struct header *h, __u32 to)
{
	return h->to == to && h->session != t->session;
}

/* Reply to a datagram that was not addressed to this host. @c: the sender's contact, or NULL */
static void introduce(struct transport *t, const struct contact *c, const struct header *h)
{
	struct contact dest = { .nonce = t->nonce };

	if (c && c->session == h->session)
		return;
	if (c && c->nonce)
		dest = *c;
	dest.node = h->from;
	challenge(t, &dest, h);
}

/* If both hosts of a session have moved, only announcements still reach the other host. */
static void follow_announcer(struct transport *t, const struct header *h)
{
	struct contact *c = t->hosts->find(t->arg, h->from);

	if (c && c->silent && c->session == h->session && h->origin.count > c->count)
		accept_datagram(t, c, h, false);
}

/* The contact of the sender, or NULL if the datagram must be dropped */
static struct contact *find_sender(struct transport *t, const struct header *h)
{
	struct contact *c;

	if (h->from == t->node && !h->id && h->session != t->session)
		note_duplicate(t, h);
	if (h->to == ALL)
		follow_announcer(t, h);

	/* The sender knows this host's address, but not its node ID. */
	if (h->to != t->node && h->from != t->node)
		introduce(t, t->hosts->find(t->arg, h->from), h);
	if (!is_from_other(t, h, t->node))
		return NULL;
	c = h->from == t->node ? &t->twin : t->hosts->find(t->arg, h->from);
	if (c != &t->twin && is_clash(t, c, h)) {
		report_clash(t, h);
		return NULL;
	}
	return c ?: add_sender(t, h);
}

/*
 * Reading
 */

/* Copies the message to @data, and returns its length. Returns 0 if there is none. */
static size_t handle_payload(struct transport *t, const struct header *h, const u8 *buf, size_t len,
			     u8 *data)
{
	struct contact *c = find_sender(t, h);

	if (!c || len > TRANSPORT_MAX || !accept_datagram(t, c, h, !len))
		return 0;
	if (!segment_is(buf, len)) {
		memcpy(data, buf, len);
		return len;
	}
	len = segment_add(t->reassembly, h->session, h->origin.count, buf, len, data);
	/* The segments of a message share a sequence number, which stays valid until the last. */
	c->count -= !len;
	return len;
}

/* Errors other than EAGAIN refer to datagrams sent earlier, and are ignored. */
static ssize_t receive(int fd, u8 *buf, size_t size, struct addr *from)
{
	ssize_t len;

	from->len = sizeof(from->v6);
	len = recvfrom(fd, buf, size, 0, &from->any, &from->len);
	if (len < 0)
		return errno == EAGAIN ? -EAGAIN : 0;
	return is_cut_off() ? 0 : len;
}

/* A ringd before release 1.4 gets no reply, so it takes this host for down. */
static bool reject_outdated(const struct transport *t, const u8 *buf, ssize_t len,
			    const struct addr *from)
{
	if (len < HEADER_COMMON || buf[2] & FLAG_SURVEYS)
		return false;

	t->hosts->outdated(t->arg, get_unaligned_le32(buf + 8), from);
	return true;
}

int transport_receive(struct transport *t, void *data)
{
	struct header h = { .from = 0 };
	u8 buf[DATAGRAM_MAX];
	ssize_t len = receive(t->fd, buf, sizeof(buf), &h.origin.source);
	size_t at;

	if (len <= 0)
		return len;
	len = keyring_decrypt(t->keys, buf, len, &h.key);
	if (reject_outdated(t, buf, len, &h.origin.source))
		return 0;

	at = len > 0 ? get_header(buf, len, &h) : 0;
	if (at)
		return handle_payload(t, &h, buf + at, len - at, data);
	t->undecryptable++;
	t->undecryptable_from = h.origin.source;
	return 0;
}

/* An announcement can be replayed, so it changes no state. */
int transport_receive_announcement(struct transport *t, int fd)
{
	struct header h = { .from = 0 };
	const struct contact *c;
	u8 buf[DATAGRAM_MAX];
	ssize_t len = receive(fd, buf, sizeof(buf), &h.origin.source);

	if (len <= 0)
		return len;
	len = keyring_decrypt(t->keys, buf, len, &h.key);
	if (reject_outdated(t, buf, len, &h.origin.source))
		return 0;
	if (len <= 0 || !get_header(buf, len, &h) || !is_from_other(t, &h, ALL))
		return 0;
	c = t->hosts->find(t->arg, h.from);
	if (is_clash(t, c, &h))
		report_clash(t, &h);
	else
		introduce(t, c, &h);
	return 0;
}
