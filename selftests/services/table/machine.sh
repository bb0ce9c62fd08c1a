# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of run and lib/ringd.sh
#
# Tests of ringctl table and the examples, on ring "v" of one machine

table() { ringctl table "$1" v "${@:2}"; }
imports() { table import "${@:2}" <<<"$1"; }
new_ring() { must ringctl ring add v order safe "$@"; }
end_ring() { succeeds ringctl ring del v; }

keeper() {	# FILE PATTERN [OPTION…]
	spawn keeper ringctl table keep v "$1" "${@:3}"
	expect_output keeper "$2"
}

hold() {
	spawn holder ringctl table hold v
	expect_output holder holding
}

stored() { [[ $(table export file "$1" 2>&1) = *"$2"* ]]; }	# FILE TEXT

about[tool]='put, get, del, list and watch without a keeper; a write needs a replica; invalid commands are rejected'
t_tool() {
	local version
	must ringctl ring add v
	refused 1 'order fifo.*"order safe"' table put k v
	end_ring
	new_ring
	refused 82 'nobody holds' table get motd
	spawn watch ringctl table watch v prefix m count 3
	hold
	succeeds table put other x
	expect_output watch loaded
	version=$(table put motd hello -j)
	ringctl send v <<<'not for a table'
	refused 81 'exists' table put motd no if absent
	equal 'the output' '' "$(table put motd - if "${version//[^0-9]/}" <<<two 2>&1)"
	succeeds table del motd
	ended watch
	equal watch 'loaded,put "motd" "hello",put "motd" "two\n",del "motd"' \
		"$(cut -d' ' -f2- "$tmp/watch" | paste -sd,)"
	equal get x "$(table get other)"
	refused 80 'no key "motd"' table get motd
	refused 0 '^\[\{"version":[0-9]+,"key":"other","value":"x"\}\]$' table list -j
	refused 0 'entries 1 replicas 1 keepers 0' table show
	refused 2 '1 to 1024 bytes' table put '' x
	refused 1 'at most 131072' table put k - </dev/zero
}

about[json]='export, import and edit: binary data, large files, syntax errors, conflicts'
t_json() {
	local text='{
  "base64:AP8=": {"base64":"7aCA"},
  "a": "gr\"ün\n",
  "base64:YmFzZTY0Og==": ""
}'
	new_ring log 64K
	hold
	succeeds imports "{$(printf '"key %d": "a value",' {1..2000}) \"a\": 1}"
	refused 0 'entries 2001 ' table show
	succeeds imports "$text" replace all
	refused 1 'stdin:2: no comma' imports $'{"b": "1",\n}'
	refused 1 '"b" is given twice' imports '{"b": "1", "b": "2"}'
	refused 1 'use a string' imports '{"b": [1]}'
	refused 1 'unpaired surrogate' imports '{"\ud876": "1"}'
	refused 1 'not valid UTF-8' imports $'{"b": "\xed\xa0\x80"}'
	refused 1 'the same name' imports '{"b": {"base64": "AA==", "base64": "AQ=="}}'
	equal export "$text" "$(table export)"
	succeeds imports '{"\ud876\udc00": "\ud836\udc00", "\ud876\udc01": "\\ud876"}' replace all
	equal pairs $'{"\xf0\xad\xa0\x80":"\xf0\x9d\xa0\x80","\xf0\xad\xa0\x81":"\\\\ud876"}' \
		"$(table export | tr -d ' \n')"
	succeeds imports $'\xef\xbb\xbf{"n": 123456789012345678901234 ,\r\n"o": 1.10}' replace all
	EDITOR='ringctl table put v p 1; sed -i s/\"o/\"q/' succeeds table edit
	TMPDIR=$tmp EDITOR='ringctl table put v p 2; sed -i s/1/9/' refused 81 'another client' table edit
	succeeds grep -q 9.10 "$tmp"/ringctl-*.json
	equal edited '{"n":"123456789012345678901234","p":"2","q":"1.10"}' "$(table export | tr -d ' \n')"
}

# falls_behind RING-OPTION…
falls_behind() {
	new_ring log 64K "$@"
	hold
	succeeds table put k old
	spawn watch ringctl table watch v prefix k
	expect_output watch 'has "k" "old"'
	kill_member STOP watch
	for _ in 1 2 3 4; do
		table put filler "$(printf '%20000s' '')"
	done
	succeeds table put k new
	kill_member CONT watch
	expect_output watch stale
	expect_output watch 'has "k" "new"'
	expect_output watch 'may have missed changes'
	end_ring
	expect_output watch 'the ring was deleted'
	exits 82 holder
}

