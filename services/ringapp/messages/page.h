/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A web page as a member. Its services and status last as long as its event stream. */
#ifndef RINGAPP_MESSAGES_PAGE_H
#define RINGAPP_MESSAGES_PAGE_H

#include "httpd/sse.h"
#include "filter.h"

struct page;

/*
 * Sends the client its session details. The page's commands change the stream's @filter. On
 * failure, ends the stream and returns NULL.
 */
struct page *page_open(struct sse *sse, struct filter *filter);

/* Call when the page's stream has closed. */
void page_close(struct page *p);

#endif /* RINGAPP_MESSAGES_PAGE_H */
