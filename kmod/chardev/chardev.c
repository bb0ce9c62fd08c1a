// SPDX-License-Identifier: GPL-2.0-only
/*
 * The character device /dev/dmring: file operations and ioctls. One open file is one member.
 *
 * Every argument is copied in once and fully validated before it is used. Nonzero reserved fields
 * are rejected.
 *
 * Locking: member->lock around attach, member->map.lock around mmap. Leaving needs only ring->lock.
 */
#include <linux/fdtable.h>
#include <linux/file.h>
#include <linux/fs.h>
#include <linux/ktime.h>
#include <linux/miscdevice.h>
#include <linux/module.h>
#include <linux/sched.h>
#include <linux/uaccess.h>

#include "chardev.h"
#include "lifetime/lifetime.h"
#include "msg/pump.h"
#include "msg/wait.h"
#include "rpc/requests.h"
#include "topic/topics.h"

/*
 * The file with O_EXCL. While it is open, the users of the module can only become fewer. Only
 * ring_open() sets it, and misc_open() serializes those calls.
 */
static struct file *exclusive_file;

static int check_open(const struct file *file)
{
	if ((file->f_mode & (FMODE_READ | FMODE_WRITE)) != (FMODE_READ | FMODE_WRITE))
		return -EACCES;
	if (file->f_flags & O_EXCL && !capable(CAP_NET_ADMIN))
		return -EPERM;

	/* This is also the error while the module is not loaded, so connections keep trying. */
	return READ_ONCE(exclusive_file) ? -ENODEV : 0;
}

static int ring_open(struct inode *inode, struct file *file)
{
	int err = check_open(file);
	struct dmring_member *m;

	if (err)
		return err;

	m = dmring_member_open(file->f_mapping);
	if (IS_ERR(m))
		return PTR_ERR(m);

	if (file->f_flags & O_EXCL)
		WRITE_ONCE(exclusive_file, file);
	dmring_pump_open(m);
	file->private_data = m;
	file->f_mode |= FMODE_NOWAIT;
	return stream_open(inode, file);
}

static int ring_release(struct inode *inode, struct file *file)
{
	struct dmring_member *m = file->private_data;

	if (dmring_member_attached(m))
		dmring_pump_leave(m, dmring_member_exit_reason());
	dmring_pump_close(m);
	dmring_member_release(m);

	if (READ_ONCE(exclusive_file) == file)
		WRITE_ONCE(exclusive_file, NULL);
	return 0;
}

static int same_file(const void *want, struct file *file, unsigned int fd)
{
	return file == want;
}

/*
 * Does the process still have a descriptor for @file? Not if its file table is being destroyed:
 * kernels from 6.13 leave the descriptors in the table while they close them. Processes that share
 * one file table (CLONE_FILES) count as one process.
 */
static bool still_has(struct files_struct *files, const struct file *file)
{
	return atomic_read(&files->count) && iterate_fd(files, 0, same_file, file);
}

/*
 * The member leaves when the process that attached closes its last descriptor for the file, even if
 * other processes still hold the file.
 */
static int ring_flush(struct file *file, fl_owner_t id)
{
	struct dmring_member *m = file->private_data;

	if (dmring_member_attached(m) && m->proc.files == id && !still_has(id, file))
		dmring_pump_leave(m, dmring_member_exit_reason());
	return 0;
}

/*
 * ioctls
 */

#define BAD_FLAGS	"invalid argument: unknown flags, or reserved fields that are not zero"
#define BAD_RESERVED	"invalid argument: reserved fields must be zero"

/*
 * Copy an ioctl's argument from user space. @why points to the error message inside @args, which is
 * cleared in both copies. Writing to user memory now makes a call with a read-only argument fail
 * before it has any effect.
 */
static int copy_argument(void *args, void __user *arg, size_t size, char *why)
{
	if (copy_from_user(args, arg, size) ||
	    clear_user(arg + (why - (char *)args), DMRING_WHY_SIZE))
		return -EFAULT;
	memset(why, 0, DMRING_WHY_SIZE);
	return 0;
}

