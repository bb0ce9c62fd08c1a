#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of check-release, with fake parts in a new repository. KTAP.
#
#   fake parts and suites --> check-release --> run-all --> $tmp/ran, the record, the exit status
#
# A fake part NAME fails if $tmp/NAME.fail exists, and first runs the script $tmp/NAME.do.
# shellcheck disable=SC2016,SC2317 # the tables have variables; cases are called by name

set -u
unset KEEP JOBS LIMIT RELEASE_RECORD RELEASE_PARTS
. "$(dirname "$0")/../../lib/ktap.sh"
export TMPDIR=$tmp GIT_CONFIG_GLOBAL=/dev/null
check=selftests/check-release

commit() { git add -A && git -c user.name=test -c user.email= commit -q --allow-empty -m test; }
current() { git rev-parse HEAD | cut -c 1-10; }

# script FILE: from stdin
script() { { echo '#!/bin/bash'; cat; } | install -D -m 755 /dev/stdin "$1"; }

# A guest is a plain process here. It fails at its end if $tmp/leak exists.
fake_platforms() {
	script selftests/harness/native/run <<<'while [ "$1" != -- ]; do shift; done; exec "${@:2}"'
	script selftests/harness/vm/run <<'T'
mkdir "$TMPDIR/guest" || exit
echo boot >>"$TMPDIR/ran"
while [ "$1" != -- ]; do shift; done
"${@:2}" && [ ! -e "$TMPDIR/leak" ]
status=$?
rmdir "$TMPDIR/guest"
exit $status
T
	script selftests/harness/vm/in-turn <<'T'
while read -r _ name _ command; do
	$command | sed 's/^/  /'
	echo "ok 1 $name in 1 s"
done <"$2"
T
}

# repository GROUP…: enters a repository with these lines in its table of parts
repository() {
	must mkdir "$tmp/tree"
	must env -C "$root" cp -r --parents .gitignore selftests/{check-release,run-all,harness/runner} "$tmp/tree"
	must cd "$tmp/tree"
	fake_platforms
	script fake <<'T'
echo "$1" >>"$TMPDIR/ran"
[ ! -e "$TMPDIR/$1.do" ] || . "$TMPDIR/$1.do"
[ ! -e "$TMPDIR/$1.fail" ] || { echo "not ok 1 $1 is broken"; exit 1; }
echo ok 1
T
	printf 'programs test-programs daemon-address:\n\t@:\n' >selftests/Makefile
	cat >selftests/suites <<'T'
m | full turn 1 |             | | ./fake m | 1
n | full turn 1 |             | | ./fake n | 1
h |             | full 1 asan | | ./fake h
s | full side 1 |             | | ./fake s
t | full side 1 |             | | ./fake t
T
	printf '%s\n' "$@" >selftests/release-parts
	must git init -q
	must commit
}

plain='p | 7 | a b c | | ./fake "$1"'
suites='all | 1 | suites | | selftests/run-all "$@"'

# runs STATUS PARTS [ARGUMENT…]: check-release runs exactly these fake parts, in this order
runs() {
	: >"$tmp/ran"
	spawn out $check "${@:3}"
	exits "$1" out
	equal "the parts of \"${*:3}\"" "$2" "$(xargs <"$tmp/ran")"
}

shows() { matches 'the list' "$1" "$($check --list)"; }

# hangs NAME: the part waits, and $tmp/pid names its child
hangs() { echo 'sleep 1000 & echo $! >"$TMPDIR/pid"; wait' >"$tmp/$1.do"; }

about[resume]='a second run repeats only what has not passed'
t_resume() {
	repository "$plain" 'q | 1 | 1..2 | | ./fake "$1"'
	runs 1 '' --list
	shows '^p/a +pending +~7 s$'

	touch "$tmp/b.fail"
	runs 1 'a b c 1 2'
	equal 'the sum' '4 passed, 1 failed, 0 skipped, 0 pending' "$(result out)"
	matches 'the log' 'b is broken' "$(cat "$($check --list | awk '$2 == "failed" { print $NF }')")"

	rm "$tmp/b.fail"
	runs 0 b
	runs 0 ''
	shows "^p/b +passed +[0-9]+ s +.earlier failures: 1"
}

about[commits]='a pass counts only for its commit, and until the user starts over'
t_commits() {
	repository "$plain"
	runs 0 'a b c'

	commit
	runs 1 '' --list
	runs 0 'b c' 'p/[bc]'
	runs 0 '' p/b
	shows '^p/a +pending '
	shows '^p/b +passed '
	shows "^# the results of commit $(current)$"

	git checkout -q HEAD^
	runs 0 ''
	runs 0 c --start-over p/c
	runs 0 'a b c' --start-over
	refused 2 'no part matches "p/d"' $check p/a p/d
}

