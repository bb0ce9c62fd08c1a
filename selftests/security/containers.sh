#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# What the root of a container can do through each of our sockets.
#
#	container --> $tmp/apps/socket --.
#	          --> $tmp/host/socket ---+-- dmring-host, as root or as user 1000
#	          --> ringd, a gateway and its master, a keeper
#
#	selftests/harness/native/run -- selftests/security/containers.sh [CASE…]
# shellcheck disable=SC2016 # inner shells expand their commands

. "$(dirname "$0")/../lib/ktap.sh"
needs_users || skip_all
PATH=$root/ctl:$root/services/ringd:$root/services/ringapp:$PATH
export DMRING_HOST=$tmp/host/socket DMRING_RUN_DIR=$tmp/host
chmod 755 "$tmp"

DENIED='permission denied'
service=(setpriv --reuid=1000 --regid=1000 --clear-groups)
stranger=(setpriv --reuid=1001 --regid=1001 --clear-groups)
no_caps=(setpriv --bounding-set=-all)
docker_caps=(setpriv '--bounding-set=-all,+chown,+dac_override,+fowner,+kill,+setgid,+setuid,+setfcap,+net_raw')
own_pids=(unshare --pid --fork --kill-child --mount-proc)
container=("${own_pids[@]}" --net "${docker_caps[@]}")
app=(env "DMRING_HOST=$tmp/apps/socket")
options=()	# of the daemon

# own_root COMMAND…: runs it on another root file system, which has the same files
own_root() {
	unshare --mount sh -ec 'mount -t tmpfs none /mnt
		for dir in /bin /dev /etc /lib* /proc /run /sbin /tmp /usr; do
			mkdir /mnt$dir; mount --rbind $dir /mnt$dir
		done
		cd /mnt; mkdir old; pivot_root . old; exec "$@"' sh "$@"
}

# host_start [PREFIX…]: the daemon logs where selftests/harness/native/run looks for bugs
host_start() {
	[ -d "$tmp/host" ] || must install -d -o "$("$@" id -u)" "$tmp/host" "$tmp/apps"
	(exec "$@" "$DMRING_HOST_PROGRAM" serve "${options[@]}" >"/run/native/logs/$BASHPID" 2>&1) &
	pid[host]=$!
	must until_true 60 attempt ringctl ring show
}

add_rings() {
	succeeds ringctl up - <<<$'ring private owner 1001\nring public mode 0666\nring open.run mode 0666'
}

ringd_start() {	# [PREFIX…]
	"$@" tee "$tmp/host/conf" >/dev/null <<-T
		ring r scope network node 1 order safe insecure functions
		peer r node 1 addr 127.0.0.1:7701
	T
	spawn ringd "$@" ringd -c "$tmp/host/conf" -d "$tmp/host"
}

is_healthy() { eventually 60 output_has '^HEALTHY: 2 rings' "$@" ringctl health; }	# [PREFIX…]

is_application() {	# PREFIX…
	succeeds "$@" ringctl send public <<<hello
	refused 1 "$DENIED" "$@" ringctl send private <<<hello
	refused 1 "$DENIED: control ring" "$@" ringctl send open.run <<<hello
	refused 1 'details of control ring' "$@" ringctl member show open.run
	refused 1 "$DENIED.*--trust-containers" "$@" ringctl ring del private
}

is_admin() {	# PREFIX…
	succeeds "$@" ringctl send private <<<hello
	succeeds "$@" ringctl ring set private mode 0600
}

