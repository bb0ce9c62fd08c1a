#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# "encrypt tls" on the hosts of lib/netns.sh.
#
#	selftests/harness/native/run --load -- selftests/host/tls.sh [CASE…]

. "$(dirname "$0")/../lib/ringd.sh"
. "$here/../net/views.sh"
ringapp=$root/services/ringapp/ringapp
python=(python3 -IS "$here/tls.py")
each=800
secrets=(secret-{message,request,commit,function,body,bulk})
# A busy machine must not break a link.
common=(keyed quorum majority slow block dead 20000)

daemon_log() { cat "/run/native/logs/${daemon_of[$1]}"; }	# HOST

expect_why() { eventually 60 output_has "$2" on "$1" ringctl peer show v; }	# HOST PATTERN

# form N OPTIONS…: the ring "v", and the ring "t" that is like it
form() {
	must hosts_start "$1"
	conf "$@" "${common[@]}"
	echo 'ring t like v order safe log 1M slow block' >>"$tmp/conf"

	# shellcheck disable=SC2046 # numbers
	ringd_start $(seq "$1")
	expect_ring "$(seq -s' ' "$1")"
	eventually 60 in_view 1 "$(seq -s' ' "$1")" t
}

# --- what the network sees ---

capture_start() {
	member 1 capture "$root/selftests/net/capture" eth0 "${secrets[@]}" the-end
	expect_output capture ready
}

has_captured_all() {
	on 1 bash -c 'echo the-end >/dev/udp/10.9.0.2/9'
	grep -q the-end "$tmp/capture"
}

# expect_readable SECRET…: the capture has exactly these
expect_readable() {
	eventually 60 has_captured_all
	succeeds has_lines 100 capture tcp
	equal 'readable on the network' "$(printf '%s\n' "$@" | sort | xargs)" \
		"$(grep -o 'secret-[a-z]*' "$tmp/capture" | sort -u | xargs)"
}

echo_server() {	# HOST RING
	member "$1" "server-$2" ringctl serve "$2" service echo cat
	eventually 60 output_has echo on 1 ringctl service show "$2"
}

# calls_directly RING: a request from host 1 succeeds, and only a direct link has carried it
calls_directly() {
	local sent relayed
	sent=$(of_ring 1 "$1" direct_sent) relayed=$(of_ring 1 "$1" direct_relayed)

	output_is secret-request on 1 ringctl call "$1" service echo <<<secret-request || bad "reply: $output"
	[ "$(of_ring 1 "$1" direct_sent)" -gt "$sent" ] && [ "$(of_ring 1 "$1" direct_relayed)" = "$relayed" ]
}

post() { on 1 curl -fsS -m 100 -H Expect: --data-binary "$2" "http://127.0.0.1:$1"; }	# PORT/PATH DATA

# A TCP connection with enough data for a bypass
send_bulk() {
	member 2 application "${python[@]}" application 8000
	expect_output application ready
	member 2 bulk "$ringapp" v offer bulk at tcp://127.0.0.1:8000
	member 1 port "$ringapp" v forward 127.0.0.1:8001 to bulk
	eventually 60 output_is hello post 8001/ hello

	yes secret-bulk | head -c 6M >"$tmp/data"
	equal 'the bulk data' "$(cksum <"$tmp/data")" "$(post 8001/ "@$tmp/data" | cksum)"
}

delivers() {	# TEXT
	on 1 ringctl send v <<<"$1"
	grep -qx "$1" "$tmp/reader"
}

send_secrets() {
	member 2 reader ringctl recv v
	eventually 60 delivers secret-message

	echo_server 2 v
	eventually 60 calls_directly v

	member 1 keeper1 ringctl table keep t "$tmp/1.db" nosync
	member 2 keeper2 ringctl table keep t "$tmp/2.db" nosync
	expect_output keeper1 'kept in'
	succeeds ctl 1 table put t key secret-commit
	eventually 60 output_is secret-commit ctl 2 table get t key

	eventually 60 ctl 1 run v job count 1 steady 0.1 user root -- env secret-function=1 sleep infinity

	send_bulk
	member 2 web "$ringapp" v offer web at http://127.0.0.1:8000
	member 1 gateway "$ringapp" v listen 127.0.0.1:7780
	eventually 60 output_is secret-body post 7780/v/web/ secret-body
}

about[plaintext]='the control: without encryption, a capture has every kind of payload'
t_plaintext() {
	form 2 functions
	capture_start
	send_secrets
	expect_readable "${secrets[@]}"
}

