// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl table: opening a table, and the holder (an in-memory background replica)
 *
 * A table is lost when its last replica exits, and ringctl exits immediately. A command that writes
 * to a table without a keeper therefore starts a holder first, one per host and user. A holder
 * listens on an abstract socket. That name disappears with the process and, like the ring, belongs
 * to the network namespace. Several instances of dmring-host can share a namespace, so the name
 * then includes the host's ID.
 */
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/cli/args.h"
#include "common/cli/deadline.h"
#include "common/client/attach.h"
#include "common/conf/config.h"
#include "common/netlink/host.h"
#include "common/netlink/ring-list.h"
#include "common/util/linger.h"
#include "common/util/signals.h"
#include "common/util/spawn.h"
#include "common/util/stdout.h"
#include "verbs.h"

#define HOLDING		"holding"
#define NOTICE_S	2

/* A thread that explains a long wait for table @name, unless @done is posted first */
struct notice {
	const char *name;
	sem_t done;
};

int table_timeout_ms(const struct table_cmd *c)
{
	return c->timeout < 0 ? -1 : stop_ms_left(stop_deadline(c->timeout));
}

int table_status(const struct table_cmd *c, enum table_status status)
{
	return c->exitcodes ? (int)status : STATUS_FAILED;
}

__s64 table_begin_wait(const struct table_cmd *c)
{
	return deadline_set(stop_deadline(c->timeout));
}

static int status_of(const struct table_cmd *c, int ret)
{
	switch (-ret) {
	case EINPROGRESS:
		return table_status(c, TABLE_OUTCOME_UNKNOWN);
	case ERANGE:
		return table_status(c, TABLE_NO_HISTORY);
	case EHOSTDOWN:
	case ENOLINK:
	case ENOTCONN:
	case EROFS:
	case ESRCH:
	case ESTALE:
	case ETIMEDOUT:
		return table_status(c, TABLE_UNAVAILABLE);
	}
	return !c->table && client_ring_is_missing(ret) ? table_status(c, TABLE_UNAVAILABLE) :
	       STATUS_FAILED;
}

int table_failed(const struct table_cmd *c, int ret)
{
	if (ret == -ESRCH)
		log_err("%s; it was never written, or all its replicas have exited", dmring_why());
	else
		log_err("table %s: %s", c->name,
			*dmring_why() ? dmring_why() : dmring_strerror(ret));
	return status_of(c, ret);
}

void table_notice_no_quorum(const char *name)
{
	const struct dmring_opts opts = { .size = sizeof(opts), .flags = DMRING_SEND_ONLY };
	struct dmring *ring;

	if (client_attach_once(&ring, name, &opts))
		return;
	if (dmring_quorum_get(ring, NULL) == -ENOLINK)
		log_info("table %s: this host has no quorum; waiting", name);
	dmring_detach(ring);
}

static void *give_notice(void *notice)
{
	struct notice *n = notice;
	struct timespec at;

	clock_gettime(CLOCK_MONOTONIC, &at);
	at.tv_sec += NOTICE_S;
	if (sem_clockwait(&n->done, CLOCK_MONOTONIC, &at))
		table_notice_no_quorum(n->name);
	return NULL;
}

/*
 * A thread logs the notice. Opening with short timeouts instead would restart a large table's copy.
 */
static int open_once(struct table_cmd *c, __u32 flags, int timeout_ms)
{
	struct dmring_table_opts opts = { .size = sizeof(opts), .flags = flags | c->open_flags };
	struct notice notice = { .name = c->name };
	pthread_t thread;
	bool started = !sem_init(&notice.done, 0, 0) &&
		       !pthread_create(&thread, NULL, give_notice, &notice);
	int ret = dmring_table_open(&c->table, c->name, &opts, timeout_ms);

	if (started) {
		sem_post(&notice.done);
		pthread_join(thread, NULL);
	}
	return ret;
}