about[app_socket]="nobody administers or reaches a control ring through the applications' socket"
t_app_socket() {
	local options=(--app-socket "$tmp/apps/socket" --trust-containers --user-memory 1M)
	host_start "${service[@]}"
	add_rings
	is_admin env
	refused 1 'memory' "${app[@]}" ringctl send public < <(head -c 1000000 /dev/zero)

	options=("${options[@]:0:3}")
	stops host
	host_start "${service[@]}"
	add_rings
	is_application "${app[@]}"
	is_application "${app[@]}" "${service[@]}"
	is_application "${app[@]}" "${container[@]}"
	succeeds "${app[@]}" "${stranger[@]}" ringctl send private <<<hello
	refused 1 "$DENIED" "${app[@]}" "${stranger[@]}" ringctl send open.run <<<hello

	succeeds ringctl ring add t order total mode 0666
	spawn keeper ringctl table keep t "$tmp/t.db"
	expect_output keeper 'kept in'
	succeeds "${app[@]}" "${container[@]}" ringctl table put t from container
	equal 'the value' container "$(ringctl table get t from)"
}

about[owner]="a container's root gets from a ring's mode what any other user would get"
t_owner() {
	local options=(--app-socket "$tmp/apps/socket")
	local send=("${app[@]}" "${container[@]}" ringctl send r)
	host_start "${service[@]}"
	succeeds "${service[@]}" ringctl ring add r
	refused 1 "$DENIED" "${send[@]}" <<<hello

	succeeds ringctl ring set r owner 0
	succeeds "${send[@]}" <<<hello

	succeeds ringctl ring set r mode 0066
	refused 1 "$DENIED" "${send[@]}" <<<hello
	succeeds ringctl send r <<<hello
}

about[default_owner]="a container's root owns root's ring only if the file says so"
t_default_owner() {
	local options=(--app-socket "$tmp/apps/socket")
	local inside=("${app[@]}" "${container[@]}" ringctl)
	host_start "${service[@]}"
	configure() { echo "ring r order safe $1" >"$tmp/conf" && ringctl up "$tmp/conf"; }

	succeeds configure ''
	spawn keeper ringctl table keep r "$tmp/r.db"
	expect_output keeper 'kept in'
	succeeds ringctl table put r key secret
	refused 1 "$DENIED.*owner root" "${inside[@]}" table get r key
	refused 1 'needs its owner' "${inside[@]}" topic show r
	lacks 'its counters' '"messages":[0-9]' "$("${inside[@]}" -j ring show r)"

	refused 0 'owner none → 0' configure 'owner root'
	equal 'the value' secret "$("${inside[@]}" table get r key)"
	refused 0 'owner 0 → none' configure ''
	refused 1 "$DENIED" "${inside[@]}" table get r key

	succeeds configure 'owner 1001'
	succeeds configure 'group 1001 mode 0660'
	refused 1 "$DENIED" "${inside[@]}" table get r key
	equal 'the value' secret "$("${app[@]}" setpriv --groups=1001 ringctl table get r key)"
	lacks 'a repeated file' owner "$(configure 'group 1001 mode 0660' 2>&1)"
}

about[published]='statuses and service names need read permission'
t_published() {
	local command seen
	host_start
	succeeds ringctl ring add r group 1001 mode 0620
	spawn server ringctl serve r service secret-service cat
	spawn gateway ringapp r offer secret-status at http://127.0.0.1:1
	eventually 60 output_has secret-service ringctl service show r
	eventually 60 output_has secret-status ringctl status r

	for command in {status,{,'-s '}'service show'}{,' r'} '-j member show' '-j health' '-j top r'; do
		# shellcheck disable=SC2086 # a list of words
		seen=$("${stranger[@]}" ringctl $command 2>&1)
		lacks "ringctl $command" secret "$seen"
	done
	refused 1 'need read permission' "${stranger[@]}" ringctl status r
	refused 0 'no read permission on ring "r"' "${stranger[@]}" ringctl status
	lacks 'the health' "$DENIED" "$("${stranger[@]}" ringctl health 2>&1)"
	succeeds "${stranger[@]}" ringctl host ready

	succeeds ringctl ring set r mode 0640
	refused 0 secret-status "${stranger[@]}" ringctl status r
	refused 0 secret-service "${stranger[@]}" ringctl member show r
}

