#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# One ring of both platforms, in a guest: host 1 has the module, and hosts 2 and 3 run dmring-host.
#
#   mixed.sh [TEST…]     runs all tests, or the named ones (without their "t_")

. "$(dirname "$0")/../lib/ringd.sh"
. "$here/../net/views.sh"
each=${VIEWS_EACH:-400}
order=safe

# An abstract name belongs to a network namespace, so the two daemons can have the same one.
in_host() {
	cmd=(nsenter --net="/run/netns/h$1" "${@:2}")
	[ "$1" = 1 ] || cmd=(env DMRING_HOST=@mixed "${cmd[@]}")
}

subscribed() { is_polling "$1"; }

start_platform() {	# HOST…
	local h
	for h; do
		[ "$h" = 1 ] || member "$h" "daemon$h" "$root/host/dmring-host" serve @mixed
		eventually 30 on "$h" ringctl ring show
	done
}

# The links are authenticated, so both platforms must compute the same hashes.
form_ring() {
	must hosts_start 3
	start_platform 1 2 3
	set_keys "$(ringctl key)"
	conf 3 key "$tmp/key" auth required log 256K slow block dead 1500
	ringd_start 1 2 3
	expect_ring '1 2 3'
}

# dies_under_load VICTIM SURVIVOR SURVIVOR
dies_under_load() {
	messages_start 3
	[ "$1" = 1 ] || kill_member KILL "daemon$1"
	host_dies "$1"
	expect_ring "$2 $3"
	fast
	all_of "$2" "$3"
	same_sequence "$2" "$3"
	together "$(of_ring "$2" v view)" "$2" "$3"
	kill_member TERM "monitor$2" "monitor$3"
	must host_start "$1"
	start_platform "$1"
	ringd_start "$1"
	expect_ring '1 2 3'
}

about[kills]='each host dies in turn under load; the survivors have one order and lose nothing'
t_kills() {
	form_ring
	dies_under_load 3 1 2
	dies_under_load 1 2 3
	dies_under_load 2 1 3
	lacks 'the logs of the daemons' 'WARNING|BUG' "$(cat "$tmp"/daemon?)"
}

about[table]='a table is shared between the platforms'
t_table() {
	form_ring
	member 1 holder ringctl table hold v
	expect_output holder holding
	succeeds on 1 ringctl table put v from module
	succeeds on 2 ringctl table put v to daemon
	equal 'the value on host 3' module "$(on 3 ringctl table get v from)"
	equal 'the value on host 1' daemon "$(on 1 ringctl table get v to)"
}

run_cases "$@"
