/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The lists of all hosts of a ring */
#ifndef CTL_SURVEY_SURVEY_H
#define CTL_SURVEY_SURVEY_H

#include "common/cli/args.h"
#include "common/client/host-lists.h"
#include "common/proto/json-parse.h"

/*
 * fetch.c: A survey from ringd, or else of this host alone
 */

/*
 * Returns a new response to "survey" for the set @lists. If ringd cannot make it, the response has
 * only this host, and "is_local":true. Its "alone" then says why, unless the ring has no network.
 * A failure has only "error". Blocks, and logs nothing; any thread may call it.
 */
struct json_object *survey_fetch(const char *ring, unsigned int lists);

/*
 * show.c: The option "all-hosts" of "member show" and the like
 */

extern const struct arg_spec survey_show_options[];

/* Is the option among the arguments of such a verb? */
bool survey_show_is_wanted(const struct args *w);

/*
 * Runs the verb for @list. @print_more may be NULL; it gets the survey after the text of the list.
 * Returns an enum exit_status.
 */
int survey_show(struct args *w, enum survey_list list, void (*print_more)(struct json_object *));

#endif /* CTL_SURVEY_SURVEY_H */
