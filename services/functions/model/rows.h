/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Status rows for "ringctl run" and the dashboard. No row reveals a command or an environment. */
#ifndef FUNCTIONS_MODEL_ROWS_H
#define FUNCTIONS_MODEL_ROWS_H

#include "layout.h"

/* Each returns a new JSON array. @only selects one function; NULL selects all. */
struct json_object *rows_of_instances(const struct layout *l, const char *only);
struct json_object *rows_of_alerts(const struct model *m, const char *only);
struct json_object *rows_of_hosts(const struct layout *l);

/* "function", "count" and "running" of each function */
struct json_object *rows_of_functions(const struct layout *l);

#endif /* FUNCTIONS_MODEL_ROWS_H */
