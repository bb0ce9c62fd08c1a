// SPDX-License-Identifier: GPL-2.0-only
/* The call table: allocation, lookup, lists and deadlines. */
#include "calls.h"

#define NEVER		(~0ULL)
#define ALL_FREE	((1U << DMRING_CALLS_CHUNK) - 1)

/* A call's index is its chunk's number times SLOTS, plus its position in the chunk. */
#define SLOTS		32U
#define INDEX_MASK	((1ULL << 23) - 1)	/* covers the chunks of all groups */

void dmring_calls_init(struct dmring_calls *t, struct dmring_memory *mem)
{
	memset(t, 0, sizeof(*t));
	t->mem = mem;
	t->next_deadline = NEVER;
}

void dmring_calls_destroy(struct dmring_calls *t)
{
	u32 g, i;

	for (g = 0; g < t->groups; g++) {
		for (i = 0; i < DMRING_CALLS_GROUP; i++)
			dmring_memory_put(t->mem, t->group[g]->chunk[i],
					  sizeof(struct dmring_call_chunk));
		dmring_memory_put(t->mem, t->group[g], sizeof(struct dmring_call_group));
	}
	dmring_calls_init(t, t->mem);
}

/*
 * Chunks
 */

static struct dmring_call_chunk *chunk_at(const struct dmring_calls *t, u32 number)
{
	u32 g = number / DMRING_CALLS_GROUP;

	return g < t->groups ? t->group[g]->chunk[number % DMRING_CALLS_GROUP] : NULL;
}

static bool add_group(struct dmring_calls *t)
{
	struct dmring_call_group *group;

	if (t->groups == DMRING_CALLS_GROUPS)
		return false;
	group = dmring_memory_get(t->mem, sizeof(*group));
	if (!group)
		return false;
	memset(group->earliest, 0xff, sizeof(group->earliest));
	t->earliest[t->groups] = NEVER;
	t->group[t->groups++] = group;
	return true;
}

bool dmring_calls_grow(struct dmring_calls *t)
{
	struct dmring_call_chunk *chunk;

	while (chunk_at(t, t->vacant))
		t->vacant++;
	if (t->vacant / DMRING_CALLS_GROUP == t->groups && !add_group(t))
		return false;
	chunk = dmring_memory_get(t->mem, sizeof(*chunk));
	if (!chunk)
		return false;
	chunk->number = t->vacant;
	chunk->free = ALL_FREE;
	chunk->next = t->partial;
	t->partial = chunk;
	t->group[t->vacant / DMRING_CALLS_GROUP]->chunk[t->vacant % DMRING_CALLS_GROUP] = chunk;
	t->chunks++;
	return true;
}

static void free_chunk(struct dmring_calls *t, struct dmring_call_chunk *chunk)
{
	struct dmring_call_group *group = t->group[chunk->number / DMRING_CALLS_GROUP];

	group->chunk[chunk->number % DMRING_CALLS_GROUP] = NULL;
	group->earliest[chunk->number % DMRING_CALLS_GROUP] = NEVER;
	t->vacant = min(t->vacant, chunk->number);
	t->chunks--;
	dmring_memory_put(t->mem, chunk, sizeof(*chunk));
}

bool dmring_calls_trim(struct dmring_calls *t, u32 budget)
{
	struct dmring_call_chunk **at = &t->partial, *chunk;

	while ((chunk = *at) && budget && t->chunks > DMRING_CALLS_KEPT) {
		if (chunk->free != ALL_FREE) {
			at = &chunk->next;
			continue;
		}
		*at = chunk->next;
		free_chunk(t, chunk);
		budget--;
	}
	return t->chunks > DMRING_CALLS_KEPT;
}

/*
 * Entries
 */

struct dmring_call *dmring_calls_add(struct dmring_calls *t, u64 rnd)
{
	struct dmring_call_chunk *chunk;
	struct dmring_call *c;
	u32 slot;

	if (!dmring_calls_reserve(t))
		return NULL;
	chunk = t->partial;
	slot = ffs(chunk->free) - 1;
	chunk->free &= chunk->free - 1;
	if (!chunk->free)
		t->partial = chunk->next;
	c = &chunk->call[slot];
	/*
	 * Bit 62 keeps the number non-zero for any random value. Bits 60 and 61 stay clear, because
	 * they mark the relayed records of direct links; see DMRING_RELAYED. So do DMRING_NO_*.
	 */
	rnd = (rnd & (DMRING_NO_MOVABLE - 1) & ~INDEX_MASK) | 1ULL << 62;
	*c = (struct dmring_call){
		.no = rnd | (chunk->number * SLOTS + slot), .state = DMRING_CALL_OPEN,
	};
	t->used++;
	return c;
}

void dmring_calls_del(struct dmring_calls *t, struct dmring_call *c)
{
	u32 slot = c->no % SLOTS;
	struct dmring_call_chunk *chunk = container_of(c - slot, struct dmring_call_chunk, call[0]);

	c->no = 0;
	c->state = DMRING_CALL_FREE;
	if (!chunk->free) {
		chunk->next = t->partial;
		t->partial = chunk;
	}
	chunk->free |= 1U << slot;
	t->used--;
}