about[behind]='an evicted or skipped replica reports that it is stale and fetches a new copy'
t_behind() {
	falls_behind slow evict 200
	falls_behind slow drop
}

about[kept]='a configured keeper survives a kill; with a full disk, puts fail and reads work'
t_kept() {
	local file=$tmp/disk/db
	small_disk "$tmp/disk" 512k
	refused 1 'needs an ordered ring: add "order safe"' ringctl up - <<<$'ring v\ntable v keep /db'
	printf 'ring v order safe\ntable v keep %s\n' "$file" >"$tmp/conf"
	spawn up ringctl table up "$tmp/conf"
	expect_output up 'table v: '
	succeeds ringctl up "$tmp/conf"
	expect_output up 'kept in'
	refused 1 'another keeper' table keep "$file"
	succeeds imports '{"k": "one", "gone": "soon"}'
	stops up
	keeper "$file" 'kept in'
	equal restored one "$(table get k)"
	fill_disk "$tmp/disk"
	refused 83 'outcome is unknown.*No space left' imports "{\"k\": \"two\", \"large\": \"$(printf '%50000s' '')\"}" all replace
	expect_output keeper 'cannot write .*No space left on device; retrying'
	refused 82 'table v: too few keepers can write.*No space left' table put k never
	equal 'with a full disk' one "$(table get k)"
	rm "$tmp/disk/filler"
	eventually 60 stored "$file" two
	kill_member KILL keeper
	keeper "$file" 'kept in'
	equal 'after a kill' '{"k":"two","large":""}' "$(table export | tr -d ' \n')"
	stops keeper
}

# configured TEXT COMMAND…: in a subshell, runs COMMAND with a private /etc/dmring.conf; TEXT is a printf format
configured() {
	# shellcheck disable=SC2016 # for the inner shell
	exec unshare -m sh -c 'mount -t tmpfs none /etc && printf "$0" >/etc/dmring.conf && exec "$@"' "$@"
}

about[health]='health reports a configured table without a replica, and one without its keeper'
t_health() {
	local text="ring v order safe\ntable v keep $tmp/db\n"
	new_ring
	refused 2 '^unavailable: v: table "v".*no replica' configured "$text" ringctl health v
	keeper "$tmp/db" 'kept in'
	hold
	eventually 30 output_has '^  table: 1 replicas?$' ringctl health v
	succeeds configured "$text" ringctl health v
	stops keeper
	refused 2 ": v: no keeper stores table \"v\" in $tmp/db" configured "$text" ringctl health v
	stops holder
}

about[boot]='a program that starts first waits for the keeper, which restores even from a full disk'
t_boot() {
	local file=$tmp/full/db
	small_disk "$tmp/full" 256k
	new_ring
	keeper "$file" 'kept in'
	succeeds table put k old
	stops keeper
	fill_disk "$tmp/full"
	spawn early "$here/client" v create
	expect_output early 'has keepers, but none is running'
	keeper "$file" 'retrying|kept in'
	expect_output early 'entries 1'
	rm "$tmp/full/filler"
	eventually 60 table put k new
	succeeds stored "$file" new
	stops keeper
}

about[conf]='a program waits for the first start of a configured keeper, without reading the file'
t_conf() {
	printf 'ring v order safe\ntable v keep %s\n' "$tmp/conf.db" >"$tmp/v.conf"
	succeeds ringctl up "$tmp/v.conf"
	spawn early "$here/client" v create
	expect_output early 'has keepers, but none is running'
	refused 82 'has keepers, but none is running' table hold
	spawn up ringctl table up "$tmp/v.conf"
	expect_output early 'entries 0'
	ended early
	stops up
	echo 'ring v order safe' >"$tmp/no-tables.conf"
	succeeds timeout $((20 * slower)) ringctl table up "$tmp/no-tables.conf"
}

