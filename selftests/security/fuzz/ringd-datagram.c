// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: ringd's datagrams after decryption, from the header to the coordinator
 *
 * The input is a byte of RING_* flags, and datagrams. Each has a byte of flags, a delay, a length
 * (2 bytes) and its content. It gets a valid header unless it has the flag RAW.
 *
 * Covers: services/ringd/core/[a-z]*.c services/ringd/ring/join.c
 * Covers: services/ringd/ring/diagnose.c services/ringd/ring/share.c
 * Covers: services/ringd/ring/leave.c
 * Covers: services/ringd/ring/stall.c services/ringd/ring/stall-report.c
 * Covers: services/ringd/net/transport.c services/ringd/net/roaming.c services/ringd/net/segment.c
 * Links: services/ringd/net/[a-z]*.c services/ringd/ring/[a-z]*.c services/ringd/kernel/[a-z]*.c
 * Links: services/ringd/state/[a-z]*.c services/ringd/util/loop.c kmod/core/view.c
 * Links: common/proto/record-file.c
 * Links: common/cli/[a-z]*.c common/netlink/[a-z]*.c common/util/[a-z]*.c
 * Links: common/conf/config.c common/conf/ending.c
 * Links: common/text/[a-z]*.c common/proto/[a-z]*.c
 * Links: services/ringd/survey/[a-z]*.c common/client/host-lists*.c common/health/[a-z]*.c
 * Links: common/client/lagging.c
 */
#include <errno.h>

#include "core/coordinator.h"
#include "net/transport.h"
#include "ring/ring.h"
#include "state/state.h"
#include "fuzz.h"

enum {
	RING_OPEN = 1, RING_LIVE = 2, RING_CONTINUES = 4, RING_RANDOM_ID = 8, RING_KEY = 16,
	RING_MAJORITY = 32, RING_FIREWALL = 64, RING_CLOSED = 128,
};

/* The two low bits select the sender. */
enum { RAW = 4, ANNOUNCED = 8, ELSEWHERE = 16, OLD = 32, SAME_COUNT = 64, RESTARTED = 128 };

#define ROSTER		6	/* small, so that it fills */
#define HEADER		76
#define CLAIMED_AT	56

static struct managed_ring ring, follower;
static struct kernel_view view;
static u64 now, random_state, count;

/* The datagram that the socket has */
static struct {
	u8 data[HEADER + 2 * TRANSPORT_MAX];
	size_t len;
	struct addr from;
} queued;

u64 __wrap_loop_now(void)
{
	return now;
}

void __wrap_randombytes_buf(void *to, size_t len)
{
	memset(to, ++random_state | 1, len);
}

u32 __wrap_randombytes_random(void)
{
	return ++random_state;
}

int __wrap_keyring_decrypt(const struct keyring *k, void *buf, size_t len, unsigned int *which)
{
	*which = 0;
	return len;
}

int __wrap_key_encrypt(const struct ring_key *k, void *buf, size_t len, size_t size)
{
	FUZZ_ASSERT(len + KEY_OVERHEAD <= size);
	return len;
}

ssize_t __wrap_recvfrom(int fd, void *buf, size_t size, int flags, void *from, socklen_t *from_len)
{
	size_t len = min(queued.len, size);

	queued.len = 0;
	memcpy(buf, queued.data, len);
	memcpy(from, &queued.from.any, queued.from.len);
	*from_len = queued.from.len;
	errno = EAGAIN;
	return len ?: -1;
}

static u32 encode(u8 *buf, const struct message *m)
{
	if (m->kind == MESSAGE_METER)
		return message_put_meter(buf, m->from, &m->meter);

	return m->kind == MESSAGE_REPORT ? message_put_report(buf, &m->report, m->want_reply) :
					   message_put_request(buf, m->from, &m->request);
}

