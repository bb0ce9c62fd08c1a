#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# A rolling upgrade by the steps of upgrading.rst, and the downgrade of one host. KTAP.
# The script "run" starts it: rolling.sh WORK [RELEASED-MODULE]
#
#    host 1       host 2       host 3       protocol
#    released     released     released     old        Each host has the file of "ringctl init", ringd, an
#    current      released     released     old        agent and a keeper. One runs the function "measure".
#    current      current      released     old
#    current      current      current      new        Three programs with the released library run on each
#    released     current      current      old        host throughout: ledger.c, worker.c and worker.py.
#
# daemons.sh or guests.sh provides the hosts. Both run the real programs from /usr/local.

if [ -n "${DMRING_HOST:-}" ]; then
	# shellcheck source=selftests/system/compat/daemons.sh
	. "${0%/*}/daemons.sh"
else
	# shellcheck source=selftests/system/compat/guests.sh
	. "${0%/*}/guests.sh"
fi
work=$root/$1 services=$here/services.sh
old_protocol=9 new_protocol=10
load=(ledger worker python)

at() {	# HOST COMMAND…
	enter "$1" env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin LD_LIBRARY_PATH=/usr/local/lib \
		HOST="$1" LOGS="$logs" "${@:2}"
}

next_of() { echo $(($1 % 3 + 1)); }

# As with packages, running programs keep their files, and a library with another soname stays.
install_release() {	# HOST RELEASE
	must at "$1" cp -a --remove-destination "$work/$2"/usr/local/{bin,sbin,lib} /usr/local
	install_module "$@"
}

# No host fails here, so a long "dead" costs nothing, and a busy machine excludes no host.
configure() {
	local h
	succeeds at 1 ringctl init fleet "$network".{1,2,3} dir /etc "${init_options[@]}"
	must at 1 sed -i '/^ring fleet /s/$/ functions dead 10000/; s/^#\(ring\|table\) config /\1 config /' /etc/dmring.conf

	must at 1 cp -p /etc/dmring.{conf,key} "$logs"
	for h in 2 3; do
		must at $h cp -p "$logs"/dmring.{conf,key} /etc
	done
}

start_load() {	# HOST
	local arguments=("$1" "$(next_of "$1")" "$pause_ms")
	succeeds at "$1" "$services" run ledger "$work/ledger" fleet "$1"
	succeeds at "$1" "$services" run worker "$work/worker" "${arguments[@]}"
	succeeds at "$1" "$services" run python env PYTHONPATH="$(echo "$work"/released/usr/local/lib/python3*/*)" \
		/usr/bin/python3 -B "$here/worker.py" "${arguments[@]}"
}

