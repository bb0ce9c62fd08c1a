#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
# shellcheck disable=SC2016 # scripts for other shells
# shellcheck disable=SC2317 # functions that the harness calls
#
# The commands of dmring-host, and the examples of README and guide without root. Runs under
# selftests/harness/native/run, whose process and network namespaces hold nothing else.
#
#   commands.sh [CASE…]

set -u
# Drop the privileges that a developer lacks, if the namespace has a user other than root.
if [ $EUID = 0 ] && setpriv --reuid=1000 true 2>/dev/null; then
	exec setpriv --reuid=1000 --regid=1000 --clear-groups --inh-caps=-all "$0" "$@"
fi
. "$(dirname "$0")/../lib/ktap.sh"
host=$root/host/dmring-host
ringctl=$root/ctl/ringctl
export TMPDIR=$tmp
unset DMRING_HOST DMRING_RUN_DIR

is_clean() {
	! compgen -G "$tmp/dmring-*" && ! pgrep -a -u $EUID -r R,S,D,T -f -- "$tmp/dmring-|^($host|dmring-host) "
}

quietly() { "$@" >/dev/null 2>&1; }

# start_cluster NAME COUNT INPUT: sets "select" to the line that selects its host 1
start_cluster() {
	spawn "$1" sh -c 'exec "$0" cluster "$1" <"$2"' "$host" "$2" "$3"
	expect_output "$1" 'ends the cluster' 120
	select=$(grep '^export .* # host 1$' "$tmp/$1")
}

# there COMMAND…: runs COMMAND as another shell would, after the line in "select"
there() { (eval "$select" && "$@"); }
host_is() { output_has "^fleet +$1 +[0-9.:]+ +$2 " there "$ringctl" host show fleet; }
on() { PATH=/usr/bin:/bin there "$host" on "$1" ringctl "${@:2}"; }

about[usage]='errors of the command line are named, and start nothing'
t_usage() {
	refused 0 'cluster N' "$host" --help
	refused 0 '^x --help$' "$host" run echo x --help
	refused 0 '^dmring-host [0-9]+\.' "$host" --version
	refused 2 'command is missing' "$host"
	refused 2 'unknown command "walk"' "$host" walk
	refused 2 '"-x"' "$host" run -x true
	refused 2 'needs a file' "$host" run -c
	refused 2 'needs a directory' "$host" up -c -h -d
	refused 2 'user-memory' "$host" serve --user-memory -V "$tmp/socket"
	refused 2 'number of hosts' "$host" cluster 0
	refused 2 'number of hosts' "$host" cluster 3x
	refused 2 '"true"' "$host" cluster 3 true
	refused 2 'DMRING_HOST' "$host" serve
	refused 2 'user-memory' "$host" serve --user-memory much "$tmp/socket"
	refused 1 'no host of a running' "$host" kill 1
	succeeds is_clean
}

about[serve]='serve listens on DMRING_HOST, tells systemd, and removes its socket'
t_serve() {
	spawn systemd python3 -uc 'import socket, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind(sys.argv[1])
print("bound")
print(s.recv(99).decode())' "$tmp/notify"
	expect_output systemd bound
	spawn daemon env DMRING_HOST="$tmp/socket" NOTIFY_SOCKET="$tmp/notify" "$host" serve --user-memory 64M
	expect_output systemd '^READY=1$'
	succeeds env DMRING_HOST="$tmp/socket" "$ringctl" ring add a
	refused 1 'another dmring-host' "$host" serve "$tmp/socket"
	stops daemon
	succeeds [ ! -e "$tmp/socket" ]
}

about[run]='run gives the command a private host, its input and its status'
t_run() {
	refused 0 '^ring a ' "$host" run -- sh -c 'ringctl ring add a && ringctl ring show'
	equal 'rings of an inner run' '' "$("$host" run sh -c 'ringctl ring add a; dmring-host run ringctl ring show')"
	refused 0 "^$((EUID ? 700 : 711))\$" "$host" run sh -c 'stat -c %a "$DMRING_RUN_DIR/.."'
	refused 0 '^711$' unshare -r "$host" run sh -c 'stat -c %a "$DMRING_RUN_DIR"'
	refused 7 '^from stdin$' env SHELL=/bin/sh "$host" run <<<'echo from stdin; exit 7'
	refused 127 'cannot execute' "$host" run "$tmp/missing"
	refused 0 '^-11$' python3 -c 'import subprocess, sys; print(subprocess.call(sys.argv[1:]))' \
		"$host" run sh -c 'ulimit -c 0; kill -SEGV $$'
	succeeds is_clean
}

