/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The services that a page offers */
#ifndef RINGAPP_MESSAGES_PAGE_OFFER_H
#define RINGAPP_MESSAGES_PAGE_OFFER_H

#include "common/ev/member.h"

/* Set the two members, and zero the rest. */
struct page_offers {
	struct member *page;	/* offers the services */
	struct member *commands;	/* receives the page's commands */
	GQueue list;
};

/*
 * Runs the command "offer", whose reply capability is @cap. Returns 0, -EINPROGRESS if it will
 * reply later, or another -errno with a message in *@reason or dmring_why().
 */
int page_offer_add(struct page_offers *all, const char *service, __u64 cap, const char **reason);

/* Returns 0, or -errno with dmring_why() set. */
int page_offer_withdraw(struct page_offers *all, const char *service);

/* Call after the page has detached. */
void page_offer_clear(struct page_offers *all);

/* Returns the service of a request for the page, or rejects the request and returns NULL. */
const char *page_offer_admit(struct page_offers *all, const struct dmring_msg *request);

#endif /* RINGAPP_MESSAGES_PAGE_OFFER_H */
