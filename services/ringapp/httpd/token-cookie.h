/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The pass: a cookie that stands for the token, so that the assets and links of a page work */
#ifndef RINGAPP_HTTPD_TOKEN_COOKIE_H
#define RINGAPP_HTTPD_TOKEN_COOKIE_H

#include "request.h"

#define PASS_PREFIX	"dmring-pass-"

/* The gateway must have a token for both. */
bool pass_is_sent(const struct request *req);
void pass_add_to_response(struct request *req);

#endif /* RINGAPP_HTTPD_TOKEN_COOKIE_H */