struct dmring_call *dmring_calls_find(const struct dmring_calls *t, u64 no)
{
	struct dmring_call_chunk *chunk = chunk_at(t, (no & INDEX_MASK) / SLOTS);
	u32 slot = no % SLOTS;

	/* Free entries have number 0, which no call uses. */
	if (!no || !chunk || slot >= DMRING_CALLS_CHUNK || chunk->call[slot].no != no)
		return NULL;
	return &chunk->call[slot];
}

struct dmring_call *dmring_calls_each(const struct dmring_calls *t, u32 *at)
{
	while (*at < t->groups * DMRING_CALLS_GROUP * SLOTS) {
		struct dmring_call_chunk *chunk = chunk_at(t, *at / SLOTS);
		u32 slot = *at % SLOTS, used = chunk ? (chunk->free ^ ALL_FREE) >> slot : 0;

		/* Skip the rest of a chunk if none of its remaining entries is in use. */
		*at += used ? 1 : SLOTS - slot;
		if (used & 1)
			return &chunk->call[slot];
	}
	return NULL;
}

/*
 * Lists. The prev links are circular: the head's prev is the newest entry.
 */

void dmring_calls_link(struct dmring_call_list *list, struct dmring_call *c,
		       enum dmring_call_side side)
{
	struct dmring_call *first = list->head;

	c->next[side] = NULL;
	if (first) {
		c->prev[side] = first->prev[side];
		first->prev[side]->next[side] = c;
		first->prev[side] = c;
	} else {
		c->prev[side] = c;
		list->head = c;
	}
	list->count++;
}

void dmring_calls_unlink(struct dmring_call_list *list, struct dmring_call *c,
			 enum dmring_call_side side)
{
	struct dmring_call *next = c->next[side], *first = list->head;

	if (c == first)
		list->head = next;
	else
		c->prev[side]->next[side] = next;
	if (next)
		next->prev[side] = c->prev[side];
	else if (c != first)
		first->prev[side] = c->prev[side];
	list->count--;
}

/*
 * Deadlines. The table, each group and each chunk store a lower bound of the deadlines of their
 * calls. When a call ends before its deadline, the bounds are left too low. That causes a needless
 * scan later, which corrects them.
 */

bool dmring_calls_set_deadline(struct dmring_calls *t, struct dmring_call *c, u64 deadline)
{
	u32 number = (c->no & INDEX_MASK) / SLOTS, g = number / DMRING_CALLS_GROUP;
	u64 *of_chunk;

	c->deadline = deadline;
	if (!deadline)
		return false;
	of_chunk = &t->group[g]->earliest[number % DMRING_CALLS_GROUP];
	if (deadline >= *of_chunk)
		return false;
	*of_chunk = deadline;
	t->earliest[g] = min(t->earliest[g], deadline);
	if (deadline >= t->next_deadline)
		return false;
	t->next_deadline = deadline;
	return true;
}

static u64 earliest_of(const u64 *times, u32 count)
{
	u64 earliest = NEVER;

	while (count--)
		earliest = min(earliest, times[count]);
	return earliest;
}

/* Returns an expired call of @chunk. If there is none, *@bound is set to the earliest deadline. */
static struct dmring_call *expired_in_chunk(struct dmring_call_chunk *chunk, u64 now, u64 *bound)
{
	u64 earliest = NEVER;
	struct dmring_call *c;

	for (c = chunk->call; c < chunk->call + DMRING_CALLS_CHUNK; c++) {
		if (c->state != DMRING_CALL_OPEN || !c->deadline)
			continue;
		if (c->deadline <= now)
			return c;
		earliest = min(earliest, c->deadline);
	}
	*bound = earliest;
	return NULL;
}

/* Returns an expired call of group @g, from chunk *@at on. If there is none, updates its bound. */
static struct dmring_call *expired_in_group(struct dmring_calls *t, u32 g, u64 now, u32 *at)
{
	struct dmring_call_group *group = t->group[g];
	struct dmring_call *c;
	u32 i;

	for (i = *at % DMRING_CALLS_GROUP; i < DMRING_CALLS_GROUP; i++) {
		if (group->earliest[i] > now)
			continue;
		*at = g * DMRING_CALLS_GROUP + i;
		c = expired_in_chunk(group->chunk[i], now, &group->earliest[i]);
		if (c)
			return c;
	}
	t->earliest[g] = earliest_of(group->earliest, DMRING_CALLS_GROUP);
	return NULL;
}

struct dmring_call *dmring_calls_expired(struct dmring_calls *t, u64 now, u32 *at)
{
	struct dmring_call *c;
	u32 g;

	for (g = *at / DMRING_CALLS_GROUP; g < t->groups; *at = ++g * DMRING_CALLS_GROUP) {
		c = t->earliest[g] <= now ? expired_in_group(t, g, now, at) : NULL;
		if (c)
			return c;
	}
	t->next_deadline = earliest_of(t->earliest, t->groups);
	return NULL;
}
