// SPDX-License-Identifier: GPL-2.0-only
/*
 * A connection that stands for an open /dev/dmring. Each request becomes one call of the module's
 * file operations, and the module checks the arguments. This file checks only the packets.
 */
#include <sys/ioctl.h>

#include <linux/dmring.h>

#include "connection.h"
#include "life.h"
#include "shim/crypto.h"
#include "shim/memory.h"
#include "shim/process.h"
#include "trim.h"
#include "watch.h"

/* It lives on the stack of the task of its first connection. */
struct open_file {
	struct file file;
	struct task_struct *opener;
	struct watch watch[WATCH_KINDS];
	struct dmring_user_page *user;	/* NULL until it is mapped; freed with the file */
	struct trimmer trimmer;
	struct list_head callers;
	unsigned int users;		/* other tasks that use it */
	wait_queue_head_t unused;	/* is woken when @users falls */
	u64 token[2];
	struct list_head token_node;	/* in @files_with_token, or empty */
};

/* One connection to a file. Only its task uses it. */
struct caller {
	struct list_head node;		/* in open_file.callers */
	struct connection *connection;
	struct open_file *open;
	void *staging;			/* or NULL; the client can write to it at any time */
	size_t staging_size;
};

struct request {
	struct dmring_host_packet p;
	u8 payload[PACKET_MAX - sizeof(struct dmring_host_packet)];
	size_t len;			/* of @payload, in the request and then in the reply */
	int fd;				/* goes with the reply, unless it is negative */
};

static LIST_HEAD(files_with_token);

static void serve_channel(struct connection *connection);

static void file_put(struct open_file *open)
{
	open->users--;
	wake_up(&open->unused);
}

static long call_ioctl(struct open_file *open, u32 cmd, struct user_memory *memory)
{
	long result;

	current->user_memory = memory;
	result = device_fops->unlocked_ioctl(&open->file, cmd, memory->argument.address);
	current->user_memory = NULL;
	return result == -ERESTARTSYS || result == -ERESTARTNOHAND ? -EINTR : result;
}

/*
 * Requests without a reply. If the member is not attached, its client learns that elsewhere.
 */

/* Returns false if the request violates the protocol. */
static bool handle_note(struct caller *caller, const struct request *r)
{
	struct dmring_ioc_enter wake = { .flags = DMRING_ENTER_WAKE };
	struct user_memory memory = { .argument = { .copy = &wake, .len = sizeof(wake) } };

	call_ioctl(caller->open, DMRING_IOC_SUBMIT, &memory);
	if (r->p.op == DMRING_HOST_WAKE)
		call_ioctl(caller->open, DMRING_IOC_ENTER, &memory);
	if (r->p.op == DMRING_HOST_REARM)
		watch_rearm(&caller->open->watch[WATCH_POLL], r->p.flags & DMRING_HOST_UNPLUG);
	return !r->len;
}

/*
 * Requests with a reply
 */

/* Whoever has the token has the descriptor. The comparison takes the same time for any guess. */
static long attach_by_token(const struct request *r, struct user_memory *memory)
{
	struct open_file *open;
	long result;

	if (r->p.cmd != DMRING_IOC_ATTACH && r->p.cmd != DMRING_IOC_ATTACH_OPENER)
		return -EINVAL;
	list_for_each_entry(open, &files_with_token, token_node) {
		if ((open->token[0] ^ r->p.token[0]) | (open->token[1] ^ r->p.token[1]))
			continue;
		order_acquire(open);
		open->users++;
		result = call_ioctl(open, r->p.cmd, memory);
		order_release(open);
		file_put(open);
		return result;
	}
	return -EBADF;
}

