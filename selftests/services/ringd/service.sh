#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# The systemd units with their sandbox settings. Runs a private systemd in a guest that has the
# module loaded.
#
#   unshare: processes, mounts, control groups
#     systemd ---- test.target
#        |-------- ringd.service ---- ring "fleet" of this host
#        '-------- ringd-functions, ringd-shutdown, dmring, dmring-tables, ringapp@
#   h2: ringd without systemd, the second host of "fleet" in the last test
#
# The guest's own network namespace takes the place of host 1.

set -u
. "$(dirname "$0")/../../lib/netns.sh"
cd "$root" || exit
units=/run/systemd/system log=/run/service-test

fleet='ring fleet scope network insecure functions quorum dynamic
peer fleet node 1 addr 10.9.0.1:7700'

# As after "make install": no unit is enabled.
prepare() {
	local unit
	mkdir -p $units
	printf '[Unit]\nDefaultDependencies=no\n' >$units/test.target
	# A shutdown that stops all services, but not systemd itself
	printf '[Unit]\nDefaultDependencies=no\nRequires=shutdown.target\nAfter=shutdown.target\n' >$units/off.target
	ln -s /dev/null $units/network-online.target
	install -D -t /usr/local/sbin services/ringd/ringd services/functions/ring{d-{agent,functions,guard},ctl-run} \
		debian/build-for-kernel
	install -D -t /usr/local/bin services/ringapp/ringapp ctl/ringctl services/tables/cli/ringctl-table
	for unit in ctl/*.service.in services/{*,tables/cli}/*.service.in; do
		sed 's|@BINDIR@|/usr/local/bin|; s|@SBINDIR@|/usr/local/sbin|' "$unit" >"$units/$(basename "$unit" .in)"
	done
	cp debian/dmring.conf /etc/
	# a minimal system has no procps
	rm -f /bin/kill
	must hosts_start 2
	must ip -n h1 link set eth0 netns $$ name test
	must ip addr add 10.9.0.1/24 dev test
	must ip link set test up
}

# systemd empties /tmp when it starts, so it gets its own.
start_systemd() {
	# shellcheck disable=SC2016 # the inner shell's variable
	container=other unshare --pid --fork --kill-child --mount-proc --cgroup --propagation private sh -c '
		umount /sys/fs/cgroup && mount -t cgroup2 cgroup2 /sys/fs/cgroup && mount -t tmpfs tmpfs /tmp &&
		exec /lib/systemd/systemd --system --unit=test.target --log-target=console --show-status=no
	' </dev/null >$log 2>&1 &
	outside=$!
	until_true 60 test -S /run/systemd/private && init=$(pgrep -P $outside) &&
		until_true 60 inside systemctl is-active --quiet test.target && return
	cat $log
	false
}

inside() { nsenter -t "$init" -p -m -C --wd=/ "$@"; }
view() { value_of view "$(ringctl -j ring show fleet)"; }
of_unit() { inside systemctl show --value -p "$1" ringd; }
# was_restarted PID: that process is gone, and its successor is ready
was_restarted() { [ "$(of_unit MainPID)" != "$1" ] && [ "$(of_unit ActiveState)" = active ]; }

# After using its share of the CPU, the thread has normal priority until it is woken again.
is_realtime() {
	ringctl send fleet count 1 size 10 >/dev/null && [[ $(ps -o cls= -p "$(pgrep -x dmring/fleet)") = *FF ]]
}

# The package starts ringd-functions while the file has only comments.
starts() {
	succeeds inside systemctl start ringd-functions
	echo "$fleet" >/etc/dmring.conf
	mkdir -p /etc/dmring/functions.d
	echo 'run fleet a count 2 memory 64M user root -- sleep 7001' >/etc/dmring/functions.d/a.conf
	succeeds inside systemctl enable --now ringd
	succeeds ringctl ring wait fleet timeout 30
	eventually 60 is_realtime
}

serves_http() {
	echo 'OPTIONS="listen 127.0.0.1:7781"' >/etc/default/ringapp-my-web
	succeeds ringctl ring add my-web group www-data mode 0660
	succeeds inside systemctl start ringapp@my-web
	succeeds curl -fsS -d hello http://127.0.0.1:7781/my-web
	succeeds inside systemctl stop ringapp@my-web
	succeeds ringctl ring del my-web
}

instances() { pgrep -fx "sleep $1"; }
two_run() { [ "$(instances "$1" | wc -l)" = 2 ]; }

runs() {
	until_true 120 two_run 7001 || bad "$(ringctl run fleet show 2>&1)"
	running=$(instances 7001)
	equal "the stop timeout, which a long grace must not reach" infinity \
		"$(inside systemctl show --value -p TimeoutStopUSec ringd-functions)"
	matches "its control group" '/ringd-functions.service/fleet-1-a' "$(<"/proc/${running##*$'\n'}/cgroup")"
}

is_killed() {
	local view pid
	view=$(view) pid=$(of_unit MainPID)
	succeeds inside systemctl kill -s KILL ringd
	until_true 30 was_restarted "$pid" || bad "the unit is $(of_unit ActiveState)"
	equal "the view" "$view" "$(view)"
	equal "the instances" "$running" "$(instances 7001)"
}

reloads() {
	echo 'ring local' >>/etc/dmring.conf
	echo 'run fleet a count 2 steady 0.1 user root -- sleep 7002' >/etc/dmring/functions.d/a.conf
	succeeds inside systemctl reload ringd
	succeeds ringctl ring show local
	until_true 120 two_run 7002 || bad "$(ringctl run fleet show 2>&1)"
	eventually 10 output_is 'fleet.run: 1 host, leader 1; fleet: 1 host, leader 1' of_unit StatusText
	cp /etc/dmring.conf /run/good.conf
	echo 'invalid' >>/etc/dmring.conf
	refused 1 'ringd.service failed' inside systemctl reload ringd
	equal "state after a failed reload" active "$(of_unit ActiveState)"
	mv /run/good.conf /etc/dmring.conf
	succeeds inside systemctl reload ringd
}

# keeper TABLE: the process that has the table's file open
keeper() {
	local process
	for process in $(pgrep -f 'ringctl table up'); do
		[[ $(readlink "/proc/$process"/fd/*) != *"/$1.db"* ]] || echo "$process"
	done
}

# configure TABLE…: in UTF-16 and with no-break spaces, which every reader of the file must accept
configure() {
	local table
	{
		echo "$fleet"
		for table; do
			printf 'ring %s scope machine order safe\ntable\302\240%s keep /var/lib/dmring/%s.db\n' "$table"{,,}
		done
		echo end
	} | iconv -f UTF-8 -t UTF-16 >/etc/dmring.conf
}

# applies TABLE VERB UNIT: the command starts the table's keeper
applies() {
	succeeds inside systemctl "${@:2}"
	eventually 30 output_has . keeper "$1"
}

keeps() {
	local first
	# With a limit of one start, no reload may need a new process.
	mkdir $units/dmring-tables.service.d
	printf '[Unit]\nStartLimitIntervalSec=1h\nStartLimitBurst=1\n' >$units/dmring-tables.service.d/limit.conf
	succeeds inside systemctl daemon-reload
	succeeds inside systemctl reset-failed
	succeeds inside systemctl restart dmring-tables
	configure t1
	applies t1 reload ringd
	rm -r $units/dmring-tables.service.d
	succeeds inside systemctl daemon-reload
	first=$(keeper t1)
	configure t1 t2
	applies t2 restart ringd
	configure t1 t3
	applies t3 start dmring
	eventually 30 output_is '' keeper t2
	configure t1 t4
	applies t4 reload dmring
	equal 'the keeper of an unchanged line' "$first" "$(keeper t1)"
	matches 'with ringd' '"fleet" is skipped.*belongs to ringd' "$(ringctl up -n /etc/dmring.conf 2>&1)"
	echo "$fleet" >/etc/dmring.conf
}

survives_stop() {
	succeeds inside systemctl stop ringd ringd-functions
	equal "remaining instances" "" "$(instances 7002)"
	succeeds ringctl ring wait fleet timeout 30
	matches 'without ringd' 'not running.*systemctl status ringd' "$(ringctl up -n /etc/dmring.conf 2>&1)"
	echo 'invalid' >>/etc/dmring.conf
	refused 1 'ringd.service failed' inside systemctl start ringd
	equal "state with an invalid configuration" failed "$(of_unit ActiveState)"
}

# ringd has failed, as it does without the module. The package's hook runs when the headers arrive.
recovers() {
	echo "$fleet" >/etc/dmring.conf
	succeeds inside systemctl stop ringd-functions
	mkdir -p "/lib/modules/$(uname -r)/build/include"
	install /bin/true /usr/sbin/dkms
	succeeds inside sh /usr/local/sbin/build-for-kernel "$(uname -r)"
	until_true 120 two_run 7002 || bad "ringd is $(of_unit ActiveState): $(ringctl run fleet show 2>&1)"
}

on_two() { DMRING_RUN_DIR=/run/h2/state ringctl -n h2 "$@"; }
expect_two_agents() { eventually 120 output_has '\},\{' on_two -j run fleet hosts; }

# "dead" is so long that only a drain can take host 1 out of the ring.
add_second_host() {
	succeeds inside systemctl stop ringd ringd-functions
	ringctl ring del fleet && ringctl ring del fleet.run && rm -r /etc/dmring /var/lib/dmring || return
	printf '%s\npeer fleet node 2 addr 10.9.0.2:7700\n' "${fleet/insecure/insecure dead 30000}" >/etc/dmring.conf
	install -D -m 644 /etc/dmring.conf /run/h2/conf
	member 2 second /usr/local/sbin/ringd -c /run/h2/conf -d /run/h2/state
	succeeds inside systemctl start ringd
	expect_two_agents
}

hosts_of_job() { on_two -j run fleet show job | grep -o '"host":[0-9]*' | cut -d: -f2 | paste -sd' '; }

shuts_down() {
	local view
	must add_second_host
	succeeds on_two run fleet job count 2 steady 0.1 user root -- sleep 7003
	succeeds on_two run fleet wait timeout 120
	view=$(view)
	succeeds inside systemctl restart ringd
	equal 'after a restart of ringd' "$view, 1 2" "$(view), $(hosts_of_job)"
	member 2 changes ringctl table watch fleet.run
	expect_output changes loaded
	succeeds inside systemctl start off.target
	kill_member TERM changes
	equal 'the order of events' 'put "instance/job/1",del "host/1"' \
		"$(grep -oE 'put "instance/job/1"|del "host/1"' "$tmp/changes" | uniq | paste -sd,)"
	matches 'the ring' '"node":1,[^}]*"state":"out"' "$(on_two -j host show fleet)"
	matches 'the control ring' '"node":1,[^}]*"state":"out"' "$(on_two -j host show fleet.run)"
	ringctl ring del fleet && ringctl ring del fleet.run
	succeeds inside systemctl start ringd
	expect_two_agents
	succeeds on_two run fleet job count 3 steady 0.1 user root -- sleep 7003
	succeeds on_two run fleet wait timeout 120
	equal 'after the reboot' '2 2 1' "$(hosts_of_job)"
	stops second
}

# Removes the control groups that systemd created below this test's group
rmdir_all() {
	local own
	own=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)
	find "$own" -mindepth 1 -depth -type d -exec rmdir {} + 2>/dev/null
	[ -z "$(find "$own" -mindepth 1 -type d)" ]
}

plan 9
defer rm -rf /run/h2 $units /run/systemd/private /etc/dmring.conf /etc/dmring /var/lib/dmring \
	/etc/systemd/system/multi-user.target.wants/ringd.service
defer until_true 30 rmdir_all
prepare
must start_systemd
starts
verdict "ringd starts, and creates a ring with a real-time thread"
serves_http
verdict "ringapp@ uses its options file, and is ready once started"
runs
verdict "ringd-functions follows the start of ringd, and runs functions in its own control group"
is_killed
verdict "a killed ringd is restarted without a view change"
reloads
verdict "a reload returns when it is applied, and fails on an invalid configuration"
keeps
verdict "the keepers follow each start, restart and reload of ringd and dmring"
survives_stop
verdict "rings survive a stop; an invalid configuration fails the unit"
recovers
verdict "ringd and its functions start when the module arrives last"
shuts_down
verdict "a shutdown moves the instances and leaves the rings; a restart of ringd does not"
[ "$test_failed" = 0 ] || sed 's/^/# /' $log "$tmp/second"
finish
