// SPDX-License-Identifier: GPL-2.0-only
/*
 * Every error of every ioctl of /dev/dmring: its errno, its message if it has one, and that nothing
 * was changed.
 *
 *	ring "reject-PID" (machine, 64 KiB log, 4 slots)
 *	  ^
 *   +-- watcher: a member that must neither receive nor lose anything
 *   +-- fd: the descriptor that makes the invalid calls
 */
#include <fcntl.h>
#include <stddef.h>

#include "../lib/fixture.h"

#define LOG	(64U << 10)
#define SLOTS	4

FIXTURE(reject) {
	const char *name;
	struct rig_member watcher;
	int fd;
};

FIXTURE_SETUP(reject)
{
	self->name = add_ring(.log = LOG, .slots = SLOTS);
	ASSERT_EQ(0, rig_join(&self->watcher, self->name, 0));
	self->fd = rig_open();
	ASSERT_GE(self->fd, 0);
}

/* After any rejection, the ring has its one member, which receives only what is sent now. */
FIXTURE_TEARDOWN(reject)
{
	char buf[16] = "";

	rig_close(self->fd);
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, rig_ring_get(self->name, DMRING_A_RING_MEMBERS) == 1));
	EXPECT_EQ(0, rig_send(&self->watcher, "still", 6));
	EXPECT_EQ(6, rig_get_wait(&self->watcher, buf, sizeof(buf), RIG_WAIT_MS));
	EXPECT_STREQ("still", buf);
	EXPECT_EQ(-EAGAIN, rig_get(&self->watcher, buf, sizeof(buf)));
	rig_leave(&self->watcher);
}

/*
 * Attach
 */

/* A valid attach, except for one field */
struct attach_case {
	const char *what;
	int err;
	const char *why;	/* a substring of the error message */
	size_t offset, size;	/* of the field */
	uint64_t number;	/* its value; assumes little endian */
	const char *name;	/* its value if it is the ring's name */
};

#define FIELD(field)	offsetof(struct dmring_ioc_attach, field), \
			sizeof(((struct dmring_ioc_attach *)0)->field)
#define SET(field, value)	FIELD(field), value, NULL
#define NAME(text)		FIELD(name), 0, text

#define WHY_ABI		"ABI 3"
#define WHY_FLAGS	"unknown flags"
#define WHY_ZERO	"reserved"
#define WHY_NAME	"1 to 31 bytes"
#define WHY_SPACE	"4096 to 4194304"

static const struct attach_case attach_cases[] = {
	{ "ABI of a newer program", -EPROTONOSUPPORT, WHY_ABI, SET(abi, DMRING_ABI + 1) },
	{ "ABI 0", -EPROTONOSUPPORT, WHY_ABI, SET(abi, 0) },
	{ "unknown flag", -EINVAL, WHY_FLAGS, SET(flags, DMRING_ATTACH_FLAGS + 1) },
	{ "highest flag", -EINVAL, WHY_FLAGS, SET(flags, 1U << 31) },
	{ "reserved[0]", -EINVAL, WHY_ZERO, SET(reserved[0], 1) },
	{ "reserved[1]", -EINVAL, WHY_ZERO, SET(reserved[1], 1) },
	{ "reserved[2]", -EINVAL, WHY_ZERO, SET(reserved[2], 1ULL << 63) },
	{ "reserved[3]", -EINVAL, WHY_ZERO, SET(reserved[3], 1) },
	{ "no echo and send only", -EINVAL, "neither",
	  SET(flags, DMRING_ATTACH_NO_ECHO | DMRING_ATTACH_SEND_ONLY) },
	{ "own and send only", -EINVAL, "neither",
	  SET(flags, DMRING_ATTACH_OWN | DMRING_ATTACH_SEND_ONLY) },
	{ "empty name", -ENAMETOOLONG, WHY_NAME, NAME("") },
	{ "unterminated name", -ENAMETOOLONG, WHY_NAME, NAME("a123456789b123456789c123456789dd") },
	{ "unknown ring", -ENOENT, "no ring \"nobody\"", NAME("nobody") },
	{ "a path", -ENOENT, "no ring", NAME("../etc/passwd") },
	{ "input space, no power of two", -EINVAL, WHY_SPACE, SET(in_size, 3 * 4096) },
	{ "input space too small", -EINVAL, WHY_SPACE, SET(in_size, DMRING_SPACE_MIN / 2) },
	{ "input space too large", -EINVAL, WHY_SPACE, SET(in_size, DMRING_SPACE_MAX * 2) },
	{ "input space of 2 GiB", -EINVAL, WHY_SPACE, SET(in_size, 1U << 31) },
	{ "input space of all ones", -EINVAL, WHY_SPACE, SET(in_size, ~0U) },
	{ "output space, no power of two", -EINVAL, WHY_SPACE, SET(out_size, 4097) },
	{ "output space too small", -EINVAL, WHY_SPACE, SET(out_size, 1) },
	{ "output space too large", -EINVAL, WHY_SPACE, SET(out_size, DMRING_SPACE_MAX * 2) },
	{ "output space of all ones", -EINVAL, WHY_SPACE, SET(out_size, ~0U) },
};

