/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The part of the kernel's API that kmod/ uses, implemented for a process. The compiler includes
 * this file before each source of kmod/. The kernel's own header names resolve to empty files.
 *
 * The shim is a kernel with one CPU and without preemption. Tasks are coroutines of one thread.
 * They switch only where kernel code may sleep. Event callbacks run between tasks, as softirqs do.
 *
 * A function with a kernel name behaves as the kernel documents it, unless a comment differs.
 */
#ifndef HOST_SHIM_KMOD_H
#define HOST_SHIM_KMOD_H

#include "atomic.h"
#include "cpu.h"
#include "crypto.h"
#include "file.h"
#include "genl.h"
#include "memory.h"
#include "module.h"
#include "netdev.h"
#include "process.h"
#include "tables.h"
#include "tcp-info.h"
#include "text.h"
#include "work.h"

#define __KERNEL__

/* kmod/ uses these names for other things than the C library does. */
#define link(...)	kmod_link(__VA_ARGS__)
#define remove		kmod_remove
#define send(...)	kmod_send(__VA_ARGS__)
#define msghdr		kernel_msghdr
#define tcp_info	kernel_tcp_info
#define snprintf	kernel_snprintf
#define vsnprintf	kernel_vsnprintf
#define __pad		sin_zero

#endif /* HOST_SHIM_KMOD_H */
