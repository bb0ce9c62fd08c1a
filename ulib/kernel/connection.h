/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the operations that only a connection needs, on a kernel ring */
#ifndef DMRING_KERNEL_CONNECTION_H
#define DMRING_KERNEL_CONNECTION_H

#include "../backend.h"

int dmring_member_prepare(struct dmring *member);
bool dmring_member_is_attached(struct dmring *member, __u64 *checked_at);
int dmring_member_take(struct dmring *member, struct record *to);
int dmring_member_remove(struct dmring *member, const struct record *taken);
int dmring_member_read(struct dmring *member, const struct place *before, struct dmring_msg *m);
void dmring_member_find_end(struct dmring *member, struct place *p);
bool dmring_member_has_request(struct dmring *member, __u32 handle);
void dmring_member_pause(struct dmring *member, unsigned int kinds, bool is_server);
__u64 dmring_member_room(struct dmring *member, size_t len);
bool dmring_member_has_room(struct dmring *member, __u64 need);
int dmring_member_submit_shared(struct dmring *member);
void dmring_member_arm(struct dmring *member, struct sleep *s);
int dmring_member_sleep(struct dmring *member, const struct sleep *s);
__u64 dmring_member_undelivered(struct dmring *member);
void dmring_member_kick(struct dmring *member);

#endif /* DMRING_KERNEL_CONNECTION_H */
