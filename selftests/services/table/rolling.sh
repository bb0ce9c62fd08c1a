#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# A table's keepers are upgraded one at a time, while both releases write. KTAP. Run in a guest with
# the module loaded: rolling.sh RELEASED-TREE
#
#                 host 1      host 2      host 3
#   start         released    released    released      on each host, a keeper and a writer of
#   upgrade       current     ...         ...           each release
#   power cut     current     current     off
#   restart       current     current     current       only a released program has the table
#   downgrade     released    released    released

. "$(dirname "$0")/../../lib/ringd.sh"
order=safe

released() { on "$1" "$tmp/released" table "$2" v "${@:3}"; }	# HOST VERB ARGUMENT…
current() { on "$1" ringctl table "$2" v "${@:3}"; }
writer_goes_on() { eventually 120 has_lines $(($(wc -l <"$tmp/writer") + 20)) writer; }
has_keepers() { [ "$(current 3 show | grep -c '^keeper .* ok lag 0$')" = "$1" ]; }	# COUNT

keeper_on() {	# HOST PROGRAM
	eventually 60 on "$1" ringctl ring show v
	member "$1" "keeper$1" "$2" table keep v "$tmp/db$1"
}

expect_kept() {
	local h
	for h; do
		expect_output "keeper$h" 'kept in' 120
	done
}

# both_write STAGE: each release writes on each host, and the other one reads the same version
both_write() {
	local h version
	for h in 1 2 3; do
		version=$(released $h put "$1/$h" old -j) || bad "the released put on host $h fails"
		echo "${version//[^0-9]/} \"$1/$h\"" >>"$tmp/acknowledged"
	done
	writer_goes_on
	expect_all released 1
	expect_all current 2
}

expect_all() {	# RELEASE HOST
	sort "$tmp/acknowledged" "$tmp/writer" >"$tmp/expected"
	"$1" "$2" list timeout 120 | cut -d' ' -f1,2 | sort >"$tmp/found"
	equal "commits that the $1 ringctl lacks" '' "$(comm -23 "$tmp/expected" "$tmp/found" | head -n 3)"
}

plan 5
must install "$1/ctl/ringctl" "$tmp/released"
must hosts_start 3
conf 3 dead $((5000 * slower))
ringd_start 1 2 3
for h in 1 2 3; do
	keeper_on $h "$tmp/released"
done
expect_kept 1 2 3
member 1 holder "$tmp/released" table hold v
member 2 writer nice "$here/client" v count new/
both_write start
refused 1 'older libdmring' current 1 put k v ttl 100
verdict 'the current library uses a table of released keepers'

for h in 1 2 3; do
	# A killed keeper leaves its last commits in the -wal file.
	kill_member KILL keeper$h
	succeeds [ -s "$tmp/db$h-wal" ]
	keeper_on $h ringctl
	expect_kept $h
	both_write "upgraded$h"
	matches "the original of host $h" '"start/3": "old"' "$(released $h export file "$tmp/db$h.format1")"
done
verdict 'keepers are upgraded one at a time under load, and keep their original files'

kill_member KILL holder
writer_goes_on
kill_member KILL keeper{1..3} writer
keeper_on 1 ringctl
keeper_on 2 ringctl
expect_all current 1
equal 'files set aside' '' "$(compgen -G "$tmp/db*.superseded*")"
verdict 'two of the upgraded keepers restore every commit'

succeeds current 1 put session x ttl 5000
member 1 holder "$tmp/released" table hold v
expect_output holder holding 120
kill_member KILL keeper1 keeper2
keeper_on 1 ringctl
expect_kept 1
refused 1 'too few keepers are running' current 1 put k alone timeout $((5 * slower))
kill_member KILL keeper1
for h in 1 2 3; do
	keeper_on $h ringctl
done
expect_kept 1 2 3
for h in 1 2 3; do
	succeeds current $h put k $h
done
until_true 60 has_keepers 3 || bad "$(current 3 show)"
refused 0 '"ttl":[0-9]{4}' current 1 get session -j
equal 'files set aside' '' "$(compgen -G "$tmp/db*.superseded*")"
verdict 'the copy of a released program costs neither the voters nor a time to live'

member 2 writer nice "$here/client" v count downgrade/
for h in 3 2 1; do
	kill_member KILL keeper$h
	rm "$tmp/db$h"
	keeper_on $h "$tmp/released"
	expect_kept $h
	writer_goes_on
done
expect_all released 1
verdict 'commits of the current library go on while the keepers are downgraded'
finish
