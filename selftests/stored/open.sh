#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Tests that the current programs open the files that each release has stored; see README.rst. KTAP.
# Run on dmring-host: open.sh [SAMPLE…], for example 488c9bd/table-1
#
#   sample --> copy ------------------> current programs --> the expected contents
#          --> copy with a damaged file --> the same test --> must fail

set -u
# shellcheck source=selftests/stored/lib.sh
. "$(dirname "$0")/lib.sh"

# The programs run 1,000 seconds after the sample was written, unless OFFSET moves their clock.
set_clock() {	# [OFFSET]
	export WALL_CLOCK_OFFSET=$(($(<"$copy/time") + ${1:-1000} - $(LD_PRELOAD='' date +%s)))
	export LD_PRELOAD=$root/selftests/services/functions/wall-clock.so
}

same_as() {	# EXPECTED-FILE COMMAND…
	local differences

	differences=$(diff "$copy/$1" <("${@:2}" 2>&1)) || bad "the contents differ from $1: $differences"
}

# ready_or_rejected NAME COMMAND…: waits until COMMAND succeeds, or NAME reports a damaged file
ready_or_rejected() {
	eventually 60 is_ready_or_rejected "$@"
	lacks "$1" "$REJECTED" "$(<"$tmp/$1")"
	[ -z "$test_bad" ]
}
is_ready_or_rejected() { grep -qE "$REJECTED" "$tmp/$1" || "${@:2}"; }
REJECTED='checksum|truncated|incomplete|corrupt|malformed|damaged|content is invalid'

# --- ringd's state. Host 1 stays away, so only the stored view gives the others a quorum. ---

check_state() {
	local h

	must hosts_start 3
	for h in 2 3; do
		must install -D -m 600 "$copy/host$h.state" "$tmp/state$h/v.state"
	done
	start_cluster "$format" 2 3
	ready_or_rejected ringd2 in_view 2 '2 3' || return

	expect_ring '2 3'
	equal 'the view' $(($(<"$copy/view") + 1)) "$(of_ring 2 v view)"
	same_as expected state_facts
}

# --- the record of a table. A reset must continue from its time, although the clock is earlier. ---

check_record() {
	local reset_at

	reset_at=$(cut -d' ' -f5 "$copy/v.table")
	set_clock -1000
	must hosts_start 1
	must install -D -m 600 "$copy/v.table" "$tmp/state1/v.table"
	echo 'ring v order safe' >"$tmp/conf"
	ringd_start 1
	ready_or_rejected ringd1 attempt on 1 ringctl ring show v || return

	refused 82 'has keepers, but none is running' on 1 ringctl table hold v
	succeeds on 1 ringctl table reset v
	eventually 60 grep -qs " unkept reset $((reset_at + 1))$" "$tmp/state1/v.table"
}

# --- tables ---

keep() {	# FILE
	must ringctl ring add v order safe
	spawn keeper ringctl table keep v "$copy/$1"
	ready_or_rejected keeper grep -q 'kept in' "$tmp/keeper"
}

expect_higher_version() {
	local version highest

	highest=$(<"$copy/version")
	version=$(value_of version "$(table put new entry -j)")
	((version > highest)) || bad "the version '$version' of a new entry is not above $highest"
}

# The second keeper reads what the first one has migrated.
check_table() {
	keep table.db || return
	same_as expected entries
	expect_higher_version
	succeeds table del new
	stops keeper
	must ringctl ring del v

	keep table.db || return
	same_as expected entries
}

check_stopped_table() {
	keep earlier.db || return
	same_as earlier.expected entries
}

restored_entries() { entries | without_versions; }

check_backup() {
	keep new.db || return
	succeeds table restore "$copy/backup"
	same_as backup.expected restored_entries
}

check_export() {
	keep new.db || return
	succeeds table import "$copy/export.json"
	refused 1 'would delete keys' table import "$copy/prefix.json" replace
	succeeds table import "$copy/prefix.json" prefix l replace
	same_as expected restored_entries
}

# With the clock set back, only the floor can keep the versions from going back.
check_floor() {
	set_clock -3600
	must cp "$copy/earlier.db" "$copy/table.db"
	keep table.db || return
	matches 'the keeper' 'may lack acknowledged commits' "$(<"$tmp/keeper")"
	expect_higher_version
}

# --- functions ---

