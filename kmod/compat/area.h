/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * dmring_area_declare(start, bytes) says that members may map this part of a new, untouched vmalloc
 * block by itself. It returns 0, -ENOMEM or -EMFILE. The kernel can map any page, so it has nothing
 * to do. dmring_area_shortage(err) describes why the task's last allocation has failed with @err.
 *
 * A platform that shares memory through files, such as dmring-host, defines both macros itself.
 */
#ifndef _DMRING_COMPAT_AREA_H
#define _DMRING_COMPAT_AREA_H

#ifndef dmring_area_declare
#define dmring_area_declare(start, bytes)	0
#define dmring_area_shortage(err)		"the host or the cgroup is out of memory"
#endif

#endif /* _DMRING_COMPAT_AREA_H */
