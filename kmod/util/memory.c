// SPDX-License-Identifier: GPL-2.0-only
/*
 * Allocations that a user or a cgroup pays for.
 *
 * A block is freed together with its charge. A leaked block therefore leaves a charge behind, which
 * dmring_accounts_exit() reports on any kernel.
 */
#include <linux/mm.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>
#include <linux/vmalloc.h>

#include "compat/area.h"
#include "compat/vmalloc.h"
#include "core/text.h"
#include "memory.h"

#define RESERVE_BYTES	(16U << 20)	/* of the host's available memory; no block takes them */
#define BLOCK_GFP	(GFP_KERNEL_ACCOUNT | __GFP_ZERO | __GFP_NOWARN)

/*
 * Even an allocation that fails takes all memory first, so other tasks would start the OOM killer.
 * So could the block's page tables, but for the reserve.
 */
static bool host_can_spare(size_t bytes)
{
	return si_mem_available() >= (bytes + RESERVE_BYTES) >> PAGE_SHIFT;
}

int dmring_block_alloc(struct dmring_block *block, struct dmring_account *account, size_t bytes)
{
	int err = dmring_charge(account, bytes);
	void *mem;

	if (err)
		return err;

	mem = host_can_spare(bytes) ? vmalloc_may_fail(bytes, BLOCK_GFP) : NULL;
	if (!mem) {
		dmring_uncharge(account, bytes);
		return -ENOMEM;
	}

	*block = (struct dmring_block){ .mem = mem, .bytes = bytes, .account = account };
	return 0;
}

int dmring_block_alloc_area(struct dmring_block *block, struct dmring_account *account,
			    size_t bytes)
{
	int err = dmring_block_alloc(block, account, bytes);

	if (err)
		return err;

	err = dmring_area_declare(block->mem, bytes);
	if (err)
		dmring_block_free(block);
	return err;
}

void dmring_block_free(struct dmring_block *block)
{
	if (!block->mem)
		return;

	vfree(block->mem);
	dmring_uncharge(block->account, block->bytes);
	*block = (struct dmring_block){ };
}

void *dmring_alloc_charged(struct mem_cgroup *payer, size_t size)
{
	struct mem_cgroup *old = set_active_memcg(payer);
	void *p = kmalloc(size, GFP_ATOMIC | __GFP_ACCOUNT | __GFP_NOWARN);

	set_active_memcg(old);
	return p;
}

int dmring_no_memory(char *why, int err, const char *action)
{
	if (err == -ENOBUFS)
		return dmring_why(why, err,
				  "cannot %s: over the user's memory limit of %lld MiB; raise dmring.user_memory_mib",
				  action, dmring_account_limit() >> 20);

	return dmring_why(why, err, "cannot %s: %s", action, dmring_area_shortage(err));
}
