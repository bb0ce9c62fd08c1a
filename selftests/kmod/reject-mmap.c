// SPDX-License-Identifier: GPL-2.0-only
/*
 * Every error of mmap() and of later operations on a mapping.
 *
 *	m --- user rw | kernel r | in rw x2 | out r x2 | group r | log r x2 | index r
 *	      each is mapped whole, at its offset, shared, never executable, never
 *	      moved, split or inherited
 */
#include <fcntl.h>

#include "../lib/fixture.h"

static const char names[RIG_AREAS][8] = {
	"user", "kernel", "in", "out", "group", "log", "index"
};

static const bool writable[RIG_AREAS] = { [0] = true, [2] = true };
static const bool twice[RIG_AREAS] = { [2] = true, [3] = true, [5] = true };

FIXTURE(map) {
	const char *name;
	struct rig_member m;
};

FIXTURE_SETUP(map)
{
	self->name = add_ring(.log = 64 << 10);
	ASSERT_EQ(0, rig_attach(&self->m, self->name, 0));
}

/* After any rejection, the member is attached and can map, send and receive. */
FIXTURE_TEARDOWN(map)
{
	struct rig_member *m = &self->m;
	char buf[8];

	EXPECT_TRUE(m->map[0] || !rig_map(m));
	EXPECT_EQ(DMRING_STATE_ATTACHED, m->kern->state);
	EXPECT_EQ(0, rig_send(m, "whole", 6));
	EXPECT_EQ(6, rig_get_wait(m, buf, sizeof(buf), RIG_WAIT_MS));
	rig_leave(m);
}

/* Returns 0 or -errno. A successful mapping is unmapped again. */
static int try_map(struct rig_member *m, uint64_t off, size_t len, int prot, int flags)
{
	void *map = flags == MAP_SHARED ? rig_mmap(m->fd, off, len, prot) :
					  mmap(NULL, len, prot, flags, m->fd, off);

	if (map == MAP_FAILED)
		return -errno;
	munmap(map, len);
	return 0;
}

static int prot_of(int nr)
{
	return PROT_READ | (writable[nr] ? PROT_WRITE : 0);
}

/* Maps the whole area @nr, and expects @result. */
static void expect_map(int result, struct rig_member *m, int nr, int prot, int flags)
{
	EXPECT_EQ(result, try_map(m, rig_area_off(nr), rig_area_len(m, nr), prot, flags))
		TH_LOG("%s with protection %d", names[nr], prot);
}

TEST_F(map, private)
{
	for (int nr = 0; nr < RIG_AREAS; nr++) {
		expect_map(-EINVAL, &self->m, nr, PROT_READ, MAP_PRIVATE);
		expect_map(-EINVAL, &self->m, nr, prot_of(nr), MAP_PRIVATE);
	}
}

TEST_F(map, protections)
{
	for (int nr = 0; nr < RIG_AREAS; nr++) {
		if (writable[nr])
			continue;
		expect_map(-EACCES, &self->m, nr, PROT_WRITE, MAP_SHARED);
		expect_map(-EACCES, &self->m, nr, PROT_READ | PROT_WRITE, MAP_SHARED);
	}
}

TEST_F(map, never_executable)
{
	for (int nr = 0; nr < RIG_AREAS; nr++) {
		expect_map(-EACCES, &self->m, nr, PROT_EXEC, MAP_SHARED);
		expect_map(-EACCES, &self->m, nr, prot_of(nr) | PROT_EXEC, MAP_SHARED);
	}
}

TEST_F(map, lengths)
{
	for (int nr = 0; nr < RIG_AREAS; nr++) {
		size_t len = rig_area_len(&self->m, nr), once = twice[nr] ? len / 2 : 0;
		const size_t wrong[] = { len + PAGE, len - PAGE, once, len * 2, 0, 1UL << 32 };

		for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
			EXPECT_EQ(-EINVAL, try_map(&self->m, rig_area_off(nr), wrong[i], PROT_READ,
						   MAP_SHARED))
				TH_LOG("%s with %zu bytes", names[nr], wrong[i]);
		}
	}
}

TEST_F(map, offsets)
{
	const uint64_t inside[] = { PAGE, 2 * PAGE, 1ULL << 20, (1ULL << 32) - PAGE };
	size_t i;
	int nr;

	for (nr = 0; nr < RIG_AREAS; nr++) {
		for (i = 0; i < ARRAY_SIZE(inside); i++) {
			EXPECT_EQ(-EINVAL, try_map(&self->m, rig_area_off(nr) + inside[i],
						   rig_area_len(&self->m, nr), PROT_READ,
						   MAP_SHARED))
				TH_LOG("%s + %zu", names[nr], (size_t)inside[i]);
		}
	}
	for (nr = RIG_AREAS; nr < 32; nr++)
		EXPECT_EQ(-ENXIO, try_map(&self->m, rig_area_off(nr), PAGE, PROT_READ, MAP_SHARED))
			TH_LOG("area %d", nr);
	/* high offsets, where the kernel keeps other files' mappings */
	for (nr = 35; nr < 63; nr++)
		EXPECT_EQ(-ENXIO, try_map(&self->m, 1ULL << nr, PAGE, PROT_READ, MAP_SHARED))
			TH_LOG("1 << %d", nr);
	EXPECT_NE(0, try_map(&self->m, -PAGE, PAGE, PROT_READ, MAP_SHARED));
}

