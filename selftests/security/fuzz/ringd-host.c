// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: what ringd reads from its own host: state files, key files and netlink replies
 *
 * The first byte selects the parser. A netlink reply is a list of messages, each a length (2 bytes)
 * and its attributes. The length 0 ends a reply.
 *
 * Covers: services/ringd/state/state.c services/ringd/state/state-text.c common/util/key-file.c
 * Covers: services/ringd/kernel/[a-z]*.c services/ringd/net/wireguard.c common/netlink/rtnl.c
 * Links: common/cli/[a-z]*.c
 * Links: services/ringd/net/hosts.c kmod/core/view.c common/netlink/socket.c common/util/[a-z]*.c
 */
#include <errno.h>
#include <netdb.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <linux/genetlink.h>
#include <linux/rtnetlink.h>
#include <sodium.h>

#include "common/util/log.h"
#include "common/netlink/rtnl.h"
#include "net/tunnel.h"
#include "state/state.h"
#include "fuzz.h"

static struct fuzz_input in;
static char errbuf[ERRMSG_SIZE];

/*
 * Files
 */

static const char *content;
static size_t content_len;

static int open_content(void)
{
	int fd = memfd_create("input", 0);

	FUZZ_ASSERT(pwrite(fd, content, content_len, 0) == (ssize_t)content_len);
	FUZZ_ASSERT(!fchmod(fd, 0600));
	return fd;
}

int __real_open(const char *path, int flags, mode_t mode);

/* The fuzzer itself opens files, too. */
int __wrap_open(const char *path, int flags, mode_t mode)
{
	return content ? open_content() : __real_open(path, flags, mode);
}

int __wrap_openat(int dir, const char *path, int flags, mode_t mode)
{
	return open_content();
}

int __wrap_trusted_path_check(const char *what, const char *path, char *why)
{
	return 0;
}

int __real_getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
		       struct addrinfo **to);

int __wrap_getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
		       struct addrinfo **to)
{
	FUZZ_ASSERT(hints->ai_flags & AI_NUMERICHOST);
	return strchr(name, '%') ? EAI_NONAME : __real_getaddrinfo(name, service, hints, to);
}

static struct persistent_state ps;
static struct hosts hosts;

/* An accepted state survives writing and reading. */
static void state_body(char *text)
{
	static char first[STATE_TEXT_MAX], second[STATE_TEXT_MAX], copy[STATE_TEXT_MAX];

	hosts.count = 0;
	if (state_text_get(text, &ps, &hosts))
		return;
	hosts_drop(&hosts, ps.node);
	FUZZ_ASSERT(state_text_put(first, &ps, &hosts) < sizeof(first));
	hosts.count = 0;
	FUZZ_ASSERT(!state_text_get(strcpy(copy, first), &ps, &hosts));
	state_text_put(second, &ps, &hosts);
	FUZZ_ASSERT(!strcmp(first, second));
}

static void state_file(void)
{
	const struct state_dir dir = { .fd = -1, .path = "state" };

	FUZZ_ASSERT(state_load(&dir, "v", &ps, NULL, errbuf) ? errbuf[0] : ps.id && ps.node);
}

/* Accepted keys differ, and survive writing and reading. */
static void key_file(void)
{
	char text[KEYS_MAX][KEY_TEXT_SIZE];
	struct key_file f, again;

	if (key_file_read(&f, "key", errbuf)) {
		FUZZ_ASSERT(errbuf[0]);
		return;
	}
	FUZZ_ASSERT(f.count == 1 || (f.count == 2 && memcmp(f.key[0], f.key[1], KEY_SIZE)));
	for (unsigned int i = 0; i < f.count; i++) {
		sodium_bin2base64(text[i], KEY_TEXT_SIZE, f.key[i], KEY_SIZE,
				  sodium_base64_VARIANT_ORIGINAL);
		text[i][KEY_TEXT_SIZE - 1] = '\n';
	}
	content = (char *)text;
	content_len = f.count * KEY_TEXT_SIZE;
	FUZZ_ASSERT(!key_file_read(&again, "key", errbuf) && again.count == f.count);
	FUZZ_ASSERT(!memcmp(f.key, again.key, f.count * KEY_SIZE));
}

