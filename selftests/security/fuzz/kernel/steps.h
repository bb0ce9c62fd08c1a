/* SPDX-License-Identifier: GPL-2.0-only */
/* The steps of programs. run.c lists them with their arguments. Each returns -errno on failure. */
#ifndef FUZZ_KERNEL_STEPS_H
#define FUZZ_KERNEL_STEPS_H

#include <libmnl/libmnl.h>

#include "selftests/lib/rig.h"
#include "run.h"

/*
 * The module's netlink family. Commands and attributes come from the kernel's policy dump, so new
 * ones are used without a change here.
 */

#define FAMILY_COMMANDS	64
#define FAMILY_ATTRS	64

/* An entry of a policy. @max bounds a number or a length. */
struct attribute {
	uint32_t type;			/* NL_ATTR_TYPE_*; 0 if the kernel rejects it */
	uint64_t max;
	const struct attribute *nested;	/* FAMILY_ATTRS entries, or NULL */
};

struct command {
	bool does;
	bool dumps;
	uint16_t object;		/* its top-level nest */
	const struct attribute *attrs;	/* FAMILY_ATTRS entries: the policy of that nest */
};

/* Receives the nest of each object in a reply. */
typedef void (*family_reply_fn)(const struct nlattr *object, void *arg);

void family_init(void);
/* A command that does not exist neither does nor dumps. */
const struct command *family_command(unsigned int cmd);

/* Starts a request about @ring, which may be NULL. */
void family_request(struct rig_req *r, unsigned int cmd, bool dump, const char *ring);
/* Sends as the current user. Returns 0 or -errno; -ECOMM if the reply was lost. */
int family_send(struct rig_req *r, unsigned int host, family_reply_fn fn, void *arg);
/* The same under the plan of fault.c */
int family_send_injected(struct rig_req *r, unsigned int host, family_reply_fn fn, void *arg);
/* Closes the sockets that are kept for @host. */
void family_close(unsigned int host);

/* The value of attribute @type in @nest; 0 if it is missing, and 1 for a flag */
uint64_t family_find(const struct nlattr *nest, uint16_t type);

/* The steps */

#define MEMBERS		6
#define SIZE_LIMIT	(2U << 20)
#define COUNT_LIMIT	1100U	/* more than DMRING_CALLS_MAX */
#define MS_LIMIT	400U

/* Where the buffers of a system call are */
enum memory {
	MEMORY_VALID,
	MEMORY_BAD_DATA,
	MEMORY_MAPPED_DATA,	/* in the input space, so that the copy faults in the module */
	MEMORY_READ_ONLY,	/* the argument of an ioctl, or the buffer of read() */
	MEMORY_BAD_ARGUMENT,
	MEMORIES
};

struct member {
	struct rig_member rig;	/* fd is 0 for none */
	uint64_t cap;		/* of the last request that it has received */
};

/*
 * step.c: what all steps share
 */

/* The program is a test: it waits as long as necessary, and checks what it receives. */
extern bool step_strict;

/* Prints the message and aborts: the module has misbehaved. */
void step_finding(const char *format, ...) __attribute__((noreturn, format(printf, 1, 2)));
/* The timeout for something that usually takes @ms at most */
int step_patience(int ms);
/* The arguments, within their limits */
unsigned int step_count(const struct step *s);
unsigned int step_size(const struct step *s);
unsigned int step_ms(const struct step *s);
/* Copies a name into a zeroed field. A name that is too long is not terminated. */
void step_copy_name(char *field, uint32_t name, size_t size);
/* Applies the patches to a structure. */
void step_patch_words(const struct step *s, void *to, size_t size);
/* Interrupts blocking calls with a signal every @ms; 0 stops that. */
void step_interrupt(unsigned int ms);
/* The payload of every message of this size */
const void *step_payload(size_t size);
/* Returns 0, or -EBADMSG if a test has received the wrong payload. */
int step_check_payload(const struct step *s, const void *data, size_t size);

/* steps-netlink.c */
/* Adds the step's patches to a request of @cmd. */
void step_patch_request(const struct step *s, struct rig_req *r, unsigned int cmd);
int step_netlink(const struct step *s);
int step_await(const struct step *s);
int step_ring(const struct step *s);
int step_peers(const struct step *s);
int step_cluster(const struct step *s);
int step_links(const struct step *s);
int step_listen(const struct step *s);
int step_unplug(const struct step *s);
int step_plug(const struct step *s);
int step_vanish(const struct step *s);
/* Deletes the rings of the hosts in the bit mask. */
void step_delete_rings(unsigned int hosts);

#define for_each_host(host, mask)					\
	for ((host) = 0; (host) < HOSTS_WIRED; (host)++)		\
		if ((mask) & BIT(host))

/* steps-view.c */
int step_prepare(const struct step *s);
int step_fill(const struct step *s);
int step_install(const struct step *s);
int step_view(const struct step *s);

/* steps-file.c */
struct member *step_member(const struct step *s);
int step_open(const struct step *s);
int step_attach(const struct step *s);
int step_ioctl(const struct step *s);
int step_read(const struct step *s);
int step_write(const struct step *s);
int step_poll(const struct step *s);
int step_close(const struct step *s);
void step_close_all(void);
/* A child inherits the descriptors, but not the mappings. */
void step_forget_mappings(void);

/* steps-mapped.c */
int step_join(const struct step *s);
int step_map(const struct step *s);
int step_unmap(const struct step *s);
int step_remap(const struct step *s);
int step_touch(const struct step *s);
int step_poke(const struct step *s);
int step_send(const struct step *s);
int step_request(const struct step *s);
int step_reply(const struct step *s);
int step_receive(const struct step *s);
int step_collect(const struct step *s);

#endif /* FUZZ_KERNEL_STEPS_H */
