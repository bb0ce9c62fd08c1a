/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Helpers for tests of the module: rings over netlink, and members over the raw interface of
 * /dev/dmring. They do not need the test harness. If DMRING_HOST is set, they use dmring-host.
 *
 * Results: 0 or positive is success, a negative value is -errno.
 */
#ifndef SELFTESTS_LIB_RIG_H
#define SELFTESTS_LIB_RIG_H

#include <linux/dmring.h>
#include <linux/dmring_netlink.h>

#include "rig-process.h"

struct dmring;
struct nlattr;
struct nlmsghdr;

/* ---- rings ---- */

/* A field that is zero selects the default. */
struct rig_conf {
	uint64_t log;
	uint32_t slots;
	uint32_t slow;		/* enum dmring_slow */
	uint32_t slow_ms;
	uint32_t lag_ms;
	uint32_t uid;
	uint32_t gid;
	uint32_t mode;
	uint32_t flags;		/* DMRING_RING_* */
	uint32_t max_msg;
	uint32_t rotate_s;
	uint32_t proxy_ms;	/* proxy-timeout */
	uint32_t dead_ms;
	uint32_t order;		/* enum dmring_order */
	uint32_t node;		/* not zero: scope network, insecure */
	uint32_t addr;		/* IPv4 listen address, in host byte order like @port */
	uint16_t port;
};

int rig_ring_add(const char *name, const struct rig_conf *conf);
int rig_ring_del(const char *name);
int rig_ring_mode(const char *name, uint32_t mode, uint32_t uid, uint32_t gid);
int rig_peer_add(const char *name, uint32_t node, uint32_t addr, uint16_t port);
int rig_evict(const char *name, uint32_t id);
/* Returns a numeric attribute of the RING_GET reply, or UINT64_MAX if it is missing. */
uint64_t rig_ring_get(const char *name, uint16_t attr);
uint64_t rig_ring_stat(const char *name, uint16_t stat);
/* The same for an attribute in DMRING_A_RING_PROXY */
uint64_t rig_proxy_get(const char *name, uint16_t attr);
/* The same for an attribute of a member */
uint64_t rig_member_get(const char *name, uint32_t id, uint16_t attr);
/* The same for an attribute of a peer; a flag that is set reads as 0 */
uint64_t rig_peer_get(const char *name, uint32_t node, uint16_t attr);
/* Makes member @id the proxy; UINT32_MAX holds an election. @why: see rig_req_send(). */
int rig_elect(const char *name, uint32_t id, char *why);
/* Returns a ring name that is unique to this process: "<what>-<pid>". */
const char *rig_name(const char *what);

#define RIG_WHY_SIZE	(2 * DMRING_WHY_SIZE)

/* A hand-built netlink request */
struct rig_req {
	char buf[4096];
	struct nlmsghdr *nlh;
	struct nlattr *nest;
	/* Optional: receives each top-level attribute of the replies */
	void (*on_reply)(const struct nlattr *attr, void *arg);
	void *arg;
};

/* @object is the top-level nest, such as DMRING_A_RING, or 0. @ring names the ring, or is NULL. */
void rig_req_start(struct rig_req *r, uint8_t cmd, uint16_t object, const char *ring);
/* Sends the request on a new socket. @why (RIG_WHY_SIZE bytes, or NULL) receives the error text. */
int rig_req_send(struct rig_req *r, char *why);

/* The steps of rig_req_send(), for a caller that keeps its sockets and makes the system calls */
#define RIG_MORE	1
int rig_netlink_open(void);
const struct nlmsghdr *rig_req_finish(struct rig_req *r);
/* Handles one received datagram. Returns RIG_MORE if more will follow, or the request's result. */
int rig_req_receive(const struct rig_req *r, const void *buf, int len, char *why);

/* @ip and @port are in host byte order. */
struct sockaddr_in rig_addr(uint32_t ip, uint16_t port);

/* Returns the value of a number of any size. A flag has the value 0. */
uint64_t rig_attr_number(const struct nlattr *attr);

/* Returns a socket subscribed to all rings' events, with a buffer of @size bytes, or -errno. */
int rig_listen(int size);
/* Subscribes such a socket to another multicast group. */
int rig_listen_to(int fd, uint32_t group);
/* Returns the ID of the multicast group with this name, or -errno. */
int rig_group(const char *name);
/* Reads a datagram of events without waiting. Returns its length, -EAGAIN or -ENOBUFS. */
ssize_t rig_read_events(int fd, void *buf, size_t size);

/* Moves the caller to a new network namespace, with a daemon of its own if DMRING_HOST is set. */
int rig_new_network(void);

/* The time from close(2) or the end of a process until its members have left */
#define rig_departure_ms()	(dmring_host() ? RIG_WAIT_MS : 0)

/* ---- the device; rig-device.c ---- */

