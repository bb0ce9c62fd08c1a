# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034 # variables for the scripts that source this file
#
# The harness of all tests in bash. Prints KTAP.
#
# A check that fails marks the current test as failed, and the test continues. A script either
# ends each test with "verdict" and itself with "finish", or defines cases for "run_cases".

export LC_ALL=C
root=$(readlink -f "${BASH_SOURCE[0]%/*}/../..")	# the top of the tree
here=$(dirname "$(readlink -f "$0")")			# the directory of the script
tmp=$(mktemp -d) || exit				# emptied after each case, deleted at exit
slower=${DMRING_SLOWER:-1}				# multiplies timeouts on slow machines
as_nobody=(setpriv --reuid=65534 --regid=65534 --clear-groups --inh-caps=-all)
# shellcheck source=selftests/lib/nap.sh
. "${BASH_SOURCE[0]%/*}/nap.sh"

# --- results ---

test_no=0 test_failed=0 test_bad='' test_skip='' test_plan=''

# plan [COUNT]: without COUNT, "finish" prints the plan
plan() {
	test_plan=${1:-}
	echo 'KTAP version 1'
	[ -z "$test_plan" ] || echo "1..$test_plan"
}

note() {
	local text=$*
	printf '# %s\n' "${text//$'\n'/$'\n# '}"
}

# bad MESSAGE…: marks the test as failed
bad() {
	note "FAILED: $*"
	test_bad=yes
}

# must COMMAND…: a prerequisite of all later tests
must() {
	"$@" && return
	printf 'Bail out! %s\n' "$*"
	exit 1
}

# verdict NAME: prints the result of all checks since the previous verdict
verdict() {
	test_no=$((test_no + 1))
	[ -z "$test_bad" ] || test_failed=$((test_failed + 1))
	[ -z "$test_bad" ] || test_skip=
	printf '%sok %d %s\n' "${test_bad:+not }" $test_no "$1${test_skip:+ # SKIP $test_skip}"
	test_bad='' test_skip=''
}

# finish: prints the totals and returns the exit status
finish() {
	[ -n "$test_plan" ] || echo "1..$test_no"
	if [ "$test_no" != "${test_plan:-$test_no}" ]; then
		note "FAILED: $test_no tests of $test_plan ran"
		test_failed=$((test_failed + 1))
	fi
	note "$((test_no - test_failed)) passed, $test_failed failed, ${SECONDS} s"
	[ "$test_failed" = 0 ]
}

# --- platforms ---

# on_daemon: tests whether selftests/harness/native/run has started the script, instead of a guest
on_daemon() { [ -n "${DMRING_HOST:-}" ]; }

# needs_guest WHAT: on dmring-host it marks the test as skipped, and fails. WHAT is what only a
# guest is sure to have.
needs_guest() {
	on_daemon || return 0
	test_skip="it needs $1, and runs in a guest"
	return 1
}

# needs_users: the same if there is no other user. Only real root can give a user namespace more
# than one ID.
needs_users() { ! on_daemon || "${as_nobody[@]}" true 2>/dev/null || needs_guest 'a second user'; }

# skip_all: ends a script that has printed no plan yet, after a "needs_" function has failed
skip_all() {
	plan 1
	verdict "${0##*/}"
	exit 0
}

# unlock_hosts_file: the root of a user namespace cannot write to the machine's /etc/hosts
unlock_hosts_file() {
	on_daemon || return 0
	cp /etc/hosts /run/hosts && must mount --bind /run/hosts /etc/hosts
}

# --- checks. Each PATTERN is an extended regular expression that one line must match. ---

# has_line PATTERN: like grep -qE for short input, but starts no process
has_line() {
	local line lines
	mapfile -t lines
	for line in "${lines[@]}"; do
		[[ ! $line =~ $1 ]] || return 0
	done
	return 1
}

