#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# The module's feature tests, on the guests' kernel with imitated backports.
#
#   kmod, include --copy--> scratch directory --Kbuild, with an additional header--> one object

# shellcheck source=selftests/lib/ktap.sh
. "$(dirname "$0")/../../lib/ktap.sh"
cd "$root" || exit

unset MAKEFLAGS
# shellcheck disable=SC2016 # make's variable
kerneldir=$(make -s -f tools/kerneldir.mk --eval 'print: ; @echo $(GUEST_KERNELDIR)')
features=$tmp/kmod/compat/features.inc

# backport <HEADER: what the kernel has in addition. Like a packaged file, it has an old time.
backport() {
	cat >"$tmp/backport.h"
	touch -d 2020-01-01 "$tmp/backport.h"
}

build() { make -s -C "$kerneldir/" M="$tmp/kmod" KCFLAGS="-g0 -include $tmp/backport.h" "${1:-core/text.o}"; }

plan 6
git ls-files kmod include | cpio -pdm --quiet "$tmp"

backport </dev/null
succeeds build
succeeds build socket/conn.i
succeeds grep -q 'sk_use_task_frag = false' <(sed -n '/^static void tune(/,/^}/p' "$tmp/kmod/socket/conn.i")
verdict "sk_use_task_frag is cleared on Linux 6.1, whose updates have it"

before=$(stat -c %y "$features" "$tmp/kmod/core/text.o")
succeeds build
equal 'the times of the files' "$before" "$(stat -c %y "$features" "$tmp/kmod/core/text.o")"
verdict "unchanged results rebuild nothing"

succeeds grep -q 'HAVE_VM_FLAGS_SET 0' "$features"
backport <<'C'
struct vm_area_struct;
static inline void vm_flags_set(struct vm_area_struct *vma, unsigned long flags) { }
static inline void vm_flags_clear(struct vm_area_struct *vma, unsigned long flags) { }
C
succeeds build chardev/mmap.o
verdict "an update that adds vm_flags_set() is noticed"

# Only compat/ may call the functions whose flags Linux 6.19 and 7.0 restrict.
backport <<<'unsigned int memalloc_apply_gfp_scope(unsigned int gfp_mask);'
succeeds build util/memory.o
imports=$(nm -u "$tmp/kmod/util/memory.o")
matches 'the imports' ' vmap' "$imports"
lacks 'the imports' __vmalloc "$imports"
equal 'other calls' '' "$(git grep -E '\b(__vmalloc|vmalloc_huge)\w*\(' kmod ':!kmod/compat')"
verdict "a kernel that restricts the flags of __vmalloc() gets no call of it"

backport <<<'#include <no/such/header.h>'
refused 2 'the preprocessor has failed' build
verdict "a failure of the preprocessor stops the build"

backport <<<'#define _LINUX_SCHED_ISOLATION_H'
refused 2 'the test for HK_TYPE does not find' build
verdict "a test that looks in the wrong header stops the build"
finish
