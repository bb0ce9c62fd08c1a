// SPDX-License-Identifier: GPL-2.0-or-later
/* Idle keep-alive connections to the application */
#include "sidecar.h"

#define IDLE_MAX	128
#define SWEEP_S		0.1	/* short, because an idle connection blocks a serial server */

static struct wire *idle[IDLE_MAX];	/* the most recently used one is last */
static unsigned int count;
static unsigned int unused;	/* the first @unused entries are idle since the last sweep */
static struct ev_timer sweep;

static void close_at(unsigned int i)
{
	wire_close(idle[i]);
	memmove(idle + i, idle + i + 1, (--count - i) * sizeof(*idle));
	unused -= i < unused;
}

static void on_sweep(struct ev_loop *loop, struct ev_timer *w, int events)
{
	while (unused)
		close_at(0);
	unused = count;
	if (!count)
		ev_timer_stop(loop, w);
}

/* Closes an idle connection on any input. That is a stray response, which no client may get. */
static size_t run(struct wire *w, const char *data, size_t len)
{
	unsigned int i = 0;

	if (!len && !w->eof && !w->error)
		return 0;
	while (idle[i] != w)
		i++;
	close_at(i);
	return 0;
}

struct wire *pool_get(void)
{
	while (count && ev_is_pending(&idle[count - 1]->readable))
		close_at(count - 1);
	if (!count)
		return NULL;
	count--;
	unused = MIN(unused, count);
	return idle[count];
}

void pool_put(struct wire *w)
{
	if (count == IDLE_MAX) {
		wire_close(w);
		return;
	}
	wire_set_owner(w, run, NULL, 1);
	idle[count++] = w;
	if (ev_is_active(&sweep))
		return;
	ev_timer_init(&sweep, on_sweep, SWEEP_S, SWEEP_S);
	ev_timer_start(EV_DEFAULT, &sweep);
}

void pool_clear(void)
{
	while (count)
		close_at(count - 1);
}
