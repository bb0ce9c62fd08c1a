#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# A mock of systemctl for a host of rolling.sh. The commands are those of the units.
#
#   services.sh start|stop|restart|reload UNIT…    UNIT is ringd, functions or tables
#   services.sh run NAME COMMAND…                  starts any other program
#   services.sh kill SIGNAL NAME…
#
# The output of a program is in $LOGS/NAME.$HOST, and its process ID in $LOGS/NAME.$HOST.pid.

# shellcheck source=selftests/lib/nap.sh
. "${0%/*}/../../lib/nap.sh"
declare -A commands=([ringd]='ringd -R' [functions]='ringd -F' [tables]='ringctl table up /etc/dmring.conf')

pid_of() { echo "$(<"$LOGS/$1.$HOST.pid")"; }

run() {	# NAME COMMAND…
	setsid "${@:2}" </dev/null >>"$LOGS/$1.$HOST" 2>&1 &
	echo $! >"$LOGS/$1.$HOST.pid"
}

# await WHAT COMMAND…
await() {
	local i
	for ((i = 0; i < 3000; i++)); do
		! "${@:2}" &>/dev/null || return 0
		nap 0.1
	done
	echo "timed out waiting for $1" >&2
	return 1
}

is_gone() { [ ! -e "/proc/$1/exe" ]; }

# systemd starts the other units only when ringd is ready.
start() {
	# shellcheck disable=SC2086 # a list of words
	run "$1" ${commands[$1]}
	[ "$1" != ringd ] || await 'the start of ringd' ringctl host show config
}

stop() {
	is_gone "$(pid_of "$1")" || send TERM "$1" || return
	await "the end of $1" is_gone "$(pid_of "$1")"
}

restart() { stop "$1" && start "$1"; }
reload() { send HUP "$1"; }
send() { kill "-$1" "$(pid_of "$2")"; }	# SIGNAL NAME

case $1 in
run)	run "${@:2}" ;;
kill)	for name in "${@:3}"; do send "$2" "$name" || exit; done ;;
*)	for name in "${@:2}"; do "$1" "$name" || exit; done ;;
esac