TEST_F(reject, attach_arguments)
{
	struct dmring_ioc_attach at = {};
	size_t i;

	for (i = 0; i < ARRAY_SIZE(attach_cases); i++) {
		const struct attach_case *c = &attach_cases[i];

		memset(&at, 0, sizeof(at));
		rig_attach_args(&at, self->name, 0);
		if (c->name)
			strncpy((char *)&at + c->offset, c->name, c->size);
		else
			memcpy((char *)&at + c->offset, &c->number, c->size);
		memset(at.why, 'x', sizeof(at.why));
		EXPECT_EQ(c->err, rig_ioctl(self->fd, DMRING_IOC_ATTACH, &at))
			TH_LOG("%s", c->what);
		EXPECT_NE(NULL, memchr(at.why, 0, sizeof(at.why))) TH_LOG("%s", c->what);
		EXPECT_NE(NULL, strstr(at.why, c->why)) TH_LOG("%s: \"%s\"", c->what, at.why);
		EXPECT_EQ(1, rig_ring_get(self->name, DMRING_A_RING_MEMBERS));
	}
	/* the descriptor can still attach afterwards */
	memset(&at, 0, sizeof(at));
	rig_attach_args(&at, self->name, 0);
	EXPECT_EQ(0, rig_ioctl(self->fd, DMRING_IOC_ATTACH, &at));
	EXPECT_STREQ("", at.why);
	EXPECT_EQ(LOG, at.log_size);
	EXPECT_EQ(LOG / DMRING_COST_MIN, at.index_size);
}

