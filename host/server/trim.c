// SPDX-License-Identifier: GPL-2.0-only
/*
 * Trimming: returning the pages of a member's idle staging area and large input space.
 *
 * The areas stay mapped, and the next write gets new pages. A member writes without asking, so it
 * first claims what it needs (ulib/host/claim.c). One side always sees the other's store:
 *
 *	member				daemon
 *	store a claim			set is_trimming
 *	full barrier			full barrier
 *	load is_trimming		load the claims, and discard the rest
 *	write, if it is clear		clear is_trimming
 *
 * A member that claims nothing keeps its pages. A false claim harms only its member.
 */
#include "shim/atomic.h"
#include "shim/memory.h"
#include "shim/wait.h"
#include "trim.h"

#define PERIOD_NS	NSEC_PER_SEC	/* an area is idle after a whole period without use */
#define WORTH_BYTES	(64 << 10)	/* less is not worth the page faults */

void trim_note_mapping(struct trimmer *t, u64 offset, void *start)
{
	if (offset == DMRING_MAP_USER)
		t->user = start;
	else if (offset == DMRING_MAP_KERNEL)
		t->kernel = start;
	else if (offset == DMRING_MAP_LARGE_IN)
		t->input = start;
}

void trim_note_staged(struct trimmer *t, const void *staging, size_t size)
{
	if (!t->user || !READ_ONCE(t->user->staging_claim) || size < WORTH_BYTES)
		return;

	WRITE_ONCE(t->user->staging_claim, 0);
	t->staging = staging;
	t->staging_size = size;
	t->has_staged = true;
}

void trim_forget_staging(struct trimmer *t, const void *staging)
{
	if (t->staging == staging)
		t->staging = NULL;
}

/* If the area is claimed, the ioctl that follows notes it again. */
static void trim_staging(struct trimmer *t)
{
	const void *staging = t->staging;

	t->staging = NULL;
	if (!READ_ONCE(t->user->staging_claim))
		area_discard(staging, 0, t->staging_size);
}

/* The part from in_head to the claim stays. An area wraps, so the rest is one range. */
static void trim_input(struct trimmer *t)
{
	u64 head = t->kernel->in_head;
	u64 first = head - offset_in_page(head);
	u64 end = ALIGN(READ_ONCE(t->user->in_claim), (u64)PAGE_SIZE);

	t->trimmed_at = head;
	if (end - first < DMRING_LARGE_IN)
		area_discard(t->input, end, DMRING_LARGE_IN - (end - first));
}

static void exclude_member(struct trimmer *t, void (*trim)(struct trimmer *t))
{
	WRITE_ONCE(t->user->is_trimming, 1);
	/* Pairs with the barrier in try_claim(). */
	smp_mb();
	trim(t);
	/* Pairs with the load in try_claim(). */
	smp_store_release(&t->user->is_trimming, 0);
}

static bool has_new_claim(const struct trimmer *t)
{
	return t->input && t->user && t->kernel && READ_ONCE(t->user->in_claim) != t->claim;
}

static bool has_used_input(const struct trimmer *t)
{
	return t->claim && t->kernel->state == DMRING_STATE_ATTACHED &&
	       READ_ONCE(t->user->in_tail) - t->trimmed_at >= WORTH_BYTES;
}

static bool has_work(const struct trimmer *t)
{
	return t->staging || has_new_claim(t) || has_used_input(t);
}

/* Returns false if the member leaves. */
static bool await_period(struct trimmer *t)
{
	t->has_staged = false;
	if (has_new_claim(t))
		t->claim = READ_ONCE(t->user->in_claim);

	set_current_state(TASK_INTERRUPTIBLE);
	schedule_until(ktime_get() + PERIOD_NS);
	return !signal_pending(current);
}

static int trim_main(void *arg)
{
	struct trimmer *t = arg;

	while (has_work(t) && await_period(t)) {
		if (t->staging && !t->has_staged)
			exclude_member(t, trim_staging);
		if (has_used_input(t) && !has_new_claim(t) && t->kernel->in_head != t->trimmed_at)
			exclude_member(t, trim_input);
	}

	t->task = NULL;
	wake_up_var(t);
	return 0;
}

/* If there is no memory for the task, the next request tries again. */
void trim_schedule(struct trimmer *t)
{
	if (!t->task && has_work(t))
		t->task = task_start(trim_main, t);
}

void trim_stop(struct trimmer *t)
{
	if (t->task)
		task_interrupt(t->task);
	wait_var_event(t, !t->task);
}
