// SPDX-License-Identifier: GPL-2.0-only
/*
 * Who is at the other end of a new connection. The kernel supplies the credentials that the client
 * had when it connected. The client's task acts with those, so the module's own checks apply.
 */
#include <unistd.h>

#include "common/util/container.h"
#include "connection.h"
#include "shim/memory.h"
#include "shim/netdev.h"
#include "shim/process.h"
#include "shim/text.h"

/* The end of the client's process, which need not close the socket: a child may hold a copy. */
struct exit_watch {
	struct event_source source;
	struct connection *connection;
};

/*
 * The module sees applications and containers in this user namespace, and so keeps them out of
 * control rings. Its owner is root, so each of its users has a share of a ring.
 */
static struct user_namespace confined_ns = { .parent = &init_user_ns };

static int compare_ids(const void *a, const void *b)
{
	kgid_t x = *(const kgid_t *)a, y = *(const kgid_t *)b;

	return gid_gt(x, y) - gid_lt(x, y);
}

/* The first call only asks for the size. Translated IDs need not be in order. */
static struct group_info *groups_of(int fd)
{
	struct group_info *groups;
	socklen_t len = 0;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, NULL, &len) && errno != ERANGE)
		return NULL;
	groups = kmalloc(sizeof(*groups) + len, GFP_KERNEL_ACCOUNT);
	if (!groups || getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups->gid, &len)) {
		kfree(groups);
		return NULL;
	}
	groups->ngroups = len / sizeof(*groups->gid);
	qsort(groups->gid, groups->ngroups, sizeof(*groups->gid), compare_ids);
	return groups;
}

static bool get_peer(int fd, struct ucred *peer)
{
	return !getsockopt(fd, SOL_SOCKET, SO_PEERCRED, peer, &(socklen_t){ sizeof(*peer) });
}

static void reject(int fd, int err)
{
	struct dmring_host_packet reply = { .result = err };

	send(fd, &reply, sizeof(reply), MSG_DONTWAIT | MSG_NOSIGNAL);
}

static void on_exit_of_process(struct event_source *source, u32 events)
{
	event_watch(source, 0);
	connection_end(container_of(source, struct exit_watch, source)->connection);
}

/* A client that lies about its clocks moves only its own deadlines. The limit prevents overflow. */
static s64 relative_offset(s64 theirs, s64 ours)
{
	return clamp(theirs, -KTIME_MAX / 2, KTIME_MAX / 2) - ours;
}

static void describe(struct pid *pid, const struct dmring_host_hello *hello)
{
	struct dmring_host_clocks ours = dmring_host_clocks();

	strscpy(pid->leader.comm, hello->name, sizeof(pid->leader.comm));
	pid->monotonic_offset = relative_offset(hello->clocks.monotonic, ours.monotonic);
	pid->boottime_offset = relative_offset(hello->clocks.boottime, ours.boottime);
}

/* A file ends with its process. A netlink socket may be inherited. */
static void serve_file(struct connection *c, struct pid *pid)
{
	struct exit_watch watch = { { .fd = pid->pidfd, .fn = on_exit_of_process }, c };
	int err = pid->pidfd < 0 ? 0 : event_watch(&watch.source, EPOLLIN);

	if (err)
		reject(c->source.fd, err);
	else
		file_serve(c);
	event_watch(&watch.source, 0);
}

static void serve_hello(struct connection *c, struct pid *pid)
{
	union {
		struct dmring_host_hello hello;
		char of_later_version[DMRING_HOST_ARG_MAX];
	} first;
	size_t len = connection_receive(c, &first, sizeof(first), NULL);

	if (len != sizeof(first.hello) || first.hello.version != DMRING_HOST_VERSION ||
	    first.hello.kind > DMRING_HOST_NETLINK) {
		reject(c->source.fd, -EPROTONOSUPPORT);
		return;
	}
	describe(pid, &first.hello);
	task_join(pid);
	if (first.hello.kind == DMRING_HOST_FILE)
		serve_file(c, pid);
	else
		netlink_serve(c);
}

static void serve_client(struct connection *c, struct user_namespace *ns, bool is_admin)
{
	static struct nsproxy namespaces = { .net_ns = &init_net };
	struct cred cred = { .group_info = groups_of(c->source.fd), .user_ns = ns };
	struct pid *pid = NULL;
	struct ucred peer;

	if (cred.group_info && get_peer(c->source.fd, &peer))
		pid = pid_of_peer(c->source.fd, peer.pid, c->account);
	if (pid) {
		cred.uid.val = peer.uid;
		cred.gid.val = peer.gid;
		cred.fsuid = cred.uid;
		cred.fsgid = cred.gid;
		cred.is_admin = is_admin;
		current->cred = &cred;
		current->nsproxy = &namespaces;
		serve_hello(c, pid);
	} else {
		reject(c->source.fd, -EUSERS);
	}
	put_pid(pid);
	kfree(cred.group_info);
}

static void serve_user(struct connection *c)
{
	serve_client(c, &init_user_ns, c->account->is_admin);
}

static void serve_application(struct connection *c)
{
	serve_client(c, &confined_ns, false);
}

/* The client has an administrator's ID, but seems to be in a container. */
static void serve_confined(struct connection *c)
{
	if (connection_wait(c, EPOLLIN) && container_has_proof(c->source.fd))
		serve_client(c, &init_user_ns, true);
	else
		serve_application(c);
}

static bool start_client(int fd, uid_t uid, enum admins admins)
{
	void (*serve)(struct connection *c) = serve_user;
	struct mem_cgroup *account;
	bool started;

	if (admins == ADMINS_NONE)
		serve = serve_application;
	else if (admins == ADMINS_UNCONFINED && user_is_admin(uid) && container_confines_peer(fd))
		serve = serve_confined;

	account = account_of_user(uid, serve == serve_user && user_is_admin(uid));
	started = account && connection_start(fd, account, serve, NULL);
	mem_cgroup_put(account);
	return started;
}

void client_accept(int fd, enum admins admins)
{
	struct ucred peer;

	if (!get_peer(fd, &peer) || !start_client(fd, peer.uid, admins)) {
		reject(fd, -EUSERS);
		close(fd);
	}
}
