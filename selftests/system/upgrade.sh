#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Upgrade and downgrade of two hosts, with the files that the other release has written. KTAP.
# Run on the module or on dmring-host: upgrade.sh RELEASED-TREE
#
#                  host 1       host 2
#   1. write       released     released     dmring.conf, key, functions.d, state files, a table
#      -- power cut --                       and the functions' table
#   2. read, write current      current
#      -- power cut --
#   3. read        current      released     the two releases form one ring
#
# Each host runs ringd, the keeper of "ringctl table up", an instance of a function, and a gateway.
# Without the module, it also runs the dmring-host of its release.

set -u
. "$(dirname "$0")/../lib/netns.sh"
cd "$root" || exit
old=$1
# 488c9bd has the services at the top of its tree, and the first formats of all files.
if [ -d "$old/services" ]; then old_services=$old/services old_formats=2; else old_services=$old old_formats=1; fi
declare -A bin=()	# the directory of each host's programs

# Copies in memory start much faster than files of the host.
install_programs() {
	install -D -t "$tmp/released/bin" "$old/ctl/ringctl" "$old_services"/{ringd/ringd,ringapp/ringapp} \
		"$old_services"/functions/{ringd-agent,ringd-guard,ringctl-run} &&
		install -D -t "$tmp/current/bin" ctl/ringctl host/dmring-host services/{ringd/ringd,ringapp/ringapp,tables/cli/ringctl-table} \
			services/functions/{ringd-agent,ringd-guard,ringctl-run} &&
		install -t "$tmp" selftests/services/functions/worker || return
	[ ! -e "$old/host" ] || install -t "$tmp/released/bin" "$old"/{host/dmring-host,services/tables/cli/ringctl-table}
}

ctl() { DMRING_RUN_DIR=$tmp/h$1/state "${bin[$1]}/ringctl" -n "h$1" "${@:2}"; }	# HOST ARGUMENT...

configure() {
	local h options='dead 10000'
	! on_daemon || options='dead 5000 insecure'	# The machine's own kernel may lack WireGuard.
	(umask 077; "$tmp/released/bin/ringctl" key >"$tmp/key") || return
	for h in 1 2; do
		mkdir -p "$tmp/h$h/dmring/functions.d"
		cat >"$tmp/h$h/conf" <<-CONF
			ring fleet scope network order safe key $tmp/key functions group www-data mode 0660 $options
			peer fleet node 1 addr 10.9.0.1:7700
			peer fleet node 2 addr 10.9.0.2:7700
			table fleet keep $tmp/h$h/table.db
		CONF
		echo "run fleet filed count 1 hosts 1 env 'A=b c' -- sleep 7001" >"$tmp/h$h/dmring/functions.d/a.conf"
	done
}

boot() {	# RELEASE-OF-HOST-1 RELEASE-OF-HOST-2
	local h
	for h in 1 2; do
		bin[$h]=$tmp/${!h}/bin
		DMRING_HOST_PROGRAM=${bin[$h]}/dmring-host must daemon_start $h
		member $h ringd$h "${bin[$h]}/ringd" -c "$tmp/h$h/conf" -d "$tmp/h$h/state"
		member $h gateway$h "${bin[$h]}/ringapp" fleet open listen "10.9.0.$h:7780"
	done
	for h in 1 2; do
		until_true 120 ctl $h ring wait fleet timeout 5 >/dev/null 2>&1 || bad "host $h: $(<"$tmp/ringd$h")"
		member $h keeper$h "${bin[$h]}/ringctl" table up "$tmp/h$h/conf"
	done
	eventually 120 output_has 'keepers 2' ctl 1 table show fleet timeout 5
	eventually 120 output_has '\},\{' ctl 1 -j run fleet hosts
}

# is_stored TEXT: in the table files of both hosts
is_stored() {
	local h
	for h in 1 2; do
		[[ $(ctl $h table export fleet file "$tmp/h$h/table.db" 2>&1) = *"$1"* ]] || return
	done
}

