/* SPDX-License-Identifier: GPL-2.0-only */
/* Coroutines: stacks, and switching between them */
#ifndef HOST_SHIM_CONTEXT_H
#define HOST_SHIM_CONTEXT_H

#include <setjmp.h>
#include <ucontext.h>

#include "base.h"

struct context {
	ucontext_t registers;
	bool has_run;		/* @resume_at has replaced @registers */
	jmp_buf resume_at;
	void (*entry)(void);
	const void *stack;	/* its lowest address */
	size_t stack_size;
	void *sanitizer;	/* ThreadSanitizer's fiber, or AddressSanitizer's fake stack */
};

/* Makes @context stand for the calling thread. Call this first. */
void context_adopt(struct context *context);

/* Prepares @context to run @entry, which must not return. Returns 0 or -ENOMEM. */
int context_create(struct context *context, void (*entry)(void));
void context_destroy(struct context *context);

/* Suspends the running context and resumes @to. With @is_last, the running one is never resumed. */
void context_switch(struct context *to, bool is_last);

#endif /* HOST_SHIM_CONTEXT_H */
