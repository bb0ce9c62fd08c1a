/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Killing all descendants of this process, also those whose parents have exited */
#ifndef CTL_TABLE_REAPER_H
#define CTL_TABLE_REAPER_H

/* Adopts orphans from now on. Children that exist already are spared. Returns an exit_status. */
int reaper_start(void);

/* Returns when all descendants have ended. Those that cannot be killed are waited for. */
void reaper_kill_all(void);

#endif /* CTL_TABLE_REAPER_H */
