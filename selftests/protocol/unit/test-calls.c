// SPDX-License-Identifier: GPL-2.0-only
/* Tests of the call table, the table of remote services and unicast validation. */
#include "unit.h"
#include "rpc/calls.h"
#include "rpc/offers.h"
#include "unicast.h"

static bool no_memory;

static void *alloc(void *owner, size_t size)
{
	(void)owner;
	CHECK(size <= 4096);
	return no_memory ? NULL : memset(malloc(size), 0x5a, size);
}

static struct dmring_memory mem = { .alloc = alloc, .free = free };
static struct dmring_calls t;
static struct dmring_offers o;

static void fresh(void)
{
	no_memory = false;
	dmring_calls_destroy(&t);
	dmring_offers_destroy(&o);
	CHECK(!mem.bytes);
	dmring_calls_init(&t, &mem);
	dmring_offers_init(&o, &mem);
}

FIXTURE_WITH(tables, fresh)

/* A call number is valid only while its call exists, and cannot be guessed. */
TEST_F(tables, calls_call_numbers_cannot_be_guessed_or_reused)
{
	struct dmring_call *a, *b;
	u64 no;
	int i;

	CHECK(!dmring_calls_find(&t, 0) && !dmring_calls_find(&t, 1));
	a = dmring_calls_add(&t, 0);
	b = dmring_calls_add(&t, ~0ULL);
	CHECK(a && b && a->no && a->no != b->no && a->state == DMRING_CALL_OPEN);
	CHECK(dmring_calls_find(&t, a->no) == a && dmring_calls_find(&t, b->no) == b);
	for (i = 0; i < 64; i++)
		CHECK(!dmring_calls_find(&t, a->no ^ (1ULL << i)));
	no = a->no;
	dmring_calls_del(&t, a);
	CHECK(!dmring_calls_find(&t, no) && t.used == 1);
	/* The entry is reused with another number. */
	CHECK(dmring_calls_add(&t, 12345ULL << 24) == a);
	CHECK(!dmring_calls_find(&t, a->no | 31) && a->no != no && !dmring_calls_find(&t, no));
}

#define GROUP	(DMRING_CALLS_GROUP * DMRING_CALLS_CHUNK)
#define MANY	(2 * GROUP + 101)	/* the last chunk is partly filled */

static struct dmring_call *many[MANY];

static void add_many(void)
{
	u32 i;

	for (i = 0; i < MANY; i++)
		many[i] = dmring_calls_add(&t, (u64)i << 24);
}

static u32 count_each(void)
{
	u32 at = 0, count = 0;

	while (dmring_calls_each(&t, &at))
		count++;
	return count;
}

TEST_F(tables, calls_the_table_grows)
{
	u32 i;

	add_many();
	for (i = 0; i < MANY; i++)
		CHECK(dmring_calls_find(&t, many[i]->no) == many[i]);
	CHECK(t.groups == 3 && t.chunks == MANY / DMRING_CALLS_CHUNK + 1 && count_each() == MANY);
	/* Without memory, the free entries are still used. */
	no_memory = true;
	while (dmring_calls_reserve(&t))
		CHECK(dmring_calls_add(&t, 1));
	CHECK(t.used == t.chunks * DMRING_CALLS_CHUNK && !dmring_calls_add(&t, 1));
	dmring_calls_del(&t, many[4711]);
	CHECK(dmring_calls_add(&t, 1) == many[4711] && !dmring_calls_add(&t, 1));
	fresh();
	no_memory = true;
	CHECK(!dmring_calls_add(&t, 1) && !t.groups && !count_each());
}

/* Empty chunks are freed, and their places are used again. */
TEST_F(tables, calls_the_table_shrinks)
{
	u64 gone;
	u32 i;

	add_many();
	gone = many[5500]->no;
	dmring_calls_set_deadline(&t, many[5500], 7);
	for (i = 0; i < MANY; i++)
		if (i % 1000 != 999)
			dmring_calls_del(&t, many[i]);
	CHECK(dmring_calls_trim(&t, 10) && t.chunks == MANY / DMRING_CALLS_CHUNK + 1 - 10);
	CHECK(dmring_calls_trim(&t, ~0U) && t.chunks == MANY / 1000 && count_each() == t.chunks);
	i = 0;
	CHECK(!dmring_calls_find(&t, gone) && !dmring_calls_expired(&t, 7, &i));
	for (i = 999; i < MANY; i += 1000)
		dmring_calls_del(&t, many[i]);
	CHECK(!dmring_calls_trim(&t, ~0U) && t.chunks == DMRING_CALLS_KEPT);
	for (i = 0; i < MANY; i++)
		CHECK(dmring_calls_add(&t, 1));
	CHECK(t.groups == 3 && count_each() == MANY);
}

#define SOME 40

