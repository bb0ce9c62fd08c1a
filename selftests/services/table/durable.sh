# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of run and lib/ringd.sh
#
# Tests of durability on the three hosts of hosts.sh. power-cuts.sh also loses unsynced data.

put_on() { on "$1" ringctl table put v "${@:2}"; }
expect_value() { equal "$2 on host $1" "$3" "$(on "$1" ringctl table get v "$2" timeout $((60 * slower)) 2>&1)"; }

keepers_start() {	# HOST…
	local h
	for h; do
		keeper_on "$h"
	done
}

# fails_because REASON COMMAND…: sets $output. Every attempt must fail, but on a slow machine one may
# time out before it has learnt the reason.
fails_because() {
	output=$("${@:2}" 2>&1)
	equal "the status of ${*:2}" 82 $?
	has_line "$1" <<<"$output"
}

# waits HOST REASON: neither a read nor a write gets through
waits() {
	expect_output "keeper$1" "$2"
	until_true 60 fails_because "$2" on "$1" ringctl table get v k timeout "$slower" || bad "get: $output"
	until_true 60 fails_because "$2" put_on "$1" k wrong timeout "$slower" || bad "put: $output"
}

none_is_set_aside() { equal 'files set aside' '' "$(compgen -G "$tmp/db*.superseded*")"; }

about[replaced]='an empty disk that starts first creates no table, and two of them do not outvote a full one'
t_replaced() {
	three_hosts 3000
	succeeds put_on 1 k precious
	eventually 60 stored "$tmp/db1" precious
	kill_member KILL keeper{1..3}
	rm "$tmp"/db3*
	keepers_start 3
	member 3 early "$here/client" v create
	waits 3 'missing or damaged'
	keepers_start 1 2
	expect_output early 'entries 1'
	expect_output keeper3 'kept in'
	kill_member KILL keeper{1..3}
	rm "$tmp"/db[23]*
	keepers_start 1 2 3
	waits 1 'too few are intact'
	kill_member KILL keeper2
	keeper_on 2 wait 0
	expect_value 3 k precious
	none_is_set_aside
}

about[fewer]='a new table waits for the largest number that its keepers have in the option "keepers"'
t_fewer() {
	three_hosts 3000
	kill_member KILL keeper{1..3}
	rm "$tmp"/db[123]*
	eventually 60 on 1 ringctl table reset v
	keeper_on 1 keepers 2
	waits 1 'keeper on every host'
	keeper_on 2
	waits 2 'keeper on every host'

	kill_member KILL keeper2
	keeper_on 2 keepers 2
	expect_output keeper2 'kept in'
	succeeds put_on 3 k first
	expect_value 1 k first
}

about[created]='nobody creates a table while the keepers of the stored one are down'
t_created() {
	three_hosts 3000
	succeeds put_on 1 k precious
	eventually 60 stored "$tmp/db1" precious
	kill_member KILL keeper{1..3}
	rm "$tmp"/db3*
	refused 82 'has keepers, but none is running' on 3 ringctl table hold v
	keeper_on 3 wait 0
	waits 3 'missing or damaged'
	keepers_start 1 2
	expect_value 3 k precious
	none_is_set_aside
}

about[older]='a keeper that stopped last, or whose file was put back, does not outvote newer files'
t_older() {
	three_hosts 3000
	succeeds put_on 1 k old
	hold_on 1
	# It takes a replica of its own when its keeper stops.
	stops keeper1
	succeeds put_on 1 other ''
	stops keeper2
	stops keeper3
	cp "$tmp/db2" "$tmp/backup2"
	keepers_start 1 2
	succeeds put_on 1 k new
	eventually 60 stored "$tmp/db1" new
	kill_member KILL keeper1 keeper2 holder1
	keepers_start 3
	waits 3 'keeper on host [12]'
	cp "$tmp/backup2" "$tmp/db2"
	keepers_start 2
	waits 2 'keeper on host 1'
	keepers_start 1
	expect_value 3 k new
	none_is_set_aside
}

