/* SPDX-License-Identifier: GPL-2.0-or-later */
/* POST /RING: sending the body as one message */
#ifndef RINGAPP_MESSAGES_POST_H
#define RINGAPP_MESSAGES_POST_H

#include "httpd/request.h"

void post_open(struct request *req);

#endif /* RINGAPP_MESSAGES_POST_H */
