#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of run-all: it counts correctly, and no failure passes for a success. Suites with canned
# output replace the real ones. KTAP.
#
#   canned output + exit status --> run-all --> its last line, its exit status

set -u
unset KEEP JOBS KERNEL PLATFORM
. "$(dirname "$0")/ktap.sh"
cd "$root" || exit
export SUITES=$tmp/table
kind=host	# of the suite

# write_suite SCRIPT: the program of all suites in the table
write_suite() {
	printf '#!/bin/sh\n%s\n' "$1" >"$tmp/suite"
	chmod +x "$tmp/suite"
}

# counts NAME STATUS "PASSED FAILED SKIPPED" OUTPUT: the suite prints OUTPUT, whose lines are
# separated by "|", and exits with STATUS. run-all must fail exactly if it counts a failure.
counts() {
	local passed failed skipped
	read -r passed failed skipped <<<"$3"
	printf %s "${4:+$4|}" | tr '|' '\n' >"$tmp/canned"
	write_suite "cat $tmp/canned; exit $2"
	echo "canned | quick $kind 1 | | | $tmp/suite" >"$SUITES"
	spawn out selftests/run-all
	exits $((failed > 0)) out
	equal 'the sum' "$passed passed, $failed failed, $skipped skipped" "$(result out)"
	verdict "$1"
}

plan 38

cut_off='ok 1 long in 9 s # SKIP cut off after 9 s: the time is up'
counts 'all tests pass' 0 '2 0 0' 'KTAP version 1|1..2|ok 1 one|ok 2 two'
counts 'a failure' 1 '1 1 0' '1..2|ok 1 one|not ok 2 two'
equal repetitions 1 "$(grep -A 9 '^# failed: canned$' "$tmp/out" | grep -c '^#   not ok 2 two$')"
verdict 'failures are repeated at the end'
counts 'a failure that the exit status hides' 0 '1 1 0' '1..2|ok 1 one|not ok 2 two'
counts 'an exit status without a failure' 3 '2 1 0' '1..2|ok 1 one|ok 2 two'
counts 'missing results' 0 '1 2 0' '1..3|ok 1 one'
counts 'no output at all' 0 '0 1 0' ''
counts 'a plan and nothing else' 0 '0 1 0' '1..1'
counts 'a skip' 0 '1 0 1' '1..2|ok 1 one|ok 2 two # SKIP there is no two'
counts 'a suite that was cut off' 0 '2 0 1' \
	"KTAP version 1|1..2|  KTAP version 1|  1..5|  ok 1 a|$cut_off|ok 2 other"
counts 'a failure in a suite that was cut off' 0 '1 1 1' "1..1|  1..5|  ok 1 a|  not ok 2 b|$cut_off"
counts 'subtests are counted once' 0 '3 0 0' \
	'KTAP version 1|1..2|  KTAP version 1|  1..2|  ok 1 a|  ok 2 b|ok 1 both|ok 2 alone'
counts 'a failed subtest' 1 '2 1 0' '1..2|    1..2|    ok 1 a|    not ok 2 b|not ok 1 both|ok 2 alone'
counts 'a failed test whose subtests pass' 1 '3 1 0' '1..2|  1..2|  ok 1 a|  ok 2 b|not ok 1 both|ok 2 alone'
counts 'a suite bails out' 0 '1 1 0' '1..1|ok 1 one|Bail out! the rest makes no sense'
counts 'two programs, the first one cut short' 0 '2 1 0' \
	'TAP version 13|1..2|ok 1 one|TAP version 13|1..1|ok 1 two'
counts 'the plan comes last' 0 '2 0 0' 'ok 1 one|ok 2 two|1..2'
counts 'the plan comes last, and is larger' 0 '2 1 0' 'ok 1 one|ok 2 two|1..3'
UNTIL=1 counts 'the deadline has passed' 1 '0 0 1' '1..1|not ok 1 one'

echo "9 lazy - $tmp/suite" >"$tmp/turn"
UNTIL=$(($(date +%s) + 5)) refused 0 '^ok 1 lazy # SKIP it takes 9 s' selftests/vm/in-turn /dev/null "$tmp/turn"
verdict 'in-turn skips a suite that would miss the deadline'

# Terminating run-all terminates its suites and their children.
ends_all() {
	rm -f "$tmp/pid"
	write_suite "sleep 1000 & echo \$! >$tmp/pid; wait"
	echo "long | quick $kind 1 | | | $tmp/suite" >"$SUITES"
	spawn out selftests/run-all
	must until_true 30 [ -s "$tmp/pid" ]
	kill_member TERM out
	exits 130 out
	until_true 10 has_exited "$(<"$tmp/pid")" || { bad 'the suite still runs'; kill "$(<"$tmp/pid")"; }
}
ends_all
verdict 'terminating run-all ends its suites'

kind=side
counts 'a side suite passes' 0 '1 0 0' '1..1|ok 1 one'
counts 'a side suite fails' 1 '0 1 0' '1..1|not ok 1 one'
ends_all
verdict 'terminating run-all ends side suites, too'

# "suite NAME OTHER" passes if the suite OTHER has started, or starts within 10 s.
# shellcheck disable=SC2016 # for the script
write_suite 'touch "$0.$1"
echo 1..1
for i in $(seq 100); do
	[ ! -e "$0.$2" ] || { echo "ok 1 $1"; exit; }
	sleep 0.1
