// SPDX-License-Identifier: GPL-2.0-or-later
/* The control socket: one request line and one response line per connection */
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include <json-c/json.h>

#include "common/proto/ringd-client.h"
#include "common/util/container.h"
#include "common/util/log.h"
#include "common/util/linger.h"
#include "ctl-socket.h"

#define ACCEPT_TIME	DMRING_NS_PER_MS	/* then other events are served */
#define SEND_SIZE	65536			/* bytes; likewise */
#define UNSENT_MAX	(2 * RINGD_RESPONSE_MAX)	/* bytes */

static void close_socket(int *fd)
{
	if (*fd < 0)
		return;
	linger_close(*fd);
	*fd = -1;
}

/*
 * Requests
 */

/* May this user make changes, unless it is in a container? */
static bool is_admin(uid_t uid)
{
	return !uid || uid == getuid();
}

/* Does another client have the response of @c? */
static bool is_shared(const struct client *c)
{
	for (int i = 0; i < CTL_CLIENTS; i++) {
		const struct client *admin = &c->of->admins[i], *other = &c->of->others[i];

		if ((admin != c && admin->response == c->response) ||
		    (other != c && other->response == c->response))
			return true;
	}
	return false;
}

static void close_client(struct client *c)
{
	close_socket(&c->fd);
	c->waits = false;
	survey_cancel(&c->survey);

	if (c->response && !is_shared(c))
		c->of->unsent -= c->response->len;
	survey_text_put(c->response);
	c->response = NULL;
}

static void respond(struct client *c, struct json_object *response)
{
	const char *text = json_object_to_json_string_ext(response, JSON_C_TO_STRING_PLAIN);

	/* Never block: a client that does not read may get a truncated response. */
	send(c->fd, text, strlen(text), MSG_NOSIGNAL | MSG_DONTWAIT | MSG_MORE);
	send(c->fd, "\n", 1, MSG_NOSIGNAL | MSG_DONTWAIT);
	json_object_put(response);
	close_client(c);
}

/* The oldest connection with a response, or NULL */
static struct client *oldest_receiver(struct client *table)
{
	struct client *c, *oldest = NULL;

	for (c = table; c < table + CTL_CLIENTS; c++)
		if (c->response && (!oldest || c->number < oldest->number))
			oldest = c;
	return oldest;
}

/* Clients that do not read must not use up the memory. Those of other users go first. */
static void make_room(struct ctl_socket *s)
{
	while (s->unsent > UNSENT_MAX)
		close_client(oldest_receiver(s->others) ?: oldest_receiver(s->admins));
}

static void survey_done(struct survey_client *survey, struct survey_text *response)
{
	struct client *c = (void *)((char *)survey - offsetof(struct client, survey));

	if (!response || loop_watch_output(c->of->registry->daemon->loop, c->fd, &c->watch)) {
		close_client(c);
		return;
	}

	c->response = survey_text_get(response);
	c->sent = 0;
	if (!is_shared(c))
		c->of->unsent += response->len;
	make_room(c->of);
}

static void send_more(struct client *c)
{
	size_t len = min_t(size_t, c->response->len - c->sent, SEND_SIZE);
	ssize_t sent = send(c->fd, c->response->data + c->sent, len, MSG_NOSIGNAL | MSG_DONTWAIT);

	if (sent < 0 && errno == EAGAIN)
		return;
	if (sent > 0)
		c->sent += sent;
	if (sent <= 0 || c->sent == c->response->len)
		close_client(c);
}

static void handle_request(struct client *c)
{
	struct json_object *response = ctl_commands_run(c->of->registry, c);

	if (response) {
		respond(c, response);
		return;
	}
	loop_unwatch(c->of->registry->daemon->loop, c->fd);
	if (c->survey.ring)
		return;

	c->waits = true;
	c->of->reload_requested = true;
}