about[changes]='a changed tree is never recorded'
t_changes() {
	repository "$plain"
	touch new.c
	runs 2 ''
	expect_output out '^[?][?] new.c'

	rm new.c
	echo 'echo >>selftests/suites' >"$tmp/b.do"
	runs 2 'a b'
	shows '^p/b +pending'

	git checkout -q .
	echo 'git -c user.name=test -c user.email= commit -q --allow-empty -m moved' >"$tmp/b.do"
	runs 2 b
	shows '^p/b +pending'
}

about[interruption]='an interruption ends the running part, and loses no other'
t_interruption() {
	repository "$plain"
	hangs b
	touch "$tmp/a.fail"
	spawn first $check
	must until_true 60 [ -s "$tmp/pid" ]
	refused 2 'another run is using' $check
	shows '^p/a +failed'

	kill_member TERM first
	exits 130 first
	succeeds has_exited "$(<"$tmp/pid")"

	rm "$tmp"/{b.do,a.fail}
	printf '{"part": "p/c", "verdict": "passed", "co' >>".check-release/$(current)/results"
	runs 0 'b c a'
	runs 0 ''
}

about[parallel]='a suite is recorded while others of its batch still run'
t_parallel() {
	repository "$suites"
	hangs t
	JOBS=2 spawn first $check all/s all/t
	must until_true 60 [ -s "$tmp/pid" ]
	eventually 60 output_has '^all/s +passed' $check --list

	kill_member TERM first
	exits 130 first
	succeeds has_exited "$(<"$tmp/pid")"
	rm "$tmp/t.do"
	runs 0 t all/s all/t
}

about[suites]='each suite runs once on each platform, in a guest of its own'
t_suites() {
	repository "${suites/suites/suites -t}"
	echo 'echo "ok 1 # SKIP no reason"; exit' >"$tmp/s.do"
	touch "$tmp/n.fail"
	PLATFORM=tsan JOBS=4 runs 1 'boot m boot n h h s'
	equal 'the verdicts' 'all/m passed all/n failed all/h@host passed all/h@asan passed all/s skipped' \
		"$($check --list | awk '/^all/ { print $1, $2 }' | xargs)"

	runs 0 'h h' --start-over all/h
	runs 0 h --start-over '*@asan'
	runs 0 'boot m' --start-over all/m@module
}

about[shared]='the suites of a shared guest pass only if the guest ends well'
t_shared() {
	repository 'debug | 1 | suites KERNEL=debug | | selftests/run-all "$@"'
	runs 0 'boot m n'

	touch "$tmp/leak"
	runs 1 'boot m n' --start-over
	equal 'the sum' '0 passed, 2 failed, 0 skipped, 0 pending' "$(result out)"

	rm "$tmp/leak"
	runs 0 'boot m boot n'
}

about[preparation]='a preparation runs once if it is needed, and its failure fails only its parts'
t_preparation() {
	repository 'p | 1 | a b | ./fake prepare | ./fake "$1"' 'q | 1 | c | | ./fake "$1"'
	touch "$tmp/prepare.fail"
	runs 1 'prepare c'

	rm "$tmp/prepare.fail"
	runs 0 'prepare a b'
	runs 0 ''
}

about[place]='RELEASE_RECORD places the record'
t_place() {
	repository "$plain"
	RELEASE_RECORD=$tmp/record runs 0 'a b c'
	RELEASE_RECORD=$tmp/record runs 0 ''
	shows '^p/a +pending'
}

about[tables]='errors in the table are reported, and the real tables have none'
t_tables() {
	local listed
	repository "$plain" "$plain"
	refused 2 'two parts have the name p/a' $check --list
	echo "${suites/suites/suites -gone}" >selftests/release-parts
	refused 2 'omits the suite gone' $check --list

	listed=$(RELEASE_RECORD=$tmp/record "$root/$check" --list)
	matches 'the parts of a release' '^debug/basic +pending ' "$listed"

	listed=$(RELEASE_RECORD=$tmp/record RELEASE_PARTS=selftests/soak-parts "$root/$check" --list)
	matches 'the parts of a soak' '^all/unit +pending ' "$listed"
	matches 'the number of parts' '^[0-9]{3}$' "$(grep -cE '^[^# ]+/' <<<"$listed")"
}

teardown() {
	cd "$root" && cleanup
}

run_cases "$@"