/* Reference model of a list: an array of its entries in order */
struct model {
	struct dmring_call *at[SOME];
	u32 count;
};

static void same(const struct dmring_call_list *list, const struct model *m,
		 enum dmring_call_side side)
{
	struct dmring_call *c = list->head;
	u32 i;

	CHECK(list->count == m->count);
	for (i = 0; i < m->count; i++, c = c ? c->next[side] : NULL)
		CHECK(c == m->at[i]);
	CHECK(!c);
}

static void model_remove(struct model *m, u32 i)
{
	m->count--;
	memmove(m->at + i, m->at + i + 1, (m->count - i) * sizeof(m->at[0]));
}

TEST_F(tables, calls_lists)
{
	struct dmring_call_list list[2] = { { 0 } };
	struct model model[2] = { { .count = 0 } };
	u64 seed = 5;
	int round;

	for (round = 0; round < 20000; round++) {
		u32 side = rnd_below(&seed, 2);
		struct model *m = &model[side];

		if (m->count < SOME && next_random(&seed) % 2) {
			struct dmring_call *c = dmring_calls_add(&t, next_random(&seed));

			dmring_calls_link(&list[side], c, side);
			m->at[m->count++] = c;
		} else if (m->count) {
			u32 i = next_random(&seed) % m->count;
			struct dmring_call *c = m->at[i];

			dmring_calls_unlink(&list[side], c, side);
			dmring_calls_del(&t, c);
			model_remove(m, i);
		}
		same(&list[side], m, side);
	}
	CHECK(t.used == model[0].count + model[1].count);
}

/* One call in both lists at once */
TEST_F(tables, calls_both_sides_at_once)
{
	struct dmring_call_list client = { 0 }, server = { 0 };
	struct dmring_call *c[3];
	int i;

	for (i = 0; i < 3; i++) {
		c[i] = dmring_calls_add(&t, i * 99999ULL << 24);
		dmring_calls_link(&client, c[i], DMRING_CALL_CLIENT);
		dmring_calls_link(&server, c[i], DMRING_CALL_SERVER);
	}
	dmring_calls_unlink(&server, c[1], DMRING_CALL_SERVER);
	CHECK(client.count == 3 && server.count == 2);
	CHECK(c[0]->next[DMRING_CALL_CLIENT] == c[1] && c[0]->next[DMRING_CALL_SERVER] == c[2]);
}

static u64 expire_all(u64 now)
{
	struct dmring_call *c;
	u64 ended = 0;
	u32 at = 0;

	while ((c = dmring_calls_expired(&t, now, &at))) {
		CHECK(c->state == DMRING_CALL_OPEN);
		ended += c->cookie;
		dmring_calls_del(&t, c);
	}
	return ended;
}

TEST_F(tables, calls_deadlines)
{
	static const u64 at[] = { 500, 100, 0, 300, 100 };
	u32 i;

	for (i = 0; i < ARRAY_SIZE(at); i++) {
		struct dmring_call *c = dmring_calls_add(&t, (i + 1) * 7777ULL << 13);

		c->cookie = 1ULL << i;
		CHECK(dmring_calls_set_deadline(&t, c, at[i]) == (i < 2));
	}
	CHECK(t.next_deadline == 100);
	CHECK(expire_all(99) == 0 && t.next_deadline == 100);
	CHECK(expire_all(100) == (2 | 16) && t.next_deadline == 300);
	CHECK(expire_all(400) == 8 && t.next_deadline == 500);
	t.partial->call[0].state = DMRING_CALL_ENDED;	/* ended for another reason */
	CHECK(expire_all(1000) == 0 && t.next_deadline == ~0ULL && t.used == 2);
}

/* Each call of a large table expires at its time. The scan reads only the chunks that are due. */
TEST_F(tables, calls_deadlines_of_a_large_table)
{
	u32 i, now, due[100] = { 0 };
	u64 seed = 7;

	add_many();
	for (i = 0; i < MANY; i++) {
		now = 1 + i / 200 + next_random(&seed) % 20;
		many[i]->cookie = 1;
		dmring_calls_set_deadline(&t, many[i], now);
		due[now]++;
	}
	many[MANY - 1]->deadline = 1;
	CHECK(expire_all(1) == due[1] && many[MANY - 1]->state == DMRING_CALL_OPEN);
	many[MANY - 1]->deadline = now;
	for (now = 2; now < ARRAY_SIZE(due); now++)
		CHECK(expire_all(now) == due[now] && t.next_deadline > now);
	CHECK(!t.used && t.next_deadline == ~0ULL);
}

static void named(char *name, const char *text)
{
	memset(name, 0, DMRING_NAME_SIZE);
	snprintf(name, DMRING_NAME_SIZE, "%s", text);
}

