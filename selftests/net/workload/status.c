// SPDX-License-Identifier: GPL-2.0-only
/*
 * Members that publish and read statuses
 *
 *	workload status -c COUNT -s FIRST RING
 *		Attaches COUNT members, whose states count up from FIRST. Each line of stdin sets
 *		the progress: "all 7", or "one 7" for the first member only. "end" ends the members.
 *	workload statuses RING
 *		Prints the status of every member, one per line.
 */
#include "workload.h"

static void set_status(struct dmring *r, uint32_t index, uint32_t progress, const char *suffix)
{
	char text[40];

	snprintf(text, sizeof(text), "member %u%s", opt.id + index, suffix);
	check(dmring_status_set(r, opt.id + index, progress, text), "set the status");
}

int verb_status(void)
{
	struct dmring **members = rig_shared(opt.count * sizeof(struct dmring *));
	unsigned int progress;
	char which[4];

	for (uint32_t i = 0; i < opt.count; i++) {
		members[i] = attach(DMRING_SEND_ONLY, 4096);
		set_status(members[i], i, 0, "");
	}
	puts("set");
	while (scanf("%3s", which) == 1 && strcmp(which, "end") && scanf("%u", &progress) == 1) {
		for (uint32_t i = 0; i < (strcmp(which, "all") ? 1 : opt.count); i++)
			set_status(members[i], i, progress, " again");
		printf("%s %u at %lu\n", which, progress, unix_ms());
	}
	return 0;
}

static int print_status(const struct dmring_member_status *s, void *unused)
{
	return printf("%u %u %u %u %s\n", s->node, s->member, s->state, s->progress, s->text) < 0;
}

int verb_statuses(void)
{
	struct dmring *r = attach_rpc(0);

	check(dmring_status_each(r, print_status, NULL), "read the statuses");
	return check(dmring_detach(r), "detach");
}
