// SPDX-License-Identifier: GPL-2.0-only
/* One direction of a link: a queue that delays, loses and paces frames, and keeps their order */
#include <stdlib.h>
#include <sys/param.h>

#include "selftests/lib/random.h"
#include "wire.h"

/* The buffer in front of a rate limit. A frame that would wait longer is dropped. */
#define BUFFER_NS	(50 * NS_PER_MS)

void shaper_init(struct shaper *shaper, double base_delay_ms, uint64_t seed)
{
	*shaper = (struct shaper){ .base_delay_ms = base_delay_ms, .random = seed };
	STAILQ_INIT(&shaper->frames);
}

/* Returns a number from 0 up to, but not including, @limit. */
static double uniform(struct shaper *shaper, double limit)
{
	return limit * (uint32_t)next_random(&shaper->random) / (UINT32_MAX + 1.0);
}

static bool loses(struct shaper *shaper, const struct frame *frame)
{
	double tcp_percent = frame_is_tcp(frame) ? shaper->setting[TCP_LOSS_PERCENT] : 0;

	return uniform(shaper, 100) < shaper->setting[LOSS_PERCENT] + tcp_percent;
}

static void enqueue(struct shaper *shaper, struct frame *frame, int64_t now)
{
	const double *setting = shaper->setting;
	double delay_ms = shaper->base_delay_ms + setting[DELAY_MS];

	if (loses(shaper, frame) || shaper->busy_until > now + BUFFER_NS) {
		free(frame);
		return;
	}

	shaper->busy_until = MAX(shaper->busy_until, now);
	if (setting[RATE_MBIT])
		shaper->busy_until += (int64_t)(frame->len * 8000 / setting[RATE_MBIT]);

	delay_ms += uniform(shaper, setting[JITTER_MS]);
	frame->due = shaper->busy_until + (int64_t)(delay_ms * NS_PER_MS);
	STAILQ_INSERT_TAIL(&shaper->frames, frame, queue);
}

/* Takes ownership of @frame, which has arrived at the time @now. */
void shaper_put(struct shaper *shaper, struct frame *frame, int64_t now)
{
	bool needs_segments = shaper->setting[LOSS_PERCENT] || shaper->setting[TCP_LOSS_PERCENT] ||
			      shaper->setting[RATE_MBIT];
	struct frame *segment;

	if (!needs_segments || !frame_has_segments(frame)) {
		enqueue(shaper, frame, now);
		return;
	}

	for (unsigned int i = 0; (segment = frame_segment(frame, i)); i++)
		enqueue(shaper, segment, now);
	free(frame);
}

/* Returns when the oldest frame leaves, or NEVER if there is none. */
int64_t shaper_due(const struct shaper *shaper)
{
	return STAILQ_EMPTY(&shaper->frames) ? NEVER : STAILQ_FIRST(&shaper->frames)->due;
}

/* Removes the oldest frame, which must exist. The caller owns it. */
struct frame *shaper_get(struct shaper *shaper)
{
	struct frame *frame = STAILQ_FIRST(&shaper->frames);

	STAILQ_REMOVE_HEAD(&shaper->frames, queue);
	return frame;
}
