/* SPDX-License-Identifier: GPL-2.0-only */
/* What all callers of OpenSSL share */
#ifndef HOST_SHIM_OPENSSL_H
#define HOST_SHIM_OPENSSL_H

#include <openssl/err.h>

#include "sanitizer.h"

extern char openssl_state;	/* only its address is used */

static inline void openssl_leave(char **state)
{
	order_release(*state);
}

/*
 * All tasks share OpenSSL's per-thread state, and none sleeps while it uses that state. This
 * declaration tells ThreadSanitizer so, for the rest of the block.
 */
#define OPENSSL_SECTION() \
	char *_section __attribute((cleanup(openssl_leave), unused)) = \
		(order_acquire(&openssl_state), &openssl_state)

/* Returns a static text, and empties the error queue. A stale error would fail another stream. */
static inline const char *openssl_take_error(void)
{
	const char *text = ERR_reason_error_string(ERR_peek_error());

	ERR_clear_error();
	return text ?: "OpenSSL gives no reason";
}

#endif /* HOST_SHIM_OPENSSL_H */
