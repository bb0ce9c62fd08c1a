// SPDX-License-Identifier: GPL-2.0-only
/* Steps that make system calls on /dev/dmring */
#include <err.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "steps.h"

#define BAD_ADDRESS	((void *)4096)
#define ARGUMENT_MAX	(_IOC_SIZEMASK + 1)
#define PAGE_MAX	65536
#define STATUSES_MAX	64
#define READ_MS		20

static struct member members[MEMBERS];
static char scratch[SIZE_LIMIT];

union argument {
	struct dmring_ioc_attach attach;
	struct dmring_ioc_enter enter;
	struct dmring_ioc_send send;
	struct dmring_ioc_ballot ballot;
	struct dmring_ioc_offer offer;
	struct dmring_ioc_status status;
	struct dmring_ioc_statuses statuses;
	struct dmring_ioc_reply reply;
	struct dmring_ioc_request request;
	struct dmring_ioc_subscribe subscribe;
	struct dmring_ioc_publish publish;
	struct dmring_position position;
	char bytes[ARGUMENT_MAX];
};

struct member *step_member(const struct step *s)
{
	return &members[ARG(s, MEMBER) % MEMBERS];
}

static void close_member(struct member *m)
{
	rig_unmap(&m->rig);
	if (m->rig.fd)
		close(m->rig.fd);
	*m = (struct member){ };
}

void step_close_all(void)
{
	int i;

	for (i = 0; i < MEMBERS; i++)
		close_member(&members[i]);
}

void step_forget_mappings(void)
{
	int i;

	for (i = 0; i < MEMBERS; i++)
		memset(members[i].rig.map, 0, sizeof(members[i].rig.map));
}

/* how=1: open for reading only */
int step_open(const struct step *s)
{
	int fd, flags = (ARG(s, HOW) == 1 ? O_RDONLY : O_RDWR) | O_NONBLOCK | O_CLOEXEC;
	struct member *m = step_member(s);

	close_member(m);
	hosts_enter(ARG(s, HOST) % HOSTS);
	fd = INJECTED(open("/dev/dmring", flags));
	m->rig.fd = MAX(fd, 0);
	return fd;
}

/* The mappings stay. */
int step_close(const struct step *s)
{
	struct member *m = step_member(s);
	int fd = m->rig.fd;

	m->rig.fd = 0;
	return fd ? INJECTED(close(fd)) : -EBADF;
}

/* A copy of @data that the kernel cannot write to */
static void *read_only_copy(const void *data, size_t size)
{
	static char copy[PAGE_MAX] __attribute__((aligned(PAGE_MAX)));

	if (mprotect(copy, sizeof(copy), PROT_READ | PROT_WRITE) ||
	    mprotect(memcpy(copy, data, size), sizeof(copy), PROT_READ))
		err(EXIT_FAILURE, "cannot protect an argument");
	return copy;
}

/* The buffer of @size bytes that the step selects, by default @valid */
static void *data_of(const struct step *s, const void *valid, size_t size)
{
	const struct rig_member *m = &step_member(s)->rig;

	if (ARG(s, MEMORY) == MEMORY_BAD_DATA)
		return BAD_ADDRESS;
	if (ARG(s, MEMORY) == MEMORY_MAPPED_DATA && m->map[2] && size <= rig_area_len(m, 2))
		return m->map[2];
	return (void *)valid;
}

static bool is_attach(uint32_t cmd)
{
	return cmd == DMRING_IOC_ATTACH || cmd == DMRING_IOC_ATTACH_OPENER;
}

static int call(const struct step *s, uint32_t cmd, union argument *arg)
{
	struct rig_member *m = &step_member(s)->rig;
	int ret;

	if (ARG(s, MEMORY) == MEMORY_READ_ONLY)
		arg = read_only_copy(arg, _IOC_SIZE(cmd));
	else if (ARG(s, MEMORY) == MEMORY_BAD_ARGUMENT)
		arg = BAD_ADDRESS;
	ret = m->fd ? INJECTED(ioctl(m->fd, cmd, arg)) : -EBADF;
	if (!ret && is_attach(cmd)) {
		m->at = arg->attach;
		m->log_head = m->at.start;
	}
	return ret;
}

int step_attach(const struct step *s)
{
	uint32_t cmd = is_attach(ARG(s, CALL)) ? ARG(s, CALL) : DMRING_IOC_ATTACH;
	static union argument arg;
	int ret = step_member(s)->rig.fd ?: step_open(s);

	arg.attach = (struct dmring_ioc_attach){
		.abi = DMRING_ABI, .flags = ARG(s, FLAGS), .out_size = ARG(s, OUT),
		.in_size = ARG(s, IN) ?: DMRING_SPACE_MIN,
	};
	step_copy_name(arg.attach.name, ARG(s, RING), sizeof(arg.attach.name));
	step_patch_words(s, &arg, sizeof(arg.attach));
	return ret < 0 ? ret : call(s, cmd, &arg);
}

static int timeout_of(const struct step *s)
{
	return step_ms(s) ? step_patience(step_ms(s)) : 0;
}

/* Returns the length. */
static uint32_t set_topic(const struct step *s, uint8_t *topic)
{
	step_copy_name((char *)topic, ARG(s, NAME), DMRING_TOPIC_MAX);
	return strnlen((char *)topic, DMRING_TOPIC_MAX);
}

