/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Basic types and helpers of the protocol core. Only this header depends on whether the core is
 * compiled into the module or into a user-space program (ringd, unit tests, simulator).
 *
 * The core is sans-IO: it makes no kernel call, reads no clock, opens no socket and has no
 * allocator. Functions take inputs and return actions. The caller provides all memory.
 */
#ifndef _DMRING_CORE_TYPES_H
#define _DMRING_CORE_TYPES_H

#ifdef __KERNEL__
#include <crypto/algapi.h>
#include <linux/errno.h>
#include <linux/kernel.h>
#include <linux/math64.h>
#include <linux/minmax.h>
#include <linux/string.h>
#include <linux/dmring.h>
#include <linux/dmring_netlink.h>
#else
#include <assert.h>
#include <errno.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <linux/dmring.h>
#include <linux/dmring_netlink.h>

#include "unaligned.h"

typedef __u8 u8;
typedef __u16 u16;
typedef __u32 u32;
typedef __u64 u64;

#define ALIGN(x, a) ({ typeof(x) _m = (a) - 1; ((x) + _m) & ~_m; })
#define min(a, b) ({ typeof(a) _a = (a); typeof(b) _b = (b); _a < _b ? _a : _b; })
#define max(a, b) ({ typeof(a) _a = (a); typeof(b) _b = (b); _a > _b ? _a : _b; })
#define min_t(t, a, b) ({ t _a = (a), _b = (b); _a < _b ? _a : _b; })
#define max_t(t, a, b) ({ t _a = (a), _b = (b); _a > _b ? _a : _b; })
#define container_of(p, type, member) ((type *)((char *)(p) - offsetof(type, member)))
#define WRITE_ONCE(x, value) ((x) = (value))
#define hweight64(x) __builtin_popcountll(x)
#define ARRAY_SIZE(a) (sizeof(a) / sizeof((a)[0]))
#ifndef __printf
#define __printf(a, b) __attribute((format(printf, a, b)))
#endif

static inline u64 div_u64(u64 n, u32 by)
{
	return n / by;
}

/* A program that links auth.c supplies this comparison in constant time. */
int crypto_memneq(const void *a, const void *b, size_t size);
#endif

#define DMRING_NS_PER_MS	1000000ULL

/*
 * Restore a 64-bit counter of which only the low half, @low, was stored. The counter must be at
 * most @end, and less than 2^32 below @end.
 */
static inline u64 dmring_widen(u64 end, u32 low)
{
	return end - (u32)((u32)end - low);
}

/* Format an error message into @why (DMRING_WHY_SIZE bytes, or NULL). Returns @err. */
__printf(3, 4)
static inline int dmring_why(char *why, int err, const char *fmt, ...)
{
	va_list args;

	if (!why)
		return err;
	va_start(args, fmt);
	vsnprintf(why, DMRING_WHY_SIZE, fmt, args);
	va_end(args);
	return err;
}

/* Format the error message for a peer that has violated the protocol. Returns -EPROTO. */
#define dmring_eproto(why, fmt, ...) dmring_why(why, -EPROTO, "protocol error: " fmt, ##__VA_ARGS__)

#endif /* _DMRING_CORE_TYPES_H */
