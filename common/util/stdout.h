/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checked output to stdout. A write error is logged once and ends the command with status 1.
 * After stop_with_reader(), a closed pipe is the regular end of an endless output. The command then
 * decides whether it is incomplete.
 *
 * Commands print with stdio, and call output_commit() when the reader should see the output.
 */
#ifndef COMMON_UTIL_STDOUT_H
#define COMMON_UTIL_STDOUT_H

#include <stdbool.h>
#include <stddef.h>

#define OUTPUT_READER_GONE	"the reader of stdout has exited; let it read the whole output"

/* Call first. Returns an enum exit_status. */
int output_open(void);

/*
 * Writes what stdout takes without blocking, after poll() has found it writable. This bypasses the
 * stream, which must be empty. Returns the bytes that are written or, after an error, discarded.
 */
size_t output_write_ready(const char *data, size_t size);

/* Call last, with the command's status. Returns the program's exit status. */
int output_close(int status);

/* Flushes stdout. Returns 0, or the errno of this or an earlier write. */
int output_flush(void);

/* Flushes stdout and logs a failure. Returns an enum exit_status. */
int output_commit(void);

/* Has a write failed, or has the reader closed stdout? */
bool output_closed(void);

#endif /* COMMON_UTIL_STDOUT_H */
