/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reading the output of another program */
#ifndef CTL_HEALTH_CAPTURE_H
#define CTL_HEALTH_CAPTURE_H

#include <stdbool.h>

/*
 * Runs @argv, and returns its stdout and stderr for free(), without a final newline. If it cannot
 * be started, that is the text. *@ok: it has exited with status 0.
 */
char *capture_output(char *const *argv, bool *ok);

#endif /* CTL_HEALTH_CAPTURE_H */
