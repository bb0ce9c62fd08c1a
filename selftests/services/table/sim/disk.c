// SPDX-License-Identifier: GPL-2.0-only
/*
 * A keeper's files, below the real disk thread of keeper/disk.c and keeper/save.c. That thread is a
 * coroutine here. It yields when it sleeps, and before and after each write. It wakes at random,
 * whatever its timeout is. Files are lost only while their keeper is down, but can return any time.
 */
#include <ucontext.h>

#include "sim.h"

#define STACK_SIZE	(128 << 10)

/* Switching with these is many times faster than swapcontext(), which makes system calls. */
static jmp_buf scheduler, threads[HOSTS];

/* ---- the thread ---- */

int dmt_start_thread(pthread_t *unused, void *(*fn)(void *arg), void *arg)
{
	static char stacks[HOSTS][STACK_SIZE];
	ucontext_t thread;

	getcontext(&thread);
	thread.uc_stack = (stack_t){ .ss_sp = stacks[w.running->host], .ss_size = STACK_SIZE };
	makecontext(&thread, (void (*)(void))fn, 1, arg);
	return _setjmp(scheduler) ? 0 : setcontext(&thread);
}

static void suspend(void)
{
	if (!_setjmp(threads[w.running->host]))
		_longjmp(scheduler, 1);
}

/* Any return is legal, because a condition variable can wake a thread spuriously. */
int pthread_cond_timedwait(pthread_cond_t *changed, pthread_mutex_t *lock,
			   const struct timespec *deadline)
{
	struct disk *d = w.running->disk;

	d->touched &= !d->settles || caa_container_of(lock, struct dmt_disk, lock)->error;
	d->settles = false;
	pthread_mutex_unlock(lock);
	suspend();
	return pthread_mutex_lock(lock);
}

bool disk_run(struct member *m)
{
	if (!m->disk || m->phase == DOWN || m->disk->slow)
		return false;
	w.running = m;
	if (!_setjmp(scheduler))
		_longjmp(threads[m->host], 1);
	return m->replica->disk->busy;
}

static void note_debt(struct disk *d, const struct report *r)
{
	if (!r->voter.error && r->began > d->debt.promised)
		d->debt.promised = r->began;
	if (!r->voter.stored)
		return;
	d->debt.began = r->began;
	d->debt.position = r->voter.stored;
}

int disk_report(struct member *m, struct dmt_msg *stored)
{
	struct report r = { .voter = { .node = m->host, .stored = stored->ref } };
	struct disk *d = m->disk;

	if (d->in_flight == REPORTS)
		return -EAGAIN;
	r.began = dmt_read(&stored->body, 8);
	r.voter.error = dmt_read(&stored->body, 2);
	check_report(m, &r);
	note_debt(d, &r);
	if (!m->end)
		d->sent[d->in_flight++] = r;
	return 0;
}

/* ---- the floor file ---- */

int dmt_floor_read(struct dmt_file *f, struct dmt_floor *floor)
{
	w.running->disk->synced = w.running->disk->floor;
	*floor = w.running->disk->floor;
	return 0;
}

/* On a full disk, only a floor that exists can be written. */
int dmt_floor_write(struct dmt_file *f, const struct dmt_floor *floor, bool sync)
{
	struct disk *d = w.running->disk;

	suspend();
	if (d->full && !d->floor.version)
		return -ENOSPC;
	d->floor = *floor;
	d->unmounted = false;
	if (sync)
		d->synced = *floor;
	suspend();
	return 0;
}

void disk_lose_power(struct disk *d)
{
	if (one_in(2))
		d->floor = d->synced;
	d->synced = d->floor;
}

/* ---- the table file ---- */

/* The voters pass through their encoding, as they do in a file. */
static void reload(struct dmt_voters *voters)
{
	struct dmt_buf b = { 0 };
	struct dmt_reader r;

	dmt_voters_write(&b, voters);
	r = (struct dmt_reader){ .at = b.data, .left = b.len };
	if (!dmt_voters_read(&r, voters) || r.left)
		fail("the stored voters cannot be read");
	dmt_buf_free(&b);
}

int dmt_file_load(struct dmt_file *f, struct dmt_state *s)
{
	struct disk *d = w.running->disk;

	d->settles = false;
	reload(&d->file.voters);
	image_copy(&d->loaded, &d->file);
	if (d->file.version)
		state_show(s, &d->loaded, &d->loaded);
	return d->damaged ? -EBADMSG : 0;
}

bool dmt_file_is_missing(const char *path)
{
	return !dmt_file_signature(path);
}

__u64 dmt_file_signature(const char *path)
{
	const struct disk *d = w.running->disk;

	return d->file.version || d->damaged ? 1 + d->mounts : 0;
}

int dmt_file_begin(struct dmt_file *f, bool rewrite)
{
	w.running->disk->rewrites = rewrite;
	suspend();
	return w.running->disk->full ? -ENOSPC : 0;
}

int dmt_file_end(struct dmt_file *f, const struct dmt_revision *rev,
		 const struct dmt_voters *voters, const char *aside)
{
	const struct image *taken = image_of(rev);
	struct disk *d = w.running->disk;

	check_store(taken);
	if (d->rewrites && d->file.version)
		check_replacement(&d->file, taken, aside);
	else if (!d->rewrites && d->file.epoch != taken->epoch)
		fail("(e) epoch %d is appended to a file of epoch %d", taken->epoch, d->file.epoch);
	if (d->debt.table != table_of(taken))
		d->debt = (struct debt){ .table = table_of(taken), .promised = d->debt.promised };
	d->touched |= d->floor.began > taken->voters.began;
	image_copy(&d->file, taken);
	d->damaged = false;
	d->unmounted = false;
	trace_image("disk", d - w.disk, taken);
	suspend();
	return 0;
}

int dmt_file_settle(struct dmt_file *f)
{
	w.running->disk->settles = true;
	return 0;
}

int dmt_file_open(struct dmt_file *f, const char *path, const char *name, bool write) { return 0; }
void dmt_file_close(struct dmt_file *f) { }
int dmt_sync_before_reading(int fd, const char *path) { return 0; }
int dmt_file_add(struct dmt_file *f, struct dmt_encoder *enc) { return 0; }
int dmt_file_stamp(struct dmt_file *f) { return 0; }
bool dmt_file_is_replaced(const struct dmt_file *f) { return false; }
bool dmt_file_is_lost(const struct dmt_file *f) { return false; }
void dmt_disk_announce_backups(struct dmt_disk *d) { }

/* An image has no entries, so every commit counts as data. */
bool dmt_loses_data(const char *name, const struct dmt_revision *old,
		    const struct dmt_revision *live, __u64 shared)
{
	return true;
}
