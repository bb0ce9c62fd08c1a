// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Journals: the state that the worker processes of one master show to each other
 *
 * Each worker appends to its own journal, and reads those of the others. Nobody waits, and a worker
 * may die at any time. All journals lie in one sparse file in memory, whose start has the position
 * of each journal's end. A position is a generation in the upper 32 bits, and a length.
 *
 * A journal has two areas, one for even and one for odd generations. So the old contents stay
 * readable while the new ones are written.
 */
#include <fcntl.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <unistd.h>

#include "util.h"

#define GENERATION	0x100000000ULL	/* also the size of an area */

static struct shared {
	_Atomic unsigned int count;		/* written by the master */
	_Atomic __u64 ends[JOURNALS_MAX];	/* by its worker; after its exit, by the master */
} *shared;

static int file;
static unsigned int own;

int journal_setup(void)
{
	file = memfd_create("journals", MFD_CLOEXEC);
	if (file < 0 || ftruncate(file, sizeof(*shared)))
		return log_err("cannot create the workers' shared memory: %m");

	shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
	if (shared == MAP_FAILED)
		return log_err("cannot map the workers' shared memory: %m");

	return STATUS_OK;
}

void journal_assign(unsigned int number)
{
	own = number;
	shared->count = MAX(shared->count, number + 1);
}

unsigned int journal_count(void)
{
	return shared ? MIN(shared->count, JOURNALS_MAX) : 0;
}

static off64_t offset_of(unsigned int number, __u64 position)
{
	return (1 + 2 * number) * GENERATION + position % (2 * GENERATION);
}

static __u64 start_of(__u64 position)
{
	return position - position % GENERATION;
}

static void write_at(unsigned int number, __u64 position, const char *data, size_t len)
{
	if (pwrite64(file, data, len, offset_of(number, position)) != (ssize_t)len) {
		log_err("cannot write to the workers' shared memory: %m");
		len = 0;
	}
	shared->ends[number] = position + len;
}

static void replace(unsigned int number, const char *data, size_t len)
{
	__u64 old = start_of(shared->ends[number]);

	write_at(number, old + GENERATION, data, len);
	if (fallocate64(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset_of(number, old),
			GENERATION))
		log_err("cannot free a part of the workers' shared memory: %m");
}

void journal_clear(unsigned int number)
{
	replace(number, "", 0);
}

void journal_replace(const GString *data)
{
	replace(own, data->str, data->len);
}

size_t journal_append(const GString *data)
{
	write_at(own, shared->ends[own], data->str, data->len);
	return shared->ends[own] % GENERATION;
}

GString *journal_read(unsigned int number, __u64 *position, bool *is_replaced)
{
	GString *data;
	__u64 from, end;
	ssize_t len;

	if (number == own || shared->ends[number] == *position)
		return NULL;

	data = g_string_new(NULL);
	do {
		end = shared->ends[number];
		from = CLAMP(*position, start_of(end), end);
		g_string_set_size(data, end - from);
		len = pread64(file, data->str, data->len, offset_of(number, from));
		/* Pairs with the store in write_at(), which precedes the freeing of an area. */
		atomic_thread_fence(memory_order_acquire);
	} while (start_of(shared->ends[number]) != start_of(end));

	if (len < 0)
		log_err("cannot read the workers' shared memory: %m");
	*is_replaced = from != *position;
	*position = end;
	return g_string_truncate(data, MAX(len, 0));
}
