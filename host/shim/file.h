/* SPDX-License-Identifier: GPL-2.0-only */
/* The character device: its operations, mappings, and access to the caller's memory */
#ifndef HOST_SHIM_FILE_H
#define HOST_SHIM_FILE_H

#include <fcntl.h>
#include <sys/epoll.h>

#include "wait.h"

/*
 * The caller's memory
 */

/* A copy of @len bytes that are at @address in the client */
struct user_range {
	u64 address;
	void *copy;
	size_t len;
};

/* All of a client's memory that a call may access. Any other address gives a fault. */
struct user_memory {
	struct user_range argument;
	struct user_range data;		/* the buffer to which the argument points */
	size_t filled;			/* the call has written to @data up to this offset */
};

#define u64_to_user_ptr(address)	((void __user *)(uintptr_t)(address))
unsigned long copy_from_user(void *to, const void __user *from, unsigned long len);
/* It copies only from the buffer to which the argument points. Returns 0 or -EFAULT. */
long copy_from_user_nofault(void *to, const void __user *from, size_t len);
unsigned long copy_to_user(void __user *to, const void *from, unsigned long len);
unsigned long clear_user(void __user *to, unsigned long len);

struct kvec {
	void *iov_base;
	size_t iov_len;
};

/* It only describes what a socket sends. Clients cannot call read(2) or write(2) on the device. */
struct iov_iter {
	const struct kvec *vec;
	size_t vecs;
	size_t done;	/* bytes */
	size_t count;	/* bytes that remain */
};

#define iov_iter_kvec(iter, direction, kvec, n, bytes) \
	(*(iter) = (struct iov_iter){ .vec = (kvec), .vecs = (n), .count = (bytes) })
#define iov_iter_count(iter)		((iter)->count)
#define iov_iter_advance(iter, bytes)	((iter)->done += (bytes), (iter)->count -= (bytes))
#define iov_iter_revert(iter, bytes)	iov_iter_advance(iter, -(size_t)(bytes))
#define copy_to_iter(from, bytes, iter)	((void)(from), (size_t)0)
#define copy_from_iter(to, bytes, iter)	((void)(to), (size_t)0)

/*
 * Mappings. The server makes up a mapping and faults its first page in, to learn which area it
 * shows. The client then maps that area's memfd, and the daemon cannot revoke that.
 */

#define VM_SHARED	BIT(0)
#define VM_WRITE	BIT(1)
#define VM_EXEC		BIT(2)
#define VM_MAYWRITE	BIT(3)
#define VM_MAYEXEC	BIT(4)

typedef enum { VM_FAULT_NOPAGE, VM_FAULT_SIGBUS } vm_fault_t;

struct vm_area_struct {
	unsigned long vm_start, vm_end, vm_pgoff, vm_flags;
	void *vm_private_data;
	const struct vm_operations_struct *vm_ops;
	unsigned long first_pfn;	/* the page that a fault has put at vm_start */
};

struct vm_fault {
	struct vm_area_struct *vma;
	unsigned long address;
};

struct vm_operations_struct {
	void (*open)(struct vm_area_struct *vma);
	void (*close)(struct vm_area_struct *vma);
	int (*may_split)(struct vm_area_struct *vma, unsigned long address);
	int (*mremap)(struct vm_area_struct *vma);
	vm_fault_t (*fault)(struct vm_fault *fault);
};

static inline vm_fault_t vmf_insert_pfn(struct vm_area_struct *vma, unsigned long address,
					unsigned long pfn)
{
	if (address == vma->vm_start)
		vma->first_pfn = pfn;
	return VM_FAULT_NOPAGE;
}

#define vm_flags_set(vma, flags)			((void)0)
#define vm_flags_clear(vma, flags)			((vma)->vm_flags &= ~(flags))
#define unmap_mapping_range(mapping, from, len, cows)	((void)(from))

/*
 * Files
 */

#define FMODE_READ		BIT(0)
#define FMODE_WRITE		BIT(1)
#define FMODE_NOWAIT		BIT(2)
#define IOCB_NOWAIT		BIT(0)
#define MAY_WRITE		BIT(1)	/* as in a file's mode */
#define MAY_READ		BIT(2)
#define MISC_DYNAMIC_MINOR	255

struct address_space;
struct inode;
typedef void *fl_owner_t;

struct file {
	unsigned int f_mode, f_flags;
	void *private_data;
	struct address_space *f_mapping;
	const struct cred *f_cred;
};

struct kiocb {
	struct file *ki_filp;
	int ki_flags;
};

typedef struct {
	__poll_t events;
	struct wait_queue_entry *entry;	/* is added to the file's queue */
} poll_table;

#define poll_wait(file, queue, table)	add_wait_queue(queue, (table)->entry)
#define poll_requested_events(table)	((table)->events)

struct file_operations {
	void *owner, *compat_ioctl;
	int (*open)(struct inode *inode, struct file *file);
	int (*flush)(struct file *file, fl_owner_t owner);
	int (*release)(struct inode *inode, struct file *file);
	ssize_t (*read_iter)(struct kiocb *iocb, struct iov_iter *to);
	ssize_t (*write_iter)(struct kiocb *iocb, struct iov_iter *from);
	__poll_t (*poll)(struct file *file, poll_table *table);
	int (*mmap)(struct file *file, struct vm_area_struct *vma);
	long (*unlocked_ioctl)(struct file *file, unsigned int cmd, unsigned long arg);
};

#define compat_ptr_ioctl			NULL
#define stream_open(inode, file)		0
#define iterate_fd(files, from, fn, arg)	((void)(fn), 0)
#define file_ns_capable(file, ns, cap)		cred_capable((file)->f_cred, ns, cap)

struct miscdevice {
	int minor, mode;
	const char *name;
	const struct file_operations *fops;
};

/* The operations of the one device that is registered */
extern const struct file_operations *device_fops;
#define misc_register(device)	(device_fops = (device)->fops, 0)
#define misc_deregister(device)	(device_fops = NULL)

#endif /* HOST_SHIM_FILE_H */
