// SPDX-License-Identifier: GPL-2.0-only
/* Steps that map a member's areas and use them */
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "steps.h"

#define AREA(name)	((int)(DMRING_MAP_##name >> DMRING_MAP_SHIFT))
#define TOUCH_MAX	(256U << 10)
#define RECORD_MS	20

static bool is_writable(int area)
{
	return area == AREA(USER) || area == AREA(IN);
}

/* Returns the member if its areas up to @last are mapped, or NULL. */
static struct rig_member *mapped(const struct step *s, int last)
{
	struct rig_member *m = &step_member(s)->rig;
	int area;

	for (area = 0; area <= last; area++)
		if (!m->map[area])
			return NULL;
	m->user = m->map[AREA(USER)];
	m->kern = m->map[AREA(KERNEL)];
	m->in = m->map[AREA(IN)];
	m->out = m->map[AREA(OUT)];
	m->group = m->map[AREA(GROUP)];
	m->log = m->map[AREA(LOG)];
	m->index = m->map[AREA(INDEX)];
	return m;
}

/* Opens, attaches and maps. */
int step_join(const struct step *s)
{
	int ret = step_open(s);

	return ret < 0 ? ret : step_attach(s) ?: rig_map(&step_member(s)->rig);
}

static void unmap(struct rig_member *m, int area)
{
	if (m->map[area])
		munmap(m->map[area], rig_area_len(m, area));
	m->map[area] = NULL;
}

enum { AS_VALID, AS_PRIVATE, AS_EXECUTABLE, AS_WRITABLE, AS_LONGER, AS_SHIFTED, AS_UNKNOWN };

/* how: one of the above. All but the first must fail. */
int step_map(const struct step *s)
{
	int area = ARG(s, AREA) % RIG_AREAS, how = ARG(s, HOW) % (AS_UNKNOWN + 1);
	struct rig_member *m = &step_member(s)->rig;
	size_t page = getpagesize();
	/* Only the process that attached knows the sizes. No area has 5 or 6 pages. */
	size_t len = (rig_area_len(m, area) ?: 5 * page) + (how == AS_LONGER ? page : 0);
	off_t offset = rig_area_off(how == AS_UNKNOWN ? RIG_AREAS : area) +
		       (how == AS_SHIFTED ? page : 0);
	int prot = PROT_READ | (is_writable(area) || how == AS_WRITABLE ? PROT_WRITE : 0) |
		   (how == AS_EXECUTABLE ? PROT_EXEC : 0);
	long ret = INJECTED(mmap(NULL, len, prot, how == AS_PRIVATE ? MAP_PRIVATE : MAP_SHARED,
				 m->fd ?: -1, offset));

	if (ret < 0)
		return ret;
	if (how != AS_VALID && !(how == AS_WRITABLE && is_writable(area)))
		step_finding("invalid mapping %d of area %d has succeeded", how, area);
	unmap(m, area);
	m->map[area] = (void *)ret;
	return 0;
}

int step_unmap(const struct step *s)
{
	struct rig_member *m = &step_member(s)->rig;
	int ret, area = ARG(s, AREA) % RIG_AREAS;

	if (!m->map[area])
		return -ENXIO;
	ret = INJECTED(munmap(m->map[area], rig_area_len(m, area)));
	if (!ret)
		m->map[area] = NULL;
	return ret;
}