/*
 * Return @err, and copy the argument with its error message back if @err is not 0. A successful
 * call copies nothing, so it cannot turn into -EFAULT after it has taken effect.
 */
static long copy_error(void __user *arg, const void *args, size_t size, long err)
{
	return err && copy_to_user(arg, args, size) ? -EFAULT : err;
}

static int check_attach(struct dmring_ioc_attach *args)
{
	if (args->abi != DMRING_ABI)
		return dmring_why(args->why, -EPROTONOSUPPORT,
				  "ABI mismatch: this module speaks ABI %u, the program ABI %u; update the older one",
				  DMRING_ABI, args->abi);
	if (args->flags & ~DMRING_ATTACH_FLAGS ||
	    memchr_inv(args->reserved, 0, sizeof(args->reserved)))
		return dmring_why(args->why, -EINVAL, BAD_FLAGS);
	if (args->flags & DMRING_ATTACH_SEND_ONLY &&
	    args->flags & (DMRING_ATTACH_NO_ECHO | DMRING_ATTACH_OWN))
		return dmring_why(args->why, -EINVAL,
				  "invalid flags: \"send only\" goes with neither \"no echo\" nor \"own\"");
	if (strnlen(args->name, sizeof(args->name)) == sizeof(args->name) || !args->name[0])
		return dmring_why(args->why, -ENAMETOOLONG,
				  "invalid name: a ring's name has 1 to %d bytes",
				  DMRING_NAME_SIZE - 1);
	return 0;
}

static long attach(struct dmring_member *m, void __user *arg, bool for_opener)
{
	struct dmring_ioc_attach args;
	int err;

	if (copy_argument(&args, arg, sizeof(args), args.why))
		return -EFAULT;
	err = check_attach(&args);
	/* Wait interruptibly, because a blocked write(2) may keep this lock for long. */
	if (!err && mutex_lock_interruptible(&m->lock))
		err = -ERESTARTNOHAND;
	if (!err) {
		err = dmring_member_attach(m, &args, for_opener, dmring_pump_collect);
		mutex_unlock(&m->lock);
	}
	if (copy_to_user(arg, &args, sizeof(args))) {
		if (!err)
			dmring_pump_leave(m, DMRING_REASON_DETACHED);
		return -EFAULT;
	}
	return err;
}

static long ioc_attach(struct dmring_member *m, void __user *arg)
{
	return attach(m, arg, false);
}

static long ioc_attach_opener(struct dmring_member *m, void __user *arg)
{
	return attach(m, arg, true);
}

static long ioc_detach(struct dmring_member *m, void __user *arg)
{
	return dmring_pump_leave(m, DMRING_REASON_DETACHED) ? 0 : -ENOTCONN;
}

static long ioc_submit(struct dmring_member *m, void __user *arg)
{
	return dmring_pump_submit(m);
}

/*
 * The relative timeout of a wait (ns). With DMRING_ENTER_UNTIL, the caller gives an absolute time.
 * That flag exists because a stopped, traced or frozen task restarts the call with the same
 * arguments, so a relative timeout would start again.
 */
static s64 timeout_of(const struct dmring_ioc_enter *args)
{
	u64 until;

	if (!(args->flags & DMRING_ENTER_UNTIL))
		return args->timeout_ns;
	until = dmring_deadline_by(max(args->timeout_ns, 1LL), -dmring_clock_ahead());
	return max((s64)min_t(u64, until, KTIME_MAX) - ktime_get(), 0LL);
}

static __poll_t events_of(u32 flags)
{
	__poll_t events = flags & DMRING_ENTER_WRITE ? EPOLLOUT : 0;

	if (flags & DMRING_ENTER_READ)
		return events | EPOLLIN;
	return flags & DMRING_ENTER_PRIVATE ? events | EPOLLPRI : events;
}

