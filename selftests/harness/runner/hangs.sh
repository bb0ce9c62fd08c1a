#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Tests that a hang or a missed deadline fails, and leaves no process behind. KTAP.
#
#   .ci/run --> a planted Makefile --> run-all --> planted suites, or a mock of a guest
#
# All of them are in a new tree. "hangs.sh guest", in a guest, tests vm/in-turn instead.

set -u
unset KEEP JOBS KERNEL PLATFORM V LIMIT UNTIL SUITES MAKEFLAGS
. "$(dirname "$0")/../../lib/ktap.sh"
cd "$root" || exit
export TMPDIR=$tmp

# script FILE LINE…
script() { printf '%s\n' '#!/bin/sh' "${@:2}" | install -D /dev/stdin "$1"; }

table() { printf '%s\n' "$@" >selftests/suites; }

# fails_with PATTERN… -- COMMAND…
fails_with() {
	local pattern patterns=()
	while [ "$1" != -- ]; do
		patterns+=("$1")
		shift
	done

	spawn out "${@:2}"
	exits 1 out
	for pattern in "${patterns[@]}"; do
		matches 'the output' "$pattern" "$(<"$tmp/out")"
	done
}

# The process that "hang" has started must have ended.
leaves_nothing() {
	succeeds test -s "$tmp/pid"
	eventually 10 has_exited "$(<"$tmp/pid")"
	rm -f "$tmp/pid"
}

# It reports a success, and its child leaves the process group.
script "$tmp/hang" "trap 'exit 0' TERM" 'echo ok 1' "setsid sleep 900 & echo \$! >$tmp/pid" wait
script "$tmp/deaf" "trap '' TERM" "echo \$\$ >$tmp/pid" 'exec sleep 900'

if [ "${1:-}" = guest ]; then
	plan 1
	printf '%s\n' "1 stuck - $tmp/hang" '1 next - echo ok 1' >"$tmp/turns"
	LIMIT=10 fails_with 'it hung' '^not ok 1 stuck in' '^ok 2 next in' -- \
		selftests/harness/vm/in-turn /dev/null "$tmp/turns"
	leaves_nothing
	verdict 'a suite that hangs in a shared guest fails, and the next one runs'
	finish
	exit
fi

mkdir "$tmp/tree"
must cp -r --parents .ci/run selftests/{run-all,harness/runner} "$tmp/tree"
cd "$tmp/tree" || exit
echo 'programs test-programs:' >selftests/Makefile
printf '%s\n' 'check: ; selftests/run-all --tier quick' 'check-ci: ; selftests/run-all --tier ci' >Makefile
plan 8

for program in hang deaf; do
	table "stuck | quick boots 1 | | | $tmp/$program" 'next | ci boots 1 | | | echo ok 1'
	LIMIT=5 fails_with '^not ok 2 stuck: .*it hung' '^ok 2 next' -- .ci/run
	matches 'the last line' '^[34] passed, 1 failed, 0 skipped$' "$(result out)"
	leaves_nothing
	verdict "a suite that hangs fails CI: $program"
done

table "stuck | quick boots 1 | | | $tmp/hang" 'next | quick boots 1 | | | echo ok 1'
JOBS=1 UNTIL=$((EPOCHSECONDS + 15)) fails_with '^not ok 2 stuck: .*deadline' \
	'^# did not run: next$' '^2 passed, 2 failed, 0 skipped$' -- selftests/run-all
leaves_nothing
verdict 'the deadline fails the running suite, and names those that did not run'

table {a,b,c,d}' | quick turn 1 | | | true'
script selftests/harness/vm/run "printf '1..4\n  ok 1\nok 1 a in 7 s\nok 2 b in 1 s\n'" 'sleep 900'
LIMIT=5 fails_with '^ok 2 a: 1 passed.* in 7 s' '^not ok 3 b' '^not ok 4 c' '^# did not run: d$' \
	'^not ok 6 guest-1: .*it hung' -- selftests/run-all
verdict 'a frozen guest fails, and so does a suite in it without results'

table 'a | quick turn 1 | | | true'
script selftests/harness/vm/run "printf '1..1\n  ok 1\nok 1 a in 7 s\na leak\n'" 'exit 97'
fails_with '^ok 2 a' '^not ok 3 guest-1' 'a leak' -- selftests/run-all
verdict 'a guest can fail after its last suite'

table 'a | quick side 1 | | | echo ok 1' 'b | ci side 1 | | | echo ok 1'
PLATFORM=tsan refused 0 '^4 passed, 0 failed, 0 skipped$' .ci/run
verdict 'CI sums up both targets, whatever the environment selects'

echo "programs test-programs: ; $tmp/hang" >selftests/Makefile
LIMIT=5 fails_with '^not ok 1 build: .*it hung' '^# did not run: a b$' -- selftests/run-all
leaves_nothing
verdict 'a build that hangs fails'

echo "check: ; $tmp/deaf" >Makefile
CI_SECONDS=26 fails_with 'make check" did not end' '^# did not run: a$' '^# did not run: b$' -- .ci/run
equal 'the last line' '0 passed, 2 failed, 0 skipped' "$(result out)"
leaves_nothing
verdict 'a set-up that hangs fails CI'
finish
