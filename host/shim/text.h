/* SPDX-License-Identifier: GPL-2.0-only */
/* Strings, formatted output and the log */
#ifndef HOST_SHIM_TEXT_H
#define HOST_SHIM_TEXT_H

#include <stdio.h>
#include <sys/types.h>

#include "base.h"

/* The argument of "%pV" */
struct va_format {
	const char *fmt;
	va_list *va;
};

/* Call this first. Returns STATUS_OK, or logs an error. */
int text_init(void);

/* These also know the kernel's "%pISpc" (a socket address) and "%pV". */
int kernel_vsnprintf(char *to, size_t size, const char *fmt, va_list args);
__printf(3, 4) int kernel_snprintf(char *to, size_t size, const char *fmt, ...);
__printf(3, 4) int scnprintf(char *to, size_t size, const char *fmt, ...);

/* Logs at most 10 lines in 5 s, as the kernel does. Clients and other hosts cause these lines. */
__printf(1, 2) void net_info_ratelimited(const char *fmt, ...);

/* Returns the number that the scanf(3) @format finds in a file, or else @otherwise. */
u32 read_number(const char *path, const char *format, u32 otherwise);

ssize_t strscpy(char *to, const char *from, size_t size);
void *memchr_inv(const void *start, int byte, size_t len);

static inline ssize_t strscpy_pad(char *to, const char *from, size_t size)
{
	return strscpy(memset(to, 0, size), from, size);
}

static inline char *strnchr(const char *text, size_t size, int c)
{
	return (char *)memchr(text, c, strnlen(text, size));
}

static inline size_t str_has_prefix(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) ? 0 : strlen(prefix);
}

static inline void memcpy_and_pad(void *to, size_t size, const void *from, size_t len, int pad)
{
	memcpy(memset(to, pad, size), from, min(size, len));
}

#define memzero_explicit	explicit_bzero

#endif /* HOST_SHIM_TEXT_H */