about[mount]="a read-only mount of the applications' directory outlasts a stop and a crash"
t_mount() {
	local signal options=(--app-socket "$tmp/new/socket")
	host_start
	must mount --bind -o ro "$tmp/new" /mnt
	defer umount /mnt
	for signal in TERM KILL; do
		kill_member $signal host
		eventually 60 has_exited "${pid[host]}"
		host_start
		add_rings
		DMRING_HOST=/mnt/socket succeeds "${stranger[@]}" ringctl send public <<<hello
	done
	equal 'the files' socket "$(ls -A /mnt)"

	refused 1 'another dmring-host' "$DMRING_HOST_PROGRAM" serve "${options[@]}"
	DMRING_HOST=/mnt/socket succeeds ringctl ring show
}

about[directory]="the applications' directory must not contain the main socket"
t_directory() {
	local path serve=(timeout 60 "$DMRING_HOST_PROGRAM" serve --app-socket)
	mkdir "$tmp/host"
	ln -s host "$tmp/link"
	for path in "$tmp"/{host/apps,link/apps,apps} /apps; do
		refused 2 'a directory of its own' "${serve[@]}" "$path"
	done
	refused 2 'needs a path' "${serve[@]}"
	refused 2 'needs a path' "${serve[@]}" ''
	refused 1 'cannot create directory' "${serve[@]}" "$tmp/a/b/socket"
}

check_main_socket() {
	add_rings
	is_admin env
	is_admin unshare --mount setpriv --bounding-set=-all,+net_admin	# as ringd's unit
	is_admin unshare --mount "${no_caps[@]}"
	is_admin "${own_pids[@]}" --net

	is_application "${own_pids[@]}" --net "${no_caps[@]}"
	is_application "${own_pids[@]}" "${docker_caps[@]}"
	is_application unshare --net "${docker_caps[@]}"
	is_application own_root "${docker_caps[@]}"
	is_application "${container[@]}" unshare --map-root-user
}

about[root_daemon]="on the main socket of root's daemon, a container's root is an application"
t_root_daemon() {
	host_start
	check_main_socket
	is_admin own_root "${own_pids[@]}" --net setpriv --bounding-set=-all,+net_admin
}

about[service_daemon]="the same with the unit's user, also if the container switches to that user"
t_service_daemon() {
	host_start "${service[@]}"
	check_main_socket
	is_admin "${service[@]}"
	# This daemon cannot tell in which user namespace the capability is valid.
	is_application own_root setpriv --bounding-set=-all,+net_admin
	is_application "${container[@]}" "${service[@]}"
}

about[trust]='--trust-containers makes it an administrator'
t_trust() {
	local options=(--trust-containers)
	host_start "${service[@]}"
	add_rings
	is_admin "${container[@]}"
}

about[contained_daemon]="a daemon in a container obeys its own root and the machine's, but not a neighbour's"
t_contained_daemon() {
	host_start "${own_pids[@]}" "${no_caps[@]}"
	add_rings
	is_admin env
	is_application "${own_pids[@]}" "${docker_caps[@]}"
	succeeds own_root "${container[@]}" "$DMRING_HOST_PROGRAM" run ringctl ring add own

	# unshare does not pass SIGTERM on to the daemon.
	end_daemon "$(pgrep -P "${pid[host]}")"
}

about[ringd]="a container's root runs no function, and changes nothing through ringd"
t_ringd() {
	host_start
	ringd_start "${own_pids[@]}"
	is_healthy
	succeeds ringd -r
	refused 1 "$DENIED" "${container[@]}" ringd -r
	kill_member KILL ringd
	eventually 60 fails ringctl host show r

	ringd_start
	is_healthy
	refused 1 "$DENIED|only root" "${container[@]}" ringctl run r job -- sleep 600
	lacks 'the functions' job "$(ringctl run r show)"
	refused 1 "$DENIED" "${container[@]}" ringd -r
	refused 1 "$DENIED" "${container[@]}" ringctl host show r.run
	succeeds "${container[@]}" ringctl host show r
	refused 1 "$DENIED" "${container[@]}" ringctl member show r all-hosts
	stops ringd
}

