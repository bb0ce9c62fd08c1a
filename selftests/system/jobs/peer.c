// SPDX-License-Identifier: GPL-2.0-only
/*
 * A worker or a sender with default options. peers.py describes its arguments and its output.
 */
#include <err.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <dmring.h>

#define GATE_US	20000

static struct dmring *ring;

static void check(int ret)
{
	if (ret < 0)
		errx(1, "%s", *dmring_why() ? dmring_why() : dmring_strerror(ret));
}

static void drain(int signo)
{
	dmring_drain(ring, 30000);
}

static void handle(const struct dmring_msg *m, int ms, const char **mode)
{
	char head[64], id[32], action[32];

	snprintf(head, sizeof(head), "%.*s", (int)m->len, (const char *)m->data);
	if (sscanf(head, "%31s %31s", id, action) != 2)
		errx(1, "invalid request: %s", head);
	printf("start %s\n", id);

	if (!strcmp(action, "hang"))
		*mode = "hang";
	while (!strcmp(*mode, "hang") && access(getenv("GATE"), F_OK))
		usleep(GATE_US);
	if (ms)
		usleep(ms * 1000);

	if (!strcmp(action, "fail") || !strcmp(*mode, "fail")) {
		printf("fail %s\n", id);
		check(dmring_refuse_with(ring, m->ref, EIO, NULL, "broken", -1, NULL));
		return;
	}

	printf("end %s\n", id);
	if (!strcmp(*mode, "missing"))
		check(dmring_refuse_with(ring, m->ref, DMRING_EAPPLICATION, "NOT_FOUND", NULL, -1,
					 NULL));
	else if (m->ref)
		check(dmring_reply_wait(ring, m->ref, NULL, 0, -1));
}

static void work(const char *service, int ms, const char *mode)
{
	const struct dmring_msg *m;
	int ret;

	check(dmring_offer(ring, service, NULL));
	signal(SIGTERM, drain);
	puts("ready");

	while ((ret = dmring_next(ring, &m, -1)) != -ESHUTDOWN) {
		if (ret == -EOVERFLOW || ret == -EINTR)
			continue;
		check(ret);
		if (m->type == DMRING_REC_REQUEST)
			handle(m, ms, &mode);
	}

	signal(SIGTERM, SIG_IGN);
	check(dmring_detach(ring));
}

static const char *word_for(int error, bool is_refused, const char *why)
{
	if (!error)
		return "sent";

	warnx("%s", why);
	return is_refused ? "refused" : "doubt";
}

static const char *send_with_receipt(const char *service, const char *job, unsigned int flags)
{
	struct dmring_result *call = dmring_call_begin(ring, service, job, strlen(job), 0,
						       DMRING_REQUEST_ONE_WAY | flags, -1);
	const char *word;

	if (!call)
		errx(1, "out of memory");
	check(dmring_call_wait(call, -1));

	word = word_for(call->error,
			dmring_outcome(call->error, call->flags) == DMRING_NOT_EXECUTED, call->why);
	dmring_call_end(call);
	return word;
}

static int send_pipelined(const char *service, const char *job)
{
	size_t len = strlen(job);
	int ret;

	while ((ret = dmring_call_queue(ring, service, job, len, 0, DMRING_REQUEST_ONE_WAY, -1)) ==
	       -EAGAIN)
		check(dmring_wait(ring, DMRING_WAIT_WRITE, sizeof(struct dmring_in_request) + len,
				  -1));
	return ret;
}

static const char *send_one(const char *name, const char *kind, const char *job)
{
	int ret;

	if (!strcmp(kind, "plain"))
		return send_with_receipt(name, job, 0);
	if (!strcmp(kind, "idempotent"))
		return send_with_receipt(name, job, DMRING_REQUEST_IDEMPOTENT);

	if (!strcmp(kind, "pipelined"))
		ret = send_pipelined(name, job);
	else
		ret = dmring_publish_wait(ring, name, strlen(name), job, strlen(job), -1);
	return word_for(ret, false, dmring_why());
}

static void report(const char *success, int ret)
{
	if (ret != -ECONNRESET)
		check(ret);
	puts(ret ? "lost" : success);
}

static void send_lines(const char *name, const char *kind)
{
	char *line = NULL;
	size_t size = 0;

	puts("ready");
	while (getline(&line, &size, stdin) > 0) {
		line[strcspn(line, "\n")] = 0;
		printf("%s %.*s\n", send_one(name, kind, line), (int)strcspn(line, " "), line);
	}
	free(line);

	report("flushed", dmring_flush(ring, -1));
	report("closed", dmring_detach(ring));
}

int main(int argc, char **argv)
{
	setlinebuf(stdout);
	check(dmring_connect(&ring, "fleet", NULL, -1));

	if (argc == 5 && !strcmp(argv[1], "work"))
		work(argv[2], atoi(argv[3]), argv[4]);
	else if (argc == 4 && !strcmp(argv[1], "send"))
		send_lines(argv[2], argv[3]);
	else
		errx(2, "usage: peer work SERVICE MS MODE | peer send NAME KIND");
	return 0;
}
