# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of run and lib/ringd.sh
#
# Tests of a table on three hosts
#
#        h1                 h2                 h3
#   ringd, keeper      ringd, keeper      ringd, keeper
#   clients 0, 3       clients 1, 4       clients 2, 5

keeper_on() { member "$1" "keeper$1" ringctl table keep v "$tmp/db$1" "${@:2}"; }	# HOST OPTION…

hold_on() {	# HOST
	member "$1" "holder$1" ringctl table hold v
	expect_output "holder$1" holding
}

boots() {	# HOST…
	local h
	ringd_start "$@"
	for h; do
		must until_true 60 attempt on "$h" ringctl ring show v
		keeper_on "$h" "${keeper_options[@]}"
	done
}

three_hosts() {	# DEAD KEEPER-OPTION…
	must hosts_start 3
	three_keepers "$@"
}

three_keepers() {	# DEAD KEEPER-OPTION…
	local h
	keeper_options=("${@:2}")
	conf 3 dead $(($1 * slower))
	boots 1 2 3
	for h in 1 2 3; do
		expect_output keeper$h 'kept in'
	done
}

client_starts() {	# NUMBER
	local h=$(($1 % 3 + 1))
	clients[$1]=history$((++started))
	member $h "${clients[$1]}" "$here/client" v run "$started" "$tmp/progress$h"
}

reboots() {	# HOST
	ip -n sw link del "p$1"
	kill_member KILL "ringd$1" "keeper$1" "${clients[$1 - 1]}" "${clients[$1 + 2]}"
	ip netns del "h$1"
	must host_start "$1"
	boots "$1"
	client_starts $(($1 - 1))
	client_starts $(($1 + 2))
	deaths=$((deaths + 1))
}

# Each second, kill a client, start another one, and break the network. Isolate a whole host only
# while all three hosts commit; otherwise the ring would shrink to the trivial case of one host.
faults() {	# ALL-COMMIT
	local n=$((RANDOM % 6)) h=$((RANDOM % 3 + 1))
	if [ -n "$isolated" ]; then
		reconnect "$isolated"
		isolated=
	elif (($1 && cuts > 2 && RANDOM % 8 == 0)); then
		reboots $h
	elif (($1)); then
		isolated=$h cuts=$((cuts + 1))
		isolate $h
	else
		resets=$((resets + 1))
		reset_link $h $((h % 3 + 1))
	fi
	kill_member KILL "${clients[n]}"
	client_starts $n
}

# until_committed COUNT: inject faults until COUNT commits, and until all hosts recover from a partition
until_committed() {
	local now=(0 0 0) was all=0 idle=0 tick begin=$SECONDS
	until ((all && cuts && now[0] + now[1] + now[2] >= $1)); do
		tick=$((${EPOCHREALTIME/./} + 900000 * slower)) was=("${now[@]}")
		faults $all
		while ((${EPOCHREALTIME/./} < tick)); do
			nap 0.05
		done
		mapfile -t now < <(stat -c %s "$tmp"/progress[123])
		all=$((!all && now[0] > was[0] && now[1] > was[1] && now[2] > was[2]))
		((started % 20)) || note "commits by host: ${now[*]}"
		idle=$((all ? 0 : idle + 1))
		((idle < 120)) || { bad "stuck: $(tail -n 4 "$tmp"/keeper? "$tmp"/ringd?)"; break; }
	done
	note "commits by host: ${now[*]}; in $((SECONDS - begin)) s $((started - 6)) kills and joins, $cuts hosts" \
		"cut off, $resets links reset, $deaths host deaths, $(of_ring 1 v view) views"
}

about[history]='six clients under kills, partitions and joins are strictly serializable and preserve the bank total'
t_history() {
	local n out clients=() started=0 cuts=0 resets=0 deaths=0 isolated='' seed=${SEED:-$RANDOM}
	note "seed $seed, order $order"
	RANDOM=$seed
	three_hosts 300
	must on 1 ringctl table put v bank/0 1000
	touch "$tmp"/progress{1..3}
	for n in {0..5}; do
		client_starts "$n"
	done
	until_committed "${COMMITS:-500}"
	kill_member KILL "${clients[@]}"
	on 1 "$here/client" v final >"$tmp/history0" || bad 'no final read'
	[ -z "${HISTORIES:-}" ] || { succeeds cp "$tmp"/history* "$HISTORIES"; return; }
	out=$("$here/check-history" 1000 "$tmp"/history* 2>&1) || bad "$(tail "$tmp"/keeper?)"
	note "$out"
}

at_ms() { sed -n "s/.*$2.* at //p" "$tmp/$1"; }	# NAME EVENT

about[cut]='an isolated holder knows before the next one starts; reads, watches and commits there say why they fail'
t_cut() {
	three_hosts 600
	member 3 holder "$here/client" v lease lock
	expect_output holder held
	member 2 next "$here/client" v lease lock
	member 3 watch ringctl table watch v
	expect_output next waiting
	expect_output watch '"lock" "" lease'
	TMPDIR=$tmp EDITOR="ip -n sw link set p3 nomaster; echo '{\"k\": 0}' >" \
		refused 1 'outcome is unknown|no quorum' on 3 ringctl table edit v timeout $((10 * slower))
	expect_output next held
	(($(at_ms next held) > $(at_ms holder lost))) 2>/dev/null || bad "$(cat "$tmp/holder" "$tmp/next")"
	matches 'the watch' stale "$(<"$tmp/watch")"
	refused 1 'no quorum' on 3 ringctl table get v lock timeout 1
	succeeds on 1 ringctl table put v k new
	reconnect 3
	expect_output watch 'has "k" "new"'
	eventually 60 stored "$tmp/db3" new
}
