// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The table of ringctl's objects
 */
#include "ringctl.h"

static const char *const up_flags[] = { "-n", "--dry-run", "--configured", NULL };
static const char *const health_flags[] = { "--metrics", NULL };
static const char *const ports_flags[] = { "--nft", NULL };

#define OBJECT(word, text, ...) \
	{ .name = #word, .summary = (text), .verbs = word##_verbs, __VA_ARGS__ }

/* In the order of "ringctl --help" */
const struct object objects_all[] = {
	OBJECT(init, "configure a new cluster"),
	OBJECT(ring, "add, change and show rings"),
	OBJECT(send, "broadcast lines as messages"),
	OBJECT(recv, "print received messages"),
	OBJECT(call, "send requests to a service"),
	OBJECT(serve, "run a command per request"),
	OBJECT(bench, "measure rate and latency"),
	OBJECT(health, "check rings, name problems", .flags = health_flags),
	OBJECT(top, "watch the whole ring live"),
	OBJECT(monitor, "print events as they occur"),
	OBJECT(member, "show or evict local members"),
	OBJECT(topic, "show the subscriptions"),
	OBJECT(service, "show or reserve services"),
	OBJECT(group, "declare or show queue groups"),
	OBJECT(status, "show what members report"),
	OBJECT(host, "show, probe or drain hosts"),
	OBJECT(proxy, "show or elect a host's proxy"),
	OBJECT(peer, "set other hosts' addresses"),
	OBJECT(view, "show or change the host list"),
	OBJECT(up, "apply a configuration file", .flags = up_flags),
	{ .name = "down", .summary = "delete the rings of a file", .verbs = up_down_verbs },
	OBJECT(key, "create or rotate a secret key"),
	OBJECT(ports, "list ports for a firewall", .flags = ports_flags),
	OBJECT(shutdown, "leave rings before a reboot"),
	OBJECT(container, "share rings with containers"),
	OBJECT(module, "reload the kernel module"),
	OBJECT(table, "use a key-value table", .external = true),
	OBJECT(run, "keep programs running", .external = true),
	OBJECT(logs, "print those programs' output", .external = true),
	{ }
};
