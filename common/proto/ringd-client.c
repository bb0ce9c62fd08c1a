// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Client of ringd's control socket
 */
#include <dirent.h>
#include <fnmatch.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/cli/deadline.h"
#include "common/netlink/host.h"
#include "common/util/container.h"
#include "common/util/log.h"
#include "common/util/files.h"
#include "json-parse.h"
#include "ringd-client.h"

#define FIRST_SIZE	65536	/* bytes of the buffer for a response, which grows */
#define SHORT_MAX	262144	/* bytes of a response, except to a survey */
#define TRIES		100	/* while ringd closes the connection without a response */
#define RETRY_US	10000

const char *const ringd_survey_lists[SURVEY_LISTS] = {
	[SURVEY_MEMBERS] = "members",
	[SURVEY_LINKS] = "links",
	[SURVEY_SUBSCRIPTIONS] = "subscriptions",
	[SURVEY_SERVICES] = "services",
	[SURVEY_GROUPS] = "groups",
};

/* Allocates an error message in *@why. Returns @error. */
__printf(3, 4) static int fail(char **why, int error, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	if (vasprintf(why, fmt, args) < 0)
		exit(log_err("cannot query ringd: out of memory"));
	va_end(args);
	return error;
}

static int socket_path(struct sockaddr_un *to, const char *name)
{
	const char *dir = getenv("DMRING_RUN_DIR");
	int len = snprintf(to->sun_path, sizeof(to->sun_path), "%s/%s",
			   dir && *dir ? dir : RINGD_RUN_DIR, name);

	to->sun_family = AF_UNIX;
	return len < (int)sizeof(to->sun_path) ? 0 : -ENAMETOOLONG;
}

/* Root's own socket comes first. Other users cannot open it. */
static int connect_either(int fd, struct sockaddr_un *at, char **why)
{
	if (!socket_path(at, RINGD_ROOT_SOCKET) && !connect(fd, (void *)at, sizeof(*at)))
		return 0;
	if (socket_path(at, RINGD_SOCKET))
		return fail(why, -ENAMETOOLONG, "DMRING_RUN_DIR is too long for a socket path");
	if (!connect(fd, (void *)at, sizeof(*at)))
		return 0;
	if (ringd_is_missing(-errno))
		return fail(why, -errno, "ringd is not running on this host (%s); %s", at->sun_path,
			    host_is_private() ? "start it, and set DMRING_RUN_DIR" :
						"run \"systemctl start ringd\"");
	return fail(why, -errno, "cannot connect to ringd at %s: %s", at->sun_path,
		    strerror(errno));
}

/* The user of dmring-host controls the rings anyway. Only root can give away RINGD_RUN_DIR. */
static bool may_run_ringd(uid_t uid)
{
	struct stat dir;

	if (trusted_user(uid) || uid == host_user())
		return true;
	return !stat(RINGD_RUN_DIR, &dir) && uid == dir.st_uid;
}

/* In a shared directory, another user can create the socket first. */
static int check_server(int fd, const char *path, char **why)
{
	struct ucred cred;
	socklen_t len = sizeof(cred);

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &cred, &len))
		return fail(why, -errno, "cannot identify the server at %s: %m", path);
	if (may_run_ringd(cred.uid))
		return 0;
	return fail(why, -EPERM, "%s is not root's ringd: process %d of user %u listens there",
		    path, cred.pid, cred.uid);
}

/* Returns the connected socket or a negative errno. */
static int connect_socket(int ms, char **why)
{
	const struct timeval timeout = { .tv_sec = ms / 1000, .tv_usec = ms % 1000 * 1000 };
	int error, fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct sockaddr_un at;

	if (fd < 0)
		return fail(why, -errno, "cannot open a socket: %s", strerror(errno));
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
	error = connect_either(fd, &at, why) ?: check_server(fd, at.sun_path, why);
	if (error)
		close(fd);
	return error ?: fd;
}

static struct json_object *new_request(const char *what, const char *ring)
{
	struct json_object *request = json_object_new_object();

	field_set_text(request, "do", what);
	field_set_text(request, "ring", ring);
	json_object_object_add(request, "netns", json_object_new_int64(host_id()));
	return request;
}

static int send_request(int fd, struct json_object *request)
{
	const char *text = json_object_to_json_string_ext(request, JSON_C_TO_STRING_PLAIN);
	size_t len = strlen(text);

	if (container_send_proof(fd, text, len) != (ssize_t)len)
		return -errno;
	return send(fd, "\n", 1, MSG_NOSIGNAL) == 1 ? 0 : -errno;
}

static int grow(char **text, size_t *size, size_t max)
{
	size_t more = *size ? 2 * *size : FIRST_SIZE;
	char *larger;

	if (more > max)
		return -EMSGSIZE;
	larger = realloc(*text, more);
	if (!larger)
		return -ENOMEM;

	*text = larger;
	*size = more;
	return 0;
}

