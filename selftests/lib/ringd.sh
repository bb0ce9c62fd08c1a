# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
#
# ringd on the hosts of netns.sh, with the ring "v". The ringd of host i is the background process
# "ringdi". It reads $tmp/conf, and has its state and its socket in $tmp/statei.

# shellcheck source=selftests/lib/netns.sh
. "${BASH_SOURCE[0]%/*}/netns.sh"
ringd=$root/services/ringd/ringd
order=total
quorum=dynamic	# empty for the default of dmring.conf

# set_keys KEY…: writes the key file $tmp/key
set_keys() { (umask 077; printf '%s\n' "$@" >"$tmp/key"); }

# conf N OPTIONS…: writes the file for hosts 1 to N. The option "keyed" encrypts the ring with
# $tmp/key, which is created if it does not exist. $port_step gives each host its own port.
# The machine's own kernel may lack WireGuard, so on dmring-host the key only authenticates, unless
# the options have "encrypt tls". $quorum is the rule, unless the options name one.
conf() {
	local h options
	options="insecure $(small_log "${@:2}")"
	[[ -z $quorum || $options = *quorum* ]] || options+=" quorum $quorum"
	if [[ $options = *keyed* ]]; then
		[ -e "$tmp/key" ] || set_keys "$(ringctl key)"
		if ! on_daemon || [[ $options = *encrypt* ]]; then
			options=${options#insecure }
		fi
	fi
	echo "ring v scope network order $order ${options/keyed/key $tmp/key}"
	for ((h = 1; h <= $1; h++)); do
		echo "peer v node $h addr 10.9.0.$h:$((7700 + h * ${port_step:-0}))"
	done
} >"$tmp/conf"

# ringd_start HOST…: $conf_file selects another configuration file
ringd_start() {
	local h
	for h; do
		[ ! -e "$tmp/ringd$h" ] || cat "$tmp/ringd$h" >>"$tmp/earlier$h"
		member "$h" "ringd$h" "$ringd" -c "${conf_file:-$tmp/conf}" -d "$tmp/state$h"
	done
}

ringd_kill() { kill_member KILL "${@/#/ringd}"; }	# HOST…
ringd_restart() { ringd_kill "$@"; ringd_start "$@"; }	# HOST…

# ringd_form N OPTIONS…: starts N hosts with ringd, and waits until they form the ring
ringd_form() {
	must hosts_start "$1"
	conf "$@"
	# shellcheck disable=SC2046 # numbers
	ringd_start $(seq "$1")
	expect_ring "$(seq -s' ' "$1")"
}

power_off() {	# HOST…
	local h
	for h; do
		ringd_kill "$h"
		host_dies "$h"
	done
}

power_on() {	# HOST…
	local h
	for h; do
		must host_start "$h"
		ringd_start "$h"
	done
}

# ctl HOST ARGUMENT…: runs ringctl on HOST, where it finds that host's ringd
ctl() { DMRING_RUN_DIR=$tmp/state$1 on "$1" ringctl "${@:2}"; }

# try_reload HOST: returns when ringd has applied or rejected its configuration file
try_reload() { on "$1" "$ringd" -r -d "$tmp/state$1"; }

reload() {	# HOST…
	local h
	for h; do
		succeeds try_reload "$h"
	done
}

# in_view HOST "NODES" [RING]: HOST is in a view of exactly these nodes, with quorum and with all
# links up
in_view() {
	output_has '"quorum":true' on "$1" ringctl -j view show "${3:-v}" &&
		[[ $output = *'"phase":"run"'* ]] &&
		[ "$(grep -oE '"node":[0-9]+' <<<"$output" | cut -d: -f2 | paste -sd' ')" = "$2" ] &&
		state_is "$1" "${3:-v}" closed
}

# expect_ring "HOSTS": these hosts form a ring, and are in the same view
expect_ring() {
	local h
	for h in $1; do
		eventually 30 in_view "$h" "$1"
		eventually 30 share_view "$h" "${1%% *}"
	done
}
share_view() { output_is "$(of_ring "$1" v view)" of_ring "$2" v view; }	# HOST HOST

# listen HOST…: attaches the only member of each host, which prints the messages to $tmp/heardHOST
listen() {
	local h
	for h; do
		member "$h" "heard$h" ringctl recv v
		eventually 20 members_are "$h" v 1
	done
}

# expect_delivery RING COUNT FROM TO…: COUNT messages from one host reach the others intact
expect_delivery() {
	local h receivers=("${@:4}")
	for h in "${receivers[@]}"; do
		receiver "$h" "recv$h" -s 1 -c "$2" -t 60 "$1"
	done
	sender "$3" send -s 0 -c "$2" -l 3000 -t 60 "$1"
	ended send "${receivers[@]/#/recv}"
	for h in "${receivers[@]}"; do
		matches "$1 on host $h" " received $2 lost 0 " "$(result "recv$h")"
	done
}

# expect_log HOST PATTERN: waits for a line in the log of the running ringd
expect_log() { expect_output "ringd$1" "$2"; }

# founded_nothing HOST: no ring of the running ringd has had a view without another host
founded_nothing() { lacks "log of host $1" 'view [0-9]+: host [0-9]+$' "$(<"$tmp/ringd$1")"; }

# expect_states HOST "NODE:STATE…": waits until "ringctl host show" has these states
expect_states() { eventually 60 output_is "$2" states "$1"; }
states() { ctl "$1" host show v | awk 'NR > 1 { printf "%s%s:%s", (NR > 2 ? " " : ""), $2, $4 }'; }

# expect_shown RING PATTERN HOST…: waits until "ringctl ring show", joined into one line, matches
expect_shown() {
	local h
	for h in "${@:3}"; do
		eventually 60 output_has "$2" shown "$h" "$1"
	done
}
shown() { ctl "$1" ring show "$2" 2>&1 | paste -sd' '; }	# HOST RING

# expect_health HOST PATTERN [STATUS]: waits for that report of "ringctl health"; sets $output
expect_health() { eventually 60 health_is "$@"; }
health_is() {
	local status
	output=$(ctl "$1" health 2>&1)
	status=$?
	echo "status $status: $output"
	[ $status = "${3:-$status}" ] && has_line "$2" <<<"$output"
}

# votes_of HOST RING…: the lines of the state files that change only when a view change begins
votes_of() {
	local ring
	for ring in "${@:2}"; do
		grep -E '^(view|promised) ' "$tmp/state$1/$ring.state"
	done
}

show_logs() {
	local h
	for ((h = 1; h <= hosts; h++)); do
		sed "s/^/# host $h: /" "$tmp/earlier$h" "$tmp/ringd$h" 2>/dev/null
	done
}
