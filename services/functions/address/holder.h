/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The work of the process that holds a floating address
 *
 * The address exists exactly as long as this process, so whatever fences the program also fences
 * the address. No code has to run to remove it. See Documentation/internals/functions.rst.
 */
#ifndef FUNCTIONS_ADDRESS_HOLDER_H
#define FUNCTIONS_ADDRESS_HOLDER_H

#include "neighbour.h"

/**
 * struct holder - initialize with zeros
 * @announcements: how many are still to be sent
 * @outage: for how many consecutive checks the address or its uplink has been unusable
 */
struct holder {
	struct prefix prefix;
	const struct neighbour_ops *ops;
	struct neighbour neighbour;
	unsigned int announcements;
	unsigned int outage;
};

/* These return a negative errno with a message in @why, which has ERRMSG_SIZE bytes. */

/* Adds the address @text to this host. Returns 0 when a program can bind to it. */
int holder_start(struct holder *h, const char *text, char *why);

/* Announces the address and answers for it. Returns only when it has become unreachable. */
int holder_run(struct holder *h, char *why);

#endif /* FUNCTIONS_ADDRESS_HOLDER_H */