has_logged() { [ "$(ctl 1 logs v report | grep -c " $1 /usr 99\$")" = 2 ]; }	# WORD

# Equal definitions change nothing. A changed hash of a revision would restart every instance.
repeat_definitions() {
	local line

	while read -r -u 3 line; do
		eval "succeeds ctl 1 run v $line"
	done 3<"$copy/definitions"
}

stored_values() { definitions | without_versions; }

shown_functions() { ctl 1 -j run v show | grep -oE '"function":"[^"]*' | cut -d'"' -f4 | sort -u; }

check_functions() {
	must hosts_start 1
	defer host_dies 1	# A keeper that outlived ringd would write its file again.
	must install -D -m 600 -t "$tmp/state1" "$copy"/v.*
	start_functions
	ready_or_rejected ringd1 output_has supervisor ctl 1 -j run v hosts || return
	same_as expected definitions
	[ -z "$test_bad" ] || return

	eventually 60 has_logged grün
	equal 'the functions' "$(grep -oP '"key":"function/\K[^"]*' "$copy/expected")" "$(shown_functions)"
	matches 'the stopped function' '"state":"stopped"' "$(ctl 1 -j run v show stopped)"
	repeat_definitions
	equal 'the repeated definitions' "$(without_versions <"$copy/expected")" "$(stored_values)"

	grep -q '"key":"previous/report"' "$copy/expected" || return 0
	succeeds ctl 1 run v rollback report
	eventually 60 has_logged earlier
}

# --- running the checks ---

# Inverts one byte in the first occurrence of TEXT.
flip() {	# FILE TEXT
	local offset byte

	offset=$(grep -aboF -m 1 -- "$2" "$1" | head -n 1)
	must [ -n "$offset" ]
	printf -v byte '\\%03o' $(($(printf %d "'$2") ^ 1))
	printf %b "$byte" | dd of="$1" bs=1 seek="${offset%%:*}" conv=notrunc status=none
}

halve() { truncate -s $(($(stat -c %s "$1") / 2)) "$1"; }	# FILE

prepare() {	# SAMPLE
	copy=$tmp/copy format=${1##*-}
	must cp -r "$here/$1" "$copy"
	must chmod -R go-w "$copy"
	set_clock
}

opens() {	# SAMPLE CHECK
	prepare "$1"
	"check_$2"
	[ -z "$test_bad" ] || show_logs
	teardown
	verdict "$1: $2"
}

fails_if_damaged() {	# SAMPLE CHECK DAMAGE FILE [TEXT]
	local failure

	prepare "$1"
	must "$3" "$copy/$4" "${@:5}"
	"check_$2" >"$tmp/damaged"
	failure=$(grep -m 1 FAILED "$tmp/damaged")
	test_bad=''

	[ -n "$failure" ] || bad 'the check has passed'
	lacks 'the failure' 'timed out' "$failure"
	note "as expected: ${failure#*FAILED: }"
	teardown
	verdict "$1: $2 fails after: ${*:3}"
}

plan
cd "$here" || exit
samples=("$@")
[ $# -gt 0 ] || samples=(*/*-[0-9]*)
for sample in "${samples[@]}"; do
	name=${sample#*/}
	opens "$sample" "${name%-*}"
	[ ! -e "$sample/earlier.db" ] || opens "$sample" stopped_table
	[ ! -e "$sample/backup" ] || opens "$sample" backup
	[ ! -e "$sample/table.db.floor" ] || opens "$sample" floor
done

if [ $# = 0 ]; then
	fails_if_damaged 488c9bd/state-1 state flip host2.state 7700
	fails_if_damaged 7715ffd4/state-2 state halve host2.state
	fails_if_damaged 488c9bd/table-1 table flip table.db-wal second
	fails_if_damaged 488c9bd/table-1 stopped_table flip earlier.db first
	fails_if_damaged 7715ffd4/table-2 table flip table.db second
	fails_if_damaged 7715ffd4/table-2 stopped_table halve earlier.db
	fails_if_damaged 7715ffd4/table-2 backup flip backup first
	fails_if_damaged 7715ffd4/table-2 floor halve table.db.floor
	fails_if_damaged 384cf925/export-1 export halve export.json
	fails_if_damaged a119a930/record-1 record halve v.table
	fails_if_damaged 488c9bd/functions-1 functions flip v.run.db www-data
	fails_if_damaged 7715ffd4/functions-3 functions flip v.run.db sticky
fi
finish