TEST_F(reject, attach_bad_pointer)
{
	struct dmring_ioc_attach *at = mmap(NULL, 2 * PAGE, PROT_READ | PROT_WRITE,
					    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	struct dmring_ioc_attach *edge;

	ASSERT_NE(MAP_FAILED, at);
	EXPECT_EQ(-EFAULT, rig_ioctl(self->fd, DMRING_IOC_ATTACH, NULL));
	EXPECT_EQ(-EFAULT, rig_ioctl(self->fd, DMRING_IOC_ATTACH, (void *)-4096L));
	EXPECT_EQ(-EFAULT, rig_ioctl(self->fd, DMRING_IOC_ATTACH, (void *)(1UL << 63)));
	/* the second half of the argument is unmapped */
	ASSERT_EQ(0, munmap((char *)at + PAGE, PAGE));
	edge = (void *)((char *)at + PAGE - sizeof(*at) / 2);
	EXPECT_EQ(-EFAULT, rig_ioctl(self->fd, DMRING_IOC_ATTACH, edge));
	EXPECT_EQ(1, rig_ring_get(self->name, DMRING_A_RING_MEMBERS));
	/* an attach whose result cannot be written does not happen */
	rig_attach_args(at, self->name, 0);
	ASSERT_EQ(0, mprotect(at, 4096, PROT_READ));
	EXPECT_EQ(-EFAULT, rig_ioctl(self->fd, DMRING_IOC_ATTACH, at));
	EXPECT_EQ(1, rig_ring_get(self->name, DMRING_A_RING_MEMBERS));
	ASSERT_EQ(0, mprotect(at, 4096, PROT_READ | PROT_WRITE));
	EXPECT_EQ(0, rig_ioctl(self->fd, DMRING_IOC_ATTACH, at));
}

static int ioc_read_only(int fd, unsigned long cmd, const void *arg)
{
	void *page = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	int err;

	memcpy(page, arg, _IOC_SIZE(cmd));
	err = mprotect(page, 4096, PROT_READ) ? -errno : rig_ioctl(fd, cmd, page);
	munmap(page, 4096);
	return err;
}

TEST_F(reject, read_only_argument_changes_nothing)
{
	const char *network = add_ring(.node = 1, .addr = 0x7f000001, .port = 7301);
	struct dmring_ioc_offer offer = { .service = "work" };
	struct dmring_member_status found;
	struct dmring_ioc_statuses all = { .statuses = (uintptr_t)&found, .count = 1 };
	struct rig_member proxy, other;

	ASSERT_EQ(0, rig_join(&proxy, network, DMRING_ATTACH_CALLS));
	ASSERT_EQ(0, rig_join(&other, network, 0));
	EXPECT_EQ(-EFAULT, ioc_read_only(proxy.fd, DMRING_IOC_RESIGN,
					 &(struct dmring_ioc_resign){}));
	EXPECT_TRUE(rig_in_office(&proxy));
	EXPECT_EQ(-EFAULT, ioc_read_only(other.fd, DMRING_IOC_BALLOT,
					 &(struct dmring_ioc_ballot){ .weight = 7 }));
	EXPECT_EQ(DMRING_BALLOT_WILLING | DMRING_WEIGHT_DEFAULT, other.user->ballot);
	EXPECT_EQ(-EFAULT, ioc_read_only(other.fd, DMRING_IOC_STATUS,
					 &(struct dmring_ioc_status){ .state = 1 }));
	EXPECT_EQ(0, rig_ioctl(other.fd, DMRING_IOC_STATUSES, &all));
	EXPECT_EQ(0, all.count);
	EXPECT_EQ(-EFAULT, ioc_read_only(proxy.fd, DMRING_IOC_OFFER, &offer));
	EXPECT_EQ(0, rig_ioctl(proxy.fd, DMRING_IOC_OFFER, &offer));
	offer.flags = DMRING_OFFER_END;
	EXPECT_EQ(-EFAULT, ioc_read_only(proxy.fd, DMRING_IOC_OFFER, &offer));
	EXPECT_EQ(0, rig_ioctl(proxy.fd, DMRING_IOC_OFFER, &offer));
}

TEST_F(reject, attach_twice)
{
	struct dmring_ioc_attach at = {}, again = {};

	rig_attach_args(&at, self->name, 0);
	ASSERT_EQ(0, rig_ioctl(self->fd, DMRING_IOC_ATTACH, &at));
	rig_attach_args(&again, self->name, 0);
	EXPECT_EQ(-EISCONN, rig_ioctl(self->fd, DMRING_IOC_ATTACH, &again));
	EXPECT_CONTAINS(again.why, "attached before");
	EXPECT_EQ(2, rig_ring_get(self->name, DMRING_A_RING_MEMBERS));
	/* nor after it has left */
	ASSERT_EQ(0, rig_ioctl(self->fd, DMRING_IOC_DETACH, NULL));
	EXPECT_EQ(-EISCONN, rig_ioctl(self->fd, DMRING_IOC_ATTACH, &again));
}

TEST_F(reject, attach_all_slots_taken)
{
	struct rig_member m[SLOTS] = {};
	struct dmring_ioc_attach at = {};
	int i;

	for (i = 1; i < SLOTS; i++)
		ASSERT_EQ(0, rig_attach(&m[i], self->name, 0));
	rig_attach_args(&at, self->name, 0);
	EXPECT_EQ(-EUSERS, rig_ioctl(self->fd, DMRING_IOC_ATTACH, &at));
	EXPECT_CONTAINS(at.why, "all 4 slots");
	for (i = 2; i < SLOTS; i++)
		rig_leave(&m[i]);
	/* its ID is free at once */
	rig_attach_args(&at, self->name, 0);
	EXPECT_EQ(0, rig_ioctl(self->fd, DMRING_IOC_ATTACH, &at));
	rig_leave(&m[1]);
}

/*
 * Other ioctls
 */

TEST_F(reject, before_attach)
{
	struct dmring_ioc_enter e = {};
	struct dmring_ioc_reply p = {};
	struct dmring_ioc_send s = {};

	EXPECT_EQ(-ENOTCONN, rig_ioctl(self->fd, DMRING_IOC_DETACH, NULL));
	EXPECT_EQ(-ENOTCONN, rig_ioctl(self->fd, DMRING_IOC_SUBMIT, NULL));
	EXPECT_EQ(-ENOTCONN, rig_ioctl(self->fd, DMRING_IOC_ENTER, &e));
	EXPECT_EQ(-ENOTCONN, rig_ioctl(self->fd, DMRING_IOC_SEND, &s));
	EXPECT_EQ(-ENOTCONN, rig_ioctl(self->fd, DMRING_IOC_REPLY, &p));
}

TEST_F(reject, read_and_write_before_attach)
{
	char c = 0;

	EXPECT_EQ(-ENOTCONN, rig_result(read(self->fd, &c, 1)));
	EXPECT_EQ(-ENOTCONN, rig_result(write(self->fd, &c, 1)));
}

TEST_F(reject, unknown_ioctl)
{
	struct dmring_ioc_attach at = {};
	unsigned int nr;

	for (nr = 0; nr < 256; nr++) {
		if (nr >= 1 && nr <= 5)
			continue;
		EXPECT_EQ(-ENOTTY, rig_ioctl(self->fd, _IO(DMRING_IOC_MAGIC, nr), &at));
	}
	/* right number, but wrong size, direction or magic: a program of another ABI */
	EXPECT_EQ(-ENOTTY, rig_ioctl(self->fd, _IO(DMRING_IOC_MAGIC, 1), &at));
	EXPECT_EQ(-ENOTTY, rig_ioctl(self->fd, _IOWR(DMRING_IOC_MAGIC, 1, int), &at));
	EXPECT_EQ(-ENOTTY, rig_ioctl(self->fd, _IOR(DMRING_IOC_MAGIC, 1, typeof(at)), &at));
	EXPECT_EQ(-ENOTTY, rig_ioctl(self->fd, _IOW(DMRING_IOC_MAGIC, 4, int), &at));
	EXPECT_EQ(-ENOTTY, rig_ioctl(self->fd, _IOW(DMRING_IOC_MAGIC, 5, int), &at));
	EXPECT_EQ(-ENOTTY, rig_ioctl(self->fd, _IO(DMRING_IOC_MAGIC + 1, 3), &at));
	EXPECT_EQ(-ENOTTY, rig_ioctl(self->fd, TCGETS, &at));
	/* the VFS handles this one for every file */
	EXPECT_EQ(-ENOTTY, rig_ioctl(self->fd, FIONREAD, &at));
}

TEST_F(reject, argument_bad_pointer)
{
	struct rig_member m = {};

	ASSERT_EQ(0, rig_join(&m, self->name, DMRING_ATTACH_CALLS));
	EXPECT_EQ(-EFAULT, rig_ioctl(m.fd, DMRING_IOC_ENTER, NULL));
	EXPECT_EQ(-EFAULT, rig_ioctl(m.fd, DMRING_IOC_ENTER, (void *)-1L));
	EXPECT_EQ(-EFAULT, rig_ioctl(m.fd, DMRING_IOC_SEND, NULL));
	EXPECT_EQ(-EFAULT, rig_ioctl(m.fd, DMRING_IOC_REPLY, NULL));
	rig_leave(&m);
}

TEST_F(reject, enter_arguments)
{
	struct rig_member m = {};
	struct dmring_ioc_enter e = {};
	int i;

	ASSERT_EQ(0, rig_join(&m, self->name, 0));
	for (i = 0; i < 32; i++) {
		if ((1U << i) & DMRING_ENTER_FLAGS)
			continue;
		e = (struct dmring_ioc_enter){ .flags = 1U << i };
		EXPECT_EQ(-EINVAL, rig_ioctl(m.fd, DMRING_IOC_ENTER, &e)) TH_LOG("flag %d", i);
	}
	for (i = 0; i < 2; i++) {
		e = (struct dmring_ioc_enter){ .flags = DMRING_ENTER_READ, };
		e.reserved[i] = 1;
		EXPECT_EQ(-EINVAL, rig_ioctl(m.fd, DMRING_IOC_ENTER, &e)) TH_LOG("reserved[%d]", i);
	}
	e = (struct dmring_ioc_enter){ .flags = DMRING_ENTER_LATER | DMRING_ENTER_SUBMIT };
	EXPECT_EQ(-EINVAL, rig_ioctl(m.fd, DMRING_IOC_ENTER, &e));
	e = (struct dmring_ioc_enter){ .flags = DMRING_ENTER_WRITE, .room = m.at.in_size + 1 };
	EXPECT_EQ(-EINVAL, rig_ioctl(m.fd, DMRING_IOC_ENTER, &e));
	e.room = ~0U;
	EXPECT_EQ(-EINVAL, rig_ioctl(m.fd, DMRING_IOC_ENTER, &e));
	/* room without DMRING_ENTER_WRITE */
	e = (struct dmring_ioc_enter){ .flags = DMRING_ENTER_READ, .room = 1 };
	EXPECT_EQ(-EINVAL, rig_ioctl(m.fd, DMRING_IOC_ENTER, &e));

	/* the limits themselves are valid, and a call without flags does not wait */
	e = (struct dmring_ioc_enter){ .flags = DMRING_ENTER_WRITE, .room = m.at.in_size };
	EXPECT_EQ(0, rig_ioctl(m.fd, DMRING_IOC_ENTER, &e));
	e = (struct dmring_ioc_enter){ .timeout_ns = -1 };
	EXPECT_EQ(0, rig_ioctl(m.fd, DMRING_IOC_ENTER, &e));
	EXPECT_EQ(-ETIMEDOUT, rig_enter(&m, DMRING_ENTER_READ, 0, 0));
	rig_leave(&m);
}

TEST_F(reject, rejected_enter_submits_nothing)
{
	struct dmring_ioc_enter e = { .flags = DMRING_ENTER_SUBMIT, .reserved = { 1 } };
	struct rig_member m = {};
	char buf[8];

	ASSERT_EQ(0, rig_join(&m, self->name, 0));
	ASSERT_EQ(0, rig_put(&m, "later", 6));
	EXPECT_EQ(-EINVAL, rig_ioctl(m.fd, DMRING_IOC_ENTER, &e));
	EXPECT_EQ(0, m.kern->in_head);
	/* the message was accepted anyway, and is sent with the next doorbell */
	EXPECT_EQ(0, rig_submit(&m));
	EXPECT_EQ(6, rig_get_wait(&self->watcher, buf, sizeof(buf), RIG_WAIT_MS));
	rig_leave(&m);
}

TEST_F(reject, send_arguments)
{
	static char buf[LOG];
	struct dmring_ioc_send s = {};
	struct rig_member m = {};

	ASSERT_EQ(0, rig_join(&m, self->name, 0));
	s = (struct dmring_ioc_send){ .data = (uintptr_t)buf, .len = 8, .flags = 1 };
	EXPECT_EQ(-EINVAL, rig_ioctl(m.fd, DMRING_IOC_SEND, &s));
	s = (struct dmring_ioc_send){ .data = (uintptr_t)buf, .len = m.at.max_msg + 1 };
	EXPECT_EQ(-EMSGSIZE, rig_ioctl(m.fd, DMRING_IOC_SEND, &s));
	s.len = ~0U;
	EXPECT_EQ(-EMSGSIZE, rig_ioctl(m.fd, DMRING_IOC_SEND, &s));
	EXPECT_EQ(0, rig_ring_stat(self->name, DMRING_A_STAT_MESSAGES));
	rig_leave(&m);
}

TEST_F(reject, payload_bad_pointer)
{
	char *big = mmap(NULL, 2 * PAGE, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	struct dmring_ioc_reply reply = { .reply.cap = 7, .data = -16ULL, .len = 8 };
	struct dmring_ioc_publish publish = { .topic_len = 1, .len = 1 };
	struct rig_member m = {};

	ASSERT_EQ(0, rig_join(&m, self->name, DMRING_ATTACH_CALLS));
	EXPECT_EQ(-EFAULT, rig_send_big(&m, NULL, 8));
	EXPECT_EQ(-EFAULT, rig_send_big(&m, (void *)-16L, 8));
	EXPECT_EQ(-EFAULT, rig_ioctl(m.fd, DMRING_IOC_REPLY, &reply));
	EXPECT_EQ(-EFAULT, rig_ioctl(m.fd, DMRING_IOC_PUBLISH, &publish));
	/* half of the payload is unmapped */
	ASSERT_NE(MAP_FAILED, big);
	ASSERT_EQ(0, munmap(big + PAGE, PAGE));
	EXPECT_EQ(-EFAULT, rig_send_big(&m, big + PAGE - 4096, 8192));
	EXPECT_EQ(0, rig_ring_stat(self->name, DMRING_A_STAT_MESSAGES));
	rig_leave(&m);
}

TEST_F(reject, reply_arguments)
{
	static char too_long[DMRING_DIRECT_MAX + 1];
	struct dmring_ioc_reply p = { .reply.cap = 7 };
	struct rig_member m = {}, plain = {};
	struct dmring_ev ev = {};
	char buf[64] = {};

	ASSERT_EQ(0, rig_join(&plain, self->name, 0));
	EXPECT_EQ(-EOPNOTSUPP, rig_ioctl(plain.fd, DMRING_IOC_REPLY, &p));
	rig_leave(&plain);
	ASSERT_EQ(0, rig_join(&m, self->name, DMRING_ATTACH_CALLS));
	p.reserved = 1;
	EXPECT_EQ(-EINVAL, rig_ioctl(m.fd, DMRING_IOC_REPLY, &p));
	p.reserved = 0;
	p.data = (uintptr_t)too_long;
	p.len = sizeof(too_long);
	EXPECT_EQ(-EMSGSIZE, rig_ioctl(m.fd, DMRING_IOC_REPLY, &p));
	p.len = ~0U;
	EXPECT_EQ(-EMSGSIZE, rig_ioctl(m.fd, DMRING_IOC_REPLY, &p));
	EXPECT_EQ(0, m.kern->rejected);
	/* an invalid reply header is reported by an event, as for any reply */
	p.data = (uintptr_t)buf;
	p.len = sizeof(buf);
	EXPECT_EQ(0, rig_ioctl(m.fd, DMRING_IOC_REPLY, &p));
	ASSERT_TRUE(rig_within(RIG_WAIT_MS, !rig_private_event(&m, &ev)));
	EXPECT_EQ(DMRING_EV_REJECTED, ev.what);
	EXPECT_EQ(ESTALE, ev.reason);
	EXPECT_EQ(sizeof(p.reply) + sizeof(buf), ev.arg);
	p.reply.flags = ~0U;
	EXPECT_EQ(0, rig_ioctl(m.fd, DMRING_IOC_REPLY, &p));
	ASSERT_TRUE(rig_within(RIG_WAIT_MS, !rig_private_event(&m, &ev)));
	EXPECT_EQ(EINVAL, ev.reason);
	rig_leave(&m);
}

/* An oversized message in the input space is rejected with an event. */
TEST_F(reject, input_too_long)
{
	struct rig_member m = { .at.in_size = 128 << 10 };
	struct dmring_ev ev = {};
	char buf[8];
	char *big;

	ASSERT_EQ(0, rig_attach(&m, self->name, 0));
	ASSERT_EQ(0, rig_map(&m));
	ASSERT_LT(m.at.max_msg, 100 << 10);
	big = calloc(1, m.at.max_msg + 1);
	EXPECT_EQ(0, rig_put(&m, big, m.at.max_msg + 1));
	EXPECT_EQ(0, rig_put(&m, "next", 5));
	EXPECT_EQ(0, rig_submit(&m));
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, !rig_private_event(&m, &ev)));
	EXPECT_EQ(DMRING_EV_REJECTED, ev.what);
	EXPECT_EQ(EMSGSIZE, ev.reason);
	EXPECT_EQ(m.at.max_msg + 1, ev.arg);
	EXPECT_EQ(1, m.kern->rejected);
	/* the next message is delivered */
	EXPECT_EQ(5, rig_get_wait(&self->watcher, buf, sizeof(buf), RIG_WAIT_MS));
	free(big);
	rig_leave(&m);
}

