/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Connected sockets in the event loop
 *
 * A wire is a non-blocking socket with an input and an output buffer, which exist only while data
 * waits. The owner of a wire is the code that currently handles the socket's events.
 */
#ifndef RINGAPP_SOCKET_WIRE_H
#define RINGAPP_SOCKET_WIRE_H

#include <sys/types.h>

#include "common/ev/base.h"

/* splice.c: Moving data from one socket to another without copying it; see splice(2) */

/* A kernel pipe that holds @len bytes on their way from one socket to another */
struct spliced {
	int fds[2];
	size_t len;
};

/*
 * Moves what the non-blocking socket @fd has received into a pipe. Returns NULL if nothing was
 * moved. errno is then the socket's error, or 0 if the caller must try recv() instead.
 */
struct spliced *splice_from(int fd);

/* Sends as much as the non-blocking socket @fd takes. Returns 0 or an errno. */
int splice_to(struct spliced *s, int fd);

/* Frees the pipe, and discards the data that is left in it. */
void splice_free(struct spliced *s);

/* tls.c: TLS for connections to the application */

struct ssl_st;

/* Trusts the certificates in @ca_file, or the system's if it is NULL. Returns an exit status. */
int tls_setup(const char *ca_file);

/*
 * Starts a session that accepts only a certificate for @host, a name or an IP address. On failure
 * it returns NULL and a message that the caller frees.
 */
struct ssl_st *tls_new(int fd, const char *host, char **error);
void tls_free(struct ssl_st *tls);

/* Returns 0 when done, EV_READ or EV_WRITE to wait, or -1 and a message that the caller frees. */
int tls_handshake(struct ssl_st *tls, char **error);

/* Like recv() and send(). After EAGAIN, the next tls_send() must start with the same bytes. */
ssize_t tls_recv(struct ssl_st *tls, void *buf, size_t size);
ssize_t tls_send(struct ssl_st *tls, const void *data, size_t len);

/* Tells the peer that no more data follows. */
void tls_shutdown(struct ssl_st *tls);

/* From now on, an end without close_notify is no error. For protocols that mark their own end. */
void tls_allow_abrupt_end(struct ssl_st *tls);

/* wire.c: The wire itself */

#define WIRE_BLOCK	57328	/* bytes to read at once; they fill one reply on the ring */

struct wire;

/*
 * Called after each event: input, the end of the input, an error, progress of waiting output, and
 * wire_wake(). @data is all unconsumed input. Returns how many bytes of it are now consumed.
 * Of the functions below, only wire_run() calls it.
 */
typedef size_t wire_fn(struct wire *w, const char *data, size_t len);

struct wire {
	wire_fn *run;		/* the owner sets this and the next three members */
	void *owner;
	size_t limit;		/* reading pauses while this much input is unconsumed */
	/* The owner's count of open sockets, decremented on close; or NULL. */
	unsigned int *count;
	struct ssl_st *tls;	/* or NULL */
	bool is_unix;
	bool eof;		/* no more input will arrive */
	bool running;
	bool closed;		/* wire_close() was called from @run, and must free the wire */
	int error;		/* errno of a failed read or write; output is then discarded */
	struct ev_io readable;
	struct ev_io writable;	/* active while the socket is full */
	GString *in;		/* unconsumed input; NULL if empty, like @out */
	GString *out;
	size_t sent;		/* bytes at the start of @out that are already sent */
	struct spliced *spliced;	/* output that precedes @out; or NULL */
	struct wire *sink;	/* the wire that receives this wire's input; or NULL */
	struct wire *source;	/* the wire whose sink this is */
};

/* Sets the options of a TCP socket. Accepted sockets inherit them. Returns 0, or -1 and errno. */
int wire_tune(int fd);

/* Takes ownership of the non-blocking socket @fd. Its first owner is wire_hold(). */
struct wire *wire_new(int fd, bool is_unix);
void wire_set_owner(struct wire *w, wire_fn *run, void *owner, size_t limit);

/*
 * Passes all input of @w to @sink, until that is closed or replaced by NULL. w->run still runs
 * after each event, but gets no data. Reading pauses while @sink has unsent output.
 */
void wire_set_sink(struct wire *w, struct wire *sink);

/*
 * Both free @w, and may be called from w->run. They discard what the socket has not taken.
 * wire_reset() sends RST.
 */
void wire_close(struct wire *w);
void wire_reset(struct wire *w);

/* While the output is incomplete, every close sends RST, even if this process is killed. */
void wire_set_incomplete(struct wire *w, bool is_incomplete);

/* Sends at once, and buffers what the socket does not take. */
void wire_write(struct wire *w, const char *data, size_t len);

/* Treats the connection as broken: w->run follows, with @error set. */
void wire_fail(struct wire *w, int error);

/* Half-closes the connection. No output may be waiting. */
void wire_shutdown(struct wire *w);

/* These call w->run at once, later in this iteration of the loop, or in the next iteration. */
void wire_run(struct wire *w);
void wire_wake(struct wire *w);
void wire_yield(struct wire *w);

/* Like wire_wake(), but first reads once if no input waits. A paused wire then needs no epoll. */
void wire_resume(struct wire *w);

/* This wire_fn consumes nothing, so all input stays for the next owner. */
size_t wire_hold(struct wire *w, const char *data, size_t len);

static inline size_t wire_unsent(const struct wire *w)
{
	return (w->spliced ? w->spliced->len : 0) + (w->out ? w->out->len - w->sent : 0);
}

static inline int wire_fd(const struct wire *w)
{
	return w->readable.fd;
}

#endif /* RINGAPP_SOCKET_WIRE_H */
