/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: faults for unit tests, on rings of scope DMRING_PROCESS */
#ifndef DMRING_TESTING_H
#define DMRING_TESTING_H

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

#ifdef __cplusplus
}
#endif

#endif /* DMRING_TESTING_H */
