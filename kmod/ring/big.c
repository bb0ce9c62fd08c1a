// SPDX-License-Identifier: GPL-2.0-only
/*
 * The buffers of records that do not pass through their sender's input space.
 */
#include <linux/err.h>
#include <linux/mm.h>
#include <linux/slab.h>

#include "spaces.h"

/* kmalloc() rounds up to a power of two. */
static size_t cost_of(u32 len)
{
	return roundup_pow_of_two(sizeof(struct dmring_big) + len);
}

struct dmring_big *dmring_big_alloc(struct dmring_account *account, u16 type, u32 len)
{
	int err = dmring_charge(account, cost_of(len));
	struct dmring_big *big;

	if (err)
		return ERR_PTR(err);

	big = kvmalloc(struct_size(big, data, len), GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
	if (!big) {
		dmring_uncharge(account, cost_of(len));
		return ERR_PTR(-ENOMEM);
	}

	*big = (struct dmring_big){ .account = account, .type = type, .len = len };
	return big;
}

void dmring_big_free(struct dmring_big *big)
{
	if (!big)
		return;

	dmring_uncharge(big->account, cost_of(big->len));
	kvfree(big);
}
