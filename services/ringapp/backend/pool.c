// SPDX-License-Identifier: GPL-2.0-or-later
/* Idle keep-alive connections to the application */
#include "pool.h"

#define IDLE_MAX	128

static struct wire *idle[IDLE_MAX];
static unsigned int count;

/* Input can only be a second response to the last request. No other client may get it. */
static size_t run(struct wire *w, const char *data, size_t len)
{
	unsigned int i = 0;

	if (!len && !w->eof && !w->error)
		return 0;
	while (idle[i] != w)
		i++;
	memmove(idle + i, idle + i + 1, (--count - i) * sizeof(*idle));
	wire_close(w);
	return 0;
}

struct wire *pool_get(void)
{
	while (count && ev_is_pending(&idle[count - 1]->readable))
		wire_close(idle[--count]);
	return count ? idle[--count] : NULL;
}

void pool_put(struct wire *w)
{
	if (count == IDLE_MAX) {
		wire_close(w);
		return;
	}
	wire_set_owner(w, run, NULL, 1);
	idle[count++] = w;
}

void pool_clear(void)
{
	while (count)
		wire_close(idle[--count]);
}
