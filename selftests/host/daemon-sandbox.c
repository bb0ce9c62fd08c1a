// SPDX-License-Identifier: GPL-2.0-only
/* The daemon in a sandbox that lacks system calls */
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/syscall.h>

#include "daemon.h"

/* From now on, the system call @nr does nothing, and fails with @err unless that is 0. */
static void fake_syscall(int nr, int err)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, nr, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | err),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	struct sock_fprog program = { ARRAY_SIZE(code), code };

	ASSERT_EQ(0, prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program));
}

static int serve_in_sandbox(void *log)
{
	dup2(fileno(log), STDERR_FILENO);
	fake_syscall(SYS_fcntl, 0);
	fake_syscall(SYS_bind, EACCES);
	fake_syscall(SYS_getsockopt, ENOPROTOOPT);
	return execl(getenv("DMRING_HOST_PROGRAM"), "dmring-host", "serve", "@sandboxed", NULL);
}

TEST_F(host, each_feature_that_a_sandbox_lacks_is_named)
{
	FILE *log = tmpfile();
	char text[1024] = "";

	ASSERT_EQ(1, rig_in_child(serve_in_sandbox, log));
	ASSERT_LT(0, pread(fileno(log), text, sizeof(text) - 1, 0));
	EXPECT_CONTAINS(text, "the seal is accepted, but not enforced");
	EXPECT_CONTAINS(text, "(RTMGRP_LINK): Permission denied");
	EXPECT_CONTAINS(text, "SO_PEERGROUPS");
}
