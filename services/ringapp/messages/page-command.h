/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The format of a page's commands, and the ones that a ticket allows. No I/O. */
#ifndef RINGAPP_MESSAGES_PAGE_COMMAND_H
#define RINGAPP_MESSAGES_PAGE_COMMAND_H

#include "common/proto/json-field.h"
#include "auth/ticket.h"

/* One line of JSON, followed by data */
struct page_command {
	struct json_object *args;	/* or NULL */
	const char *op;			/* in @args; "" if absent */
	const char *data;		/* in the text */
	size_t len;
};

/* Returns a static error message or NULL. In both cases, the caller releases c->args. */
const char *page_command_read(struct page_command *c, const char *text, size_t len);

/* Is @c a valid "send" or "publish"? The lengths of its messages then match its data. */
bool page_command_is_batch(const struct page_command *c);

/* Message @i of a batch: returns its length, including the topic of *@topic_len bytes. */
size_t page_command_message(const struct page_command *c, size_t i, size_t *topic_len);

/* The number of messages in a batch */
size_t page_command_count(const struct page_command *c);

/* Both return NULL if @t allows the command or is NULL; otherwise a message for g_free(). */
char *page_command_check(const struct page_command *c, const struct ticket *t);
char *page_command_check_text(const char *text, size_t len, const struct ticket *t);

#endif /* RINGAPP_MESSAGES_PAGE_COMMAND_H */
