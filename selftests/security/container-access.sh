#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# "ringctl container": network namespaces that use the module's rings of another namespace.
#
#   h1: the host, with the rings <-- h2: a container, whose root has all capabilities
#                                    h3: a namespace without access
#
# shellcheck disable=SC2317 # cases are called by name

. "$(dirname "$0")/../lib/netns.sh"

start() {
	must hosts_start 3
	must on 1 ringctl ring add r order safe log 1M owner root
	must on 1 ringctl container add netns h2
}

about[applications]='a container has messages, calls, tables and events; other namespaces do not'
t_applications() {
	start
	member 2 events ringctl monitor
	member 2 server ringctl serve r service upper tr a-z A-Z
	member 1 receiver ringctl recv r count 1
	eventually 60 members_are 2 r 2

	succeeds on 2 ringctl send r <<<hello
	ended receiver
	equal 'the message' hello "$(result receiver)"
	eventually 60 output_has upper on 2 ringctl service show r
	equal 'the reply' HELLO "$(on 1 ringctl call r service upper <<<hello)"
	expect_output events 'member-leave'

	member 1 keeper ringctl table keep r "$tmp/table"
	eventually 60 output_has 'keepers 1' on 1 ringctl table show r
	succeeds on 2 ringctl table put r key value
	equal 'the entry' value "$(on 1 ringctl table get r key)"

	refused 1 'no ring.*container add' on 3 ringctl send r <<<hello
	equal 'the rings of another namespace' '[]' "$(on 3 ringctl -j ring show)"
}

about[no_admin]='the root of a container administers nothing, and has only what the mode grants'
t_no_admin() {
	local command limit=/sys/module/dmring/parameters/user_memory_mib
	start
	for command in 'ring add own' 'ring del r' 'ring set r mode 0666' 'member evict r 0' \
		'service reserve r s user 0' 'view prepare r number 2 attempt 1' 'container add netns h3'; do
		# shellcheck disable=SC2086 # a list of words
		refused 1 'rings of its host' on 2 ringctl $command
	done

	must on 1 ringctl ring add private owner 1000 log 1M
	refused 1 'permission denied' on 2 ringctl send private <<<hello
	matches 'the counters on the host' '"messages":0' "$(on 1 ringctl -j ring show private)"
	lacks 'those in the container' '"messages":0' "$(on 2 ringctl -j ring show private)"
	equal 'those in its dump' 1 "$(on 2 ringctl -j ring show | grep -o '"messages":0' | wc -l)"

	echo 1 >$limit
	defer eval "echo 0 >$limit"
	member 2 pool "$root/selftests/kmod/worker-pool" r 10
	expect_output pool 'memory limit'
	succeeds on 1 ringctl container del netns h2
	exits 1 pool
}

about[default_owner]="root without CAP_NET_ADMIN owns only rings with an explicit owner"
t_default_owner() {
	start
	must on 1 ringctl ring add private log 1M
	refused 1 'permission denied.*owner root' on 2 ringctl send private <<<hello
	refused 1 'owner root' on 1 setpriv --bounding-set=-net_admin ringctl send private <<<hello
	refused 1 'need read permission' on 2 ringctl status private

	succeeds on 1 ringctl ring set private owner root
	succeeds on 2 ringctl send private <<<hello
	succeeds on 2 ringctl status private
}

has_seen_control_ring() { on 1 ringctl send r.run <<<hello && grep -q 'member-join' "$tmp/events"; }

about[control_ring]='a container reaches no control ring, whatever its mode is'
t_control_ring() {
	start
	must on 1 ringctl ring add r.run mode 0666 log 1M
	refused 1 'closed to applications' on 2 ringctl send r.run <<<hello
	refused 1 'closed to applications' on 2 "${as_nobody[@]}" ctl/ringctl send r.run <<<hello
	refused 1 'may not see' on 2 ringctl member show r.run

	member 2 events ringctl monitor
	eventually 60 has_seen_control_ring
	lacks 'its events' 'pid' "$(<"$tmp/events")"
}

about[end]='access ends with "container del", which evicts, and with either namespace'
t_end() {
	start
	equal 'the list' "inode $(stat -c %i /run/netns/h2) netns /run/netns/h2" "$(on 1 ringctl container show)"
	member 2 receiver ringctl recv r
	eventually 60 members_are 1 r 1

	succeeds on 1 ringctl container del pid "${pid[receiver]}"
	exits 1 receiver
	matches 'the receiver' 'evicted' "$(result receiver)"
	refused 1 'no ring' on 2 ringctl send r <<<hello
	refused 1 'has no access' on 1 ringctl container del netns h2

	succeeds on 1 ringctl container add netns h2
	host_dies 2
	eventually 60 output_is '[]' on 1 ringctl -j container show

	succeeds on 1 ringctl container add netns /run/netns/h3
	host_dies 1
	eventually 60 on 3 ringctl ring add own log 1M
}

about[rejected]='only an administrator of both namespaces gives access, and only to one without rings'
t_rejected() {
	start
	succeeds on 1 ringctl container add netns h2
	refused 1 'own network namespace' on 1 ringctl container add netns h1
	refused 1 'another host' on 3 ringctl container add netns h2
	refused 1 'of its own' on 3 ringctl container add netns h1
	refused 1 'does not name a network namespace' on 1 ringctl container add netns /dev/null
	refused 2 'either' on 1 ringctl container add

	refused 1 'CAP_NET_ADMIN' on 1 "${as_nobody[@]}" ctl/ringctl container add netns h3
	refused 1 'over the container too' unshare -Urn ctl/ringctl container add netns h3
}

run_cases "$@"
