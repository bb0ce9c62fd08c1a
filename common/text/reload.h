/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The file by which "ringctl module reload" tells open tables that their deleted rings return */
#ifndef COMMON_TEXT_RELOAD_H
#define COMMON_TEXT_RELOAD_H

/* It exists while the command runs. */
#define RELOAD_FILE	"/run/dmring-reload"

#endif /* COMMON_TEXT_RELOAD_H */