/* @needs_replica: the command cannot create the table */
static int try_open(struct table_cmd *c, __u32 flags, bool needs_replica)
{
	__s64 deadline = table_begin_wait(c);
	struct retry retry = retry_until(c->patient ? deadline : -1);
	int ret;

	do {
		ret = open_once(c, flags, stop_ms_left(deadline));
	} while ((client_ring_is_missing(ret) || (ret == -ESRCH && needs_replica)) &&
		 retry_pause(&retry, dmring_why()));
	return ret;
}

int table_open(struct table_cmd *c, __u32 flags)
{
	int ret = try_open(c, flags, true);

	return ret ? table_failed(c, ret) : STATUS_OK;
}

int table_close(struct table_cmd *c, int status)
{
	if (c->table)
		dmring_table_close(c->table);
	return status;
}

static bool should_be_kept(const char *name)
{
	struct conf f = { 0 };
	bool kept;

	/* The valid lines of an invalid file still count. */
	if (!access(CONF_DEFAULT, R_OK))
		conf_read_names(CONF_DEFAULT, &f);
	kept = conf_find_table(&f, name);
	conf_free(&f);
	return kept;
}

static void describe_hosts(const struct ring *ring, struct table_hosts *hosts)
{
	const struct nlattr *in_view = ring ? attr_find(ring->nest, DMRING_A_RING_HOSTS) : NULL;
	const struct nlattr *scope = ring ? attr_find(ring->nest, DMRING_A_RING_SCOPE) : NULL;
	const struct peer *peer;
	unsigned int peers = 0;

	hosts->network = !scope || mnl_attr_get_u8(scope) == DMRING_SCOPE_NETWORK;
	for (peer = in_view ? ring->peers : NULL; peer; peer = peer->next)
		peers++;
	hosts->incomplete = peers && peers >= mnl_attr_get_u32(in_view);
}

int table_find_hosts(const struct table_cmd *c, struct table_hosts *hosts)
{
	struct rings rings = { 0 };
	int status;

	table_begin_wait(c);
	status = rings_read(&rings);
	if (!status)
		describe_hosts(rings_find(&rings, c->name), hosts);
	rings_free(&rings);

	return status && deadline_host_timed_out() ? table_status(c, TABLE_UNAVAILABLE) : status;
}

/* Create no table while a host is absent: the new table would replace the one on that host. */
static int check_all_present(const struct table_cmd *c)
{
	struct table_hosts hosts;
	int status = table_find_hosts(c, &hosts);

	if (status || !hosts.incomplete)
		return status;
	log_err("table %s has no replica here, but an absent host may have one", c->name);
	log_info("wait for that host, or create the table with \"ringctl table hold %s\"", c->name);
	return table_status(c, TABLE_UNAVAILABLE);
}

static int create_table(struct table_cmd *c, bool needs_all_hosts)
{
	int status = needs_all_hosts ? check_all_present(c) : STATUS_OK;

	return status ?: table_open(c, DMRING_TABLE_CREATE);
}

static int open_or_create(struct table_cmd *c, bool needs_all_hosts)
{
	int ret = try_open(c, 0, false);

	if (ret == -ESRCH && !should_be_kept(c->name))
		return create_table(c, needs_all_hosts);
	if (ret == -ESRCH && c->patient)
		ret = try_open(c, 0, true);
	if (ret != -ESRCH)
		return ret ? table_failed(c, ret) : STATUS_OK;
	log_err("table %s is configured in %s, but no keeper is running; run \"%s\"", c->name,
		CONF_DEFAULT, "systemctl restart dmring-tables");
	return table_status(c, TABLE_UNAVAILABLE);
}

static int holder_socket(const char *name, struct sockaddr_un *at)
{
	char host[32] = "";

	if (dmring_host())
		snprintf(host, sizeof(host), "/%llx", host_id());
	*at = (struct sockaddr_un){ .sun_family = AF_UNIX };
	snprintf(at->sun_path + 1, sizeof(at->sun_path) - 1, "dmring/hold/%u/%s%s", geteuid(), name,
		 host);
	return socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
}

