/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "ring NAME like BASE": a ring that takes its hosts, key, quorum and ports from a base ring */
#ifndef COMMON_CONF_LIKE_H
#define COMMON_CONF_LIKE_H

struct conf;
struct conf_ring;

/*
 * For the parser, when it has read all lines: sets @ring->base, and adds the inherited options to
 * @ring->nest. Logs errors and returns an enum exit_status.
 */
int conf_like_link(const struct conf *f, struct conf_ring *ring);

/* The whole configuration of @ring, with the addresses resolved so far. It borrows all pointers. */
struct conf_ring conf_like_expand(const struct conf_ring *ring);

#endif /* COMMON_CONF_LIKE_H */
