// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: dmring.conf, from its encoding to the identification of this host
 *
 * The input is the file. It is also read as ringd's files of reserved names and of a record.
 *
 * Covers: common/text/[a-z]*.c common/conf/config.c common/conf/parse.c common/conf/identity.c
 * Covers: common/conf/defaults.c common/conf/ending.c
 * Covers: common/proto/record-file.c common/proto/reserved-file.c
 * Links: common/cli/[a-z]*.c common/netlink/[a-z]*.c common/util/[a-z]*.c common/conf/[a-z]*.c
 */
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <libmnl/libmnl.h>
#include <linux/genetlink.h>

#include "common/conf/config.h"
#include "common/netlink/attr.h"
#include "common/proto/functions.h"
#include "common/proto/record-file.h"
#include "fuzz.h"
#include "mock-names.h"

static char *content;
static size_t content_len;

FILE *__real_fopen(const char *path, const char *mode);

/* The fuzzer itself opens files, too. It writes a finding while @content is set. */
FILE *__wrap_fopen(const char *path, const char *mode)
{
	if (!content || mode[0] != 'r')
		return __real_fopen(path, mode);
	return fmemopen(content, content_len, "r");
}

static struct addr parse_addr(const char *text)
{
	struct in6_addr v6;
	struct in_addr v4;
	struct addr at;

	inet_pton(AF_INET6, text, &v6);
	if (inet_pton(AF_INET, text, &v4))
		addr_set_v4(&at, v4);
	else
		addr_set_v6(&at, v6, 0);
	return at;
}

/*
 * The resolver: each of the first letters of a name, from "a" to "d", selects one of its addresses.
 * "e" gets no answer yet. @shift selects other addresses.
 */
static int look_up(const char *name, unsigned int shift, struct addrinfo **to)
{
	static const char *const known[] = { "192.0.2.1", "192.0.2.2", "127.0.1.1", "2001:db8::2" };
	static struct addrinfo info[4];
	static struct addr at[4];
	size_t i, count = strspn(name, "abcd");

	if (!count)
		return name[0] == 'e' ? EAI_INPROGRESS : EAI_NONAME;

	*to = NULL;
	for (i = 0; i < count && i < 4; i++) {
		at[i] = parse_addr(known[(name[i] - 'a' + shift) % 4]);
		info[i] = (struct addrinfo){ .ai_addr = &at[i].any, .ai_next = *to };
		*to = &info[i];
	}
	return 0;
}

int __wrap_resolve_host(struct resolve **r, const char *name, struct addrinfo **to)
{
	return look_up(name, 0, to);
}

/* Each name has moved when it is looked up again. */
int __wrap_resolve_host_nowait(struct resolve **r, const char *name, struct addrinfo **to)
{
	return look_up(name, 1, to);
}

int __wrap_getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
		       struct addrinfo **to)
{
	return __wrap_resolve_host(NULL, name, to) ? EAI_NONAME : 0;
}

/* This host is 192.0.2.1. */
int __wrap_getifaddrs(struct ifaddrs **to)
{
	static struct ifaddrs own;
	static struct addr at;

	at = parse_addr("192.0.2.1");
	own.ifa_addr = &at.any;
	own.ifa_name = "eth0";
	*to = &own;
	return 0;
}

void __wrap_freeifaddrs(struct ifaddrs *list)
{
}

/* Each host has an address, or a reason why not. */
static void check_hosts(const struct conf_host *h)
{
	for (; h; h = h->next) {
		FUZZ_ASSERT(h->at.len ? addr_port(&h->at) : !!h->why);
		for (unsigned int i = 0; i < h->all.count; i++)
			FUZZ_ASSERT(addr_port(&h->all.of[i]) == addr_port(&h->at));
	}
}

static void check_reservations(const struct reservations *r)
{
	for (const struct reservation *e = r->entry; r->count && e < r->entry + r->count; e++)
		FUZZ_ASSERT(strlen(e->name) < sizeof(e->name) && reservations_contain(r, e));
}

