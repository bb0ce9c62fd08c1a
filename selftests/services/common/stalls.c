// SPDX-License-Identifier: GPL-2.0-only
/* Unit tests of common/util/ with a log, a service manager and a name server that do not respond */
#include <fcntl.h>
#include <netdb.h>
#include <pty.h>
#include <sys/un.h>
#include <time.h>

#include "common/util/log.h"
#include "common/util/sockaddr.h"
#include "../../lib/kself.h"

#define LINES		30000	/* more than the queue and the kernel hold */
#define NOTIFICATIONS	2000
#define NAMES		20

/* Returns a child that logs to @fd, which this process closes. */
static pid_t start_logger(int fd, bool is_daemon)
{
	pid_t pid;
	int i;

	fflush(stdout);
	pid = fork();
	CHECK(pid >= 0);
	if (pid) {
		close(fd);
		return pid;
	}

	dup2(fd, STDERR_FILENO);
	if (is_daemon)
		log_queue_start();
	for (i = 0; i < LINES; i++)
		log_info("line %d", i);
	exit(0);
}

static void await_success(pid_t pid)
{
	int status;

	CHECK(waitpid(pid, &status, 0) == pid && !status);
}

/* On a terminal, the exit can cut any message short. Another one then follows on the same line. */
static const char *last_message(const char *line)
{
	const char *next;

	while ((next = strstr(line + 1, program_invocation_short_name)))
		line = next;
	return line + strlen(program_invocation_short_name);
}

/* Each line must arrive in order or be counted. Returns the number of dropped lines. */
static int read_log(int fd)
{
	int n, last = -1, written = 0, dropped = 0;
	FILE *log = fdopen(fd, "r");
	char line[256];

	while (fgets(line, sizeof(line), log)) {
		const char *text = last_message(line);

		if (sscanf(text, ": dropped %d", &n) == 1) {
			dropped += n;
			continue;
		}

		CHECK(sscanf(text, ": line %d", &n) == 1 && n >= last);
		written += n > last;
		last = n;
	}

	fclose(log);
	CHECK(last == LINES - 1 && written + dropped == LINES);
	return dropped;
}

static void check_unread_until_exit(const int fds[2])
{
	await_success(start_logger(fds[1], true));
	CHECK(read_log(fds[0]) > 0);
}

TEST(a_daemon_does_not_wait_for_a_pipe)
{
	int fds[2];

	CHECK(!pipe(fds));
	check_unread_until_exit(fds);
}

TEST(a_daemon_does_not_wait_for_a_non_blocking_socket)
{
	int fds[2];

	CHECK(!socketpair(AF_UNIX, SOCK_STREAM, 0, fds));
	CHECK(!fcntl(fds[1], F_SETFL, O_NONBLOCK));
	check_unread_until_exit(fds);
}

TEST(a_daemon_does_not_wait_for_a_terminal)
{
	int fds[2];

	CHECK(!openpty(&fds[0], &fds[1], NULL, NULL, NULL));
	check_unread_until_exit(fds);
}

TEST(a_daemon_survives_the_end_of_its_reader)
{
	int fds[2];

	CHECK(!pipe(fds));
	close(fds[0]);
	signal(SIGPIPE, SIG_DFL);
	await_success(start_logger(fds[1], true));
}

TEST(the_child_of_a_daemon_loses_nothing)
{
	int fds[2];
	pid_t pid;

	log_queue_start();
	CHECK(!pipe(fds));
	pid = start_logger(fds[1], false);

	CHECK(!read_log(fds[0]));
	await_success(pid);
}

/* The kernel chooses an abstract name. */
static int open_notify_socket(void)
{
	struct sockaddr_un at = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_DGRAM, 0);

	CHECK(!bind(fd, (void *)&at, sizeof(at.sun_family)));
	CHECK(!getsockname(fd, (void *)&at, &(socklen_t){ sizeof(at) }));

	at.sun_path[0] = '@';
	CHECK(!setenv("NOTIFY_SOCKET", at.sun_path, true));
	return fd;
}

TEST(notifications_wait_in_order)
{
	int i, n, fd = open_notify_socket();

	log_queue_start();
	for (i = 0; i < NOTIFICATIONS; i++)
		sd_notify_send("STATUS=%d", i);

	for (i = 0; i < NOTIFICATIONS; i++) {
		char text[32] = "";

		CHECK(recv(fd, text, sizeof(text) - 1, 0) > 0);
		CHECK(sscanf(text, "STATUS=%d", &n) == 1 && n == i);
	}
}

/*
 * A resolver that never answers
 */

static int waits;

int getaddrinfo_a(int mode, struct gaicb *list[], int count, struct sigevent *event)
{
	return 0;
}

int gai_error(struct gaicb *request)
{
	return EAI_INPROGRESS;
}

int gai_suspend(const struct gaicb *const list[], int count, const struct timespec *timeout)
{
	waits++;
	nanosleep(timeout, NULL);
	return EAI_AGAIN;
}

TEST(waits_for_names_do_not_add_up)
{
	static struct resolve *lookups[NAMES];
	struct addrinfo *result;
	int i;

	for (i = 0; i < NAMES; i++)
		CHECK(resolve_host(&lookups[i], "absent.invalid", &result) == EAI_INPROGRESS);
	CHECK(waits > 0 && waits < NAMES / 2);
}

TEST_HARNESS_MAIN
