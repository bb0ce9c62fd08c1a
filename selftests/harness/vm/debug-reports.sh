#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
# shellcheck disable=SC2034 # variables for lib.sh
#
# Test that a debug kernel reports injected bugs, and that the harness fails a run
# for these reports and no others. Prints KTAP; runs on the host.
#
#   debug-reports.sh [debug|kcsan]
#
# The kernel "debug":
#
#   guest 1: insmod planted.ko what=nothing    the run passes
#            insmod planted.ko what=uaf        the run fails; its log reports only planted_uaf
#   guest 2: a leak                            the run fails; kmemleak shows the bytes
#   guest 3: one bug of each other kind
#
# The kernel "kcsan":
#
#   guest 1: two CPUs count, first with marked accesses and then with plain ones
#
# Every log line that fails a run must belong to an expected report.

set -u
VM_KERNEL=${1:-debug}
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/../../lib/ktap.sh"
module=$(readlink -f "${PLANTED:-$root/build/$VM_KERNEL/selftests/harness/vm/planted/planted.ko}")
VM_TIMEOUT=${VM_TIMEOUT:-400}
unset VM_OUT VM_LOAD
vm_init || exit
vm_say() { printf '# vm: %s\n' "$*" >&2; }

# Guest script: load and unload the module once per bug. The log must be clean
# before the first bug, or the later checks prove nothing.
# shellcheck disable=SC2016 # the guest's variables
inject='
module=$1
shift
for what in nothing "$@"; do
	insmod "$module" what="$what" && rmmod planted || exit 1
	[ "$what" != nothing ] || ! dmesg | selftests/harness/vm/bad-lines || exit 2
done'

# inject_in GUEST BUG…: boot the guest and return the harness's status for the run
inject_in() {
	local id=$1
	shift
	vm_start "$id" bash -c "$inject" bash "$module" "$@" || return
	vm_wait "$id" 2>"$vm_dir/$id.harness"
}

# log_of GUEST: its kernel log, without timestamps
log_of() { sed -E 's/^\[ *[0-9.]+\] ?//' "$vm_dir/$1/share/dmesg"; }

# expect_reports GUEST PATTERN…: the log matches each pattern and has no other report
expect_reports() {
	local id=$1 pattern other all=()
	shift
	for pattern; do
		log_of "$id" | grep -qE -- "$pattern" || bad "the log has no line /$pattern/"
		all+=(-e "$pattern")
	done
	# Compare only the first lines of reports; a call trace is part of a report.
	other=$(log_of "$id" | grep -E "$vm_bad_lines" | grep -vE 'Call Trace' | grep -vE "${all[@]}")
	[ -z "$other" ] || bad "the log also has: $other"
}

# failed_for GUEST STATUS: the command succeeded, and the kernel checks failed the run
failed_for() {
	equal "status of the run" $VM_E_KERNEL "$2"
	[ -s "$vm_dir/$1/share/status" ] && equal "status of the command" 0 "$(cat "$vm_dir/$1/share/status")"
	sed 's/^/# harness: /' "$vm_dir/$1.harness"
}

test_debug() {
	plan 3
	inject_in 1 uaf
	failed_for 1 $?
	expect_reports 1 '^BUG: KASAN: use-after-free in planted_uaf\+'
	log_of 1 | grep -q 'Freed by task' || bad 'the log does not show which task freed the memory'
	[ ! -s "$vm_dir/1/share/kmemleak" ] || bad "kmemleak reported an unexpected leak"
	verdict 'a use after free is reported, and nothing else'

	inject_in 2 leak
	failed_for 2 $?
	expect_reports 2 '^kmemleak: 1 new suspected memory leaks'
	equal 'number of leaked objects' 1 "$(grep -c '^unreferenced object' "$vm_dir/2/share/kmemleak")"
	grep -q 'planted leak' "$vm_dir/2/share/kmemleak" || bad "kmemleak shows something else: $(cat "$vm_dir/2/share/kmemleak")"
	verdict 'a leak is reported after the unload, and nothing else'

	# rcu and order come first: lockdep turns itself off after its own report or one from KASAN.
	inject_in 3 rcu order atomic shift timer vmalloc
	failed_for 3 $?
	expect_reports 3 '^BUG: KASAN: vmalloc-out-of-bounds in planted_vmalloc\+' \
		'^BUG: sleeping function called from invalid context at .*planted\.c' \
		'^UBSAN: shift-out-of-bounds in .*planted\.c' \
		'^ODEBUG: free active .*timer_list.* expired' \
		'^WARNING: CPU: .* at lib/debugobjects\.c' \
		'^WARNING: suspicious RCU usage' \
		'planted\.c:[0-9]+ suspicious rcu_dereference_check' \
		'^WARNING: possible circular locking dependency detected'
	log_of 3 | grep -qE 'planted_a.*at:.*planted_order' || bad 'lockdep does not name the test locks'
	[ ! -s "$vm_dir/3/share/kmemleak" ] || bad "kmemleak reported an unexpected leak"
	verdict 'out of bounds, sleep in atomic context, RCU, lock order, shift, a running timer'
}

test_kcsan() {
	plan 1
	VM_CPUS=2 inject_in 1 marked race
	failed_for 1 $?
	expect_reports 1 '^BUG: KCSAN: data-race in count_plain'
	verdict 'a data race is reported, and marked accesses are not'
}

must [ -f "$module" ]
"test_$VM_KERNEL"
# The runs are expected to fail. Keep their files only if a test failed.
vm_failed=
finish
