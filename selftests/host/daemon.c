// SPDX-License-Identifier: GPL-2.0-only
/* The fixture of the tests in daemon-*.c, which cover what only dmring-host has */
#include <glob.h>

#include "daemon.h"

pid_t daemon_pid;

void shell(const char *command)
{
	ASSERT_EQ(0, system(command)) TH_LOG("%s", command);
}

int connect_silently(void)
{
	struct sockaddr_un address;
	socklen_t len = dmring_host_address(dmring_host(), &address);
	int fd = socket(AF_UNIX, SOCK_SEQPACKET, 0);

	ASSERT_EQ(0, connect(fd, (struct sockaddr *)&address, len));
	return fd;
}

void start_daemon(void)
{
	struct ucred peer;
	char name[32];
	int fd;

	snprintf(name, sizeof(name), "@host-%d", getpid());
	setenv("DMRING_HOST", name, 1);
	shell("selftests/harness/native/daemon --user-memory 64M");
	shell("ctl/ringctl ring add r mode 0666 slow block");
	fd = connect_silently();
	ASSERT_EQ(0, getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) }));
	daemon_pid = peer.pid;
	close(fd);
}

int try_attach(struct dmring **r, unsigned int flags, unsigned int space)
{
	struct dmring_opts opts = { .size = sizeof(opts), .flags = flags, .in_size = space };

	return dmring_attach(r, "r", &opts);
}

struct dmring *attach(unsigned int flags)
{
	struct dmring *r;

	ASSERT_EQ(0, try_attach(&r, flags, 0)) TH_LOG("%s", dmring_why());
	return r;
}

long daemon_status(const char *key)
{
	char path[64], line[256];
	long value = -1;
	FILE *file;

	snprintf(path, sizeof(path), "/proc/%d/status", daemon_pid);
	file = fopen(path, "r");
	ASSERT_NE(NULL, file);
	while (fgets(line, sizeof(line), file))
		if (!strncmp(line, key, strlen(key)))
			value = atol(line + strlen(key));
	fclose(file);
	return value;
}

size_t daemon_descriptors(void)
{
	char pattern[64];
	glob_t found;
	size_t count;

	snprintf(pattern, sizeof(pattern), "/proc/%d/fd/*", daemon_pid);
	ASSERT_EQ(0, glob(pattern, GLOB_NOSORT, NULL, &found));
	count = found.gl_pathc;
	globfree(&found);
	return count;
}

short events_of(struct dmring *r, short events, int ms)
{
	struct pollfd p = { .fd = dmring_fd(r), .events = events };

	return poll(&p, 1, ms) == 1 ? p.revents : 0;
}

void expect_message(struct dmring *r, const char *text)
{
	const struct dmring_msg *m;

	ASSERT_EQ(0, dmring_next(r, &m, WAIT_MS)) TH_LOG("%s", dmring_why());
	ASSERT_EQ(strlen(text), m->len);
	ASSERT_EQ(0, memcmp(text, m->data, m->len));
}

void settle(struct dmring *r)
{
	struct dmring_position position;

	ASSERT_EQ(0, dmring_position_get(r, 0, &position));
	ASSERT_EQ(0, dmring_position_get(r, 0, &position));
}

void raise_file_limit(void)
{
	struct rlimit files;

	getrlimit(RLIMIT_NOFILE, &files);
	files.rlim_cur = files.rlim_max;
	ASSERT_EQ(0, setrlimit(RLIMIT_NOFILE, &files));
}

bool is_sanitized(void)
{
	return strstr(getenv("DMRING_HOST_PROGRAM"), "/build/");
}

void expect_service(void)
{
	struct dmring *r = attach(0);
	int i;

	for (i = 0; i < ROUND_TRIPS; i++) {
		ASSERT_EQ(0, dmring_send(r, "ping", 4));
		expect_message(r, "ping");
	}
	dmring_detach(r);
}

TEST_HARNESS_MAIN
