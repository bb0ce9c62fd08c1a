// SPDX-License-Identifier: GPL-2.0-only
/*
 * The page that shows clients whether the daemon is alive
 *
 * Its first word is a robust futex that the daemon owns. However the daemon ends, the kernel clears
 * the owner before it closes the sockets, and so before another daemon can take its place.
 *
 * The list is the daemon's own, because a robust mutex of libc would show addresses to clients.
 */
#include <linux/futex.h>
#include <sys/syscall.h>

#include "life.h"
#include "shim/memory.h"

static struct robust_list entry;
static struct robust_list_head head;
static u32 *owner;

/* All tasks run in one thread, which lasts as long as the daemon. */
static int own(u32 *word)
{
	entry.next = &head.list;
	head.futex_offset = (uintptr_t)word - (uintptr_t)&entry;
	head.list.next = &entry;
	*word = gettid();
	return syscall(SYS_set_robust_list, &head, sizeof(head)) ? -EOPNOTSUPP : 0;
}

static int create_page(void)
{
	u32 *page = __vmalloc(PAGE_SIZE, GFP_KERNEL);
	int err;

	if (!page)
		return -ENOMEM;

	err = area_declare(page, PAGE_SIZE) ?: own(page);
	if (err)
		vfree(page);
	else
		owner = page;
	return err;
}

int life_export(u64 *bytes)
{
	int err = owner ? 0 : create_page();

	return err ?: area_export(owner, false, bytes);
}

void life_end(void)
{
	if (!owner)
		return;

	WRITE_ONCE(*owner, 0);
	head.list.next = &head.list;
	vfree(owner);
	owner = NULL;
}