static u32 next_node(const char *text)
{
	char name[DMRING_NAME_SIZE];
	struct dmring_host_offer *h;

	named(name, text);
	h = dmring_offers_first(&o, name);
	if (h)
		dmring_offers_chosen(&o, h);
	return h ? h->node : 0;
}

static void announce(u32 node, const char *text, u32 members)
{
	char name[DMRING_NAME_SIZE];

	named(name, text);
	dmring_offers_set(&o, node, name, members, 0);
}

TEST_F(tables, offers_round_robin)
{
	u32 i, seen[4] = { 0 };

	CHECK(!next_node("work"));
	announce(1, "work", 2);
	announce(2, "rest", 1);
	announce(2, "work", 1);
	announce(3, "work", 1);
	for (i = 0; i < 30; i++)
		seen[next_node("work")]++;
	CHECK(seen[1] == 10 && seen[2] == 10 && seen[3] == 10);
	announce(2, "work", 0);
	announce(3, "work", 0);
	for (i = 0; i < 5; i++)
		CHECK(next_node("work") == 1 && next_node("rest") == 2);
	announce(1, "work", 0);
	CHECK(!next_node("work") && !next_node("wor") && !next_node("work "));
	announce(2, "rest", 0);
	CHECK(!mem.bytes);
}

static void announce_all(u32 node)
{
	char name[DMRING_NAME_SIZE];
	u32 i;

	for (i = 0; i < DMRING_OFFERS_MAX; i++) {
		snprintf(name, sizeof(name), "s%u", i);
		announce(node, name, 1);
	}
}

TEST_F(tables, offers_too_many)
{
	char name[DMRING_NAME_SIZE];

	announce_all(1);
	named(name, "one more");
	CHECK(!dmring_offers_may(&o, 1, name) && dmring_offers_may(&o, 2, name));
	announce(1, "one more", 1);
	CHECK(o.lost == 1 && !next_node("one more"));
	named(name, "s5");
	CHECK(dmring_offers_may(&o, 1, name));
	announce(1, "s5", 0);
	announce(1, "one more", 1);
	CHECK(o.lost == 1 && next_node("one more") == 1);
	no_memory = true;
	announce(2, "s5", 1);
	CHECK(o.lost == 2 && !next_node("s5"));
}

/* Names that share a bucket take their turns independently. */
TEST_F(tables, offers_many_names_on_several_hosts)
{
	static const u32 kept[] = { 3, 1 };
	char name[DMRING_NAME_SIZE];
	u32 i, node, longest = 0;

	for (node = 1; node <= 3; node++)
		announce_all(node);
	for (i = 0; i < 4 * DMRING_OFFERS_MAX; i++) {
		snprintf(name, sizeof(name), "s%u", i % DMRING_OFFERS_MAX);
		CHECK(next_node(name) == 1 + i / DMRING_OFFERS_MAX % 3);
	}
	for (i = 0; i < DMRING_OFFERS_BUCKETS; i++) {
		u32 length = 0;

		for (struct dmring_host_offer *h = o.bucket[i]; h; h = h->next[DMRING_OFFER_BUCKET])
			length++;
		longest = max(longest, length);
	}
	CHECK(longest > 3 && longest <= 3 * 6);
	dmring_offers_keep(&o, kept, ARRAY_SIZE(kept));
	CHECK(next_node("s7") == 3 && next_node("s7") == 1 && next_node("s7") == 3);
}

/* A dump returns each lasting offer once, oldest first, whatever else changes. */
TEST_F(tables, offers_a_dump_during_changes)
{
	const struct dmring_host_offer *h;
	char name[DMRING_NAME_SIZE];
	u32 seen = 0;
	u64 at;

	announce_all(1);
	announce_all(2);
	for (at = 0; (h = dmring_offers_from(&o, &at)); at++, seen++) {
		snprintf(name, sizeof(name), "s%u", seen % DMRING_OFFERS_MAX);
		CHECK(h->node == 1 + seen / DMRING_OFFERS_MAX && !strcmp(h->name, name));
		CHECK(dmring_offers_from(&o, &at) == h);
		next_node(name);
		if (seen % 3 == 0)
			announce(h->node, name, 0);
	}
	CHECK(seen == 2 * DMRING_OFFERS_MAX);
}

static u8 wire[DMRING_WIRE_UNICAST + DMRING_STATUS_SIZE];

static bool accepts(const struct dmring_unicast *p, u32 len)
{
	struct dmring_unicast q;
	char why[DMRING_WHY_SIZE];

	dmring_unicast_put(wire, p);
	if (dmring_unicast_get(wire, DMRING_WIRE_UNICAST + len, &q, why))
		return false;
	CHECK(!memcmp(p, &q, sizeof(q)));
	return true;
}

#define REJECTED(valid, change, len) do {	\
	struct dmring_unicast p = valid;	\
	change;					\
	CHECK(!accepts(&p, len));		\
} while (0)

