/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A floating address with the prefix length of its subnet, such as 192.0.2.9/24 */
#ifndef FUNCTIONS_ADDRESS_PREFIX_H
#define FUNCTIONS_ADDRESS_PREFIX_H

#include "common/util/sockaddr.h"

#define PREFIX_TEXT_SIZE	(INET6_ADDRSTRLEN + sizeof("/128") - 1)

/**
 * struct prefix - a parsed floating address
 * @bits: the prefix length
 * @host: @addr in its canonical notation
 * @text: "@host/@bits"
 */
struct prefix {
	struct addr addr;
	unsigned int bits;
	char host[INET6_ADDRSTRLEN];
	char text[PREFIX_TEXT_SIZE];
};

/* Returns NULL, or why @text cannot be a floating address. */
const char *prefix_parse(struct prefix *p, const char *text);

/* The number of leading bits that @a shares with the address of @p; 0 for another family */
unsigned int prefix_common_bits(const struct prefix *p, const struct addr *a);

/* 32 or 128 */
static inline unsigned int prefix_max_bits(const struct prefix *p)
{
	return p->addr.any.sa_family == AF_INET ? 32 : 128;
}

#endif /* FUNCTIONS_ADDRESS_PREFIX_H */
