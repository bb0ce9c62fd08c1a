// SPDX-License-Identifier: GPL-2.0-only
/*
 * Large blocks of memory, and the areas in them that members map.
 *
 * A descriptor gives access to a whole memfd. So each area has a memfd of its own, and a member
 * gets only those that it may map. Seals keep a member from resizing an area, which would crash the
 * daemon, and from writing to a read-only one.
 */
#include <fcntl.h>
#include <sys/mman.h>

#include "memory.h"
#include "text.h"

#define AREAS_MAX	4	/* in one block; a slot has that many */

struct area {
	const void *start;
	size_t bytes;
	int fd;
	bool is_sealed;		/* its final seals are set */
};

struct block {
	struct rb_node node;	/* in @blocks */
	void *start;
	size_t bytes;		/* without the guard page that follows */
	struct mem_cgroup *account;
	unsigned int count;
	struct area area[AREAS_MAX];
};

static struct rb_root blocks;	/* by address */

static bool is_lower(struct rb_node *a, const struct rb_node *b)
{
	return rb_entry(a, struct block, node)->start < rb_entry(b, struct block, node)->start;
}

/* Returns the block that contains @address, or NULL. */
static struct block *block_at(const void *address)
{
	struct rb_node *node = blocks.rb_node;

	while (node) {
		struct block *block = rb_entry(node, struct block, node);

		if (address < block->start)
			node = node->rb_left;
		else if (address >= block->start + block->bytes)
			node = node->rb_right;
		else
			return block;
	}
	return NULL;
}

static void *map_guarded(size_t bytes)
{
	void *start = mmap(NULL, bytes + PAGE_SIZE, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (start == MAP_FAILED)
		return NULL;
	if (!mprotect(start, bytes, PROT_READ | PROT_WRITE))
		return start;
	munmap(start, bytes + PAGE_SIZE);
	return NULL;
}

void *__vmalloc(size_t bytes, unsigned int gfp)
{
	struct mem_cgroup *account = account_for(gfp);
	struct block *block;
	void *start;

	bytes = PAGE_ALIGN(bytes);
	if (!bytes || !account_charge_bytes(account, bytes))
		return NULL;
	block = malloc(sizeof(*block));
	start = block ? map_guarded(bytes) : NULL;
	if (!start) {
		free(block);
		account_return_bytes(account, bytes);
		return NULL;
	}
	*block = (struct block){ .start = start, .bytes = bytes, .account = account };
	rb_add(&block->node, &blocks, is_lower);
	return start;
}

void vfree(const void *memory)
{
	struct block *block = block_at(memory);

	if (!memory || WARN_ON_ONCE(!block))
		return;
	rb_erase(&block->node, &blocks);
	munmap(block->start, block->bytes + PAGE_SIZE);
	while (block->count--) {
		close(block->area[block->count].fd);
		account_return_descriptor(block->account);
	}
	account_return_bytes(block->account, block->bytes);
	free(block);
}

/* Replaces the memory at @start with a new memfd. Returns the descriptor, -EMFILE or -ENOMEM. */
static int share(void *start, size_t bytes)
{
	int fd = memfd_create("dmring", MFD_CLOEXEC | MFD_ALLOW_SEALING);

	if (fd < 0)
		return errno == EMFILE || errno == ENFILE ? -EMFILE : -ENOMEM;
	if (!ftruncate(fd, bytes) &&
	    mmap(start, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fd, 0) != MAP_FAILED)
		return fd;
	close(fd);
	return -ENOMEM;
}

int area_declare(void *start, size_t bytes)
{
	struct block *block = block_at(start);
	struct area area = { .start = start, .bytes = PAGE_ALIGN(bytes) };

	if (WARN_ON_ONCE(!block || block->count == AREAS_MAX))
		return -ENOMEM;
	if (!account_charge_area(block->account))
		return -EMFILE;

	area.fd = share(start, area.bytes);
	if (area.fd < 0) {
		account_return_descriptor(block->account);
		return area.fd;
	}
	block->area[block->count++] = area;
	return 0;
}

const char *area_shortage(int err)
{
	if (err == -EMFILE)
		return "dmring-host has too few file descriptors; raise ulimit -Hn or LimitNOFILE=";
	if (current->mm && current->mm->is_at_limit)
		return "over the user's memory limit; raise --user-memory of dmring-host";
	return "the host is out of memory";
}

/* F_SEAL_FUTURE_WRITE leaves the daemon's own mapping writable. */
static int seal(struct area *area, bool writable)
{
	int seals = F_SEAL_SHRINK | F_SEAL_GROW | (writable ? 0 : F_SEAL_FUTURE_WRITE);

	if (!area->is_sealed && fcntl(area->fd, F_ADD_SEALS, seals | F_SEAL_SEAL))
		return -errno;
	area->is_sealed = true;
	return 0;
}

static struct area *area_at(const void *start)
{
	struct block *block = block_at(start);
	unsigned int i;

	for (i = 0; block && i < block->count; i++)
		if (block->area[i].start == start)
			return &block->area[i];
	return NULL;
}

int area_export(const void *start, bool writable, u64 *bytes)
{
	struct area *area = area_at(start);

	if (!area)
		return -ENXIO;

	*bytes = area->bytes;
	return seal(area, writable) ?: area->fd;
}

void area_discard(const void *start, u64 pos, size_t bytes)
{
	const struct area *area = area_at(start);
	size_t offset, first;
	int err;

	if (!area)
		return;

	offset = pos % area->bytes;
	first = min(bytes, area->bytes - offset);
	err = hole_punch(area->fd, offset, first);
	if (!err && first < bytes)
		err = hole_punch(area->fd, 0, bytes - first);

	if (err)
		net_info_ratelimited("cannot return a member's idle memory: %s\n", strerror(-err));
}
