// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The table of ringctl's objects
 */
#include "ringctl.h"

static const char *const up_flags[] = { "-n", "--dry-run", "--configured", NULL };
static const char *const health_flags[] = { "--metrics", NULL };
static const char *const ports_flags[] = { "--nft", NULL };

#define OBJECT(word, ...) { .name = #word, .verbs = word##_verbs, __VA_ARGS__ }

const struct object objects_all[] = {
	OBJECT(init),
	OBJECT(ring),
	OBJECT(peer),
	OBJECT(member),
	OBJECT(proxy),
	OBJECT(view),
	OBJECT(host),
	OBJECT(health, .flags = health_flags),
	OBJECT(ports, .flags = ports_flags),
	OBJECT(topic),
	OBJECT(service),
	OBJECT(status),
	OBJECT(monitor),
	OBJECT(send),
	OBJECT(recv),
	OBJECT(call),
	OBJECT(serve),
	OBJECT(table, .external = true),
	OBJECT(run, .external = true, .command = true),
	OBJECT(logs, .external = true),
	OBJECT(up, .flags = up_flags),
	{ .name = "down", .verbs = up_down_verbs },
	OBJECT(shutdown),
	OBJECT(key),
	{ }
};
