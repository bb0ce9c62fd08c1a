// SPDX-License-Identifier: GPL-2.0-only
/* Access to the copy of a client's memory that came with its call */
#include "file.h"

const struct file_operations *device_fops;

static void *find_in(const struct user_range *range, const void __user *user, size_t len)
{
	u64 offset = (uintptr_t)user - range->address;

	if (!range->copy || offset > range->len || len > range->len - offset)
		return NULL;
	return range->copy + offset;
}

/* Returns the copy of @len bytes at @user, or NULL if the call did not bring them. */
static void *find(const void __user *user, size_t len)
{
	const struct user_memory *memory = current->user_memory;

	might_sleep();
	return find_in(&memory->argument, user, len) ?: find_in(&memory->data, user, len);
}

static void *find_to_write(const void __user *user, size_t len)
{
	struct user_memory *memory = current->user_memory;
	void *copy = find(user, len);

	if (copy && copy == find_in(&memory->data, user, len))
		memory->filled = max_t(size_t, memory->filled, copy + len - memory->data.copy);
	return copy;
}

unsigned long copy_from_user(void *to, const void __user *from, unsigned long len)
{
	const void *copy = find(from, len);

	if (!copy)
		return len;
	memcpy(to, copy, len);
	return 0;
}

long copy_from_user_nofault(void *to, const void __user *from, size_t len)
{
	const void *copy = find_in(&current->user_memory->data, from, len);

	if (!copy)
		return -EFAULT;
	memcpy(to, copy, len);
	return 0;
}

unsigned long copy_to_user(void __user *to, const void *from, unsigned long len)
{
	void *copy = find_to_write(to, len);

	if (!copy)
		return len;
	memcpy(copy, from, len);
	return 0;
}

unsigned long clear_user(void __user *to, unsigned long len)
{
	void *copy = find_to_write(to, len);

	if (!copy)
		return len;
	memset(copy, 0, len);
	return 0;
}
