// SPDX-License-Identifier: GPL-2.0-only
/* Arguments, payloads and timeouts of steps */
#include <err.h>
#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "steps.h"

#define PAYLOAD_PERIOD	251

bool step_strict;

void step_finding(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vwarnx(format, args);
	va_end(args);
	abort();
}

int step_patience(int ms)
{
	return step_strict ? 3 * RIG_WAIT_MS : ms;
}

unsigned int step_count(const struct step *s)
{
	return MIN(ARG(s, COUNT) ?: 1, COUNT_LIMIT);
}

unsigned int step_size(const struct step *s)
{
	return MIN(ARG(s, SIZE), SIZE_LIMIT);
}

unsigned int step_ms(const struct step *s)
{
	return MIN(ARG(s, MS), MS_LIMIT);
}

void step_copy_name(char *field, uint32_t name, size_t size)
{
	memcpy(field, program_name(name), strnlen(program_name(name), size));
}

void step_patch_words(const struct step *s, void *to, size_t size)
{
	size_t words = size / sizeof(uint32_t);
	unsigned int i;

	for (i = 0; words && i < s->patches; i++) {
		uint32_t value = s->patch[i].value;

		memcpy((char *)to + s->patch[i].at % words * sizeof(value), &value, sizeof(value));
	}
}

static void interrupted(int signal)
{
}

/* libFuzzer uses SIGALRM and the interval timer. */
void step_interrupt(unsigned int ms)
{
	struct sigevent event = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGRTMIN };
	const struct timespec period = { ms / 1000, ms % 1000 * 1000000L };
	const struct sigaction action = { .sa_handler = interrupted };
	static pid_t owner;	/* a child does not inherit the timer */
	static timer_t timer;

	if (owner != getpid() && (sigaction(SIGRTMIN, &action, NULL) ||
				  timer_create(CLOCK_MONOTONIC, &event, &timer)))
		err(EXIT_FAILURE, "cannot create a timer");
	owner = getpid();
	timer_settime(timer, 0, &(struct itimerspec){ period, period }, NULL);
}

const void *step_payload(size_t size)
{
	static uint8_t pattern[SIZE_LIMIT + PAYLOAD_PERIOD];
	static size_t filled;

	for (; filled < size + PAYLOAD_PERIOD; filled++)
		pattern[filled] = filled % PAYLOAD_PERIOD;
	return pattern + size % PAYLOAD_PERIOD;
}

int step_check_payload(const struct step *s, const void *data, size_t size)
{
	if (step_strict && (size != step_size(s) || memcmp(data, step_payload(size), size)))
		return -EBADMSG;
	return 0;
}
