// SPDX-License-Identifier: GPL-2.0-or-later
/* Requests to the monitor, the child process that keeps the privileges that ringapp has dropped */
#include <unistd.h>

#include <dmring.h>
#include <libmnl/libmnl.h>

#include "common/proto/json-parse.h"
#include "common/util/container.h"
#include "internal.h"
#include "monitor.h"

static struct {
	GMutex lock;		/* allows one request at a time on @channel */
	int channel;		/* invariant */
	bool privileged;	/* invariant */
	struct ev_io exits;
	void (*exited)(int status);
} monitor;

/* Exits without the exit handlers, because the caller may be a thread of the table library. */
static _Noreturn void monitor_died(void)
{
	log_err("the monitor process has died; exiting");
	log_queue_close();
	_exit(STATUS_FAILED);
}

/* Sends @msg, with @fd unless that is negative. A descriptor in the reply goes to *@result. */
static int call(struct monitor_msg *msg, int fd, int *result)
{
	int unused;

	g_mutex_lock(&monitor.lock);
	if (!monitor_msg_send(monitor.channel, msg, fd) ||
	    !monitor_msg_receive(monitor.channel, msg, result ?: &unused))
		monitor_died();
	g_mutex_unlock(&monitor.lock);
	return msg->value;
}

static int call_for_status(enum monitor_op op, int value)
{
	return call(&(struct monitor_msg){ .op = op, .value = value }, -1, NULL);
}

static int call_for_fd(struct monitor_msg *msg)
{
	int fd;

	return call(msg, -1, &fd) ?: fd;
}

static int attach(int fd, struct dmring_ioc_attach *args)
{
	struct monitor_msg msg = { .op = MONITOR_ATTACH, .attach = *args };
	int err = call(&msg, fd, NULL);

	*args = msg.attach;
	return err;
}

static void on_exit_status(struct ev_loop *loop, struct ev_io *w, int events)
{
	int status;

	if (read(w->fd, &status, sizeof(status)) != sizeof(status))
		monitor_died();
	monitor.exited(status);
}

void monitor_use(int channel, int exits, bool privileged)
{
	static const struct dmring_delegate delegate = { .attach = attach };

	monitor.channel = channel;
	monitor.privileged = privileged;
	if (privileged)
		dmring_delegate_set(&delegate);
	ev_io_init(&monitor.exits, on_exit_status, exits, EV_READ);
	ev_io_start(EV_DEFAULT, &monitor.exits);
}

/* Passes each netlink attribute in the file @fd to @fn, and closes @fd. */
static int read_dump(int fd, nl_fn fn, void *arg)
{
	g_autoptr(GError) error = NULL;
	g_autoptr(GMappedFile) file = g_mapped_file_new_from_fd(fd, false, &error);
	const struct nlattr *attr;
	const void *data;

	close(fd);
	if (!file)
		return log_err("cannot read the ring's status: %s", error->message);
	/* GLib returns NULL for an empty file, which cannot be mapped. */
	data = g_mapped_file_get_contents(file) ?: "";
	mnl_attr_for_each_payload(data, g_mapped_file_get_length(file))
		fn(attr, arg);
	return STATUS_OK;
}

int monitor_dump(__u8 cmd, __u16 object, const char *ring, nl_fn fn, void (*restart)(void *arg),
		 void *arg)
{
	struct monitor_msg msg = { .op = MONITOR_DUMP, .value = cmd };
	int fd;

	if (!monitor.privileged)
		return request_dump(cmd, object, ring, fn, restart, arg);

	g_strlcpy(msg.attach.name, ring ?: "", sizeof(msg.attach.name));
	fd = call_for_fd(&msg);
	if (fd < 0)
		return log_err("cannot read the ring's status: %s", g_strerror(-fd));
	restart(arg);
	return read_dump(fd, fn, arg);
}

/* Parses what the pipe @fd delivers, and closes @fd. Returns NULL if that is incomplete. */
static struct json_object *read_json(int fd)
{
	g_autoptr(GString) text = g_string_new(NULL);
	char block[16384];
	ssize_t n;

	while ((n = TEMP_FAILURE_RETRY(read(fd, block, sizeof(block)))) > 0)
		g_string_append_len(text, block, n);
	close(fd);

	return json_parse(text->str, text->len, JSON_ALLOW_BYTES | JSON_ALLOW_LARGE, NULL);
}

struct json_object *monitor_survey(void)
{
	g_autofree char *why = NULL;
	struct json_object *response;
	int fd;

	if (!monitor.privileged)
		return lists_ask_ringd();

	fd = call_for_fd(&(struct monitor_msg){ .op = MONITOR_SURVEY });
	response = fd < 0 ? NULL : read_json(fd);
	if (response)
		return response;

	why = g_strconcat("the monitor process cannot ask ringd: ",
			  fd < 0 ? g_strerror(-fd) : "its child has ended early", NULL);
	response = json_object_new_object();
	field_set_text(response, "error", why);
	return response;
}

void monitor_unlink(const struct endpoint *at)
{
	if (monitor.privileged)
		call_for_status(MONITOR_UNLINK, at == &ringapp_opts.redis);
	else
		unlink(at->name);
}

int monitor_open_log(void)
{
	if (!monitor.privileged)
		return serve_open_log(!ringapp_opts.is_reload);
	return call_for_fd(&(struct monitor_msg){ .op = MONITOR_OPEN_LOG });
}

int monitor_connect(void)
{
	if (!monitor.privileged)
		return serve_connect_application();
	return call_for_fd(&(struct monitor_msg){ .op = MONITOR_CONNECT });
}

bool monitor_confines_socket(__u32 inode, uid_t uid)
{
	if (uid || !monitor.privileged)
		return container_confines_socket(inode, uid);
	return call_for_status(MONITOR_CHECK_ROOT, inode);
}

int monitor_start_program(void (*exited)(int status))
{
	monitor.exited = exited;
	return call_for_status(MONITOR_START, 0);
}

void monitor_signal_program(int signo)
{
	call_for_status(MONITOR_SIGNAL, signo);
}

bool monitor_program_runs_as(uid_t uid)
{
	return !call_for_status(MONITOR_RUNS_AS, uid);
}
