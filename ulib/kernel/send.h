/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the operations that send on a kernel ring */
#ifndef DMRING_KERNEL_SEND_H
#define DMRING_KERNEL_SEND_H

#include "../backend.h"

int dmring_member_reserve(struct dmring *r, size_t len, void **buf);
int dmring_member_commit(struct dmring *r, size_t len);
void dmring_member_discard(struct dmring *r);
int dmring_member_send(struct dmring *r, const void *topic, size_t topic_len, const void *data,
		       size_t len, __u32 headers);
int dmring_member_request(struct dmring *r, const struct dmring_in_request *q, const void *data,
			  size_t len);
int dmring_member_reply(struct dmring *r, const struct dmring_in_reply *p, const void *data,
			size_t len);

#endif /* DMRING_KERNEL_SEND_H */