static void respond_to_waiting(struct client *table, const char *error)
{
	struct client *c;

	for (c = table; c < table + CTL_CLIENTS; c++)
		if (c->waits)
			respond(c, ctl_commands_reload_response(error));
}

void ctl_socket_reloaded(struct ctl_socket *s, const char *error)
{
	respond_to_waiting(s->admins, error);
	respond_to_waiting(s->others, error);
}

/* Returns false if the connection has ended. */
static bool receive(struct client *c)
{
	ssize_t len;
	bool open;

	if (!c->uid && !c->is_admin && !c->len)
		c->is_admin = container_has_proof(c->fd);

	linger_limit(true);
	len = recv(c->fd, c->text + c->len, sizeof(c->text) - c->len, MSG_DONTWAIT);
	open = len > 0 || (len < 0 && errno == EAGAIN);
	linger_limit(false);
	c->len += len > 0 ? len : 0;
	return open;
}

static void read_request(struct client *c)
{
	bool open = receive(c);
	char *end = memchr(c->text, '\n', c->len);

	if (end) {
		*end = '\0';
		handle_request(c);
	} else if (!open || c->len == sizeof(c->text)) {
		close_client(c);
	}
}

static void client_ready(void *arg)
{
	struct client *c = arg;

	if (c->response)
		send_more(c);
	else if (!c->survey.ring)
		read_request(c);
}

/*
 * Connections
 */

static unsigned int count_clients(const struct client *table, uid_t uid)
{
	const struct client *c;
	unsigned int n = 0;

	for (c = table; c < table + CTL_CLIENTS; c++)
		n += c->fd >= 0 && c->uid == uid;
	return n;
}

/* The user with the most connections in a full table; @uid if no user has more */
static uid_t heaviest_user(const struct client *table, uid_t uid)
{
	unsigned int most = count_clients(table, uid), n;
	const struct client *c;

	for (c = table; c < table + CTL_CLIENTS; c++) {
		n = count_clients(table, c->uid);
		if (n > most) {
			most = n;
			uid = c->uid;
		}
	}
	return uid;
}

/* The user's oldest connection that does not wait for a reload, or NULL */
static struct client *oldest_client(struct client *table, uid_t uid)
{
	struct client *c, *oldest = NULL;

	for (c = table; c < table + CTL_CLIENTS; c++)
		if (c->fd >= 0 && c->uid == uid && !c->waits &&
		    (!oldest || c->number < oldest->number))
			oldest = c;
	return oldest;
}

/* The entry for a new connection, which may have to be closed first; or NULL */
static struct client *choose_entry(struct ctl_socket *s, uid_t uid, bool admin)
{
	struct client *table = admin ? s->admins : s->others, *c;

	if (!admin && count_clients(table, uid) >= CTL_CLIENTS_PER_USER)
		return oldest_client(table, uid);
	for (c = table; c < table + CTL_CLIENTS; c++)
		if (c->fd < 0)
			return c;
	return oldest_client(table, heaviest_user(table, uid));
}

static void add_client(struct ctl_socket *s, int fd)
{
	struct client *c = NULL;
	struct ucred cred;
	socklen_t len = sizeof(cred);
	bool admin = false;

	if (!getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &cred, &len)) {
		admin = is_admin(cred.uid) && !container_confines_peer(fd);
		c = choose_entry(s, cred.uid, admin);
	}
	if (!c) {
		close_socket(&fd);
		return;
	}
	close_client(c);
	c->fd = fd;
	c->uid = cred.uid;
	c->is_admin = admin;
	c->number = s->accepted++;
	c->len = 0;
	if (loop_watch(s->registry->daemon->loop, fd, &c->watch))
		close_client(c);
}

