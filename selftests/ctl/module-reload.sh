#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# "ringctl module reload" without systemd, in a guest. system/install/reload.sh has systemd and DKMS.
#
#   h1: the module, which is reloaded      h2, h3: a container, or hosts on dmring-host
#
# shellcheck disable=SC2317 # cases are called by name

. "$(dirname "$0")/../lib/ringd.sh"
ledger=$root/selftests/ulib/connect/ledger
idle=$root/selftests/ulib/connect/idle
installed=$tmp/root/lib/modules/$(uname -r)/dmring.ko
parameters=/sys/module/dmring/parameters
export MODPROBE_OPTIONS="-d $tmp/root"
options=/run/modprobe.d/dmring.conf

# The directory gets a new number whenever the module is loaded.
instance() { stat -c %i /sys/module/dmring; }

start() {
	must install -D "${DMRING_MODULE:-$root/kmod/dmring.ko}" "$installed"
	must depmod -b "$tmp/root" 2>/dev/null
	must install -D /dev/null $options
	defer rm $options
	must hosts_start 3
	before=$(instance)
}

was_reloaded() { [ "$(instance)" != "$before" ]; }

# expect_progress NAME: that ledger gets further messages confirmed
expect_progress() { eventually 60 has_lines $(($(grep -c confirmed "$tmp/$1") + 3)) "$1" confirmed; }

settings() {
	on 1 ringctl ring show r | grep -E '^ring |^\s+(log|owner) '
	on 1 ringctl service reserved
	on 1 ringctl group show
	on 1 ringctl container show
	cat $parameters/user_memory_mib
}

about[restores]='rings, names, parameters and containers return, and so do programs, tables and events'
t_restores() {
	local saved
	start
	must on 1 ringctl ring add r log 2M slow block mode 0660 owner 0 group 33
	must on 1 ringctl service reserve r secret user 1000
	must on 1 ringctl group add r billing prefix orders. topic refund
	must on 1 ringctl container add netns h2
	echo 77 >$parameters/user_memory_mib
	echo 'options dmring userns_max_rings=5' >$options
	saved=$(settings)

	must on 1 ringctl ring add t order safe log 1M
	member 1 events ringctl monitor
	member 1 keeper ringctl table keep t "$tmp/table"
	member 2 program "$ledger" r 2
	expect_progress program
	eventually 60 output_has 'keepers 1' on 1 ringctl table show t
	succeeds on 1 ringctl table put t key value

	refused 0 'back in service' ctl 1 module reload
	succeeds was_reloaded
	equal 'the settings' "$saved" "$(settings)"
	equal "modprobe's parameter" 5 "$(<$parameters/userns_max_rings)"
	expect_progress program
	eventually 60 output_is value on 1 ringctl table get t key

	expect_output events 'was reloaded'
	succeeds on 1 ringctl ring add later log 1M
	expect_output events later
}

about[jobs]='the reload waits for jobs, and fails at its timeout unless it is forced'
t_jobs() {
	start
	must on 1 ringctl ring add r log 1M
	member 1 worker ringctl serve r parallel 1 service mail \
		sh -c "until [ -e $tmp/open ]; do sleep 0.1; done; cat >>$tmp/done; echo >>$tmp/done"
	eventually 60 output_has mail on 1 ringctl service show r
	must on 1 sh -c 'seq 5 | ringctl send r service mail'

	refused 1 'service "mail": 5 waiting' ctl 1 module reload timeout 1
	succeeds fails was_reloaded
	must on 1 sh -c 'echo 6 | ringctl send r service mail'

	touch "$tmp/open"
	succeeds ctl 1 module reload
	succeeds was_reloaded
	equal 'the finished jobs' 6 "$(grep -c . "$tmp/done")"

	member 1 successor ringctl serve r service mail sleep 600
	eventually 60 output_has mail on 1 ringctl service show r
	must on 1 sh -c 'echo 7 | ringctl send r service mail'
	refused 0 'reloading without these jobs' ctl 1 module reload timeout 10 force
}

# Like the systemd unit, it has a monitor process without CAP_NET_ADMIN.
about[gateway]='a gateway with a table releases the module, and returns'
t_gateway() {
	local curl=(on 1 curl -fsS --noproxy '*' 'http://127.0.0.1:7780/?ready')
	start
	must on 1 ringctl ring add r log 1M mode 0666
	must on 1 ringctl ring add t order safe log 1M mode 0666
	member 1 gateway setpriv --bounding-set -net_admin services/ringapp/ringapp ring r table t
	eventually 60 "${curl[@]}"

	succeeds ctl 1 module reload
	succeeds was_reloaded
	eventually 60 "${curl[@]}"
}

# new_cgroup: creates $cgroup
new_cgroup() {
	cgroup=/sys/fs/cgroup/programs
	echo +cpu >/sys/fs/cgroup/cgroup.subtree_control
	must mkdir $cgroup
	defer eventually 60 rmdir $cgroup
}

# The limit makes the connections stand still for longer than the reload waits for an idle program.
about[throttled]='the reload waits for connections with a CPU limit'
t_throttled() {
	start
	new_cgroup
	must on 1 ringctl ring add r log 1M
	member 1 program "$idle" r /dev/dmring 3 0
	expect_output program attached
	echo "${pid[program]}" >$cgroup/cgroup.procs
	echo 1000 1000000 >$cgroup/cpu.max

	spawn reload ctl 1 module reload
	eventually 120 fails members_are 1 r 3
	sleep 8
	echo max >$cgroup/cpu.max

	ended reload
	succeeds was_reloaded
	eventually 60 members_are 1 r 3
}

