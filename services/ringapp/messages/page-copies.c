// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The copies of a page's command that wait for one result
 *
 * A page retries a command when its connection breaks. The retry can take another gateway, and
 * overtake the original. So any copy may be the one that the page waits for, and all get a reply.
 */
#include "messages.h"

void page_copies_add(struct page_copies *p, struct member *m, __u64 cap)
{
	if (p->count == PAGE_COPIES_MAX) {
		member_refuse(m, p->caps[0], ECANCELED,
			      "the page has repeated this command too often");
		p->count--;
		memmove(p->caps, p->caps + 1, p->count * sizeof(*p->caps));
	}

	p->caps[p->count++] = cap;
}

void page_copies_answer(struct page_copies *p, struct member *m, int err, const char *text)
{
	for (unsigned int i = 0; m->r && i < p->count; i++) {
		if (err)
			member_refuse(m, p->caps[i], err, text);
		else
			member_reply(m, p->caps[i], text, strlen(text));
	}

	p->count = 0;
}
