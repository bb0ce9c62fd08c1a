/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: headers inside the library
 *
 * Below the public functions, the length of a record counts its headers, and its flags have their
 * length in HEADERS_MASK. Programs see neither. Only the member of a connection receives
 * headers; inbox.c and kernel/copy.h separate them from the payload.
 */
#ifndef DMRING_HEADERS_H
#define DMRING_HEADERS_H

#include <stdlib.h>

#include <linux/dmring.h>

/* Messages use the kernel's encoding for requests and replies too. */
#define HEADERS_MASK		DMRING_CALL_HEADERS_MASK
#define HEADERS_LEN(flags)	DMRING_CALL_HEADERS_LEN(flags)
#define HEADERS_FLAGS(len)	DMRING_CALL_HEADERS_FLAGS(len)

/* A text is checked faster if its buffer has so many bytes from its NUL on. */
#define HEADERS_SLACK		16

/**
 * struct dmring_body - a payload with its headers, ready to be sent
 * @len: length of @data, with the headers
 * @flags: HEADERS_FLAGS(); 0 if there are no headers
 * @copy: the memory of @data if it is allocated, or else NULL
 */
struct dmring_body {
	const void *data;
	size_t len;
	__u32 flags;
	char *copy;
};

/* Memory on the caller's stack, so that a small body needs no allocation */
struct dmring_body_space {
	char bytes[4000];
};

/* @headers may be NULL. Returns 0, -EINVAL or -EMSGSIZE. */
int dmring_check_headers(const char *headers);

/* The part of dmring_body_init() for @headers that are not empty */
int dmring_body_add_headers(struct dmring_body *b, struct dmring_body_space *space,
			    const char *headers);

/*
 * @headers may be NULL. @space must live as long as @b. Returns 0, -EINVAL, -EMSGSIZE or -ENOMEM;
 * @b may be freed in any case.
 */
static inline int dmring_body_init(struct dmring_body *b, struct dmring_body_space *space,
				   const void *data, size_t len, const char *headers)
{
	*b = (struct dmring_body){ .data = data, .len = len };
	return headers && *headers ? dmring_body_add_headers(b, space, headers) : 0;
}

static inline void dmring_body_free(struct dmring_body *b)
{
	if (b->copy)
		free(b->copy);
}

/* Empty the received @text unless it is valid. Any member can write any bytes there. */
void dmring_headers_sanitize(char *text);
/* The same for a text with HEADERS_SLACK */
void dmring_headers_sanitize_fast(char *text);

#endif /* DMRING_HEADERS_H */
