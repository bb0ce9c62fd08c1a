// SPDX-License-Identifier: GPL-2.0-only
/*
 * The supervisor of a stress test that kills and restarts members at random; see storm.h. The
 * survivors must see every message once and in order, and each term must have only one proxy.
 *
 *	workload storm -c KILLS [-r SEED] [-t SEC] [--plant KIND] RING
 *
 * RING must have "slow block", and connect the namespaces h1 to h3. One in three victims is the
 * proxy of a host. SEC seconds without a message, or without space to send, count as a stall.
 *
 * KIND	lost, doubled, reordered, damaged	in the messages that one survivor reads
 *	tail		an accepted message never arrives
 *	proxies		two members are reported as the proxy of one term
 *	office		two members claim to be the proxy of one term
 */
#include <sys/wait.h>

#include "storm.h"

#define UNREAPED_MAX	8	/* killed workers that may not have exited yet */
#define PICKS		4	/* attempts to pick a worker that is awake */
/*
 * Most of the time, messages are few and kills are frequent. Periodic bursts fill the
 * log, and a kill takes longer during a burst.
 */
#define BURST_PERIOD	250	/* kills from one burst to the next */
#define BURST_PAUSE_MS	8
#define CALM_PAUSE_MS	100

struct storm_board *board;

static const char *const activity_names[ACTIVITIES] = {
	"starting", "attaching", "sending", "reading", "sleeping", "leaving",
};

static pid_t pids[SLOTS];
static uint32_t kills, proxy_kills, unreaped;
static uint32_t kills_during[ACTIVITIES];

static void board_init(void)
{
	board = rig_shared(sizeof(*board));
	board->pause_ms = BURST_PAUSE_MS;
	/* There is one membership for each kill, and as many again for voluntary departures. */
	board->capacity = 2 * opt.count + 20000;
	board->max_terms = 3 * board->capacity;
	board->issued = SURVIVORS;
	board->sender = rig_shared(board->capacity * sizeof(*board->sender));
	for (int i = 0; i < HOSTS; i++)
		board->term[i] = rig_shared(board->max_terms * sizeof(struct storm_term));
	for (int i = 0; i < SURVIVORS; i++)
		board->ledger[i] = (struct traffic){
			.sent_at_most = storm_begun,
			.senders = board->capacity,
			.sender = rig_shared(board->capacity * sizeof(struct traffic_sender)),
		};
}

/* Adds up the counters of the survivors' ledgers. */
static const struct traffic *totals(void)
{
	static struct traffic sum;

	memset(&sum, 0, sizeof(sum));
	for (const struct traffic *t = board->ledger; t < board->ledger + SURVIVORS; t++) {
		sum.got += shared_load(&t->got);
		sum.lost += shared_load(&t->lost);
		sum.doubled += shared_load(&t->doubled);
		sum.reordered += shared_load(&t->reordered);
		sum.damaged += shared_load(&t->damaged);
		sum.foreign += shared_load(&t->foreign);
	}
	return &sum;
}

static bool is_faulty(void)
{
	return faults() || !traffic_clean(totals());
}

/* Prints the state of the hosts and members, for the analysis of a failure. */
static void print_state(void)
{
	char command[256];

	snprintf(command, sizeof(command),
		 "for h in 1 2 3; do for o in ring peer member; do ringctl -n h$h -s $o show %s; done; done",
		 opt.ring);
	if (system(command))
		puts("cannot show the rings");
	for (int slot = 0; slot < SLOTS; slot++) {
		printf("slot %d host %u pid %d %s\n", slot, host_of(slot), pids[slot],
		       activity_names[shared_load(&board->slot[slot].activity)]);
		snprintf(command, sizeof(command), "cat /proc/%d/stack", pids[slot]);
		if (pids[slot] && system(command))
			puts("cannot show the stack");
	}
}

static void start(unsigned int slot)
{
	void (*run)(unsigned int slot) = slot < SURVIVORS ? storm_survivor : storm_worker;

	board->slot[slot].activity = STARTING;
	board->slot[slot].heard_ms = rig_ms();
	pids[slot] = spawn_on(host_of(slot), run, slot);
}

static int slot_of(uint64_t pid)
{
	for (int slot = 0; slot < SLOTS; slot++)
		if (pids[slot] && (uint64_t)pids[slot] == pid)
			return slot;
	return -1;
}

/* Reaps the children that have exited. Returns how many killed workers have not exited yet. */
static uint32_t reap(void)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		int slot = slot_of(pid);

		if (slot < 0) {
			unreaped--;
			continue;
		}
		pids[slot] = 0;
		if (status || board->phase == STORM_RUN)
			fault("the process in slot %d exited with status %#x", slot, status);
	}
	return unreaped;
}

