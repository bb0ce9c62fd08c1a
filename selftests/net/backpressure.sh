#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
# shellcheck disable=SC2317 # the cases are called by name
#
# A slow reader with the default policy, and senders on another host.
#
#   h1: ringctl send --> h2: ringctl recv | a shell loop, which is slow until $tmp/v.go exists

. "$(dirname "$0")/../lib/netns.sh"
. "$here/views.sh"
count=20000
format=%01000g	# 20 MB in all: more than the log, the read-ahead of "ringctl recv" and the pipe hold

slow_reader() {
	local line
	on 2 ringctl recv v count $count 2>"$tmp/notices" | {
		while [ ! -e "$tmp/v.go" ] && read -r line; do
			echo "$line"
			sleep 0.05
		done
		cat
	}
}

about[pipe]='the reader is named and loses nothing; other senders, calls and view changes go on'
t_pipe() {
	ring_start v 2 log 64K dead $((3000 * slower))
	member 2 upper ringctl serve v service upper tr a-z A-Z
	spawn reader slow_reader
	eventually 60 members_are 2 v 2
	member 1 flood sh -c "seq -f $format $count | ringctl send v"
	eventually 30 output_has 'slowed for .* ringctl. reads slowly' on 2 ringctl health
	succeeds on 1 timeout 30 ringctl send v topic other <<<hello
	equal 'the reply' CALL "$(on 1 ringctl call v service upper timeout 30 <<<call)"
	view v 1,2
	view v 1,2
	fast
	ended flood reader
	succeeds cmp <(seq -f $format $count) "$tmp/reader"
	equal 'evictions' 0 "$(of_ring 2 v evicted)"
	eventually 30 attempt on 2 ringctl health
}

pause_reader() {	# NAME MEMBERS
	member 2 "$1" ringctl recv v
	eventually 60 members_are 2 v "$2"
	succeeds on 1 ringctl send v <<<hello
	expect_output "$1" hello
	kill_member STOP "$1"
}

about[views]='a view change that needs space evicts only the reader that is in its way'
t_views() {
	local i
	ring_start v 2 log 64K dead 1500
	pause_reader early 1
	for ((i = 1; i <= 60 && !$(of_ring 2 v evicted); i++)); do
		[ $i != 10 ] || pause_reader late 2
		view v 1,2 >/dev/null
	done
	kill_member CONT early late
	exits 1 early
	equal 'evictions' 1 "$(of_ring 2 v evicted)"
}

run_cases "$@"