TEST_F(map, before_attach)
{
	struct rig_member m = self->m;
	int nr;

	m.fd = rig_open();
	ASSERT_GE(m.fd, 0);
	for (nr = 0; nr < RIG_AREAS; nr++)
		expect_map(-ENOTCONN, &m, nr, PROT_READ, MAP_SHARED);
}

TEST_F(map, user_page_once)
{
	ASSERT_EQ(0, rig_map(&self->m));
	EXPECT_EQ(-EBUSY, try_map(&self->m, 0, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED));
	EXPECT_EQ(-EBUSY, try_map(&self->m, 0, PAGE, PROT_READ, MAP_SHARED));
	/* the other areas can be mapped repeatedly */
	expect_map(0, &self->m, 5, PROT_READ, MAP_SHARED);
	expect_map(0, &self->m, 2, PROT_READ | PROT_WRITE, MAP_SHARED);
}

TEST_F(map, send_only)
{
	struct rig_member m = {};
	int nr;

	ASSERT_EQ(0, rig_attach(&m, self->name, DMRING_ATTACH_SEND_ONLY));
	for (nr = 5; nr < RIG_AREAS; nr++)
		expect_map(-ENXIO, &m, nr, PROT_READ, MAP_SHARED);
	EXPECT_EQ(0, rig_map(&m));
}

TEST_F(map, read_only_stays_so)
{
	ASSERT_EQ(0, rig_map(&self->m));
	for (int nr = 0; nr < RIG_AREAS; nr++) {
		EXPECT_EQ(writable[nr] ? 0 : -EACCES,
			  rig_result(mprotect(self->m.map[nr], rig_area_len(&self->m, nr),
					      PROT_READ | PROT_WRITE))) TH_LOG("%s", names[nr]);
	}
}

TEST_F(map, mprotect)
{
	int nr;

	ASSERT_EQ(0, rig_map(&self->m));
	for (nr = 0; nr < RIG_AREAS; nr++) {
		size_t len = rig_area_len(&self->m, nr);
		void *map = self->m.map[nr];

		EXPECT_EQ(-EACCES, rig_result(mprotect(map, len, PROT_READ | PROT_EXEC)))
			TH_LOG("%s", names[nr]);
		/* changing a part would split the mapping */
		EXPECT_TRUE(len == PAGE || mprotect(map, PAGE, PROT_NONE)) TH_LOG("%s", names[nr]);
		/* reducing permissions and restoring them is allowed */
		EXPECT_EQ(0, mprotect(map, len, PROT_NONE)) TH_LOG("%s", names[nr]);
		EXPECT_EQ(0, mprotect(map, len, prot_of(nr))) TH_LOG("%s", names[nr]);
	}
}

