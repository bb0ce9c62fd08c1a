# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # the variables of tls.sh
#
# Cases of tls.sh with the programs of release 1.2, whose built tree is $RELEASED

about[old_daemon]='ringd names a daemon without TLS, and creates no ring'
t_old_daemon() {
	DMRING_HOST_PROGRAM=$RELEASED/host/dmring-host must hosts_start 1
	conf 1 "${common[@]}" encrypt tls
	ringd_start 1

	expect_log 1 '"encrypt tls" needs dmring-host 1.3 or later'
	refused 1 'there is no ring "v"' on 1 ringctl ring show v
}

about[old_peer]='a released host is named, and stays outside'
t_old_peer() {
	must hosts_start 3
	DMRING_HOST_PROGRAM=$RELEASED/host/dmring-host must daemon_start 3
	conf 3 keyed quorum majority dead 1500
	mv "$tmp/conf" "$tmp/conf3"
	conf_file=$tmp/conf3 ringd=$RELEASED/services/ringd/ringd ringd_start 3

	conf 3 keyed quorum majority dead 1500 encrypt tls
	ringd_start 1 2
	expect_health 1 '3.* has a different "encrypt" setting'
	expect_ring '1 2'
}

about[old_bypass]='released ringapps on a ring with TLS cannot open a bypass'
t_old_bypass() {
	form 2 encrypt tls
	capture_start
	ringapp=$RELEASED/services/ringapp/ringapp send_bulk

	expect_readable
	matches 'the logs' 'cannot open a bypass.*No such device' "$(cat "$tmp/port" "$tmp/bulk")"
}
