// SPDX-License-Identifier: GPL-2.0-only
/*
 * Checks of the verb "storm" that span several members: each term has one proxy, and all survivors
 * get the same messages of each sender, including all that were accepted.
 */
#include "storm.h"

#define LINGER_MS	500	/* wait for unexpected extra messages */

/* Stores @value if @field is still empty. Returns the earlier value if that differs, or else 0. */
static uint32_t conflict(uint32_t *field, uint32_t value)
{
	uint32_t earlier = 0;

	__atomic_compare_exchange_n(field, &earlier, value, false, __ATOMIC_SEQ_CST,
				    __ATOMIC_SEQ_CST);
	return earlier == value ? 0 : earlier;
}

void storm_proxy_reported(unsigned int host, uint64_t term, uint32_t id)
{
	uint32_t other;

	if (term >= board->max_terms)
		fail("host %u: term %lu exceeds the maximum", host, term);
	other = conflict(&board->term[host - 1][term].member, id + 1);
	if (other)
		fault("host %u term %lu: members %u and %u are both proxy", host, term,
		      other - 1, id);
}

void storm_proxy_claimed(unsigned int host, uint64_t term, uint32_t id, uint32_t membership)
{
	uint32_t other;

	storm_proxy_reported(host, term, id);
	other = conflict(&board->term[host - 1][term].membership, membership + 1);
	if (other)
		fault("host %u term %lu: memberships %u and %u claim to be proxy", host, term,
		      other - 1, membership);
}

/* Every survivor must get the messages that were accepted, and those that any survivor has got. */
static uint64_t messages_due(uint32_t sender)
{
	uint64_t due = shared_load(&board->sender[sender].accepted);

	for (int i = 0; i < SURVIVORS; i++) {
		uint64_t next = shared_load(&board->ledger[i].sender[sender].next);

		due = next > due ? next : due;
	}
	return due;
}

static uint64_t messages_missing(void)
{
	uint64_t missing = 0;

	for (uint32_t sender = 0; sender < shared_load(&board->issued); sender++) {
		uint64_t due = messages_due(sender);

		for (int i = 0; i < SURVIVORS; i++)
			missing += traffic_missing(&board->ledger[i], sender, due);
	}
	return missing;
}

void storm_check_messages(void)
{
	uint64_t missing;

	do {
		missing = messages_missing();
	} while (missing && rig_await(opt.seconds * 1000, messages_missing() != missing,
				      rig_sleep(50)));
	rig_sleep(LINGER_MS);
	if (planted("tail"))
		board->sender[0].accepted++;
	for (uint32_t sender = 0; sender < board->issued; sender++) {
		uint64_t due = messages_due(sender);

		for (int i = 0; i < SURVIVORS; i++)
			traffic_sent(&board->ledger[i], sender, due);
	}
}

static uint64_t members(void)
{
	return rig_ring_get(opt.ring, DMRING_A_RING_MEMBERS);
}

/* Only the survivors may be left. A survivor may miss a term only if an event was lost. */
void storm_check_terms(unsigned int host)
{
	uint64_t events_lost;

	enter_host(host);
	/* A departed member is counted until the ring's thread has cleaned up after it. */
	if (!rig_within(opt.seconds * 1000, members() == SURVIVORS / HOSTS))
		fault("host %u has %lu members", host, members());
	events_lost = rig_ring_stat(opt.ring, DMRING_A_STAT_EVENTS_LOST);
	if (events_lost == UINT64_MAX)
		fault("cannot query the ring on host %u", host);
	for (int slot = host - 1; slot < SURVIVORS; slot += HOSTS)
		if (board->slot[slot].term_gaps > events_lost)
			fault("host %u: %u terms were not reported, but only %lu events were lost",
			      host, board->slot[slot].term_gaps, events_lost);
	printf("host %u: %lu terms, %lu events lost\n", host,
	       rig_proxy_get(opt.ring, DMRING_A_PROXY_TERM), events_lost);
}
