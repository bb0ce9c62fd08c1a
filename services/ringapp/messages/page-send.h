/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Batched sending of a page's messages, with deduplication of retries */
#ifndef RINGAPP_MESSAGES_PAGE_SEND_H
#define RINGAPP_MESSAGES_PAGE_SEND_H

#include "common/ev/member.h"
#include "page-command.h"

/* Executes the command "send" or "publish", and replies to @cap. */
void batch_send(struct member *m, __u64 cap, const struct page_command *c);

#endif /* RINGAPP_MESSAGES_PAGE_SEND_H */