/* Returns the holder's PID or -1. Any user can bind the name, so the owner is checked. */
static pid_t find_holder(const char *name)
{
	struct sockaddr_un at;
	struct ucred peer;
	socklen_t len = sizeof(peer);
	int fd = holder_socket(name, &at);
	bool found = !connect(fd, &at, sizeof(at)) &&
		     !getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) && peer.uid == geteuid();

	close(fd);
	return found ? peer.pid : -1;
}

static int listen_as_holder(const char *name)
{
	struct sockaddr_un at;
	int fd = holder_socket(name, &at);

	if (!bind(fd, &at, sizeof(at)) && !listen(fd, SOMAXCONN))
		return fd;
	close(fd);
	return -1;
}

/*
 * Stop when the ring is deleted, so that a new ring of the same name does not seem to have a
 * holder.
 */
static void end_with_table(struct dmring_table *t, const struct dmring_table_event *ev, void *arg)
{
	(void)t;
	(void)arg;
	if (ev->what == DMRING_TABLE_EV_ENDED)
		kill(getpid(), SIGTERM);
}

static int hold_until_stopped(struct table_cmd *c, int fd)
{
	int ret = dmring_table_watch(c->table, NULL, 0, end_with_table, NULL);
	struct dmring_table_info info;

	if (ret < 0)
		return table_failed(c, ret);
	linger_init();
	while (!stop_poll(fd, POLLIN, INT_MAX))
		linger_close(accept(fd, NULL, NULL));
	linger_close(fd);
	ret = dmring_table_stat(c->table, &info, sizeof(info));
	return ret ? table_failed(c, ret) : STATUS_OK;
}

int table_hold(struct table_cmd *c)
{
	pid_t other;
	int fd;

	c->open_flags = DMRING_TABLE_NO_RECONNECT;
	if (open_or_create(c, false))
		return STATUS_FAILED;
	stop_catch();
	fd = listen_as_holder(c->name);
	other = fd < 0 ? find_holder(c->name) : -1;
	printf(HOLDING " table %s in the memory of process %d\n", c->name,
	       other < 0 ? getpid() : other);
	if (other >= 0)
		return output_commit();
	return output_commit() ?: hold_until_stopped(c, fd);
}

/* The holder's first line of output reports either success or an error. */
static int await_holder(FILE *from, const char *name)
{
	char line[512] = "it exited unexpectedly";

	if (!fgets(line, sizeof(line), from) || strncmp(line, HOLDING, strlen(HOLDING)))
		return log_err("table %s is unchanged: cannot start a background replica: %s", name,
			       strtok(line, "\n"));
	log_info("%s; to store it on disk, run \"ringctl table keep %s FILE\"", strtok(line, "\n"),
		 name);
	return STATUS_OK;
}

static int start_holder(const char *name, __s64 timeout)
{
	char self[PATH_MAX] = "", seconds[32], *argv[] = {
		program_invocation_name, "table", "hold", (char *)name, "timeout", seconds, NULL
	};
	struct spawn_opts opts = { .argv = argv, .program = self, .new_session = true, .dir = "/" };
	int fds[2], err, status;
	FILE *from;

	snprintf(seconds, sizeof(seconds), "%.3f", timeout / 1e9);
	if (readlink("/proc/self/exe", self, sizeof(self) - 1) < 0 || pipe2(fds, O_CLOEXEC))
		return log_err("cannot start a background replica of table %s: %m", name);
	opts.output_fd = fds[1];
	err = spawn_program(&opts) < 0 ? errno : 0;
	close(fds[1]);
	from = err ? NULL : fdopen(fds[0], "r");
	if (!from)
		return log_err("cannot start %s: %s", self, strerror(err ?: errno));
	status = await_holder(from, name);
	fclose(from);
	return status;
}

int table_open_to_write(struct table_cmd *c)
{
	struct dmring_table_info info;
	int ret = open_or_create(c, true);

	if (ret)
		return ret;
	ret = dmring_table_stat(c->table, &info, sizeof(info));
	if (ret)
		return table_failed(c, ret);
	if (info.keepers || find_holder(c->name) >= 0)
		return STATUS_OK;
	return start_holder(c->name, c->timeout);
}
