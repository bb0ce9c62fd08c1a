// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The "hello" example without the library, using linux/dmring.h directly
 *
 *   bare [RING]   broadcast one message, then print the first 256 bytes of every message
 */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <unistd.h>
#include <linux/dmring.h>

#define GET(word)	__atomic_load_n(&(word), __ATOMIC_ACQUIRE)
#define PUT(word, to)	__atomic_store_n(&(word), to, __ATOMIC_RELEASE)

static int fd;
static struct dmring_ioc_attach ring = { .abi = DMRING_ABI, .name = "hello" };
static struct dmring_user_page *user;
static const struct dmring_kernel_page *kern;
static const struct dmring_group_page *group;
static const char *log_area;
static const __u64 *index_area;
static char *in;

static void *map_area(__u64 area, size_t len, int prot)
{
	void *at = mmap(NULL, len, prot, MAP_SHARED, fd, area);

	if (at == MAP_FAILED)
		err(1, "cannot map the slot");
	return at;
}

static void attach_ring(void)
{
	size_t page = sysconf(_SC_PAGESIZE);

	fd = open("/dev/dmring", O_RDWR | O_CLOEXEC);
	if (fd < 0)
		err(1, "cannot open /dev/dmring");
	if (ioctl(fd, DMRING_IOC_ATTACH, &ring))
		errx(1, "cannot attach: %s", ring.why[0] ? ring.why : strerror(errno));

	user = map_area(DMRING_MAP_USER, page, PROT_READ | PROT_WRITE);
	kern = map_area(DMRING_MAP_KERNEL, page, PROT_READ);
	group = map_area(DMRING_MAP_GROUP, page, PROT_READ);
	in = map_area(DMRING_MAP_IN, 2 * ring.in_size, PROT_READ | PROT_WRITE);
	log_area = map_area(DMRING_MAP_LOG, 2 * ring.log_size, PROT_READ);
	index_area = map_area(DMRING_MAP_INDEX, 8 * ring.index_size, PROT_READ);
}

static void ring_doorbell(void)
{
	if (ioctl(fd, DMRING_IOC_SUBMIT) < 0)
		err(1, "cannot notify the ring");
}

static void send_one(const void *data, __u32 len)
{
	__u64 tail = user->in_tail, end = tail + sizeof(struct dmring_in_rec) + len;
	struct dmring_in_rec *rec = (void *)(in + tail % ring.in_size);

	end = (end + DMRING_ALIGN - 1) / DMRING_ALIGN * DMRING_ALIGN;
	if (end - GET(kern->in_head) > ring.in_size)
		errx(1, "cannot send: the input space is full");

	*rec = (struct dmring_in_rec){ .len = len, .type = DMRING_REC_DATA };
	memcpy(rec + 1, data, len);
	PUT(user->in_tail, end);	/* the message is now accepted */

	__atomic_thread_fence(__ATOMIC_SEQ_CST);
	if (GET(kern->marks) & DMRING_MARK_WAKEUP)
		ring_doorbell();
}

static void print_one(__u64 pos)
{
	__u64 at = index_area[pos % ring.index_size] % ring.log_size;
	struct dmring_rec rec = *(const struct dmring_rec *)(log_area + at);
	char text[256];
	int len = rec.len < sizeof(text) ? rec.len : sizeof(text);

	at += sizeof(rec) + (rec.flags & DMRING_REC_IDENT ? sizeof(struct dmring_ident) : 0);
	memcpy(text, log_area + at, len);

	/* Check after the copy, because the kernel may have overwritten the record meanwhile. */
	__atomic_thread_fence(__ATOMIC_ACQUIRE);
	if (GET(kern->state) != DMRING_STATE_ATTACHED)
		errx(1, "no longer attached to the ring");

	if (GET(kern->log_base) > pos)
		warnx("missed a record by reading too slowly");
	else if (rec.type == DMRING_REC_DATA)
		printf("%.*s\n", len, text);
}

static void read_all(void)
{
	__u64 tail = GET(group->index_tail), pos = user->log_head;

	while (pos < tail)
		print_one(pos++);
	PUT(user->log_head, pos);

	/* Discard the private events, which this program does not read. */
	PUT(user->out_head, GET(kern->out_tail));
	__atomic_thread_fence(__ATOMIC_SEQ_CST);
	if (GET(kern->kick_at) <= pos || GET(kern->out_kick) <= user->out_head)
		ring_doorbell();
}

int main(int argc, char **argv)
{
	struct dmring_ioc_enter wait = { .flags = DMRING_ENTER_READ, .timeout_ns = -1 };

	if (argc > 1)
		snprintf(ring.name, sizeof(ring.name), "%s", argv[1]);
	attach_ring();
	send_one("hello", 5);

	do {
		read_all();
		if (fflush(stdout))
			err(1, "cannot write to stdout");
	} while (!ioctl(fd, DMRING_IOC_ENTER, &wait));
	err(1, "cannot wait for messages");
}
