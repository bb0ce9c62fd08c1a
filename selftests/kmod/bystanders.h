/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Well-behaved members that exchange verifiable messages while other members misbehave
 *
 *	sender x 2 --- ring (identify) ---> checker x 2
 *	                    |
 *	              others, in turns: quiet, busy (threads that only burn CPU), wild
 *
 * Checkers identify each message's sender by the kernel's identity record. They verify that
 * every message of the two senders arrives intact, once and in order. The rates of the turns
 * show the cost of the misbehaviour beyond its CPU time. Rates are only printed, not checked.
 */
#ifndef SELFTESTS_KMOD_BYSTANDERS_H
#define SELFTESTS_KMOD_BYSTANDERS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define BYSTANDERS_SENDERS	2
#define BYSTANDERS_CHECKERS	2
#define BYSTANDERS_OTHERS	8

enum bystanders_turn {
	BYSTANDERS_QUIET,
	BYSTANDERS_BUSY,
	BYSTANDERS_WILD,
	BYSTANDERS_TURNS,	/* number of kinds; as a turn, it means "finished" */
};

/* Shared by all processes */
struct bystanders {
	char name[32];		/* of the ring */
	uint32_t turn;
	uint32_t stop;		/* 1 stops the senders, 2 the checkers */
	uint32_t ready;
	uint32_t others;
	uint32_t at[BYSTANDERS_OTHERS];	/* current turn of each misbehaving process */
	pid_t pid[BYSTANDERS_SENDERS + BYSTANDERS_CHECKERS];
	uint64_t sent[BYSTANDERS_SENDERS];
	uint64_t got[BYSTANDERS_CHECKERS];
	uint64_t strange;	/* messages received from misbehaving members */
	uint64_t count[BYSTANDERS_TURNS];	/* messages received, per kind of turn */
	uint64_t ms[BYSTANDERS_TURNS];
	/* Optional: returns true once everything that the test needs has happened */
	bool (*enough)(const struct bystanders *b);
};

/* Returns NULL if the members cannot start. */
struct bystanders *bystanders_start(const char *name);
/*
 * Called by misbehaving process number @no. Waits for the next wild turn, and runs @threads
 * spinning threads during busy turns. Returns false after the last turn.
 */
bool bystanders_wait(struct bystanders *b, unsigned int no, unsigned int threads);
/* Returns true while the turn is wild. */
bool bystanders_wild(const struct bystanders *b);
/*
 * Runs turns for @ms in total, with @others processes that call bystanders_wait(). On a slow
 * machine, it continues until @b->enough returns true.
 */
void bystanders_turns(struct bystanders *b, unsigned int others, unsigned long ms);
/* Returns 0 if all messages were correct. bystanders_text() then reports the rates. */
int bystanders_stop(struct bystanders *b);
/* "120/s alone, 80/s beside busy threads, 78/s beside these (97 % of that)" */
const char *bystanders_text(const struct bystanders *b);

#endif /* SELFTESTS_KMOD_BYSTANDERS_H */