/* An input record with an invalid field is rejected, and the next one is accepted. */
TEST_F(reject, input_record_fields)
{
	static const struct dmring_in_rec recs[] = {
		{ .len = 5, .type = 0 },
		{ .len = 5, .type = DMRING_REC_EVENT },
		{ .len = 5, .type = 0xffff },
		{ .len = 5, .type = DMRING_REC_DATA, .flags = 1 },
		{ .len = 5, .type = DMRING_REC_DATA, .flags = DMRING_REC_IDENT << 1 },
		{ .len = 5, .type = DMRING_REC_DATA, .reserved = 1 },
		{ .len = 5, .type = DMRING_REC_DATA, .reserved = 1ULL << 63 },
	};
	struct rig_member m = {};
	struct dmring_ev ev = {};
	char buf[8];
	size_t i;

	ASSERT_EQ(0, rig_join(&m, self->name, 0));
	for (i = 0; i < ARRAY_SIZE(recs); i++) {
		ASSERT_EQ(0, rig_put_rec(&m, &recs[i], "wrong", 5));
		ASSERT_EQ(0, rig_send(&m, "right", 5));
		EXPECT_TRUE(rig_within(RIG_WAIT_MS, !rig_private_event(&m, &ev)));
		EXPECT_EQ(DMRING_EV_REJECTED, ev.what);
		EXPECT_EQ(EINVAL, ev.reason);
		EXPECT_EQ(i + 1, m.kern->rejected);
		EXPECT_EQ(5, rig_get_wait(&self->watcher, buf, sizeof(buf), RIG_WAIT_MS));
		EXPECT_EQ(0, memcmp(buf, "right", 5));
		EXPECT_EQ(-EAGAIN, rig_get(&self->watcher, buf, sizeof(buf)));
	}
	EXPECT_EQ(DMRING_STATE_ATTACHED, m.kern->state);
	rig_leave(&m);
}

