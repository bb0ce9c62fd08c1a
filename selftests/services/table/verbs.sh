# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of run and lib/ringd.sh
#
# Tests of the verbs of "ringctl table" for prefixes, expiry, backups and keepers. They use ring "v"
# of one machine, except for the last one, which uses the three hosts of hosts.sh.

expect_table() { equal "$1" "$2" "$(table export | tr -d ' \n' | sed 's/"expires":[0-9.]*/T/g')"; }	# WHEN JSON
version_of() { table get "$1" -j | sed 's/^{"version":\([0-9]*\).*/\1/'; }

about[prefix]='del and import touch only their prefix; the export of a prefix does not replace the whole table'
t_prefix() {
	new_ring
	hold
	succeeds imports '{"a/1": 1, "a/2": 2, "b": 3, "prefix": 4}'
	table export prefix a/ >"$tmp/part"
	refused 1 'would delete keys' table import "$tmp/part" replace
	refused 0 'skipped: 1' imports '{"a/2": 5, "a/3": 6, "c": 7}' prefix a/ replace
	expect_table import '{"a/2":"5","a/3":"6","b":"3","prefix":"4"}'
	succeeds table del prefix if present
	refused 2 'prefix is empty' table del prefix ''
	succeeds table del prefix a/
	expect_table del '{"b":"3"}'
	refused 0 'keys deleted.*: 1$' table import "$tmp/part" replace prefix '' all
	succeeds table del prefix '' all
	expect_table all '{}'
}

about[values]='a key, a value or a prefix may look like a flag or a keyword'
t_values() {
	local word
	new_ring
	hold
	for word in -h --help -V -j -jp -n -- timeout prefix if; do
		succeeds table put k "$word"
		succeeds table put "$word" "$word" if absent
		expect_table "put $word" "$(printf '"%s":"%s"\n' k "$word" "$word" "$word" | sort | paste -sd, | sed 's/.*/{&}/')"
		equal "get $word" "$word" "$(table get "$word")"
		matches "get $word -j" "\"key\":\"$word\"" "$(ringctl table -j get v "$word" timeout 60)"
		matches "list $word" "^[0-9]+ \"$word\" \"$word\"\$" "$(table list prefix "$word")"
		succeeds table del "$word"
		equal "lock $word" "$word" "$(table lock "$word" unconfined -- printf %s "$word")"
		succeeds table put "$word/1" x
		succeeds table del prefix "$word"
		succeeds table del k
		expect_table "del $word" '{}'
	done

	# Flags and "--" may still precede a value.
	succeeds table put -- -h -V
	succeeds table put a -- -j
	succeeds ringctl table put -- v b --
	refused 0 '^\{"version"' table put -j c d
	refused 2 'unknown option "more"' table put e -h more
	refused 2 '"ttl" is given twice' table put e -h ttl 1 ttl 1
	refused 0 '^Usage' ringctl table put --help
	refused 0 '^Usage' table put e f --help
	expect_table flags '{"-h":"-V","a":"-j","b":"--","c":"d"}'
	refused 0 '^[0-9]+ "-h" "-V"$' table list prefix -- -h
	refused 0 '^\{"version".*"value":"d"' table get -j c
}

about[resume]='an entry expires, a watch resumes, and exit statuses name the kind of failure'
t_resume() {
	local version
	refused 82 'ring' table get k
	new_ring
	keeper "$tmp/db" 'kept in'
	refused 2 'must be from' table put k v ttl 0
	succeeds table put k old ttl 5000
	refused 0 '"value":"old","ttl":(4[0-9]|50)[0-9]{2}\}' table list -j
	EDITOR='sed -i s/old/edited/' succeeds table edit
	refused 0 '"value":"edited","ttl":' table get k -j
	version=$(version_of k)
	succeeds table put k new ttl 0.1 if "$version"
	equal 'the watch' 'put "k" "new",del "k"' \
		"$(timeout $((60 * slower)) ringctl table watch v from "$version" count 2 | cut -d' ' -f2- | paste -sd,)"
	refused 84 'no longer known' table watch from 1
	refused 80 'no key' table get k
	refused 80 'no key' table get k exitcodes
	refused 81 'does not exist' table put k v if present
	stops keeper
}

about[incomplete]='a watch or a list that lacks something does not exit with 0'
t_incomplete() {
	new_ring
	hold
	succeeds table put k old
	spawn counted ringctl table watch v count 2
	spawn endless ringctl table watch v
	expect_output counted 'has "k"'
	expect_output endless 'has "k"'
	stops endless
	kill_member TERM counted
	exits 1 counted
	matches 'the watch' 'ended before 2 changes: a signal' "$(<"$tmp/counted")"

	# The value does not fit into a pipe.
	succeeds table put large "$(printf %0100000d 0)"
	refused 1 'reader of stdout has exited' bash -o pipefail -c 'ringctl table export v | true'
	refused 1 'reader of stdout has exited' bash -o pipefail -c 'ringctl table watch v count 1 | true'
	succeeds bash -o pipefail -c 'ringctl table watch v | true'
}

