// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: opening, attaching and mapping a slot of /dev/dmring or of dmring-host
 *
 * Threads: one thread opens or closes a slot; any may map the areas of topics. Otherwise only
 * the fork generation page is shared. It is written by compare-and-swap.
 */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "../internal.h"

/* The areas are at offsets above 4 GiB, so the Makefile sets _FILE_OFFSET_BITS=64. */
static_assert(sizeof(off_t) == 8, "mmap() takes offsets of 64 bits");

#define CALLS_SPACE	(64U << 10)	/* default of both spaces with DMRING_CALLS */
#define NEW_FLAGS	(DMRING_ATTACH_READ_LEASE | DMRING_ATTACH_TOPICS_ONLY)

/*
 * Fork detection. This page holds a generation number, and the kernel zeroes it in every child
 * (MADV_WIPEONFORK). A handle records the generation at attach. The check costs one load per call,
 * whereas getpid() would cost a system call.
 */
__u64 *dmring_fork_page;
static __u64 last_generation;

static __u64 *fork_page_map(void)
{
	size_t len = sysconf(_SC_PAGESIZE);
	void *p = mmap(NULL, len, PROT_READ | PROT_WRITE,
		       MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (p == MAP_FAILED)
		return NULL;
	if (madvise(p, len, MADV_WIPEONFORK)) {
		munmap(p, len);
		return NULL;
	}
	return p;
}

/* Return the generation for new handles, or 0 on failure. A lock could stay held in a child. */
__u64 dmring_fork_generation(void)
{
	__u64 *page = load_acquire(&dmring_fork_page), generation = 0;

	if (!page) {
		__u64 *mapped = fork_page_map();

		if (!mapped)
			return 0;
		if (compare_and_swap(&dmring_fork_page, &page, mapped))
			page = mapped;
		else
			munmap(mapped, sysconf(_SC_PAGESIZE));
	}

	compare_and_swap(page, &generation,
			 __atomic_add_fetch(&last_generation, 1, __ATOMIC_RELAXED));
	return load_relaxed(page);
}

static int open_device(struct dmring_slot *s, const char *device)
{
	const char *hint = "";

	s->fd = open(device, O_RDWR | O_CLOEXEC);
	if (s->fd >= 0)
		return 0;
	if (errno == EPERM)
		hint = "; allow the device for this service or container (DeviceAllow=)";
	if (errno == ENOENT || errno == ENXIO)
		return dmring_fail(-errno,
				   "cannot open %s: the module is not loaded, or is hidden from this service (PrivateDevices=yes); run \"modprobe dmring\", or without root \"dmring-host run -- COMMAND\"",
				   device);
	return dmring_fail(-errno, "cannot open %s: %s%s", device,
			   dmring_strerror(errno), hint);
}

/* The daemon is used only if the environment names it, never because the device is missing. */
static int open_slot(struct dmring_slot *s, const struct dmring_opts *o)
{
	int ret;

	if (o->device || !dmring_host())
		return open_device(s, o->device ?: DEFAULT_DEVICE);

	ret = dmring_host_open(&s->host, o->timeout_ms > 0 ? MIN(o->timeout_ms, INT_MAX) : -1);
	if (!ret)
		s->fd = s->host->fd;
	return ret;
}

static const char *describe(const struct dmring_slot *s, int err)
{
	return s->host ? dmring_host_strerror(err) : dmring_strerror(err);
}

static int attach(struct dmring_slot *s)
{
	if (!dmring_delegation)
		return dmring_slot_ioctl(s, DMRING_IOC_ATTACH, &s->a) ? -errno : 0;
	if (s->host)
		return dmring_host_delegate(s->host, dmring_delegation->attach, &s->a);
	return dmring_delegation->attach(s->fd, &s->a);
}

/* The module and the daemon of release 1.4 grant no read lease, and deliver the index to all. */
static int attach_with_fallback(struct dmring_slot *s)
{
	int err = attach(s);

	if (err != -EINVAL || !(s->a.flags & NEW_FLAGS))
		return err;

	s->a.flags &= ~NEW_FLAGS;
	memset(s->a.why, 0, sizeof(s->a.why));
	return attach(s);
}

static int ioctl_attach(struct dmring_slot *s, const char *name,
			const struct dmring_opts *o)
{
	struct dmring_ioc_attach *a = &s->a;
	int err;

	if (strlen(name) >= sizeof(a->name))
		return dmring_fail(-ENAMETOOLONG,
				   "the ring name is too long (at most %zu bytes)",
				   sizeof(a->name) - 1);
	a->abi = DMRING_ABI;
	a->flags = o->flags & DMRING_ATTACH_FLAGS;
	a->in_size = o->in_size;
	a->out_size = o->out_size;
	if (!a->out_size && o->flags & DMRING_CALLS)
		a->out_size = CALLS_SPACE;
	if (!a->in_size && o->flags & DMRING_CALLS)
		a->in_size = CALLS_SPACE;
	strcpy(a->name, name);
	err = attach_with_fallback(s);
	if (!err)
		return 0;
	a->why[sizeof(a->why) - 1] = '\0';
	if (!a->why[0])
		return dmring_fail(err, "cannot attach to ring \"%s\": %s", name, describe(s, err));
	if (err == -ENOENT && !s->host)
		return dmring_fail(err,
				   "%s; each network namespace has its own rings (see \"ringctl container add\")",
				   a->why);
	return dmring_fail(err, "%s", a->why);
}

static void *map_area(struct dmring_slot *s, const char *what, __u64 offset,
		      size_t len, bool write)
{
	int prot = write ? PROT_READ | PROT_WRITE : PROT_READ;
	void *p = s->host ? dmring_host_mmap(s->host, offset, len, prot) :
			    mmap(NULL, len, prot, MAP_SHARED, s->fd, offset);
	int err = errno;

	if (p != MAP_FAILED)
		return p;
	dmring_fail(-err, "cannot map the %s of ring \"%s\": %s", what, s->a.name,
		    describe(s, -err));
	errno = err;
	return NULL;
}

static bool map_slot(struct dmring_slot *s)
{
	size_t page = sysconf(_SC_PAGESIZE);

	s->user = map_area(s, "user page", DMRING_MAP_USER, page, true);
	if (!s->user)
		return false;
	s->kernel = map_area(s, "kernel page", DMRING_MAP_KERNEL, page, false);
	if (!s->kernel)
		return false;
	s->in = map_area(s, "input space", DMRING_MAP_IN,
			 2ULL * s->a.in_size, true);
	if (!s->in)
		return false;
	s->out = map_area(s, "output space", DMRING_MAP_OUT,
			  2ULL * s->a.out_size, false);
	return s->out;
}

static bool map_group(struct dmring_slot *s)
{
	size_t page = sysconf(_SC_PAGESIZE);

	s->group = map_area(s, "group page", DMRING_MAP_GROUP, page, false);
	if (!s->group)
		return false;
	if (s->a.flags & DMRING_ATTACH_SEND_ONLY)
		return true;
	s->log = map_area(s, "log", DMRING_MAP_LOG, 2 * s->a.log_size, false);
	if (!s->log)
		return false;
	s->index = map_area(s, "index", DMRING_MAP_INDEX,
			    8 * s->a.index_size, false);
	return s->index;
}

static bool power_of_two(__u64 n)
{
	return n && !(n & (n - 1));
}

/* The sizes are used as masks, so they must be powers of two. */
static int check_sizes(const struct dmring_ioc_attach *a)
{
	if (power_of_two(a->in_size) && power_of_two(a->out_size) &&
	    (a->flags & DMRING_ATTACH_SEND_ONLY ||
	     (power_of_two(a->log_size) && power_of_two(a->index_size))))
		return 0;
	return dmring_fail(-EPROTO, "the kernel module returned sizes that are not powers of two");
}

int dmring_slot_open(struct dmring_slot *s, const char *name,
		     const struct dmring_opts *o)
{
	int ret;

	memset(s, 0, sizeof(*s));
	ret = open_slot(s, o);
	if (ret)
		return ret;
	ret = ioctl_attach(s, name, o);
	if (!ret)
		ret = check_sizes(&s->a);
	if (!ret && (!map_slot(s) || !map_group(s)))
		ret = -errno;
	if (ret)
		dmring_slot_close(s, false);
	else if (s->host && s->a.flags & DMRING_ATTACH_TOPICS_ONLY)
		dmring_host_map_life(s->host);
	return ret;
}

static void unmap(const void *p, size_t len)
{
	if (p)
		munmap((void *)p, len);
}

static size_t topics_size(const struct dmring_slot *s)
{
	return s->a.index_size * sizeof(*s->topics);
}

static size_t wanted_size(const struct dmring_slot *s)
{
	return s->a.index_size / DMRING_WANTED_PER_WORD * sizeof(*s->wanted);
}

/* If several threads map the area at once, the first one wins. */
static int map_once(struct dmring_slot *s, const void **to, const char *what, __u64 offset,
		    size_t len)
{
	const void *none = NULL, *p = map_area(s, what, offset, len, false);

	if (!p)
		return -errno;
	if (!__atomic_compare_exchange_n(to, &none, p, false, __ATOMIC_RELEASE, __ATOMIC_ACQUIRE))
		unmap(p, len);
	return 0;
}

int dmring_slot_map_topics(struct dmring_slot *s)
{
	return map_once(s, (const void **)&s->topics, "topic index", DMRING_MAP_TOPICS,
			topics_size(s)) ?:
	       map_once(s, (const void **)&s->wanted, "subscriber's bits", DMRING_MAP_WANTED,
			wanted_size(s));
}

int dmring_slot_enlarge_input(struct dmring_slot *s)
{
	void *large = dmring_host_mmap(s->host, DMRING_MAP_LARGE_IN, 2 * DMRING_LARGE_IN,
				       PROT_READ | PROT_WRITE);

	if (large == MAP_FAILED)
		return -errno;

	unmap(s->in, 2ULL * s->a.in_size);
	s->in = large;
	store_relaxed(&s->a.in_size, DMRING_LARGE_IN);
	/* The next store of in_tail releases this. Pairs with dmring_member_accept_input(). */
	store_relaxed(&s->user->uses_large_in, 1);
	return 0;
}

/*
 * Detach first; otherwise the kernel would report the member as closed rather than detached. A
 * child only closes the descriptor. It did not inherit the mappings, and their addresses may have
 * been reused.
 */
void dmring_slot_close(struct dmring_slot *s, bool forked)
{
	size_t page = sysconf(_SC_PAGESIZE);

	if (!forked) {
		dmring_slot_ioctl(s, DMRING_IOC_DETACH, NULL);
		unmap(s->wanted, wanted_size(s));
		unmap(s->topics, topics_size(s));
		unmap(s->index, 8 * s->a.index_size);
		unmap(s->log, 2 * s->a.log_size);
		unmap(s->group, page);
		unmap(s->out, 2ULL * s->a.out_size);
		unmap(s->in, 2ULL * s->a.in_size);
		unmap(s->kernel, page);
		unmap(s->user, page);
	}
	if (s->host && !forked) {
		dmring_host_unmap(s->host);
		unmap(s->host->life, page);
		/* A delegate may hold a copy of the connection, and closes it at POLLHUP. */
		shutdown(s->host->fd, SHUT_RDWR);
	}
	if (s->host)
		dmring_host_close(s->host);
	else
		close(s->fd);
}
