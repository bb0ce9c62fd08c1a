// SPDX-License-Identifier: GPL-2.0-only
/* Clients and servers on the raw interface; see call-peer.h. */
#include "call-peer.h"

#define SHIFTS	251

/* Each cookie selects another part of these bytes. */
static const char *pattern(uint64_t cookie)
{
	static char bytes[DMRING_MSG_MAX + SHIFTS];
	static uint32_t filled;

	for (; filled < sizeof(bytes); filled++)
		bytes[filled] = filled * 2654435761U >> 24;
	return bytes + cookie % SHIFTS;
}

struct peer *peer_attached(const char *ring)
{
	struct peer *p = calloc(1, sizeof(*p));

	snprintf(p->service, sizeof(p->service), "work");
	p->timeout_ms = 6 * WAIT_MS;
	p->m.at.in_size = 128 << 10;
	p->m.at.out_size = 64 << 10;
	ASSERT_EQ(0, rig_attach(&p->m, ring, DMRING_ATTACH_CALLS | DMRING_ATTACH_UNWILLING |
					     DMRING_ATTACH_SEND_ONLY));
	ASSERT_EQ(0, rig_map(&p->m));
	return p;
}

struct peer *peer_connected(const char *ring, uint32_t call_limit)
{
	struct peer *p = peer_attached(ring);

	p->m.user->out_seen = 1;
	p->m.user->reassembles = 1;
	p->m.user->call_limit = call_limit;
	return p;
}

void peer_leave(struct peer *p)
{
	rig_leave(&p->m);
	free(p);
}

void peer_offer(struct peer *p, uint32_t flags)
{
	struct dmring_ioc_offer offer = { .flags = flags };

	memcpy(offer.service, p->service, sizeof(offer.service));
	ASSERT_EQ(0, rig_ioctl(p->m.fd, DMRING_IOC_OFFER, &offer));
}

/*
 * Sending
 */

/* Returns @head_len bytes of @head, followed by the payload. */
static char *compose(const void *head, size_t head_len, uint64_t cookie, uint32_t len)
{
	static char record[sizeof(struct dmring_in_request) + DMRING_MSG_MAX];

	memcpy(record, head, head_len);
	memcpy(record + head_len, pattern(cookie), len);
	memcpy(record + head_len, &cookie, sizeof(cookie));
	return record;
}

static void put(struct peer *p, uint16_t type, const char *record, uint32_t len)
{
	const struct dmring_in_rec rec = { .len = len, .type = type };

	ASSERT_TRUE(rig_within(WAIT_MS, !rig_put_rec(&p->m, &rec, record, len)));
	ASSERT_EQ(0, rig_submit(&p->m));
}

/* One wait must be enough. */
static void put_large(struct peer *p, unsigned long cmd, const void *arg)
{
	int err = rig_ioctl(p->m.fd, cmd, arg);

	if (err == -EAGAIN) {
		ASSERT_EQ(0, rig_enter(&p->m, DMRING_ENTER_WRITE, 0, WAIT_MS));
		err = rig_ioctl(p->m.fd, cmd, arg);
	}
	ASSERT_EQ(0, err);
}

void peer_ask(struct peer *p, uint64_t cookie, uint32_t len, uint32_t flags)
{
	struct dmring_in_request head = {
		.cookie = cookie, .flags = flags,
		.deadline = p->timeout_ms < 0 ? 0 : (rig_ms() + p->timeout_ms) * 1000000ULL,
	};
	struct dmring_ioc_request large;
	char *record;

	memcpy(head.service, p->service, sizeof(head.service));
	record = compose(&head, sizeof(head), cookie, len);
	large = (struct dmring_ioc_request){ head, (uintptr_t)record + sizeof(head), len, 0 };

	if (len > DMRING_DIRECT_MAX)
		put_large(p, DMRING_IOC_REQUEST, &large);
	else
		put(p, DMRING_REC_REQUEST, record, sizeof(head) + len);
}

