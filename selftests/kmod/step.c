// SPDX-License-Identifier: GPL-2.0-only
/*
 * Single-stepping of a function call in a child process; see crash.h.
 *
 * Stepping from the start to instruction k in every run would be quadratic, and each step
 * costs two context switches. So a breakpoint first takes the child close to k. It is set
 * at the last instruction before k that the call executes for the first time. In a loop, it
 * is set at instruction k - 1, and its hits are counted. The remaining instructions are
 * stepped. The original code is restored when the child stops.
 */
#include <elf.h>
#include <errno.h>
#include <signal.h>
#include <stddef.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/user.h>
#include <sys/wait.h>
#include <unistd.h>

#include "crash.h"
#include "ulib/host/protocol.h"

#define CHECK_EVERY	8	/* polls between two checks whether the child is asleep */

#if defined(__x86_64__)
#define TRAP		"int3"
#define TRAP_INSN	0xccUL
#define TRAP_MASK	0xffUL
#define TRAP_PC_AFTER	1	/* the child stops this many bytes after the start of a trap */
#define TRAP_PC_SKIP	0	/* and continues this many bytes after that */
#define REPEATS_IN_PLACE 1	/* each round of a string instruction is a step */
#define SYSCALL_INSN	0x050fUL
#define SYSCALL_MASK	0xffffUL
#define LOAD		"mov (%rdi), %rax"
#define REG_PC		rip
#define REG_NR		rax
#define REG_ARG0	rdi
#define REG_ARG1	rsi
#define REG_RESULT	rax
#elif defined(__aarch64__)
#define TRAP		"brk #0"
#define TRAP_INSN	0xd4200000UL
#define TRAP_MASK	0xffffffffUL
#define TRAP_PC_AFTER	0
#define TRAP_PC_SKIP	4
#define REPEATS_IN_PLACE 0
#define SYSCALL_INSN	0xd4000001UL
#define SYSCALL_MASK	0xffffffffUL
#define LOAD		"ldr x0, [x0]"
#define REG_PC		pc
#define REG_NR		regs[8]
#define REG_ARG0	regs[0]
#define REG_ARG1	regs[1]
#define REG_RESULT	regs[0]
#else
#error "single-stepping is implemented only for x86-64 and arm64"
#endif

/* The end of the call, and a load instruction that the child can be made to execute */
extern const char step_end[], step_load[];

asm(".pushsection .text\n"
    "step_load:\n"
    LOAD "\n"
    TRAP "\n"
    ".popsection");

void __attribute__((noinline)) step_pause(void)
{
	asm volatile(TRAP ::: "memory");
}

void __attribute__((noinline, noclone)) step_call(void (*fn)(void *arg), void *arg)
{
	asm volatile(TRAP ::: "memory");
	fn(arg);
	asm volatile(".globl step_end\n"
		     "step_end: " TRAP ::: "memory");
}

static int regs_access(int request, pid_t pid, struct user_regs_struct *regs)
{
	struct iovec iov = { regs, sizeof(*regs) };

	return ptrace(request, pid, NT_PRSTATUS, &iov) ? -errno : 0;
}

static int regs_get(pid_t pid, struct user_regs_struct *regs)
{
	return regs_access(PTRACE_GETREGSET, pid, regs);
}

static int regs_set(pid_t pid, struct user_regs_struct *regs)
{
	return regs_access(PTRACE_SETREGSET, pid, regs);
}

/* Moves the child past the trap of step_pause() or step_call(), where the CPU does not. */
static int skip_trap(pid_t pid)
{
	struct user_regs_struct regs;
	int err = regs_get(pid, &regs);

	regs.REG_PC += TRAP_PC_SKIP;
	return err ? err : regs_set(pid, &regs);
}

/* Waits until the child stops, and wakes it if it sleeps. @slept may be NULL. */
static int wait_stop(struct step *s, bool *slept)
{
	unsigned int tries;
	int status;
	pid_t pid;

	for (tries = 1; ; tries++) {
		pid = waitpid(s->pid, &status, s->wake ? WNOHANG : 0);
		if (pid == s->pid)
			return WIFSTOPPED(status) ? 0 : -ENOENT;
		if (pid < 0 && errno != EINTR)
			return -errno;
		sched_yield();
		if (tries % CHECK_EVERY || !rig_is_waiting(s->pid))
			continue;
		if (slept)
			*slept = true;
		s->wake(s->arg);
	}
}

