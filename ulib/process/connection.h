/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the operations that only a connection needs, on an in-process ring */
#ifndef DMRING_PROCESS_CONNECTION_H
#define DMRING_PROCESS_CONNECTION_H

#include "../backend.h"
#include "../tally.h"

int dmring_process_prepare(struct dmring *member);
bool dmring_process_is_attached(struct dmring *member, __u64 *checked_at);
int dmring_process_take(struct dmring *member, struct record *to);
int dmring_process_remove(struct dmring *member, const struct record *taken);
int dmring_process_read(struct dmring *member, const struct place *before, struct dmring_msg *m);
void dmring_process_find_end(struct dmring *member, struct place *p);
void dmring_process_pause(struct dmring *member, unsigned int kinds, bool is_server);
__u64 dmring_process_room(struct dmring *member, size_t len);
bool dmring_process_has_room(struct dmring *member, __u64 len);
void dmring_process_arm(struct dmring *member, struct sleep *s);
int dmring_process_sleep(struct dmring *member, const struct sleep *s);
__u64 dmring_process_undelivered(struct dmring *member);
void dmring_process_kick(struct dmring *member);

/* jobs.c: the program has read the job with this capability, so it does not return by itself. */
void dmring_process_start_job(struct dmring *member, __u64 cap);

/* faults.c */
struct dmring_tally *dmring_process_tally(struct dmring *member);
/* The number of the member's messages that a test has lost */
__u64 dmring_process_lost(struct dmring *member);
/* Returns 0 if these messages are confirmed, -EAGAIN if they wait for the quorum, or -ECONNRESET */
int dmring_process_outcome(struct dmring *member, __u64 first, __u64 last);

#endif /* DMRING_PROCESS_CONNECTION_H */