/* Accepting is cheaper than responding, so a flood of requests cannot keep the queue full. */
static void accept_clients(void *arg)
{
	const struct ctl_listener *l = arg;
	u64 until = loop_now() + ACCEPT_TIME;
	int fd;

	do {
		fd = accept4(l->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
		if (fd >= 0)
			add_client(l->of, fd);
	} while (fd >= 0 && loop_now() < until);
}

/*
 * Listening
 */

/* Replace a stale socket of an earlier ringd, but not one that is still listening. */
static int bind_to(int fd, const struct sockaddr_un *at)
{
	int other;

	if (!bind(fd, (const void *)at, sizeof(*at)))
		return 0;
	if (errno != EADDRINUSE)
		return -errno;
	other = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (other < 0)
		return -errno;
	if (!connect(other, (const void *)at, sizeof(*at)) || errno != ECONNREFUSED) {
		close(other);
		return -EADDRINUSE;
	}
	close(other);
	return unlink(at->sun_path) || bind(fd, (const void *)at, sizeof(*at)) ? -errno : 0;
}

static int listen_at(struct ctl_listener *l, const struct sockaddr_un *at, mode_t mode)
{
	mode_t mask;
	int err;

	l->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (l->fd < 0)
		return -errno;
	/* chmod() would follow a symbolic link that has replaced the socket. */
	mask = umask(0777 & ~mode);
	err = bind_to(l->fd, at);
	umask(mask);
	if (err)
		return err;
	strcpy(l->path, at->sun_path);
	if (listen(l->fd, SOMAXCONN))
		return -errno;
	l->watch = (struct watch){ .ready = accept_clients, .arg = l };
	return loop_watch(l->of->registry->daemon->loop, l->fd, &l->watch);
}

static int open_listener(struct ctl_listener *l, const char *dir, const char *name, mode_t mode,
			 char *errbuf)
{
	struct sockaddr_un at = { .sun_family = AF_UNIX };
	int err;

	if (snprintf(at.sun_path, sizeof(l->path), "%s/%s", dir, name) >= (int)sizeof(l->path))
		return errmsg_set(errbuf, -ENAMETOOLONG,
				  "cannot create the control socket in %s: the path is too long",
				  dir);
	err = listen_at(l, &at, mode);
	if (err)
		errmsg_set(errbuf, err, "cannot listen on %s: %s", at.sun_path, strerror(-err));
	return err;
}

static void close_listener(struct ctl_listener *l)
{
	close_socket(&l->fd);
	if (l->path[0])
		unlink(l->path);
	l->path[0] = '\0';
}

static void init_clients(struct ctl_socket *s, struct client *table)
{
	struct client *c;

	for (c = table; c < table + CTL_CLIENTS; c++)
		*c = (struct client){
			.of = s, .fd = -1, .watch = { client_ready, c }, .survey.done = survey_done,
		};
}

int ctl_socket_open(struct ctl_socket *s, struct registry *registry, const char *dir, char *errbuf)
{
	const struct ctl_listener closed = { .of = s, .fd = -1 };
	const char *other = getenv("DMRING_RUN_DIR");
	int err;

	*s = (struct ctl_socket){ .registry = registry, .for_all = closed, .for_root = closed };
	init_clients(s, s->admins);
	init_clients(s, s->others);
	linger_init();
	dir = other && *other ? other : dir;
	if (mkdir(dir, 0755) && errno != EEXIST)
		return errmsg_set(errbuf, -errno, "cannot create directory %s: %s", dir,
				  strerror(errno));
	err = open_listener(&s->for_all, dir, RINGD_SOCKET, 0666, errbuf) ?:
	      open_listener(&s->for_root, dir, RINGD_ROOT_SOCKET, 0600, errbuf);
	if (err)
		ctl_socket_close(s);
	return err;
}

void ctl_socket_close(struct ctl_socket *s)
{
	int i;

	for (i = 0; i < CTL_CLIENTS; i++) {
		close_client(&s->admins[i]);
		close_client(&s->others[i]);
	}
	close_listener(&s->for_all);
	close_listener(&s->for_root);
}
