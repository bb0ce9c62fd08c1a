/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The two network devices of a floating address: the one that has it, and the one to its subnet */
#ifndef FUNCTIONS_ADDRESS_DEVICE_H
#define FUNCTIONS_ADDRESS_DEVICE_H

#include <net/ethernet.h>
#include <net/if.h>

#include "prefix.h"

/**
 * struct uplink - the Ethernet device that leads to the subnet of a floating address
 * @name: "" if no such device is up
 * @running: it has a carrier
 */
struct uplink {
	char name[IFNAMSIZ];
	int index;
	unsigned char mac[ETH_ALEN];
	bool running;
};

/**
 * struct device_survey - this host's devices, as far as they concern a floating address
 * @owner: a device that has the address, or ""
 */
struct device_survey {
	struct uplink uplink;
	char owner[IFNAMSIZ];
};

/* These return 0, or a negative errno with a message in @why, which has ERRMSG_SIZE bytes. */
int device_survey(struct device_survey *s, const struct prefix *p, char *why);

/* Creates a device that has the address. The kernel deletes both when this process exits. */
int device_create(const struct prefix *p, char *why);

#endif /* FUNCTIONS_ADDRESS_DEVICE_H */
