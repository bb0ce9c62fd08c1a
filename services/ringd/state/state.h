/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The persistent state of a ring on this host: DIR/RING.state, and its markers
 *
 * Documentation/internals/ringd.rst describes the format. Every later ringd must read it.
 */
#ifndef RINGD_STATE_STATE_H
#define RINGD_STATE_STATE_H

#include <time.h>

#include "core/votes.h"
#include "net/hosts.h"

/**
 * struct state_dir - the open state directory
 * @fd: the directory, locked against a second ringd while it is open
 * @path: its path, for error messages
 * @ended: an eventfd that the caller sets; each background write signals its end there
 * @writes: the background writes whose results have not been taken
 */
struct state_dir {
	int fd;
	const char *path;
	int ended;
	struct state_write *writes;
};

/*
 * Opens and locks the directory @path, and creates it if necessary. @path must stay valid.
 * Returns 0, or a negative errno with a message in @errbuf.
 */
int state_open(struct state_dir *dir, const char *path, char *errbuf);

/*
 * Loads the state of @ring, and the saved addresses into @h unless that is NULL. Returns 0, or a
 * negative errno with a message in @errbuf. -ENOENT: no state yet. An invalid file is not changed.
 */
int state_load(const struct state_dir *dir, const char *ring, struct persistent_state *ps,
	       struct hosts *h, char *errbuf);

/* Returns 0 only when the state is durable. On failure, the previous state file remains. */
int state_store(const struct state_dir *dir, const char *ring, const struct persistent_state *ps,
		const struct hosts *h, char *errbuf);

/* Empty files that say what a failure of this host means */
enum marker {
	MARKER_CONFIRMED,	/* RING.confirmed: no message is lost unnoticed */
	MARKER_JOBS,		/* RING.jobs: unfinished jobs may be lost */
	MARKER_LOST,		/* RING.lost: that has happened, at the time of the file */
	MARKERS
};

/**
 * struct markers - those of one ring, as it starts
 * @was_confirmed: MARKER_CONFIRMED exists
 * @had_jobs: MARKER_JOBS exists
 * @lost_at: when MARKER_LOST was last set (s since 1970), or 0
 */
struct markers {
	bool was_confirmed;
	bool had_jobs;
	time_t lost_at;
};

struct markers state_read_markers(const struct state_dir *dir, const char *ring);

/* Only the step towards a possible loss is durable at once. Returns as state_store(). */
int state_set_marker(const struct state_dir *dir, const char *ring, enum marker marker, bool exists,
		     char *errbuf);

/* Deletes the state file. The host then joins as a new host. */
void state_delete(const struct state_dir *dir, const char *ring);

/*
 * writer.c: Writes in the background. Only the thread of the event loop may call these functions.
 */

/*
 * Starts state_store() with copies of the arguments. The ring must have no other write. Returns
 * -EINPROGRESS, or another negative errno with a message in @errbuf.
 */
int state_begin_store(struct state_dir *dir, const char *ring, const struct persistent_state *ps,
		      const struct hosts *h, char *errbuf);

/* For how long the ring's write has run, or ran (ns); 0 without one */
u64 state_write_time(struct state_dir *dir, const char *ring);

/* Takes the result of the ring's write. Returns -EINPROGRESS while it runs, and 0 without one. */
int state_end_store(struct state_dir *dir, const char *ring, char *errbuf);

/* Starts state_delete() after the ring's write, if any. It then counts as the ring's write. */
void state_forget(struct state_dir *dir, const char *ring);

/* Starts state_set_marker() after its earlier calls. It does not count as the ring's write. */
void state_mark(struct state_dir *dir, const char *ring, enum marker marker, bool exists);

/* Like state_end_store(), for the last state_mark() */
int state_end_mark(struct state_dir *dir, const char *ring, enum marker marker, char *errbuf);

/* The same pair for record_file_store() */
void state_save_record(struct state_dir *dir, const char *ring, u64 record);
int state_end_record(struct state_dir *dir, const char *ring, char *errbuf);

/* Waits for all writes, and logs their errors. */
void state_await_writes(struct state_dir *dir);

/*
 * state-text.c: Formatting and parsing of the body of a state file
 */

#define STATE_TEXT_MAX	49152	/* bytes; enough for 128 hosts */

/* Writes @ps, and @h unless NULL, into @text of STATE_TEXT_MAX bytes; returns the length. */
size_t state_text_put(char *text, const struct persistent_state *ps, const struct hosts *h);

/* Parses the NUL-terminated @text, and modifies it. Returns 0, or -EINVAL if it is invalid. */
int state_text_get(char *text, struct persistent_state *ps, struct hosts *h);

#endif /* RINGD_STATE_STATE_H */
