/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Output of "ringctl run RING show" and "hosts" */
#ifndef FUNCTIONS_CLI_SHOW_H
#define FUNCTIONS_CLI_SHOW_H

#include "session.h"

/* Both need an open session. */
int show_instances(const struct session *s);
int show_hosts(const struct session *s);

/* One JSON object with the lists "agents", "functions" and "alerts" */
int show_health(const struct session *s);

#endif /* FUNCTIONS_CLI_SHOW_H */