about[config]='run -c creates the rings first, and a bad file stops it'
t_config() {
	echo 'ring jobs order total' >"$tmp/conf"
	refused 0 '^ring jobs .*order total' "$host" run -c "$tmp/conf" ringctl ring show
	echo 'ring jobs order none' >"$tmp/conf"
	refused 1 'conf:1' "$host" run -c "$tmp/conf" touch "$tmp/ran"
	succeeds [ ! -e "$tmp/ran" ]
	succeeds is_clean
}

about[tables]='run -c gives a table a keeper with a private file'
t_tables() {
	printf '%s\n' 'ring t order safe' "table t keep $tmp/real.db" >"$tmp/conf"
	refused 0 'entries 1 replicas 1 keepers 1' "$host" run -c "$tmp/conf" \
		sh -c 'ringctl table put t k v && ringctl table show t'
	succeeds [ ! -e "$tmp/real.db" ]
	refused 0 '^ring piped ' "$host" run -c <(echo 'ring piped') ringctl ring show
	succeeds is_clean
}

about[production]='a cluster has the file of "ringctl init" with its table, which is stored at once'
t_production() {
	local dir peers
	start_cluster cluster 3 /dev/null
	succeeds on 1 table put config k v
	refused 0 'keepers 3' on 2 table show config
	refused 0 'order fifo' on 2 ring show fleet

	dir=$(there printenv DMRING_RUN_DIR)
	mapfile -t peers < <(awk '/^peer/ { print $NF }' "$dir/dmring.conf")
	succeeds "$ringctl" init fleet "${peers[@]}" dir "$tmp/init" encrypt tls
	equal 'the lines of host 1' \
		"$(sed -En "s/^#(ring config|table)/\1/; s,$tmp/init|/var/lib/dmring,$dir,; /^[^#]/p" "$tmp/init/dmring.conf")" \
		"$(sed -n '/^ring/s/ node 1//; /^[^#]/p' "$dir/dmring.conf")"
	stops cluster
	succeeds is_clean
}

# The start of a script for "cluster 3". Host N gets the keeper $pidN, with its files in the folder $0.
start_keepers='for n in 1 2 3; do dmring-host on $n ringctl table keep config $0/$n.db 2>$0/$n.log & eval "pid$n=$!"; done
	for n in 1 2 3; do timeout 60 sh -c "until grep -qs kept $0/$n.log; do sleep 0.05; done"; done'

about[own_keepers]="a user's keepers replace the cluster's, and restore their table in the next cluster"
t_own_keepers() {
	local script=$start_keepers'
		ringctl table "$@" timeout 60; kill $pid1 $pid2 $pid3; wait; rm $0/?.log'
	succeeds "$host" cluster 3 -- sh -c "$script" "$tmp" put config k stored
	refused 0 '^stored$' "$host" cluster 3 -- sh -c "$script" "$tmp" get config k
}

about[own_keepers_stop]="after a user's keepers have stopped in turn, no other keeper takes writes that their files would lack"
t_own_keepers_stop() {
	mkdir "$tmp/turn"
	refused 0 '^refused$' "$host" cluster 3 -- sh -c "$start_keepers"'
		ringctl table put config k stored timeout 60
		kill $pid3; wait $pid3; kill $pid2; wait $pid2
		ringctl table put config late lost timeout 1 || echo refused
		kill $pid1; wait; rm $0/?.log' "$tmp/turn"
	refused 0 '^stored$' "$host" cluster 3 -- sh -c "$start_keepers"'
		ringctl table get config k timeout 60; kill $pid1 $pid2 $pid3; wait' "$tmp/turn"
}

