/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the names of a multiplexer's services */
#ifndef DMRING_MUX_NAMES_H
#define DMRING_MUX_NAMES_H

#include "mux.h"

void dmring_mux_init_names(struct names *all);
void dmring_mux_free_names(struct names *all);
/* Copy the name of the service that has @number to @to, which has DMRING_NAME_SIZE bytes. */
void dmring_mux_copy_name(struct names *all, __u32 number, char *to);

#endif /* DMRING_MUX_NAMES_H */