# expect_refusal NAME CAUSE: the reload names that process, and leaves the member "receiver" alone
expect_refusal() {
	refused 1 "process ${pid[$1]} \\(.*\\) keeps /dev/dmring open: $2" ctl 1 module reload
	refused 1 'no ring was deleted' ctl 1 module reload force
	succeeds ctl 1 send r <<<"$2"
	expect_output receiver "$2"
}

about[pinned]='a program that cannot close the device is named before a ring is deleted'
t_pinned() {
	start
	new_cgroup
	must on 1 ringctl ring add r log 1M
	member 1 receiver ringctl recv r
	member 1 program "$idle" r /dev/dmring 1 0
	eventually 60 members_are 1 r 2

	kill -STOP "${pid[program]}"
	expect_refusal program 'it is stopped'
	kill -CONT "${pid[program]}"

	echo "${pid[program]}" >$cgroup/cgroup.procs
	echo 1 >$cgroup/cgroup.freeze
	eventually 60 grep -qx 'frozen 1' $cgroup/cgroup.events
	expect_refusal program 'its cgroup is frozen'
	echo 0 >$cgroup/cgroup.freeze

	spawn holder sleep infinity 3<>/dev/dmring
	expect_refusal holder 'it is not attached'
	succeeds fails was_reloaded
}

# Like a container, it has a device node of its own.
open_until_refused() {
	cp -a /dev/dmring "$tmp/node"
	for _ in {1..1000}; do
		: 3<>"$tmp/node" || return
		sleep 0.1
	done
}

about[deaf]='a member that ignores the deletion of its ring is named, and the host is restored'
t_deaf() {
	start
	must on 1 ringctl ring add r log 1M
	member 1 program "$ledger" r 1
	member 1 holder "$idle" r /dev/dmring 0 1
	expect_progress program
	expect_output holder attached
	spawn opener open_until_refused

	refused 1 "process ${pid[holder]} \\(.*\\) keeps .* ignores the deletion" ctl 1 module reload
	succeeds fails was_reloaded
	expect_output opener 'No such device'
	expect_progress program
}

about[options]='with an invalid option for modprobe, the host is restored; "force" deletes foreign rings'
t_options() {
	start
	must on 1 ringctl ring add r log 1M
	must on 2 ringctl ring add other log 1M
	member 2 foreign "$ledger" other 2
	expect_progress foreign
	echo 78 >$parameters/user_memory_mib
	echo 'options dmring user_memory_mib=2G' >$options

	refused 1 'rejects its options' ctl 1 module reload force
	succeeds was_reloaded
	succeeds on 1 ringctl ring show r
	equal 'the parameter' 78 "$(<$parameters/user_memory_mib)"
}

about[checks]='nothing changes if the new module is unusable, or if a ring would not return'
t_checks() {
	start
	must on 1 ringctl ring add r log 1M
	member 1 receiver ringctl recv r
	eventually 60 members_are 1 r 1

	must on 2 ringctl ring add other log 1M
	must host_ring 1 static 2
	refused 1 'ring "other" of the network namespace /run/netns/h2' ctl 1 module reload
	refused 1 'no ringd manages ring "static"' ctl 1 module reload
	refused 1 'only root' "${as_nobody[@]}" ctl/ringctl module reload

	echo damaged >"$installed"
	refused 1 'kernel rejects' ctl 1 module reload force
	MODPROBE_OPTIONS="-d $tmp" refused 1 'no module is installed' ctl 1 module reload
	succeeds members_are 1 r 1
}

# Hosts 2 and 3 must outlive the module.
start_cluster() {
	local h
	conf 3 quorum majority dead $((3000 * slower))
	for h in 2 3; do
		member $h "daemon$h" host/dmring-host serve @other
		DMRING_HOST=@other eventually 60 on $h ringctl ring show
		DMRING_HOST=@other ringd_start $h
	done

	start_ringd="$ringd -c $tmp/conf -d $tmp/state1 >>$tmp/ringd1 2>&1 & echo \$! >$tmp/pid"
	stop_ringd="kill \$(cat $tmp/pid); while [ -e /proc/\$(cat $tmp/pid)/exe ]; do sleep 0.1; done"
	on 1 sh -c "$start_ringd"
	defer sh -c "$stop_ringd"

	# On the debug kernel, programs that retry their attach would starve the first view change.
	eventually 120 in_view 1 '1 2 3'
	member 1 ledger1 "$ledger" v 1
	for h in 2 3; do
		DMRING_HOST=@other member $h "ledger$h" "$ledger" v $h
	done
	expect_progress ledger1
}

reload_host() { ctl 1 module reload stop "$stop_ringd" start "$start_ringd" "$@"; }

about[cluster]='a host leaves its cluster without loss, and does not leave if the majority needs it'
t_cluster() {
	local h
	start
	start_cluster
	must on 1 ringctl service reserve v secret user 1000
	must on 1 ringctl group add v billing topic refund
	refused 1 'cannot stop ringd' ctl 1 module reload

	succeeds reload_host
	succeeds was_reloaded
	matches 'the reserved names' secret "$(on 1 ringctl service reserved v)"
	matches 'the queue groups' billing "$(on 1 ringctl group show v)"
	for h in 1 2 3; do
		expect_progress ledger$h
		kill_member USR1 ledger$h
		expect_output ledger$h '^done'
	done
	eventually 60 awk -f "$ledger.awk" "$tmp"/ledger{1,2,3}
	lacks 'the readers on the other hosts' '^gap' "$(cat "$tmp"/ledger{2,3})"

	before=$(instance)
	kill_member KILL ringd3 daemon3
	eventually 120 in_view 1 '1 2'
	output=$(<"$tmp/pid")
	refused 1 'no majority without this host' reload_host
	succeeds fails was_reloaded
	equal 'its ringd' "$output" "$(<"$tmp/pid")"
}

run_cases "$@"