TEST_F(map, mremap)
{
	int nr;

	ASSERT_EQ(0, rig_map(&self->m));
	for (nr = 0; nr < RIG_AREAS; nr++) {
		size_t len = rig_area_len(&self->m, nr);
		void *map = self->m.map[nr];
		void *to = mmap(NULL, 2 * len, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

		ASSERT_NE(MAP_FAILED, to);
		EXPECT_EQ(MAP_FAILED, mremap(map, len, len, MREMAP_MAYMOVE | MREMAP_FIXED, to))
			TH_LOG("%s moved", names[nr]);
		EXPECT_EQ(MAP_FAILED, mremap(map, len, 2 * len, MREMAP_MAYMOVE))
			TH_LOG("%s grew", names[nr]);
		EXPECT_EQ(MAP_FAILED, mremap(map, len, len + PAGE, 0)) TH_LOG("%s grew", names[nr]);
		EXPECT_EQ(MAP_FAILED, mremap(map, 0, len, MREMAP_MAYMOVE))
			TH_LOG("%s doubled", names[nr]);
		EXPECT_EQ(MAP_FAILED, mremap(map, len, len, MREMAP_MAYMOVE | MREMAP_DONTUNMAP))
			TH_LOG("%s moved, not unmapped", names[nr]);
		EXPECT_EQ(MAP_FAILED, mremap(map, len, len - PAGE, 0))
			TH_LOG("%s shrank", names[nr]);
		munmap(to, 2 * len);
	}
}

TEST_F(map, munmap_of_a_part)
{
	int nr;

	ASSERT_EQ(0, rig_map(&self->m));
	for (nr = 0; nr < RIG_AREAS; nr++) {
		size_t len = rig_area_len(&self->m, nr);
		char *map = self->m.map[nr];

		if (len == PAGE)
			continue;
		EXPECT_EQ(-EINVAL, rig_result(munmap(map, PAGE)))
			TH_LOG("%s, first page", names[nr]);
		EXPECT_EQ(-EINVAL, rig_result(munmap(map + len - PAGE, PAGE)))
			TH_LOG("%s, last page", names[nr]);
		/* another mapping over a part */
		EXPECT_EQ(MAP_FAILED, mmap(map, PAGE, PROT_READ,
					   MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0))
			TH_LOG("%s, covered", names[nr]);
	}
}

TEST_F(map, madvise)
{
	int nr;

	ASSERT_EQ(0, rig_map(&self->m));
	for (nr = 0; nr < RIG_AREAS; nr++) {
		size_t len = rig_area_len(&self->m, nr);

		EXPECT_EQ(-EINVAL, rig_result(madvise(self->m.map[nr], len, MADV_DOFORK)))
			TH_LOG("%s", names[nr]);
		EXPECT_EQ(-1, madvise(self->m.map[nr], len, MADV_DODUMP)) TH_LOG("%s", names[nr]);
		/* these only have to be harmless */
		madvise(self->m.map[nr], len, MADV_REMOVE);
		madvise(self->m.map[nr], len, MADV_MERGEABLE);
		madvise(self->m.map[nr], len, MADV_DONTNEED);
		madvise(self->m.map[nr], len, MADV_POPULATE_WRITE);
		mlock(self->m.map[nr], len);
		munlock(self->m.map[nr], len);
	}
}

static int touch(void *at)
{
	return *(volatile char *)at & 1;
}

TEST_F(map, fork_inherits_nothing)
{
	int nr;

	ASSERT_EQ(0, rig_map(&self->m));
	for (nr = 0; nr < RIG_AREAS; nr++) {
		touch(self->m.map[nr]);
		EXPECT_EQ(128 + SIGSEGV, rig_in_child(touch, self->m.map[nr]))
			TH_LOG("%s", names[nr]);
	}
}

/* A read-only area cannot be made writable; a write kills the process. */
static int child_writes(void *arg)
{
	struct rig_member m = {};

	if (rig_join(&m, arg, 0))
		return 1;
	*(volatile char *)m.kern = 1;
	return 0;
}

TEST_F(map, write_to_read_only)
{
	EXPECT_EQ(128 + SIGSEGV, rig_in_child(child_writes, (void *)self->name));
}

/* The two halves of a doubled area are the same memory */
TEST_F(map, twice_in_a_row)
{
	struct rig_member *m = &self->m;
	size_t i;

	ASSERT_EQ(0, rig_map(m));
	for (i = 0; i < m->at.in_size; i += 64) {
		m->in[i] = i / 64;
		ASSERT_EQ((char)(i / 64), m->in[i + m->at.in_size]);
		m->in[i + m->at.in_size] = i / 64 + 1;
		ASSERT_EQ((char)(i / 64 + 1), m->in[i]);
	}
	for (i = 0; i < m->at.log_size; i += 512)
		ASSERT_EQ(m->log[i], m->log[i + m->at.log_size]);
}

/* A fresh slot, log and index contain only what the interface specifies. */
TEST_F(map, fresh_memory_is_zero)
{
	struct rig_member *m = &self->m;
	size_t i;

	ASSERT_EQ(0, rig_map(m));
	for (i = 0; i < m->at.in_size; i++)
		ASSERT_EQ(0, m->in[i]);
	for (i = 0; i < m->at.log_size; i++)
		ASSERT_EQ(0, m->log[i]);
	for (i = 0; i < sizeof(m->kern->reserved); i++)
		ASSERT_EQ(0, m->kern->reserved[i]);
	for (i = 0; i < sizeof(m->group->reserved); i++)
		ASSERT_EQ(0, m->group->reserved[i]);
}

/* Reading and writing by system call ends when the user page is mapped */
TEST_F(map, file_mode_ends)
{
	char buf[8];

	EXPECT_EQ(4, write(self->m.fd, "file", 4));
	EXPECT_EQ(4, read(self->m.fd, buf, sizeof(buf)));
	ASSERT_EQ(0, rig_map(&self->m));
	EXPECT_EQ(-EBUSY, rig_result(write(self->m.fd, "file", 4)));
	EXPECT_EQ(-EBUSY, rig_result(read(self->m.fd, buf, sizeof(buf))));
	/* and continues from the same position */
	self->m.in_tail = self->m.user->in_tail;
	self->m.log_head = self->m.at.start + 1;
}

TEST_HARNESS_MAIN
