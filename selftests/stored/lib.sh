# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
#
# The ring of the samples, and the commands that print their contents. write.sh runs them with the
# programs of a release, and open.sh with the current ones.

# shellcheck source=selftests/lib/ringd.sh
. "${BASH_SOURCE[0]%/*}/../lib/ringd.sh"

order=safe
quorum=

# start_cluster FORMAT HOST…: format 2 has a list of voters. In format 1, the hosts know only host 1,
# so that they need the addresses in their state files without it.
start_cluster() {
	local h

	set_keys "$(ringctl key)"
	for h in "${@:2}"; do
		if [ "$1" = 1 ]; then
			conf 0 key "$tmp/key" node "$h" listen "10.9.0.$h:7700" join 10.9.0.1
		else
			conf 3 key "$tmp/key" quorum majority
		fi
		mv "$tmp/conf" "$tmp/conf$h"
		conf_file=$tmp/conf$h ringd_start "$h"
	done
}

start_functions() {
	set_keys "$(ringctl key)"
	conf 1 key "$tmp/key" functions
	ringd_start 1
}

# The lines that a view change between the same hosts keeps. IDs are random, so a ringd that ignored
# its file would have new ones.
state_facts() { grep -hE '^(id|node|birth|voter|at) ' "$tmp"/state[23]/v.state; }

table() { ringctl table "$1" v "${@:2}"; }	# VERB ARGUMENT…

one_entry_per_line() { sed -E 's/^\[|\]$//g; s/\},\{"version"/}\n{"version"/g'; }

# A time to live decreases, so its last five digits are hidden.
entries() { table list -j | one_entry_per_line | sed -E 's/("ttl":[0-9]+)[0-9]{5}\b(\.[0-9]+)?/\1xxxxx/'; }

without_versions() { sed -E 's/"version":[0-9]+,//'; }

# The entries of the functions' table that outlive a restart of the cluster
definitions() { ctl 1 -j table list v.run | one_entry_per_line | grep -E '"key":"(function|revision|previous)/'; }