equal() { [ "$2" = "$3" ] || bad "$1: expected '$2', got '$3'"; }		# WHAT EXPECTED ACTUAL
matches() { has_line "$2" <<<"$3" || bad "$1: expected /$2/, got '$3'"; }	# WHAT PATTERN TEXT
lacks() { ! has_line "$2" <<<"$3" || bad "$1: unexpected /$2/ in '$3'"; }	# WHAT PATTERN TEXT

# succeeds COMMAND…: expects status 0; prints the output only on failure
succeeds() {
	local out
	out=$("$@" 2>&1) || bad "$*: status $?: $out"
}

# refused STATUS PATTERN COMMAND…: expects exit status STATUS, and output that matches PATTERN
refused() {
	local want=$1 pattern=$2 out status
	shift 2
	out=$("$@" 2>&1)
	status=$?
	[ $status = "$want" ] || bad "$*: status $status, expected $want"
	matches "$*" "$pattern" "$out"
}

# value_of FIELD JSON: prints the value of the first field with that name
value_of() { [[ ! $2 =~ \"$1\":\ ?\"?([^\",}]*) ]] || echo "${BASH_REMATCH[1]}"; }

# --- waiting ---

ms_now() { echo $((${EPOCHREALTIME/./} / 1000)); }

# until_true SECONDS COMMAND…: polls COMMAND. Fails only after the timeout and at least twenty
# attempts, because a guest may stall for the whole timeout.
until_true() {
	local end=$((${EPOCHREALTIME/./} + $1 * slower * 1000000)) left=20
	shift
	until "$@"; do
		left=$((left - 1))
		[ $left -gt 0 ] || [ "${EPOCHREALTIME/./}" -lt $end ] || return 1
		nap 0.1
	done
}

# eventually SECONDS COMMAND…: a check that polls COMMAND. After a timeout, it shows the output of
# the last attempt.
eventually() {
	until_true "$1" attempt "${@:2}" || bad "timed out: ${*:2}: $(tail -n 20 "$tmp/.attempt")"
}
attempt() { "$@" >"$tmp/.attempt" 2>&1; }

# Conditions for "eventually". Both print the output of COMMAND, and leave it in $output.
# output_has PATTERN COMMAND…
output_has() {
	output=$("${@:2}" 2>&1)
	printf '%s\n' "$output"
	has_line "$1" <<<"$output"
}

# output_is TEXT COMMAND…
output_is() { output_has '' "${@:2}" && [ "$output" = "$1" ]; }

fails() { ! "$@"; }

# has_exited PID: a zombie counts as exited
has_exited() { ! grep -qs '^State:.[^XZ]' "/proc/$1/status"; }
has_stopped() { ! grep -qs '^State:.[^TtXZ]' "/proc/$1"/task/*/status; }	# all of its threads

# --- background processes. Each has a NAME: its output is in $tmp/NAME, its ID in ${pid[NAME]}. ---

declare -A pid=()

spawn() {	# NAME COMMAND…
	# The output of a previous process with this name must be gone when this function returns.
	: >"$tmp/$1"
	"${@:2}" >"$tmp/$1" 2>&1 &
	pid[$1]=$!
}

# expect_output NAME PATTERN [SECONDS]: waits until the process has printed a matching line
expect_output() {
	until_true "${3:-60}" grep -qE -- "$2" "$tmp/$1" || bad "$1 did not print /$2/: $(tail -n 5 "$tmp/$1")"
}

# has_lines COUNT NAME [PATTERN]: the process has printed at least COUNT matching lines
has_lines() { [ "$(grep -acE -- "${3:-}" "$tmp/$2")" -ge "$1" ]; }

# result NAME: prints the last line of the process's output
result() { tail -n 1 "$tmp/$1"; }

# exits STATUS NAME…: waits for each process, and expects that exit status
exits() {
	local name status
	for name in "${@:2}"; do
		wait "${pid[$name]}"
		status=$?
		[ $status = "$1" ] || bad "$name: status $status, expected $1: $(tail -n 3 "$tmp/$name")"
	done
}

ended() { exits 0 "$@"; }	# NAME…

kill_member() {	# SIGNAL NAME…
	local name
	for name in "${@:2}"; do
		kill "-$1" "${pid[$name]}"
		# Suppress the shell's "Killed" message.
		[ "$1" != KILL ] || wait "${pid[$name]}" 2>/dev/null
		[ "$1" != STOP ] || eventually 60 has_stopped "${pid[$name]}"
	done
}

# stops NAME…: each process exits with status 0 on SIGTERM
stops() {
	kill_member TERM "$@"
	ended "$@"
}

# end_daemon PID: dmring-host looks for leaks only if it ends in order
end_daemon() {
	# A later SIGCONT could cancel the stop for which LeakSanitizer waits without a limit.
	{ kill -CONT "$1"; kill -TERM "$1"; } 2>/dev/null
	until_true 60 has_exited "$1" || bad 'dmring-host does not end'
}

jobs_stop() {
	local pids job
	pids=$(jobs -p)
	for job in $pids; do
		[ ! -e "/run/native/logs/$job" ] || end_daemon "$job"
	done
	# shellcheck disable=SC2086 # a list of words
	[ -z "$pids" ] || { kill -KILL $pids; wait $pids; } 2>/dev/null
	pid=()
}

# --- clean-up ---

deferred=()

# defer COMMAND…: runs COMMAND at the end of the case or script, after its processes are killed.
# The command that was deferred last runs first.
defer() { deferred=("${*@Q}" "${deferred[@]}"); }

# small_disk DIRECTORY SIZE: mounts a file system that a test can fill up
small_disk() {
	mkdir -p "$1" && must mount -t tmpfs -o "size=$2,mode=700" none "$1"
	defer umount "$1"
}

# fill_disk DIRECTORY: the file "filler" takes all free space of a small disk
fill_disk() { cat /dev/zero >"$1/filler" 2>/dev/null; }

cleanup() {
	local command
	jobs_stop
	for command in "${deferred[@]}"; do
		eval "$command"
	done
	deferred=()
	rm -rf "${tmp:?}"/*
}

on_exit() {
	# If the script runs guests (vm/lib.sh), stop them first. Keep their files after a failure.
	# shellcheck disable=SC2181 # the status of the script
	[ $? = 0 ] || vm_failed=yes
	! declare -F vm_cleanup >/dev/null || vm_cleanup
	cleanup
	rm -rf "$tmp"
}
trap on_exit EXIT

# --- cases: the function t_NAME is a case, and ${about[NAME]} says what it proves ---

declare -A about=()

# A fixture or script may redefine these two functions. Both run after a case, show_logs only if
# the case has failed.
show_logs() { :; }
teardown() { cleanup; }

# tests_in FILE…: prints the names of the cases in the files
tests_in() { sed -nE 's/^t_([a-z0-9_]+)\(\).*/\1/p' "$@"; }

# run_cases [NAME|FILE.sh]…: runs the named cases, and all cases of the named files in the script's
# directory. The default is all cases of the script. $variant is appended to each result's name.
run_cases() {
	local name names=() begin
	for name in "${@:-${0##*/}}"; do
		if [[ $name = *.sh ]]; then
			mapfile -t -O ${#names[@]} names < <(tests_in "$here/$name")
		else
			names+=("$name")
		fi
	done
	plan ${#names[@]}
	must [ ${#names[@]} -gt 0 ]
	for name in "${names[@]}"; do
		must [ -n "${about[$name]:-}" ]
		begin=$SECONDS
		run_case "$name"
		[ -z "$test_bad" ] || show_logs
		teardown
		note "$name took $((SECONDS - begin)) s"
		verdict "$name${variant:-}: ${about[$name]}"
	done
	finish
}

# Bash shares local variables with called functions. These hide those of run_cases from the case.
run_case() {
	local name names begin
	"t_$1"
}
