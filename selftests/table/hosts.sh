# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of run and common.sh
#
# Tests of a table on three hosts
#
#        h1                 h2                 h3
#   ringd, keeper      ringd, keeper      ringd, keeper
#   clients 0, 3       clients 1, 4       clients 2, 5

keeper_on() { member "$1" "keeper$1" ringctl table keep v "$tmp/db$1" "${@:2}"; }
has_ring() { on "$1" ringctl ring show v >/dev/null 2>&1; }

boots() {	# HOST…
	local h
	ringd_start "$@"
	for h; do
		must until_true 60 has_ring "$h"
		keeper_on "$h"
	done
}

three_hosts() {
	local h
	must hosts_start 3
	conf 3 dead $(($1 * slower))
	boots 1 2 3
	for h in 1 2 3; do
		says keeper$h 'kept in'
	done
}

# A cut without a lost carrier, after which the kernel would take a second to forward again
isolate() { ip -n sw link set "p$1" nomaster; }
reconnect() { ip -n sw link set "p$1" master br0; }

client_starts() {	# NUMBER
	clients[$1]=history$((++started))
	member $(($1 % 3 + 1)) "${clients[$1]}" "$here/client" v run "$started" "$tmp/progress"
}

# Only while others have the table: what a keeper has not stored yet dies with the last replica.
reboots() {	# HOST
	[[ $(on "$1" ringctl table show v timeout 2 2>&1) = *'replicas '[789]* ]] || return 0
	ip -n sw link del "p$1"
	kill_member KILL "ringd$1" "keeper$1" "${clients[$1 - 1]}" "${clients[$1 + 2]}"
	ip netns del "h$1"
	must host_start "$1"
	boots "$1"
	client_starts $(($1 - 1))
	client_starts $(($1 + 2))
	deaths=$((deaths + 1))
}

# Each second a client is killed and another one joins, and a host is cut off or comes back.
faults() {
	local n=$((RANDOM % 6)) end=$((${EPOCHREALTIME/./} + 1000000))
	if [ -n "$isolated" ]; then
		reconnect "$isolated"
		isolated=
	elif ((RANDOM % 8 == 0 && cuts > 2)); then
		reboots $((RANDOM % 3 + 1))
	else
		isolated=$((RANDOM % 3 + 1)) cuts=$((cuts + 1))
		isolate "$isolated"
	fi
	kill_member KILL "${clients[n]}"
	client_starts $n
	while ((${EPOCHREALTIME/./} < end)); do
		nap 0.05
	done
}

# until_committed COUNT: with faults; gives up after two minutes without a commit
until_committed() {
	local now=0 before=0 idle=0
	while ((now < $1 || cuts < 2)) || [ -n "$isolated" ]; do
		faults
		now=$(stat -c %s "$tmp/progress")
		idle=$((now == before ? idle + 1 : 0)) before=$now
		((idle < 120)) || { bad "stuck: $(tail -n 4 "$tmp"/keeper? "$tmp"/ringd?)"; break; }
	done
	note "$now commits, $((started - 6)) kills and joins, $cuts cuts, $deaths host deaths, view $(of_ring 1 v view)"
}

about[history]='six clients, with kills, cuts and joins: strictly serializable, and the bank keeps its sum'
t_history() {
	local n out clients=() started=0 cuts=0 deaths=0 isolated='' seed=${SEED:-$RANDOM}
	note "seed $seed, order $order"
	RANDOM=$seed
	three_hosts 300
	must on 1 ringctl table put v bank/0 1000
	: >"$tmp/progress"
	for n in {0..5}; do
		client_starts "$n"
	done
	until_committed "${COMMITS:-500}"
	kill_member KILL "${clients[@]}"
	on 1 "$here/client" v final >"$tmp/history0" || bad 'no final read'
	out=$("$here/check-history" 1000 "$tmp"/history* 2>&1) || bad "$(tail "$tmp"/keeper?)"
	note "$out"
}

about[cut]='a host that is cut off loses its leases and guesses nothing; after a power cut the newest state returns'
t_cut() {
	three_hosts 600
	member 3 holder "$here/client" v lease lock
	member 2 watch ringctl table watch v
	says watch '"lock" "" lease'
	TMPDIR=$tmp EDITOR="ip -n sw link set p3 nomaster; echo '{\"k\": 0}' >" \
		refused 1 'outcome is unknown' on 3 ringctl table edit v timeout $((2 * slower))
	says watch 'del "lock"'
	succeeds on 1 ringctl table put v k old
	reconnect 3
	says holder lost
	until_true 60 stored "$tmp/db3" old || bad 'host 3 does not catch up'
	kill_member KILL holder watch keeper1 keeper2
	succeeds on 1 ringctl table put v k new
	until_true 60 stored "$tmp/db3" new || bad 'host 3 does not store it'
	kill_member KILL keeper3
	keeper_on 1
	keeper_on 2
	until_true 60 grep -q 'keeper on host 3' "$tmp"/keeper[12] || bad "$(cat "$tmp"/keeper[12])"
	keeper_on 3
	equal restored new "$(on 1 ringctl table get v k)"
}