about[rollback]='two old files and one that has missed commits wait; old files on all hosts are restored, with a warning'
t_rollback() {
	local h
	three_hosts 3000
	succeeds put_on 1 k old
	stops keeper3
	for h in 1 2 3; do
		cp "$tmp/db$h" "$tmp/backup$h"
	done
	succeeds put_on 1 k new
	stops keeper1 keeper2
	cp "$tmp/backup1" "$tmp/db1"
	cp "$tmp/backup2" "$tmp/db2"
	keepers_start 1 2 3
	waits 3 'too few are intact'
	stops keeper1
	keeper_on 1 wait 0
	expect_output keeper3 'may lack acknowledged commits'
	stops keeper{1..3}
	for h in 1 2 3; do
		cp "$tmp/backup$h" "$tmp/db$h"
	done
	keepers_start 1 2 3
	expect_output keeper2 'may lack acknowledged commits'
	expect_value 2 k old
	stops keeper{1..3}
	truncate -s 200 "$tmp"/db[123]
	keepers_start 1 2 3
	waits 1 'or damaged, and no running keeper has another'
}

has_acknowledged() { [ "$(cat "$tmp"/count? | wc -l)" -ge "$1" ]; }

# As in a power cut, no keeper sees another one end.
power_cut_under_load() {
	local h
	three_hosts 3000
	for h in 1 2 3; do
		member $h count$h "$here/client" v count "host$h/"
	done
	eventually 120 has_acknowledged 300
	kill_member STOP keeper{1..3}
	kill_member KILL keeper{1..3} count{1..3}
}

nothing_is_lost() {
	on 2 ringctl table list v timeout $((60 * slower)) | cut -d' ' -f1,2 | sort >"$tmp/restored"
	[ -s "$tmp/restored" ] || bad 'the table is not restored'
	equal 'lost commits' '' "$(sort "$tmp"/count? | comm -23 - "$tmp/restored" | head -n 3)"
}

about[crash]='all keepers are killed under load, and restore every acknowledged commit'
t_crash() {
	power_cut_under_load
	keepers_start 1 2 3
	expect_output keeper2 'kept in'
	nothing_is_lost
}

about[majority]='two keepers of three restore every acknowledged commit, and go on'
t_majority() {
	power_cut_under_load
	keepers_start 2 3
	nothing_is_lost
	succeeds put_on 2 k two
	keepers_start 1
	succeeds put_on 3 k again
	none_is_set_aside
}

about[alone]='two keepers die one after the other, and the last one acknowledges nothing'
t_alone() {
	three_hosts 3000
	kill_member KILL keeper3
	succeeds put_on 1 k two
	stops keeper2
	refused 82 'too few keepers are running' put_on 1 k one timeout "$slower"
	refused 82 'too few keepers are running' timeout $((25 * slower)) ringctl -n h1 table lock v L timeout "$slower" -- true
	expect_value 1 k two
	keepers_start 3
	succeeds put_on 1 k again
}

about[hung]='health names keepers that hang on an idle table, and reads go on'
t_hung() {
	three_hosts 3000
	succeeds put_on 1 k one
	kill_member STOP keeper2 keeper3
	expect_health 1 'too few keepers respond'
	matches 'the report' 'keeper on host 2 is 1 versions behind' "$output"
	expect_value 1 k one
	kill_member CONT keeper2 keeper3
	succeeds put_on 1 k two
}

about[nosync]='with nosync, one keeper of three goes on, and its file is restored'
t_nosync() {
	three_hosts 3000 nosync
	succeeds put_on 1 k all
	stops keeper1 keeper2
	succeeds put_on 1 k alone
	stops keeper3
	keeper_on 1 nosync
	waits 1 'keeper on host [23]'
	keeper_on 3 nosync
	expect_value 1 k alone
}

restart_daemons() {	# HOST…
	local h
	ringd_kill "$@"
	daemon_stop "$@"
	for h; do
		must daemon_start "$h"
	done
	ringd_start "$@"
}

about[daemons]='keepers and a watch outlive the daemon of one host, and those of all hosts'
t_daemons() {
	on_daemon || { about[daemons]+=' # SKIP it restarts dmring-host'; return; }
	must hosts_start 3
	three_keepers 1000
	member 3 watch ringctl table watch v
	succeeds put_on 3 a first
	expect_output watch first
	restart_daemons 3
	eventually 60 put_on 1 b second
	expect_output watch second
	restart_daemons 1 2 3
	eventually 60 put_on 2 c third
	expect_output watch third
	kill_member TERM watch
	exits 84 watch
	equal 'the earlier commit' second "$(on 3 ringctl table get v b)"
	eventually 60 stored "$tmp/db3" third
}
