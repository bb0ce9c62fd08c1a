/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the names of a multiplexer's services */
#ifndef DMRING_MUX_NAMES_H
#define DMRING_MUX_NAMES_H

#include "mux.h"

void dmring_mux_init_names(struct names *all);
void dmring_mux_free_names(struct names *all);
/* In a child of fork(), where a thread of the parent may have held the locks */
void dmring_mux_reset_name_locks(struct names *all);
/* Has a service of the multiplexer @number? One that is withdrawn loses it to the inbox. */
bool dmring_mux_has_number(struct names *all, __u32 number);
void dmring_mux_forget_number(struct names *all, __u32 number);
/* Copy the offer of the service that has @number to @to. */
void dmring_mux_find_offer(struct names *all, __u32 number, struct offered *to);
/* Copy the binding's name of that service to @to, and return @to. */
const char *dmring_mux_full_name(struct names *all, __u32 number, char to[DMRING_SERVICE_MAX + 1]);

#endif /* DMRING_MUX_NAMES_H */
