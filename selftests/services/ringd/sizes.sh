#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# The default log grows with the number of hosts, and a log that is too small stops no ring.

set -u
. "$(dirname "$0")/../../lib/ringd.sh"

# listed HOSTS [LINE…]: writes a file with that number of hosts
listed() {
	printf '%s\n' 'ring v scope network insecure' "${@:2}"
	seq "$1" | sed 's/.*/peer v node & addr 10.9.0.&:7700/'
	echo end
} >"$tmp/conf"

# expect_size RING MIB
expect_size() { eventually 30 output_is $(($2 << 20)) of_ring 1 "$1" log; }

about[static]='"ringctl up" chooses the log for the listed hosts, and keeps it when the list changes'
t_static() {
	local row
	must hosts_start 1

	for row in 5:16 6:32 10:32 11:64 33:64; do
		listed "${row%:*}"
		succeeds ctl 1 up "$tmp/conf"
		expect_size v "${row#*:}"

		listed 8
		equal 'changes other than peers' '' "$(ctl 1 up "$tmp/conf" 2>&1 | grep -v '^peer ')"
		expect_size v "${row#*:}"
		succeeds ctl 1 ring del v
	done
}

about[managed]='ringd does the same, also for a ring with "like"'
t_managed() {
	must hosts_start 1
	listed 10 'ring t like v'
	ringd_start 1
	expect_size v 32
	expect_size t 32

	listed 11 'ring t like v' 'ring new like v' 'ring own like v log 2M'
	reload 1
	expect_size new 64
	expect_size own 2
	expect_size v 32
	expect_size t 32
}

about[open]='with "join", the hosts of the last view count'
t_open() {
	must hosts_start 1
	listed 17
	ringd_start 1
	expect_size v 64
	power_off 1

	set_keys "$(ringctl key)"
	printf '%s\n' "ring v scope network insecure key $tmp/key join 10.9.0.2" 'ring t like v' >"$tmp/conf"
	power_on 1
	expect_size v 64
	expect_size t 64
}

# The log of $1 supports three hosts, and that of the other hosts four.
expect_no_fourth_host() {
	local h before
	must hosts_start 4
	conf 4 quorum majority log 8M max 900K
	sed 's/log 8M/log 4M/' "$tmp/conf" >"$tmp/small"

	for h in 1 2 3 4; do
		if [ "$h" = 4 ]; then
			expect_ring '1 2 3'
			before=$(votes_of 1 v)
		fi
		conf_file=$tmp/$([ "$h" = "$1" ] && echo small || echo conf) ringd_start "$h"
	done

	for h in 1 4; do
		expect_health "$h" "cannot join: the log of host $1 supports only 3 hosts"
	done
	expect_delivery v 100 1 2 3
	equal 'votes of host 1' "$before" "$(votes_of 1 v)"
}

about[small_inside]='a ring is not stopped for a host that the log of one of its hosts has no room for'
t_small_inside() { expect_no_fourth_host 2; }

about[small_outside]='a ring is not stopped for a host whose own log is too small'
t_small_outside() { expect_no_fourth_host 4; }

run_cases "$@"
