// SPDX-License-Identifier: GPL-2.0-or-later
/* The options that all hosts of a ring should have in common, but that nothing enforces */
#include <stdio.h>

#include "common/conf/config.h"
#include "core/coordinator.h"
#include "ring.h"

#define REFRESH_INTERVAL	(1000 * DMRING_NS_PER_MS)
#define OPTION_SIZE		32

static void take_from_kernel(struct settings *s, const struct kernel_ring *r)
{
	s->value[SETTING_LAG] = r->lag_ms;
	s->value[SETTING_SLOW] = r->slow;
	s->value[SETTING_SLOW_MS] = r->slow == DMRING_SLOW_EVICT ? r->slow_ms : 0;
}

/* The same user may have different IDs on two hosts, so only the names count. */
static u32 hash_names(const struct reservations *reserved)
{
	const char *at;
	unsigned int i;
	u32 hash = 0;

	for (i = 0; i < reserved->count; i++) {
		for (at = reserved->entry[i].name; *at; at++)
			hash = hash * 31 + (u8)*at;
		hash *= 31;
	}
	return hash;
}

void settings_configure(struct managed_ring *mr, const struct conf_ring *conf,
			const struct kernel_ring *r)
{
	struct settings *s = &mr->c->cfg.settings;

	s->count = SETTINGS;
	s->value[SETTING_PARTITION] = conf->continues;
	s->value[SETTING_SLOW_HOST] = conf->excludes_slow;
	s->value[SETTING_RESERVE] = hash_names(&conf->reserved);
	take_from_kernel(s, r);
}

void settings_refresh(struct managed_ring *mr)
{
	struct kernel_ring r;

	/* Each member that attaches causes an event, too. */
	if (!mr->settings_stale || loop_now() < mr->settings_at)
		return;
	mr->settings_at = loop_now() + REFRESH_INTERVAL;

	/* The coordinator's own request reports the error. */
	if (kernel_ring_get(&mr->daemon->kernel, mr->name, &r))
		return;

	take_from_kernel(&mr->c->cfg.settings, &r);
	mr->settings_stale = false;
}

/* Writes the option as in a "ring" line. */
static void format_option(char text[OPTION_SIZE], enum setting which, u32 value)
{
	switch (which) {
	case SETTING_LAG:
		snprintf(text, OPTION_SIZE, "lag %u%s", value, value ? "ms" : "");
		break;
	case SETTING_SLOW:
		snprintf(text, OPTION_SIZE, "slow %s", value == DMRING_SLOW_EVICT ? "evict" :
			 value == DMRING_SLOW_BLOCK ? "block" : "drop");
		break;
	case SETTING_SLOW_MS:
		snprintf(text, OPTION_SIZE, "slow evict %ums", value);
		break;
	case SETTING_PARTITION:
		snprintf(text, OPTION_SIZE, "partition %s", value ? "continue" : "stop");
		break;
	default:
		snprintf(text, OPTION_SIZE, "slow-host %s", value ? "exclude" : "keep");
	}
}

static void describe(char text[SETTINGS_TEXT_SIZE], enum setting which, u32 other, u32 own)
{
	char theirs[OPTION_SIZE], ours[OPTION_SIZE];

	if (which == SETTING_RESERVE) {
		snprintf(text, SETTINGS_TEXT_SIZE, "other \"reserve\" lines than this host");
		return;
	}

	format_option(theirs, which, other);
	format_option(ours, which, own);
	snprintf(text, SETTINGS_TEXT_SIZE, "\"%s\", but this host has \"%s\"", theirs, ours);
}

bool settings_differ(const struct report *other, const struct report *own,
		     char text[SETTINGS_TEXT_SIZE])
{
	const struct settings *a = &other->settings, *b = &own->settings;
	bool both_list_peers = other->wants != WANTS_ANY && own->wants != WANTS_ANY;
	u8 i;

	for (i = 0; i < min(a->count, b->count); i++) {
		/* A file without "peer" lines cannot have "slow-host exclude". */
		if (a->value[i] == b->value[i] || (i == SETTING_SLOW_HOST && !both_list_peers))
			continue;

		describe(text, i, a->value[i], b->value[i]);
		return true;
	}
	return false;
}