about[own_keeper_restart]="a host's restart does not bring back the table of the keeper that was replaced"
t_own_keeper_restart() {
	refused 0 '^stored$' "$host" cluster 1 -- sh -c 'ringctl table put config k old timeout 60
		ringctl table keep config $0/restart.db 2>$0/restart.log &
		timeout 60 sh -c "until grep -qs kept $0/restart.log; do sleep 0.05; done"
		ringctl table put config k stored timeout 60; kill $!; wait
		timeout 60 sh -c "until [ -e $DMRING_RUN_DIR/config.db.replaced ]; do sleep 0.05; done"
		dmring-host kill 1; dmring-host start 1
		ringctl table put config k late timeout 2 && exit 1
		ringctl table keep config $0/restart.db &
		ringctl table get config k timeout 60; kill $!; wait' "$tmp"
}

about[tmpdir]='a TMPDIR that is long, unsafe or has a space does no harm'
t_tmpdir() {
	local name
	for name in "$(printf %0120d 0)" 'a b' shared; do
		mkdir "$tmp/$name"
		[ "$name" != shared ] || chmod 777 "$tmp/$name"
		refused 0 '^/tmp/dmring-' env TMPDIR="$tmp/$name" "$host" cluster 1 -- printenv DMRING_HOST
	done
}

