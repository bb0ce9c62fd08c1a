/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Replacements for the extensions that musl or glibc 2.34 lacks */
#ifndef DMRING_LIBC_H
#define DMRING_LIBC_H

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#ifdef __GLIBC__

#include <sys/single_threaded.h>

#define FAST_TLS_MODEL	"initial-exec"

#else

#include <search.h>

/* musl's dlopen() rejects a library with initial-exec variables. */
#define FAST_TLS_MODEL	"local-dynamic"

/* As with glibc, 0 means only that the process may have several threads. */
#define __libc_single_threaded	0

/* musl's strerror() returns constant strings. */
#define strerrordesc_np(err)	strerror(err)

#define dlvsym(library, name, version)	dlsym(library, name)

#define TEMP_FAILURE_RETRY(call) ({			\
	long _retried;					\
							\
	do {						\
		_retried = (call);			\
	} while (_retried == -1 && errno == EINTR);	\
	_retried;					\
})

static __thread struct tree_walk {
	void (*fn)(const void *node, VISIT visit, void *arg);
	void *arg;
} tree_walk;

static inline void tree_walk_step(const void *node, VISIT visit, int depth __attribute((unused)))
{
	tree_walk.fn(node, visit, tree_walk.arg);
}

/* @fn must not start another walk. */
static inline void twalk_r(const void *root, typeof(tree_walk.fn) fn, void *arg)
{
	tree_walk = (struct tree_walk){ fn, arg };
	twalk(root, tree_walk_step);
}

#endif /* __GLIBC__ */

/* Like arc4random_buf() of glibc 2.36, which also aborts if the kernel gives no random bytes. */
static inline void fill_random(void *to, size_t len)
{
	for (size_t done = 0; done < len;) {
		ssize_t got = TEMP_FAILURE_RETRY(getrandom((char *)to + done, len - done, 0));

		if (got <= 0)
			abort();
		done += got;
	}
}

#endif /* DMRING_LIBC_H */