about[capture]='a capture has no payload of any ring, direct link or bypass'
t_capture() {
	local ring
	form 2 functions encrypt tls
	capture_start
	send_secrets
	expect_readable

	for ring in v t v.run; do
		expect_shown $ring ' encrypt tls .*auth required' 1
		lacks "ring $ring" ' dev |insecure' "$output"
	done
	lacks 'the logs' 'bypass|TLS' "$(cat "$tmp/port" "$tmp/bulk"; daemon_log 1)"
	lacks 'the ports' 'bypass|tunnel' "$(ctl 1 ports "$tmp/conf")"
}

# --- keys ---

# connect KEY OPTION…: a handshake of OpenSSL's own client with host 1
connect() {
	# shellcheck disable=SC2046 # options
	on 2 openssl s_client -connect 10.9.0.1:7700 $("${python[@]}" psk v "$1") "${@:2}" </dev/null 2>&1
}

about[rotation]='a key rotation under load loses nothing, and the old key stops working'
t_rotation() {
	local h keys old new was link_delay=0.5
	form 3 encrypt tls
	old=$(<"$tmp/key") new=$(ringctl key) was=$(of_ring 1 v view)
	echo_server 3 t
	messages_start 3

	for keys in "$old $new" "$new $old" "$new"; do
		# shellcheck disable=SC2086 # a list of words
		set_keys $keys
		for h in 1 2 3; do
			reload $h
			equal reply hello "$(on 1 ringctl call t service echo <<<hello)"
			[ $h != 1 ] || eventually 60 calls_directly t
		done
	done

	go_on v "$(of_ring 1 v messages)" $((3 * each))
	all_of 1 2 3
	same_sequence 1 2 3
	equal view "$was" "$(of_ring 1 v view)"
	matches 'the new key' '^Reused, TLSv1.3' "$(connect "$new")"
	matches 'the old key' 'alert handshake failure' "$(connect "$old")"
}

about[slow_reload]='ringd keeps reporting while a slow daemon takes the keys of many rings'
t_slow_reload() {
	must hosts_start 2
	conf 2 encrypt tls "${common[@]}"
	printf 'ring t%s like v log 1M\n' 1 2 3 4 5 >>"$tmp/conf"
	member 2 daemon "${python[@]}" slow_daemon "$tmp/socket" "$tmp/ringd2" 45
	expect_output daemon ready
	ringd_start 1
	DMRING_HOST=$tmp/socket ringd_start 2
	eventually 60 in_view 2 '1 2' t5

	set_keys "$(<"$tmp/key")" "$(ringctl key)"
	kill -HUP "${pid[ringd2]}"
	expect_output daemon end
	expect_log 2 't5: added a second key'
	lacks 'the requests without a datagram between them' '[.]{16}' "$(<"$tmp/daemon")"
}

about[wrong_key]='both hosts name a wrong key, and the right key repairs the ring'
t_wrong_key() {
	local right
	form 2 encrypt tls
	right=$(<"$tmp/key")

	set_keys "$(ringctl key)"
	reload 2
	expect_why 2 "host 1: it rejects this host's TLS key"
	eventually 60 output_has 'TLS with 10.9.0.2:.*it has a different TLS key' daemon_log 1
	expect_log 1 'host 2 uses an unknown key'

	set_keys "$right"
	reload 2
	expect_ring '1 2'
	expect_delivery t 100 1 2
}

# --- other peers ---

about[no_option]='a host without the option is named, and stays outside until it has the option'
t_no_option() {
	local restart
	must hosts_start 3
	conf 3 keyed quorum majority dead 1500
	cp "$tmp/conf" "$tmp/conf3"
	conf 3 keyed quorum majority dead 1500 encrypt tls
	ringd_start 1 2
	conf_file=$tmp/conf3 ringd_start 3

	expect_ring '1 2'
	expect_log 3 'host 1 has a different "encrypt" setting'
	expect_health 1 '3.* has a different "encrypt" setting'

	cp "$tmp/conf" "$tmp/conf3"
	for restart in try_reload ringd_restart; do
		conf_file=$tmp/conf3 attempt $restart 3
		expect_log 3 'cannot change the option "encrypt" of a running ring'
	done
	succeeds on 3 ringctl ring del v
	expect_ring '1 2 3'
}