about[health]="root and other users get the true health of an unprivileged ringd"
t_health() {
	host_start "${service[@]}"
	ringd_start "${service[@]}"
	is_healthy "${service[@]}"
	refused 0 '^HEALTHY' ringctl health
	refused 0 '^HEALTHY' "${stranger[@]}" ringctl health
	succeeds ringd -r
	stops ringd
}

about[gateway]="a container's root neither bypasses a ring's mode at a gateway nor reloads it"
t_gateway() {
	local words=("$tmp/master" ring private listen "$tmp/http")
	local post=(curl -sS --fail-with-body --unix-socket "$tmp/http" -d hello http://localhost/private)
	host_start
	add_rings
	spawn gateway ringapp --master "${words[@]}"
	eventually 60 "${post[@]}"
	refused 22 "$DENIED" "${container[@]}" "${post[@]}"
	refused 1 'did not take the request' "${container[@]}" ringapp --reload "${words[@]}"
	succeeds ringapp --reload "${words[@]}"
	stops gateway
}

# check_port ERROR COMMAND…: COMMAND is a gateway. It admits root, but no container's root.
check_port() {
	local post=(curl -sS --fail-with-body -d hello)
	spawn gateway "${@:2}"
	expect_output gateway 'is at http'
	post+=("$(grep -om 1 'http://[0-9.:]*' "$tmp/gateway")/private")

	eventually 60 "${post[@]}"
	refused 22 "$1" "${own_pids[@]}" "${no_caps[@]}" "${post[@]}"
	refused 22 "$1" own_root "${own_pids[@]}" "${docker_caps[@]}" "${post[@]}"
	succeeds "${own_pids[@]}" "${post[@]}"
	succeeds "${no_caps[@]}" "${post[@]}"
	stops gateway
	rm "$tmp/gateway"
}

about[gateway_port]="the same on a TCP port, for a container with the host's network"
t_gateway_port() {
	host_start
	add_rings
	check_port "$DENIED.*in a container" ringapp private
	check_port "$DENIED.*in a container" "${stranger[@]}" ringapp private
	check_port token ringapp private -- sleep 600

	# It does not own a ring without "owner" either.
	succeeds ringctl ring del private
	succeeds ringctl ring add private
	check_port "$DENIED.*in a container" ringapp private
}

about[redis]="a container's root neither sees nor kills the Redis connections of other users"
t_redis() {
	local redis=(redis-cli -s "$tmp/redis")
	host_start
	add_rings
	spawn gateway ringapp public redis "$tmp/redis"
	eventually 60 output_has PONG "${redis[@]}" ping
	must chmod 666 "$tmp/redis"
	spawn subscriber "${stranger[@]}" "${redis[@]}" subscribe news
	eventually 60 output_has ' sub=1' "${redis[@]}" client list

	lacks 'the list' ' sub=1' "$("${container[@]}" "${redis[@]}" client list)"
	equal 'killed by the container' 0 "$("${container[@]}" "${redis[@]}" client kill type pubsub)"
	equal 'killed by root' 1 "$("${redis[@]}" client kill type pubsub)"
	stops gateway
}

about[keeper]="a program outside does not map the memory of a container's keeper"
t_keeper() {
	host_start
	succeeds ringctl ring add t order total owner root
	spawn keeper "${own_pids[@]}" "${no_caps[@]}" ringctl table keep t "$tmp/t.db"
	expect_output keeper 'kept in'
	succeeds ringctl table put t key value
	spawn watcher ringctl table watch t
	eventually 60 output_has 'in a container' ringctl table show t
	equal 'the value' value "$(ringctl table get t key)"
}

run_cases "$@"
