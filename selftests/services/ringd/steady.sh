# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034 # variables for the scripts that source this file
#
# A cluster under a steady load, and the checks that its healthy hosts are unharmed
#
#    h1 … hN      each with ringd, the rings "v" and "t", a keeper, a lock holder and steady.py
#     |    |
#   selftests/harness/wire, 0.5 ms
#
#   HOSTS     the number of hosts (5)

# shellcheck source=selftests/lib/ringd.sh
. "${BASH_SOURCE[0]%/*}/../../lib/ringd.sh"
export PYTHONPATH=$root/ulib/python LD_LIBRARY_PATH=$root/ulib
export PATH=$root/services/tables/cli:$PATH
link_delay=0.5
count=${HOSTS:-5}
all=$(seq -s' ' "$count")

# --- the cluster ---

# with_disk HOST COMMAND…: the processes that COMMAND starts obey "set_fsync"
with_disk() {
	truncate -s 24 "$tmp/hardware$1"
	HARDWARE=$tmp/hardware$1 LD_PRELOAD=$here/../table/hardware.so "${@:2}"
}

# set_fsync MS HOST…: with -1, each fsync hangs until the next call
set_fsync() {
	local h
	for h in "${@:2}"; do
		perl -e 'print pack("q3", 0, shift, 0)' -- "$1" 1<>"$tmp/hardware$h"
	done
}

# start_cluster: needs the hosts and $tmp/conf
start_cluster() {
	local h
	for h in $all; do
		with_disk "$h" ringd_start "$h"
	done
	expect_views "$all"
	for h in $all; do
		with_disk "$h" member "$h" "keeper$h" ringctl table keep t "$tmp/t$h.db"
	done
	expect_health 1 ^HEALTHY 0
}

# expect_views "HOSTS": flap damping can delay a host
expect_views() {
	local h
	for h in $1; do
		eventually 120 in_view "$h" "$1" v
		eventually 120 in_view "$h" "$1" t
	done
}

# load "VICTIMS" [SIZE]: sets $healthy, and starts the members. Host 1 sends messages of SIZE bytes.
load() {
	local h
	healthy=$(seq "$count" | grep -vxE "${1// /|}" | paste -sd' ')

	for h in $all; do
		member "$h" "steady$h" "$here/steady.py" "$h" $((h == 1 ? ${2:-64} : 64))
	done
	for h in $healthy; do
		member "$h" "lock$h" ringctl table lock t "lock$h" -- sh -c 'echo held; exec sleep 9999'
	done

	for h in $healthy; do
		expect_output "lock$h" ^held
		expect_output "steady$h" '^from '
		wc -l <"$tmp/ringd$h" >"$tmp/position$h"
	done
}

# unload: ends the members
unload() {
	local h
	for h in $all; do
		kill_member KILL "steady$h"
	done
	for h in $healthy; do
		kill_member KILL "lock$h"
	done
}

repair() { succeeds wire set all both loss 0 tcp-loss 0 delay 0 rate 0; }

# --- checks ---

# log_of HOST: what its ringd has logged since "load"
log_of() { tail -n "+$(($(<"$tmp/position$1") + 1))" "$tmp/ringd$1"; }

# skips HOST SENDER: prints the messages that do not follow their predecessor
skips() { awk -v s="$2" '$1 == "from" && $2 == s { if (n++ && $3 != last + 1) print; last = $3 }' "$tmp/steady$1"; }

# The longest delay between any two healthy hosts (ms)
longest_pause() {
	local h
	for h in $healthy; do
		grep -E "^from (${healthy// /|}) " "$tmp/steady$h"
	done | cut -d' ' -f4 | sort -n | tail -n 1
}

expect_unharmed() {
	local h
	for h in $healthy; do
		! has_exited "${pid[lock$h]}" || bad "host $h has lost its lock: $(<"$tmp/lock$h")"
		equal "the member on host $h" '' "$(grep -vE '^(from|gap)' "$tmp/steady$h" | uniq)"
	done
	expect_kept
}

# expect_kept: no healthy host was excluded or blamed, or has lost a message
expect_kept() {
	local h other
	for h in $healthy; do
		for other in $healthy; do
			equal "views of host $h without host $other" '' \
				"$(log_of "$h" | grep -oE 'view [0-9]+: hosts? .*' | cut -d: -f2 | grep -vw "$other")"
			equal "host $h blames host $other" '' "$(log_of "$h" | grep "host $other .*; check")"
			equal "messages from host $other to host $h" '' "$(skips "$h" "$other")"
		done
	done
}

# expect_flow: new messages of every healthy host arrive
expect_flow() {
	local h reader=steady${healthy%% *}
	for h in $healthy; do
		eventually 60 has_lines $(($(grep -c "^from $h " "$tmp/$reader") + 1)) "$reader" "^from $h "
	done
}