about[signals]='the command gets SIGTERM and Ctrl-C, and still has its host then'
t_signals() {
	local script='trap "ringctl ring add a && exit 5" TERM; echo ready; while :; do sleep 0.1; done'
	spawn job "$host" run sh -c "$script"
	expect_output job ready
	kill_member TERM job
	exits 5 job
	refused 5 '' timeout 60 python3 -c 'import os, pty, signal, sys
pid, terminal = pty.fork()
if not pid:
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    os.execv(sys.argv[1], sys.argv[1:])
os.read(terminal, 99)
os.write(terminal, b"\3")
print(status := os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
sys.exit(status)' "$host" run sh -c "${script/TERM/INT}"
	succeeds is_clean
}

about[killed]='SIGKILL for the whole process group leaves no process and no file'
t_killed() {
	spawn job setsid "$host" cluster 2 -- \
		sh -c 'dmring-host kill 2 && dmring-host start 2 && echo ready && exec sleep 600'
	expect_output job ready 120
	succeeds fails is_clean
	{ kill -KILL -- "-${pid[job]}"; wait "${pid[job]}"; } 2>/dev/null
	eventually 60 is_clean
	lacks output failed "$(<"$tmp/job")"
}

about[failover]='a cut or killed host loses its quorum, and returns with the writes that it missed'
t_failover() {
	local action
	start_cluster cluster 3 /dev/null
	refused 0 'auth required' on 2 ring show fleet
	for action in 'cut heal' 'kill start'; do
		succeeds there "$host" "${action% *}" 3
		eventually 60 host_is 3 away
		eventually 60 output_has '^UNAVAILABLE|not running' on 3 health
		eventually 60 on 2 table put config last "$action"
		succeeds there "$host" "${action#* }" 3
		eventually 120 output_is "$action" on 3 table get config last
	done
	refused 1 'already running' there "$host" start 3
	refused 1 'cannot use host 4' there "$host" cut 4
	stops cluster
	succeeds is_clean
}

about[groups]='a cluster declares queue groups on all hosts, and a restarted host has them again'
t_groups() {
	refused 2 'wildcard' "$host" cluster 1 --group billing topic 'orders.*'
	refused 2 'expected "topic TOPIC"' "$host" cluster 1 --group billing -- true
	refused 0 '^fleet +billing +file +true +orders\.;fleet +billing +file +false +-a b;fleet +all +file +true *$' \
		"$host" cluster 3 --group billing prefix orders. topic '-a b' --group all prefix '' -- sh -ec \
		'dmring-host kill 3; dmring-host start 3; dmring-host on 3 ringctl host ready timeout 60 >/dev/null
		dmring-host on 3 ringctl group show | sed 1d | paste -sd";"'
}

about[prompt]='two clusters run at once, and one obeys its prompt'
t_prompt() {
	local input other
	start_cluster other 3 /dev/null
	other=$select
	mkfifo "$tmp/input"
	exec {input}<>"$tmp/input"
	start_cluster cluster 3 "$tmp/input"
	printf '%s\n' '' walk 'kill 2' 'cut 2' >&"$input"
	expect_output cluster 'unknown command "walk"'
	expect_output cluster 'cannot cut host 2: it is not running'
	eventually 60 host_is 2 away
	select=$other eventually 60 host_is 2 in
	echo 'start 2' >&"$input"
	eventually 120 host_is 2 in
	echo quit >&"$input"
	ended cluster
	stops other
	exec {input}>&-
	succeeds is_clean
}

# ringd creates a ring again as soon as it is deleted.
about[late]='serve ends on SIGTERM while a client creates rings'
t_late() {
	local -x DMRING_HOST=$tmp/late
	local daemon
	for _ in 1 2 3 4 5; do
		"$host" serve 2>/dev/null &
		daemon=$!
		eventually 60 quietly "$ringctl" ring show
		seq -f 'ring r%g log 64K' 500 | quietly "$ringctl" up - &
		until_true 10 quietly "$ringctl" ring show r1
		kill $daemon
		timeout 60 tail -s 0.05 --pid $daemon -f /dev/null || kill -KILL $daemon
		wait $daemon || bad "the daemon ends with status $?"
		wait $!
	done
}

# documented START: prints the first command of $page that begins with START
documented() {
	grep -oP "^ *\\K\\Q$1\\E[^#]*" "$root/$page" | head -n 1 | grep . || echo false
}

# typed START: runs that command in the shell of open_shell, after the assignments in $variables
typed() { there env -C "$tmp" PATH="$path" sh -c "exec 2>&1; ${variables:-} $(documented "$1")"; }

# open_shell COMMAND…: COMMAND starts a shell. Sets "path" and "select" to that shell's environment.
open_shell() {
	spawn shell env -C "$root" "$@" -c 'echo "$PATH"; echo export $(env | grep ^DMRING_); exec sleep 600'
	expect_output shell ^export 120
	{ read -r path; read -r select; } <"$tmp/shell"
}

# repeated SENDER RECEIVER: a receiver gets only what is sent after it has attached
repeated() { typed "$1" && grep -qx hello "$tmp/$2"; }

about[readme]="the README's trial cluster starts, and its local ring works"
t_readme() {
	local path page=README.md
	# shellcheck disable=SC2046 # a list of words
	open_shell $(documented 'host/dmring-host cluster')

	succeeds typed 'ringctl ring add hello'
	spawn receiver typed 'ringctl recv hello'
	eventually 60 repeated 'echo hello | ringctl send hello' receiver
}

about[recommended]="the guide's \"ringctl init\" writes the lines that the page shows"
t_recommended() {
	local command page=Documentation/user/clusters.rst
	command=$(documented 'ringctl init')
	succeeds env PATH="$root/ctl:$PATH" sh -c "${command/\/etc/$tmp} encrypt wireguard"

	equal 'the lines of clusters.rst' "$(sed -En "s|$tmp|/etc|; /^[^#]/p" "$tmp/dmring.conf")" \
		"$(sed -En 's/^    ((ring|peer) fleet )/\1/p' "$root/$page")"
}

about[guide]="the guide's quick starts and its HTTP lock work on the trial cluster"
t_guide() {
	local path variables page=Documentation/user/trial.rst
	# shellcheck disable=SC2046 # a list of words
	open_shell $(documented 'host/dmring-host cluster')

	page=Documentation/user/requests.rst
	spawn service typed 'ringctl serve'
	eventually 60 output_has ' upper ' typed 'ringctl service show'
	refused 0 '^HELLO$' typed 'echo hello | ringctl call'

	page=Documentation/user/tables.rst
	succeeds typed 'ringctl table put'
	refused 0 '^hello$' typed 'ringctl table get'

	page=Documentation/user/http.rst
	spawn gateway typed 'ringapp fleet table'
	eventually 60 output_has 'HELLO$' typed 'curl -d hello http://127.0.0.1:7780/fleet/upper'
	spawn listener there "$ringctl" recv fleet
	eventually 60 repeated 'curl -d hello' listener
	variables="$(documented url=); $(documented table=);"
	refused 0 '"token": ?[0-9]+' typed 'curl -X POST "$table/backup&lock'

	page=Documentation/user/redis.rst
	spawn redis typed 'ringapp fleet redis'
	eventually 60 output_has PONG redis-cli ping
	spawn subscriber typed 'redis-cli subscribe'
	eventually 60 repeated 'redis-cli publish' subscriber
}

run_cases "$@"