/* These flags allow no other one. */
static int enter_alone(struct dmring_member *m, u32 flags)
{
	if (flags == DMRING_ENTER_WAKE)
		dmring_wait_end(m);
	else if (flags == DMRING_ENTER_LATER)
		dmring_pump_submit_later(m);
	else
		return -EINVAL;
	return 0;
}

static long ioc_enter(struct dmring_member *m, void __user *arg)
{
	struct dmring_ioc_enter args;
	__poll_t events;
	u32 room = dmring_slot_large_in(&m->slot) ? DMRING_LARGE_IN : m->slot.in_size;
	int err = 0;

	if (copy_from_user(&args, arg, sizeof(args)))
		return -EFAULT;
	if (args.flags & ~DMRING_ENTER_FLAGS || args.reserved[0] || args.reserved[1])
		return -EINVAL;
	if (args.room > (args.flags & DMRING_ENTER_WRITE ? room : 0))
		return -EINVAL;
	if (args.flags & (DMRING_ENTER_WAKE | DMRING_ENTER_LATER))
		return enter_alone(m, args.flags);
	events = events_of(args.flags);
	if (args.flags & (DMRING_ENTER_UNTIL | DMRING_ENTER_ALONE) && !events)
		return -EINVAL;
	if (args.flags & DMRING_ENTER_PRIVATE && !(m->flags & DMRING_ATTACH_CALLS) &&
	    !dmring_member_reassembles(m))
		return -EINVAL;
	if (args.flags & DMRING_ENTER_SUBMIT)
		err = dmring_pump_submit(m);
	if (err || !events)
		return err;
	room = args.room ?: READ_ONCE(m->in.size) / 4;
	err = dmring_wait(m, events, room, timeout_of(&args), args.flags);
	return err == -EINTR ? -ERESTARTNOHAND : err;
}

static long ioc_send(struct dmring_member *m, void __user *arg)
{
	struct dmring_ioc_send args;

	if (copy_from_user(&args, arg, sizeof(args)))
		return -EFAULT;
	if (!dmring_headers_fit(args.flags, args.len))
		return -EINVAL;
	return dmring_send_big(m, NULL, 0, u64_to_user_ptr(args.data), args.len, args.flags);
}

static long ioc_publish(struct dmring_member *m, void __user *arg)
{
	struct dmring_ioc_publish args;

	if (copy_from_user(&args, arg, sizeof(args)))
		return -EFAULT;
	if (!dmring_headers_fit(args.flags, args.len) || !args.topic_len ||
	    args.topic_len > DMRING_TOPIC_MAX)
		return -EINVAL;
	return dmring_send_big(m, args.topic, args.topic_len, u64_to_user_ptr(args.data), args.len,
			       args.flags);
}

static int check_subscription(struct dmring_ioc_subscribe *args)
{
	bool prepare = args->flags & DMRING_SUBSCRIBE_PREPARE;

	if (args->flags & ~DMRING_SUBSCRIBE_FLAGS || args->reserved ||
	    (prepare && (args->flags != DMRING_SUBSCRIBE_PREPARE || args->len)))
		return dmring_why(args->why, -EINVAL, BAD_FLAGS);
	if (args->len > DMRING_TOPIC_MAX)
		return dmring_why(args->why, -ENAMETOOLONG, "the topic is longer than %d bytes",
				  DMRING_TOPIC_MAX);
	if (!args->len && !prepare && !(args->flags & DMRING_SUBSCRIBE_PREFIX))
		return dmring_why(args->why, -EINVAL, "the topic is empty");
	return 0;
}

static int check_subscriber(const struct dmring_member *m, struct dmring_ioc_subscribe *args)
{
	if (!dmring_member_reads(m))
		return dmring_why(args->why, -EOPNOTSUPP, "a send-only member cannot subscribe");
	if (!READ_ONCE(m->map.mapped))
		return dmring_why(args->why, -EOPNOTSUPP,
				  "a member that uses read(2) cannot subscribe; map its slot");
	return 0;
}

