# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # the variables of rolling.sh
#
# The hosts of rolling.sh on dmring-host. Each has its own network and mounts. They share /etc.

# shellcheck source=selftests/lib/netns.sh
. "${BASH_SOURCE[0]%/*}/../../lib/netns.sh"
logs=$tmp network=10.9.0 pause_ms=20
init_options=(encrypt tls)	# The machine's own kernel may lack WireGuard.

enter() { nsenter --target "${pid[host$1]}" --net --mount --wd "${@:2}"; }	# HOST COMMAND…

boot_hosts() {
	local h
	DMRING_HOST_PROGRAM=$work/released/usr/local/bin/dmring-host must hosts_start 3
	must mkdir /run/dmring

	for h in 1 2 3; do
		# shellcheck disable=SC2016 # for the inner shell
		member $h "host$h" unshare --mount sh -ec '
			for dir in /usr/local /var/lib /run/dmring; do mount -t tmpfs -o mode=755 host $dir; done
			echo booted
			exec sleep infinity'
		expect_output "host$h" booted
	done
}

install_module() { :; }

# The keepers are not among the restarted units, so they outlive their daemon.
reload_host() {	# HOST RELEASE
	succeeds at "$1" ringctl host drain fleet timeout 120
	succeeds at "$1" "$services" stop functions ringd
	DMRING_HOST_PROGRAM=$work/$2/usr/local/bin/dmring-host must daemon_start "$1"
	succeeds at "$1" "$services" start ringd functions
	succeeds at "$1" "$services" reload tables

	expect_progress
	succeeds at "$1" "$services" restart tables
}

halt_hosts() { daemon_stop 1 2 3; }
