/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Batched sending of a page's messages, with deduplication of retries */
#ifndef RINGAPP_MESSAGES_BATCH_H
#define RINGAPP_MESSAGES_BATCH_H

#include "common/ev/json-util.h"
#include "common/ev/member.h"

/* Executes the command "send" or "publish" for the messages in @data, and replies to @cap. */
void batch_send(struct member *m, __u64 cap, struct json_object *command, const char *data,
		size_t len);

#endif /* RINGAPP_MESSAGES_BATCH_H */
