# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
#
# Sourced by bench/guest. start_NAME sets up an alternative on $hosts hosts; 1 means no namespace.
# A single broker is on the first host. All servers run until the guest shuts down.
# shellcheck disable=SC2154

cache=${DMRING_CACHE:-/var/cache/dmring}
servers=$cache/peers/usr
nats_server=${BENCH_NATS_SERVER:-$servers/sbin/nats-server}
dir=/run/bench
address=10.9.1.1
((hosts > 1)) || address=127.0.0.1

# serve HOST NAME COMMAND…
serve() {
	local on=()
	((hosts == 1)) || on=(ip netns exec "bench-$1")
	: >"$dir/$2.log"
	"${on[@]}" "${@:3}" >>"$dir/$2.log" 2>&1 &
}

eventually() {
	local end=$((SECONDS + 60))
	until "$@"; do
		((SECONDS < end)) || { echo "bench/guest: timed out waiting for: $*" >&2; return 1; }
		sleep 0.2
	done
}

# wait_for_log NAME PATTERN
wait_for_log() {
	eventually grep -qi "$2" "$dir/$1.log" || { cat "$dir/$1.log" >&2; return 1; }
}

start_iceoryx() {
	serve 1 roudi iox-roudi --monitoring-mode off
	wait_for_log roudi 'ready for clients'
}

make_certificate() {
	[ -e $dir/tls.pem ] || openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc \
		-subj /CN=bench -keyout $dir/tls.key -out $dir/tls.pem 2>/dev/null
}

# No persistence, and slow subscribers are not disconnected.
start_redis() {
	make_certificate || return
	serve 1 redis "$servers/bin/redis-server" --bind $address --protected-mode no \
		--unixsocket $dir/redis --save '' --hz 1 --client-output-buffer-limit 'pubsub 0 0 0' \
		--tls-port 6380 --tls-cert-file $dir/tls.pem --tls-key-file $dir/tls.key --tls-auth-clients no
	wait_for_log redis 'ready to accept'
}

# Slow subscribers are not disconnected.
configure_nats() {
	printf '%s\n' 'max_pending: 512MB' 'write_deadline: "60s"' >$dir/nats.conf
}

start_nats() {
	local nats=("$nats_server" -c "$dir/nats.conf" -a "$address")
	make_certificate && configure_nats || return
	serve 1 nats "${nats[@]}"
	serve 1 nats-tls "${nats[@]}" -p 4223 --tls --tlscert $dir/tls.pem --tlskey $dir/tls.key
	wait_for_log nats 'server is ready' && wait_for_log nats-tls 'server is ready'
}

# A server on each host, for bench/languages. The clients wait until the routes work.
start_nats_cluster() {
	local i routes
	configure_nats || return
	routes=$(seq "$hosts" | sed 's|.*|nats://10.9.1.&:6222|' | paste -sd,)

	for i in $(seq "$hosts"); do
		serve "$i" "nats-$i" "$nats_server" -c $dir/nats.conf -a 127.0.0.1 -p 4224 \
			--cluster_name bench --cluster "nats://10.9.1.$i:6222" --routes "$routes"
	done
	for i in $(seq "$hosts"); do
		wait_for_log "nats-$i" 'server is ready' || return
	done
}

listens() {	# HOST PORT
	[ -n "$(ip netns exec "bench-$1" ss -Hltn "sport = $2")" ]
}

# start_ringapps PORT ARGUMENT…: a gateway on each host
start_ringapps() {
	local i
	for i in $(seq "$hosts"); do
		serve "$i" "ringapp-$1-$i" services/ringapp/ringapp "${@:2}"
	done
	for i in $(seq "$hosts"); do
		eventually listens "$i" "$1" || { cat "$dir/ringapp-$1-$i.log" >&2; return 1; }
	done
}

# The next three take the name of a ring, which must exist.
start_gateway() {
	start_ringapps 6390 "$1" open redis 127.0.0.1:6390
}

start_http() {
	serve 2 sidecar services/ringapp/ringapp "$1" offer app at http://127.0.0.1:8000
	start_ringapps 7780 "$1" listen 127.0.0.1:7780
}

