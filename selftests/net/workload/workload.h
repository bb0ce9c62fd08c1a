/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What the verbs of the workload program share: options, faults, members and messages
 *
 * All messages, requests and replies have the format of lib/traffic.h, which also has the checker.
 */
#ifndef WORKLOAD_H
#define WORKLOAD_H

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#include <dmring.h>

#include "../../lib/rig.h"
#include "../../lib/traffic.h"

#define HOSTS		3	/* for the verbs that start members: the namespaces h1 to h3 */
#define RPC_SPACE	(1 << 18)	/* input space of an RPC member, and the default of -O */

/* Access to memory that several processes share */
#define shared_load(p)		__atomic_load_n(p, __ATOMIC_SEQ_CST)
#define shared_store(p, v)	__atomic_store_n(p, v, __ATOMIC_SEQ_CST)
#define shared_add(p, n)	__atomic_fetch_add(p, n, __ATOMIC_SEQ_CST)

/* The command line. The file of each verb says what the options mean for that verb. */
struct options {
	char **operands;	/* ends with NULL */
	const char *ring;	/* the first operand */
	const char *name;	/* the second operand: a service or a file */
	const char *plant;	/* --plant: a fault that the verb must detect, or "" */
	const char *gate;	/* -g */
	uint32_t id;		/* -s: the sender's number, or the number of senders */
	uint32_t count;		/* -c */
	uint32_t min_len;	/* -m: payload bytes */
	uint32_t max_len;	/* -l */
	uint32_t seed;		/* -r */
	uint32_t seconds;	/* -t: the longest time without progress */
	uint32_t delay_us;	/* -u */
	uint32_t read_delay_us;	/* -U */
	uint32_t blocked_ms;	/* -b */
	uint32_t parts;		/* -k */
	uint32_t interval;	/* -n */
	uint32_t in_flight;	/* -f */
	uint32_t out_size;	/* -O: an RPC member's output space; 0 is the library's default */
	uint32_t rate;		/* -R */
	uint32_t topics;	/* -T */
	bool prefix;		/* -p */
	bool late;		/* -j */
	bool events;		/* -e */
	bool identify;		/* -i */
	bool verbose;		/* -v */
	bool unwilling;		/* -w: never become the proxy */
	bool own;		/* -o */
	bool remote;		/* -x */
	bool total_order;	/* -S */
};

extern struct options opt;

/* ---- process.c ---- */

extern volatile sig_atomic_t terminating;	/* SIGTERM has arrived; see catch_sigterm() */

void process_init(void);
void catch_sigterm(void);
/* Prints and counts a fault, which makes the program fail. Child processes share the count. */
void fault(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
uint32_t faults(void);
#define fail(...) do { fault(__VA_ARGS__); exit(1); } while (0)
/* Ends the process with a fault if @ret, the result of a library function, is an error. */
int check(int ret, const char *what);
uint64_t unix_ms(void);
uint32_t random_below(uint32_t limit);
/* Tests whether the file PREFIX.@suffix exists, with the prefix of -g. */
bool gate_is_open(const char *suffix);
void enter_host(unsigned int host);
/* Runs @fn in a child process on @host. The child dies with its parent. */
pid_t spawn_on(unsigned int host, void (*fn)(unsigned int arg), unsigned int arg);

/* ---- member.c ---- */

struct dmring *attach(uint32_t flags, uint32_t in_size);
struct dmring *attach_rpc(uint32_t flags);
/* Peeks at the next message. Returns false if none arrives within @ms. */
bool next_message(struct dmring *r, struct dmring_msg *m, int ms);
void release(struct dmring *r);
void await_sigterm(struct dmring *r);
/* The length of a message, with a payload within the limits of -m and -l */
size_t message_len(struct traffic_id id);
/* Builds a message in a static buffer. */
struct iovec message_make(struct traffic_id id, size_t len);
bool planted(const char *kind);
/* Enters @m in the ledger, and sets @id. Returns false if @m is damaged. Applies --plant. */
bool message_check(struct traffic *t, const struct dmring_msg *m, struct traffic_id *id);
void print_event(const struct dmring_ev *ev);
/* On a ring with "identify", prints the identity of the sender of @m, once for each sender. */
void print_source(const struct dmring_msg *m);

/* ---- departures.c ---- */

/* Starts tracing. Returns the trace pipe, or -1 with errno set. */
int departures_open(void);
void departures_close(int fd);
/* Returns when the dead process @pid left its ring (ns), or 0 if that is unknown. */
uint64_t departure_of(int fd, int pid);

/* ---- The verbs return the exit status; workload.c lists their files. ---- */

int verb_send(void);
int verb_recv(void);
int verb_publish(void);
int verb_subscribe(void);
int verb_converse(void);
int verb_storm(void);
int verb_serve(void);
int verb_hold(void);
int verb_opens(void);
int verb_ask(void);
int verb_round(void);
int verb_job(void);
int verb_call(void);
int verb_long(void);
int verb_lazy(void);
int verb_enters(void);
int verb_call_storm(void);
int verb_mix(void);
int verb_look(void);
int verb_see(void);
int verb_tell(void);
int verb_status(void);
int verb_statuses(void);

#endif /* WORKLOAD_H */
