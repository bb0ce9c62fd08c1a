#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Leak test: load, use and unload the module repeatedly. Prints KTAP. Run it as root in a guest,
# in the repository, with the module not loaded.
#
#   h1: 10.9.0.1 --- h2: 10.9.0.2     created once
#   insmod -> rings, members, messages, a ring over h1 and h2 -> rmmod     x 100
#   meminfo, slabinfo, threads before = after
#
#   module-load.sh [TIMES]      DMRING_MODULE=FILE for another module

set -u
. "$(dirname "$0")/../lib/netns.sh"
. "$root/selftests/lib/memory.sh"
times=${1:-${DMRING_LOADS:-100}}
use=$here/use-module

is_loaded() { [ -d /sys/module/dmring ]; }
load() { insmod "${DMRING_MODULE:-$root/kmod/dmring.ko}"; }

# Grace periods and work queues may keep the module in use for a moment.
unload() { until_true 1 rmmod dmring; }

cannot_unload() { refused 1 'in use' rmmod dmring; }

cycles() {	# COUNT
	local i how
	for ((i = 0; i < $1; i++)); do
		how=run
		((i % 3)) || how=leave
		load && "$use" $how /run/netns/h[12] && unload && continue
		echo "cycle $i has failed"
		return 1
	done
}

# use_module VERB…: starts use-module, which waits for lines on the descriptor $input
use_module() {
	mkfifo "$tmp/$1.in"
	# shellcheck disable=SC2016 # for the inner shell
	spawn "$1" sh -c 'exec "$@" <"$0"' "$tmp/$1.in" "$use" "$@"
	exec {input}>"$tmp/$1.in"
}

plan 9
must fails is_loaded
must hosts_start 2

succeeds cycles $((times < 6 ? times : 6))
verdict "load, use and unload"

must load
succeeds [ -c /dev/dmring ]
cannot_unload 9<>/dev/dmring
verdict "not unloaded while a descriptor is open"

use_module keep
expect_output keep '^attached$'
cannot_unload
echo >&"$input"
expect_output keep '^mapped$'
cannot_unload
exec {input}>&-
ended keep
verdict "not unloaded while a member or a mapping exists"

succeeds unload
succeeds [ ! -d /sys/module/dmring -a ! -e /dev/dmring ]
verdict "unloaded when it is closed"

first=$(measure)
succeeds cycles "$times"
verdict "load, use and unload $times times"

comes_back "$first" || bad "memory or threads have leaked"
verdict "memory and threads are back to their initial values"

# A deliberate leak: the measurement must detect members that are held.
must load
loaded=$(measure)
use_module hold 100
expect_output hold '^held$'
! compare "$loaded" "$(measure)" || bad "the measurement misses the members"
exec {input}>&-
ended hold
verdict "100 members that are not freed are detected"

comes_back "$loaded" || bad "memory or threads have leaked"
verdict "100 members that are freed leave nothing"

succeeds unload
verdict "unloaded at the end"
finish