static long ioc_subscribe(struct dmring_member *m, void __user *arg)
{
	struct dmring_ioc_subscribe args;
	long err;

	if (copy_argument(&args, arg, sizeof(args), args.why))
		return -EFAULT;
	err = check_subscription(&args) ?: check_subscriber(m, &args) ?:
	      dmring_topics_prepare(m, args.why);
	if (!err && !(args.flags & DMRING_SUBSCRIBE_PREPARE))
		err = dmring_topics_subscribe(m, &args);
	/*
	 * Count the member as a reader. Otherwise the slow-reader policy would take it for a member
	 * that only sends, and would drop its messages.
	 */
	if (!err)
		dmring_member_set_reader(m);
	dmring_ring_note_rejection(m->ring, err, args.why);
	return copy_error(arg, &args, sizeof(args), err);
}

static long ioc_reply(struct dmring_member *m, void __user *arg)
{
	struct dmring_ioc_reply args;

	if (copy_from_user(&args, arg, sizeof(args)))
		return -EFAULT;
	if (args.reserved)
		return -EINVAL;
	return dmring_send_reply(m, &args);
}

static long ioc_request(struct dmring_member *m, void __user *arg)
{
	struct dmring_ioc_request args;

	if (copy_from_user(&args, arg, sizeof(args)))
		return -EFAULT;
	if (args.reserved)
		return -EINVAL;
	return dmring_send_request(m, &args);
}

static long ioc_ballot(struct dmring_member *m, void __user *arg)
{
	struct dmring_ioc_ballot args;
	long err;

	if (copy_argument(&args, arg, sizeof(args), args.why))
		return -EFAULT;
	if (args.flags & ~DMRING_BALLOT_IS_WILLING || args.reserved)
		err = dmring_why(args.why, -EINVAL, BAD_FLAGS);
	else
		err = dmring_election_ballot(m, args.flags & DMRING_BALLOT_IS_WILLING,
					     args.weight, args.why);
	return copy_error(arg, &args, sizeof(args), err);
}

static long ioc_resign(struct dmring_member *m, void __user *arg)
{
	struct dmring_ioc_resign args;
	long err;

	if (copy_argument(&args, arg, sizeof(args), args.why))
		return -EFAULT;
	if (args.reserved)
		err = dmring_why(args.why, -EINVAL, BAD_RESERVED);
	else
		err = dmring_election_resign(m, args.why);
	return copy_error(arg, &args, sizeof(args), err);
}

/*
 * Offer or withdraw a service. If the handle of a new offer cannot be copied to the caller, the
 * offer is withdrawn again.
 */
static int offer(struct dmring_member *m, struct dmring_ioc_offer *args,
		 struct dmring_ioc_offer __user *arg)
{
	int err = dmring_services_offer(m, args);

	WRITE_ONCE(m->rpc.has_offered, true);
	if (err || args->flags == DMRING_OFFER_END)
		return err;

	/* A withdrawal cannot be undone, and its result is only advice. */
	if (!copy_to_user(&arg->handle, &args->handle, sizeof(args->handle)) ||
	    args->flags & DMRING_OFFER_END)
		return 0;

	args->flags = DMRING_OFFER_END;
	dmring_services_offer(m, args);
	return -EFAULT;
}

static long ioc_offer(struct dmring_member *m, void __user *arg)
{
	struct dmring_ioc_offer args;
	long err;

	if (copy_argument(&args, arg, sizeof(args), args.why))
		return -EFAULT;
	if (args.flags & ~DMRING_OFFER_FLAGS || args.reserved ||
	    (args.flags & DMRING_OFFER_IF_SPARE && !(args.flags & DMRING_OFFER_END)))
		err = dmring_why(args.why, -EINVAL, BAD_FLAGS);
	else
		err = offer(m, &args, arg);
	if (!err && dmring_names_displaces(m, args.service))
		dmring_member_evict_forbidden(m->ring);
	dmring_ring_note_rejection(m->ring, err, args.why);
	return copy_error(arg, &args, sizeof(args), err);
}

