/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: faults and queue groups for unit tests, on rings of scope DMRING_PROCESS */
#ifndef DMRING_TESTING_H
#define DMRING_TESTING_H

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Each reader gets a gap behind the messages that it has now. */
#define DMRING_FAULT_GAP		1
/*
 * The next message of any member is accepted, and reaches nobody. Each reader gets a gap in its
 * place. Its sender gets -ECONNRESET from a confirmation, from its next send, or from closing.
 */
#define DMRING_FAULT_LOST_MESSAGE	2
/*
 * The ring has no quorum until DMRING_FAULT_RECOVERY. Each member gets DMRING_EV_NO_QUORUM, which
 * is a gap for a reader. Messages and requests are accepted until the queues are full, but they are
 * neither delivered nor confirmed.
 */
#define DMRING_FAULT_NO_QUORUM		3
/* The quorum returns, and what has waited is delivered. The next message is not lost any more. */
#define DMRING_FAULT_RECOVERY		4

/* Inject @fault into the in-process ring @name. Any thread may call this. The faults of a ring end
 * with its last member. dmring_why() has the error message.
 *
 * -ENOENT  this process has no member on such a ring; DMRING_FAULT_RECOVERY succeeds then
 * -EINVAL, -ENOMEM
 */
int dmring_inject(const char *name, int fault);

/* Make each message with @topic that is published on the in-process ring @name a job for @service.
 * With DMRING_PREFIX in @flags, @topic is a prefix. The ring and its waiting jobs then stay without
 * members, until dmring_clear_groups(). Any thread may call this, and may repeat a declaration.
 *
 * -EINVAL, -ENAMETOOLONG  invalid name, service, topic or flags
 * -ENOMEM
 */
int dmring_declare_group(const char *name, const char *service, const void *topic, size_t len,
			 unsigned int flags);

/* Remove all queue groups of the in-process ring @name, and its waiting jobs. Any thread. */
void dmring_clear_groups(const char *name);

#ifdef __cplusplus
}
#endif

#endif /* DMRING_TESTING_H */
