# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of run and lib/ringd.sh
#
# Tests of expiry, export, import and restore, on one machine or on the three hosts of hosts.sh

keys_in() { cut -sd'"' -f2 | xargs; }
expect_keys() { equal "$1" "$2" "$(table list | keys_in)"; }	# WHEN KEYS

about[expired]='no command shows an expired entry while its deletion cannot commit'
t_expired() {
	three_hosts 3000
	succeeds on 1 ringctl table put v long x ttl 5000
	succeeds on 1 ringctl table put v short x ttl $((2 * slower))
	kill_member KILL keeper2 keeper3

	eventually 60 output_has 'no key "short"' on 1 ringctl table get v short
	equal list long "$(on 1 ringctl table list v | keys_in)"
	equal export long "$(on 1 ringctl table export v | keys_in)"
	matches show ' entries 1 ' "$(on 1 ringctl table show v)"
	member 1 watch ringctl table watch v
	expect_output watch 'has "long"'
	stops watch
	lacks 'the watch' short "$(<"$tmp/watch")"

	member 1 writer ringctl table put v short new if absent timeout $((60 * slower))
	keeper_on 2
	ended writer
	refused 0 '^new$' on 2 ringctl table get v short
}

shifted() { unshare --time --boottime "$1" --fork --kill-child "${@:2}"; }	# SECONDS COMMAND…

about[clocks]='readers and backups in other time namespaces than the keeper agree on the expiry'
t_clocks() {
	local offset
	shifted 1 true || { test_skip='it needs time namespaces'; return; }
	new_ring
	spawn keeper unshare --time --boottime 100000 --fork --kill-child ringctl table keep v "$tmp/db"
	expect_output keeper 'kept in'
	succeeds table put k x ttl 5000

	for offset in 0 100000 200000; do
		refused 0 '"ttl":(4[0-9]{3}|5000)\}' shifted $offset ringctl table get v k -j
		succeeds shifted $offset ringctl table backup v "$tmp/backup"
		succeeds table restore "$tmp/backup"
	done
	refused 0 '"ttl":(4[0-9]{3}|5000)\}' table get k -j
	kill_member KILL keeper
}

about[export_ttl]='an export keeps the time of expiry, and an import does not bring back what has expired'
t_export_ttl() {
	new_ring
	hold
	succeeds table put long x ttl 5000
	printf '\377' | succeeds table put binary - ttl 5000
	succeeds table put plain x
	table export >"$tmp/export"
	matches export '^  "long": \{"value": "x", "expires": [0-9]+\.[0-9]{3}\},$' "$(<"$tmp/export")"

	succeeds table del prefix '' all
	succeeds table import "$tmp/export"
	refused 0 '"/w=="\},"ttl":(4[0-9]{3}|5000)\}.*"x","ttl":(4[0-9]{3}|5000)\}.*"x"\}\]' table list -j

	refused 0 'have expired are skipped: 2' imports "{
		\"gone\": {\"value\": \"x\", \"expires\": $((EPOCHSECONDS - 1))},
		\"plain\": {\"expires\": 1.5e9, \"value\": \"y\"}}"
	expect_keys 'after expired entries' 'binary long plain'
	equal 'the newer value' x "$(table get plain)"

	refused 1 'in seconds since 1970' imports "{\"k\": {\"value\": \"x\", \"expires\": ${EPOCHSECONDS}000}}"
	refused 1 'UNIX-SECONDS' imports '{"k": {"value": "x", "expires": "tomorrow"}}'
	refused 1 'UNIX-SECONDS' imports '{"k": {"expires": 1}}'
}

