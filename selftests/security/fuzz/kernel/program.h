/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Programs: sequences of operations on the module, and their text form
 *
 *	# a comment; the first one names the program
 *	ring @RING_SLOTS=1
 *	join flags=ATTACH_CALLS|ATTACH_OWN
 *	join member=1 error=EUSERS
 *
 * A step is a type and its arguments, and ends at a newline or a semicolon. An empty line ends the
 * program. An omitted argument is 0. A step builds a valid request, and each patch "@N=VALUE" then
 * replaces netlink attribute N, or the 32-bit word N of a structure. A number may be the name of an
 * errno, or of a uAPI constant without its prefix.
 */
#ifndef FUZZ_KERNEL_PROGRAM_H
#define FUZZ_KERNEL_PROGRAM_H

#include <stddef.h>
#include <stdint.h>

#ifndef ARRAY_SIZE
#define ARRAY_SIZE(a)	(sizeof(a) / sizeof((a)[0]))
#endif
#define BIT(n)		(1U << (n))

#define PROGRAM_STEPS	48
#define PROGRAM_TEXT	16384
#define STEP_PATCHES	8

enum key {
	KEY_CMD,	/* netlink command */
	KEY_CALL,	/* ioctl number */
	KEY_DUMP,
	KEY_HOST,
	KEY_HOSTS,	/* bit mask of hosts */
	KEY_USER,	/* enum user */
	KEY_MEMBER,
	KEY_RING,	/* index of a name, see program_name() */
	KEY_NAME,	/* the same, for a service or a status */
	KEY_SCOPE,
	KEY_ORDER,
	KEY_JOIN,	/* bit mask of the hosts that join a view */
	KEY_MINORITY,	/* the view has no quorum */
	KEY_FLAGS,
	KEY_IN,		/* size of the input space */
	KEY_OUT,
	KEY_SIZE,
	KEY_COUNT,	/* repetitions; 0 means 1 */
	KEY_MS,
	KEY_MEMORY,	/* enum memory */
	KEY_AREA,
	KEY_OFFSET,
	KEY_VALUE,
	KEY_HOW,	/* a variant of the step */
	KEY_FAIL,	/* fault_plan(value / 2 + 1, value % 2) for this step; 0 for none */
	KEY_ERROR,	/* the expected errno */
	KEYS
};

struct patch {
	uint32_t at;
	uint64_t value;
};

struct step {
	const struct step_type *type;
	uint32_t arg[KEYS];
	unsigned int patches;
	struct patch patch[STEP_PATCHES];
};

#define ARG(step, key)	((step)->arg[KEY_##key])

/**
 * struct step_type - an operation
 * @name: its word in a program
 * @run: performs it; returns -errno if it fails
 * @keys: bit mask of the arguments that @run reads
 * @patched: the netlink command that takes the patches, or one of PATCHED_*
 * @weight: how often the fuzzer inserts it
 */
struct step_type {
	const char *name;
	int (*run)(const struct step *step);
	uint32_t keys;
	int patched;
	unsigned int weight;
};

#define PATCHED_NONE	0
#define PATCHED_WORDS	-1
#define PATCHED_CMD	-2	/* the command in KEY_CMD */

struct program {
	char name[80];
	unsigned int steps;
	struct step step[PROGRAM_STEPS];
};

/* A constant of the uAPI headers, without "DMRING_". The Makefile extracts them. */
struct symbol {
	const char *name;
	uint64_t value;
};

extern const struct symbol program_symbols[];	/* ends with a NULL name */

/* Returns the name of the constant with this prefix and value, without the prefix; or NULL. */
const char *program_symbol(const char *prefix, uint64_t value);

/* The strings of a program: valid and invalid names of rings, services and devices */
#define PROGRAM_NAMES	24
const char *program_name(uint64_t index);

/*
 * Parses the program at *@text and advances *@text past it. @types ends with a NULL name.
 * Returns 0, or -EINVAL after printing an error.
 */
int program_parse(struct program *p, const char **text, const struct step_type *types);

/* Writes as many whole steps as fit. Returns the length, without the terminating NUL. */
size_t program_print(const struct step *steps, unsigned int count, char *text, size_t size);

#endif /* FUZZ_KERNEL_PROGRAM_H */
