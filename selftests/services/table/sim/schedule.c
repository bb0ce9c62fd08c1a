// SPDX-License-Identifier: GPL-2.0-only
/*
 * One schedule: random events, then two periods without faults in which the table must come back
 */
#include "sim.h"

#define EVENTS		2000
#define CALM_ROUNDS	200	/* of half a second each */
#define IDLE_ROUNDS	20	/* longer than the election's timeouts together */
#define ALL_HOSTS	(BIT(w.hosts) - 1)

/* The options that most keepers of this schedule have; one in @odd differs */
static struct {
	bool nosync;
	unsigned int odd;
} options;

static struct member *any_keeper(void)
{
	return &w.member[below(w.hosts)];
}

static struct member *any_member(void)
{
	int n = below(w.hosts + 1);

	return &w.member[n < w.hosts ? n : HOSTS];
}

static bool is_writable(void)
{
	for_each_member(m) {
		if (w.listed & BIT(number_of(m)) &&
		    w.step[m->cursor].state.voters.flags & DMT_READABLE)
			return true;
	}
	return false;
}

/* ---- ordinary events ---- */

static void run_member(void)
{
	member_run(any_member(), 1 + below(6));
}

static void run_disk(void)
{
	struct member *m = any_keeper();

	while (disk_run(m) && !one_in(6))
		;
}

static void deliver_report(void)
{
	ring_report(any_keeper());
}

static void commit(void)
{
	if (is_writable())
		ring_commit();
}

static void start_keeper(struct member *m)
{
	bool nosync = options.nosync ^ (options.odd && one_in(options.odd));

	if (m->phase == DOWN && w.keepers & BIT(m->host))
		member_start(m, DMT_CREATES | (nosync ? DMT_UNSYNCED : 0));
}

static void start(void)
{
	start_keeper(any_keeper());
}

static void start_replica(void)
{
	if (w.member[HOSTS].phase == DOWN)
		member_start(&w.member[HOSTS], one_in(2) ? DMT_CREATES : 0);
}

/* ringd sees the status of a keeper whose table a majority has stored. */
static void note_keeper(void)
{
	struct member *m = any_keeper();

	if (w.has_ringd && has_stored_table(m))
		w.record[m->host] = dmt_record_reach(ring_record(m->host), DMT_STAGE_STORED);
}

static void rejoin_ring(void)
{
	unsigned int view = w.view | (one_in(2) ? ALL_HOSTS : BIT(below(w.hosts)));

	if (view != w.view)
		ring_view(view);
}

static void recover(void)
{
	struct member *m = any_member();

	m->stopped = false;
	if (m->disk) {
		m->disk->slow = false;
		m->disk->full &= !one_in(4);
	}
}

/* ---- faults ---- */

static void cut_power(void)
{
	unsigned int hosts = one_in(3) ? ALL_HOSTS : 1 + below(ALL_HOSTS);

	trace("power cut of %#x", hosts);
	w.totals.cuts++;
	ring_view(w.view & ~hosts);
	for_each_member(m) {
		if (hosts & BIT(m->host))
			member_kill(m);
		if (hosts & BIT(m->host) && m->disk)
			disk_lose_power(m->disk);
	}
}

static void kill_member(void)
{
	member_kill(any_member());
}

static void partition(void)
{
	ring_view(below(ALL_HOSTS + 1));
}

static void evict(void)
{
	struct member *m = any_member();

	ring_leave(m);
	if (m->phase == LIVE)
		m->end = m->cursor;
}

static void stop_member(void)
{
	any_member()->stopped = true;
}

static void slow_disk(void)
{
	any_keeper()->disk->slow = true;
}

static void fill_disks(void)
{
	for_each_host(h)
		w.disk[h].full |= one_in(2);
}

static void step_clock_back(void)
{
	__u64 by = one_in(4) ? w.now / 2 : (1 + below(100)) * SECOND;
	bool all = one_in(2);

	for_each_host(h) {
		if (all || one_in(2))
			w.behind[h] = w.behind[h] + by < w.now ? w.behind[h] + by : w.now - 1;
	}
}

/* The disk of a keeper that is not running; or NULL */
static struct disk *touch_disk(const char *how)
{
	struct member *m = any_keeper();

	if (m->phase != DOWN)
		return NULL;
	trace("disk %d: %s", m->host, how);
	m->disk->touched = true;
	m->disk->unmounted = false;
	return m->disk;
}

static void erase(struct disk *d, bool file, bool floor)
{
	if (file)
		image_clear(&d->file);
	if (floor)
		d->floor = (struct dmt_floor){ 0 };
	d->synced = d->floor;
}

