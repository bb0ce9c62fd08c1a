/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Barriers, atomics, reference counts and bitmaps. They are real although the daemon has one
 * thread, because members access the mapped areas from other CPUs.
 */
#ifndef HOST_SHIM_ATOMIC_H
#define HOST_SHIM_ATOMIC_H

#include "base.h"
#include "sanitizer.h"

#define barrier()		__asm__ volatile("" : : : "memory")
#define cpu_relax()		barrier()
#define smp_mb()		__atomic_thread_fence(__ATOMIC_SEQ_CST)
#define smp_wmb()		__atomic_thread_fence(__ATOMIC_RELEASE)
#define smp_mb__before_atomic()	smp_mb__after_atomic()
#ifdef __x86_64__
#define smp_mb__after_atomic()	barrier()	/* a locked instruction is a full barrier */
#else
#define smp_mb__after_atomic()	smp_mb()
#endif

#define READ_ONCE(x)		__atomic_load_n(&(x), MARKED_LOAD)
#define WRITE_ONCE(x, v)	__atomic_store_n(&(x), v, MARKED_STORE)
#define smp_load_acquire(p)	__atomic_load_n(p, __ATOMIC_ACQUIRE)
#define smp_store_release(p, v)	__atomic_store_n(p, v, __ATOMIC_RELEASE)
#define smp_store_mb(x, v)	({ WRITE_ONCE(x, v); smp_mb(); })

/* The kernel's atomics that return a value are full barriers. Those of C11 are not. */
#define FULLY_ORDERED(operation, ...) ({					\
	__auto_type _result = operation(__VA_ARGS__, __ATOMIC_SEQ_CST);		\
										\
	smp_mb__after_atomic();							\
	_result;								\
})
#define xchg(p, v)		FULLY_ORDERED(__atomic_exchange_n, p, v)
#define cmpxchg64(p, old, new)	__sync_val_compare_and_swap(p, old, new)
#define try_cmpxchg(p, old, new) \
	FULLY_ORDERED(__atomic_compare_exchange_n, p, old, new, false, __ATOMIC_SEQ_CST)

typedef struct { int counter; } atomic_t;
typedef struct { s64 counter; } atomic64_t;

#define atomic_read(a)			READ_ONCE((a)->counter)
#define atomic_read_acquire(a)		smp_load_acquire(&(a)->counter)
#define atomic_set(a, v)		WRITE_ONCE((a)->counter, v)
#define atomic_inc(a)			((void)__atomic_add_fetch(&(a)->counter, 1, MARKED_UPDATE))
#define atomic_or(v, a)			((void)__atomic_or_fetch(&(a)->counter, v, MARKED_UPDATE))
#define atomic_andnot(v, a)	((void)__atomic_and_fetch(&(a)->counter, ~(v), MARKED_UPDATE))
#define atomic_dec_return_release(a)	FULLY_ORDERED(__atomic_sub_fetch, &(a)->counter, 1)
#define atomic_dec_and_test(a)		(!atomic_dec_return_release(a))
#define atomic_xchg(a, v)		xchg(&(a)->counter, v)
#define atomic64_read			atomic_read
#define atomic64_read_acquire		atomic_read_acquire
#define atomic64_add(n, a)		__atomic_add_fetch(&(a)->counter, n, __ATOMIC_RELAXED)
#define atomic64_sub(n, a)		__atomic_sub_fetch(&(a)->counter, n, __ATOMIC_RELAXED)
#define atomic64_sub_return_release(n, a) __atomic_sub_fetch(&(a)->counter, n, __ATOMIC_RELEASE)
#define atomic64_set			atomic_set
#define atomic64_try_cmpxchg(a, old, new) try_cmpxchg(&(a)->counter, old, new)

static inline bool atomic_inc_not_zero(atomic_t *a)
{
	int value = atomic_read(a);

	while (value && !try_cmpxchg(&a->counter, &value, value + 1))
		;
	return value;
}

struct kref {
	atomic_t count;
};

#define kref_init(ref)	atomic_set(&(ref)->count, 1)
#define kref_get(ref)	atomic_inc(&(ref)->count)

static inline void kref_put(struct kref *ref, void (*release)(struct kref *ref))
{
	if (atomic_dec_and_test(&ref->count))
		release(ref);
}

#define BIT_WORD(n)		((n) / BITS_PER_LONG)
#define BIT_MASK(n)		BIT((n) % BITS_PER_LONG)
#define BITS_TO_LONGS(n)	DIV_ROUND_UP(n, BITS_PER_LONG)
#define DECLARE_BITMAP(name, n)	unsigned long name[BITS_TO_LONGS(n)]
#define hweight64(word)		__builtin_popcountll(word)
#define __ffs(word)		((unsigned long)__builtin_ctzl(word))

static inline bool test_bit(unsigned long n, const unsigned long *map)
{
	return READ_ONCE(map[BIT_WORD(n)]) & BIT_MASK(n);
}

static inline void __assign_bit(unsigned long n, unsigned long *map, bool value)
{
	map[BIT_WORD(n)] = (map[BIT_WORD(n)] & ~BIT_MASK(n)) | (value ? BIT_MASK(n) : 0);
}

static inline bool __test_and_set_bit(unsigned long n, unsigned long *map)
{
	bool was_set = test_bit(n, map);

	__assign_bit(n, map, true);
	return was_set;
}

static inline bool test_and_set_bit(unsigned long n, unsigned long *map)
{
	return FULLY_ORDERED(__atomic_fetch_or, &map[BIT_WORD(n)], BIT_MASK(n)) & BIT_MASK(n);
}

static inline bool test_and_clear_bit(unsigned long n, unsigned long *map)
{
	return FULLY_ORDERED(__atomic_fetch_and, &map[BIT_WORD(n)], ~BIT_MASK(n)) & BIT_MASK(n);
}

#define __set_bit(n, map)	__assign_bit(n, map, true)
#define __clear_bit(n, map)	__assign_bit(n, map, false)
#define set_bit(n, map)		((void)test_and_set_bit(n, map))
#define clear_bit(n, map)	((void)test_and_clear_bit(n, map))

/* Returns the first bit from @at that has @value, or @size if there is none. */
static inline unsigned long find_bit(const unsigned long *map, unsigned long size, unsigned long at,
				     bool value)
{
	for (; at < size; at = (at | (BITS_PER_LONG - 1)) + 1) {
		unsigned long word = READ_ONCE(map[BIT_WORD(at)]);

		word = (value ? word : ~word) >> at % BITS_PER_LONG;
		if (word)
			return min(at + __ffs(word), size);
	}
	return size;
}

#define find_first_bit(map, size)		find_bit(map, size, 0, true)
#define find_first_zero_bit(map, size)		find_bit(map, size, 0, false)
#define find_next_zero_bit(map, size, at)	find_bit(map, size, at, false)
#define for_each_set_bit(i, map, size) \
	for ((i) = 0; ((i) = find_bit(map, size, i, true)) < (size); (i)++)

#endif /* HOST_SHIM_ATOMIC_H */