static int check_status(const struct dmring_ioc_status *args, char *why)
{
	if (args->reserved)
		return dmring_why(why, -EINVAL, BAD_RESERVED);
	if (strnlen(args->text, DMRING_STATUS_SIZE) == DMRING_STATUS_SIZE)
		return dmring_why(why, -ENAMETOOLONG, "the status text is longer than %d bytes",
				  DMRING_STATUS_SIZE - 1);
	if (!dmring_status_text_ok(args->text))
		return dmring_why(why, -EINVAL,
				  "the status text must be printable and padded with NUL bytes");
	return 0;
}

static long ioc_status(struct dmring_member *m, void __user *arg)
{
	struct dmring_ioc_status args;
	long err;

	if (copy_argument(&args, arg, sizeof(args), args.why))
		return -EFAULT;
	err = check_status(&args, args.why);
	if (!err)
		err = dmring_unicasts_enable(m->ring, args.why);
	if (!err)
		err = dmring_status_update(m, &args);
	return copy_error(arg, &args, sizeof(args), err);
}

/* Copy the statuses to user space one by one, because that cannot be done under ring->lock. */
static int copy_statuses(struct dmring_ring *ring, struct dmring_ioc_statuses *args)
{
	struct dmring_member_status __user *to = u64_to_user_ptr(args->statuses);
	struct dmring_status now;
	u64 next = args->next;
	u32 n = 0;

	while (n < args->count && dmring_status_next(ring, &next, &now)) {
		struct dmring_member_status s = {
			.node = now.host,
			.member = now.member,
			.state = now.state,
			.progress = now.progress,
		};

		memcpy(s.text, now.text, sizeof(s.text));
		if (copy_to_user(to + n++, &s, sizeof(s)))
			return -EFAULT;
		cond_resched();
	}
	args->next = next;
	args->count = n;
	return 0;
}

static long ioc_statuses(struct dmring_member *m, void __user *arg)
{
	struct dmring_ioc_statuses args;
	long err;

	if (copy_argument(&args, arg, sizeof(args), args.why))
		return -EFAULT;
	if (memchr_inv(args.reserved, 0, sizeof(args.reserved)))
		err = dmring_why(args.why, -EINVAL, BAD_RESERVED);
	else if (!m->proc.may_read)
		err = dmring_why(args.why, -EACCES,
				 "permission denied: statuses need read permission on ring \"%s\"",
				 m->ring->cfg.name);
	else
		err = copy_statuses(m->ring, &args);
	return copy_to_user(arg, &args, sizeof(args)) ? -EFAULT : err;
}

static long ioc_position(struct dmring_member *m, void __user *arg)
{
	struct dmring_position args;

	if (copy_from_user(&args, arg, sizeof(args)))
		return -EFAULT;
	if (memchr_inv(args.reserved, 0, sizeof(args.reserved)))
		return -EINVAL;
	args.view = args.view ?: m->reader.start.view;
	args.count = args.view == m->reader.start.view ? m->reader.start.count : 0;
	dmring_ring_lock(m->ring);
	args.epoch = dmring_ring_epoch(m->ring, args.view);
	args.topics = dmring_topics_position(m, args.view);
	dmring_ring_unlock(m->ring);
	return copy_to_user(arg, &args, sizeof(args)) ? -EFAULT : 0;
}

/*
 * The ioctls. Those with @attached set fail with -ENOTCONN if the file is not attached to a ring.
 */