static void expect_all_refused(struct rig_member *m)
{
	struct dmring_ioc_enter e = { .flags = DMRING_ENTER_READ, .timeout_ns = -1 };
	void *map;

	EXPECT_EQ(-ENOTCONN, rig_ioctl(m->fd, DMRING_IOC_DETACH, NULL));
	EXPECT_EQ(-ENOTCONN, rig_submit(m));
	EXPECT_EQ(-ENOTCONN, rig_ioctl(m->fd, DMRING_IOC_ENTER, &e));
	EXPECT_EQ(-ENOTCONN, rig_send_big(m, "x", 1));
	EXPECT_EQ(-EISCONN, rig_ioctl(m->fd, DMRING_IOC_ATTACH, &m->at));
	map = rig_mmap(m->fd, DMRING_MAP_KERNEL, 4096, PROT_READ);
	EXPECT_EQ(MAP_FAILED, map);
	EXPECT_EQ(ENOTCONN, errno);
}

TEST_F(reject, all_after_detach)
{
	struct rig_member m = {};

	ASSERT_EQ(0, rig_join(&m, self->name, 0));
	ASSERT_EQ(0, rig_ioctl(m.fd, DMRING_IOC_DETACH, NULL));
	EXPECT_EQ(DMRING_STATE_DETACHED, m.kern->state);
	EXPECT_EQ(DMRING_REASON_DETACHED, m.kern->reason);
	EXPECT_EQ(0, m.kern->marks & (DMRING_MARK_IN | DMRING_MARK_EVICTED));
	EXPECT_EQ(0, rig_put(&m, "not accepted", 13));
	expect_all_refused(&m);
	EXPECT_EQ(0, rig_ring_stat(self->name, DMRING_A_STAT_MESSAGES));
	rig_leave(&m);
}

