// SPDX-License-Identifier: LGPL-2.1-or-later
/* The client that maps the arena of its host's keeper; server.h has the protocol */
#include <signal.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

#include "server.h"

#define TIMEOUT_MS	5000	/* a keeper that shows no life for this long counts as stopped */
#define CHECK_MS	500	/* poll the socket, because a killed keeper wakes nobody */
#define URGENT_MS	50
#define OVERFLOW_UID	65534	/* the default ID of all users that a user namespace does not map */

/* Returns this process's user ID as the parent user namespace sees it. */
static uid_t outer_uid(void)
{
	FILE *map = fopen("/proc/self/uid_map", "re");
	unsigned int inner, outer, count, uid = geteuid();
	bool found = false;

	while (map && !found && fscanf(map, "%u %u %u", &inner, &outer, &count) == 3)
		found = uid - inner < count;
	if (map)
		fclose(map);
	return found ? uid - inner + outer : uid;
}

/* Counts the PID namespaces in which a process has an ID. Returns 0 if @status cannot be read. */
static int count_namespaces(const char *status)
{
	FILE *file = fopen(status, "re");
	char *line = NULL, *at;
	int count = 0;
	size_t size;

	if (!file)
		return 0;

	while (!count && getline(&line, &size, file) > 0) {
		if (strncmp(line, "NSpid:", strlen("NSpid:")))
			continue;
		for (at = line; *at; at++)
			count += *at == '\t';
	}

	free(line);
	fclose(file);
	return count;
}

/* Is @pid in a container below this process? One that has exited may have been. */
static bool is_confined(pid_t pid)
{
	char status[32];

	snprintf(status, sizeof(status), "/proc/%d/status", pid);
	if (count_namespaces(status) > count_namespaces("/proc/self/status"))
		return true;
	return kill(pid, 0) && errno == ESRCH;
}

/*
 * An arena is read without validation, so trust only users who could control this process anyway.
 * In a container, root has no ID. It proves its power by sending in the name of this user.
 */
static bool is_trusted(uid_t uid, pid_t pid)
{
	if (pid && is_confined(pid))
		return false;
	return !uid || (uid == geteuid() && (uid != OVERFLOW_UID || uid == outer_uid()));
}

static int send_join(struct dmt_client *c, struct dmt_link *l)
{
	struct dmt_msg join = {
		.type = DMT_JOIN, .session = c->session, .ref = c->round,
		.join = { .flags = DMT_NO_COPY | DMT_CLIENT, .uid = outer_uid() },
	};

	c->is_join_due = dmt_link_send_join(l, &join, NULL);
	return c->is_join_due ? -EAGAIN : 0;
}

/* A connected socket receives only from its peer. Connecting again tests that the peer exists. */
static bool reaches_keeper(const struct dmt_client *c)
{
	struct sockaddr_un at;

	return !connect(c->fd, (struct sockaddr *)&at, dmt_server_address(&at, c->keeper));
}

int dmt_client_connect(struct dmt_client *c, struct dmt_link *l, __u64 socket_id, __u64 session)
{
	struct sockaddr_un at;
	int ret = -ECONNREFUSED;

	*c = (struct dmt_client){
		.fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0),
		.session = session, .keeper = socket_id, .round = dmt_random(),
		.deadline = deadline_in(TIMEOUT_MS),
	};
	if (reaches_keeper(c) &&
	    !bind(c->fd, (struct sockaddr *)&at, dmt_server_address(&at, c->round)) &&
	    !setsockopt(c->fd, SOL_SOCKET, SO_PASSCRED, &(int){ 1 }, sizeof(int)))
		ret = send_join(c, l);
	if (ret)
		dmt_client_close(c);
	return ret;
}

static void release_arena(struct dmt_client *c)
{
	if (c->arena && c->keeper_stat >= 0)
		close(c->keeper_stat);
	dmt_arena_put(c->arena);
}

void dmt_client_close(struct dmt_client *c)
{
	if (c->fd >= 0)
		close(c->fd);
	release_arena(c);
	*c = (struct dmt_client){ .fd = -1 };
}

/*
 * Reads the next notice, and up to @count of its descriptors. Returns 0 or -errno; a notice without
 * a descriptor gives -ESTALE. Pass @sender for an offer, which comes with credentials.
 */
static int receive_notice(int socket, struct dmt_notice *notice, int *fds, int count,
			  struct ucred *sender)
{
	struct iovec data = { notice, sizeof(*notice) };
	union {
		struct cmsghdr head;
		char bytes[DMT_NOTICE_CONTROL];
	} control;
	struct msghdr msg = {
		.msg_iov = &data, .msg_iovlen = 1, .msg_control = &control,
		.msg_controllen = CMSG_LEN(count * sizeof(*fds)) +
				  !!sender * CMSG_SPACE(sizeof(*sender)),
	};
	ssize_t len = recvmsg(socket, &msg, MSG_CMSG_CLOEXEC);
	struct cmsghdr *head;