static void lose_disk(void)
{
	static const char *const how[] = { "replaced", "deleted", "damaged", "floor lost" };
	unsigned int kind = one_in(2) ? 0 : below(4);
	struct disk *d = touch_disk(how[kind]);

	if (!d)
		return;
	erase(d, kind != 3, kind == 0 || kind == 3);
	d->damaged = kind == 2 || (kind == 3 && d->damaged);
}

static void unmount_disk(void)
{
	struct disk *d = touch_disk("unmounted");

	if (!d || d->damaged)
		return;

	image_copy(&d->hidden, &d->file);
	d->hidden_floor = d->floor;
	erase(d, true, true);
	d->unmounted = true;
}

/* A keeper that has written anything since then has got a copy, and its old files are lost. */
static void mount_disk(struct member *m)
{
	struct disk *d = m->disk;

	if (!d->unmounted || m->phase == LIVE ||
	    (m->phase != DOWN && m->replica->disk->offer.store))
		return;

	trace("disk %d: mounted", m->host);
	image_copy(&d->file, &d->hidden);
	d->floor = d->hidden_floor;
	d->synced = d->floor;
	d->unmounted = false;
	d->mounts++;
}

static void mount_any_disk(void)
{
	mount_disk(any_keeper());
}

static void copy_disk(void)
{
	struct disk *d = any_keeper()->disk;

	image_copy(&d->old_file, &d->file);
	d->old_floor = d->floor;
}

static void roll_back(void)
{
	bool floor = one_in(2);
	struct disk *d = touch_disk(floor ? "rolled back" : "file rolled back");

	if (!d)
		return;
	image_copy(&d->file, &d->old_file);
	d->damaged = false;
	d->floor = floor ? d->old_floor : d->floor;
	d->synced = d->floor;
}

/* ---- the operator ---- */

static void use_backup(void)
{
	const struct step *last = &w.step[w.steps];
	struct disk *d;

	if (is_writable() && w.step[last->published].state.id && one_in(2)) {
		image_copy(&w.backup, &w.step[last->published].state);
		w.backup.voters = (struct dmt_voters){
			.began = w.backup.voters.began, .flags = DMT_CONFIRMED,
		};
	}
	d = w.backup.version ? touch_disk("file from a backup") : NULL;
	if (d) {
		image_copy(&d->file, &w.backup);
		w.replanted = true;
		d->damaged = false;
	}
}

static void add_keeper(void)
{
	w.keepers |= BIT(below(w.hosts));
}

/* Without a majority, the operator vouches that the disk is gone, and is sometimes wrong. */
static void forget(struct member *m)
{
	if (m->phase != DOWN || !is_writable() || !ring_forget(m->host))
		return;
	if (one_in(4)) {
		w.misjudged = position_of(head());
		accept_loss();
		return;
	}
	erase(m->disk, true, true);
	image_clear(&m->disk->old_file);
	m->disk->touched = true;
}

static void remove_keeper(void)
{
	struct member *m = any_keeper();

	if (w.keepers != BIT(m->host) && one_in(2)) {
		member_kill(m);
		w.keepers &= ~BIT(m->host);
	}
	forget(m);
}

/* "ringctl table reset" */
static void reset_on(int host)
{
	if (!w.quorum || !(w.view & BIT(host)))
		return;
	for_each_member(m) {
		if (m->phase == LIVE && is_on_ring(m))
			return;
	}

	trace("reset on host %d", host);
	w.record[host] = dmt_record_reset(ring_record(host), w.now - w.behind[host]);
	accept_loss();
}

static void reset(void)
{
	reset_on(below(w.hosts));
}

static void lose_patience(void)
{
	struct member *m = any_keeper();

	if (m->phase == SEEKING)
		m->flags |= DMT_IMPATIENT;
}

/* A schedule has one in @rarity kinds of events, each with a random weight of up to @weight. */
static const struct event {
	void (*run)(void);
	unsigned int weight;
	unsigned int rarity;
} events[] = {
	{ run_member, 600 }, { run_disk, 600 }, { deliver_report, 400 }, { commit, 50 },
	{ start, 120 }, { rejoin_ring, 60 }, { recover, 60 },
	{ start_replica, 20, 2 }, { cut_power, 16, 1 }, { kill_member, 24, 2 },
	{ partition, 8, 2 }, { evict, 8, 3 }, { stop_member, 16, 2 }, { slow_disk, 24, 2 },
	{ fill_disks, 4, 4 }, { step_clock_back, 8, 2 }, { lose_disk, 24, 2 },
	{ copy_disk, 16, 1 }, { roll_back, 24, 3 }, { use_backup, 8, 8 }, { add_keeper, 8, 2 },
	{ remove_keeper, 12, 3 }, { lose_patience, 12, 5 }, { note_keeper, 100 },
	{ unmount_disk, 24, 3 }, { mount_any_disk, 24 }, { reset, 4, 5 },
};