about[no_fallback]='a peer with plaintext, with a certificate or with TLS 1.2 gets no link'
t_no_fallback() {
	form 2 encrypt tls
	matches 'TLS 1.2' 'alert protocol version' "$(connect "$(<"$tmp/key")" -tls1_2)"
	ringd_kill 1 2

	succeeds on 2 ringctl ring del v
	succeeds on 2 ringctl ring add v scope network node 2 listen 10.9.0.2:7700 insecure order total
	succeeds on 2 ringctl peer add v node 1 addr 10.9.0.1:7700
	expect_why 1 'host 2: it does not use TLS'
	expect_why 2 'host 1: connection closed'

	succeeds on 2 ringctl ring del v
	succeeds openssl req -x509 -newkey ed25519 -noenc -subj /CN=v -keyout "$tmp/pem" -out "$tmp/pem"
	member 2 server openssl s_server -accept 10.9.0.2:7700 -cert "$tmp/pem" -www
	expect_why 1 'host 2: it answers with a TLS certificate'
}

about[damage]='a link crosses a NAT; altered records are named, and nothing is lost'
t_damage() {
	form 2 encrypt tls
	ringd_kill 1 2
	member 1 nat "${python[@]}" faulty_nat 7000 10.9.0.2 7700
	expect_output nat ready
	succeeds on 1 ringctl peer set v node 2 addr 127.0.0.1:7000

	expect_delivery v 1000 1 2
	matches 'the log' 'a TLS record was altered' "$(daemon_log 2)"
}

# --- the data path ---

figure_is() { test "$(of_peer 1 v 2 "$1")" "${@:2}"; }	# FIELD OPERATOR NUMBER

about[stream]='a stream outlasts full sockets and a traffic key, without a new connection'
t_stream() {
	local ups
	form 2 encrypt tls log 16M
	ups=$(of_ring 1 v link_ups)
	must on 1 sh -c 'echo 4096 16384 65536 >/proc/sys/net/ipv4/tcp_wmem'

	receiver 2 recv -s 1 -c 400 -t 120 v
	sender 1 send -s 0 -c 400 -m 170000 -l 200000 -t 120 v
	ended send recv
	matches 'the messages' ' received 400 lost 0 ' "$(result recv)"
	succeeds figure_is carried -gt $((4096 * 16384))
	equal 'new connections' "$ups" "$(of_ring 1 v link_ups)"
}

about[meter]='the round trip, retransmissions and send queue of a link are measured'
t_meter() {
	local link_delay=2
	form 2 encrypt tls log 16M
	eventually 60 figure_is rtt_us -ge 4000

	succeeds wire set 2 in rate 0.5 loss 5
	sender 1 send -s 0 -c 2000 -m 1000 -l 1000 v
	eventually 60 figure_is backlog -gt 100000
	eventually 60 figure_is retransmits -gt 0

	succeeds wire set 2 in rate 0 loss 0
	ended send
	eventually 60 figure_is carried -gt 2000000
	eventually 60 figure_is backlog -eq 0
}

# --- configuration ---

# openssl_conf LINE…: the configuration of the daemons that start with $OPENSSL_CONF
openssl_conf() { printf '%s\n' 'openssl_conf = top' '[top]' "$@" >"$tmp/openssl.cnf"; }

about[weak_defaults]="the system's configuration of OpenSSL weakens no link"
t_weak_defaults() {
	openssl_conf 'ssl_conf = ssl' '[ssl]' 'system_default = all' '[all]' 'MaxProtocol = TLSv1.2' \
		'Options = AllowNoDHEKEX' 'Ciphersuites = TLS_AES_128_CCM_8_SHA256' 'Groups = P-384' \
		'RecordPadding = 16384'
	OPENSSL_CONF=$tmp/openssl.cnf form 2 encrypt tls
	expect_delivery v 300 1 2

	output=$(connect "$(<"$tmp/key")" -allow_no_dhe_kex -groups X25519:P-384)
	matches 'the cipher' '^Reused, TLSv1.3, Cipher is TLS_AES_128_GCM_SHA256' "$output"
	matches 'the key exchange' 'Temp Key: ' "$output"
	matches 'no common group' 'alert' "$(connect "$(<"$tmp/key")" -allow_no_dhe_kex -groups ffdhe2048)"
	eventually 60 output_has 'add X25519 to "Groups"' daemon_log 1
}

about[fips]='in FIPS mode without its provider, keys work, and a ring with TLS is rejected'
t_fips() {
	openssl_conf 'alg_section = algorithms' '[algorithms]' 'default_properties = fips=yes'
	OPENSSL_CONF=$tmp/openssl.cnf form 2 auth required

	refused 1 'OpenSSL provides no TLS 1.3.*openssl.cnf$' \
		on 1 ringctl ring add w scope network node 1 listen 10.9.0.1:7000 encrypt tls
	expect_delivery v 100 1 2
}

