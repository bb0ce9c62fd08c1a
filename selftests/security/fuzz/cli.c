// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: command lines, option values, addresses, paths, stdin and netlink replies
 *
 * The input is a letter that selects the parser, a line of words, and the replies of a mock kernel.
 *
 * Covers: common/cli/[a-z]*.c common/util/invalid-char.c ctl/view.c
 * Covers: common/netlink/format.c common/netlink/genl.c common/netlink/socket.c
 * Covers: common/netlink/ring-list.c common/util/trusted-path.c ctl/msg/lines.c
 * Covers: services/tables/lib/ring/netlink.c
 * Covers: ctl/init/parse.c
 * Links: common/text/[a-z]*.c
 * Links: ctl/member.c ctl/monitor.c ctl/peer.c ctl/proxy.c ctl/ring.c ctl/service.c ctl/status.c
 * Links: ctl/topic.c ctl/msg/topic-text.c ctl/bootstrap.c ctl/group.c
 * Links: ctl/survey/[a-z]*.c common/client/host-lists*.c common/client/lagging.c
 * Links: common/health/service-stats.c common/health/report.c common/health/calls.c
 * Links: common/conf/[a-z]*.c common/proto/json-parse.c ulib/delegate.c
 * Links: common/netlink/[a-z]*.c common/util/[a-z]*.c
 */
#include <arpa/inet.h>
#include <ctype.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <linux/dmring_netlink.h>

#include "common/netlink/format.h"
#include "common/netlink/ring-list.h"
#include "common/util/log.h"
#include "common/util/signals.h"
#include "common/util/files.h"
#include "common/util/utf8.h"
#include "common/proto/ringd-client.h"
#include "ctl/ringctl.h"
#include "ctl/init/init.h"
#include "ctl/msg/msg.h"
#include "services/tables/lib/ring/link.h"
#include "mock-names.h"
#include "mock-netlink.h"

#define WORDS		32
#define OBJECT(word)	{ .name = #word, .verbs = word##_verbs }

/* The objects of ringctl that only talk to the kernel */
const struct object objects_all[] = {
	OBJECT(ring), OBJECT(peer), OBJECT(member), OBJECT(proxy), OBJECT(view), OBJECT(service),
	OBJECT(status), OBJECT(monitor), OBJECT(topic), OBJECT(group), { }
};

const struct out_field ringd_status_fields[] = { OUT("leader", NULL, 0), { } };

/*
 * The system. A command that waits gets a signal when the replies are used up.
 */

int __wrap_stop_poll(int fd, short events, int ms) { return replies.size ? 0 : -EINTR; }
void __wrap_stop_catch(void) { }
void __wrap_stop_with_reader(void) { }
int __wrap_netns_enter(const char *name) { return STATUS_OK; }
int __wrap_isatty(int fd) { return 0; }
void stall_notice_begin(const char *ring) { }
void stall_notice_check(bool progress) { }
int stall_notice_ms(int ms) { return ms; }
void ringd_status_add(struct json_object *ring) { }

/* No input may reach a ringd of this machine. */
int ringd_request(const char *what, const char *ring, __u32 node, struct json_object **response,
		  char **error)
{
	*error = strdup("ringd is not running");
	return -ENOENT;
}

const char *const ringd_survey_lists[SURVEY_LISTS] = {
	"members", "links", "subscriptions", "services", "groups",
};

int ringd_survey(const char *ring, unsigned int lists, struct json_object **response, char **error)
{
	return ringd_request("survey", ring, 0, response, error);
}

struct json_object *ringd_status_waits(struct json_object *response) { return NULL; }

/* The resolver: each of the first letters of a name stands for one address. */
int __wrap_getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
		       struct addrinfo **to)
{
	static const char *const known[] = { "192.0.2.1", "192.0.2.2", "127.0.1.1", "2001:db8::1",
					     "2001:db8::2", "::1", "fe80::1" };
	static struct addrinfo infos[4];
	static struct addr addrs[4];
	struct in6_addr v6;
	struct in_addr v4;

	*to = NULL;
	for (size_t i = 0; i < MNL_ARRAY_SIZE(infos) && name[i] >= 'a' && name[i] <= 'g'; i++) {
		if (inet_pton(AF_INET, known[name[i] - 'a'], &v4))
			addr_set_v4(&addrs[i], v4);
		else if (inet_pton(AF_INET6, known[name[i] - 'a'], &v6))
			addr_set_v6(&addrs[i], v6, 0);
		infos[i] = (struct addrinfo){ .ai_addr = &addrs[i].any, .ai_next = *to };
		*to = &infos[i];
	}
	return *to ? 0 : name[0] == 'h' ? EAI_AGAIN : EAI_NONAME;
}