has_stored_functions() {
	local h
	for h in 1 2; do
		[ "$(ctl $h table export fleet.run prefix function/ file "$tmp/h$h/state/fleet.run.db" 2>&1 | grep -c stable)" = 2 ] || return
	done
}

# The random IDs of the hosts and of the rings. A ringd that ignored its state file would draw new ones.
identities() { grep -E '^(id|birth) ' "$tmp"/h[12]/state/fleet{,.run}.state; }

# stderr would only get the shell's notices of killed jobs.
power_cut() {
	local h
	for h in 1 2; do
		unplug $h
	done
	for h in 1 2; do
		eventually 60 kill_all $h
		unset "daemon_of[$h]"
	done
	jobs_stop
	hosts_stop
	must hosts_start 2
} 2>/dev/null

kill_all() {	# HOST; true when none is left
	ip netns pids "h$1" | xargs -r kill -KILL 2>/dev/null
	[ -z "$(ip netns pids "h$1")" ]
}

# The definitions and revisions, as stored. A changed revision hash would restart every instance.
definitions() {
	ctl "$1" table list fleet.run prefix function/ && ctl "$1" table list fleet.run prefix revision/
}

is_stable() { [ "$(definitions 1 | grep -c 'function/.*stable')" = 2 ]; }

# After a restart: everything that the previous stage has left
check_files() {
	local h view
	for h in 1 2; do
		view=$(of_ring $h fleet view)
		[ "$view" -gt "$last_view" ] || bad "host $h is in view $view after view $last_view"
		equal "the table on host $h" "$entries" "$(ctl $h -j table list fleet)"
		succeeds ctl $h run fleet wait timeout 300
		equal "the functions on host $h" "$functions" "$(definitions $h)"
		eventually 60 output_is open on $h curl -sS -m 30 "http://10.9.0.$h:7780/fleet/shop/"
	done
	equal 'the IDs in the state files' "$ids" "$(identities)"
	last_view=$view
}

needs_users || skip_all
plan 3
must install_programs
must configure
must hosts_start 2

boot released released
shop=(run fleet shop count 1 hosts 2 steady 0.1 start 120 at http://127.0.0.1:8000 health /up
	env PORT=8000 env ANSWER=open dir /run version 1.2 files 100 -- "$tmp/worker" "$tmp")
succeeds ctl 1 "${shop[@]}"
succeeds ctl 1 run fleet wait timeout 300
succeeds ctl 1 table put fleet text 'grün'
succeeds ctl 2 table put fleet bytes - < <(printf '\0\377')
entries=$(ctl 1 -j table list fleet)
matches 'the table' '"key":"bytes".*AP8=.*"key":"text","value":"grün"' "$entries"
until_true 120 is_stable || bad "the functions do not become stable: $(definitions 1)"
functions=$(definitions 1)
last_view=$(of_ring 1 fleet view)
ids=$(identities)
equal 'the number of IDs' 8 "$(grep -cv ' 0$' <<<"$ids")"
eventually 60 is_stored AP8=
eventually 60 has_stored_functions
verdict 'the released programs write their files'

power_cut
boot current current
check_files
succeeds ctl 1 "${shop[@]}"
equal 'the same definition from the current ringctl' "$(cut -d' ' -f2- <<<"$functions")" "$(definitions 1 | cut -d' ' -f2-)"
functions=$(definitions 1)
succeeds ctl 1 table put fleet newer upgraded
entries=$(ctl 1 -j table list fleet)
eventually 60 is_stored upgraded
verdict 'the current programs read the configuration, state files, table and functions of the release'

power_cut
if [ $old_formats = 1 ]; then
	# Host 1 has seen both hosts upgraded, so it would reject the released one.
	sed -i 's/^ring fleet /&auth optional /' "$tmp/h1/conf"
	# The released keepers cannot read format 2. They get the tables from host 1.
	succeeds rm "$tmp"/h2/{table.db,state/fleet.run.db}
fi
boot current released
check_files
verdict 'a released host reads the current state files, and works with a current host'
power_cut
finish