about[no_algorithms]='without any algorithm, a key is rejected, and the daemon runs on'
t_no_algorithms() {
	openssl_conf 'providers = providers' '[providers]' 'base = base' '[base]' 'activate = 1'
	OPENSSL_CONF=$tmp/openssl.cnf must hosts_start 1
	# The daemon has read it at the start, so that its loop does not wait for that disk.
	rm "$tmp/openssl.cnf"
	conf 1 "${common[@]}"
	ringd_start 1

	expect_log 1 'OpenSSL provides no BLAKE2s'
	succeeds on 1 ringctl ring add local
}

# --- the cost of handshakes ---

# form_with_key_log: two hosts whose OpenSSL prefers an expensive group; see key-log.c
form_with_key_log() {
	local ring
	openssl_conf 'ssl_conf = ssl' '[ssl]' 'system_default = all' '[all]' 'Groups = P-384:X25519'
	OPENSSL_CONF=$tmp/openssl.cnf KEY_LOG=$tmp/keys LD_PRELOAD=$here/key-log.so \
		ASAN_OPTIONS=verify_asan_link_order=0 must hosts_start 2
	conf 2 encrypt tls "${common[@]}"
	seq -f 'ring t%g like v log 1M' 10 >>"$tmp/conf"

	ringd_start 1 2
	for ring in v t{1..10}; do
		eventually 60 in_view 1 '1 2' "$ring"
	done
}

about[cheap]='links use a cheap key exchange, and still accept a peer that has none'
t_cheap() {
	form_with_key_log
	equal 'the types of keys' X25519 "$(grep -oE '[^ ]+' "$tmp/keys" | sed 's/MLKEM768//' | sort -u)"
	matches 'the other peer' 'Temp Key: ECDH, .*384' "$(connect "$(<"$tmp/key")" -groups P-384)"
}

# failed_connects HOST: the counter AttemptFails of TCP
failed_connects() { on "$1" grep '^Tcp: [0-9]' /proc/net/snmp | cut -d' ' -f8; }
has_failed_connects() { [ "$(failed_connects "$1")" -ge "$2" ]; }	# HOST COUNT

about[refused]='a refused connection costs no key'
t_refused() {
	local keys
	form_with_key_log
	ringd_kill 1 2
	daemon_stop 2
	expect_why 1 'host 2: .*refused'

	keys=$(wc -w <"$tmp/keys")
	eventually 60 has_failed_connects 1 $(($(failed_connects 1) + 20))
	equal 'the number of keys' "$keys" "$(wc -w <"$tmp/keys")"
}

about[yields]='the daemon looks for requests between any two handshakes'
t_yields() {
	local ring
	form_with_key_log

	# The hosts share the log, so only one daemon may write it.
	ringd_kill 2
	daemon_start 2
	: >"$tmp/keys"
	ringd_start 2
	for ring in v t{1..10}; do
		eventually 60 in_view 2 '1 2' "$ring"
	done

	succeeds has_lines 22 keys X25519
	equal 'several keys in one turn' '' "$(awk 'NF > 1' "$tmp/keys")"
}

about[options]='contradictions are rejected, and a ring without a key says so'
t_options() {
	local h line='ring v scope network encrypt tls' add='ring add v scope network encrypt TLS' other
	for other in insecure 'dev eth0'; do
		refused 2 "contradicts \"${other% eth0}\"" ringctl ports - <<<"$line key /k $other"
	done
	refused 2 'needs "key FILE"' ringctl ports - <<<"$line"
	refused 2 'cannot have its own "encrypt"' ringctl ports - <<<'ring t like v encrypt tls'
	refused 2 '"no" is not tls' ringctl ring add v encrypt no
	refused 2 'needs a value' ringctl ring add v encrypt

	must hosts_start 2
	refused 1 'requires scope network' on 1 ringctl ring add v encrypt tls
	# shellcheck disable=SC2086 # a list of words
	for h in 1 2; do
		refused 1 'contradicts "insecure"' on $h ringctl $add node $h listen "$(address $h)" insecure
		succeeds on $h ringctl $add node $h listen "$(address $h)"
		succeeds on $h ringctl peer add v node $((3 - h)) addr "$(address $((3 - h)))"
	done
	expect_why 1 'this host has no key for TLS'
	refused 1 'contradicts "dev"' on 1 ringctl ring set v dev eth0
}

run_cases "$@"