/*
 * Command lines and their values
 */

/* Other users choose some of the text in replies, which a terminal must not interpret. */
static void check_printable(const char *text, size_t size)
{
	for (size_t len; size; text += len, size -= len) {
		len = utf8_char_len(text, size);
		FUZZ_ASSERT(len && (*text == '\n' || !iscntrl((uint8_t)*text)));
		FUZZ_ASSERT((uint8_t)text[0] != 0xc2 || (uint8_t)text[1] >= 0xa0);
	}
}

static int complete(struct args *w)
{
	char *argv[WORDS + 3] = { "--complete" };
	struct args line = *w;

	memcpy(argv + 1, w->argv, w->argc * sizeof(*argv));
	argv[w->argc + 1] = "";
	line.argv = argv;
	line.argc += 2;
	return dispatch_command(objects_all, &line);
}

static int ringctl(struct args *w, bool completes)
{
	FILE *real = stdout;
	char *output;
	size_t size;
	int status;

	stdout = open_memstream(&output, &size);
	status = completes ? complete(w) : dispatch_command(objects_all, w);
	fclose(stdout);
	stdout = real;
	check_printable(output, size);
	free(output);
	return status;
}

/* An accepted address has a port, passes the syntax check, and survives printing and parsing. */
static int address(struct args *w, bool local)
{
	const struct ifaddr_list none = { 0 };
	struct addr_spec spec = { .key = "listen", .text = args_next(w) ?: "" };
	char text[ADDR_TEXT_SIZE];
	struct addr addr, again;

	if (local) {
		spec.local = &none;
		spec.port = htons(7000);
	}
	if (addr_find(w, &spec, &addr))
		return STATUS_USAGE;
	FUZZ_ASSERT(addr.len && addr_port(&addr));
	FUZZ_ASSERT(!addr_check(w, &spec));
	FUZZ_ASSERT(addr_split(spec.text, spec.port, text, sizeof(text)) == addr_port(&addr));
	if (addr.any.sa_family == AF_INET || !addr.v6.sin6_scope_id) {
		FUZZ_ASSERT(!addr_read(w, spec.key, addr_text(&addr, text), &again));
		FUZZ_ASSERT(addr_same(&addr, &again));
	}
	return STATUS_OK;
}

/* Each host that "ringctl init" accepts is one word, and is valid in a "peer" line. */
static int init(struct args *w)
{
	char text[TEMPLATE_ADDR_SIZE + sizeof(":65535")];
	const struct template_host *h;
	struct init parsed = { };

	if (init_parse(w, &parsed))
		return STATUS_USAGE;

	for (h = parsed.ring.hosts; h < parsed.ring.hosts + parsed.ring.count; h++) {
		snprintf(text, sizeof(text), "%s:%u", h->addr, h->port);
		FUZZ_ASSERT(!strpbrk(text, " \t\r\n"));
		FUZZ_ASSERT(!addr_check(w, &(struct addr_spec){ .key = "addr", .text = text }));
	}
	return STATUS_OK;
}

struct values {
	__u32 u32;
	__u64 u64;
	__u64 bytes;
	__s64 seconds;
	const char *text;
	bool flag;
};

/* Does @text say @value? This computes in 128 bits, so that it notices a value that has wrapped. */
static bool says(const char *text, __u64 value)
{
	unsigned __int128 n = 0;

	for (; isdigit((unsigned char)*text) && n <= UINT64_MAX; text++)
		n = n * 10 + *text - '0';
	if (*text)
		n <<= tolower(*text) == 'k' ? 10 : tolower(*text) == 'm' ? 20 : 30;
	return n == value;
}

static int values(struct args *w)
{
	static const struct arg_spec table[] = {
		ARG("u32", args_set_u32, offsetof(struct values, u32)),
		ARG("u64", args_set_u64, offsetof(struct values, u64)),
		ARG("bytes", args_set_bytes, offsetof(struct values, bytes)),
		ARG("seconds", args_set_seconds, offsetof(struct values, seconds)),
		ARG("text", args_set_text, offsetof(struct values, text), .repeats = true),
		ARG("flag", args_set_true, offsetof(struct values, flag), .required = true),
		ARG("skip", args_skip, 0),
		{ }
	};
	const char *first = w->argc > 1 ? w->argv[0] : "";
	char **argv = w->argv;
	struct values v = { 0 };

	if (args_parse(w, table, &v))
		return STATUS_USAGE;
	FUZZ_ASSERT(v.flag && v.seconds >= 0 && v.seconds <= DURATION_MAX_SECONDS * 1000000000LL);
	FUZZ_ASSERT(strcmp(first, "u32") || says(argv[1], v.u32));
	FUZZ_ASSERT(strcmp(first, "u64") || says(argv[1], v.u64));
	FUZZ_ASSERT(strcmp(first, "bytes") || says(argv[1], v.bytes));
	return STATUS_OK;
}