/* Reads up to a newline or EOF into *@text, for free(). Returns the length or a negative errno. */
static ssize_t read_response(int fd, char **text, size_t max)
{
	size_t len = 0, size = 0;
	ssize_t n;

	do {
		n = len == size ? grow(text, &size, max) : 0;
		if (n)
			return n;

		/* With SO_RCVTIMEO, even SIGSTOP and SIGCONT interrupt the call. */
		n = TEMP_FAILURE_RETRY(recv(fd, *text + len, size - len, 0));
		if (n < 0)
			return errno == EAGAIN ? -ETIMEDOUT : -errno;
		len += n;
	} while (n && !memchr(*text + len - n, '\n', n));
	return len;
}

/* A survey has an object with a member for each service. */
static int parse(const char *text, size_t len, struct json_object **response)
{
	*response = json_parse(text, len, JSON_ALLOW_BYTES | JSON_ALLOW_LARGE, NULL);
	if (json_object_is_type(*response, json_type_object))
		return 0;
	json_object_put(*response);
	return -EBADMSG;
}

/* ringd waits for dmring-host, so a stopped daemon silences it too. */
static int transact(int fd, struct json_object *request, int ms, struct json_object **response)
{
	bool is_survey = !strcmp(field_text(request, "do"), "survey");
	ssize_t len = send_request(fd, request);
	char *text = NULL;

	if (!len)
		len = deadline_await_reply(fd, ms);
	if (!len)
		len = read_response(fd, &text, is_survey ? RINGD_RESPONSE_MAX : SHORT_MAX);
	if (!len || len == -EPIPE)
		len = -ECONNRESET;
	if (len > 0)
		len = parse(text, len, response);
	free(text);
	return len;
}

/* Frees a response that reports a failure. */
static int check_response(struct json_object *response, char **why)
{
	bool denied = json_object_get_boolean(json_object_object_get(response, "denied"));
	struct json_object *text;
	int error;

	if (!json_object_object_get_ex(response, "error", &text))
		return 0;
	error = fail(why, denied ? -EACCES : -EINVAL, "%s",
		     json_object_get_string(text) ?: "ringd has failed without a message");
	json_object_put(response);
	return error;
}

/* Each request can be repeated safely. */
static int exchange(struct json_object *request, int ms, struct json_object **response, char **why)
{
	int fd, error, tries = 0;

	do {
		if (tries)
			usleep(RETRY_US);
		fd = connect_socket(ms, why);
		if (fd < 0)
			return fd;
		error = transact(fd, request, ms, response);
		close(fd);
	} while (error == -ECONNRESET && ++tries < TRIES);
	if (error)
		return fail(why, error, "no valid response from ringd: %s", strerror(-error));
	return check_response(*response, why);
}

int ringd_request_within(const char *what, const char *ring, __u32 node, int ms,
			 struct json_object **response, char **why)
{
	struct json_object *request = new_request(what, ring);
	int error;

	if (node)
		field_set_number(request, "node", node);

	error = exchange(request, ms, response, why);
	json_object_put(request);
	return error;
}

int ringd_survey(const char *ring, unsigned int lists, struct json_object **response, char **why)
{
	struct json_object *request = new_request("survey", ring), *names = json_object_new_array();
	int error;

	for (int i = 0; i < SURVEY_LISTS; i++)
		if (lists & 1U << i)
			json_object_array_add(names, json_object_new_string(ringd_survey_lists[i]));
	json_object_object_add(request, "lists", names);

	error = exchange(request, RINGD_TIMEOUT_MS, response, why);
	json_object_put(request);
	return error;
}

int ringd_survey_any(const char *ring, unsigned int lists, struct json_object **response,
		     char **why)
{
	int error = ringd_survey(ring, lists, response, why);

	if (error != -EINVAL)
		return error;

	free(*why);
	return ringd_survey(ring, lists & ~(1U << SURVEY_GROUPS), response, why);
}

int ringd_request(const char *what, const char *ring, __u32 node, struct json_object **response,
		  char **why)
{
	return ringd_request_within(what, ring, node, RINGD_TIMEOUT_MS, response, why);
}

int ringd_count_states(const char *path)
{
	DIR *dir = opendir(path);
	struct dirent *entry;
	int count = 0;

	if (!dir)
		return errno == ENOENT ? 0 : -errno;

	while ((entry = readdir(dir)))
		count += !fnmatch("*.state", entry->d_name, 0);
	closedir(dir);
	return count;
}

/* RINGD_RUN_DIR says nothing: systemd removes it when ringd stops, and images have an empty one. */
bool ringd_is_out_of_reach(int error)
{
	const char *dir = getenv("DMRING_RUN_DIR");

	if (error != -ENOENT)
		return false;
	if (dir && !access(dir, F_OK))
		return false;

	return !ringd_count_states(RINGD_STATE_DIR);
}

bool ringd_is_running(void)
{
	char *why;
	int fd = connect_socket(RINGD_TIMEOUT_MS, &why);

	if (fd < 0)
		free(why);
	else
		close(fd);
	return !ringd_is_missing(fd);
}
