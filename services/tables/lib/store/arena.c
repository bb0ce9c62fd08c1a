// SPDX-License-Identifier: LGPL-2.1-or-later
/* Mapping of arenas, the memory regions that hold a table, and the futexes in their headers */
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/futex.h>
#include <linux/time_types.h>

#include "arena.h"

/* Readers get the writer's descriptor. The seals keep them from writing or resizing the arena. */
#define SEALS		(F_SEAL_FUTURE_WRITE | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL)
#define FAULT_BYTES	0x10000U	/* what the kernel maps for one fault of a reader */

#ifndef MADV_POPULATE_WRITE
#define MADV_POPULATE_WRITE	23	/* glibc 2.34 lacks it */
#endif

static struct dmt_arena *map(size_t size, int protection, int fd)
{
	int flags = fd < 0 ? MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE : MAP_SHARED;
	struct dmt_arena *a = malloc(sizeof(*a));
	void *at = a ? mmap(NULL, size, protection, flags, fd, 0) : MAP_FAILED;

	if (at == MAP_FAILED) {
		free(a);
		return NULL;
	}
	*a = (struct dmt_arena){ .header = at, .size = size, .refs = 1, .fd = -1 };
	return a;
}

static struct dmt_arena *create_shared(size_t size)
{
	int fd = memfd_create("dmring-table", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	struct dmt_arena *a;

	if (fd < 0)
		return NULL;
	a = ftruncate(fd, size) ? NULL : map(size, PROT_READ | PROT_WRITE, fd);
	if (a && !fcntl(fd, F_ADD_SEALS, SEALS)) {
		a->fd = fd;
		return a;
	}
	dmt_arena_put(a);
	close(fd);
	return NULL;
}

struct dmt_arena *dmt_arena_create(__u64 size, bool shared)
{
	struct dmt_arena *a;

	if (size > DMT_ARENA_MAX)
		return NULL;
	a = shared ? create_shared(size) : NULL;
	return a ?: map(size, PROT_READ | PROT_WRITE, -1);
}

struct dmt_arena *dmt_arena_map(int fd)
{
	struct dmt_arena *a = NULL;
	struct stat st;

	if (!fstat(fd, &st) && (__u64)st.st_size >= sizeof(*a->header) &&
	    (__u64)st.st_size <= DMT_ARENA_MAX)
		a = map(st.st_size, PROT_READ, fd);
	close(fd);
	return a;
}

/*
 * On a page fault, the kernel also maps the neighbouring pages, but only those that exist. Without
 * this, each client would take a fault for each page at the end of the arena.
 */
size_t dmt_arena_populate(struct dmt_arena *a, size_t used)
{
	size_t from = used - used % FAULT_BYTES;
	size_t len = MIN(3 * FAULT_BYTES, a->size - from);

	/* If this fails, as before Linux 5.14, the pages are allocated by their first use. */
	if (a->fd >= 0)
		madvise((__u8 *)a->header + from, len, MADV_POPULATE_WRITE);
	return from + FAULT_BYTES;
}

struct dmt_arena *dmt_arena_get(struct dmt_arena *a)
{
	if (a)
		__atomic_add_fetch(&a->refs, 1, __ATOMIC_RELAXED);
	return a;
}

void dmt_arena_put(struct dmt_arena *a)
{
	if (!a || __atomic_sub_fetch(&a->refs, 1, __ATOMIC_ACQ_REL))
		return;
	munmap(a->header, a->size);
	if (a->fd >= 0)
		close(a->fd);
	free(a);
}

void dmt_snapshot_set(struct dmt_snapshot *snap, struct dmt_arena *arena,
		      const struct dmt_revision *rev)
{
	dmt_arena_get(arena);
	dmt_arena_put(snap->arena);
	*snap = (struct dmt_snapshot){ arena, rev };
}

union word {
	__u64 n;
} __attribute((may_alias));

void dmt_copy_words(void *to, const void *from, size_t size)
{
	union word *out = to;
	const union word *in = from;

	for (; size; size -= sizeof(*in))
		store_relaxed(&out++->n, load_relaxed(&in++->n));
}

void dmt_arena_voters(const struct dmt_arena *a, struct dmt_voters *voters)
{
	dmt_copy_words(voters, &a->header->status.voters, sizeof(*voters));
}

static void wake(const __u32 *futex)
{
	syscall(SYS_futex, futex, FUTEX_WAKE, INT_MAX, NULL, NULL, 0);
}

void dmt_arena_wake(const struct dmt_arena *a, unsigned int futex)
{
	wake(&a->header->futex[futex]);
}

void dmt_futex_notify(__u32 *futex)
{
	/* Publish the news before the futex changes; pairs with the waiter's load-acquire. */
	store_release(futex, *futex + 1);
	wake(futex);
}

void dmt_arena_notify(struct dmt_arena *a, __u64 futexes)
{
	for (; futexes; futexes &= futexes - 1)
		dmt_futex_notify(&a->header->futex[__builtin_ctzll(futexes)]);
}

void dmt_futex_wait(const __u32 *futex, __u32 seen, int timeout_ms)
{
	struct __kernel_old_timespec time = { timeout_ms / 1000, timeout_ms % 1000 * 1000000 };

	syscall(SYS_futex, futex, FUTEX_WAIT, seen, &time, NULL, 0);
}