int rig_open(void);
/* Returns the descriptor of a member of the library, for the functions below. */
int rig_file_of(struct dmring *r);
/* The member has left when this returns. Only the process that has opened @fd may call it. */
void rig_close(int fd);
int rig_ioctl(int fd, unsigned long cmd, const void *arg);
/* Maps an area as shared memory. Returns MAP_FAILED and sets errno, as mmap(2) does. */
void *rig_mmap(int fd, uint64_t offset, size_t len, int prot);
/* Waits until the doorbells that the library has rung on @fd have been handled. */
int rig_sync(int fd);
/* Returns a descriptor that shows the present @events of @fd. Call it again before each wait. */
int rig_poll_fd(int fd, short events);
/* Waits up to @ms for @events, and returns poll(2)'s revents. */
int rig_poll(int fd, short events, int ms);
/* Returns the process ID of the daemon that serves @fd, or 0 for the module. */
pid_t rig_daemon_of(int fd);
/* Like rig_kill(), for a member whose departure must have the reason "killed" */
int rig_kill_member(pid_t pid, int sig);

/* ---- members ---- */

#define RIG_AREAS	7	/* DMRING_MAP_USER … DMRING_MAP_INDEX */

struct rig_member {
	int fd;
	struct dmring_ioc_attach at;
	void *map[RIG_AREAS];
	struct dmring_user_page *user;
	const struct dmring_kernel_page *kern;
	char *in;
	const char *out;
	const struct dmring_group_page *group;
	const char *log;
	const uint64_t *index;
	uint64_t in_tail;
	uint64_t log_head;
	uint64_t out_head;
	uint32_t lefts;			/* number of departure events that rig_get() skipped */
	struct dmring_ev left;		/* the last of those events */
};

void rig_attach_args(struct dmring_ioc_attach *at, const char *name, uint32_t flags);
/* Opens the device and attaches with the sizes in m->at. Does not map anything. */
int rig_attach(struct rig_member *m, const char *name, uint32_t flags);
int rig_map(struct rig_member *m);
/* Opens, attaches with default sizes, and maps. */
int rig_join(struct rig_member *m, const char *name, uint32_t flags);
void rig_unmap(struct rig_member *m);
void rig_leave(struct rig_member *m);

size_t rig_area_len(const struct rig_member *m, int nr);
uint64_t rig_area_off(int nr);

/* Writes and publishes a message without ringing the doorbell. -EAGAIN: no space. */
int rig_put(struct rig_member *m, const void *data, size_t len);
/* The same with an arbitrary header, which may be invalid */
int rig_put_rec(struct rig_member *m, const struct dmring_in_rec *rec, const void *data,
		size_t len);
int rig_submit(struct rig_member *m);
int rig_send(struct rig_member *m, const void *data, size_t len);
int rig_send_big(struct rig_member *m, const void *data, size_t len);
/* Sends without mappings, and waits for space: write(2), or DMRING_IOC_SEND on dmring-host. */
int rig_write(struct rig_member *m, const void *data, size_t len);
int rig_enter(struct rig_member *m, uint32_t flags, uint32_t room, int ms);

/* The ballot and resign ioctls. @why (DMRING_WHY_SIZE bytes, or NULL) receives the error text. */
int rig_ballot(struct rig_member *m, bool willing, uint32_t weight, char *why);
int rig_resign(struct rig_member *m, char *why);
bool rig_in_office(const struct rig_member *m);

/* A record, in place in the log or the output space */
struct rig_rec {
	const struct dmring_rec *head;
	const struct dmring_ident *ident;	/* NULL if the record has none */
	const void *data;
	uint32_t len;
	uint16_t type;
};

/* Gets the next log record without releasing it. -EAGAIN: none; -EIO: invalid record. */
int rig_peek(struct rig_member *m, struct rig_rec *rec);
/*
 * Releases the peeked records; rings the doorbell if requested. -EOVERFLOW: overwritten. The result
 * is valid only after a successful rig_peek().
 */
int rig_release(struct rig_member *m);
/* Copies the next data message, skipping events. Returns its length, -EAGAIN or -EMSGSIZE. */
int rig_get(struct rig_member *m, void *buf, size_t size);
/* The same, but waits up to @ms and then returns -ETIMEDOUT */
int rig_get_wait(struct rig_member *m, void *buf, size_t size, int ms);
/* Gets the next event in the log, skipping messages. -EAGAIN: none within @ms. */
int rig_event(struct rig_member *m, struct dmring_ev *ev, int ms);
/* Gets the next private event in the output space. -EAGAIN: none. */
int rig_private_event(struct rig_member *m, struct dmring_ev *ev);

/*
 * Repeats @send until both the log of @ring and the sender's input space are full. No reader may
 * release records meanwhile. Returns the number of successful sends, or -errno. -EAGAIN alone
 * does not prove that the log is full: the ring's worker may not have run yet.
 */
#define rig_fill(ring, send) ({						\
	struct rig_fill __fill;						\
	rig_fill_begin(&__fill, ring);					\
	while (rig_fill_on(&__fill, send))				\
		;							\
	__fill.sent;							\
})

struct rig_fill {
	const char *ring;
	uint64_t was;		/* initial value of DMRING_A_STAT_FULL */
	uint64_t end;
	bool full;
	int sent;
};

void rig_fill_begin(struct rig_fill *f, const char *ring);
/* Records @err, the result of one send. Returns false when the loop must stop. */
bool rig_fill_on(struct rig_fill *f, int err);

#endif /* SELFTESTS_LIB_RIG_H */
