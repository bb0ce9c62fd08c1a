// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: delegation of the privileged steps to another process
 */
#include "internal.h"

const struct dmring_delegate *dmring_delegation;

void dmring_delegate_set(const struct dmring_delegate *delegate)
{
	dmring_delegation = delegate;
}

const struct dmring_delegate *dmring_delegate_get(void)
{
	return dmring_delegation;
}
