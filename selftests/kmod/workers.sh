#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Many workers on one host, and hosts that are short of memory or descriptors.
#
#   host 1: workers of one user <-- the cluster of "ringctl init" <-- host 2: a publisher
#
# shellcheck disable=SC2317 # cases are called by name

. "$(dirname "$0")/../lib/ringd.sh"
cgroups=/sys/fs/cgroup

# new_cgroup NAME LIMIT
new_cgroup() {
	echo +memory >$cgroups/cgroup.subtree_control
	must mkdir "$cgroups/$1"
	echo "$2" >"$cgroups/$1/memory.max"
	defer eventually 30 rmdir "$cgroups/$1"
}

in_cgroup() (echo 0 >"$cgroups/$1/cgroup.procs" && "${@:2}")	# NAME COMMAND…
peak_mib() { echo $(($(<"$cgroups/$1/memory.peak") >> 20)); }	# CGROUP
oom_kills() { grep '^oom_kill ' /proc/vmstat; }

# pool HOST COUNT: the user may be unable to enter the checkout, so it gets a descriptor
pool() {
	on "$1" prlimit --memlock=$((8 << 20)) "${as_nobody[@]}" /proc/self/fd/3 fleet "$2" 3<"$here/worker-pool"
}

# expect_news COUNT FROM: all workers of the process "pool" receive a message of host FROM
expect_news() {
	eventually 300 has_lines "$1" pool
	succeeds ctl "$2" send fleet topic news <<<hello
	ended pool
	equal 'the workers that received' "$1" "$(grep -cx hello "$tmp/pool")"
}

about[cluster]='500 workers of one user subscribe and receive, with default limits'
t_cluster() {
	needs_guest WireGuard || return
	must hosts_start 3
	succeeds ringctl init fleet 10.9.0.{1,2,3} dir "$tmp" group nogroup encrypt wireguard
	conf_file=$tmp/dmring.conf ringd_start 1 2 3
	expect_health 1 '3 of 3 hosts' 0

	spawn pool pool 1 500
	expect_news 500 2
	expect_health 1 '^HEALTHY' 0
}

# start_in_cgroup COUNT LIMIT: these workers are the first members of a network ring
start_in_cgroup() {
	local kills
	needs_guest cgroups || return
	kills=$(oom_kills)
	new_cgroup creator max
	new_cgroup workers "$2"
	must hosts_start 2
	must in_cgroup creator host_ring 1 fleet 2 log 16M mode 0666
	must host_ring 2 fleet 2 log 16M
	succeeds on 2 ringctl ring wait fleet timeout 60

	spawn pool in_cgroup workers pool 1 "$1"
	expect_news "$1" 2
	equal 'the OOM killer' "$kills" "$(oom_kills)"

	# The ring has 22 MiB, 16 MiB for requests and 4 MiB for topics.
	note "peaks: $(peak_mib workers) MiB for the workers, $(peak_mib creator) MiB for the creator"
	succeeds test "$(peak_mib workers)" -lt 16
	succeeds test "$(peak_mib creator)" -ge 42 -a "$(peak_mib creator)" -lt 46
}

about[together]='16 workers start together in 64 MiB, and the creator pays once for the ring'
t_together() { start_in_cgroup 16 64M; }

about[first]='the first connection of a host fits into 16 MiB'
t_first() { start_in_cgroup 1 16M; }

about[large_ring]='a ring that the cgroup or the host cannot hold is rejected, and kills nobody'
t_large_ring() {
	local kills available
	needs_guest 'all memory of the machine' || return
	kills=$(oom_kills)

	new_cgroup small 32M
	refused 1 'log of 131072 KiB.* out of memory' in_cgroup small ringctl ring add big log 128M
	# Its messages would fit, but not its requests.
	refused 1 'out of memory' in_cgroup small \
		ringctl ring add big log 16M scope network node 1 listen 127.0.0.1:7000 insecure

	available=$(awk '/^MemAvailable/ { print $2 }' /proc/meminfo)
	small_disk "$tmp/memory" 100%
	must fallocate -l $((available - 40000))K "$tmp/memory/filler"
	refused 1 'log of 131072 KiB.* out of memory' ringctl ring add big log 128M
	succeeds ringctl ring add small log 1M
	equal 'the OOM killer' "$kills" "$(oom_kills)"
}

# expect_rejections COUNT CAUSE: some of these workers are rejected. They and "health" say why.
expect_rejections() {
	must on 1 ringctl ring add fleet mode 0666 "${@:3}"
	expect_health 1 '^HEALTHY' 0

	spawn pool pool 1 "$1"
	eventually 300 has_lines "$1" pool
	matches 'the workers' '^failed' "$(<"$tmp/pool")"
	equal 'other causes' '' "$(grep -vE "^subscribed|$2" "$tmp/pool")"
	expect_health 1 "member was rejected .* of user 65534 .*$2" 1

	succeeds ctl 1 send fleet topic news <<<hello
	exits 1 pool
}

# restart_daemon LIMIT [OPTION…]: that of host 1, with this limit of descriptors
restart_daemon() {
	daemon_stop 1
	must on 1 prlimit --nofile="$1" selftests/harness/native/daemon "${@:2}"
	daemon_of[1]=$(daemon_in h1)
}

about[user_limit]='workers over the memory limit of their user learn that, and so does "health"'
t_user_limit() {
	local limit=/sys/module/dmring/parameters/user_memory_mib
	needs_users || return
	must hosts_start 1
	if on_daemon; then
		restart_daemon 1024 --user-memory 1M
	else
		echo 1 >$limit
		defer eval "echo 0 >$limit"
	fi
	expect_rejections 12 'user.memory'
}

about[slots]='the same if the ring has no free slot'
t_slots() {
	needs_users || return
	must hosts_start 1
	expect_rejections 6 'slots' slots 4
}

about[descriptors]='the same if the daemon is short of descriptors'
t_descriptors() {
	on_daemon || { test_skip='the module needs no descriptors'; return; }
	needs_users || return
	must hosts_start 1
	restart_daemon 1024
	expect_rejections 130 'file descriptors'
}

run_cases "$@"
