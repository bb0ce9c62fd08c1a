/* SPDX-License-Identifier: GPL-2.0-or-later */
/* GET /RING: the ring's messages as server-sent events */
#ifndef RINGAPP_MESSAGES_STREAM_H
#define RINGAPP_MESSAGES_STREAM_H

#include "httpd/request.h"

void stream_init(void);
void stream_open(struct request *req);

#endif /* RINGAPP_MESSAGES_STREAM_H */