about[torn]='a torn or changed file is never served, and no stored state is overwritten silently'
t_torn() {
	new_ring
	keeper "$tmp/db" 'kept in'
	succeeds table put k precious
	stops keeper
	head -c -20 "$tmp/db" >"$tmp/torn"
	sed s/precious/previous/ "$tmp/db" >"$tmp/changed"
	refused 1 'checksum is wrong' table export file "$tmp/changed"
	refused 1 'it is incomplete' table export file "$tmp/torn"
	refused 1 "not a table's file" table keep "$tmp/keeper"
	refused 1 'holds table v, not w' ringctl table export w file "$tmp/db"
	keeper "$tmp/torn" 'is damaged'
	refused 82 'or damaged, and no running keeper' table put k wrong timeout $((5 * slower))
	succeeds table reset
	expect_output keeper 'now .*torn.damaged-1'
	spawn other ringctl table keep v "$tmp/other.db"
	expect_output other 'kept in'
	succeeds table put k other
	stops keeper
	succeeds stored "$tmp/torn" other
	{ head -c 512 /dev/zero; tail -c +513 "$tmp/db"; } >"$tmp/zeroed"
	keeper "$tmp/zeroed" 'kept in'
	expect_output keeper 'now .*zeroed.damaged-1'
	stops keeper
	keeper "$tmp/db" 'now in .*db.superseded-1'
	succeeds stored "$tmp/db.superseded-1" precious
}

about[missed]='a file that missed a restore is renamed and kept, even after a second restore'
t_missed() {
	new_ring
	spawn other ringctl table keep v "$tmp/newer"
	keeper "$tmp/older" 'kept in'
	expect_output other 'kept in'
	succeeds table put k old
	stops keeper
	succeeds table put k precious
	stops other
	keeper "$tmp/older" 'kept in'
	stops keeper
	keeper "$tmp/older" 'kept in'
	spawn other ringctl table keep v "$tmp/newer"
	expect_output other 'newer.superseded-1'
	succeeds stored "$tmp/newer.superseded-1" precious
	stops keeper other
}

about[copied]='a copy of a running keeper'\''s file is complete, and a deleted file is written again'
t_copied() {
	new_ring
	keeper "$tmp/db" 'kept in'
	succeeds table put k first
	cp "$tmp/db" "$tmp/copy"
	kill_member STOP keeper
	refused 82 'keeper of this host does not answer' table get k timeout 3
	kill_member CONT keeper
	succeeds stored "$tmp/copy" first
	rm "$tmp/db"
	succeeds table put l second
	stops keeper
	matches 'the keeper' 'was deleted or replaced' "$(<"$tmp/keeper")"
	keeper "$tmp/db" 'kept in'
	equal restored '{"k":"first","l":"second"}' "$(table export | tr -d ' \n')"
	stops keeper
}

