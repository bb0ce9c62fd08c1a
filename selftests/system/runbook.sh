#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# The operations runbook (Documentation/user/operations.rst) as a test, with one result for each
# section that has commands. Runs in a guest that has the module loaded.
#
#   host-1# COMMAND      runs on host 1, and must print the lines below it; "..." matches anything
#   admin# COMMAND       the same, on a machine that reaches all hosts by ssh
#   .. run: COMMAND      a comment that readers do not see. It sets up the hosts or injects a fault,
#                        with the functions of lib/netns.sh and this file.
#
# Mocks replace ssh and systemctl. "show" commands are repeated for up to 30 s until they match.

set -u
. "$(dirname "$0")/../lib/ringd.sh"
. "$here/manual.sh"
cd "$root" || exit
page=Documentation/user/operations.rst
bin=$tmp/.bin	# the mocks, which outlast the clean-up after each section

# Installs the host names of the runbook, and the mocks
prepare() {
	local i
	unlock_hosts_file
	for i in 1 2 3 4; do
		echo "10.9.0.$i host-$i"
	done >>/etc/hosts
	mkdir "$bin"
	cat >"$bin/ssh" <<-'EOT'
		#!/bin/sh
		host=$1
		shift
		export DMRING_RUN_DIR="${0%/.bin/ssh}/run${host#host-}"
		exec ip netns exec "h${host#host-}" "$@"
	EOT
	cat >"$bin/systemctl" <<-'EOT'
		#!/bin/bash
		dir=$DMRING_RUN_DIR
		case $* in
		"enable --now ringd")
			mkdir -p "$dir"
			ringd -d "$dir" >>"$dir/journal" 2>&1 </dev/null &
			echo $! >"$dir/pid"
			# The real unit is ready once the rings exist.
			timeout 30 bash -c "until ringctl ring show fleet; do sleep 0.1; done" >/dev/null 2>&1 ;;
		"restart ringd")
			kill "$(cat "$dir/pid")"
			tail --pid="$(cat "$dir/pid")" -f /dev/null
			systemctl enable --now ringd ;;
		"reload ringd") ringd -r ;;
		*) exit 1 ;;
		esac
	EOT
	chmod +x "$bin/ssh" "$bin/systemctl"
	export PATH=$bin:$PWD/examples:$PWD/services/ringd:$PATH
}

# conf N: runs the guide's "ringctl init" for N hosts. Only a guest is sure to have WireGuard.
conf() {
	local command
	command=$(sed -n "/^    ringctl init /s/host-1 host-2 host-3/$(seq -s ' ' -f host-%g "$1")/p" \
		Documentation/user/clusters.rst)
	rm -f /etc/dmring.{conf,key}

	$command encrypt wireguard >/dev/null && sed -i '/^ring fleet /s/$/ insecure/' /etc/dmring.conf
}

# all_run N COMMAND…: runs it on hosts 1 to N, then waits until all links are up
all_run() {
	local i n=$1
	shift
	for ((i = 1; i <= n; i++)); do
		run_on "host-$i" "$*" || return
	done >"$tmp/up" 2>&1
	for ((i = 1; i <= n; i++)); do
		run_on "host-$i" "ringctl ring wait fleet timeout 60" || return
	done
}

# ring_of N: a ring of N hosts that ringd manages
ring_of() {
	hosts_start "$1" && conf "$1" && all_run "$1" systemctl enable --now ringd &&
		wait_for_view 1 "$(seq -s, "$1")"
}

# keyed_ring_of N: the same, encrypted
keyed_ring_of() {
	hosts_start "$1" && conf "$1" && sed -i 's/ insecure$//' /etc/dmring.conf &&
		all_run "$1" systemctl enable --now ringd
}

# static_ring_of N: a ring without ringd
static_ring_of() {
	hosts_start "$1" && conf "$1" && sed -i '/^ring fleet /s/ key .*/ insecure/' /etc/dmring.conf &&
		all_run "$1" ringctl up /etc/dmring.conf
}

# wait_for_view HOST HOSTS: waits until HOST's view consists of HOSTS
wait_for_view() { until_true 60 attempt in_view "$1" "${2//,/ }" fleet; }

# until_logged HOST PATTERN: waits for a line in the journal of HOST's ringd
until_logged() { until_true 60 grep -q "$2" "$tmp/run$1/journal"; }

# host_new HOST: starts another host and adds it to the configuration file
host_new() {
	hosts=$1
	host_start "$1" && echo "peer fleet node $1 addr host-$1:7700" >>/etc/dmring.conf
}

ringds_stop() {
	local file
	for file in "$tmp"/run*/pid; do
		[ ! -e "$file" ] || kill "$(<"$file")"
	done
}

# run_on HOST COMMAND: "admin" is the initial network namespace
run_on() {
	if [ "$1" = admin ]; then
		bash -c "$2"
	else
		DMRING_RUN_DIR=$tmp/run${1#host-} ip netns exec "h${1#host-}" bash -c "$2"
	fi 2>&1
}

# prints HOST COMMAND EXPECTED
prints() {
	local out status
	out=$(run_on "$1" "$2")
	status=$?
	printf '%s\n' "$out" >"$tmp/output"
	[ $status = 0 ] && { [ -z "$3" ] || output_matches "$out" "$3"; }
}

# step HOST COMMAND EXPECTED: the host "test" is this script
step() {
	local again=
	[ "$1" != test ] || { eval "$2" || bad "$2"; return; }
	[[ ! $2 =~ ^ringctl\ [a-z]+\ show ]] || again='until_true 30'
	$again prints "$1" "$2" "$3" || bad "$1# $2: expected '$3', got '$(<"$tmp/output")'"
}

# session_of TITLE: the indented lines of the section, and its comments "run". Prose becomes empty lines.
session_of() { section_text "$page" - "$1" | sed -E 's/^\.\. run: /test# /; t; s/^   //; t; s/.*//'; }

main() {
	local title session
	local -a titles
	mapfile -t titles < <(section_titles "$page" - '^   (host-[0-9]|admin)# ')
	plan ${#titles[@]}
	must [ ${#titles[@]} -gt 0 ]
	prepare
	for title in "${titles[@]}"; do
		session=$(session_of "$title")
		if [[ $session != *keyed_ring_of* ]] || needs_guest WireGuard; then
			run_session "$session"
		fi
		[ -z "$test_bad" ] || sed 's/^/# /' "$tmp"/run*/journal
		ringds_stop
		teardown
		verdict "$title"
	done
	finish
}

main