/* Wakes all members, so that they see the phase. Are the slots from @first on empty? */
static bool have_exited(int first)
{
	bool gone = !reap();

	for (int slot = 0; slot < SLOTS; slot++) {
		if (pids[slot])
			kill(pids[slot], SIGUSR1);
		gone &= slot < first || !pids[slot];
	}
	return gone;
}

/* The signal is repeated, because it can arrive just before a member goes to sleep. */
static void end_members(enum storm_phase phase, int first)
{
	shared_store(&board->phase, phase);
	if (!rig_await(opt.seconds * 1000, have_exited(first), rig_sleep(20)))
		fault("the members from slot %d on did not exit", first);
}

/* Returns the slot of the proxy of @host, or -1. */
static int find_proxy(unsigned int host)
{
	uint64_t term, member, pid;

	enter_host(host);
	term = rig_proxy_get(opt.ring, DMRING_A_PROXY_TERM);
	member = rig_proxy_get(opt.ring, DMRING_A_PROXY_MEMBER);
	if (member == UINT64_MAX)
		return -1;
	pid = rig_proxy_get(opt.ring, DMRING_A_PROXY_PID);
	/* The three answers belong together only if the term has not changed meanwhile. */
	if (term != rig_proxy_get(opt.ring, DMRING_A_PROXY_TERM))
		return -1;
	storm_proxy_reported(host, term, member);
	if (planted("proxies"))
		storm_proxy_reported(host, term, member + 1);
	if (planted("office"))
		storm_proxy_claimed(host, term, member, 0);
	return slot_of(pid);
}

static int pick_victim(void)
{
	/* If no host has a proxy, the kill of a proxy is postponed. */
	static uint32_t proxy_kills_due;
	unsigned int first = random_below(HOSTS);
	int slot, tries = PICKS;

	proxy_kills_due += !random_below(3);
	for (int i = 0; i < HOSTS && proxy_kills < proxy_kills_due; i++) {
		slot = find_proxy(host_of(first + i));
		if (slot >= 0) {
			proxy_kills++;
			return slot;
		}
	}
	/* Prefer an active worker, because most workers are usually asleep. */
	do {
		slot = SURVIVORS + random_below(WORKERS);
	} while (--tries && shared_load(&board->slot[slot].activity) == SLEEPING);
	return slot;
}

/* No slot is empty here: reap() reports an early exit as a fault, which ends the kills. */
static void kill_one(void)
{
	int slot = pick_victim();

	kills_during[shared_load(&board->slot[slot].activity)]++;
	kill(pids[slot], SIGKILL);
	unreaped++;
	kills++;
	start(slot);
	shared_store(&board->leave_limit, kills + kills / 4 + SLOTS);
	shared_store(&board->pause_ms,
		     kills % BURST_PERIOD < BURST_PERIOD / 5 ? BURST_PAUSE_MS : CALM_PAUSE_MS);
}

static void check_progress(void)
{
	uint64_t now = rig_ms();

	for (int slot = 0; slot < SURVIVORS; slot++)
		if (now > shared_load(&board->slot[slot].heard_ms) + opt.seconds * 1000ULL)
			fault("survivor %d received nothing for %u s", slot, opt.seconds);
	if (!rig_await(opt.seconds * 1000, reap() <= UNREAPED_MAX, usleep(200)))
		fault("%u killed processes did not exit", unreaped);
}

static void run_kills(void)
{
	uint64_t begin = rig_ms();

	while (kills < opt.count && !is_faulty()) {
		kill_one();
		check_progress();
		if (kills % (opt.count / 10 + 1) == 0)
			printf("%u kills in %lu ms\n", kills, rig_ms() - begin);
	}
	/* A planted fault may take effect only after the last kill. */
	if (*opt.plant && !planted("tail"))
		rig_within(opt.seconds * 1000, is_faulty());
	printf("%u memberships; killed while", board->issued);
	for (int i = 0; i < ACTIVITIES; i++)
		printf(" %s %u", activity_names[i], kills_during[i]);
	putchar('\n');
}

int verb_storm(void)
{
	rig_interrupt_on(SIGUSR1);
	board_init();
	for (int slot = 0; slot < SURVIVORS; slot++)
		start(slot);
	if (!rig_within(opt.seconds * 1000, shared_load(&board->attached) == SURVIVORS))
		fail("the survivors did not attach in time");
	shared_store(&board->phase, STORM_RUN);
	for (int slot = SURVIVORS; slot < SLOTS; slot++)
		start(slot);
	run_kills();
	end_members(STORM_SETTLE, SURVIVORS);
	storm_check_messages();
	for (int host = 1; host <= HOSTS; host++)
		storm_check_terms(host);
	if (is_faulty() && !*opt.plant)
		print_state();
	end_members(STORM_END, 0);
	printf("storm %s: seed %u kills %u proxies %u %s faults %u\n", opt.ring, opt.seed, kills,
	       proxy_kills, traffic_text(totals()), faults());
	return is_faulty();
}
