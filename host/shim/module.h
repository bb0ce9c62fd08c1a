/* SPDX-License-Identifier: GPL-2.0-only */
/* Module declarations, the kernel's configuration, tracepoints and KCOV */
#ifndef HOST_SHIM_MODULE_H
#define HOST_SHIM_MODULE_H

#include "base.h"

/* kmod/ is written for the newest kernel, as the shim is, so kmod/compat/compat.h is skipped. */
#define _DMRING_COMPAT_H

/* spin_trylock() is exact here, which is what kmod/ wants to know from CONFIG_SMP. */
#define IS_ENABLED(CONFIG_X)	(CONFIG_X)
#define CONFIG_SMP		1

#define KBUILD_MODNAME		"dmring"
#define THIS_MODULE		NULL
#define MODULE_ALIAS_GENL_FAMILY(name)
#define MODULE_AUTHOR(text)
#define MODULE_DESCRIPTION(text)
#define MODULE_LICENSE(text)
#define MODULE_PARM_DESC(name, text)
#define MODULE_VERSION(text)

/* kmod/main.c defines these two with the macros below. */
extern int (*const module_load)(void);
extern void (*const module_unload)(void);
#define module_init(fn)		int (*const module_load)(void) = fn
#define module_exit(fn)		void (*const module_unload)(void) = fn

/* No parameter applies to the daemon, so all keep their defaults. */
struct kernel_param;
struct kernel_param_ops {
	int (*set)(const char *text, const struct kernel_param *param);
	void *get;
};

#define module_param(name, type, mode)
#define module_param_cb(name, ops, arg, mode)	static const void *__maybe_unused name##_ops = ops
#define param_get_uint				NULL
#define param_set_uint_minmax(text, param, low, high)	(-EOPNOTSUPP)

#define TP_PROTO(...)				__VA_ARGS__
#define TRACE_EVENT(name, parameters, ...)	static inline void trace_##name(parameters) { }

#define kcov_common_handle()			0
#define kcov_remote_start_common(handle)	((void)0)
#define kcov_remote_stop()			((void)0)

#endif /* HOST_SHIM_MODULE_H */