/* A message that can be decoded survives encoding and decoding. Returns false for any other. */
static bool round_trip(const u8 *buf, size_t len)
{
	static u8 first[MESSAGE_MAX], second[MESSAGE_MAX];
	static struct message m;

	if (message_get(buf, len, &m))
		return false;
	len = encode(first, &m);
	FUZZ_ASSERT(!message_get(first, len, &m));
	FUZZ_ASSERT(encode(second, &m) == len && !memcmp(first, second, len));
	return true;
}

/* No input can make this host send a report that other hosts reject. */
ssize_t __wrap_sendto(int fd, const u8 *buf, size_t len, int flags, const void *to, socklen_t size)
{
	if (len > HEADER && (buf[HEADER + 1] == MESSAGE_REPORT || buf[HEADER + 1] == MESSAGE_METER))
		FUZZ_ASSERT(round_trip(buf + HEADER, len - HEADER));
	return len;
}

/* Nor can it make this host write a state file that it would reject after a restart. */
int __wrap_state_begin_store(struct state_dir *dir, const char *name,
			     const struct persistent_state *ps, const struct hosts *h,
			     char *errbuf)
{
	static struct persistent_state loaded;
	static char text[STATE_TEXT_MAX];

	FUZZ_ASSERT(state_text_put(text, ps, h) < sizeof(text));
	FUZZ_ASSERT(!state_text_get(text, &loaded, NULL) && loaded.promised == ps->promised);
	return 0;
}

void __wrap_state_mark(struct state_dir *dir, const char *name, enum marker marker, bool exists)
{
}

/*
 * Probes, which end before the next run
 */

static u32 probed[ROSTER];
static u16 probes;
static bool firewall;

int __wrap_prober_start(struct prober *p, u32 node, const struct probe_path *path, u64 deadline)
{
	FUZZ_ASSERT(probes < ROSTER && deadline > now);
	probed[probes++] = node;
	return 0;
}

void __wrap_prober_run(struct prober *p, void (*done)(void *, u32, enum probe_result), void *arg)
{
	for (; probes; probes--)
		done(arg, probed[probes - 1], firewall ? PROBE_TIMEOUT + count % 5 : PROBE_OK);
}

/* The input chooses the addresses, so nothing may be sent to them. */
int __wrap_tcp_pings_send(struct tcp_pings *t, u32 node, u32 number, const struct probe_path *path)
{
	return 0;
}

/*
 * The kernel
 */

int __wrap_kernel_view_get(struct kernel *k, const char *name, struct kernel_view *v)
{
	*v = view;
	return 0;
}

int __wrap_kernel_view_read(struct kernel *k, const char *name, struct kernel_view *v)
{
	*v = view;
	v->tracks_senders = true;
	return 0;
}

int __wrap_kernel_senders_set(struct kernel *k, const char *name, const struct kernel_senders *s)
{
	view.drained = s->drained;
	if (s->sets_jobs)
		view.jobs_drained = s->jobs_drained;
	return 0;
}

int __wrap_kernel_ring_get(struct kernel *k, const char *name, struct kernel_ring *r)
{
	*r = (struct kernel_ring){ .node = 1, .view = view.view.number };
	return 0;
}

int __wrap_kernel_peers(struct kernel *k, const char *name,
			void (*fn)(const struct kernel_peer *peer, void *arg), void *arg)
{
	fn(&(struct kernel_peer){ .node = 2, .carried = 1000 * count, .queued = firewall }, arg);
	return 0;
}

int __wrap_kernel_view_prepare(struct kernel *k, const char *name, u32 number, u32 attempt,
			       bool joins)
{
	if (number <= view.view.number || !attempt)
		return -ESTALE;
	view.phase = DMRING_PHASE_PREPARED;
	view.number = number;
	view.attempt = attempt;
	view.gave_up |= joins;
	view.record.number = 0;
	return 0;
}

