// SPDX-License-Identifier: GPL-2.0-only
/*
 * Connections of clients. A task handles one packet and then lets the others run, so a client that
 * floods its socket gets no more turns than any other. No task blocks the daemon's thread.
 */
#include <sys/ioctl.h>
#include <unistd.h>

#include <linux/sockios.h>

#include "connection.h"
#include "shim/text.h"

#define DEFAULT_OVERFLOW_UID	65534
#define LINGER_POLL_MS	200

static LIST_HEAD(connections);
static bool is_stopping;

/* Events are level-triggered. While the task is busy, only the end of the connection is watched. */
static void on_event(struct event_source *source, u32 events)
{
	struct connection *c = container_of(source, struct connection, source);
	bool has_ended = events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR);

	if (c->awaited) {
		wake_up_process(c->task);
	} else if (has_ended) {
		event_watch(source, 0);
		task_interrupt(c->task);
	} else if (c->task->__state != TASK_RUNNING && event_watch(source, EPOLLRDHUP)) {
		task_interrupt(c->task);
	}
}

bool connection_wait(struct connection *c, u32 event)
{
	if (signal_pending(current) || event_watch(&c->source, event | EPOLLRDHUP))
		return false;
	c->awaited = event;
	set_current_state(TASK_INTERRUPTIBLE);
	schedule();
	c->awaited = 0;
	return !signal_pending(current);
}

static long receive_now(struct connection *c, void *packet, size_t size, struct ucred *sender)
{
	char control[CMSG_SPACE(sizeof(*sender))] __aligned(sizeof(long));
	struct msghdr msg = { .msg_iov = &(struct iovec){ packet, size }, .msg_iovlen = 1 };
	long len;

	/* The credentials come first and fill the buffer, so no descriptor is ever installed. */
	msg.msg_control = sender ? control : NULL;
	msg.msg_controllen = sender ? sizeof(control) : 0;
	len = syscall_result(recvmsg(c->source.fd, &msg, MSG_DONTWAIT));
	if (len > 0 && msg.msg_flags & (MSG_TRUNC | MSG_CTRUNC))
		return -EPROTO;
	if (len > 0 && sender)
		memcpy(sender, CMSG_DATA((struct cmsghdr *)control), sizeof(*sender));
	return len;
}

size_t connection_receive(struct connection *c, void *packet, size_t size, struct ucred *sender)
{
	long len = -EAGAIN;

	while (len == -EAGAIN && connection_wait(c, EPOLLIN))
		len = receive_now(c, packet, size, sender);
	return max(len, 0L);
}

static bool has_unread(const struct connection *c)
{
	int bytes;

	return !ioctl(c->source.fd, SIOCOUTQ, &bytes) && bytes;
}

/*
 * The kernel limits the descriptors that a sender's user has in flight, and the daemon is the
 * sender. So a connection may have only one, and stays charged to its client until that is read.
 */
void connection_reply(struct connection *c, const void *packet, size_t len, int fd)
{
	char control[CMSG_SPACE(sizeof(fd))] __aligned(sizeof(long)) = { };
	struct msghdr msg = { .msg_iov = &(struct iovec){ (void *)packet, len }, .msg_iovlen = 1 };

	if (fd >= 0) {
		*(struct cmsghdr *)control = (struct cmsghdr){
			.cmsg_len = CMSG_LEN(sizeof(fd)),
			.cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS,
		};
		memcpy(CMSG_DATA((struct cmsghdr *)control), &fd, sizeof(fd));
		msg.msg_control = control;
		msg.msg_controllen = sizeof(control);
		c->has_passed = true;
	}
	if ((fd >= 0 && has_unread(c)) ||
	    sendmsg(c->source.fd, &msg, MSG_DONTWAIT | MSG_NOSIGNAL) < 0)
		connection_end(c);
}

static int connection_main(void *arg)
{
	struct connection *c = arg;

	current->mm = c->account;
	c->serve(c);
	event_watch(&c->source, 0);
	shutdown(c->source.fd, SHUT_RDWR);
	while (c->has_passed && has_unread(c) && !is_stopping)
		schedule_timeout_killable(LINGER_POLL_MS);
	event_close(&c->source);
	account_return_descriptor(c->account);
	list_del(&c->node);
	free(c);
	wake_up_var(&connections);
	return 0;
}

struct connection *connection_start(int fd, struct mem_cgroup *account,
				    void (*serve)(struct connection *c), void *context)
{
	struct connection *c;

	if (is_stopping || !account_charge_descriptor(account))
		return NULL;
	c = malloc(sizeof(*c));
	if (c) {
		*c = (struct connection){
			.source = { .fd = fd, .fn = on_event }, .account = account, .serve = serve,
			.context = context,
		};
		c->task = task_start(connection_main, c);
	}
	if (c && c->task) {
		list_add_tail(&c->node, &connections);
		return c;
	}
	free(c);
	account_return_descriptor(account);
	return NULL;
}

void connection_end(struct connection *c)
{
	task_interrupt(c->task);
}

void connections_end_all(void)
{
	struct connection *c;

	is_stopping = true;
	list_for_each_entry(c, &connections, node)
		connection_end(c);
	wait_var_event(&connections, list_empty(&connections));
	is_stopping = false;
}

/* In a user namespace, all users without an ID there have the overflow ID. It proves nothing. */
static bool is_ambiguous(uid_t uid)
{
	return uid == read_number("/proc/sys/kernel/overflowuid", "%u", DEFAULT_OVERFLOW_UID) &&
	       read_number("/proc/self/uid_map", "%*u %*u %u", 0) != U32_MAX;
}

bool user_is_admin(uid_t uid)
{
	static int trusts_own_id = -1;

	if (trusts_own_id < 0)
		trusts_own_id = !is_ambiguous(geteuid());
	return !uid || (trusts_own_id && uid == geteuid());
}
