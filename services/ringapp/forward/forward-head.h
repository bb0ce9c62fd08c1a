/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rewriting of a client's request head for the application */
#ifndef RINGAPP_FORWARD_FORWARD_HEAD_H
#define RINGAPP_FORWARD_FORWARD_HEAD_H

#include "httpd/request.h"

/* @path is the part of req->path after the service name. The caller frees the result. */
GString *forward_head(const struct request *req, const char *path);

#endif /* RINGAPP_FORWARD_FORWARD_HEAD_H */
