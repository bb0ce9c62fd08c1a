/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The rules about who may offer which service name. ring->lock is held and ring->rpc exists.
 */
#ifndef _DMRING_RPC_NAMES_H
#define _DMRING_RPC_NAMES_H

#include "rpc.h"

struct dmring_reservation {
	char name[DMRING_NAME_SIZE];	/* a prefix, if it ends with "*" */
	kuid_t uid;
};

/* The reservations of one source. They are replaced as a whole, and never changed. */
struct dmring_reservations {
	u32 count;
	struct dmring_reservation entry[];
};

/*
 * May @m offer @args->service? @service is that service, or NULL if it is new on this host. Returns
 * 0, or -EACCES or -ENOSPC with a message.
 */
int dmring_names_admit(const struct dmring_member *m, const struct dmring_service *service,
		       struct dmring_ioc_offer *args);

/*
 * Does @m serve a name that it may no longer offer? Checks only some offers, from the serial number
 * *@next on. Start at 0, and repeat while *@next is not 0.
 */
bool dmring_names_has_forbidden(const struct dmring_member *m, u64 *next);

/* Is @name reserved as such, and not only by a prefix? */
bool dmring_names_is_listed(const struct dmring_ring *ring, const char *name);

/* Does an offer of @name by @m take the name from other users? Any context. */
bool dmring_names_displaces(const struct dmring_member *m, const char *name);

#endif /* _DMRING_RPC_NAMES_H */
