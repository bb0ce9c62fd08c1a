// SPDX-License-Identifier: GPL-2.0-only
/*
 * Test module with deliberate bugs that the debug kernels must report. Each load triggers one:
 *
 *	insmod planted.ko what=uaf
 *
 * debug-reports.sh checks the resulting kernel log.
 */
#include <linux/jiffies.h>
#include <linux/module.h>
#include <linux/mutex.h>
#include <linux/rcupdate.h>
#include <linux/sched.h>
#include <linux/slab.h>
#include <linux/spinlock.h>
#include <linux/string.h>
#include <linux/timer.h>
#include <linux/vmalloc.h>
#include <linux/workqueue.h>

#define LEN	96

static char *what = "nothing";
module_param(what, charp, 0);
MODULE_PARM_DESC(what, "name of the bug to trigger");

static volatile unsigned int sink;
static volatile unsigned int bits = 40;

static noinline void planted_nothing(void)
{
	char *p = kmalloc(LEN, GFP_KERNEL);

	kfree(p);
}

/* KASAN */
static noinline void planted_uaf(void)
{
	char *p = kmalloc(LEN, GFP_KERNEL);

	if (!p)
		return;
	OPTIMIZER_HIDE_VAR(p);
	kfree(p);
	sink = READ_ONCE(p[8]);
}

/* KASAN in vmalloc memory, which logs and slots use */
static noinline void planted_vmalloc(void)
{
	char *p = vmalloc(PAGE_SIZE - LEN);

	if (!p)
		return;
	OPTIMIZER_HIDE_VAR(p);
	sink = READ_ONCE(p[PAGE_SIZE - 8]);
	vfree(p);
}

/* kmemleak; the string appears in its report */
static noinline void planted_leak(void)
{
	char *p = kzalloc(LEN, GFP_KERNEL);

	if (p)
		strscpy(p, "planted leak", LEN);
}

/* lockdep: two locks taken in both orders, without an actual deadlock */
static noinline void planted_order(void)
{
	static DEFINE_MUTEX(planted_a);
	static DEFINE_MUTEX(planted_b);

	mutex_lock(&planted_a);
	mutex_lock(&planted_b);
	mutex_unlock(&planted_b);
	mutex_unlock(&planted_a);
	mutex_lock(&planted_b);
	mutex_lock(&planted_a);
	mutex_unlock(&planted_a);
	mutex_unlock(&planted_b);
}

static noinline void planted_atomic(void)
{
	static DEFINE_SPINLOCK(lock);

	spin_lock(&lock);
	might_sleep();
	spin_unlock(&lock);
}

/* PROVE_RCU */
static noinline void planted_rcu(void)
{
	static char __rcu *pointer;

	sink = !!rcu_dereference(pointer);
}

static noinline void planted_shift(void)
{
	sink = 1U << bits;
}

static void expired(struct timer_list *timer)
{
}

/* DEBUG_OBJECTS: free memory that contains a pending timer */
static noinline void planted_timer(void)
{
	struct timer_list *timer = kmalloc(sizeof(*timer), GFP_KERNEL);

	if (!timer)
		return;
	timer_setup(timer, expired, 0);
	mod_timer(timer, jiffies + 1000 * HZ);
	kfree(timer);
}

static unsigned long counter;

static noinline void count_plain(void)
{
	counter++;
}

static noinline void count_marked(void)
{
	WRITE_ONCE(counter, READ_ONCE(counter) + 1);
}

static void (*count)(void);

static void keep_counting(struct work_struct *work)
{
	unsigned long end = jiffies + 2 * HZ;

	while (time_before(jiffies, end)) {
		count();
		cond_resched();
	}
}

static void count_on_two_cpus(void (*fn)(void))
{
	static DECLARE_WORK(first, keep_counting);
	static DECLARE_WORK(second, keep_counting);

	count = fn;
	queue_work_on(0, system_long_wq, &first);
	queue_work_on(1, system_long_wq, &second);
	flush_work(&first);
	flush_work(&second);
}

/* KCSAN */
static noinline void planted_race(void)
{
	count_on_two_cpus(count_plain);
}

/* No bug: KCSAN must stay silent. */
static noinline void planted_marked(void)
{
	count_on_two_cpus(count_marked);
}

static const struct {
	const char *name;
	void (*trigger)(void);
} errors[] = {
	{ "nothing", planted_nothing },
	{ "uaf", planted_uaf },
	{ "vmalloc", planted_vmalloc },
	{ "leak", planted_leak },
	{ "order", planted_order },
	{ "atomic", planted_atomic },
	{ "rcu", planted_rcu },
	{ "shift", planted_shift },
	{ "timer", planted_timer },
	{ "race", planted_race },
	{ "marked", planted_marked },
};

static int __init planted_init(void)
{
	int i;

	for (i = 0; i < ARRAY_SIZE(errors); i++) {
		if (strcmp(what, errors[i].name))
			continue;
		errors[i].trigger();
		return 0;
	}
	pr_err("planted: unknown bug '%s'\n", what);
	return -EINVAL;
}

static void __exit planted_exit(void)
{
}

module_init(planted_init);
module_exit(planted_exit);
MODULE_LICENSE("GPL");
MODULE_DESCRIPTION("Deliberate bugs for testing the debug kernels");