/*
 * The list of rings
 */

static bool is_named(const struct nlattr *nest, __u16 type, const char *name)
{
	const struct nlattr *attr = attr_find(nest, type);

	return attr && !strncmp(mnl_attr_get_str(attr), name, mnl_attr_get_payload_len(attr));
}

static void check_ring(const struct rings *all, const struct ring *ring)
{
	FUZZ_ASSERT(rings_find(all, ring->name) == ring);
	FUZZ_ASSERT(is_named(ring->nest, DMRING_A_RING_NAME, ring->name));
	for (const struct peer *peer = ring->peers; peer; peer = peer->next) {
		FUZZ_ASSERT(is_named(peer->nest, DMRING_A_PEER_RING, ring->name));
		FUZZ_ASSERT(rings_find_peer(ring, peer->node));
		FUZZ_ASSERT(peer->next || ring->last == &peer->next);
	}
	for (const struct reservations *r = ring->reserved;
	     r < ring->reserved + __DMRING_RESERVED_BY_MAX; r++)
		for (unsigned int i = 0; i < r->count; i++)
			FUZZ_ASSERT(reservations_contain(r, &r->entry[i]));
}

/* The replies are four dumps: rings, peers, reservations and queue groups. */
static int ring_list(void)
{
	struct rings all = { 0 };
	int status = rings_read(&all);

	for (const struct ring *ring = all.first; ring; ring = ring->next)
		check_ring(&all, ring);
	rings_free(&all);
	FUZZ_ASSERT(!all.first && !all.names);
	return status;
}

/*
 * Lines on stdin. Each word is what one read() can get, with "|" for a line feed and "~" for NUL.
 * An empty word is EAGAIN, "!" is an I/O error, and "^" is a signal.
 */

static struct {
	struct args *words;
	FILE *sent;		/* writes to @bytes and @size */
	char *bytes;
	size_t size;
	size_t taken;		/* by the lines so far */
	__u64 lines;
	bool polled;		/* the previous poll reported the other descriptor */
	bool fails;		/* the reader has a reason to fail */
} in;

ssize_t __real_read(int fd, void *buf, size_t size);

ssize_t __wrap_read(int fd, char *buf, size_t size)
{
	char **word;
	size_t len;

	if (!in.words || fd != STDIN_FILENO)
		return __real_read(fd, buf, size);
	FUZZ_ASSERT(size);
	if (!in.words->argc)
		return 0;
	word = in.words->argv;
	len = strcmp(*word, "!") ? strnlen(*word, size) : 0;
	for (size_t i = 0; i < len; i++)
		buf[i] = (*word)[i] == '|' ? '\n' : (*word)[i] == '~' ? '\0' : (*word)[i];
	FUZZ_ASSERT(fwrite(buf, 1, len, in.sent) == len && !fflush(in.sent));
	in.fails |= !len && **word;
	errno = in.fails ? EIO : EAGAIN;
	*word += len;
	if (!len || !**word)
		args_next(in.words);
	return len ? (ssize_t)len : -1;
}

int __wrap_stop_poll_all(struct pollfd *at, unsigned int n, int ms)
{
	in.polled = !in.polled;
	at[STOP_FDS].revents = in.polled ? 0 : POLLIN;
	at[STOP_FDS + 1].revents = in.polled ? POLLIN : 0;
	in.fails |= in.words->argc && !strcmp(in.words->argv[0], "^");
	return in.fails ? -EINTR : 0;
}

/* Each line is the next part of the input. Only one that is too long may end early. */
static int check_line(void *arg, const char *line, size_t len, __u64 number)
{
	FUZZ_ASSERT(!in.fails && number == ++in.lines && !memchr(line, '\n', len));
	FUZZ_ASSERT(in.taken + len <= in.size && !memcmp(line, in.bytes + in.taken, len));
	in.taken += len;
	in.fails = len > DMRING_MSG_MAX;
	if (in.taken < in.size)
		FUZZ_ASSERT(in.bytes[in.taken++] == '\n');
	else
		FUZZ_ASSERT(in.fails || (len && !in.words->argc));
	return in.fails ? STATUS_FAILED : STATUS_OK;
}

/* No complete line waits for more input. */
static int check_idle(void *arg)
{
	FUZZ_ASSERT(!memchr(in.bytes + in.taken, '\n', in.size - in.taken));
	return STATUS_OK;
}

