/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Limits and reserved service names that ringapp and ringd-agent share */
#ifndef COMMON_PROTO_SERVICE_NAMES_H
#define COMMON_PROTO_SERVICE_NAMES_H

#include <linux/dmring.h>

/* The longest name of an HTTP application. ringapp appends "/" to it. */
#define SERVICE_HTTP_MAX	(DMRING_NAME_SIZE - 2)

/* It appends "/@" with the option "any-origin", and also the instance's digits with "sticky". */
#define INSTANCE_DIGITS		8
#define SERVICE_ANY_ORIGIN_MAX	(SERVICE_HTTP_MAX - 1)
#define SERVICE_STICKY_MAX	(SERVICE_ANY_ORIGIN_MAX - INSTANCE_DIGITS)

#define SERVICE_OF_HOST		DMRING_SERVICE_HOST	/* and the node ID; offered by ringapp */
#define SERVICE_OF_FUNCTIONS	DMRING_SERVICE_FUNCTIONS	/* offered by ringd-agent */

#endif /* COMMON_PROTO_SERVICE_NAMES_H */
