#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Reloads that wait for a name server or a disk, on one host. The loop that answers ringctl also
# sends the reports to other hosts.
#
#   slow-reload.sh [CASE…]

set -u
# shellcheck source=selftests/services/ringd/steady.sh
. "$(dirname "$0")/steady.sh"

start() {	# OPTIONS…
	must hosts_start 1
	conf 1 "$@"
	SLOW_NAMES=$tmp LD_PRELOAD=$here/slow-names.so ringd_start 1
	expect_ring 1
}

begin_reload() { member 1 "$1" "$ringd" -r -d "$tmp/state1"; }	# NAME
expect_answer() { refused 0 '^v +1 ' ctl 1 host show v; }

# hang_in FLAG LINE: adds the line to the file, and starts a reload that hangs
hang_in() {
	: >"$tmp/$1"
	echo "$2" >>"$tmp/conf"
	begin_reload reload
	eventually 60 test -s "$tmp/$1"
}

try_lookup() {	# FLAG OPTIONS
	start
	hang_in "$1" "ring u $2"
	expect_answer

	rm "$tmp/$1"
	ended reload
	eventually 60 ctl 1 ring show u
}

about[user]='ringd keeps answering while it looks up a user'
t_user() { try_lookup getpwnam 'owner root'; }

about[group]='ringd keeps answering while it looks up a group'
t_group() { try_lookup getgrnam 'group root'; }

about[host]='ringd keeps answering while it looks up a host'
t_host() { try_lookup gai_suspend 'scope network insecure node 1 listen localhost:7800'; }

about[key]='ringd keeps answering while it reads a key file'
t_key() {
	start keyed
	set_keys "$(<"$tmp/key")" "$(ringctl key)"
	hang_in open-key ''
	expect_answer

	rm "$tmp/open-key"
	ended reload
	expect_log 1 'v: added a second key'
}

about[retry]='ringd keeps answering while it retries a key file that was unusable'
t_retry() {
	start keyed
	chmod o+r "$tmp/key"
	refused 1 'accessible to all users' try_reload 1

	: >"$tmp/open-key"
	eventually 60 test -s "$tmp/open-key"
	expect_answer

	set_keys "$(<"$tmp/key")" "$(ringctl key)"
	chmod o= "$tmp/key"
	rm "$tmp/open-key"
	expect_log 1 'v: added a second key'
}

about[state]='ringd keeps answering while it reads the state file of a new ring'
t_state() { try_lookup openat-u.state 'like v'; }

about[reserved]='ringd keeps answering while it reads the reserved names of functions'
t_reserved() {
	try_lookup fopen-u.reserved 'scope network insecure node 1 listen 10.9.0.1:7800 functions'
}

about[agent]='ringd keeps answering while ringd-functions is read from the disk'
t_agent() {
	try_lookup execvpe-ringd-functions \
		'scope network insecure node 1 listen 10.9.0.1:7800 functions'
	expect_log 1 'u: this host is now the supervisor'
}

about[removed]='a ring can be removed while its state file hangs'
t_removed() {
	start
	hang_in openat-u.state 'ring u like v'
	sed -i 's/^ring u .*/end/' "$tmp/conf"
	reload 1
	ended reload

	rm "$tmp/openat-u.state"
	expect_answer
	stops ringd1
}

about[again]='a reload that is requested during another one reads the file again'
t_again() {
	start
	hang_in getpwnam 'ring u owner root'
	echo 'ring w' >>"$tmp/conf"
	kill_member HUP ringd1
	expect_answer

	rm "$tmp/getpwnam"
	ended reload
	succeeds ctl 1 ring show w
}

about[stop]='ringd stops although a reload hangs'
t_stop() {
	start
	hang_in getpwnam 'ring u owner root'
	stops ringd1
	exits 1 reload
}

about[disk]='a reload ends only when a new ring exists, however slow the disk is'
t_disk() {
	must hosts_start 1
	conf 1
	with_disk 1 ringd_start 1
	expect_ring 1

	# A write has two of them, and a reload waits 3 s for names.
	set_fsync 2000 1
	echo 'ring u like v' >>"$tmp/conf"
	reload 1
	succeeds ctl 1 ring show u
	ringd_kill 1
}

run_cases "$@"