/* An ioctl that is not listed here gets zeros and the patches. */
static void set_fields(const struct step *s, union argument *arg)
{
	switch (ARG(s, CALL)) {
	case DMRING_IOC_ENTER:
		arg->enter.flags = ARG(s, FLAGS);
		arg->enter.room = ARG(s, SIZE);
		arg->enter.timeout_ns = timeout_of(s) * 1000000LL;
		break;
	case DMRING_IOC_SEND:
		arg->send.len = step_size(s);
		break;
	case DMRING_IOC_BALLOT:
		arg->ballot.flags = ARG(s, FLAGS);
		arg->ballot.weight = ARG(s, VALUE);
		break;
	case DMRING_IOC_OFFER:
		arg->offer.flags = ARG(s, FLAGS);
		step_copy_name(arg->offer.service, ARG(s, NAME), sizeof(arg->offer.service));
		break;
	case DMRING_IOC_STATUS:
		arg->status.state = ARG(s, VALUE);
		step_copy_name(arg->status.text, ARG(s, NAME), sizeof(arg->status.text));
		break;
	case DMRING_IOC_STATUSES:
		arg->statuses.count = MEMBERS;
		break;
	case DMRING_IOC_REPLY:
		arg->reply.reply = (struct dmring_in_reply){ step_member(s)->cap, ARG(s, VALUE),
							     ARG(s, FLAGS) };
		arg->reply.len = step_size(s);
		break;
	case DMRING_IOC_REQUEST:
		arg->request.request.flags = ARG(s, FLAGS);
		step_copy_name(arg->request.request.service, ARG(s, NAME), DMRING_NAME_SIZE);
		arg->request.len = step_size(s);
		break;
	case DMRING_IOC_SUBSCRIBE:
		arg->subscribe.flags = ARG(s, FLAGS);
		arg->subscribe.len = set_topic(s, arg->subscribe.topic);
		break;
	case DMRING_IOC_PUBLISH:
		arg->publish.len = step_size(s);
		arg->publish.topic_len = set_topic(s, arg->publish.topic);
		break;
	case DMRING_IOC_POSITION:
		arg->position.view = ARG(s, VALUE);
	}
}

/* After the patches, so that the kernel never writes to the fuzzer's own data. */
static void set_pointers(const struct step *s, union argument *arg)
{
	uintptr_t payload = (uintptr_t)data_of(s, step_payload(step_size(s)), step_size(s));

	if (ARG(s, CALL) == DMRING_IOC_SEND) {
		arg->send.data = payload;
	} else if (ARG(s, CALL) == DMRING_IOC_REPLY) {
		arg->reply.data = payload;
	} else if (ARG(s, CALL) == DMRING_IOC_REQUEST) {
		arg->request.data = payload;
	} else if (ARG(s, CALL) == DMRING_IOC_PUBLISH) {
		arg->publish.data = payload;
	} else if (ARG(s, CALL) == DMRING_IOC_STATUSES) {
		arg->statuses.count %= STATUSES_MAX;
		arg->statuses.statuses = (uintptr_t)data_of(s, scratch, 0);
	}
}

/* Numbers of other drivers are replaced: the file system layer handles some of them itself. */
int step_ioctl(const struct step *s)
{
	uint32_t cmd = _IOC_TYPE(ARG(s, CALL)) == DMRING_IOC_MAGIC ? ARG(s, CALL) :
								     _IO(DMRING_IOC_MAGIC, 0);
	static union argument arg;
	unsigned int i;
	int ret = 0;

	if (cmd == DMRING_IOC_ENTER)
		step_interrupt(step_patience(step_ms(s) + READ_MS));
	for (i = 0; !ret && i < step_count(s); i++) {
		memset(&arg, 0, _IOC_SIZE(cmd));
		set_fields(s, &arg);
		step_patch_words(s, &arg, _IOC_SIZE(cmd));
		set_pointers(s, &arg);
		ret = call(s, cmd, &arg);
	}
	if (cmd == DMRING_IOC_ENTER)
		step_interrupt(0);
	return ret;
}

/* Repeats @transfer. The descriptor blocks, until a signal after a while, unless how=1. */
static int repeat(const struct step *s, int (*transfer)(const struct step *s, int fd))
{
	int ret = 0, fd = step_member(s)->rig.fd;
	unsigned int i;

	if (!fd)
		return -EBADF;
	fcntl(fd, F_SETFL, ARG(s, HOW) == 1 ? O_NONBLOCK : 0);
	step_interrupt(step_patience(READ_MS));
	for (i = 0; ret >= 0 && i < step_count(s); i++)
		ret = transfer(s, fd);
	step_interrupt(0);
	return ret;
}

static int read_one(const struct step *s, int fd)
{
	void *to = data_of(s, scratch, step_size(s));
	int len;

	if (ARG(s, MEMORY) == MEMORY_READ_ONLY)
		to = read_only_copy("", 0);
	len = INJECTED(read(fd, to, step_size(s)));
	return len < 0 ? len : step_check_payload(s, to, len);
}

static int write_one(const struct step *s, int fd)
{
	const void *from = data_of(s, step_payload(step_size(s)), step_size(s));

	return INJECTED(write(fd, from, step_size(s)));
}

int step_read(const struct step *s)
{
	return repeat(s, read_one);
}

int step_write(const struct step *s)
{
	return repeat(s, write_one);
}

/* flags: POLL*. Fails with -ENOTCONN after a hang-up, and with -EAGAIN without any event. */
int step_poll(const struct step *s)
{
	struct pollfd p = { step_member(s)->rig.fd ?: -1, .events = ARG(s, FLAGS) };
	int ret = INJECTED(poll(&p, 1, timeout_of(s)));

	return p.revents & POLLHUP ? -ENOTCONN : ret ?: -EAGAIN;
}