# The gateways have an idle ring, because they would read all messages of the table's.
start_table_http() {
	local i
	for i in $(seq "$hosts"); do
		ctl/ringctl -n "bench-$i" ring add gateway || return
	done
	start_ringapps 7780 gateway table "$1"
}

# start_proxy HOST UPSTREAM: like ringapp, it is one process, keeps connections, and needs no files
start_proxy() {
	cat >"$dir/nginx-$1.conf" <<-EOT
		daemon off; master_process off; user root; pid $dir/nginx-$1.pid; error_log stderr;
		events { worker_connections 4096; }
		http {
			$(printf "%s_temp_path $dir/nginx-$1.temp; " client_body proxy fastcgi uwsgi scgi)
			access_log off; keepalive_requests 100000000;
			client_max_body_size 0; client_body_buffer_size 1m; proxy_buffers 16 64k;
			upstream next { server $2; keepalive 1024; keepalive_requests 100000000; }
			proxy_http_version 1.1; proxy_set_header Connection '';
			server { listen 8080; location / { proxy_pass http://next; } }
		}
	EOT
	serve "$1" "nginx-$1" nginx -c "$dir/nginx-$1.conf"
	eventually listens "$1" 8080 || { cat "$dir/nginx-$1.log" >&2; return 1; }
}

start_nginx() {
	start_proxy 2 127.0.0.1:8001 && start_proxy 1 10.9.1.2:8080
}

# Zenoh's segments stay out of the machine's /dev/shm.
start_zenoh() {
	mount -t tmpfs shm /dev/shm
}

# Sets $disk to a directory for durable files. /run and /tmp are in memory.
make_disk() {
	[ -z "${disk:-}" ] || return 0
	disk=$(mktemp -d "${BENCH_DISK:-/var/tmp}/dmring-bench.XXXXXX") || return
	trap '{ jobs -p | xargs -r kill -KILL; wait; } 2>/dev/null; rm -r "$disk"' EXIT
}

# A single client is on the first host. Shorter election timeouts make that host the leader.
start_etcd() {
	local i cluster clients peers
	make_disk || return
	cluster=$(seq "$hosts" | sed 's|.*|&=http://10.9.1.&:2380|' | paste -sd,)

	for i in $(seq "$hosts"); do
		clients=http://10.9.1.$i:2379 peers=http://10.9.1.$i:2380
		serve "$i" "etcd-$i" "$cache/etcd/usr/bin/etcd" --name "$i" --data-dir "$disk/etcd-$i" \
			--initial-cluster "$cluster" --election-timeout $((i == 1 ? 1000 : 5000)) \
			--initial-election-tick-advance=false \
			--listen-peer-urls "$peers" --initial-advertise-peer-urls "$peers" \
			--listen-client-urls "$clients" --advertise-client-urls "$clients"
	done
	for i in $(seq "$hosts"); do
		wait_for_log "etcd-$i" 'ready to serve client requests' || return
	done
}

tipc_link_is_up() {
	ip netns exec "bench-$1" tipc link list | grep -q 'eth0: up'
}

# It is only used between the first two hosts.
start_tipc() {
	local i
	modprobe tipc || return
	for i in 1 2; do
		ip netns exec bench-$i tipc bearer enable media eth device eth0 &&
			ip netns exec bench-$i tipc bearer set tolerance 30000 media eth device eth0 || return
	done
	eventually tipc_link_is_up 1 && eventually tipc_link_is_up 2
}

# start_peers ARGUMENT…: starts only the servers that are named, because idle ones use CPU time
start_peers() {
	local peer
	mkdir -p $dir && ulimit -n 16384 || return
	# a Unix socket rejects messages larger than its buffer
	[[ $* != *seqpacket* ]] || sysctl -q net.core.wmem_default=$((2 << 20)) || return
	for peer in iceoryx redis nats tipc zenoh etcd nginx; do
		[[ $* != *[=,]$peer* ]] || "start_$peer" || return
	done
	[[ $* != *-nats* ]] || start_nats_cluster
}

# start_gateways RING ARGUMENT…: the same for ringapp
start_gateways() {
	local gateway
	for gateway in gateway http table-http; do
		[[ ${*:2} != *[=,]$gateway* ]] || "start_${gateway/-/_}" "$1" || return
	done
}