about[backup]='restore brings back a backup with higher versions; a damaged file changes nothing'
t_backup() {
	local version
	new_ring
	keeper "$tmp/db" 'kept in'
	succeeds imports '{"k": "old"}'
	succeeds table put t x ttl 5000
	succeeds table backup "$tmp/backup"
	refused 1 'keeper' table backup "$tmp/db"
	refused 1 'name a file' table backup -
	succeeds imports '{"k": "new", "extra": 1}'
	version=$(version_of k)
	head -c -1 "$tmp/backup" >"$tmp/short"
	refused 1 'cannot read' table restore "$tmp/short"
	expect_table damaged '{"extra":"1","k":"new","t":{"value":"x",T}}'
	succeeds table restore "$tmp/backup"
	expect_table restored '{"k":"old","t":{"value":"x",T}}'
	(($(version_of k) > version)) || bad 'the version has gone back'
	stops keeper
	end_ring
	new_ring
	hold
	succeeds table restore "$tmp/backup"
	refused 0 '"key":"k","value":"old"\}.*"value":"x","ttl":[0-9]{4}\}' table list -j
	must ringctl ring add staging order safe
	spawn staging ringctl table hold staging
	expect_output staging holding
	refused 1 'holds table v' ringctl table restore staging "$tmp/backup"
	succeeds ringctl table restore staging "$tmp/backup" from v
	refused 0 '^old$' ringctl table get staging k
}

about[unheld]='a write without a keeper or another replica fails, and leaves no table and no process'
t_unheld() {
	local hint='nobody holds a replica; add "table v keep FILE" to dmring.conf, or .* "ringctl table hold"'
	new_ring
	keeper "$tmp/db" 'kept in'
	succeeds table backup "$tmp/backup"
	stops keeper
	end_ring
	new_ring

	refused 82 "$hint" table put k v exitcodes
	refused 82 "$hint" imports '{"k": "v"}'
	refused 82 "$hint" table restore "$tmp/backup"
	EDITOR=true refused 82 "$hint" table edit
	refused 82 "$hint" table lock L exitcodes -- touch "$tmp/ran"
	[ ! -e "$tmp/ran" ] || bad 'the command has run without a lock'
	eventually 60 output_has '"members":0' ringctl -j ring show v

	spawn early ringctl table put v k waited timeout $((60 * slower))
	expect_output early 'still waiting: .*nobody holds'
	keeper "$tmp/db" 'kept in'
	ended early
	expect_table 'after the wait' '{"k":"waited"}'
	stops keeper
}

about[locked]='export, import and restore neither copy nor delete the lock of an HTTP client'
t_locked() {
	new_ring
	hold
	succeeds table put data 'token=1 ttl_ms=1 without a time to live'
	succeeds table put lock 'token=1 ttl_ms=5000000 ' ttl 5000
	succeeds table put session x ttl 5000
	equal export 'data session' "$(table export | cut -sd'"' -f2 | xargs)"
	succeeds table backup "$tmp/backup"
	succeeds table del lock
	succeeds table put lock 'token=2 ttl_ms=5000000 ' ttl 5000
	succeeds imports '{}' replace all force
	succeeds table restore "$tmp/backup"
	refused 0 '^token=2 ' table get lock
}

expect_keepers() { eventually 60 output_has "$1" on 1 ringctl table show v; }	# PATTERN

about[keepers]='show, health and the metrics report keepers that lag, are stopped or are waited for; forget'
t_keepers() {
	three_hosts 3000
	expect_keepers '^keeper node 3 state ok lag 0$'
	refused 1 'is running' on 1 ringctl table forget v node 3
	kill_member STOP keeper3
	succeeds on 1 ringctl table put v k v
	refused 1 'keeper on host 3 is [0-9]+ versions behind' ctl 1 health v
	kill_member KILL keeper2 keeper3
	expect_keepers '^writes fail: too few keepers are running'
	refused 82 'add "force"' on 1 ringctl table forget v node 3
	refused 2 '^unavailable: v: writes to table "v" fail' ctl 1 health v
	refused 0 '^dmring_table_keeper_lag\{ring="v",node="3",host="host 3"\} [1-9]' ctl 1 health v --metrics
	keeper_on 2
	expect_keepers '^keeper node 2 state ok'
	refused 1 'ringctl table forget v node 3' ctl 1 health v
	succeeds on 1 ringctl table forget v node 3
	eventually 60 ctl 1 health v
	kill_member KILL keeper1 keeper2
	keeper_on 1
	expect_output keeper1 'waiting for the keeper on host 2'
	refused 82 '"node":1,"state":"waiting".*"error":"waiting for the keeper on host 2' \
		on 1 ringctl table show v -j exitcodes timeout $((3 * slower))
	keeper_on 2
	succeeds on 1 ringctl table put v k two
	kill_member KILL keeper2
	expect_keepers '^writes fail'
	succeeds on 1 ringctl table forget v node 2 force
	succeeds on 1 ringctl table put v k alone
	expect_health 1 'only one disk stores' 1
}
