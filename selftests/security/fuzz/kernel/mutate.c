// SPDX-License-Identifier: GPL-2.0-only
/*
 * The mutator. An emulated guest runs only a few programs a second, so most changes must be valid.
 * Values come from short lists, from the netlink policy, and from other steps of the program.
 */
#include "selftests/lib/random.h"
#include "steps.h"

#define ONE_OF(...) ({						\
	static const int64_t __values[] = { __VA_ARGS__ };	\
								\
	__values[below(ARRAY_SIZE(__values))];			\
})
#define USER_WORD(field)	offsetof(struct dmring_user_page, field)

static uint64_t state;

static unsigned int below(unsigned int limit)
{
	return limit ? next_random(&state) % limit : 0;
}

static bool one_in(unsigned int n)
{
	return !below(n);
}

/* A small number, a limit of the interface, or a number next to a power of two */
static uint64_t any_number(void)
{
	if (one_in(2))
		return below(one_in(2) ? 5 : 64);
	if (one_in(2))
		return ONE_OF(-1, -8, -16, 30, 100, 127, 128, 0600, 0622, 0660, 1000, 1001, 4095);
	return (1ULL << below(one_in(4) ? 64 : 24)) + ONE_OF(0, 0, 0, -1, 1);
}

static uint32_t any_ioctl(void)
{
	const struct symbol *s;
	unsigned int seen = 0;
	uint32_t cmd = 0;

	for (s = program_symbols; s->name; s++)
		if (!strncmp(s->name, "IOC_", 4) && one_in(++seen))
			cmd = s->value;
	return cmd;
}

static uint32_t any_flags(void)
{
	if (one_in(2))
		return BIT(below(6));
	return below(128) | (one_in(2) ? DMRING_ATTACH_CALLS : 0) | (one_in(8) ? BIT(31) : 0);
}

static uint32_t any_argument(enum key key)
{
	switch (key) {
	case KEY_CMD:
		return 1 + below(DMRING_CMD_MAX + 1);
	case KEY_CALL:
		return any_ioctl();
	case KEY_HOST:
		return ONE_OF(0, 1, 1, 1, 2, 2, 3, 3, HOST_TEMPORARY);
	case KEY_HOSTS:
	case KEY_JOIN:
		return ONE_OF(1, 2, 3, 3, 3, 5, 6, 7, 7, 9, 15);
	case KEY_RING:
	case KEY_NAME:
		return below(one_in(3) ? PROGRAM_NAMES : 3);
	case KEY_FLAGS:
		return any_flags();
	case KEY_IN:
	case KEY_OUT:
		return ONE_OF(4096, 8192, 32768, 65536, 131072, 4097, 1 << 23);
	case KEY_SIZE:
		return ONE_OF(1, 16, 100, 100, 1000, 1000, 2000, 4000, 4080, 4081, 8000, 16000,
			      30000, DMRING_DIRECT_MAX, DMRING_DIRECT_MAX + 1, DMRING_MSG_MAX + 1);
	case KEY_COUNT:
		return ONE_OF(2, 2, 3, 3, 5, 5, 17, 17, 70, 70, 300, COUNT_LIMIT);
	case KEY_MS:
		return ONE_OF(1, 1, 1, 5, 5, 20, 60, 300);
	case KEY_AREA:
		return below(RIG_AREAS);
	case KEY_OFFSET:
		return ONE_OF(USER_WORD(in_tail), USER_WORD(out_head), USER_WORD(log_head),
			      USER_WORD(wake_at), USER_WORD(ballot), USER_WORD(doing), 8, 16, 32);
	case KEY_VALUE:
		return any_number();
	case KEY_FAIL:
		return below(one_in(2) ? 12 : 200);
	case KEY_MEMBER:
	case KEY_MEMORY:
	case KEY_HOW:
		return below(MEMBERS + 1);
	default:
		return below(4);
	}
}

/* The value of @key in a step of @p that has it, which probably refers to something that exists */
static uint32_t used_argument(const struct program *p, enum key key)
{
	unsigned int i, seen = 0;
	uint32_t value = 0;

	for (i = 0; i < p->steps; i++)
		if (p->step[i].type->keys & BIT(key) && one_in(++seen))
			value = p->step[i].arg[key];
	return seen ? value : any_argument(key);
}

static uint64_t any_value(const struct attribute *a)
{
	uint64_t value = 0;
	int i;

	switch (a->type) {
	case NL_ATTR_TYPE_STRING:
	case NL_ATTR_TYPE_NUL_STRING:
		return below(one_in(2) ? PROGRAM_NAMES : 7);
	case NL_ATTR_TYPE_BINARY:
		return below(one_in(2) ? 4 : 64) | ONE_OF(0, 0, 0, 0, 0, 1, 8, 8) << 8;
	case NL_ATTR_TYPE_NESTED:
		for (i = 0; i < 4; i++)
			value = value << 8 | below(one_in(4) ? PROGRAM_NAMES : 4);
		return value;
	default:
		return a->max < 256 ? below(a->max + 2) : any_number();
	}
}