/* The reply has the argument if the ioctl may change it, and then what it wrote to the buffer. */
static long do_ioctl(struct caller *caller, struct request *r)
{
	struct user_memory memory = { .argument = { r->p.address, r->payload, r->len } };
	bool fills = r->p.flags & DMRING_HOST_WRITABLE;
	long result;

	if (r->len != _IOC_SIZE(r->p.cmd) || r->len > DMRING_HOST_ARG_MAX)
		return -ENOTTY;
	if (fills && r->p.len > DMRING_HOST_DATA_MAX)
		return -EINVAL;
	memory.data = (struct user_range){ r->p.buffer, caller->staging,
					   min_t(u64, r->p.len, caller->staging_size) };
	if (fills) {
		memory.data.copy = memset(r->payload + r->len, 0, r->p.len);
		memory.data.len = r->p.len;
	}
	current->is_only_thread = r->p.flags & DMRING_HOST_ONLY_THREAD;
	result = r->p.flags & DMRING_HOST_BY_TOKEN ? attach_by_token(r, &memory) :
						     call_ioctl(caller->open, r->p.cmd, &memory);
	r->len += fills ? memory.filled : 0;

	if (!fills && r->p.len)
		trim_note_staged(&caller->open->trimmer, caller->staging, caller->staging_size);
	return result;
}

/* The module decides whether the area may be mapped, and whether it may ever be written. */
static long do_mmap(struct open_file *open, struct request *r)
{
	unsigned long write = r->p.flags & DMRING_HOST_WRITABLE ? VM_WRITE : 0;
	struct vm_area_struct vma = {
		.vm_end = PAGE_ALIGN(r->p.len), .vm_pgoff = r->p.address >> PAGE_SHIFT,
		.vm_flags = VM_SHARED | VM_MAYWRITE | write,
	};
	struct vm_fault first_page = { .vma = &vma };
	int err = offset_in_page(r->p.address) ? -EINVAL : device_fops->mmap(&open->file, &vma);
	void *start;

	if (err)
		return err;
	if (vma.vm_ops->fault(&first_page) != VM_FAULT_NOPAGE)
		return -ENXIO;

	start = (void *)(vma.first_pfn << PAGE_SHIFT);
	if (r->p.address == DMRING_MAP_USER)
		open->user = start;
	trim_note_mapping(&open->trimmer, r->p.address, start);
	r->fd = area_export(start, vma.vm_flags & VM_MAYWRITE, &r->p.len);
	return min(r->fd, 0);
}

static void free_staging(struct caller *caller)
{
	trim_forget_staging(&caller->open->trimmer, caller->staging);
	vfree(caller->staging);
}

static long do_staging(struct caller *caller, struct request *r)
{
	if (!r->p.len || r->p.len > DMRING_MSG_MAX)
		return -EINVAL;
	free_staging(caller);
	caller->staging_size = roundup_pow_of_two(PAGE_ALIGN(r->p.len));
	caller->staging = __vmalloc(caller->staging_size, GFP_KERNEL_ACCOUNT);
	if (!caller->staging || area_declare(caller->staging, caller->staging_size))
		return -ENOMEM;
	r->fd = area_export(caller->staging, true, &r->p.len);
	return min(r->fd, 0);
}

static long do_channel(struct open_file *open, struct request *r)
{
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair))
		return -errno;
	reject_descriptors(pair[0]);
	if (!connection_start(pair[0], current->mm, serve_channel, open)) {
		close(pair[0]);
		close(pair[1]);
		return -EMFILE;
	}
	open->users++;
	r->fd = pair[1];
	return 0;
}

static long do_watch(struct open_file *open, struct request *r, enum watch_kind kind)
{
	if (kind == WATCH_WAKEUPS && !open->user)
		return -ENXIO;

	r->fd = watch_open(&open->watch[kind], &open->file, kind, open->user);
	return min(r->fd, 0);
}

static long do_life(struct request *r)
{
	r->fd = life_export(&r->p.len);
	return min(r->fd, 0);
}

static long do_token(struct open_file *open, struct request *r)
{
	get_random_bytes(open->token, sizeof(open->token));
	memcpy(r->p.token, open->token, sizeof(r->p.token));
	list_move(&open->token_node, &files_with_token);
	order_release(open);
	return 0;
}

