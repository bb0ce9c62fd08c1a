/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Regular checks that the clients of streams and connections still have access */
#ifndef RINGAPP_RECHECK_H
#define RINGAPP_RECHECK_H

void recheck_start(void);

/* Checks now, and from now on, whether another worker has replaced this one's access rules. */
void recheck_as_retired(void);

#endif /* RINGAPP_RECHECK_H */
