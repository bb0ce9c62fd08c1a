#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# The libraries, ringctl and the services, as an ordinary user runs them on their own dmring-host.
# Unlike in the other suites, no program has a capability, and all hosts share one network namespace.
#
#	selftests/harness/native/run -- selftests/host/unprivileged.sh [CASE…]

. "$(dirname "$0")/../lib/ktap.sh"
PATH=$root/ctl:$root/services/ringd:$root/services/ringapp:$root/examples:$PATH
export LD_LIBRARY_PATH=$root/ulib PYTHONPATH=$root/ulib/python PYTHONDONTWRITEBYTECODE=1
export PYTHONUNBUFFERED=1
python=(python3 "$here/unprivileged.py")
url=http://127.0.0.1:7780
ENDED='dmring-host has ended'
NOT_RUNNING='dmring-host at .* is not running'

# The user is not 65534: in a user namespace, that ID also stands for all unmapped users.
if chown 1000:1000 "$tmp" 2>/dev/null; then
	user=(setpriv --reuid=1000 --regid=1000 --clear-groups)
	stranger=(setpriv --reuid=1001 --regid=1001 --clear-groups)
else
	user=(unshare --map-user=1000 --map-group=1000)
	stranger=()
fi
chmod 755 "$tmp"
cd "$tmp" || exit

as_user() { timeout $((60 * slower)) "${user[@]}" "$@"; }
ctl() { as_user ringctl "$@"; }
start() { spawn "$1" "${user[@]}" "${@:2}"; }	# NAME COMMAND…

# use HOST: selects the host of the following commands
use() { export DMRING_HOST=$tmp/$1/socket DMRING_RUN_DIR=$tmp/$1; }

# host_start HOST: also selects it. The daemon logs where selftests/harness/native/run looks for bugs.
host_start() {
	use "$1"
	must as_user mkdir -p "$tmp/$1"
	(exec "${user[@]}" "$DMRING_HOST_PROGRAM" serve >"/run/native/logs/$BASHPID" 2>&1) &
	pid[host$1]=$!
	must until_true 60 attempt ctl ring show
}

ringd_start() { start "ringd$1" ringd -c "$tmp/$1/conf" -d "$tmp/$1"; }	# HOST

# conf HOST COUNT OPTIONS…: the ring "r" of COUNT hosts, with a key
conf() {
	local h
	[ -e key ] || as_user sh -c 'umask 077; ringctl key >key'
	{
		echo "ring r scope network node $1 order safe dead $((2000 * slower)) key $tmp/key ${*:3}"
		for ((h = 1; h <= $2; h++)); do
			echo "peer r node $h addr 127.0.0.1:770$h"
		done
	} | as_user tee "$1/conf" >/dev/null
}

has_members() { [ "$(value_of members "$(ctl -j ring show "$2")")" = "$1" ]; }	# COUNT RING

serve_upper() {
	start upper ringctl serve r service upper tr a-z A-Z
	eventually 60 output_has upper ctl service show r
}

cpu_ticks() { awk '{ print $14 + $15 }' "/proc/${pid[$1]}/stat"; }

# are_idle NAME…: none of the processes uses more than 5 % of a CPU
are_idle() {
	local name
	local -A before
	for name; do
		before[$name]=$(cpu_ticks "$name") || return
	done
	nap 1
	for name; do
		[ $(($(cpu_ticks "$name") - ${before[$name]})) -le 5 ] || { echo "$name is busy"; return 1; }
	done
}

# report_end NAME…: each process prints the reason, and exits
report_end() {
	local name
	for name; do
		expect_output "$name" "$ENDED"
		eventually 60 has_exited "${pid[$name]}"
	done
}