/* Each binding survives the way to the kernel and back, and its text the way to the parser. */
static void check_binding(const char *ring, const struct binding *b)
{
	struct nlmsghdr *request = binding_request(DMRING_CMD_QUEUE_GROUP_ADD, ring, 0, b);
	char text[TOPIC_TEXT_SIZE], topic[DMRING_TOPIC_MAX];
	struct binding again;

	FUZZ_ASSERT(*b->service && (b->topic_len || b->is_prefix));
	FUZZ_ASSERT(binding_read(&again, mnl_nlmsg_get_payload_offset(request, GENL_HDRLEN)));
	FUZZ_ASSERT(!memcmp(&again, b, sizeof(*b)));
	free(request);

	FUZZ_ASSERT(topic_unescape(topic, topic_escape(text, b->topic, b->topic_len)) ==
		    b->topic_len);
	FUZZ_ASSERT(!memcmp(topic, b->topic, b->topic_len));
}

static void check_ring(const struct conf_ring *ring)
{
	bool insecure = attr_ring_flags(ring->nest) & DMRING_RING_INSECURE;

	check_reservations(&ring->reserved);
	FUZZ_ASSERT(ring->groups.count <= BINDINGS_MAX);
	for (unsigned int i = 0; i < ring->groups.count; i++)
		check_binding(ring->name, &ring->groups.entry[i]);

	FUZZ_ASSERT(!ring->functions || ring->key || insecure);
	FUZZ_ASSERT(!ring->key || ring->key[0] == '/');
	if (!conf_is_network(ring)) {
		FUZZ_ASSERT(!conf_is_managed(ring));
		return;
	}
	if (ring->like) {
		FUZZ_ASSERT(conf_has_ports(ring->base) && !conf_has_ports(ring) && !ring->peers);
		FUZZ_ASSERT(!ring->key && !ring->functions);
		return;
	}
	FUZZ_ASSERT(ring->self.at.len || ring->self.why);
	check_hosts(ring->peers);
	check_hosts(ring->joins);
}

/* The tolerant readers find each ring and table of a valid file. */
static void check_names(const struct conf *f, const struct conf *names)
{
	const struct conf_ring *ring, *other;
	const struct conf_table *table;

	for (ring = f->first; ring; ring = ring->next) {
		for (other = names->first; other && strcmp(ring->name, other->name);)
			other = other->next;
		FUZZ_ASSERT(other && (!conf_is_managed(ring) || conf_is_managed(other)));
	}
	for (table = f->tables; table; table = table->next)
		FUZZ_ASSERT(conf_find_table(names, table->name));
	FUZZ_ASSERT(conf_is_empty("conf") == (!f->first && !f->tables && !f->ending.is_marked));
	FUZZ_ASSERT(!conf_check_reload(f, f));
}

static void mark_stale(struct conf_host *h)
{
	for (; h; h = h->next)
		h->stale = true;
}

static void check_valid(struct conf *f, const struct conf *names, bool wait)
{
	struct conf_ring *ring;

	check_names(f, names);
	for (ring = f->first; ring && wait; ring = ring->next)
		if (!conf_is_managed(ring))
			conf_resolve_wait(f, ring, 0);
	conf_resolve(f);
	for (ring = f->first; ring; ring = ring->next) {
		ring->self.stale = true;
		mark_stale(ring->peers);
		mark_stale(ring->own_peer);
		mark_stale(ring->joins);
		mark_stale(ring->own_joins);
	}
	conf_resolve(f);
	for (ring = f->first; ring; ring = ring->next)
		check_ring(ring);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };
	struct conf f = { 0 }, names = { 0 };
	struct reservations reserved = { 0 };

	content = fuzz_text(&in, FUZZ_REST, &content_len);
	conf_read_names("conf", &names);
	if (!conf_read("conf", &f))
		check_valid(&f, &names, size % 2);
	reserved_file_load("state", "v", &reserved);
	FUZZ_ASSERT(dmt_record_reset_at(record_file_load("state", "v")) < 100000000000000000ULL);
	check_reservations(&reserved);
	reservations_free(&reserved);
	conf_free(&names);
	conf_free(&f);
	free(content);
	content = NULL;
	return 0;
}
