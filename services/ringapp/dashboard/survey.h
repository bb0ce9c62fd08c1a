/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The background queries behind "health" in "?status" */
#ifndef RINGAPP_DASHBOARD_SURVEY_H
#define RINGAPP_DASHBOARD_SURVEY_H

#include "common/ev/member.h"

/* From now on, each status snapshot has "health". The timer rests while @witness is detached. */
void survey_start(struct member *witness);

#endif /* RINGAPP_DASHBOARD_SURVEY_H */
