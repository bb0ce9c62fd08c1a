/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Formatting and parsing of the body of a state file */
#ifndef RINGD_STATE_STATE_TEXT_H
#define RINGD_STATE_STATE_TEXT_H

#include "core/votes.h"
#include "net/hosts.h"

#define STATE_TEXT_MAX	49152	/* bytes; enough for 128 hosts */

/* Writes @ps, and @h unless NULL, into @text of STATE_TEXT_MAX bytes; returns the length. */
size_t state_text_put(char *text, const struct persistent_state *ps, const struct hosts *h);

/* Parses the NUL-terminated @text, and modifies it. Returns 0, or -EINVAL if it is invalid. */
int state_text_get(char *text, struct persistent_state *ps, struct hosts *h);

#endif /* RINGD_STATE_STATE_TEXT_H */