done
echo "not ok 1 $1"'
cat >"$SUITES" <<T
first | quick host 1 | | | $tmp/suite first last
beside | quick side 1 | | | $tmp/suite side side
last | quick host 1 | | | $tmp/suite last last
T
JOBS=1 succeeds selftests/run-all
verdict 'after the side suites, their lane runs the last suite in parallel with the first'

for kind in 'quick host 1 | | --cpus 1' 'quick side 1 | |'; do
	rm -f "$tmp"/suite.*
	printf '%s | %s | %s\n' left "$kind" "$tmp/suite left right" right "$kind" "$tmp/suite right left" >"$SUITES"
	OMP_NUM_THREADS=2 succeeds selftests/run-all
	verdict "with two CPUs, two suites run at a time: $kind"
done

echo "lazy | quick guest 1 | | | $tmp/suite | soon" >"$SUITES"
KERNEL=debug refused 2 'lazy has no duration' selftests/run-all
verdict 'a missing duration for the debug kernel is an error'

write_suite "echo \$1 >>$tmp/ran; echo 1..1; echo ok 1 \$1"
for i in 1 2 3 4 5; do
	echo "n$i | quick host 1 | | | | 1 $tmp/suite n$i"
done >"$SUITES"
for i in 1 2 3; do
	KERNEL=debug SHARE=$i/3 succeeds selftests/run-all
	[ $i != 1 ] || equal 'suites of the first share' 2 "$(wc -l <"$tmp/ran")"
done
equal 'suites of all shares' 'n1 n2 n3 n4 n5' "$(sort "$tmp/ran" | xargs)"
verdict 'on the debug kernel, each suite is in exactly one share'

printf '%s | %s host 1 | | | %s\n' a quick "$tmp/suite a" b full "$tmp/suite b" >"$SUITES"
: >"$tmp/ran"
for tier in quick full ''; do
	JOBS=1 succeeds selftests/run-all ${tier:+--tier "$tier"}
	echo / >>"$tmp/ran"
done
equal 'suites of each run' a/b/ab/ "$(tr -d '\n' <"$tmp/ran")"
verdict 'each suite is in exactly one tier'

SHARE=3 refused 2 'SHARE is K/N' selftests/run-all
verdict 'an invalid SHARE is an error'

echo "typo | quik host 1 | | | $tmp/suite" >"$SUITES"
refused 2 'typo has the tier "quik"' selftests/run-all --tier full
verdict 'a misspelt tier is an error'

for columns in 'quick host |' '| quick'; do
	echo "vague | $columns | | $tmp/suite" >"$SUITES"
	refused 2 'vague has no duration' selftests/run-all
done
verdict 'a missing duration is an error'

printf '%s | full host %s | | | %s\n' a 1 "$tmp/suite a" b 5000 "$tmp/suite b" c 1 "$tmp/suite c" >"$SUITES"
: >"$tmp/ran"
for i in 0 2; do
	ROTATE=$i UNTIL=$(($(date +%s) + 4000)) JOBS=1 refused 0 '^2 passed, 0 failed, 1 skipped$' selftests/run-all
done
equal 'suites of both runs' acca "$(tr -d '\n' <"$tmp/ran")"
verdict 'with a deadline the order rotates, and a suite that would miss it does not start'

write_suite "trap 'echo not ok 2 terminated; exit 1' TERM; echo 1..3; echo ok 1 one; sleep 1000 & wait"
echo "long | full host 0 | | | $tmp/suite" >"$SUITES"
UNTIL=$(($(date +%s) + 10)) refused 0 '^1 passed, 0 failed, 1 skipped$' selftests/run-all
verdict 'a suite that still runs at the deadline is cut off, and counts as skipped'

# Prints the suites of a run. The deadline has passed, so none starts.
selected() { UNTIL=1 ROTATE=0 selftests/run-all "$@" | sed -n 's/^ok [0-9]* \([^:]*\):.*/\1/p' | xargs; }
cat >"$SUITES" <<T
both | full host 1 | quick 1 asan | | true
daemon | | full 1 tsan | | true
neither | quick side 1 | | | true
T
equal quick 'both@host neither' "$(selected --tier quick)"
equal full 'both@asan daemon@tsan daemon@host both' "$(selected --tier full)"
equal module both "$(PLATFORM=module selected)"
equal host 'both@host daemon@host' "$(PLATFORM=host selected)"
equal asan both@asan "$(PLATFORM=asan selected)"
equal 'asan, by name' daemon@asan "$(PLATFORM=asan selected daemon)"
PLATFORM=kernel refused 2 'PLATFORM is' selftests/run-all
verdict 'tier and PLATFORM select the platforms of a suite'

echo 'native | | quick 1 | | printenv DMRING_HOST' >"$SUITES"
refused 1 '# @dmring$' selftests/run-all
verdict 'a suite on dmring-host runs through selftests/native/run'

write_suite 'echo "unshare: Operation not permitted" >&2; exit 1'
mv "$tmp/suite" "$tmp/unshare"
PATH=$tmp:$PATH refused 1 'not ok 1 .* need user namespaces' selftests/run-all
verdict 'without user namespaces, a suite on dmring-host fails and says why'
finish