static void read_file(u8 selector)
{
	char *text = fuzz_text(&in, FUZZ_REST, &content_len);

	content = text;
	errbuf[0] = '\0';
	if (selector == 'b')
		state_body(text);
	else if (selector == 's')
		state_file();
	else
		key_file();
	content = NULL;
	free(text);
}

/*
 * Netlink
 */

/* The next message for free(), or NULL. It has no spare bytes, so that ASan sees each overread. */
static struct nlmsghdr *next_message(size_t header)
{
	size_t len = fuzz_number(&in, 2);
	struct nlmsghdr *nlh;

	len = min(len, in.size);
	if (!len)
		return NULL;
	nlh = calloc(1, MNL_NLMSG_HDRLEN + header + MNL_ALIGN(len));
	nlh->nlmsg_len = MNL_NLMSG_HDRLEN + header + len;
	nlh->nlmsg_type = NLMSG_MIN_TYPE;
	memcpy((char *)nlh + MNL_NLMSG_HDRLEN + header, in.data, len);
	in.data += len;
	in.size -= len;
	return nlh;
}

/* The kernel replies to a request with at least one message, or with an error. */
int __wrap_netlink_call(struct netlink *n, struct nlmsghdr *request, mnl_cb_t cb, void *data)
{
	size_t header = request->nlmsg_type == RTM_GETLINK ? sizeof(struct ifinfomsg) : GENL_HDRLEN;
	struct nlmsghdr *nlh;
	int err = -ENOENT;

	while ((nlh = next_message(header))) {
		if (cb)
			cb(nlh, data);
		free(nlh);
		err = 0;
	}
	return err;
}

int __wrap_mnl_socket_get_fd(const struct mnl_socket *sock)
{
	return -1;
}

ssize_t __wrap_recv(int fd, void *buf, size_t size, int flags)
{
	struct nlmsghdr *nlh = next_message(GENL_HDRLEN);
	size_t len = nlh ? nlh->nlmsg_len : 0;

	if (nlh)
		memcpy(buf, nlh, min(len, size));
	free(nlh);
	return min(len, size);
}

static void on_event(const char *ring, void *arg)
{
	FUZZ_ASSERT(strlen(ring) < 8192);
}

static struct kernel kernel;

/* A view that was read can be sent back as a request. */
static void view(void)
{
	static struct kernel_view v;

	if (kernel_view_get(&kernel, "v", &v))
		return;
	FUZZ_ASSERT(v.view.count <= DMRING_HOSTS_MAX && v.record.count <= DMRING_HOSTS_MAX &&
		    v.record.cuts <= DMRING_HOSTS_MAX);
	kernel_view_prepare(&kernel, "v", v.number, v.attempt, v.gave_up);
	kernel_view_fill(&kernel, "v", &v.record);
	kernel_view_install(&kernel, "v", v.number, v.attempt, v.gave_up);
}

static struct wg wg;

/* The parts of a peer are reported as one, and a peer that was read can be written. */
static void on_peer(const struct wg_peer *peer, void *arg)
{
	struct wg_peer *last = arg;

	FUZZ_ASSERT(!last->initiate || memcmp(last->public, peer->public, KEY_SIZE));
	FUZZ_ASSERT(peer->endpoint.len <= sizeof(peer->endpoint.v6));
	*last = *peer;
	last->initiate = true;
	wg_put_removal(&wg, last->public);
	wg_put_peer(&wg, last);
}

static void wireguard(void)
{
	struct wg_peer last = { .initiate = false };
	struct wg_device device;

	wg_read(&wg, &device, on_peer, &last);
	wg_change(&wg, device.private);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct rtnl_device device;
	u8 selector;

	in = (struct fuzz_input){ data, size };
	selector = fuzz_byte(&in);
	if (selector == 'v')
		view();
	else if (selector == 'e')
		kernel_events(&kernel, on_event, NULL);
	else if (selector == 'w')
		wireguard();
	else if (selector == 'l')
		rtnl_find(&kernel.request, "dmr-v", &device);
	else
		read_file(selector);
	return 0;
}
