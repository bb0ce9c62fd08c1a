// SPDX-License-Identifier: GPL-2.0-only
/* ringd's event loop without epoll_pwait2(), as on an old kernel or in an old container */
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include "util/loop.h"
#include "../../lib/kself.h"

static int open_restricted_loop(void)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_epoll_pwait2, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	struct sock_fprog program = { ARRAY_SIZE(code), code };

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
		return -errno;
	if (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program))
		return -errno;

	return loop_open();
}

static void count_call(void *calls)
{
	++*(int *)calls;
}

TEST(a_readable_descriptor_is_served)
{
	int calls = 0, loop = open_restricted_loop();
	struct watch watch = { count_call, &calls };

	ASSERT_EQ(0, loop_watch(loop, eventfd(1, 0), &watch));
	loop_wait(loop, ~0ULL);
	EXPECT_EQ(1, calls);
}

/* ringd would spin until its timer is due. */
TEST(a_wait_below_one_millisecond_does_not_end_early)
{
	int loop = open_restricted_loop();
	__u64 until = loop_now() + 900000;

	ASSERT_LE(0, loop);
	loop_wait(loop, until);
	EXPECT_LE(until, loop_now());
}

TEST_HARNESS_MAIN
