/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Spools: queues of bytes in temporary files, which keep slow clients from holding a worker */
#ifndef RINGAPP_SOCKET_SPOOL_H
#define RINGAPP_SOCKET_SPOOL_H

#include <linux/types.h>

#include "common/ev/base.h"

/*
 * The bytes from @start to @end, modulo @size, of the file @fd. An empty spool is all zeros, and
 * has no file.
 */
struct spool {
	int fd;
	__u64 start;
	__u64 end;
	__u64 size;
};

static inline __u64 spool_len(const struct spool *s)
{
	return s->end - s->start;
}

/*
 * Appends @data, which is not empty. Returns false, and adds nothing, after an error or at the
 * limits "buffer" and "buffer-total". The caller then keeps @data, and lets its source wait.
 */
bool spool_add(struct spool *s, const GString *data);

/* Copies the first bytes of a non-empty spool. Returns their number, or 0 after an error. */
size_t spool_peek(const struct spool *s, char *buf, size_t size);

/* Removes the first @len bytes. */
void spool_drop(struct spool *s, __u64 len);

static inline void spool_clear(struct spool *s)
{
	spool_drop(s, spool_len(s));
}

#endif /* RINGAPP_SOCKET_SPOOL_H */
