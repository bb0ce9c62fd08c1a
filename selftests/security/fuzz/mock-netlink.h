/* SPDX-License-Identifier: GPL-2.0-only */
/* A mock of the kernel's netlink sockets. The target puts its input into "replies". */
#ifndef SELFTESTS_FUZZ_MOCK_NETLINK_H
#define SELFTESTS_FUZZ_MOCK_NETLINK_H

#include <errno.h>

#include <libmnl/libmnl.h>
#include <linux/genetlink.h>

#include "common/netlink/genl.h"
#include "fuzz.h"

#define REPLY_MAX	8192

static struct fuzz_input replies;
static struct fuzz_input family;	/* the replies to the look-up of the family */
static struct fuzz_input *source;	/* one of the two */
static char buses[MAX_LINKS];		/* a socket points to the element of its bus */

/* If set, it sees each request and each reply. */
static void (*observe)(const struct nlmsghdr *nlh);

/* Attributes up to ")": a type, and "(" for a nest, "s" and a word, "b" and a block, or a number */
static void put_attributes(struct nlmsghdr *nlh, int depth)
{
	uint8_t type, kind;

	while (source->size && (type = fuzz_byte(source)) != ')' && nlh->nlmsg_len < 4096) {
		kind = fuzz_byte(source);
		if (kind == '(' && depth < 4) {
			struct nlattr *nest = mnl_attr_nest_start(nlh, type % 64);

			put_attributes(nlh, depth + 1);
			mnl_attr_nest_end(nlh, nest);
		} else if (kind == 's') {
			char *text = fuzz_text(source, ' ', NULL);

			nl_put_name(nlh, type % 64, text);
			free(text);
		} else if (kind == 'b') {
			struct fuzz_input block = fuzz_block(source);

			mnl_attr_put(nlh, type % 64, block.size, block.data);
		} else {
			uint64_t number = fuzz_byte(source);

			mnl_attr_put(nlh, type % 64, 1 << kind % 4, &number);
		}
	}
}

/*
 * "m" a message of attributes, "r" a message with a block as its payload, "i" an interrupted dump,
 * "e" an error, "d" the end of a dump; otherwise success
 */
static void put_reply(struct nlmsghdr *nlh, uint8_t kind)
{
	int *error;

	nlh->nlmsg_type = NLMSG_MIN_TYPE;
	nlh->nlmsg_flags = kind == 'i' ? NLM_F_DUMP_INTR : 0;
	if (kind == 'r') {
		struct fuzz_input block = fuzz_block(source);

		memcpy(mnl_nlmsg_put_extra_header(nlh, block.size), block.data, block.size);
		return;
	}
	if (kind == 'm' || kind == 'i') {
		mnl_nlmsg_put_extra_header(nlh, GENL_HDRLEN);
		put_attributes(nlh, 0);
		return;
	}
	nlh->nlmsg_type = kind == 'd' ? NLMSG_DONE : NLMSG_ERROR;
	nlh->nlmsg_flags = NLM_F_ACK_TLVS | NLM_F_CAPPED;
	error = mnl_nlmsg_put_extra_header(nlh, sizeof(int) + (kind == 'd' ? 0 : NLMSG_HDRLEN));
	if (kind == 'e' || kind == 'd') {
		*error = -fuzz_byte(source);
		put_attributes(nlh, 0);
	}
}

ssize_t __wrap_mnl_socket_recvfrom(const struct mnl_socket *nl, void *buf, size_t size)
{
	struct nlmsghdr *nlh = mnl_nlmsg_put_header(memset(buf, 0, REPLY_MAX));

	put_reply(nlh, fuzz_byte(source));
	if (observe)
		observe(nlh);
	return nlh->nlmsg_len;
}

/* A request consists of whole attributes. The input answers a look-up only after an "F". */
ssize_t __wrap_mnl_socket_sendto(const struct mnl_socket *nl, const void *request, size_t len)
{
	static const uint8_t found[] = "mA1\x20G(A(Asevents B2\x05)))";
	const struct nlmsghdr *nlh = request;
	size_t sum = MNL_NLMSG_HDRLEN + GENL_HDRLEN;
	const struct nlattr *attr;

	if (observe)
		observe(nlh);
	source = &replies;
	if ((const char *)nl != &buses[NETLINK_GENERIC])
		return len;
	mnl_attr_for_each(attr, nlh, GENL_HDRLEN)
		sum += MNL_ALIGN(attr->nla_len);
	FUZZ_ASSERT(sum == len);
	family = (struct fuzz_input){ found, sizeof(found) };
	source = nlh->nlmsg_type == GENL_ID_CTRL ? &family : &replies;
	if (source == &family && replies.size && replies.data[0] == 'F' && fuzz_byte(&replies))
		source = &replies;
	return len;
}

/* The table library has a plain socket. */
ssize_t __wrap_send(int fd, const void *request, size_t len, int flags)
{
	return __wrap_mnl_socket_sendto((void *)&buses[NETLINK_GENERIC], request, len);
}

/* Its replies, or events. "o" is an overflow, and ";" ends those that are ready. */
ssize_t __wrap_recv(int fd, void *buf, size_t size, int flags)
{
	if (!(flags & MSG_DONTWAIT))
		return __wrap_mnl_socket_recvfrom(NULL, buf, size);
	source = &replies;
	if (replies.size && replies.data[0] != 'o' && replies.data[0] != ';')
		return __wrap_mnl_socket_recvfrom(NULL, buf, size);
	errno = fuzz_byte(&replies) == 'o' ? ENOBUFS : EAGAIN;
	return -1;
}

struct mnl_socket *__wrap_mnl_socket_open2(int bus, int flags) { return (void *)&buses[bus]; }
int __wrap_mnl_socket_bind(struct mnl_socket *nl, unsigned int groups, pid_t pid) { return 0; }
int __wrap_mnl_socket_setsockopt(struct mnl_socket *nl, int opt, void *v, socklen_t n) { return 0; }
unsigned int __wrap_mnl_socket_get_portid(const struct mnl_socket *nl) { return 0; }
int __wrap_mnl_socket_get_fd(const struct mnl_socket *nl) { return -1; }
int __wrap_mnl_socket_close(struct mnl_socket *nl) { return 0; }

#endif /* SELFTESTS_FUZZ_MOCK_NETLINK_H */
