/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The text of DMRING_A_RING_CONF, which names the file that a ring comes from */
#ifndef COMMON_TEXT_ORIGIN_H
#define COMMON_TEXT_ORIGIN_H

#define ORIGIN_RINGD	"ringd:"	/* prefix of the file name if ringd has created the ring */

#endif /* COMMON_TEXT_ORIGIN_H */