/* Mostly an attribute that the command accepts */
static struct patch any_attribute(const struct command *c)
{
	unsigned int i, seen = 0, at = below(FAMILY_ATTRS);

	for (i = one_in(16) ? FAMILY_ATTRS : 2; i < FAMILY_ATTRS; i++)
		if (c->attrs[i].type && one_in(++seen))
			at = i;
	return (struct patch){ at, any_value(&c->attrs[at]) };
}

static void add_patch(struct step *s)
{
	int cmd = s->type->patched == PATCHED_CMD ? (int)ARG(s, CMD) : s->type->patched;
	struct patch *patch;

	if (cmd == PATCHED_NONE)
		return;
	patch = &s->patch[s->patches < STEP_PATCHES ? s->patches++ : below(STEP_PATCHES)];
	if (cmd == PATCHED_WORDS)
		*patch = (struct patch){ below(one_in(2) ? 8 : 24), (uint32_t)any_number() };
	else
		*patch = any_attribute(family_command(cmd));
}

static const struct step_type *any_type(void)
{
	const struct step_type *type, *chosen = NULL;
	unsigned int weights = 0;

	for (type = run_types; type->name; type++) {
		weights += type->weight;
		if (below(weights) < type->weight)
			chosen = type;
	}
	return chosen;
}

/* Most arguments stay 0, which is their most valid value. */
static uint32_t new_argument(const struct program *p, enum key key)
{
	const uint32_t references = BIT(KEY_MEMBER) | BIT(KEY_HOST) | BIT(KEY_HOSTS) |
				    BIT(KEY_RING) | BIT(KEY_NAME);
	const uint32_t needed = BIT(KEY_CMD) | BIT(KEY_CALL) | BIT(KEY_OFFSET) | BIT(KEY_AREA);

	if (BIT(key) & references && !one_in(8))
		return used_argument(p, key);
	if (BIT(key) & (references | needed) || one_in(key == KEY_SIZE ? 2 : 4))
		return any_argument(key);
	return 0;
}

/* A command gets about as many attributes as it usually needs. */
static void complete_command(struct step *s)
{
	const struct command *c = family_command(ARG(s, CMD));
	unsigned int i, accepted = 0;

	if (!one_in(16))
		ARG(s, DUMP) = c->dumps && (!c->does || one_in(2));
	for (i = 2; i < FAMILY_ATTRS; i++)
		accepted += !!c->attrs[i].type;
	for (i = accepted > 4 ? 1 + below(2) : accepted + (accepted > 1); i; i--)
		add_patch(s);
}

static struct step new_step(const struct program *p)
{
	struct step s = { .type = any_type() };
	int key;

	for (key = 0; key < KEYS; key++)
		if (s.type->keys & BIT(key))
			s.arg[key] = new_argument(p, key);
	if (s.type->patched == PATCHED_CMD)
		complete_command(&s);
	else if (one_in(6))
		add_patch(&s);
	return s;
}

static void change_step(struct step *s)
{
	int key, chosen = KEY_FAIL;
	unsigned int seen = 0;

	for (key = one_in(8) ? KEYS : 0; key < KEYS; key++)
		if (s->type->keys & BIT(key) && one_in(++seen))
			chosen = key;
	s->arg[chosen] = one_in(16) ? any_number() : one_in(6) ? 0 : any_argument(chosen);
}

static void insert(struct program *p, unsigned int at, struct step s)
{
	if (p->steps == PROGRAM_STEPS)
		return;
	memmove(&p->step[at + 1], &p->step[at], (p->steps++ - at) * sizeof(s));
	p->step[at] = s;
}

/* The first steps create what the later ones use, so late positions are more useful. */
static unsigned int late_position(const struct program *p)
{
	return p->steps - below(1 + below(p->steps + 1));
}

static void mutate_once(struct program *p)
{
	unsigned int at = below(p->steps), kind = p->steps ? below(16) : 0;
	struct step *s = &p->step[at];

	if (kind < 6)
		insert(p, late_position(p), new_step(p));
	else if (kind < 10)
		change_step(s);
	else if (kind < 12)
		add_patch(s);
	else if (kind < 13)
		s->patches = below(s->patches);
	else if (kind < 14)
		insert(p, late_position(p), *s);
	else
		memmove(s, s + 1, (--p->steps - at) * sizeof(*s));
}

/* Most of an execution's time goes to creating and deleting rings, so make several changes. */
void mutate_program(struct program *p, uint64_t seed)
{
	unsigned int i;

	state = seed;
	for (i = 1 + below(6); i; i--)
		mutate_once(p);
}

void mutate_splice(struct program *p, const struct program *other, uint64_t seed)
{
	unsigned int from, count, at;

	state = seed;
	at = late_position(p);
	from = below(other->steps);
	for (count = 1 + below(8); count && from < other->steps && at <= p->steps; count--)
		insert(p, at++, other->step[from++]);
}
