/* SPDX-License-Identifier: GPL-2.0-only */
/* The state of a host's rings, from all netlink dumps */
#ifndef FUZZ_KERNEL_SNAPSHOT_H
#define FUZZ_KERNEL_SNAPSHOT_H

#include <stdbool.h>
#include <stdint.h>

#define SNAPSHOT_VALUES	4096

/* It omits the attributes that change by themselves, such as durations and link states. */
struct snapshot {
	unsigned int count;
	struct snapshot_value {
		uint16_t object;
		uint16_t attr;
		uint16_t inner;		/* in a nest, or 0 */
		uint64_t value;		/* a number, or a hash of anything longer */
	} values[SNAPSHOT_VALUES];
};

void snapshot_take(struct snapshot *s, unsigned int host);
void snapshot_ignore_member_memory(struct snapshot *s);
/* Returns a description of the first difference, valid until the next call; or NULL. */
const char *snapshot_compare(const struct snapshot *before, const struct snapshot *after);

#endif /* FUZZ_KERNEL_SNAPSHOT_H */