# grows WHAT: a put gets a higher version than $last
grows() {
	local version
	version=$(table put k "$1" -j)
	version=${version//[^0-9]/}
	((${version:-0} > last)) || bad "$1: version $version after $last"
	last=$version
}

# session WHAT: a keeper runs for one put
session() {
	keeper "$tmp/db" 'kept in'
	grows "$1"
	stops keeper
}

about[versions]='versions grow after a backup is put back, after the clock is set back, and in a new table'
t_versions() {
	local last=0
	needs_guest 'a clock of its own' || return
	new_ring
	session created
	session restarted
	cp "$tmp/db" "$tmp/backup"
	session later
	cp "$tmp/backup" "$tmp/db"
	session 'old file'
	must date -s '-1 hour' >/dev/null
	cp "$tmp/backup" "$tmp/db"
	session 'old file and old clock'
	rm "$tmp/db"
	succeeds table reset
	session 'no file and old clock'
	matches 'the keeper' 'without a majority of intact files; it is empty' "$(<"$tmp/keeper")"
	must date -s '+2 hours' >/dev/null
	rm "$tmp"/db*
	end_ring
	new_ring
	session 'every disk lost'
	must date -s '-1 hour' >/dev/null
}

# overflows: writes more than the log of 64 KiB holds
overflows() {
	for _ in 1 2 3 4 5 6; do
		succeeds table put filler "$(printf '%20000s' '')"
	done
}

# keeps_lock: the holder is stopped during other traffic, and then sees its lock in a new copy
keeps_lock() {
	spawn owner "$here/client" v lease lock
	expect_output owner held
	kill_member STOP owner
	overflows
	matches 'while it is stopped' '"lock" "" lease' "$(table list)"
	kill_member CONT owner
	overflows
	matches 'afterwards' '"lock" "" lease' "$(table list)"
	equal 'the holder' '' "$(grep lost "$tmp/owner")"
	kill_member KILL owner
	refused 80 'no key' table get lock
}

about[stopped]='a stopped holder keeps its lock whatever else is written, with and without a keeper'
t_stopped() {
	new_ring log 64K slow evict 200
	hold
	succeeds table put k v
	keeps_lock
	keeper "$tmp/db" 'kept in'
	keeps_lock
	stops keeper
}

bytes_sent() { value_of bytes "$(ringctl -j -s ring show v)"; }
reads_keeper() { grep -q 'r--s.*memfd:dmring-table' "/proc/${pid[$1]}/maps"; }	# NAME

about[shared]='processes read the keeper'\''s memory; their locks and watches outlast a change of the keeper'
t_shared() {
	local before
	new_ring
	hold
	spawn owner "$here/client" v lease lock
	spawn watch ringctl table watch v prefix k
	expect_output owner held
	expect_output watch loaded
	succeeds "$here/client" v fill 2000
	keeper "$tmp/db" 'kept in'
	succeeds table put k one
	eventually 60 reads_keeper owner
	eventually 60 reads_keeper watch
	before=$(bytes_sent)
	equal get one "$(table get k)"
	(($(bytes_sent) - before < 2000)) || bad "a get has sent $(($(bytes_sent) - before)) bytes"
	spawn other ringctl table keep v "$tmp/second.db"
	expect_output other 'kept in'
	kill_member KILL keeper
	succeeds table put k two
	expect_output watch 'put "k" "two"|has "k" "two"'
	matches 'the lock' '"lock" "" lease' "$(table list prefix lock)"
	equal 'interruptions' '' "$(grep -h 'lost\|stale' "$tmp/owner" "$tmp/watch")"
	stops other
}

private_kib() { awk '$1 == "Anonymous:" { print $2 }' "/proc/${pid[$1]}/smaps_rollup"; }	# NAME

about[large]='a large table is on disk when its commit returns, and readers that start together do not copy it'
t_large() {
	local i before
	new_ring
	keeper "$tmp/db" 'kept in'
	succeeds "$here/client" v fill 50000
	kill_member KILL keeper
	keeper "$tmp/db" 'kept in'
	refused 0 'entries 50000 ' table show
	before=$(bytes_sent)
	for i in {1..10}; do
		spawn "reader$i" ringctl table watch v prefix fill/49999
	done
	for i in {1..10}; do
		expect_output "reader$i" 'has "fill/49999"'
		(($(private_kib "reader$i") < 1024)) || bad "reader $i has $(private_kib "reader$i") KiB of its own"
	done
	(($(bytes_sent) - before < 20000)) || bad "they have sent $(($(bytes_sent) - before)) bytes"
}

about[locks]='a lock is released when its owner is killed; the lock and ratelimit examples work'
t_locks() {
	local i limiters=()
	new_ring
	equal lock 'has dies has dies has dies' "$("$root/examples/lock" v | cut -d' ' -f3 | paste -sd' ')"
	hold
	for i in 1 2 3 4; do
		seq 30 | "$root/examples/ratelimit" v 50 3600 >"$tmp/passed$i" &
		limiters+=($!)
	done
	wait "${limiters[@]}"
	equal 'lines passed' 50 "$(cat "$tmp"/passed? | wc -l)"
}

has_committed() { [ "$(stat -c %s "$2")" -ge "$1" ]; }	# COUNT FILE

# Runs four clients, of which one misses one conflict. Sets $out to the checker's report.
run_with_fault() {
	local n
	new_ring
	hold
	succeeds table put bank/0 1000
	touch "$tmp/progress" "$tmp/progress4"
	for n in 1 2 3; do
		spawn history$n nice "$here/client" v run $n "$tmp/progress"
	done
	ARMED=$tmp/armed spawn history4 nice "$here/client-faulty" v run 4 "$tmp/progress4"
	: >"$tmp/armed"
	eventually 120 [ ! -e "$tmp/armed" ]
	: >"$tmp/progress4"
	eventually 120 has_committed 20 "$tmp/progress4"
	kill_member KILL history{1..4}
	"$here/client" v final >"$tmp/history0"
	out=$("$here/check-history" 1000 "$tmp"/history*)
	note "${out##*$'\n'}"
	stops holder
	end_ring
}

# The clients act at random, so a history does not always contain a read that exposes the fault.
about[fault]='the checker detects a replica that misses one conflict'
t_fault() {
	local attempt out detected=': [1-9][0-9]* violations'
	for attempt in {1..20}; do
		run_with_fault
		[[ ! $out =~ $detected ]] || break
	done
	matches "checker, attempt $attempt" "$detected" "$out"
}