about[replace]='replace deletes only in the scope of the command line, and nothing for an empty or cut input'
t_replace() {
	local scope
	new_ring
	hold
	succeeds imports '{"flags/a": 1, "flags/b": 2, "other": 3}'
	table export prefix flags/ | tr -d ' \n' >"$tmp/part"
	table export | grep -v flags/a >"$tmp/filtered"

	refused 1 'would delete keys.*: 1' table import "$tmp/part" replace
	refused 1 'would delete keys.*: 1' table import "$tmp/filtered" replace
	refused 1 'would delete keys.*: 1' table import "$tmp/part" replace prefix ''
	refused 1 'would delete keys.*: 3' imports '{}' replace prefix '' force
	refused 1 'no entry with that prefix' table import "$tmp/part" prefix oth replace
	refused 2 'cannot be combined' table import "$tmp/part" prefix flags/ replace all
	refused 2 'needs "replace"' table import "$tmp/part" all
	for scope in all 'prefix flags/'; do
		# shellcheck disable=SC2086 # the scope has up to two words
		set -- replace $scope
		refused 1 'expected a JSON object' table import "$@" </dev/null
		refused 1 'expected a JSON object' imports null "$@"
		refused 1 'has no entry' imports '{}' "$@"
		refused 1 'closing brace' imports '{"flags/a": "1"' "$@"
	done
	expect_keys 'after the refusals' 'flags/a flags/b other'

	refused 0 'keys deleted.*: 1$' imports '{"flags/a": 1, "flags/c": 4}' prefix flags/ replace
	expect_keys 'after the prefix' 'flags/a flags/c other'
	succeeds imports '{}' prefix flags/ replace force
	expect_keys 'after force' other
	succeeds table import "$tmp/part" replace all
	expect_keys 'after all' 'flags/a flags/b'
}

entries_of() {	# FIRST COUNT WORD
	seq "$1" $(($1 + $2 - 1)) | sed "s/.*/\"k&\": \"$(printf '%-990s' "$3")\"/; 1s/^/{/; \$!s/\$/,/; \$s/\$/}/"
}

versions_in() { grep -E '^[0-9]+ (put|del) "k' "$tmp/$1" | cut -d' ' -f1 | uniq | wc -l; }
write_forever() { while ringctl table put v "w$((RANDOM % 50))" x; do echo written; done; }
export -f write_forever

about[atomic]='a large import and a restore are one version on every host, beside writes and a lock'
t_atomic() {
	local h count=$((${RESTORE_MB:-4} * 1000))
	three_hosts 3000
	entries_of 1 $count old >"$tmp/old"
	entries_of 101 $count new >"$tmp/new"
	succeeds on 1 ringctl table import v "$tmp/old"
	succeeds on 1 ringctl table backup v "$tmp/backup"

	for h in 1 2 3; do
		member $h watch$h ringctl table watch v prefix k
		expect_output watch$h 'has "k999"'
	done
	member 2 holder "$here/client" v lease lock
	member 3 writer bash -c write_forever
	expect_output holder held
	expect_output writer written

	succeeds on 1 ringctl table import v "$tmp/new" replace all
	succeeds on 2 ringctl table restore v "$tmp/backup"
	for h in 1 2 3; do
		eventually 60 has_lines $((2 * (count + 100))) watch$h '^[0-9]+ (put|del) '
		equal "the versions on host $h" 2 "$(versions_in watch$h)"
		equal "the entries on host $h" $count "$(on $h ringctl table list v prefix k | grep -c '"old ')"
	done
	succeeds on 3 ringctl table get v lock
	lacks 'the holder' lost "$(<"$tmp/holder")"
	lacks 'the writer' 'table v' "$(<"$tmp/writer")"
	kill_member KILL writer holder
}

about[busy]='a keeper that computes for long keeps its clients, and their commits succeed'
t_busy() {
	new_ring
	BUSY_ARENA_MS=1200 keeper_with_hardware "$tmp/db" 'kept in'
	lacks 'the keeper' busy "$(<"$tmp/keeper")"
	spawn writer bash -c write_forever
	expect_output writer written

	entries_of 1 4000 old >"$tmp/entries"
	for _ in {1..20}; do
		succeeds table import "$tmp/entries"
		! grep -q busy "$tmp/keeper" || break
	done
	expect_output keeper 'the keeper was busy'

	eventually 60 has_lines $(($(wc -l <"$tmp/writer") + 2)) writer '^(written|ringctl)'
	lacks 'the writer' 'table v' "$(<"$tmp/writer")"
	kill_member KILL writer
}
