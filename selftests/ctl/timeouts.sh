#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# The option "timeout" of ringctl's commands. Run it without the module and without a daemon.
#
#   commands with a timeout start first --> then the module, the rings, the tables and ringd appear
#
# selftests/services/ringd/mock replaces ringd. DMRING_MODULE=FILE selects another module.

set -u
. "$(dirname "$0")/../lib/netns.sh"
export DMRING_RUN_DIR=$tmp
long=$((200 * slower))
if on_daemon; then
	absent='dmring-host.* is not running' remedy=DMRING_HOST load=("$root/selftests/harness/native/daemon")
else
	absent='module is not loaded' remedy='modprobe dmring'
	load=(insmod "${DMRING_MODULE:-$root/kmod/dmring.ko}")
fi

# start NAME ARGUMENT…: runs ringctl in the background, with a long timeout
start() { spawn "$1" ringctl "${@:2}" timeout $long; }

# waits PATTERN NAME…: each command reports that it is waiting, and why
waits() {
	local name
	for name in "${@:2}"; do
		expect_output "$name" "$1"
	done
}

# expires PATTERN ARGUMENT…: the command gives up before its default of 30 seconds. On a busy
# machine, 0.3 s may end before the command has found the cause.
expires() {
	local command=(timeout -s KILL 28 ringctl "${@:2}" timeout) status=1 out
	[ "$2" != table ] || status=82
	out=$("${command[@]}" 0.3 2>&1)
	[[ $? = "$status" && $out =~ $1 ]] || refused $status "$1" "${command[@]}" 10
}

# forming NAME PORT: creates a ring whose other host never answers
forming() {
	ringctl up - >/dev/null <<-CONF
		ring $1 scope network order safe insecure node 1 listen 127.0.0.1:$2
		peer $1 node 2 addr 127.0.0.2:$2
	CONF
}

plan 5

start ring ring wait r
start recv recv r count 1
start call call q service s
start reader table show t
start run run f wait job
start drainer host drain d
waits "still waiting: .*$absent" ring recv call reader run
refused 1 "$absent" ringctl ring wait r
refused 1 "$absent.*$remedy" ringctl ring show
must "${load[@]}"
expires 'timed out.*"r".*does not exist' ring wait r
succeeds ringctl up - <<<$'ring r\nring q\nring t order safe\nring f.run order safe'
eventually 20 output_has '"members":[1-9]' ringctl -j ring show r
succeeds ringctl send r <<<hello
ended ring recv call
verdict 'commands wait for the module and the ring'

expires 'nobody holds' table get t key
spawn holder ringctl table hold t
succeeds ringctl table put t key value timeout $long
ended reader
matches "the table" "^table t version" "$(<"$tmp/reader")"
verdict 'a reader waits for the table'

expires 'no agent of ring "f" responded' run f wait
spawn functions ringctl table hold f.run
succeeds ringctl table put f.run format '{"version":1}' timeout $long
expires 'has no function "job"' run f wait job
succeeds ringctl table put f.run function/job '{"stopped":true}'
ended run
verdict 'run wait waits for the agents and the function as long as it was told'

# The first request gets no response. It must not be taken to mean that the ring has no functions.
waits 'still waiting: ringd is not running' drainer
member='{"node":1,"hosts":[{"node":1,"state":"in"}]}'
printf '%s\n' '' '{"error":"not managed"}' '{"node":1,"hosts":[]}' "$member" >"$tmp/show"
echo '{}' >"$tmp/drain"
spawn mock "$root/selftests/services/ringd/mock" "$tmp"

succeeds forming n 7000
start again ring wait n
waits 'is forming' again
succeeds ringctl ring del n
waits 'still waiting: the ring does not exist' again
succeeds ringctl ring add n
ended again
verdict 'ring wait outlasts the deletion of its ring'

ended drainer
equal 'the requests' 'show d.run,show d.run,drain d,show d' \
	"$(sed 's/{"do":"\([a-z]*\)","ring":"\([a-z.]*\)".*/\1 \2/' "$tmp/requests" | paste -sd,)"
succeeds forming d.run 7001
echo "$member" >"$tmp/show"
expires 'cannot move the instances of host 1' host drain d
teardown
verdict 'host drain waits for ringd and for the table as long as it was told'

on_daemon || must rmmod dmring
finish
