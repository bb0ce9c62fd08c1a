// SPDX-License-Identifier: GPL-2.0-only
/*
 * Mapping a member's areas into user space.
 *
 * All areas are PFN maps of vmalloc memory, filled on fault. Exit therefore has no page counts to
 * update, and an eviction can revoke log and index (later faults map the zero page). A mapping
 * holds the file, the file holds the member, and the member holds its slot and its ring's log. So
 * mapped memory is never freed, in any order of teardown. A mapping cannot be split, moved or
 * inherited, so each mmap() yields at most one VMA.
 *
 * Each file gets its own range of page offsets in the device's address space (vm_pgoff is
 * rewritten). One member's mappings can thus be revoked ("zapped") without touching another's.
 *
 * Locking: the fault handler holds the mmap lock and takes member->map.lock,
 * so that a fault and a zap cannot cross.
 */
#include <linux/fs.h>
#include <linux/mm.h>
#include <linux/sched.h>
#include <linux/vmalloc.h>

#include "chardev.h"
#include "compat/compat.h"
#include "lifetime/lifetime.h"
#include "msg/pump.h"
#include "topic/topics.h"

#define FAULT_AROUND	16	/* pages filled by one fault */

/* A mappable area and its permissions */
struct area {
	void *mem;
	size_t bytes;
	bool writable;
	bool twice;	/* it is mapped twice in a row, so that records never wrap */
	bool group;	/* it is revoked when the member leaves */
};

static bool find_area(const struct dmring_member *m, unsigned int nr, struct area *a)
{
	const struct dmring_slot *s = &m->slot;
	const struct dmring_log *l = &m->ring->log;
	bool reads = !(m->flags & DMRING_ATTACH_SEND_ONLY);
	/* Pairs with prepare_member(). */
	const struct dmring_subscriber *sub = smp_load_acquire(&m->subscriber);
	const struct area areas[] = {
		{ s->user, PAGE_SIZE, .writable = true },
		{ s->kern, PAGE_SIZE },
		{ s->in, s->in_size, .writable = true, .twice = true },
		{ s->out, s->out_size, .twice = true },
		{ l->group, PAGE_SIZE },
		{ reads ? l->data : NULL, l->size, .twice = true, .group = true },
		{ reads ? l->index : NULL, PAGE_ALIGN(l->entries * sizeof(u64)), .group = true },
		{ sub ? m->ring->topics->index : NULL, dmring_topics_index_bytes(m->ring),
		  .group = true },
		{ sub ? sub->wanted.word : NULL, dmring_topics_wanted_bytes(m->ring),
		  .group = true },
		{ dmring_slot_large_in(s), DMRING_LARGE_IN, .writable = true, .twice = true },
	};

	if (nr >= ARRAY_SIZE(areas) || !areas[nr].mem)
		return false;
	*a = areas[nr];
	return true;
}

static unsigned int area_nr(const struct dmring_member *m, const struct vm_area_struct *vma)
{
	return (vma->vm_pgoff - m->map.base) >> (DMRING_MAP_SHIFT - PAGE_SHIFT);
}

static vm_fault_t map_fault(struct vm_fault *vmf)
{
	struct vm_area_struct *vma = vmf->vma;
	struct dmring_member *m = vma->vm_private_data;
	unsigned long off = vmf->address - vma->vm_start;
	unsigned long addr = vmf->address & PAGE_MASK;
	vm_fault_t ret = VM_FAULT_SIGBUS;
	struct area a;
	int i;

	if (!find_area(m, area_nr(m, vma), &a))
		return VM_FAULT_SIGBUS;
	mutex_lock(&m->map.lock);
	for (i = 0; i < FAULT_AROUND && addr < vma->vm_end; i++, addr += PAGE_SIZE) {
		unsigned long pfn = page_to_pfn(ZERO_PAGE(addr));

		if (!a.group || READ_ONCE(m->attached))
			pfn = vmalloc_to_pfn(a.mem + ((off & PAGE_MASK) + i * PAGE_SIZE) % a.bytes);
		ret = vmf_insert_pfn(vma, addr, pfn);
		if (ret != VM_FAULT_NOPAGE)
			break;
	}
	mutex_unlock(&m->map.lock);
	/* The first page was the one that faulted. A failure on a later page does not matter. */
	return i ? VM_FAULT_NOPAGE : ret;
}