void peer_reply(struct peer *p, const struct record *request, uint32_t len)
{
	struct dmring_in_reply head = { .cap = request->cap };
	char *record = compose(&head, sizeof(head), request->cookie, len);
	struct dmring_ioc_reply large = { head, (uintptr_t)record + sizeof(head), len, 0 };

	if (len > DMRING_DIRECT_MAX)
		put_large(p, DMRING_IOC_REPLY, &large);
	else
		put(p, DMRING_REC_REPLY, record, sizeof(head) + len);
}

/*
 * Receiving
 */

static void verify(const char *data, uint32_t len, uint64_t cookie, uint32_t at)
{
	uint32_t skip = at || !len ? 0 : sizeof(cookie);

	ASSERT_LE(at + len, DMRING_MSG_MAX);
	ASSERT_EQ(0, memcmp(data, &cookie, skip));
	ASSERT_EQ(0, memcmp(data + skip, pattern(cookie) + at + skip, len - skip));
}

static bool add_request(struct peer *p, const struct dmring_request *head, uint32_t len,
			struct record *r)
{
	if (!p->request.len)
		p->request = (struct record){
			.type = DMRING_REC_REQUEST, .cap = head->cap,
			.cookie = *(const uint64_t *)(head + 1),
		};

	ASSERT_EQ(p->request.cap, head->cap);
	verify((const char *)(head + 1), len, p->request.cookie, p->request.len);
	p->request.len += len;
	if (head->flags & DMRING_FRAGMENT)
		return false;

	*r = p->request;
	p->request.len = 0;
	if (p->m.user->out_seen)
		__atomic_store_n(&p->m.user->out_seen, 1 + p->m.out_head, __ATOMIC_SEQ_CST);
	return true;
}

static bool add_reply(struct peer *p, const struct dmring_reply *head, uint32_t len,
		      struct record *r)
{
	uint32_t *have = &p->reply_len[head->cookie % COOKIES];

	verify((const char *)(head + 1), len, head->cookie, *have);
	*have += len;
	if (head->flags == (p->m.user->reassembles ? DMRING_FRAGMENT : DMRING_REPLY_MORE))
		return false;

	*r = (struct record){ DMRING_REC_REPLY, head->cookie, 0, *have, head->error, head->flags };
	*have = 0;
	return true;
}

static bool read_one(struct peer *p, struct record *r)
{
	const struct dmring_rec *rec = (const void *)(p->m.out + p->m.out_head % p->m.at.out_size);
	uint32_t head = sizeof(*rec);
	const void *body;

	if (rec->flags & DMRING_REC_IDENT)
		head += sizeof(struct dmring_ident);
	body = (const char *)rec + head;
	p->m.out_head += (head + rec->len + DMRING_ALIGN - 1) & -DMRING_ALIGN;

	if (rec->type == DMRING_REC_REQUEST)
		return add_request(p, body, rec->len - sizeof(struct dmring_request), r);
	if (rec->type == DMRING_REC_REPLY)
		return add_reply(p, body, rec->len - sizeof(struct dmring_reply), r);

	ASSERT_NE(DMRING_EV_UNDELIVERED, ((const struct dmring_ev *)body)->what);
	return false;
}

bool peer_has_output(const struct peer *p)
{
	return p->m.out_head != __atomic_load_n(&p->m.kern->out_tail, __ATOMIC_ACQUIRE);
}

bool peer_read(struct peer *p, struct record *r)
{
	bool is_whole = false;

	while (!is_whole && peer_has_output(p)) {
		is_whole = read_one(p, r);
		__atomic_store_n(&p->m.user->out_head, p->m.out_head, __ATOMIC_SEQ_CST);
		if (p->m.out_head >= __atomic_load_n(&p->m.kern->out_kick, __ATOMIC_SEQ_CST))
			rig_submit(&p->m);
	}
	return is_whole;
}

struct record peer_next(struct peer *p)
{
	struct record r = {};
	int err = 0;

	while (!err && !peer_read(p, &r))
		err = rig_enter(&p->m, DMRING_ENTER_READ, 0, WAIT_MS);
	ASSERT_EQ(0, err);
	return r;
}
