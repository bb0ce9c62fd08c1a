/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The root-only control ring of a ring with functions; see also ring/share.h */
#ifndef RINGD_FUNCTIONS_RING_H
#define RINGD_FUNCTIONS_RING_H

#include "common/conf/config.h"

/*
 * Derives the configuration of the control ring from @conf, with the addresses resolved so far.
 * @control borrows @name and the strings of @conf until functions_ring_free().
 */
void functions_ring_derive(struct conf_ring *control, const char *name,
			   const struct conf_ring *conf);
void functions_ring_free(struct conf_ring *control);

#endif /* RINGD_FUNCTIONS_RING_H */
