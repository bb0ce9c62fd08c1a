#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Makes the programs of a release write a sample of stored files; see README.rst. KTAP.
# Run on the module or on dmring-host: write.sh PROGRAMS OUTPUT SAMPLE…
#
#   PROGRAMS  a directory with all programs of the release
#   SAMPLE    a kind and a format, such as table-2. It is written to OUTPUT/SAMPLE.

set -u
# shellcheck source=selftests/stored/lib.sh
. "$(dirname "$0")/lib.sh"
PATH=$1:$PATH ringd=$1/ringd output_dir=$2

save() { must cp "$@" "$sample"; }	# FILE…

# Three hosts form a ring, and host 1 fails. Then the other two lose power.
write_state() {
	local h

	must hosts_start 3
	start_cluster "$format" 1 2 3
	expect_ring '1 2 3'
	power_off 1
	expect_ring '2 3'

	of_ring 2 v view >"$sample/view"
	ringd_kill 2 3
	for h in 2 3; do
		matches 'the format' "^dmring-state $format " "$(<"$tmp/state$h/v.state")"
		must cp "$tmp/state$h/v.state" "$sample/host$h.state"
	done
	state_facts >"$sample/expected"
}

# A table is reset once, and then stored.
write_record() {
	must hosts_start 1
	echo 'ring v order safe' >"$tmp/conf"
	ringd_start 1
	eventually 60 on 1 ringctl table reset v
	member 1 keeper ringctl table keep v "$tmp/table.db"
	eventually 60 grep -qs ' stored ' "$tmp/state1/v.table"
	save "$tmp/state1/v.table"
}

start_keeper() {
	must ringctl ring add v order safe
	spawn keeper ringctl table keep v "$tmp/table.db"
	eventually 120 output_has 'keepers 1' ringctl table show v timeout 5
}

put_entries() {
	succeeds table put text 'grün'
	succeeds table put empty ''
	succeeds table put bytes - < <(printf '\0\377\n')
	succeeds table put $'\001\376\377' 'a binary key'
	succeeds table put long "$(seq -s, 400)"
	succeeds table put changed first
	succeeds table put deleted soon
	succeeds table put early gone
	succeeds table del early
}

write_backup() {
	succeeds table put expires later ttl 1050000
	succeeds table backup "$sample/backup"
	entries | without_versions >"$sample/backup.expected"
}

# The first keeper stops in order, and the second one is killed. Format 1 has no backups, and no
# times to live.
write_table() {
	start_keeper
	put_entries
	[ "$format" = 1 ] || write_backup
	entries >"$sample/earlier.expected"
	stops keeper
	must ringctl ring del v
	must cp "$tmp/table.db" "$sample/earlier.db"

	start_keeper
	succeeds table put changed second
	succeeds table del deleted
	succeeds table put last one
	entries >"$sample/expected"

	[ "$format" = 1 ] || succeeds table put expired meanwhile ttl 600
	value_of version "$(table show -j)" >"$sample/version"
	eventually 60 output_has '"last"' table export file "$tmp/table.db"
	kill_member KILL keeper
	rm -f "$tmp"/table.db{.spare,-shm}
	save "$tmp"/table.db*
}

# Format 1 has no times to live.
write_export() {
	start_keeper
	put_entries
	[ "$format" = 1 ] || succeeds table put expires later ttl 1050000
	entries | without_versions >"$sample/expected"

	[ "$format" = 1 ] || succeeds table put expired meanwhile ttl 600
	table export >"$sample/export.json"
	table export prefix l >"$sample/prefix.json"
}

define() {	# FUNCTION ARGUMENT…
	succeeds ctl 1 run v "$@"
	echo "${@@Q}" >>"$sample/definitions"
}

# No host matches "hosts 9", so these functions need nothing from the machine that opens them.
define_pending() {
	define full count 2 hosts '9,web*' alert /bin/true at 'http://127.0.0.1:{port}' health /up table t,u \
		user www-data dir /srv env B=2 env 'A=x "y"/é' version v1 memory 64M cpu 90 tasks 50 files 77 \
		start 9 steady 0.2 grace 1.5 -- sh -c 'a\b' ''
	[ "$format" -ge 2 ] || return 0
	define floating hosts 9 address 10.9.0.200/24 -- sleep 4
	define floating6 hosts 9 address fd09::200/64 -- sleep 6
	[ "$format" -ge 3 ] || return 0
	define sticky hosts 9 at http://127.0.0.1:8001 sticky any-origin -- sleep 7
	define stream hosts 9 at tcp://127.0.0.1:8002 -- sleep 8
}

# The function "report" prints its settings. It has had an earlier definition, and a restart.
write_functions() {
	# shellcheck disable=SC2016 # for the function's shell
	local report=(count 2 steady 0.1 grace 1 dir /usr files 99 -- sh -c 'echo "$WORD $PWD $(ulimit -n)"; exec sleep 1d')

	must hosts_start 1
	start_functions
	succeeds ctl 1 run v wait timeout 120
	succeeds ctl 1 run v report env WORD=earlier "${report[@]}"
	succeeds ctl 1 run v wait timeout 120
	define report env WORD=grün "${report[@]}"
	succeeds ctl 1 run v wait timeout 120
	succeeds ctl 1 run v restart report
	succeeds ctl 1 run v wait timeout 120

	succeeds ctl 1 run v stopped -- sleep 1d
	succeeds ctl 1 run v stop stopped
	succeeds ctl 1 run v deleted hosts 9 -- sleep 3
	succeeds ctl 1 run v del deleted
	define_pending

	eventually 60 output_has "^\\{\"version\":$format\\}" ctl 1 table get v.run format
	eventually 60 fails output_has deleted definitions
	definitions >"$sample/expected"
	stops ringd1
	save "$tmp"/state1/v.{state,run.state,run.db}
	[ ! -e "$tmp/state1/v.run.db.floor" ] || save "$tmp/state1/v.run.db.floor"
}

plan $(($# - 2))
for name in "${@:3}"; do
	sample=$output_dir/$name format=${name##*-}
	must mkdir -p "$sample"
	"write_${name%-*}"
	echo "$EPOCHSECONDS" >"$sample/time"
	[ -z "$test_bad" ] || show_logs
	teardown
	verdict "$name"
done
finish
