#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
# shellcheck disable=SC2034 # variables for the cases
#
# ringctl: syntax, errors, JSON fields, permissions and messaging. Run it in a guest with the module
# loaded. This file has the helpers, and the files below have the cases.
#
#   ctl.sh [CASE|FILE.sh]…
#
# A test of an error names the exit status, and a pattern with the object and the cause. It does
# not depend on the rest of the wording.

set -u
. "$(dirname "$0")/../lib/netns.sh"
cd "$root" || exit
wrapper=()	# runs ringctl, if a test needs another user
network=(scope network insecure)

# unprivileged HELPER ARGUMENT…: the helper runs ringctl as nobody
unprivileged() {
	local wrapper=("${as_nobody[@]}")
	! needs_users || "$@"
}

# start NAME ARGUMENT…: like "spawn" with ringctl, but $tmp/NAME has only stderr. The files $stdin
# and $stdout default to /dev/null and $tmp/NAME.out.
start() {
	: 2>"$tmp/$1" >"$tmp/$1.out"
	ringctl "${@:2}" <"${stdin:-/dev/null}" >"${stdout:-$tmp/$1.out}" 2>"$tmp/$1" &
	pid[$1]=$!
}

# run STATUS ARGUMENT…: runs ringctl under the name "last", and expects that exit status
run() {
	local status
	last_command="ringctl ${*:2}"
	"${wrapper[@]}" ringctl "${@:2}" >"${stdout:-$tmp/last.out}" 2>"$tmp/last"
	status=$?
	[ $status = "$1" ] || bad "$last_command: status $status, expected $1: $(<"$tmp/last")"
}

# errors_are NAME [PATTERN…]: ringctl has printed one message for each pattern, and no other
errors_are() {
	local name=$1 what=${1/#last/${last_command:-}} lines line
	shift
	mapfile -t lines <"$tmp/$name"
	[ ${#lines[@]} = $# ] || { bad "$what: expected $# messages, got '${lines[*]}'"; return; }
	for line in "${lines[@]}"; do
		matches "$what" "^ringctl: .*$1" "$line"
		shift
	done
}

# printed NAME FORMAT: ringctl's stdout is exactly what printf makes of FORMAT
printed() {
	# shellcheck disable=SC2059 # it is a format
	printf -- "$2" | cmp -s - "$tmp/$1.out" || bad "$1: expected '$2', got '$(head -c 500 "$tmp/$1.out")'"
}

# reports STATUS PATTERN ARGUMENT…: expects that status, and one message
reports() {
	run "$1" "${@:3}"
	errors_are last "$2"
}

# answers STATUS INPUT OUTPUT ARGUMENT…: INPUT and OUTPUT are printf formats. Success must be silent.
answers() {
	# shellcheck disable=SC2059 # it is a format
	run "$1" "${@:4}" < <(printf "$2")
	printed last "$3"
	[ "$1" != 0 ] || errors_are last
}

# expect_members RING COUNT [FLAG…]
expect_members() { eventually 60 output_has "\"members\":$2," ringctl "${@:3}" -j ring show "$1"; }

# expect_servers RING SERVICE COUNT
expect_servers() { eventually 60 output_has "^$1 +$2 +0 +$3 " ringctl service show "$1"; }

# completes WORD…: prints the shell's completions of the last word
completes() {
	local COMP_WORDS=(ringctl "$@") COMP_CWORD=$# COMPREPLY
	_ringctl && echo "${COMPREPLY[*]}"
}

# One Python process evaluates all expressions, because it takes seconds to start under emulation.
# Each input line is a file name and an expression; each output line is the result. Expressions can
# use "text" (the file's contents), "a" (its JSON value) and "lines" (the JSON value of each line).
coproc evaluator {
	exec python3 -IS -u -c '
import json, sys

def lines(text):
	return [json.loads(line) for line in text.splitlines()]

for line in sys.stdin:
	try:
		name, expression = line.split(None, 1)
		names = {"text": open(name).read()}
		if "lines" in expression:
			names["lines"] = lines(names["text"])
		else:
			names["a"] = json.loads(names["text"])
		answer = eval("(" + expression.rstrip() + ")", names)
	except Exception as e:
		answer = type(e).__name__ + ": " + str(e)
	print(str(answer).replace("\n", " "))
'
}
# The evaluator must outlast the clean-up after each case.
disown

# evaluate NAME EXPRESSION: sets $answer to the value of EXPRESSION for ringctl's stdout
evaluate() {
	printf '%s %s\n' "$tmp/$1.out" "${2//$'\n'/ }" >&"${evaluator[1]}"
	answer='the evaluator timed out'
	read -r -t $((60 * slower)) answer <&"${evaluator[0]}"
}

# output_holds NAME EXPRESSION
output_holds() {
	evaluate "$@"
	[ "$answer" = True ] || bad "$2 is $answer for $(head -c 2000 "$tmp/$1.out")"
}

# value EXPRESSION ARGUMENT…: sets $answer from the output of "ringctl -j"
value() {
	run 0 -j "${@:2}"
	evaluate last "$1"
}

# holds EXPRESSION ARGUMENT…: EXPRESSION is true for the output of "ringctl -j"
holds() {
	run 0 -j "${@:2}"
	output_holds last "$1"
}

# bench.sh, json.sh and prefetch.sh are suites of their own.
files=({errors,rings,messages,requests,topics,groups,headers,streams}.sh)
for source in "${files[@]/#/$here/}" "$here"/{bench,json,prefetch}.sh ctl/ringctl.bash; do
	# shellcheck source=/dev/null
	. "$source"
done
run_cases "${@:-${files[@]}}" </dev/null
