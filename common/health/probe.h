/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Liveness and readiness of this host, for "ringctl host" and for ringapp
 *
 * Both functions are thread-safe, and block for as long as dmring-host hangs. They return 0, or a
 * negative errno with a message in @why, which has ERRMSG_SIZE bytes.
 */
#ifndef COMMON_HEALTH_PROBE_H
#define COMMON_HEALTH_PROBE_H

#include "common/netlink/genl.h"

/* Fails only for faults of this host's own programs, which a restart of the host corrects. */
int probe_live(request_dump_fn dump, char *why);

/*
 * Can programs on this host use the ring @only and its table? NULL stands for all rings. A ring
 * that a rolling restart is still adding passes.
 */
int probe_ready(request_dump_fn dump, const char *only, char *why);

#endif /* COMMON_HEALTH_PROBE_H */