static const struct {
	unsigned int cmd;
	bool attached;
	long (*fn)(struct dmring_member *m, void __user *arg);
} ioctls[] = {
	{ DMRING_IOC_ENTER, true, ioc_enter },
	{ DMRING_IOC_SUBMIT, true, ioc_submit },
	{ DMRING_IOC_SEND, true, ioc_send },
	{ DMRING_IOC_ATTACH, false, ioc_attach },
	{ DMRING_IOC_DETACH, true, ioc_detach },
	{ DMRING_IOC_BALLOT, true, ioc_ballot },
	{ DMRING_IOC_RESIGN, true, ioc_resign },
	{ DMRING_IOC_OFFER, true, ioc_offer },
	{ DMRING_IOC_STATUS, true, ioc_status },
	{ DMRING_IOC_STATUSES, true, ioc_statuses },
	{ DMRING_IOC_REPLY, true, ioc_reply },
	{ DMRING_IOC_POSITION, true, ioc_position },
	{ DMRING_IOC_ATTACH_OPENER, false, ioc_attach_opener },
	{ DMRING_IOC_SUBSCRIBE, true, ioc_subscribe },
	{ DMRING_IOC_PUBLISH, true, ioc_publish },
	{ DMRING_IOC_REQUEST, true, ioc_request },
};

/* No ioctl may overtake the messages for which this or another member has rung no doorbell. */
static void catch_up(struct dmring_member *m)
{
	if (dmring_member_in_tail(m) != READ_ONCE(m->in.head))
		dmring_pump_submit(m);
	else if (READ_ONCE(m->ring->members.watched) != m)
		dmring_pump_collect(m->ring);
}

static long ring_ioctl(struct file *file, unsigned int cmd, unsigned long arg)
{
	struct dmring_member *m = file->private_data;
	int i;

	for (i = 0; i < ARRAY_SIZE(ioctls); i++) {
		if (ioctls[i].cmd != cmd)
			continue;
		if (ioctls[i].attached && !dmring_member_attached(m))
			return -ENOTCONN;
		if (ioctls[i].attached && cmd != DMRING_IOC_ENTER && cmd != DMRING_IOC_SUBMIT)
			catch_up(m);
		return ioctls[i].fn(m, (void __user *)arg);
	}
	return -ENOTTY;
}

#define OTHER_EVENTS	(EPOLLIN | EPOLLRDNORM | EPOLLPRI | EPOLLOUT | EPOLLWRNORM)

/* Alerts have a queue of their own, so that messages do not wake this poller. */
static __poll_t poll_alert(struct dmring_member *m, struct file *file, poll_table *wait)
{
	poll_wait(file, &m->wait.alert_wq, wait);
	if (!dmring_member_attached(m))
		return EPOLLHUP | EPOLLERR;

	return dmring_member_has_alert(m) ? EPOLLRDBAND : 0;
}

static __poll_t ring_poll(struct file *file, poll_table *wait)
{
	struct dmring_member *m = file->private_data;

	if ((poll_requested_events(wait) & (EPOLLRDBAND | OTHER_EVENTS)) == EPOLLRDBAND)
		return poll_alert(m, file, wait);

	poll_wait(file, &m->wait.wq, wait);
	if (!dmring_member_attached(m))
		return EPOLLHUP | EPOLLERR;
	if (poll_requested_events(wait) & (EPOLLIN | EPOLLRDNORM))
		dmring_member_set_reader(m);
	return dmring_poll(m);
}

static int ring_mmap(struct file *file, struct vm_area_struct *vma)
{
	struct dmring_member *m = file->private_data;
	int err;

	mutex_lock(&m->map.lock);
	err = dmring_mmap(m, vma);
	mutex_unlock(&m->map.lock);
	return err;
}

static const struct file_operations ring_fops = {
	.owner = THIS_MODULE,
	.open = ring_open,
	.release = ring_release,
	.flush = ring_flush,
	.read_iter = dmring_read_iter,
	.write_iter = dmring_write_iter,
	.poll = ring_poll,
	.mmap = ring_mmap,
	.unlocked_ioctl = ring_ioctl,
	.compat_ioctl = compat_ptr_ioctl,
};

/* Any user may open the device; each ring's mode controls who may attach. */
static struct miscdevice ring_dev = {
	.minor = MISC_DYNAMIC_MINOR,
	.name = "dmring",
	.fops = &ring_fops,
	.mode = 0666,
};

int dmring_chardev_init(void)
{
	return misc_register(&ring_dev);
}

void dmring_chardev_exit(void)
{
	misc_deregister(&ring_dev);
}
