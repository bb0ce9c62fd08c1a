/* SPDX-License-Identifier: GPL-2.0-only */
/* The kernel's types, compiler attributes, arithmetic, error pointers and assertions */
#ifndef HOST_SHIM_BASE_H
#define HOST_SHIM_BASE_H

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <linux/types.h>

#include "common/util/log.h"

typedef __u8 u8;
typedef __u16 u16;
typedef __u32 u32;
typedef __u64 u64;
typedef __s32 s32;
typedef __s64 s64;

/* Annotations for sparse and for the kernel's linker */
#define __user
#define __rcu
#define __force
#define __init
#define __exit
#define __net_init
#define __net_exit
#define __ro_after_init
#define __acquires(lock)
#define __releases(lock)
#define __must_hold(lock)

#define __aligned(n)			__attribute((aligned(n)))
#define ____cacheline_aligned_in_smp	__aligned(64)
#define __maybe_unused			__attribute((unused))
#define noinline			__attribute((__noinline__))
#define likely(x)			__builtin_expect(!!(x), 1)
#define unlikely(x)			__builtin_expect(!!(x), 0)

#define ARRAY_SIZE(a)			(sizeof(a) / sizeof((a)[0]))
#define container_of(p, type, member)	((type *)((char *)(p) - offsetof(type, member)))
#define sizeof_field(type, member)	sizeof(((type *)0)->member)
#define struct_size(p, member, n)	size_add(sizeof(*(p)), array_size(n, sizeof(*(p)->member)))

/* Like container_of(), but NULL stays NULL. */
#define container_or_null(p, type, member) \
	({ typeof(p) _at = (p); _at ? container_of(_at, type, member) : NULL; })

/* Sizes saturate, so that an overflow makes the allocation fail. */
static inline size_t array_size(size_t a, size_t b)
{
	size_t product;

	return __builtin_mul_overflow(a, b, &product) ? SIZE_MAX : product;
}

static inline size_t size_add(size_t a, size_t b)
{
	return a > SIZE_MAX - b ? SIZE_MAX : a + b;
}

#define U32_MAX		UINT32_MAX
#define U64_MAX		(~0ULL)
#define S64_MAX		LLONG_MAX
#define SZ_1K		1024
#define BITS_PER_BYTE	CHAR_BIT
#define BITS_PER_LONG	(__SIZEOF_LONG__ * CHAR_BIT)
#define BIT(n)		(1UL << (n))
#define BIT_ULL(n)	(1ULL << (n))

#define round_down(x, a)	((x) & ~((typeof(x))(a) - 1))
#define ALIGN(x, a)		round_down((x) + ((typeof(x))(a) - 1), a)
#define DIV_ROUND_UP(n, d)	(((n) + (d) - 1) / (d))
#define fls64(n)		({ u64 __n = (n); __n ? 64 - __builtin_clzll(__n) : 0; })
#define div_u64(n, d)		((u64)(n) / (u32)(d))
#define lower_32_bits(n)	((u32)(n))
#define roundup_pow_of_two(n)	(1UL << order_base_2(n))

/* Each use has variables with names of its own, so that uses can be nested. */
#define PICK_WITH(a, op, b, n) \
	({ __auto_type _a##n = (a); __auto_type _b##n = (b); _a##n op _b##n ? _a##n : _b##n; })
#define PICK(a, op, b, n)	PICK_WITH(a, op, b, n)
#define min(a, b)		PICK(a, <, b, __COUNTER__)
#define max(a, b)		PICK(a, >, b, __COUNTER__)
#define min_t(type, a, b)	min((type)(a), (type)(b))
#define max_t(type, a, b)	max((type)(a), (type)(b))
#define min3(a, b, c)		min(min(a, b), c)
#define clamp(v, low, high)	min(max(v, low), high)
#define clamp_t(type, v, low, high) clamp((type)(v), (type)(low), (type)(high))
#define min_not_zero(a, b) \
	({ typeof(a) _x = (a), _y = (b); _x && _y ? min(_x, _y) : _x | _y; })
#define abs(x)			({ typeof(x) _v = (x); _v < 0 ? -_v : _v; })
#define swap(a, b)		({ typeof(a) _old = (a); (a) = (b); (b) = _old; })

static inline bool is_power_of_2(unsigned long n)
{
	return n && !(n & (n - 1));
}

static inline int order_base_2(unsigned long n)
{
	return n > 1 ? BITS_PER_LONG - __builtin_clzl(n - 1) : 0;
}

/* Programs never see these two. The server turns them into EINTR. */
#define ERESTARTSYS	512
#define ERESTARTNOHAND	514

#define ERR_PTR(err)		((void *)(long)(err))
#define PTR_ERR(p)		((long)(p))
#define IS_ERR(p)		((unsigned long)(p) >= -4095UL)
#define PTR_ERR_OR_ZERO(p)	(IS_ERR(p) ? PTR_ERR(p) : 0)

/* Turns the result of a system call into a value or a negative errno. */
static inline long syscall_result(long result)
{
	return result < 0 ? -errno : result;
}

#undef static_assert
#define static_assert(condition, ...)	_Static_assert(condition, #condition)

#define WARN_ON_ONCE(condition) ({						\
	static bool _warned;							\
	bool _true = (condition);						\
										\
	if (unlikely(_true) && !__atomic_exchange_n(&_warned, true, __ATOMIC_RELAXED))	\
		log_err("WARNING at %s:%d: %s", __FILE__, __LINE__, #condition);	\
	_true;									\
})

#define WARN(condition, ...)	((condition) ? log_err("BUG: " __VA_ARGS__) : 0)

/* Aborts. To the other hosts, that is a host failure like a kernel panic. */
#define panic(...)	(log_err("BUG: " __VA_ARGS__), log_queue_close(), abort())

/* The page size is a variable here, so some of these conditions are not constants. */
#define BUILD_BUG_ON(condition)	((condition) ? panic("%s", #condition) : (void)0)

#endif /* HOST_SHIM_BASE_H */
