/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: the payload of a reply that has an error
 *
 *   payload = message [ NUL kind headers "\n" ]
 *   message = [ code ": " ] text
 *   kind    = ":" if the message has a code, else " "
 *
 * The message comes first, so that a client of release 1.4 can display it. It stands alone if it is
 * shorter than DMRING_WHY_SIZE and there are no headers. It then has a code only with
 * DMRING_EAPPLICATION.
 *
 * The ring cuts a payload that does not fit its client. A longer one therefore always has the tail,
 * whose last line is empty, so that the client can mark the cut.
 */
#ifndef DMRING_FAILURE_H
#define DMRING_FAILURE_H

#include <errno.h>

#include <dmring.h>

#define FAILURE_PAYLOAD_MAX \
	(DMRING_ERROR_CODE_MAX + DMRING_ERROR_TEXT_MAX + DMRING_HEADERS_MAX + 5)

/* A reply with the positive @error, and a payload of @len bytes */
struct failure_reply {
	int error;
	size_t len;
	char payload[FAILURE_PAYLOAD_MAX + 1];
};

/* An application error that has lost its code is the result of the handler's own call. */
static inline int errno_without_code(int error)
{
	return error == DMRING_EAPPLICATION || error == -DMRING_EAPPLICATION ? EREMOTEIO : error;
}

/* The arguments are those of dmring_refuse_with(). Returns 0, -EINVAL or -EMSGSIZE. */
int dmring_failure_encode(struct failure_reply *to, int error, const char *code, const char *text,
			  const char *headers);

/* Store "CODE: TEXT" of a payload in @to, as one line. */
void dmring_failure_summary(char *to, size_t size, const void *payload, size_t len);

#endif /* DMRING_FAILURE_H */