static void run_events(void)
{
	static unsigned char deck[4096];
	unsigned int size = 0;

	for (size_t i = 0; i < ARRAY_SIZE(events); i++) {
		const struct event *e = &events[i];
		unsigned int n = !e->rarity ? e->weight / 2 + below(e->weight / 2) :
				 one_in(e->rarity) ? 1 + below(e->weight) : 0;

		memset(deck + size, i, n);
		size += n;
	}
	for (int i = 0; i < EVENTS; i++) {
		w.now += below(SECOND / 10);
		events[deck[below(size)]].run();
	}
}

/* ---- calm ---- */

static void run_all(void)
{
	w.now += SECOND / 2;
	for_each_member(m) {
		member_run(m, STEPS);
		while (disk_run(m))
			;
		ring_report(m);
	}
}

static void come_to_rest(void)
{
	int idle = 0;

	for (int i = 0; i < CALM_ROUNDS && idle < IDLE_ROUNDS; i++) {
		int before = w.steps;

		run_all();
		idle = before == w.steps ? idle + 1 : 0;
	}
	if (idle < IDLE_ROUNDS)
		fail("(d) the table does not come to rest");
}

static void expect_commit(void)
{
	if (!is_writable())
		fail("(d) the table is not readable");
	ring_commit();
	come_to_rest();
	if (!w.commit[w.commits].acknowledged)
		fail("(d) commit %d is not acknowledged", w.commits);
}

static void calm_with_some_keepers(void)
{
	trace("calm");
	for_each_member(m) {
		m->stopped = false;
		m->flags &= ~DMT_IMPATIENT;
		if (m->disk && one_in(3))
			member_kill(m);
		else if (m->disk)
			start_keeper(m);
	}
	for_each_host(h) {
		w.disk[h].full = false;
		w.disk[h].slow = false;
	}
	ring_view(ALL_HOSTS);
	come_to_rest();
	if (!w.listed && must_restore())
		fail("(d) a majority of the disks is intact, but the table waits");
	if (must_commit()) {
		expect_commit();
		w.totals.comebacks++;
	}
}

/* Whatever has happened, an operator gets the table back, and every keeper then counts. */
static void calm_with_operator(void)
{
	trace("calm with an operator");
	w.keepers = ALL_HOSTS;
	for_each_host(h)
		start_keeper(&w.member[h]);
	come_to_rest();
	if (w.listed == BIT(HOSTS))
		member_kill(&w.member[HOSTS]);
	for_each_host(h)
		w.member[h].flags |= DMT_IMPATIENT;
	come_to_rest();
	if (!w.listed) {
		check_nothing_is_left();
		reset_on(0);
		come_to_rest();
	}
	expect_commit();
	if (dmt_voters_count(&head()->voters, DMT_VOTES) != (unsigned int)w.hosts ||
	    head()->voters.joint_at)
		fail("(d) a keeper does not count");
}

static void set_up(__u64 seed)
{
	static const int sizes[] = { 1, 2, 3, 3, 3, 3, 4, 5, 5 };
	bool tracing = w.trace;

	for_each_member(m)
		member_free(m);
	memset(&w, 0, offsetof(struct world, totals));
	memset(w.disk, 0, sizeof(w.disk));
	memset(w.member, 0, sizeof(w.member));
	image_clear(&w.backup);
	w.trace = tracing;
	w.random = seed * 0x5851f42d4c957f2dULL;
	w.hosts = sizes[below(ARRAY_SIZE(sizes))];
	w.keepers = one_in(3) ? 1 + below(ALL_HOSTS) : ALL_HOSTS;
	w.dynamic = one_in(2);
	w.has_ringd = one_in(2);
	w.now = 1000000000 * SECOND;
	options.nosync = one_in(8);
	options.odd = one_in(6) ? 2 + below(4) : 0;
	for_each_host(h)
		w.member[h] = (struct member){ .host = h, .disk = &w.disk[h] };
	w.member[HOSTS].host = below(w.hosts);
	trace("%d hosts, keepers %#x, the replica is on host %d", w.hosts, w.keepers,
	      w.member[HOSTS].host);
}

void schedule_run(__u64 seed)
{
	set_up(seed);
	run_events();
	calm_with_some_keepers();
	calm_with_operator();
	check_history();
}
