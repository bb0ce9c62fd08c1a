# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables shared with demo
#
# The demo's hosts as processes of "dmring-host cluster"

# shellcheck source=../../selftests/lib/nap.sh
. "$root/selftests/lib/nap.sh"
members=()	# for each running host, the process group of its members

clean_up() {
	local id
	for id in "${!members[@]}"; do
		kill_members "$id"
	done
	if [ -n "${failed:-}${VM_KEEP:-}" ]; then
		echo "demo: the output and the logs are in $out" >&2
	else
		rm -rf "$out"
	fi
}

# The demo starts again as the command of a cluster. "make demo" has a build of its own.
hosts_prepare() {
	local program=${DEMO_BUILD:-$root}/host/dmring-host
	if [ -z "${DEMO_HAS_CLUSTER:-}" ]; then
		[ -x "$program" ] || die "$program is missing; run \"make demo\""
		DEMO_HAS_CLUSTER=yes exec "$program" cluster 3 -- "$here/demo"
	fi
	out=$(mktemp -d --tmpdir dmring-demo.XXXXXX) || return
	trap clean_up EXIT
}

# The ring "demo" is added to the cluster's rings. The logs must outlive the cluster.
hosts_configure() {
	local id folder
	platform='a dmring-host process on 127.0.0.1. "make demo-kernel" uses the module'
	config=$DMRING_RUN_DIR/dmring.conf
	for id in 1 2 3; do
		folder=${DMRING_RUN_DIR%/*}/$id
		echo "ring demo like fleet $1" >>"$folder/dmring.conf" &&
			dmring-host on $id ringd -r || return
		ln "$folder/log" "$out/$id.journal" 2>/dev/null || ln -s "$folder/log" "$out/$id.journal" || return
	done
}

host_start() {
	[ "$2" = 1 ] || dmring-host start "$1" || return
	setsid setpriv --pdeathsig KILL dmring-host on "$1" "$here/members" "$out" "$1" "$2" \
		>"$(host_output "$1")" 2>&1 &
	members[$1]=$!
}

# The shell's message about a killed job is suppressed.
kill_members() {
	{ kill -KILL -- "-${members[$1]}"; host_wait "$1"; } 2>/dev/null
}

host_kill() { kill_members "$1"; dmring-host kill "$1"; }
host_alive() { kill -0 "${members[$1]}" 2>/dev/null; }
host_output() { echo "$out/$1.output"; }

host_wait() {
	local group=${members[$1]}
	unset "members[$1]"
	wait "$group"
}
