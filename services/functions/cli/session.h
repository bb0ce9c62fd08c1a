/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Access to the table of functions for one ringctl-run command
 *
 * The functions in cli/ return an enum exit_status, and log their own errors.
 */
#ifndef FUNCTIONS_CLI_SESSION_H
#define FUNCTIONS_CLI_SESSION_H

#include "model/batch.h"

#define SESSION_TIMEOUT_MS	30000

/**
 * struct session - the table and the arguments of one command
 * @function: the function that the command applies to, or NULL for all
 * @deadline: of the option "timeout". If it is negative, each wait for the table is limited to
 *            SESSION_TIMEOUT_MS, and a missing ring or function is an error.
 */
struct session {
	const char *ring;
	const char *control;
	const char *function;
	__s64 deadline;
	struct model model;
};

/* Sets the names. Does not open the table. */
void session_init(struct session *s, const char *ring);

/* The timeout for one wait for the table */
int session_timeout_ms(const struct session *s);

/* Opens the table and reads the model. Fails if s->function is set and does not exist. */
int session_open(struct session *s);

/* Opens the table, and commits what @write adds to the batch. Retries after a conflict. */
int session_commit(struct session *s, int (*write)(struct session *s, struct batch *b, void *arg),
		   void *arg);

/* Logs @err, an error of the table API. */
int session_error(const struct session *s, int err);

/* Closes the table if it is open, which releases this command's leases. */
void session_close(struct session *s);

#endif /* FUNCTIONS_CLI_SESSION_H */
