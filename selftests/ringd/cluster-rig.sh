# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of the test script and lib/netns.sh
#
# Helpers that run ringd on several hosts in one guest, with the ring "v"

declare -A about=()
each=${VIEWS_EACH:-400}

# Writes the configuration file that all hosts share
conf() {	# N OPTIONS…
	local n=$1 h
	shift
	{
		echo "ring v scope network ${secrecy:-insecure} order $order $*"
		for ((h = 1; h <= n; h++)); do
			echo "peer v node $h addr 10.9.0.$h:$((7700 + h * ${port_step:-0}))"
		done
	} >"$tmp/conf"
}

ringd_start() {	# HOST…
	local h
	for h; do
		[ ! -e "$tmp/ringd$h" ] || cat "$tmp/ringd$h" >>"$tmp/was$h"
		member "$h" "ringd$h" "$net_root/services/ringd/ringd" -c "${file:-$tmp/conf}" -d "$tmp/state$h"
	done
}

ringd_kill() {	# HOST…
	local h
	for h; do
		kill_member KILL "ringd$h"
	done
}

# in_view HOST HOSTS: HOST is in a view of exactly HOSTS, with quorum and with all links up
in_view() {
	local shown_json
	shown_json=$(on "$1" ringctl -j view show v 2>/dev/null) || return
	[[ $shown_json = *'"quorum": '*true* || $shown_json = *'"quorum":true'* ]] || return
	[[ $shown_json = *'"phase": '*run* || $shown_json = *'"phase":"run"'* ]] || return
	[ "$(grep -oE '"node": ?[0-9]+' <<<"$shown_json" | grep -oE '[0-9]+' | paste -sd' ')" = "$2" ] &&
		state_is "$1" v closed
}

# expect_ring "HOSTS": these hosts form a ring, and are in the same view
expect_ring() {
	local h
	for h in $1; do
		until_true 30 in_view "$h" "$1" ||
			bad "host $h is not in a ring of $1: $(on "$h" ringctl view show v 2>&1); $(tail -n 3 "$tmp/ringd$h")"
	done
	for h in $1; do
		equal "view of host $h" "$(of_ring "${1%% *}" v view)" "$(of_ring "$h" v view)"
	done
}

ringd_form() {	# N OPTIONS…
	local n=$1
	shift
	must hosts_start "$n"
	conf "$n" "$@"
	# shellcheck disable=SC2046 # numbers
	ringd_start $(seq "$n")
	expect_ring "$(seq -s' ' "$n")"
}

journals() {
	local h
	for ((h = 1; h <= hosts; h++)); do
		sed "s/^/# host $h: /" "$tmp/was$h" "$tmp/ringd$h" 2>/dev/null
	done
}

has_logged() { grep -qE -- "$2" "$tmp/ringd$1"; }	# HOST PATTERN

reload() {	# HOST…
	local h
	for h; do
		kill -HUP "${pid[ringd$h]}"
	done
}

has_no_ring() { ! on "$1" ringctl ring show "$2" >"$tmp/out" 2>&1; }	# HOST RING

# host_cmd HOST ARGS…: runs "ringctl host" against the ringd of HOST
host_cmd() {
	local host=$1
	shift
	DMRING_RUN_DIR=$tmp/state$host on "$host" ringctl host "$@"
}

states() { host_cmd "$1" show v | awk 'NR > 1 { printf "%s%s:%s", (NR > 2 ? " " : ""), $2, $4 }'; }
states_are() { [ "$(states "$1")" = "$2" ]; }
