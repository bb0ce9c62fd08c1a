// SPDX-License-Identifier: GPL-2.0-only
/*
 * Members that dump all memory areas that they map. The dumps of two runs, whose messages came
 * from different hosts, must be equal.
 *
 *	workload look RING SERVICE FILE		makes one call, and then dumps
 *	workload see RING SERVICE FILE		serves; dumps after one broadcast and one request
 *	workload tell RING SERVICE		sends one broadcast and one request
 *
 * By design, the log records which neighbour's link came up first when the ring formed. That
 * order varies between runs, so the dump clears the node ID in these events. It does so only
 * for events from before this member attached, when no message had been sent yet.
 *
 * The dump also clears the time of the last lease renewal. A timer renews it, not a message.
 *
 * The list of events and the read positions also depend on timing. So do the offsets of records,
 * because each announcement leaves a gap in the log. All these are printed. Two dumps can be equal
 * only if the printed lines are equal.
 */
#include "rpc.h"

#define AREAS		7
#define AREA_MAX	(64UL << 10)	/* larger areas are empty beyond this offset */

struct area {
	const __u8 *at;
	size_t size;
};

static struct area areas[AREAS];
static __u64 formed;	/* the entries of the stream before this index date from ring formation */

/* The mapping offset holds the slot in the bits above the area number. */
static struct area *area_of(__u64 offset)
{
	return &areas[(offset >> DMRING_MAP_SHIFT & 7) % AREAS];
}

static __u64 index_tail(void)
{
	const struct dmring_group_page *group = (void *)area_of(DMRING_MAP_GROUP)->at;

	return __atomic_load_n(&group->index_tail, __ATOMIC_ACQUIRE);
}

/* Must be called right after the attach. */
static void find_areas(void)
{
	FILE *maps = fopen("/proc/self/maps", "r");
	unsigned long from, end;
	char line[512];
	__u64 offset;
	int count = 0;

	while (maps && fgets(line, sizeof(line), maps)) {
		if (!strstr(line, "/dev/dmring") ||
		    sscanf(line, "%lx-%lx %*s %llx", &from, &end, &offset) != 3)
			continue;
		*area_of(offset) = (struct area){ (void *)from, end - from };
		count++;
	}
	if (count != AREAS)
		fail("found %d of %d areas", count, AREAS);
	fclose(maps);
	formed = index_tail();
}

/* Clears the variable fields in @log, a copy of the log. Prints the events and read positions. */
static void mask_log(__u8 *log)
{
	const __u64 *index = (void *)area_of(DMRING_MAP_INDEX)->at;
	const struct dmring_kernel_page *kernel = (void *)area_of(DMRING_MAP_KERNEL)->at;
	const struct dmring_user_page *user = (void *)area_of(DMRING_MAP_USER)->at;
	size_t size = area_of(DMRING_MAP_LOG)->size / 2;
	__u64 i, tail = index_tail();

	printf("events");
	for (i = 0; i < tail; i++) {
		size_t at = index[i] & (size - 1);
		struct dmring_rec *rec = (void *)(log + at);
		struct dmring_ev *ev = (void *)(rec + 1);

		if (at + sizeof(*rec) + sizeof(*ev) > AREA_MAX)
			fail("the log is too long");

		printf(" %zu", at);
		if (rec->type != DMRING_REC_EVENT)
			continue;
		if (i < formed && ev->what == DMRING_EV_HOST_BACK)
			ev->node = 0;
		printf(":%u-%u", ev->what, ev->node);
	}
	printf(" read %llu %llu marks %x\n", user->log_head, user->out_head, kernel->marks);
}

/* The leases and the wait for offers follow the clock, whoever sends. */
static void mask_times(struct dmring_group_page *group)
{
	group->confirmed = 0;
	group->current_until = 0;
	group->read_until = 0;
	group->excluded_until = 0;
	group->offers_until = 0;
}

static void dump_areas(const char *path)
{
	static __u8 copy[AREA_MAX] __attribute__((aligned(8)));
	FILE *file = fopen(path, "w");
	size_t bytes = 0;

	for (const struct area *a = areas; a < areas + AREAS; a++) {
		size_t len = a->size < AREA_MAX ? a->size : AREA_MAX;

		memcpy(copy, a->at, len);
		if (a == area_of(DMRING_MAP_LOG))
			mask_log(copy);
		if (a == area_of(DMRING_MAP_GROUP))
			mask_times((struct dmring_group_page *)copy);
		if (!file || fwrite(copy, 1, len, file) != len || fflush(file))
			fail("cannot write %s: %m", path);
		bytes += len;
	}
	fclose(file);
	printf("%zu bytes of %d areas\n", bytes, AREAS);
}

/* A member's marks show whether it was waiting when a record arrived, so always wait first. */
static void begin_to_wait(struct dmring *r)
{
	dmring_wait(r, DMRING_WAIT_READ, 1, 1);
}

static void await_message(struct dmring *r, struct dmring_msg *m)
{
	if (!rig_await(opt.seconds * 1000, next_message(r, m, 100), continue))
		fail("nothing has arrived");
}

int verb_look(void)
{
	static struct client client;
	struct dmring_msg m;

	client_init(&client, opt.name, 0, 1, 0);
	find_areas();
	begin_to_wait(client.r);
	client_start(&client, 0, 0);
	while (!client.ended) {
		await_message(client.r, &m);
		client_check(&client, &m);
	}
	check(m.error, "complete the call");
	dump_areas(opt.operands[2]);
	return check(dmring_detach(client.r), "detach");
}

int verb_see(void)
{
	struct dmring *r = attach_rpc(0);
	bool broadcast = false, request = false;
	struct dmring_msg m;

	catch_sigterm();
	find_areas();
	check(dmring_offer(r, opt.name, NULL), "offer the service");
	begin_to_wait(r);
	puts("serving");
	while (!broadcast || !request) {
		await_message(r, &m);
		broadcast |= m.type == DMRING_REC_DATA;
		request |= m.type == DMRING_REC_REQUEST;
		print_source(&m);
		release(r);
	}
	dump_areas(opt.operands[2]);
	await_sigterm(r);
	return check(dmring_detach(r), "detach");
}

int verb_tell(void)
{
	struct dmring *r = attach_rpc(0);

	catch_sigterm();
	check(dmring_send(r, "the same", 8), "broadcast");
	check(dmring_call_start(r, opt.name, "the same", 8, 0, DMRING_REQUEST_ONE_WAY, -1), "send");
	/* Stay attached: a departure event would reveal this member's host. */
	await_sigterm(r);
	return check(dmring_detach(r), "detach");
}