# successes HOST: prints how often each activity of the load has succeeded
successes() {
	(cd "$logs" && awk '/^(confirmed|called|committed) / { count[FILENAME "/" $1]++ }
		/^received / { count[FILENAME "/received-from-" $2]++ }
		END { for (name in count) print name, count[name] }' "${load[@]/%/.$1}" | sort)
}

# There are 12 activities: 4 of the ledger, 2 of the worker and 6 of Python.
has_progressed() {	# HOST EARLIER-SUCCESSES
	# shellcheck disable=SC2016 # for awk
	output_is 12 awk '$3 >= $2 + 2 { count++; next } { print "no progress:", $1 } END { print count }' \
		< <(join -a 2 -e 0 -o 0,1.2,2.2 <(echo "$2") <(successes "$1"))
}

expect_progress() {
	local h before=()
	for h in 1 2 3; do
		before[h]=$(successes $h)
	done
	for h in 1 2 3; do
		eventually 120 has_progressed $h "${before[h]}"
	done
}

# Between the installation and the reload, "ringctl health" must list what is outdated, and nothing else.
is_only_outdated() {	# HOST
	output_has '"name":"fleet.run"' at "$1" ringctl -j health &&
		! grep -oP '"cause":"(\\.|[^"])*"' <<<"$output" | grep -v 'runs an outdated'
}

is_healthy() { at "$1" ringctl health; }

# The installed ringctl calls the function with a header and a request of several records.
expect_function() {	# HOST
	# shellcheck disable=SC2016 # for the inner shell
	eventually 60 output_is "from: $1 200000" at "$1" sh -c \
		'head -c 200000 /dev/zero | ringctl call fleet service measure header from:$HOST timeout 60'
}

expect_commit() {	# HOST
	succeeds at "$1" ringctl table put config last "$test_no.$1" timeout 120
	eventually 60 output_is "$test_no.$1" at "$(next_of "$1")" ringctl table get config last
}

show_logs() {
	local file
	for file in "$logs"/{ringd,functions,tables,ledger,worker,python}.?; do
		grep -vE '^(confirmed|received|called|committed) ' "$file" | tail -n 30 | sed "s/^/# ${file##*/}: /"
	done
}

# Each stage builds on the previous ones, so the first failure ends the script.
passed() {
	[ -z "$test_bad" ] || show_logs
	note "after $SECONDS s"
	verdict "$1"
	must [ "$test_failed" = 0 ]
}

# check_cluster CONDITION PROTOCOL TITLE
check_cluster() {
	local h
	expect_progress
	succeeds at 2 ringctl run fleet restart measure
	succeeds at 3 ringctl run fleet wait timeout $((120 * slower))

	for h in 1 2 3; do
		eventually 120 "$1" $h
		eventually 60 output_is "$2 $2 $2" at $h "$here/protocol" fleet fleet.run config
		expect_function $h
		expect_commit $h
	done
	passed "$3"
}

form_cluster() {
	local h
	boot_hosts
	for h in 1 2 3; do
		install_release $h released
	done
	configure

	for h in 1 2 3; do
		must at $h "$services" start ringd functions tables
	done
	for h in 1 2 3; do
		eventually 120 is_healthy $h
		start_load $h
	done

	# shellcheck disable=SC2016 # for the function's shell
	succeeds at 1 ringctl run fleet measure count 1 user root steady 0.1 -- \
		ringctl serve fleet service measure sh -c 'echo $DMRING_HEADERS $(wc -c)'
	succeeds at 1 ringctl run fleet wait timeout $((120 * slower))
	check_cluster is_healthy $old_protocol 'three released hosts run under load'
}

install_on() {	# HOST
	install_release "$1" current
	check_cluster is_only_outdated $old_protocol "host $1 has the current ringctl beside the released services"
}

# Release 1.4 gives the control ring a port of its own, which a running ring cannot give up.
declare -A control_port=([released]=8700 [current]=7700)

expect_control_port() {	# HOST RELEASE
	matches 'the control ring' "listen [^ ]*:${control_port[$2]}( |\$)" "$(at "$1" ringctl ring show fleet.run)"
}

restart_ringd_on() {	# HOST
	succeeds at "$1" "$services" restart ringd
	succeeds at "$1" "$services" reload functions tables
	expect_control_port "$1" released
	check_cluster is_only_outdated $old_protocol "the current ringd of host $1 takes over the running rings"
}

# The package restarts ringd.
install_released_on() {	# HOST
	succeeds at "$1" ringctl host drain fleet timeout 120
	succeeds at "$1" "$services" stop functions
	install_release "$1" released
	succeeds at "$1" "$services" restart ringd
}

reload_on() {	# HOST RELEASE PROTOCOL
	reload_host "$1" "$2"
	expect_control_port "$1" "$2"
	check_cluster is_healthy "$3" "host $1 runs the $2 version, and the rings have protocol $3"
}

expect_released_library() {	# HOST PROGRAM
	matches "the library of $2 on host $1" /libdmring.so.1 "$(at "$1" cat "/proc/$(<"$logs/$2.$1.pid")/maps")"
}

check_ledgers() { awk -f "$root/selftests/ulib/connect/ledger.awk" "$logs/$1".{1,2,3}; }	# PROGRAM

expect_all_messages() {	# PROGRAM
	local h
	for h in 1 2 3; do
		succeeds at $h "$services" kill USR1 "$1"
		eventually 120 grep -qx 'done' "$logs/$1.$h"
	done
	eventually 60 check_ledgers "$1"
	note "$1: $(check_ledgers "$1" | tail -n 1)"
}

# A host has applied all earlier commits when its own one returns.
expect_all_commits() {
	local h
	sed -n 's/^committed //p' "$logs"/{worker,python}.? | sort >"$tmp/committed"
	for h in 1 2 3; do
		expect_commit $h
		equal "the commits that host $h lacks" '' \
			"$(at $h ringctl table list config | sort | comm -23 "$tmp/committed" - | head -n 3)"
	done
	note "$(wc -l <"$tmp/committed") commits"
}

check_load() {
	local h program
	for h in 1 2 3; do
		for program in "${load[@]}"; do
			expect_released_library $h "$program"
		done
	done

	expect_all_messages ledger
	expect_all_messages python
	for h in 1 2 3; do
		succeeds at $h "$services" kill KILL worker
	done
	expect_all_commits
	passed 'the released programs have survived, and no confirmed message or commit is lost'
}

shut_down() {
	local h
	for h in 1 2 3; do
		succeeds at $h "$services" kill KILL ledger python
		succeeds at $h "$services" stop functions tables
	done
	for h in 1 2 3; do
		succeeds at $h "$services" stop ringd
	done
	halt_hosts
	passed 'the hosts shut down without warnings'
}

plan 12
form_cluster

install_on 1
restart_ringd_on 1
reload_on 1 current $old_protocol

install_on 2
reload_on 2 current $old_protocol

install_on 3
restart_ringd_on 3
reload_on 3 current $new_protocol

install_released_on 1
reload_on 1 released $old_protocol

check_load
shut_down
finish
