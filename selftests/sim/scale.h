/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The scalability benchmark: 2 to 128 hosts run the real core in virtual time. The only fault is a
 * host that stops on request. The model charges time for link bandwidth, link delay, and each
 * message or control frame that a link thread sends or receives.
 *
 *	scale		measurements and tables
 *	scale-ring	the ring and its clock
 *	scale-host	one host: log, members, link thread, delivery checks
 *	scale-net	connections
 */
#ifndef _DMRING_SCALE_H
#define _DMRING_SCALE_H

#include <stdlib.h>
#include "../lib/links.h"
#include "../lib/mock-log.h"
#include "../lib/random.h"

#define NEVER		(~0ULL)
#define MS		DMRING_NS_PER_MS

#define LINK_BITS	10ULL		/* per ns: 10 Gbit/s */
#define LINK_DELAY	25000ULL	/* ns, one way */

/*
 * Derived from "dmring-bench hosts": three hosts execute 9,891 instructions for a message that
 * crosses two links. Assume half at each end of a link, and three instructions per ns. The actual
 * time varies from 0.5 to 1.5 times this value, so that hosts do not run in lockstep.
 */
#define FRAME_TIME	(9891ULL / 2 / 2 / 3)

#define SIZE_MAX_MSG	8192U		/* largest message here */
#define GATHER_BYTES	(64U << 10)	/* bytes per send call */
#define GATHER_RECORDS	32		/* records per send call */
#define GATHER_PASS	8		/* send calls before the next read */
#define RECEIVE_PASS	(32U << 10)	/* bytes read before the next send */
#define GATHER_MAX	(128U << 10)	/* buffer size of one send call */

#define PIPE_BYTES	(1024U << 10)	/* in flight per direction; a power of two */
#define PIPE_FRAMES	8192U		/* likewise */

struct frame_info {
	u64 at;			/* when its last byte arrives */
	u32 len;
};

/* One direction of a connection. Positions only increase. */
struct pipe {
	u8 *buf;
	struct frame_info *frame;
	u64 head, tail;		/* bytes */
	u64 first, last;	/* frames */
	u64 idle_at;		/* when the link finishes sending */
};

struct host;

/* Side 0 connected and side 1 accepted. Side s writes pipe[s]. */
struct conn {
	struct pipe pipe[2];
	struct host *host[2];
	bool open[2];
};

/* A message from this host: when it was accepted, and how many hosts have delivered it */
struct message {
	u64 at;
	u16 hosts;
};

struct host {
	struct ring *ring;
	u16 no;			/* node ID - 1 */
	struct dmring_core core;
	struct mock_log log;
	u64 seen[DMRING_HOSTS_MAX];
	u64 given;		/* messages delivered */
	struct message *msg;	/* its own messages, by sequence number */
	u64 msgs, msg_size;
	u64 clock;		/* local time of its link thread */
	u64 run_at;
	bool silent;
	u64 noticed[2];		/* when a dead timeout fired, by direction */
	struct links links;
};

struct ring_opts {
	u16 hosts;
	u8 order;
	u32 log, size;		/* sizes of a log and of a message (bytes) */
	u64 seed;
};

/* Total bytes on all links */
struct traffic {
	u64 payload, headers, acks, orders, beats;
};

struct sample {
	u64 *ns;
	u64 count, size;
};

struct ring {
	struct ring_opts o;
	u64 rnd;
	u64 now;
	u64 accepted, everywhere;	/* messages accepted; delivered on all hosts */
	u64 flood;		/* send at full rate up to this many messages */
	u64 steady;		/* number of the first measured message */
	u64 steady_at;		/* when that message had reached all hosts */
	u64 last_at;		/* when the last message had reached all hosts */
	struct sample latency;	/* of the measured messages */
	struct common_order order;
	struct traffic traffic;
	const char *failed;
	char text[256];
	struct host *host;
};

/* ring */
struct ring *ring_new(const struct ring_opts *o);
void ring_free(struct ring *r);
void ring_fail(struct ring *r, const char *what, u32 node, const char *why);
/* Run until: closed, @until, all delivered, all freed. Return NULL or an error message. */
const char *ring_close(struct ring *r);
const char *ring_until(struct ring *r, u64 until);
const char *ring_deliver(struct ring *r);
const char *ring_settle(struct ring *r);
void sample_add(struct sample *s, u64 ns);
/* The @permille quantile. Sorts the sample. */
u64 sample_at(struct sample *s, u32 permille);

/* host */
void host_boot(struct ring *r, u16 no);
void host_free(struct host *h);
void host_run(struct host *h);
/* Send one message. Returns false if the window is full. */
bool host_send(struct host *h);

static inline void host_wake(struct host *h, u64 at)
{
	if (at < h->run_at)
		h->run_at = at;
}

/* net */
void net_open(struct host *a, struct end *from, struct host *b, struct end *to, u64 now);
void net_close(struct end *e, u64 now);
/* Does the pipe have space for one send call? */
bool net_has_space(const struct end *e);
void net_write(struct end *e, const u8 *buf, u32 len, u64 now);
/* Read up to the end of a frame; *@whole is set at that end. Returns -1 if closed. */
int net_read(struct end *e, u8 *buf, u32 len, u64 now, bool *whole);
u64 net_arrives(const struct end *e);

#endif
