/* SPDX-License-Identifier: GPL-2.0-only */
/* Minimal io_uring wrapper over the raw system calls */
#ifndef SELFTESTS_KMOD_URING_H
#define SELFTESTS_KMOD_URING_H

#include <errno.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>
#include <linux/io_uring.h>
#include <sys/mman.h>
#include <sys/syscall.h>

struct uring {
	int fd;
	struct io_uring_params p;
	char *sq;
	char *cq;
	struct io_uring_sqe *sqes;
	unsigned int events;	/* of a poll */
};

static inline int uring_open(struct uring *u)
{
	memset(u, 0, sizeof(*u));
	u->fd = syscall(__NR_io_uring_setup, 8, &u->p);
	if (u->fd < 0)
		return -errno;
	u->sq = mmap(NULL, u->p.sq_off.array + u->p.sq_entries * 4, PROT_READ | PROT_WRITE,
		     MAP_SHARED, u->fd, IORING_OFF_SQ_RING);
	u->cq = mmap(NULL, u->p.cq_off.cqes + u->p.cq_entries * sizeof(struct io_uring_cqe),
		     PROT_READ | PROT_WRITE, MAP_SHARED, u->fd, IORING_OFF_CQ_RING);
	u->sqes = mmap(NULL, u->p.sq_entries * sizeof(*u->sqes), PROT_READ | PROT_WRITE,
		       MAP_SHARED, u->fd, IORING_OFF_SQES);
	return u->sq == MAP_FAILED || u->cq == MAP_FAILED || u->sqes == MAP_FAILED ? -ENOMEM : 0;
}

static inline int uring_put(struct uring *u, uint8_t op, int fd, void *buf, unsigned int len)
{
	unsigned int *tail = (void *)(u->sq + u->p.sq_off.tail);
	unsigned int *array = (void *)(u->sq + u->p.sq_off.array);
	unsigned int at = *tail & (u->p.sq_entries - 1);

	u->sqes[at] = (struct io_uring_sqe){
		.opcode = op, .fd = fd, .addr = (uintptr_t)buf, .len = len, .user_data = op,
		.off = op == IORING_OP_POLL_ADD ? 0 : -1ULL, .poll32_events = u->events,
	};
	array[at] = at;
	__atomic_store_n(tail, *tail + 1, __ATOMIC_RELEASE);
	return syscall(__NR_io_uring_enter, u->fd, 1, 0, 0, NULL, 0);
}

/* Waits for the next completion. Returns its result, and its opcode in *@op. */
static inline int uring_get(struct uring *u, uint64_t *op)
{
	unsigned int *head = (void *)(u->cq + u->p.cq_off.head);
	unsigned int *tail = (void *)(u->cq + u->p.cq_off.tail);
	struct io_uring_cqe *cqe = (void *)(u->cq + u->p.cq_off.cqes);
	int res;

	if (__atomic_load_n(tail, __ATOMIC_ACQUIRE) == *head)
		syscall(__NR_io_uring_enter, u->fd, 0, 1, IORING_ENTER_GETEVENTS, NULL, 0);
	cqe += *head & (u->p.cq_entries - 1);
	res = cqe->res;
	*op = cqe->user_data;
	__atomic_store_n(head, *head + 1, __ATOMIC_RELEASE);
	return res;
}

#endif /* SELFTESTS_KMOD_URING_H */
