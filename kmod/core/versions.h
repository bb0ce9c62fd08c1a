/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The versions of the protocol between hosts
 *
 * Release 1.4 has version 9, and this release has version 10. A ring uses the newest version that
 * all its hosts support. dmring_core_has_protocol_10() is the only test of that version.
 */
#ifndef _DMRING_CORE_VERSIONS_H
#define _DMRING_CORE_VERSIONS_H

/* The oldest and the newest supported version */
#define DMRING_WIRE_OLDEST	9
#ifndef DMRING_WIRE_NEWEST	/* tests override this to build newer hosts */
#define DMRING_WIRE_NEWEST	10
#endif

/*
 * The version field of HELLO, as in release 1.4. Every older host accepts this value and answers,
 * so both ends learn why the link is rejected.
 */
#define DMRING_WIRE_HELLO_VERSION	5

#endif /* _DMRING_CORE_VERSIONS_H */
