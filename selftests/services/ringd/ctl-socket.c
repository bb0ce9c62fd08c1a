// SPDX-License-Identifier: GPL-2.0-only
/* ringd's control socket, with a coordinator on a mocked kernel */
#include <sys/socket.h>
#include <sys/un.h>

#include <json-c/json.h>

#include "common/util/log.h"
#include "idle.h"
#include "services/ringd/ctl-socket.h"
#include "../../lib/kself.h"

static struct kernel_view view = {
	.view = { .number = 4, .quorum = true, .count = 2, .node = { 1, 2 }, .inc = { 11, 12 } },
	.closed = true, .inc = 11,
};

static int get_view(void *host, struct kernel_view *k)
{
	*k = view;
	return 0;
}

static void line(void *host, const char *text)
{
}

/* The coordinator may try to lead. No host responds. */
static int prepare(void *host, u32 number, u32 attempt, bool joins)
{
	return -ESTALE;
}

static void ignore_request(void *host, u32 node, const struct step_request *a)
{
}

static u32 random_u32(void *host)
{
	return 4;
}

static const struct coordinator_ops ops = {
	.votes = { .get_view = get_view, .prepare = prepare, .store = idle_store },
	.report = idle_report, .request = ignore_request, .probe = idle_probe, .random = random_u32,
	.log = line,
};

static struct daemon shared;
static struct secure secure;
static struct managed_ring ring = { .name = "v", .daemon = &shared, .secure = &secure };
static struct registry_entry entry = { .name = "v", .managed = &ring };
static struct registry registry = { .daemon = &shared, .first = &entry };
static struct ctl_socket ctl_socket;
static const char *reload_error;	/* the error of the next reload, or NULL */

/* Sends a request in two parts, and returns the response. */
static const char *exchange(const char *text)
{
	static char response[65536];
	struct sockaddr_un at = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM, 0), i;
	size_t half = strlen(text) / 2;
	ssize_t len;

	strcpy(at.sun_path, ctl_socket.for_all.path);
	if (connect(fd, (void *)&at, sizeof(at)))
		return "no connection";
	send(fd, text, half, 0);
	for (i = 0; i < 3; i++)
		loop_wait(shared.loop, 0);
	send(fd, text + half, strlen(text + half), 0);
	for (i = 0; i < 3; i++)
		loop_wait(shared.loop, 0);
	if (ctl_socket.reload_requested) {
		CHECK(recv(fd, response, sizeof(response), MSG_DONTWAIT) < 0);
		ctl_socket.reload_requested = false;
		ctl_socket_reloaded(&ctl_socket, reload_error);
	}
	len = recv(fd, response, sizeof(response) - 1, MSG_DONTWAIT);
	response[len > 0 ? len : 0] = '\0';
	close(fd);
	return response;
}

static void expect(const char *request, const char *part)
{
	const char *response = exchange(request);

	EXPECT_CONTAINS(response, part);
}

static void begin(void)
{
	struct coordinator_cfg cfg = { .dead = 150 * DMRING_NS_PER_MS };
	struct persistent_state m = { .id = 7, .node = 1, .view = view.view };

	ring.c = malloc(coordinator_size(DMRING_HOSTS_MAX));
	if (coordinator_init(ring.c, DMRING_HOSTS_MAX, &cfg, &ops, &ring, &m, loop_now()))
		exit(EXIT_FAILURE);
	roster_add(ring.c, 2);
	roster_add(ring.c, 3);
	coordinator_run(ring.c, loop_now());
	status_update(&ring.status, ring.c, ring.name);
	/* The next view replaces host 2 with host 3. */
	view.view.number = 5;
	view.view.node[1] = 3;
	coordinator_kernel_changed(ring.c);
	coordinator_run(ring.c, loop_now());
	status_update(&ring.status, ring.c, ring.name);
}

TEST(show_lists_the_hosts_and_the_last_change)
{
	expect("{\"do\":\"show\",\"ring\":\"v\"}\n", "{\"node\":1,\"addr\":\"\",\"state\":\"in\"}");
	expect("{\"do\":\"show\",\"ring\":\"v\"}\n", "\"why\":\"excluded host 2 (");
	expect("{\"do\":\"show\",\"ring\":\"v\"}\n", "; admitted host 3\"");
}

TEST(invalid_requests_get_an_error_message)
{
	char text[2 * CTL_REQUEST_SIZE];

	expect("{\"do\":\"show\",\"ring\":\"w\"}\n", "is not managed by ringd");
	expect("{\"do\":\"show\",\"ring\":\"v\",\"netns\":1}\n", "different network namespace");
	expect("{\"do\":\"dance\",\"ring\":\"v\"}\n", "unknown command");
	expect("{\"do\":7}\n", "unknown command");
	expect("[1]\n", "not a JSON object");
	expect("rubbish\n", "not a JSON object");
	expect("{\"do\":\"remove\",\"ring\":\"v\",\"node\":9}\n", "has no host 9");
	expect("{\"do\":\"drain\",\"ring\":\"v\",\"node\":9}\n", "host 9: it is not responding");
	expect("{\"do\":\"drain\",\"ring\":\"v\",\"node\":4294967296}\n", "out of range");
	memset(text, 'x', sizeof(text) - 1);
	text[sizeof(text) - 1] = '\0';
	CHECK(!*exchange(text));
}

TEST(drain_starts_draining_this_host)
{
	CHECK(!drain_waits(&ring.drain, ring.c));
	expect("{\"do\":\"drain\",\"ring\":\"v\"}\n", "{}");
	CHECK(drain_waits(&ring.drain, ring.c));
}

TEST(a_reload_is_answered_when_it_has_finished)
{
	expect("{\"do\":\"reload\",\"ring\":\"\"}\n", "{}");
	reload_error = "conf:7: invalid";
	expect("{\"do\":\"reload\",\"ring\":\"\"}\n", "{\"error\":\"conf:7: invalid\"}");
}

TEST(the_status_line_for_systemd)
{
	char line[ERRMSG_SIZE];

	registry_format_status(&registry, line);
	CHECK(!strncmp(line, "v: 2 hosts, leader 1", 20));
}

int main(int argc, char **argv)
{
	char dir[] = "/tmp/ringd-socket.XXXXXX", errbuf[ERRMSG_SIZE];
	int status;

	signal(SIGPIPE, SIG_IGN);
	unsetenv("DMRING_RUN_DIR");
	shared.loop = loop_open();
	begin();
	if (!mkdtemp(dir) || ctl_socket_open(&ctl_socket, &registry, dir, errbuf))
		return EXIT_FAILURE;
	status = test_harness_run(argc, argv);
	ctl_socket_close(&ctl_socket);
	rmdir(dir);
	close(shared.loop);
	free(ring.c);
	return status;
}
