#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# The option "timeout" of ringctl's commands. Run it in a guest, with the module not loaded.
#
#   commands with a timeout start first --> then the module, the rings, the tables and ringd appear
#
# selftests/ringd/mock replaces ringd. DMRING_MODULE=FILE selects another module.

set -u
cd "$(dirname "$(readlink -f "$0")")/../.." || exit 1
# shellcheck source-path=SCRIPTDIR source=../lib/ktap.sh
. selftests/lib/ktap.sh
export PATH=$PWD/ctl:$PATH LC_ALL=C
tmp=$(mktemp -d)
export DMRING_RUN_DIR=$tmp
long=$((200 * slower))
declare -A pid=()

# start NAME ARGUMENT…: runs ringctl in the background, with a long timeout
start() {
	: >"$tmp/$1.out"
	ringctl "${@:2}" timeout $long >"$tmp/$1.out" 2>&1 </dev/null &
	pid[$1]=$!
}

has_said() { has_line "$2" <"$tmp/$1.out" || [ ! -d "/proc/${pid[$1]}" ]; }

# waits PATTERN NAME…: each command reports that it is waiting, and why
waits() {
	local name
	for name in "${@:2}"; do
		until_true 60 has_said "$name" "$1"
		matches "$name" "$1" "$(<"$tmp/$name.out")"
	done
}

# ends NAME…: each command succeeds
ends() {
	local name
	for name; do
		wait "${pid[$name]}" || bad "$name: status $?: $(<"$tmp/$name.out")"
	done
}

# expires PATTERN ARGUMENT…: the command gives up before its default of 30 seconds
expires() { refused 1 "$1" timeout -s KILL 28 ringctl "${@:2}" timeout 0.3; }

has_member() { [[ $(ringctl -j ring show "$1") = *'"members":'[1-9]* ]]; }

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
start show table show t
start run run f wait job
start drain host drain d
waits 'still waiting: .*module is not loaded' ring recv call show run
refused 1 'module is not loaded' ringctl ring wait r
must insmod "${DMRING_MODULE:-kmod/dmring.ko}"
expires 'timed out waiting for ring "r": the ring does not exist' ring wait r
succeeds ringctl up - <<<$'ring r\nring q\nring t order safe\nring f.run order safe'
until_true 20 has_member r || bad 'recv does not attach'
succeeds ringctl send r <<<hello
ends ring recv call
verdict 'commands wait for the module and the ring'

expires 'nobody holds' table get t key
succeeds ringctl table put t key value timeout $long
ends show
matches "the table" "^table t version" "$(<"$tmp/show.out")"
verdict 'a reader waits for the table'

expires 'no agent of ring "f" responded' run f wait
succeeds ringctl table put f.run format '{"version":1}'
expires 'has no function "job"' run f wait job
succeeds ringctl table put f.run function/job '{"stopped":true}'
ends run
verdict 'run wait waits for the agents and the function as long as it was told'

# The first request gets no response. It must not be taken to mean that the ring has no functions.
waits 'still waiting: ringd is not running' drain
member='{"node":1,"hosts":[{"node":1,"state":"in"}]}'
printf '%s\n' '' '{"error":"not managed"}' '{"node":1,"hosts":[]}' "$member" >"$tmp/show"
echo '{}' >"$tmp/drain"
selftests/ringd/mock "$tmp" &
mock=$!

succeeds forming n 7000
start again ring wait n
waits 'is forming' again
succeeds ringctl ring del n
waits 'still waiting: the ring does not exist' again
succeeds ringctl ring add n
ends again
verdict 'ring wait outlasts the deletion of its ring'

ends drain
equal 'the requests' 'show d.run,show d.run,drain d,show d' \
	"$(sed 's/{"do":"\([a-z]*\)","ring":"\([a-z.]*\)".*/\1 \2/' "$tmp/requests" | paste -sd,)"
succeeds forming d.run 7001
echo "$member" >"$tmp/show"
expires 'cannot move the instances of host 1' host drain d
verdict 'host drain waits for ringd and for the table as long as it was told'

kill $mock
wait $mock
# The holders exit with their rings.
for ring in r q t f.run n d.run; do
	ringctl ring del $ring
done
must until_true 30 rmmod dmring 2>/dev/null
rm -r "$tmp"
finish
