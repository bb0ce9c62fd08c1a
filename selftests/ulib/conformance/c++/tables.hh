/* SPDX-License-Identifier: GPL-2.0-only */
/* The interface between driver.cc and tables.cc */
#ifndef CONFORMANCE_TABLES_HH
#define CONFORMANCE_TABLES_HH

#include "json.hh"

/* driver.cc: prints @event with a new task, and runs that task. Throws the task's failure */
void steer(json event);

/* tables.cc: returns false if @command is not one of tables. */
bool perform_on_table(const json &command, json &result);

#endif /* CONFORMANCE_TABLES_HH */
