# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2154 # variables of "run"
#
# The hosts of "run" as namespaces, each with its own dmring-host, name, network, /run and
# /var/lib. The file $vm_dir/HOST has the daemon's process ID, by which rig.py enters the host.

# shellcheck source=selftests/lib/testbed.sh
. selftests/lib/testbed.sh

vm_dir=/run/native/hosts
export VM_OUT=$vm_dir/out

network_start() {
	mkdir -p $VM_OUT $vm_dir/run || return
	chmod 777 $VM_OUT || return

	bridge_commands | ip -batch - || return
	ip addr add 10.77.0.254/24 dev br0
}

in_network() { "$@"; }

boot() {
	ip netns add "h$1" || return
	cable_commands "$1" "h$1" | ip -batch - || return
	address_commands "10.77.0.$1/24" | ip -n "h$1" -batch - || return

	nsenter --net="/run/netns/h$1" unshare --mount --uts sh -e <<-EOT || return
		hostname vm$1
		mount -t tmpfs -o mode=755 lib /var/lib
		mkdir /var/lib/nginx
		mount -t tmpfs -o mode=755 run $vm_dir/run
		for shared in checkout native; do
			mount --mkdir --rbind /run/\$shared $vm_dir/run/\$shared
		done
		mount --no-mtab --move $vm_dir/run /run
		selftests/harness/native/daemon
	EOT
	ip netns pids "h$1" >"$vm_dir/$1"
}

# The link goes first, so that the other hosts get no reset.
power_off() {
	local pids
	ip link del "p$1" || return
	while pids=$(ip netns pids "h$1") && [ -n "$pids" ]; do
		# shellcheck disable=SC2086 # a list of words; some may have ended since
		kill -KILL $pids 2>/dev/null
	done
	ip netns del "h$1"
}

# shut_down HOSTS STATUS: selftests/harness/native/run ends the daemons, and checks their logs
shut_down() { return "$2"; }