int __wrap_kernel_view_fill(struct kernel *k, const char *name,
			    const struct dmring_view_record *rec)
{
	if (view.phase != DMRING_PHASE_PREPARED || rec->number != view.number ||
	    rec->attempt != view.attempt || dmring_view_check_record(rec, NULL))
		return -ESTALE;
	view.phase = DMRING_PHASE_FILL;
	view.record = *rec;
	view.complete = true;
	return 0;
}

int __wrap_kernel_view_install(struct kernel *k, const char *name, u32 number, u32 attempt,
			       bool all_prepared)
{
	struct dmring_view next;

	if (view.phase != DMRING_PHASE_FILL || number != view.number || attempt != view.attempt)
		return -ESTALE;
	dmring_view_from_record(&next, 1, &view.record);
	view = (struct kernel_view){ .view = next, .inc = next.inc[next.self], .next_inc = 21 };
	return 0;
}

int __wrap_kernel_auth_set(struct kernel *k, const char *name, const u8 *keys, unsigned int n)
{
	return 0;
}

int __wrap_kernel_peer_do(struct kernel *k, u8 cmd, const char *name, u32 node,
			  const struct addr *at, bool shared)
{
	return 0;
}

/*
 * The host
 */

static struct addr address(u32 host)
{
	struct addr at;

	addr_set_v4(&at, (struct in_addr){ htonl(0xc0000200 + host) });
	addr_set_port(&at, htons(7700));
	return at;
}

/* This is host 1 of hosts 1 to 3. */
static void start_coordinator(struct managed_ring *mr, u8 flags)
{
	const struct coordinator_cfg cfg = {
		.dead = 150 * DMRING_NS_PER_MS, .damp_min = DMRING_NS_PER_MS,
		.damp_max = 1000 * DMRING_NS_PER_MS, .options = 1,
		.fifo = flags & RING_CONTINUES, .partition_continue = flags & RING_CONTINUES,
		.voters = { flags & RING_MAJORITY ? 3 : 0, { 1, 2, 3 } },
		.excludes_slow = flags & RING_MAJORITY,
	};
	struct persistent_state ps = { .id = 71, .node = 1 };

	view = (struct kernel_view){
		.view = { .number = 1, .quorum = true, .count = 3, .node = { 1, 2, 3 } },
		.fresh = !(flags & RING_LIVE), .inc = 11, .next_inc = 21,
		.closed = flags & RING_CLOSED,
	};
	if (flags & RING_LIVE) {
		view.view.number = 4;
		memcpy(view.view.inc, (u64[]){ 11, 12, 13 }, 3 * sizeof(u64));
		ps.cluster_id = 11;
		ps.voters = cfg.voters;
	}
	ps.view = view.view;
	mr->c = malloc(coordinator_size(ROSTER));
	FUZZ_ASSERT(!coordinator_init(mr->c, ROSTER, &cfg, &ring_coordinator_ops, mr, &ps, now));
}

/* The ring "c" is like "v". It only receives, because the mock kernel has one view. */
static void start_follower(u8 flags)
{
	follower = (struct managed_ring){
		.name = "c", .daemon = ring.daemon, .secure = ring.secure, .open = ring.open,
		.transport.node = 1,
	};
	share_attach(&follower, &ring);
	hosts_apply_base(&follower.hosts);
	start_coordinator(&follower, flags);
	share_follow(&follower);
}