static long do_call(struct caller *caller, struct request *r)
{
	switch (r->p.op) {
	case DMRING_HOST_STAGING:
		return do_staging(caller, r);
	case DMRING_HOST_IOCTL:
		return do_ioctl(caller, r);
	case DMRING_HOST_MMAP:
		return do_mmap(caller->open, r);
	case DMRING_HOST_CHANNEL:
		return do_channel(caller->open, r);
	case DMRING_HOST_WATCH:
		return do_watch(caller->open, r,
				r->p.flags & DMRING_HOST_EDGE ? WATCH_EDGE : WATCH_POLL);
	case DMRING_HOST_WAKEUPS:
		return do_watch(caller->open, r, WATCH_WAKEUPS);
	case DMRING_HOST_ALERTS:
		return do_watch(caller->open, r, WATCH_ALERTS);
	case DMRING_HOST_TOKEN:
		return do_token(caller->open, r);
	case DMRING_HOST_LIFE:
		return do_life(r);
	default:
		return -EOPNOTSUPP;
	}
}

static void handle_call(struct caller *caller, struct request *r)
{
	r->fd = -1;
	r->p.result = do_call(caller, r);
	if (r->p.op != DMRING_HOST_IOCTL || !(_IOC_DIR(r->p.cmd) & _IOC_READ))
		r->len = 0;
	connection_reply(caller->connection, &r->p, sizeof(r->p) + r->len, r->fd);
	/* An area keeps its memfd. */
	if (r->fd >= 0 && r->p.op != DMRING_HOST_MMAP && r->p.op != DMRING_HOST_STAGING &&
	    r->p.op != DMRING_HOST_LIFE)
		close(r->fd);
}

/*
 * Connections
 */

static void serve_requests(struct connection *connection, struct open_file *open)
{
	struct caller caller = { .connection = connection, .open = open };
	struct request r;
	size_t len;

	list_add(&caller.node, &open->callers);
	while (!signal_pending(open->opener) &&
	       (len = connection_receive(connection, &r, PACKET_MAX, NULL)) >= sizeof(r.p)) {
		r.len = len - sizeof(r.p);
		if (r.p.op >= DMRING_HOST_STAGING)
			handle_call(&caller, &r);
		else if (!handle_note(&caller, &r))
			break;
		trim_schedule(&open->trimmer);
	}
	free_staging(&caller);
	list_del(&caller.node);
}

/* A channel acts for the process that opened the file. */
static void serve_channel(struct connection *connection)
{
	struct open_file *open = connection->context;

	current->cred = open->opener->cred;
	current->nsproxy = open->opener->nsproxy;
	task_join(open->opener->tgid);
	serve_requests(connection, open);
	file_put(open);
}

static void release(struct open_file *open)
{
	struct caller *caller;

	task_interrupt(current);
	task_check_exit();
	list_for_each_entry(caller, &open->callers, node)
		connection_end(caller->connection);
	wait_event(open->unused, !open->users);
	list_del(&open->token_node);
	trim_stop(&open->trimmer);
	order_acquire(open);
	order_acquire(&open->unused);
	for (int kind = 0; kind < WATCH_KINDS; kind++)
		watch_close(&open->watch[kind]);
	device_fops->release(NULL, &open->file);
}

void file_serve(struct connection *connection)
{
	struct open_file open = {
		.file = { .f_mode = FMODE_READ | FMODE_WRITE, .f_cred = current_cred() },
		.opener = current,
		.callers = LIST_HEAD_INIT(open.callers),
		.token_node = LIST_HEAD_INIT(open.token_node),
	};
	struct dmring_host_packet reply = { };

	/* The module only tests whether there is an address space. */
	open.file.f_mapping = (struct address_space *)&open;
	reply.result = device_fops->open(NULL, &open.file);
	connection_reply(connection, &reply, sizeof(reply), -1);
	if (reply.result)
		return;
	serve_requests(connection, &open);
	release(&open);
}