TEST_F(reject, all_after_eviction)
{
	struct rig_member m = {};
	struct dmring_ev ev = {};

	ASSERT_EQ(0, rig_join(&m, self->name, 0));
	ASSERT_EQ(0, rig_evict(self->name, m.at.id));
	EXPECT_EQ(DMRING_STATE_DETACHED, m.kern->state);
	EXPECT_EQ(DMRING_REASON_ADMIN, m.kern->reason);
	EXPECT_EQ(DMRING_MARK_EVICTED, m.kern->marks & (DMRING_MARK_IN | DMRING_MARK_EVICTED));
	EXPECT_EQ(0, rig_put(&m, "not accepted", 13));
	expect_all_refused(&m);
	EXPECT_EQ(0, rig_ring_stat(self->name, DMRING_A_STAT_MESSAGES));
	/* the other members get an event */
	EXPECT_EQ(0, rig_event(&self->watcher, &ev, RIG_WAIT_MS));
	EXPECT_EQ(DMRING_EV_LEFT, ev.what);
	EXPECT_EQ(DMRING_REASON_ADMIN, ev.reason);
	EXPECT_EQ(m.at.id, ev.arg);
	rig_leave(&m);
}

static int open_exclusively_as_nobody(void *unused)
{
	return rig_drop(65534) ?: -rig_result(open("/dev/dmring", O_RDWR | O_EXCL));
}

TEST_F(reject, open_modes)
{
	int exclusive = open("/dev/dmring", O_RDWR | O_EXCL);

	ASSERT_GE(exclusive, 0);
	EXPECT_EQ(-ENODEV, rig_result(open("/dev/dmring", O_RDWR)));
	EXPECT_EQ(-ENODEV, rig_result(open("/dev/dmring", O_RDWR | O_EXCL)));
	close(exclusive);
	EXPECT_EQ(0, close(open("/dev/dmring", O_RDWR)));
	EXPECT_EQ(EPERM, rig_in_child(open_exclusively_as_nobody, NULL));

	EXPECT_EQ(-EACCES, rig_result(open("/dev/dmring", O_RDONLY)));
	EXPECT_EQ(-EACCES, rig_result(open("/dev/dmring", O_WRONLY)));
}

TEST_F(reject, seek)
{
	char c = 0;

	EXPECT_EQ(-ESPIPE, rig_result(lseek(self->fd, 0, SEEK_SET)));
	EXPECT_EQ(-ESPIPE, rig_result(pread(self->fd, &c, 1, 0)));
	EXPECT_EQ(-ESPIPE, rig_result(pwrite(self->fd, &c, 1, 0)));
}

TEST_HARNESS_MAIN
