# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of run and lib/ringd.sh
#
# Tests of a table on three hosts
#
#        h1                 h2                 h3
#   ringd, keeper      ringd, keeper      ringd, keeper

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

at_ms() { sed -n "s/.*$2.* at //p" "$tmp/$1"; }	# NAME EVENT

# is_cut_off COMMAND…: the status says that a write is not sent, or is sent and not confirmed
is_cut_off() {
	"$@"
	[[ $? = 8[23] ]]
}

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
		refused 0 'outcome is unknown|no quorum' is_cut_off on 3 ringctl table edit v timeout $((10 * slower))
	expect_output next held
	(($(at_ms next held) > $(at_ms holder lost))) 2>/dev/null || bad "$(cat "$tmp/holder" "$tmp/next")"
	matches 'the watch' stale "$(<"$tmp/watch")"
	refused 82 'no quorum' on 3 ringctl table get v lock timeout 1
	succeeds on 1 ringctl table put v k new
	reconnect 3
	expect_output watch 'has "k" "new"'
	kill_member TERM watch
	exits 84 watch
	matches 'the watch' 'may have missed changes' "$(<"$tmp/watch")"
	eventually 60 stored "$tmp/db3" new
}