static int stdin_lines(struct args *w)
{
	const struct lines consumer = { "reading", check_line, check_idle, -1 };
	int status;

	in = (typeof(in)){ .words = w };
	in.sent = open_memstream(&in.bytes, &in.size);
	FUZZ_ASSERT(in.sent && !fflush(in.sent));
	status = lines_read(&consumer, NULL);
	FUZZ_ASSERT(status ? in.fails : !in.fails && !w->argc && in.taken == in.size);
	fclose(in.sent);
	free(in.bytes);
	in.words = NULL;
	return status;
}

/*
 * Paths. The first word is the path, and the others are the targets of its links; the last repeats.
 * The first letter of a name is its kind: "l" a link, "u" another user's, "w" writable by all,
 * "g" by its group, "t" sticky, "v" a read-only volume, and "n" missing.
 */

static struct {
	struct args *targets;
	bool unsafe;		/* the walk has met a name that another user controls */
	unsigned int links;
} walk;

int __wrap_statx(int dir, const char *path, int flags, unsigned int mask, struct statx *st)
{
	char kind = *basename(path);

	FUZZ_ASSERT(path[0] == '/' && flags & AT_SYMLINK_NOFOLLOW && !walk.unsafe);
	*st = (struct statx){
		.stx_mode = kind == 'l' ? S_IFLNK | 0777 : S_IFDIR | 0755,
		.stx_uid = kind == 'u' ? (uid_t)-2 : 0,
		.stx_attributes = kind == 'v' ? STATX_ATTR_MOUNT_ROOT : 0,
	};
	st->stx_mode |= kind == 'g' ? 0020 : kind == 't' ? S_ISVTX | 0022 : 0;
	st->stx_mode |= kind == 'w' || kind == 'v' ? 0022 : 0;
	walk.unsafe = kind == 'u' || kind == 'w';
	errno = ENOENT;
	return kind == 'n' ? -1 : 0;
}

ssize_t __wrap_readlink(const char *path, char *buf, size_t size)
{
	const char *target = walk.targets->argc ? walk.targets->argv[0] : "";
	size_t len = strnlen(target, size);

	FUZZ_ASSERT(++walk.links < 100);
	if (walk.targets->argc > 1)
		args_next(walk.targets);
	memcpy(buf, target, len);
	errno = EINVAL;
	return len ? (ssize_t)len : -1;
}

int __wrap_statvfs(const char *path, struct statvfs *fs)
{
	fs->f_flag = ST_RDONLY;
	return 0;
}

ssize_t __wrap_getxattr(const char *path, const char *name, void *value, size_t size) { return 0; }
char *__wrap_getcwd(char *buf, size_t size) { return strcpy(buf, "/cwd"); }

static int trusted_path(struct args *w)
{
	char why[ERRMSG_SIZE] = "";
	int err;

	walk = (typeof(walk)){ .targets = w };
	err = trusted_path_check("file", args_next(w) ?: "", why);
	FUZZ_ASSERT(err ? err < 0 && *why : !walk.unsafe);
	return err ? STATUS_FAILED : STATUS_OK;
}

/*
 * The input
 */

static int parse(uint8_t selector, struct args *w)
{
	struct dmt_ring_info info;

	switch (selector) {
	case 't':
		return dmt_ring_info("ring", &info) ? STATUS_FAILED : STATUS_OK;
	case 'a':
	case 'l':
		return address(w, selector == 'l');
	case 'i':
		return init(w);
	case 'k':
		return ring_list();
	case 'n':
		return stdin_lines(w);
	case 'p':
		return trusted_path(w);
	case 'v':
		return values(w);
	}
	return ringctl(w, selector == '?');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint8_t *newline = size ? memchr(data, '\n', size) : NULL;
	struct fuzz_input line = { data, newline ? newline - data : size };
	char *words[WORDS], *argv[WORDS + 1] = { 0 }, *why = NULL;
	struct args w = { .argv = argv, .where = "", .why = &why };
	uint8_t selector = fuzz_byte(&line);
	int count, status;

	replies = (struct fuzz_input){ newline, newline ? data + size - newline : 0 };
	fuzz_byte(&replies);
	for (count = 0; line.size && count < WORDS; count++)
		argv[w.argc++] = words[count] = fuzz_text(&line, ' ', NULL);
	status = parse(selector, &w);
	/* Each usage error has a message without control characters. */
	FUZZ_ASSERT((status == STATUS_USAGE) == !!why);
	for (const char *at = why; at && *at; at++)
		FUZZ_ASSERT(!iscntrl((unsigned char)*at));
	free(why);
	while (count)
		free(words[--count]);
	return 0;
}