	if (len <= 0)
		return len ? -errno : -ECONNRESET;
	for (head = CMSG_FIRSTHDR(&msg); head; head = CMSG_NXTHDR(&msg, head)) {
		if (head->cmsg_type == SCM_RIGHTS)
			memcpy(fds, CMSG_DATA(head),
			       MIN(head->cmsg_len - CMSG_LEN(0), count * sizeof(*fds)));
		else if (sender && head->cmsg_type == SCM_CREDENTIALS)
			memcpy(sender, CMSG_DATA(head), sizeof(*sender));
	}

	if (fds[0] >= 0)
		return 0;
	return msg.msg_flags & MSG_CTRUNC ? -EMFILE : -ESTALE;
}

/* Changes to the offered connection. An offer without a descriptor is a refusal. */
static int take_offer(struct dmt_client *c)
{
	struct dmt_notice offer = { 0 };
	struct ucred sender = { .uid = -1 };
	int fd = -1, ret = receive_notice(c->fd, &offer, &fd, 1, &sender);

	if (ret)
		return ret == -ESTALE || !reaches_keeper(c) ? -ECONNRESET : ret;
	close(c->fd);
	c->fd = fd;
	c->keeper = 0;
	c->round = offer.seq;
	c->is_join_due = true;
	return is_trusted(sender.uid, sender.pid) ? 0 : -EPERM;
}

static int take_notice(struct dmt_client *c, const struct dmt_link *l)
{
	struct dmt_notice notice = { 0 };
	int fds[DMT_NOTICE_FDS] = { -1, -1 };
	int ret = receive_notice(c->fd, &notice, fds, DMT_NOTICE_FDS, NULL);
	struct dmt_arena *arena;

	if (ret)
		return ret;

	arena = dmt_arena_map(fds[0]);
	if (!arena || notice.layout != DMT_LAYOUT) {
		if (fds[1] >= 0)
			close(fds[1]);
		dmt_arena_put(arena);
		return arena ? -EPROTONOSUPPORT : -ENOMEM;
	}

	arena->is_1_4 = !(notice.flags & DMT_NOTICE_LONG);
	if (!arena->is_1_4)
		arena->clock_ahead = notice.boottime_offset - l->boottime_offset;

	release_arena(c);
	c->arena = arena;
	c->keeper_stat = fds[1];
	c->joined = notice;
	return 0;
}

/* Returns utime + stime of the thread whose stat file is @fd (proc(5)), or 0 if it has ended. */
static __u64 cpu_ticks(int fd)
{
	unsigned long long user, system;
	char text[512] = "";
	const char *fields;

	if (fd < 0 || pread(fd, text, sizeof(text) - 1, 0) <= 0)
		return 0;

	/* The thread's name comes before these fields, and may contain any character. */
	fields = strrchr(text, ')');
	if (!fields || sscanf(fields, ") %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %llu %llu",
			      &user, &system) != 2)
		return 0;
	return user + system;
}

/*
 * Returns true if the keeper's timeout should restart: its heartbeat or its CPU time has advanced,
 * or it cannot have answered yet because the ring is still passing on the JOIN.
 */
static bool shows_life(struct dmt_client *c, struct dmt_link *l)
{
	__u64 before = c->life;

	if (!c->arena)
		return c->is_join_due || !dmt_link_is_stable(l);

	c->life = load_relaxed(&c->arena->header->status.heartbeat) + cpu_ticks(c->keeper_stat);
	return c->life > before;
}

static bool has_unread_records(const struct dmt_client *c, const struct dmt_link *l)
{
	return l->group && c->arena && !c->arena->is_1_4 &&
	       load_relaxed(&c->arena->header->progress.position) <
	       load_relaxed(&l->group->index_tail);
}

/* Count checks and not time, because a pause of the whole machine is no fault of the keeper. */
static void watch_keeper(struct dmt_client *c, struct dmt_link *l, bool is_due)
{
	bool is_alive = shows_life(c, l);

	if (is_alive)
		c->deadline = deadline_in(TIMEOUT_MS);

	if (is_alive || !has_unread_records(c, l))
		c->silent_ms = 0;
	else if (is_due)
		c->silent_ms += URGENT_MS;
}

int dmt_client_check(struct dmt_client *c, struct dmt_link *l, bool is_urgent)
{
	/* Load the count before reading the socket; pairs with announce_notices(). */
	__u32 notices = c->arena ? load_acquire(&c->arena->header->notices) : 0;
	int ret, left = left_ms(c->check_at), interval = is_urgent ? URGENT_MS : CHECK_MS;

	if (c->arena && notices == c->notices && left && left <= interval)
		return 0;

	c->notices = notices;
	ret = c->keeper ? take_offer(c) : take_notice(c, l);
	if ((!ret || ret == -EAGAIN) && c->is_join_due)
		ret = send_join(c, l);

	/*
	 * After a notice, check again at once: the count in a new arena does not cover earlier
	 * notices.
	 */
	c->check_at = deadline_in(ret ? interval : 0);
	watch_keeper(c, l, !left);
	if (ret && ret != -EAGAIN)
		return ret;
	return left_ms(c->deadline) ? 0 : -ETIMEDOUT;
}