static void start(u8 flags)
{
	static struct reassembly reassembly;
	static struct daemon daemon;
	static struct secure secure;

	now = 1000 * DMRING_NS_PER_MS;
	random_state = 0;
	count = 0;
	probes = 0;
	firewall = flags & RING_FIREWALL;
	reassembly.next = 0;
	for (int i = 0; i < DMRING_HOSTS_MAX; i++)
		reassembly.of[i].session = 0;
	secure.stale = false;
	secure.keys.of[0].has_secret = flags & RING_KEY;
	daemon.draining = NULL;
	ring = (struct managed_ring){
		.name = "v", .daemon = &daemon, .secure = &secure, .open = flags & RING_OPEN,
		.auth_stale = true,
		.transport = {
			.keys = &secure.keys, .node = 1, .id = flags & RING_RANDOM_ID ? 71 : 0,
			.hosts = &ring_transport_ops, .arg = &ring, .session = 1,
			.local = address(1), .reassembly = &reassembly,
		},
	};
	transport_renew_nonce(&ring.transport);
	for (u32 node = 2; node <= 3; node++)
		*hosts_get(&ring.hosts, node) = (struct host){
			.contact = { .node = node, .at = address(node), .nonce = 5 },
			.listed = true,
		};
	start_coordinator(&ring, flags);
	meter_init(&ring.meter, ring.c, &ring_meter_ops, &ring);
	start_follower(flags);
}

/* Returns the header's length. */
static size_t put_header(u8 *buf, u8 flags, u32 node)
{
	const struct host *host = hosts_find(&ring.hosts, node);
	const struct addr at = address(node);

	memset(buf, 0, HEADER);
	buf[0] = 1;
	buf[1] = HEADER / 4;
	buf[2] = flags & OLD ? 1 : 3;
	put_unaligned_le32(node, buf + 8);
	put_unaligned_le32(flags & ANNOUNCED ? 0 : 1, buf + 12);
	put_unaligned_le64(100 * node + !!(flags & RESTARTED), buf + 16);
	put_unaligned_le64(flags & SAME_COUNT ? count : ++count, buf + 24);
	put_unaligned_le64(host ? host->contact.nonce : ring.transport.nonce, buf + 40);
	roaming_put_addr(buf + CLAIMED_AT, &at);
	return buf[1] * 4;
}

static void deliver(struct fuzz_input *in)
{
	u8 flags = fuzz_byte(in), delay = fuzz_byte(in);
	u32 node = 2 + flags % 4;
	size_t len = fuzz_number(in, 2) % (2 * TRANSPORT_MAX);
	size_t at = flags & RAW ? 0 : put_header(queued.data, flags, node);

	/* Zeros pad a long datagram, so that a short input can have whole segments. */
	for (size_t i = 0; i < len; i++)
		queued.data[at + i] = len < 1024 || i < 16 ? fuzz_byte(in) : 0;
	queued.len = at + len;
	queued.from = address(flags & ELSEWHERE ? 66 : node);
	round_trip(queued.data + at, len);
	now += delay * delay * delay * DMRING_NS_PER_MS / 16;
	if (flags & ANNOUNCED)
		transport_receive_announcement(&ring.transport, 0);
	else
		ring_receive(&ring);
}

static void check_tables(void)
{
	const struct coordinator *c = ring.c;

	FUZZ_ASSERT(c->count <= ROSTER && c->known[c->self].node == 1);
	for (u16 i = 1; i < c->count; i++)
		FUZZ_ASSERT(c->known[i - 1].node < c->known[i].node);
	for (const struct host *h = ring.hosts.of; h < ring.hosts.of + ring.hosts.count; h++)
		FUZZ_ASSERT(h->contact.node > (h > ring.hosts.of ? h[-1].contact.node : 1));
}

static void check_problem(const struct problem *p, void *arg)
{
	FUZZ_ASSERT(p->cause[0] && p->hint[0] && !p->node == p->unavailable);
}

static void check_stall(const struct managed_ring *mr)
{
	struct problem p;

	if (stall_describe(mr, &p))
		FUZZ_ASSERT(p.step && p.awaited && p.hint[0]);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };

	start(fuzz_byte(&in));
	for (int n = 0; in.size && n < 64; n++) {
		deliver(&in);
		measure_run(&ring);
		ring_run(&ring);
		check_tables();
		check_stall(&ring);
		diagnose_ring(&ring, check_problem, NULL);
		diagnose_ring(&follower, check_problem, NULL);
	}
	free(follower.c);
	free(ring.c);
	return 0;
}