static int resume(struct step *s, int request, bool *slept)
{
	if (ptrace(request, s->pid, NULL, NULL))
		return -errno;
	return wait_stop(s, slept);
}

/*
 * Tracer and child share one CPU: a switch on one CPU is twenty times cheaper than
 * a switch between two emulated CPUs.
 */
int step_start(struct step *s, void (*fn)(void *arg), void *arg)
{
	int err;

	rig_pin(0, 0);
	s->pid = fork();
	if (s->pid < 0)
		return -errno;
	if (!s->pid) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		ptrace(PTRACE_TRACEME, 0, NULL, NULL);
		fn(arg);
		_exit(0);
	}
	err = wait_stop(s, NULL);
	if (!err && ptrace(PTRACE_SETOPTIONS, s->pid, NULL,
			   PTRACE_O_EXITKILL | PTRACE_O_TRACESYSGOOD))
		err = -errno;
	return err ? err : skip_trap(s->pid);
}

int step_cont(struct step *s)
{
	int err = resume(s, PTRACE_CONT, NULL);

	return err ? err : skip_trap(s->pid);
}

/* Makes the child load a word, because ptrace cannot read its dmring mappings. */
static int load(struct step *s, const void *word, uint64_t *value)
{
	struct user_regs_struct saved, regs;
	int err = regs_get(s->pid, &saved);

	regs = saved;
	regs.REG_PC = (uintptr_t)step_load;
	regs.REG_ARG0 = (uintptr_t)word;
#ifdef __x86_64__
	regs.orig_rax = -1;	/* no system call to restart */
#endif
	if (!err)
		err = regs_set(s->pid, &regs);
	if (!err)
		err = resume(s, PTRACE_SINGLESTEP, NULL);
	if (!err)
		err = regs_get(s->pid, &regs);
	*value = regs.REG_RESULT;
	return err ? err : regs_set(s->pid, &saved);
}

/* Chooses the cheapest breakpoint to reach @k: at a first-time instruction, or in a loop. */
static void choose_breakpoint(struct step_trace *t, uint32_t k)
{
	struct step_at *at = &t->at[k], *last = at - 1;
	uint32_t i;

	for (i = 0; i < k - 1; i++)
		last->times += t->at[i].pc == last->pc;
	last->times++;
	at->from = last->times > 1 ? last->from : k - 1;
	/* Each breakpoint hit that is skipped costs two steps. */
	at->via = 2 * last->times < k - at->from ? k - 1 : at->from;
}

static uint64_t peek(pid_t pid, uint64_t address)
{
	return ptrace(PTRACE_PEEKDATA, pid, address, NULL);
}

/* A packet for dmring-host is the first part of a message. Its reply replaces it. */
static uint32_t command_of(pid_t pid, uint64_t nr, uint64_t arg)
{
	uint64_t parts, packet;

	if (nr == SYS_ioctl)
		return arg;
	if (nr != SYS_sendmsg && nr != SYS_recvmsg)
		return 0;
	parts = peek(pid, arg + offsetof(struct msghdr, msg_iov));
	packet = peek(pid, parts + offsetof(struct iovec, iov_base));
	return peek(pid, packet + offsetof(struct dmring_host_packet, cmd));
}

static int record_at(struct step *s, struct step_at *at, const void *word)
{
	struct user_regs_struct regs;
	int err = regs_get(s->pid, &regs);

	if (err)
		return err;
	at->pc = regs.REG_PC;
	at->nr = regs.REG_NR;
	at->syscall = (ptrace(PTRACE_PEEKTEXT, s->pid, at->pc, NULL) & SYSCALL_MASK) ==
		      SYSCALL_INSN;
	at->cmd = at->syscall ? command_of(s->pid, at->nr, regs.REG_ARG1) : 0;
	if (at != s->trace->at && at[-1].syscall)
		at[-1].ret = regs.REG_RESULT;
	return word ? load(s, word, &at->word) : 0;
}