/*
 * Count the mappings of the user page (area 0). There is normally one, but mremap() creates a
 * second for a moment before it is rejected. Closing that one must not end the membership.
 */
static void map_open(struct vm_area_struct *vma)
{
	struct dmring_member *m = vma->vm_private_data;

	if (area_nr(m, vma) == 0)
		atomic_inc(&m->map.user_maps);
}

/* A member cannot work without its user page, so munmap, exec and exit end the membership. */
static void map_close(struct vm_area_struct *vma)
{
	struct dmring_member *m = vma->vm_private_data;

	if (area_nr(m, vma) == 0 && atomic_dec_and_test(&m->map.user_maps))
		dmring_pump_leave(m, dmring_member_exit_reason());
}

static int map_reject_split(struct vm_area_struct *vma, unsigned long addr)
{
	return -EINVAL;
}

static int map_reject_move(struct vm_area_struct *vma)
{
	return -EPERM;
}

static const struct vm_operations_struct map_ops = {
	.open = map_open,
	.close = map_close,
	.may_split = map_reject_split,
	.mremap = map_reject_move,
	.fault = map_fault,
};

static int check_vma(const struct vm_area_struct *vma, const struct area *a)
{
	if (!(vma->vm_flags & VM_SHARED))
		return -EINVAL;
	if ((vma->vm_flags & VM_WRITE) && !a->writable)
		return -EACCES;
	if (vma->vm_flags & VM_EXEC)
		return -EACCES;
	if (vma->vm_end - vma->vm_start != a->bytes << a->twice)
		return -EINVAL;
	return 0;
}

static bool is_large_in(const struct vm_area_struct *vma)
{
	return vma->vm_pgoff == DMRING_MAP_LARGE_IN >> PAGE_SHIFT &&
	       vma->vm_end - vma->vm_start == 2 * DMRING_LARGE_IN;
}

/* With "slow drop", only a small input space keeps a sender from overrunning fast readers. */
static int prepare_large_in(struct dmring_member *m)
{
	bool drops;

	dmring_ring_lock(m->ring);
	drops = m->ring->cfg.slow == DMRING_SLOW_DROP;
	dmring_ring_unlock(m->ring);

	return drops ? -ENXIO : dmring_slot_alloc_large_in(&m->slot);
}

/*
 * Returns 0, -ENOTCONN if the member is not attached, -ENXIO if there is no such area, -EINVAL if
 * the mapping is not MAP_SHARED or does not cover exactly the area, -EACCES if the area does not
 * allow the protection, -EBUSY if the user page was mapped before, or -ENOBUFS or -ENOMEM if there
 * is no memory for the large input space.
 */
int dmring_mmap(struct dmring_member *m, struct vm_area_struct *vma)
{
	unsigned int nr = vma->vm_pgoff >> (DMRING_MAP_SHIFT - PAGE_SHIFT);
	struct area a;
	int err;

	lockdep_assert_held(&m->map.lock);
	if (!dmring_member_attached(m))
		return -ENOTCONN;

	err = is_large_in(vma) ? prepare_large_in(m) : 0;
	if (err)
		return err;

	if (!find_area(m, nr, &a))
		return -ENXIO;
	if (vma->vm_pgoff != (unsigned long)nr << (DMRING_MAP_SHIFT - PAGE_SHIFT))
		return -EINVAL;
	err = check_vma(vma, &a);
	if (err)
		return err;
	if (nr == 0 && m->map.mapped)
		return -EBUSY;
	if (nr == 0) {
		/* read(2) and write(2) test this flag without taking map.lock. */
		WRITE_ONCE(m->map.mapped, true);
		atomic_set(&m->map.user_maps, 1);
	}

	vm_flags_set(vma, VM_IO | VM_PFNMAP | VM_DONTEXPAND | VM_DONTCOPY | VM_DONTDUMP);
	vm_flags_clear(vma, VM_MAYEXEC | (a.writable ? 0 : VM_MAYWRITE));
	vma->vm_private_data = m;
	vma->vm_pgoff += m->map.base;
	vma->vm_ops = &map_ops;
	return 0;
}