TEST(unicasts_requests)
{
	const struct dmring_unicast request = {
		.kind = DMRING_UNICAST_REQUEST, .dest = 2, .from = 1, .no = 77, .arg = 5,
		.name = "work",
	};
	struct dmring_unicast p = request;

	CHECK(accepts(&p, 0) && accepts(&p, DMRING_DIRECT_MAX));
	p.flags = DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_EACH;
	p.dest = 0;
	p.no = 0;
	p.member = 4097;
	CHECK(accepts(&p, 10));
	REJECTED(request, p.kind = 0, 0);
	REJECTED(request, p.kind = DMRING_UNICAST_KINDS, 0);
	REJECTED(request, p.flags = 8, 0);
	REJECTED(request, p.flags = DMRING_REQUEST_EACH, 0);
	REJECTED(request, p.dest = 0, 0);
	REJECTED(request, p.no = 0, 0);
	REJECTED(request, p.member = 1, 0);
	REJECTED(request, p.error = 1, 0);
	REJECTED(request, p.name[0] = 0, 0);
	REJECTED(request, p.name[2] = '\n', 0);
	REJECTED(request, p.name[20] = 'x', 0);
	REJECTED(request, memset(p.name, 'x', sizeof(p.name)), 0);
	REJECTED(request, (void)p, DMRING_DIRECT_MAX + 1);
}

TEST(unicasts_replies)
{
	const struct dmring_unicast good = {
		.kind = DMRING_UNICAST_REPLY, .dest = 1, .from = 2, .no = 77, .error = 4095,
	};

	CHECK(accepts(&good, 0) && accepts(&good, 100));
	REJECTED(good, p.error = 4096, 0);
	REJECTED(good, p.dest = 0, 0);
	REJECTED(good, p.no = 0, 0);
	REJECTED(good, p.member = 1, 0);
	REJECTED(good, p.flags = 8, 0);
	REJECTED(good, p.name[0] = 'x', 0);
	REJECTED(good, (void)p, DMRING_DIRECT_MAX + 1);
}

TEST(unicasts_announcements)
{
	struct dmring_unicast offer = { .kind = DMRING_UNICAST_OFFER, .from = 1, .member = 3 };
	const struct dmring_unicast status = {
		.kind = DMRING_UNICAST_STATUS, .from = 1, .member = 3, .arg = ~0ULL,
	};
	const struct dmring_unicast gone = {
		.kind = DMRING_UNICAST_STATUS, .flags = DMRING_STATUS_GONE, .from = 1, .member = 3,
	};

	named(offer.name, "work");
	CHECK(accepts(&offer, 0));
	REJECTED(offer, (void)p, 1);
	REJECTED(offer, p.member = DMRING_SLOTS_MAX + 1, 0);
	REJECTED(offer, p.dest = 1, 0);
	REJECTED(offer, p.arg = 1ULL << 32, 0);
	REJECTED(offer, p.name[0] = 0, 0);
	memset(wire + DMRING_WIRE_UNICAST, 0, DMRING_STATUS_SIZE);
	CHECK(accepts(&status, DMRING_STATUS_SIZE));
	REJECTED(status, (void)p, DMRING_STATUS_SIZE - 1);
	REJECTED(status, p.member = DMRING_SLOTS_MAX, DMRING_STATUS_SIZE);
	REJECTED(status, p.name[0] = 'x', DMRING_STATUS_SIZE);
	wire[DMRING_WIRE_UNICAST] = 7;
	REJECTED(status, (void)p, DMRING_STATUS_SIZE);
	memset(wire + DMRING_WIRE_UNICAST, 'x', DMRING_STATUS_SIZE);
	REJECTED(status, (void)p, DMRING_STATUS_SIZE);
	CHECK(accepts(&gone, 0));
	REJECTED(gone, (void)p, DMRING_STATUS_SIZE);
	REJECTED(gone, p.arg = 1, 0);
	REJECTED(gone, p.flags = 2, 0);
	REJECTED(gone, p.flags = 0, 0);
	REJECTED(gone, p.member = DMRING_SLOTS_MAX, 0);
}

/* Random input of any length is either accepted or rejected with an error message. */
TEST_SLOW(unicasts_random_input)
{
	struct dmring_unicast p;
	u64 seed = 9;
	int round, i;

	for (round = 0; round < 100000; round++) {
		char why[DMRING_WHY_SIZE] = "";
		u32 len = next_random(&seed) % (sizeof(wire) + 1);
		u8 *buf = malloc(len + 1);
		int err;

		for (i = 0; i < (int)len; i++)
			buf[i] = next_random(&seed) % 3 ? 0 : next_random(&seed);
		if (len)
			buf[0] = next_random(&seed) % 6;
		err = dmring_unicast_get(buf, len, &p, why);
		CHECK(!err == !why[0]);
		free(buf);
	}
}