/* Executes the instruction at @pc. On arm64, a step can stop before it has executed anything. */
static int step_from(struct step *s, uint64_t pc, bool *sleeps)
{
	struct user_regs_struct regs;
	int err = resume(s, PTRACE_SINGLESTEP, sleeps);

	if (err || REPEATS_IN_PLACE)
		return err;
	err = regs_get(s->pid, &regs);
	return err || regs.REG_PC != pc ? err : resume(s, PTRACE_SINGLESTEP, sleeps);
}

int step_record(struct step *s, const void *word)
{
	struct step_trace *t = s->trace;
	struct step_at *at;
	int err;

	memset(t, 0, sizeof(*t));
	for (at = t->at; ; at++) {
		t->count = at - t->at;
		err = record_at(s, at, word);
		if (t->count)
			choose_breakpoint(t, t->count);
		if (err || at->pc == (uintptr_t)step_end)
			return err;
		if (t->count == STEP_MAX)
			return -E2BIG;
		err = step_from(s, at->pc, &at->sleeps);
		if (err)
			return err;
	}
}

/* Sets a breakpoint at @pc, runs to it, and removes it. */
static int run_to_text(struct step *s, uint64_t pc, long text)
{
	struct user_regs_struct regs;
	int err;

	if (ptrace(PTRACE_POKETEXT, s->pid, pc, (text & ~TRAP_MASK) | TRAP_INSN))
		return -errno;
	err = resume(s, PTRACE_CONT, NULL);
	if (!err)
		err = regs_get(s->pid, &regs);
	if (err)
		return err;
	/* The child is at the breakpoint, or it missed that and finished the call. */
	if (regs.REG_PC != pc + TRAP_PC_AFTER)
		return -EAGAIN;
	if (ptrace(PTRACE_POKETEXT, s->pid, pc, text))
		return -errno;
	regs.REG_PC = pc;
	return regs_set(s->pid, &regs);
}

/* Runs until the child has reached @pc @times times. */
static int run_to(struct step *s, uint64_t pc, uint32_t times)
{
	long text;
	int err;

	errno = 0;
	text = ptrace(PTRACE_PEEKTEXT, s->pid, pc, NULL);
	if (errno)
		return -errno;
	err = run_to_text(s, pc, text);
	while (!err && --times) {
		err = resume(s, PTRACE_SINGLESTEP, NULL);
		if (!err)
			err = run_to_text(s, pc, text);
	}
	return err;
}

static int run_to_step(struct step *s, uint32_t k)
{
	const struct step_at *at = s->trace->at;
	uint32_t i = k && !s->whole ? at[k].via : 0;
	struct user_regs_struct regs;
	int err = 0;

	if (i)
		err = run_to(s, at[i].pc, at[i].times);
	for (; !err && i < k; i++) {
		err = step_from(s, at[i].pc, NULL);
		if (!err)
			err = regs_get(s->pid, &regs);
		if (!err && regs.REG_PC != at[i + 1].pc)
			err = -EAGAIN;
	}
	return err;
}

/* Another path can reach the same breakpoint, for example in the C library's ioctl(). */
int step_go(struct step *s, uint32_t k, const void *word)
{
	const struct step_at *at = s->trace->at;
	uint64_t before, after;
	int err;

	if (!word)
		return run_to_step(s, k);
	err = load(s, word, &before);
	if (!err)
		err = run_to_step(s, k);
	if (!err)
		err = load(s, word, &after);
	if (err)
		return err;
	return after - before == at[k].word - at[0].word ? 0 : -EAGAIN;
}

int step_syscall(struct step *s)
{
	return resume(s, PTRACE_SYSCALL, NULL);
}

int step_free(struct step *s)
{
	rig_pin(s->pid, sysconf(_SC_NPROCESSORS_ONLN) - 1);
	return ptrace(PTRACE_CONT, s->pid, NULL, NULL) ? -errno : 0;
}

int step_kill(struct step *s)
{
	int status;

	if (kill(s->pid, SIGKILL))
		return -errno;
	do {
		if (waitpid(s->pid, &status, 0) != s->pid)
			return -errno;
	} while (!WIFSIGNALED(status) && !WIFEXITED(status));
	return WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL ? 0 : -ENOENT;
}