needs_two_users() {
	[ ${#stranger[@]} = 0 ] || return 0
	about[$1]+=' # SKIP this user namespace has only one user'
	return 1
}

# Agents and keepers outlive a killed ringd for a moment, and write to its directory.
teardown() {
	jobs_stop
	eventually 60 fails pgrep -af "$tmp/"
	cleanup
}

hold_table() {	# [HOST]
	start "holder${1:-}" ringctl table hold t
	expect_output "holder${1:-}" holding
}

show_logs() { tail -n 8 ./* 2>/dev/null | sed 's/^/# /'; }

about[libraries]='C, C++, Python, asyncio and ringctl exchange messages, and learn that the daemon has died'
t_libraries() {
	host_start 1
	succeeds ctl ring add r slow block
	succeeds ctl ring add t order total
	hold_table
	succeeds ctl table put t first 1
	serve_upper
	start asyncio "${python[@]}" asynchronous
	expect_output asyncio '^waiting$'
	start python "${python[@]}" blocking
	expect_output python '^waiting$'
	equal 'Python' 'own CALL value waiting CALL waiting' "$(cat python asyncio | paste -sd' ')"
	start recv ringctl recv r
	start monitor ringctl monitor
	start status ringctl status r watch
	start c++ bash -c 'exec chat r ann < <(exec sleep 600)'
	eventually 60 output_has 'chat.lobby' ctl topic show r
	eventually 60 has_members 5 r
	start c stdbuf -oL hello r
	expect_output c '^hello$'
	expect_output recv '^hello$'
	succeeds ctl send r topic chat.lobby <<<'bob: hi'
	expect_output c++ '^bob: hi$'
	kill_member KILL host1
	report_end recv monitor
	expect_output upper "$ENDED"
	expect_output asyncio "$ENDED|$NOT_RUNNING"
	expect_output python "$ENDED|$NOT_RUNNING"
	exits 1 asyncio python
	expect_output status "$ENDED|$NOT_RUNNING"
	refused 1 "$NOT_RUNNING" as_user hello r
	refused 1 "$NOT_RUNNING" ctl recv r
	refused 2 '^unavailable: cannot read the rings from dmring-host' ctl health

	host_start 1
	succeeds ctl ring add r
	expect_output c 'was detached'
	expect_output c++ 'was detached'
	succeeds ctl send r <<<again
	expect_output upper 'serving "upper" again'
	expect_output c '^again$'
	expect_output c++ '^again$'
}

about[serve]='ringctl serve outlives a long and a short absence of the daemon, and can be stopped without one'
t_serve() {
	local signal
	host_start 1
	succeeds ctl ring add r
	serve_upper

	for signal in KILL TERM; do
		kill_member $signal host1
		eventually 60 has_exited "${pid[host1]}"
		# The length of the outage is the input: a server must not give up meanwhile.
		[ $signal = TERM ] || nap 11
		host_start 1
		succeeds ctl ring add r
		eventually 60 output_has upper ctl service show r
		equal "the reply after SIG$signal" HELLO "$(ctl call r service upper <<<hello 2>&1)"
	done

	kill_member KILL host1
	eventually 60 has_lines 3 upper "$ENDED"
	stops upper
}

about[tables]='a keeper and a watch outlive the daemon, whose death ends locks'
t_tables() {
	host_start 1
	succeeds ctl ring add t order total
	start keeper ringctl table keep t "$tmp/1/t.db"
	expect_output keeper 'kept in'
	succeeds ctl table put t motd hello
	start watch ringctl table watch t
	expect_output watch 'motd'
	start lock ringctl table lock t job -- sh -c 'ringctl table get t motd; echo; exec sleep 600'
	expect_output lock '^hello$'
	succeeds fails ctl table lock t job timeout 0.2 -- true
	succeeds ctl health
	kill_member KILL host1
	report_end lock
	expect_output watch stale
	host_start 1
	succeeds ctl ring add t order total
	succeeds ctl table put t back again
	expect_output watch 'again'
	eventually 60 output_is hello ctl table lock t job -- ringctl table get t motd
}

about[separate]='two daemons in one network namespace share no table, no port and no ringd'
t_separate() {
	local h
	for h in 1 2; do
		host_start $h
		succeeds ctl ring add t order total
		hold_table $h
		DMRING_HOST=$h/socket succeeds ctl table put t host $h
	done
	for h in 1 2; do
		use $h
		equal "table of host $h" $h "$(ctl table get t host)"
	done
	start gateway ringapp t
	expect_output gateway "is at $url"
	conf 2 2 insecure
	ringd_start 2
	eventually 60 ctl host show r
	use 1
	refused 1 'a gateway of ring t with another DMRING_HOST uses it' as_user ringapp t
	DMRING_RUN_DIR=$tmp/2 refused 1 'with another DMRING_HOST' ctl host drain r
	refused 1 "cannot use --netns: DMRING_HOST selects $tmp/1/socket" ctl -n other ring show
}

check_gateway() {
	start events curl -sN -H 'Accept: text/event-stream' $url/r
	eventually 60 output_is PONG as_user redis-cli ping
	start subscriber stdbuf -oL redis-cli subscribe news
	expect_output subscriber '^1$'
	expect_output events .
	succeeds as_user curl -fsS -d "$1" $url/r
	expect_output events "^data: ?$1"
	succeeds as_user redis-cli publish news "$1"
	expect_output subscriber "^$1\$"
	eventually 60 output_is 'served /cart' as_user curl -fsS $url/r/shop/cart
	equal 'WebSocket' '101 echo' "$(as_user "${python[@]}" websocket /r/shop/)"
	succeeds as_user curl -fsS -X PUT -d "$1" "$url/t/?table/motd"
	equal 'table' "$1" "$(ctl table get t motd)"
	kill_member KILL events subscriber
}

add_rings() {
	succeeds ctl ring add r "$@"
	succeeds ctl ring add t order total "$@"
	hold_table
	succeeds ctl table put t first 1
}

# gateway_outlives_daemon [PREFIX…]: the gateway and the sidecar are started with that prefix
gateway_outlives_daemon() {
	host_start 1
	add_rings owner 1002
	spawn gateway "$@" ringapp r listen 127.0.0.1:7780 redis 127.0.0.1:6379 table t "${options[@]}"
	spawn sidecar "$@" ringapp r offer shop at http://127.0.0.1:8000 -- "${python[@]}" application 8000
	expect_output gateway 'is at redis'
	check_gateway before
	start lasting curl -sN -H 'Accept: text/event-stream' $url/r
	start changes curl -sN -H 'Accept: text/event-stream' "$url/t/?table"
	start told stdbuf -oL redis-cli subscribe news
	expect_output lasting .
	expect_output changes before
	expect_output told '^1$'
	kill_member KILL host1
	expect_output gateway "$ENDED"
	expect_output sidecar "$ENDED"
	eventually 60 output_has "$NOT_RUNNING" as_user curl -sS -d lost $url/r
	equal 'the status' 503 "$(as_user curl -so /dev/null -w '%{http_code}' -d lost $url/r)"
	equal 'the status of a table' 503 "$(as_user curl -so /dev/null -m 20 -w '%{http_code}' "$url/t/?table")"
	expect_output lasting '^event: ?missed'
	eventually 60 has_exited "${pid[told]}"
	eventually 1 are_idle gateway sidecar
	host_start 1
	add_rings owner 1002
	expect_output gateway 'attached to ring r'
	equal 'the table in memory' before "$(ctl table get t motd)"
	eventually 60 has_lines 2 lasting '^event: ?missed'
	check_gateway after
	expect_output lasting '^data: ?after'
	expect_output changes after
	eventually 60 output_has events-lost as_user curl -fsS "$url/r/?status"
	stops gateway sidecar
}

about[gateway]='HTTP, events, WebSocket, Redis, tables and a sidecar work, also after a restart of the daemon'
t_gateway() {
	local options=()
	gateway_outlives_daemon "${user[@]}"
}

about[monitor]='the same when root starts ringapp, so that its monitor attaches for it'
t_monitor() {
	local options=(open)
	needs_two_users monitor || return
	gateway_outlives_daemon env DMRING_HOST=1/socket
}

monitor_has_fewer_files_than() {
	local monitor
	read -r monitor _ <"/proc/${pid[gateway]}/task/${pid[gateway]}/children"
	ls -l "/proc/$monitor/fd" && [ "$(find "/proc/$monitor/fd" -mindepth 1 | wc -l)" -lt "$1" ]
}

about[capability]='the monitor of a ringapp that is no administrator closes the files of past members'
t_capability() {
	local i
	needs_two_users capability || return
	host_start 1
	spawn gateway "${stranger[@]}" --{inh,ambient}-caps=+net_bind_service ringapp r listen 127.0.0.1:80
	for ((i = 0; i < 6; i++)); do
		succeeds ctl ring add r mode 0666
		eventually 60 as_user curl -fsS -d hello http://127.0.0.1/r
		succeeds ctl ring del r
		eventually 60 fails as_user curl -fsS -d hello http://127.0.0.1/r
	done
	eventually 20 monitor_has_fewer_files_than 12
}

about[encryption]='a ring that cannot be encrypted is not created, and health says what to do'
t_encryption() {
	host_start 1
	conf 1 1
	ringd_start 1
	expect_output ringd1 'cannot set up tunnel dmr-r: .*CAP_NET_ADMIN.*"encrypt tls"'
	refused 2 '^    cannot set up tunnel dmr-r: .*"encrypt tls"' ctl health
	refused 1 'there is no ring "r"' ctl ring show r
	conf 1 1 insecure
	succeeds as_user ringd -r
	eventually 60 output_has '^ring r: healthy, .*, not encrypted$' ctl health
	matches 'health' "^platform: dmring-host at $tmp/1/socket\$" "$output"
	matches 'JSON' '"insecure":true.*"unchecked":\[\],"platform":"dmring-host"' "$(ctl -j health)"
}

cluster_is_healthy() {
	local h
	for h in 1 2 3; do
		use $h
		eventually 120 output_has '^HEALTHY: 2 rings' ctl health
		matches 'hosts' '^  3 of 3 hosts' "$output"
	done
}

about[cluster]='three hosts authenticate their links, and move a function when its daemon dies'
t_cluster() {
	local h first
	for h in 1 2 3; do
		host_start $h
		conf $h 3 insecure quorum majority functions
		ringd_start $h
	done
	cluster_is_healthy
	matches 'ring' ' auth required ' "$(ctl ring show r)"
	matches 'control ring' ' auth required ' "$(ctl ring show r.run)"
	# shellcheck disable=SC2016 # expanded by the instance
	succeeds ctl run r where count 1 steady 0.1 -- ringctl serve r service where sh -c 'echo $DMRING_NODE'
	eventually 60 output_has '^[123]$' as_user sh -c 'echo | ringctl call r service where'
	first=$output
	must [ -n "${pid[host$first]:-}" ]
	kill_member KILL "host$first"
	exits 3 "ringd$first"
	expect_output "ringd$first" "$ENDED"
	use "$first"
	refused 3 "$NOT_RUNNING" as_user ringd -c "$first/conf" -d "$first"
	use $((first % 3 + 1))
	eventually 120 output_has '^[123]$' as_user sh -c 'echo | ringctl call r service where'
	lacks 'host of the function' "$first" "$output"
	host_start "$first"
	ringd_start "$first"
	cluster_is_healthy
}

about[strangers]='other users get what the mode of a ring allows, and administer nothing'
t_strangers() {
	needs_two_users strangers || return
	host_start 1
	conf 1 1 insecure functions
	ringd_start 1
	eventually 120 output_has '^HEALTHY: 2 rings' ctl health
	start gateway ringapp r check-clients
	expect_output gateway "is at $url"
	refused 1 'permission denied' "${stranger[@]}" ringctl send r <<<hello
	refused 1 'permission denied' "${stranger[@]}" ringctl ring add own
	refused 1 'only root and' "${stranger[@]}" ringctl run r intruder -- id
	refused 1 'permission denied' "${stranger[@]}" ringctl host drain r
	refused 0 'permission denied' "${stranger[@]}" curl -sS -d hello $url/r
	succeeds ctl ring set r mode 0666
	succeeds "${stranger[@]}" ringctl send r <<<hello
}

# contained COMMAND…: runs it in new namespaces, where /mnt/socket is all that is left of the host
contained() {
	# shellcheck disable=SC2016 # expanded by the inner shell
	as_user env -u DMRING_RUN_DIR unshare --map-root-user --mount --net --ipc --pid --fork --mount-proc \
		sh -c 'mount -t tmpfs none /mnt && : >/mnt/socket && mount --bind "$DMRING_HOST" /mnt/socket &&
		       cd / && mount -t tmpfs none /tmp && DMRING_HOST=/mnt/socket exec "$@"' sh "$@"
}

about[container]='a client in other PID, mount, user and network namespaces needs only the socket'
t_container() {
	host_start 1
	succeeds ctl ring add r
	succeeds ctl ring add t order total
	start keeper ringctl table keep t "$tmp/1/t.db"
	expect_output keeper 'kept in'
	serve_upper
	equal 'call' HELLO "$(contained ringctl call r service upper <<<hello 2>&1)"
	succeeds contained ringctl table put t from container
	equal 'table' container "$(ctl table get t from)"
	equal 'lock' container "$(contained ringctl table lock t job -- ringctl table get t from 2>&1)"
	succeeds contained ringctl health
	eventually 60 has_members 1 r
}

run_cases "$@"
