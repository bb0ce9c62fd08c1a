#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# A ring whose file names no quorum rule keeps the dynamic quorum of release 1.4. KTAP.
# The script "run" starts it: quorum.sh WORK
#
#   host 1 --- host 2 --- host 3     released at first; then each gets the current daemon and ringd
#                    \--- host 4     is added afterwards

set -u
. "$(dirname "$0")/../../lib/ringd.sh"
work=$root/$1 quorum=

# boot RELEASE HOST…: without rings, as after a reboot
boot() {
	local h prefix=$work/$1/usr/local
	for h in "${@:2}"; do
		DMRING_HOST_PROGRAM=$prefix/bin/dmring-host must daemon_start "$h"
		ringd=$prefix/sbin/ringd ringd_start "$h"
	done
}

form() {	# N
	must hosts_start 4
	conf "$1" keyed dead 2000
	# shellcheck disable=SC2046 # numbers
	boot released $(seq "$1")
	expect_dynamic "$(seq -s' ' "$1")"
}

# expect_dynamic "HOSTS": they form the ring, and none has stored a list of voters
expect_dynamic() {
	local h
	expect_ring "$1"
	for h in $1; do
		lacks "the state of host $h" 'voter' "$(<"$tmp/state$h/v.state")"
	done
}

# upgrade HOST "OTHERS": the other hosts run the ring meanwhile
upgrade() {
	succeeds ctl "$1" host drain v timeout 60
	expect_dynamic "$2"
	ringd_kill "$1"
	boot current "$1"
}

about[three]='three hosts are upgraded, restarted, extended, and can still shrink to one'
t_three() {
	local h
	form 3
	for h in 1 2 3; do
		upgrade $h "$(seq 3 | grep -vx $h | paste -sd' ')"
		expect_dynamic '1 2 3'
		expect_health $h '^ring v: healthy.*quorum dynamic'
	done

	ringd_kill 1 2 3
	boot current 1 2 3
	expect_dynamic '1 2 3'

	conf 4 keyed dead 2000
	reload 1 2 3
	boot current 4
	expect_dynamic '1 2 3 4'

	for h in 4 3 2; do
		power_off $h
		expect_dynamic "$(seq -s' ' $((h - 1)))"
	done
}

about[two]='each of two hosts runs the ring alone while the other is upgraded; a new one joins them'
t_two() {
	form 2
	upgrade 1 2
	expect_dynamic '1 2'

	# A host of each release has the ring. The new host has no state, and prefers a majority.
	conf 3 keyed dead 2000
	reload 1 2
	boot current 3
	expect_dynamic '1 2 3'
	power_off 3
	expect_dynamic '1 2'

	upgrade 2 1
	expect_dynamic '1 2'
	unplug 2
	expect_dynamic 1
	expect_health 2 'no quorum' 2
}

must "$root/selftests/harness/native/daemon"
run_cases "${@:2}"
