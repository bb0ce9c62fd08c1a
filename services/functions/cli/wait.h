/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Waiting for functions to reach their desired state: "ringctl run RING wait" */
#ifndef FUNCTIONS_CLI_WAIT_H
#define FUNCTIONS_CLI_WAIT_H

#include "session.h"

/* Needs an open session. Fails at s->deadline. */
int wait_until_steady(struct session *s);

#endif /* FUNCTIONS_CLI_WAIT_H */