static long move_mapping(void *from, size_t len)
{
	void *to = mmap(NULL, len, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	long ret = INJECTED(mremap(from, len, len, MREMAP_MAYMOVE | MREMAP_FIXED, to));

	munmap(to, len);
	return ret;
}

enum { REMAP_MOVE, REMAP_GROW, REMAP_PROTECT, REMAP_SPLIT };

/* how: one of the above. All must fail. */
int step_remap(const struct step *s)
{
	int area = ARG(s, AREA) % RIG_AREAS, how = ARG(s, HOW) % (REMAP_SPLIT + 1);
	struct rig_member *m = &step_member(s)->rig;
	size_t len = rig_area_len(m, area), page = getpagesize();
	int prot = PROT_READ | (is_writable(area) ? PROT_EXEC : PROT_WRITE);
	long ret;

	if (!m->map[area] || (how == REMAP_SPLIT && len == page))
		return -ENXIO;
	if (how == REMAP_MOVE)
		ret = move_mapping(m->map[area], len);
	else if (how == REMAP_GROW)
		ret = INJECTED(mremap(m->map[area], len, len + page, MREMAP_MAYMOVE));
	else if (how == REMAP_PROTECT)
		ret = INJECTED(mprotect(m->map[area], len, prot));
	else
		ret = INJECTED(munmap(m->map[area], page));
	if (ret >= 0)
		step_finding("forbidden change %d of area %d has succeeded", how, area);
	return ret;
}

static int read_pages(const char *at, size_t len)
{
	size_t i;

	for (i = 0; i < len; i += getpagesize())
		(void)*(const volatile char *)(at + i);
	return 0;
}

/* Faults the area in. */
int step_touch(const struct step *s)
{
	struct rig_member *m = &step_member(s)->rig;
	int area = ARG(s, AREA) % RIG_AREAS;

	if (!m->map[area])
		return -ENXIO;
	return INJECTED(read_pages(m->map[area], MIN(rig_area_len(m, area), TOUCH_MAX)));
}

/* Adds a signed value to a word of the user page, or with area=2 of the input space. */
int step_poke(const struct step *s)
{
	int area = ARG(s, AREA) == AREA(IN) ? AREA(IN) : AREA(USER);
	struct rig_member *m = &step_member(s)->rig;
	uint64_t *words = m->map[area];

	if (!words)
		return -ENXIO;
	words[ARG(s, OFFSET) % rig_area_len(m, area) / sizeof(*words)] += (int32_t)ARG(s, VALUE);
	return 0;
}

/*
 * Sending
 */

struct record {
	struct dmring_in_rec head;
	union {
		struct dmring_in_request request;
		struct dmring_in_reply reply;
		char bytes[sizeof(struct dmring_in_request) + SIZE_LIMIT];
	};
};

static struct record record;

static int put_waiting(struct rig_member *m, size_t len)
{
	int ret;

	rig_await(step_patience(RECORD_MS),
		  (ret = rig_put_rec(m, &record.head, record.bytes, len)) != -EAGAIN,
		  rig_enter(m, DMRING_ENTER_SUBMIT | DMRING_ENTER_WRITE, m->at.in_size, RECORD_MS));
	return ret;
}

/* Sends @record, whose header has @skip bytes. how=1: do not ring the doorbell at the end. */
static int send_records(const struct step *s, uint16_t type, size_t skip)
{
	struct rig_member *m = mapped(s, AREA(IN));
	size_t len = skip + step_size(s);
	unsigned int i;
	int ret = 0;

	if (!m || len > m->at.in_size)
		return m ? -EMSGSIZE : -ENXIO;
	record.head = (struct dmring_in_rec){ .len = len, .type = type };
	memcpy(record.bytes + skip, step_payload(step_size(s)), step_size(s));
	step_patch_words(s, &record, sizeof(record.head) + skip);
	m->in_tail = m->user->in_tail;
	for (i = 0; !ret && i < step_count(s); i++)
		ret = put_waiting(m, len);
	if (ret || ARG(s, HOW) == 1)
		return ret;
	return m->fd ? INJECTED(ioctl(m->fd, DMRING_IOC_SUBMIT, NULL)) : -EBADF;
}

int step_send(const struct step *s)
{
	return send_records(s, DMRING_REC_DATA, 0);
}

int step_request(const struct step *s)
{
	record.request = (struct dmring_in_request){
		.cookie = 1, .flags = ARG(s, FLAGS),
		.deadline = step_ms(s) ? (rig_ms() + step_ms(s)) * 1000000 : 0,
	};
	step_copy_name(record.request.service, ARG(s, NAME), DMRING_NAME_SIZE);
	return send_records(s, DMRING_REC_REQUEST, sizeof(record.request));
}

/* Replies to the last request that the member has collected. value: the errno */
int step_reply(const struct step *s)
{
	record.reply = (struct dmring_in_reply){
		.cap = step_member(s)->cap, .error = ARG(s, VALUE), .flags = ARG(s, FLAGS),
	};
	return send_records(s, DMRING_REC_REPLY, sizeof(record.reply));
}

/*
 * Receiving
 */

/* Receives messages from the log. */
int step_receive(const struct step *s)
{
	struct rig_member *m = mapped(s, AREA(INDEX));
	int len = 0, ret = m ? 0 : -ENXIO;
	unsigned int i;

	for (i = 0; !ret && i < step_count(s); i++) {
		rig_await(step_patience(RECORD_MS),
			  (len = rig_get(m, record.bytes, SIZE_LIMIT)) != -EAGAIN,
			  rig_enter(m, DMRING_ENTER_READ, 0, RECORD_MS));
		ret = len < 0 ? len : step_check_payload(s, record.bytes, len);
	}
	return ret;
}

/* Returns the error of a reply or a rejection, or 1 for a record that does not count. */
static int examine(const struct step *s, const struct dmring_rec *rec, const void *body)
{
	const struct dmring_request *request = body;
	const struct dmring_reply *reply = body;
	const struct dmring_ev *ev = body;

	if (rec->type == DMRING_REC_REQUEST) {
		step_member(s)->cap = request->cap;
		return step_check_payload(s, request + 1, rec->len - sizeof(*request));
	}
	if (rec->type == DMRING_REC_REPLY)
		return -(int)(reply->error % 256) ?:
		       step_check_payload(s, reply + 1, rec->len - sizeof(*reply));
	if (ev->what == DMRING_EV_REJECTED || ev->what == DMRING_EV_UNDELIVERED)
		return -(ev->reason % 256);
	return 1;
}

/* After a poke, the record may have been overwritten. The area is mapped twice, so it fits. */
static int collect_one(const struct step *s, struct rig_member *m)
{
	const struct dmring_rec *rec = (const void *)(m->out + m->out_head % m->at.out_size);
	size_t head = sizeof(*rec);
	int ret;

	if (m->out_head >= __atomic_load_n(&m->kern->out_tail, __ATOMIC_ACQUIRE))
		return 1;
	head += rec->flags & DMRING_REC_IDENT ? sizeof(struct dmring_ident) : 0;
	ret = examine(s, rec, (const char *)rec + head);
	m->out_head += roundup(head + rec->len, DMRING_ALIGN);
	__atomic_store_n(&m->user->out_head, m->out_head, __ATOMIC_SEQ_CST);
	if (__atomic_load_n(&m->kern->out_kick, __ATOMIC_SEQ_CST) <= m->out_head)
		rig_submit(m);
	return ret;
}

/* Receives requests, replies and rejections from the output space. */
int step_collect(const struct step *s)
{
	struct rig_member *m = mapped(s, AREA(OUT));
	int ret = m ? 0 : -ENXIO;
	unsigned int i;

	for (i = 0; !ret && i < step_count(s); i++)
		rig_within(step_patience(RECORD_MS), (ret = collect_one(s, m)) <= 0);
	return ret > 0 ? -EAGAIN : ret;
}
