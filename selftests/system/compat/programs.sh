#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# The release's examples, guide and configuration files, unchanged, with the current installation.
# KTAP. The script "run" starts it: programs.sh WORK CASE…
#
#   /usr/local    the current installation
#   $tmp/tree     the released source without its library and programs
#
# The release's own tests run in that tree, and so find only what is installed.
# shellcheck disable=SC2317 # cases are called by name

. "$(dirname "$0")/../../lib/ktap.sh"
source=$root/$1/source tree=$tmp/tree
export CCACHE_DISABLE=1	# this user may not write to the cache of the machine

enter_tree() {
	local program
	must mkdir -p "$tree/ulib"
	must cp -r "$source"/{README.md,Documentation,examples,kmod,selftests,tools} "$tree"
	must cp "$source/ulib/libdmring.map" "$tree/ulib"
	must cd "$tree"

	for program in ctl/ringctl host/dmring-host services/{tables/cli/ringctl-table,ringd/ringd,ringapp/ringapp} \
		services/functions/{ringctl-run,ringd-agent,ringd-guard}; do
		mkdir -p "${program%/*}"
		must ln -s "$(command -v "${program##*/}")" "$program"
	done
}

# passes SUITE ARGUMENT…: runs a suite of the release, and shows the names of its tests
passes() {
	"$@" >"$tmp/suite" 2>&1 || bad "$*: $(<"$tmp/suite")"
	note "$(grep '^ok ' "$tmp/suite")"
}

about[guide]='the programs of the README and the guide print what the pages show'
t_guide() {
	enter_tree
	# The changelog names this change of a word in text output.
	must sed -i '/ HOST  MEMBER /s/BACKLOG/ UNREAD/; /^   host .* id /s/backlog/unread/' Documentation/user/slow-readers.rst
	passes selftests/system/guide
}

about[tutorial]='the commands of the tutorial print what the page shows'
# It hides /opt, where the later cases may need a compiler.
t_tutorial() { enter_tree; passes unshare --mount selftests/system/tutorial; }

about[prototypes]='the prototypes and examples of the manual pages compile without warnings'
t_prototypes() {
	enter_tree
	# The changelog names this change. Calls compile as before.
	must sed -i 's/"void dmring_mux_close/"int dmring_mux_close/' Documentation/man/man3/dmring_mux_open.3
	passes selftests/ulib/pages
}

examples_pass() {	# "PROGRAMS" CASE…
	enter_tree
	# shellcheck disable=SC2086 # a list of words
	succeeds make -s -C examples $1
	matches 'the library' 'libdmring.so.* => /usr/local/lib/' "$(ldd examples/hello)"
	passes selftests/system/examples.sh "${@:2}"
}

about[examples]='the examples in C and C++ build with their Makefile, and work on three hosts'
t_examples() {
	must "$root/selftests/harness/native/daemon"
	examples_pass all work cache chat count loadavg echo errors

	succeeds ringctl ring add t order safe
	# The changelog names this step: these programs no longer create a table in memory.
	spawn keeper ringctl table keep t "$tmp/t.db"
	expect_output keeper 'kept in'
	equal 'the holders of the lock' 'has dies has dies has dies' "$(examples/lock t | cut -d' ' -f3 | paste -sd' ')"
	equal 'the admitted lines' 20 "$(seq 30 | examples/ratelimit t 20 3600 | wc -l)"
}

about[device]='the example without the library works with the module'
t_device() { examples_pass 'hello bare' hello; }

about[scripts]='the other examples in Python work'
t_scripts() {
	must mkdir "$tmp/values"
	equal cache.py 7 "$(printf 'set a 7\nget a\n' |
		dmring-host cluster 1 -- "$source/examples/cache.py" fleet "$tmp/values" | tail -n 1)"
	refused 0 ' passed' /usr/bin/python3 -B -m pytest -p dmring.testing -p no:cacheprovider "$source/examples/testing"
}

# first_block LANGUAGE FILE
first_block() { awk -v start="\`\`\`$1" 'inside && /^```/ { exit } inside; $0 == start { inside = 1 }' "$2"; }

# serves_upper COMMAND…: the service of a package's README answers another host, and drains on SIGTERM
serves_upper() {
	# shellcheck disable=SC2016 # for the inner shell
	refused 0 '^HELLO$' timeout -k 5 120 dmring-host cluster 2 -- sh -ec '
		dmring-host on 2 "$@" &
		until ringctl service show fleet | grep -qw upper; do kill -0 $!; sleep 0.1; done
		echo hello | ringctl call fleet service upper timeout 60
		kill $!
		wait $!' - "$@"
}

about[go]='the programs in Go work with the current package, and with the released one'
t_go() {
	local package
	local -x PATH=${DMRING_CACHE:-/var/cache/dmring}/go/root/bin:$PATH GOCACHE=$tmp/cache
	# The cache is empty, and the standard library compiles faster without inlining.
	local -x GOPROXY=off GOFLAGS='-buildvcs=false -gcflags=all=-l' GOTOOLCHAIN=local
	must mkdir -p "$tmp/upper/examples"
	must cd "$tmp/upper"
	must cp "$source/ulib/go/example_test.go" examples
	echo 'package main; import ("bytes"; "context"; "log"; "os"; "os/signal"; "syscall"; "dmring.invalid/dmring")' >main.go
	first_block go "$source/ulib/go/README.md" >>main.go
	succeeds go mod init upper

	for package in "$root/ulib/go" "$source/ulib/go"; do
		succeeds go mod edit -replace "dmring.invalid/dmring=$package"
		succeeds go mod tidy
		succeeds go build
		serves_upper ./upper
		refused 0 '^--- PASS: Example ' go test -v -vet=off ./examples
	done
}

about[node]='the service in Node.js works with the current package, and with the released one'
t_node() {
	local package
	local -x npm_config_offline=true npm_config_audit=false npm_config_update_notifier=false

	for package in "$root/ulib/node" "$source/ulib/node"; do
		must cd "$(mktemp -d -p "$tmp")"
		echo '{}' >package.json
		first_block js "$source/ulib/node/README.md" >service.mjs
		succeeds npm pack "$package"
		succeeds npm install ./dmring-*.tgz
		serves_upper node service.mjs
	done
}

# Writes one file for each configuration that the release shows.
extract_configurations() {
	sed -En 's/^    ((ring|peer) )/\1/p' "$source/Documentation/user/clusters.rst" >guide
	# Other pages show single lines, which extend that file.
	grep -hoE '^ +(ring [a-z]+ like|table [a-z]+ keep) .*|reserve fleet [a-z]+ user [a-z]+' \
		"$source"/{README.md,Documentation/security.rst,Documentation/user/*.rst} | cat guide - |
		awk '!seen[$1, $2, $4]++' >extended
	matches 'the extended file' '^ +table jobs keep' "$(<extended)"
	sed '/^ring fleet/s/$/ join host-1/' guide >seeded
	sed '/^peer/d; s/ quorum majority slow-host exclude//' seeded >seed-only
	sed -n 's/\\-/-/g; /^ring fleet.* key /,/^table /p' "$source/Documentation/man/dmring.conf.5" >manual
	sed -n 's/^#   //p' "$source/debian/dmring.conf" >package
	cp "$source/examples/containers/dmring.conf" compose
	awk '/^  [^ ]*.conf: / { file = $1 } sub(/^    /, "") { print >file }' \
		"$source/examples/containers/kubernetes/config.yaml"

	# The machine's own kernel may lack WireGuard, and a user namespace may have no other user.
	sed -i '/^ring .* key /s/$/ encrypt tls/' guide extended seeded seed-only manual
	sed -Ei 's/ (user|group) [a-z-]+/ \1 root/' ./*
}

add_names_and_keys() {
	must ip addr add 192.0.2.1/24 dev lo
	unlock_hosts_file
	printf '192.0.2.%d %s\n' 1 host-1 2 host-2 3 host-3 1 host-a 2 host-b \
		2 dmring-voters 1 dmring-0.dmring-voters 2 dmring-1.dmring-voters 3 dmring-2.dmring-voters >>/etc/hosts

	must mkdir -p /etc/dmring
	(umask 077; ringctl key | tee /etc/dmring/key >/etc/dmring.key)
}

shown() { ringctl ring show "$1" | paste -sd' '; }	# RING

# Each file has these two rings.
expect_rings() {	# FILE
	spawn daemon dmring-host serve "$DMRING_HOST"
	eventually 60 ringctl ring show
	spawn ringd ringd -e -c "$1" -d "$tmp/state-$1"

	eventually 60 output_has '^ring fleet scope network order fifo .*mode 0660' shown fleet
	eventually 60 output_has '^ring config scope network order safe .*mode 0660' shown config
	stops ringd
	stops daemon
}

about[configurations]='ringd creates the rings of each configuration file'
t_configurations() {
	local file
	add_names_and_keys
	must mkdir "$tmp/files"
	must cd "$tmp/files"
	extract_configurations
	equal 'the number of files' 11 "$(find . -type f | wc -l)"

	for file in *; do
		expect_rings "$file"
		[ -z "$test_bad" ] || { note "$file: $(<"$tmp/ringd")"; return; }
	done
}

teardown() {
	cd "$root" || exit
	cleanup
}

# An overlay leaves the compilers that the machine has there.
must mount -t overlay -o "lowerdir=$root/$1/current/usr/local:/usr/local" installation /usr/local
must ldconfig -X
run_cases "${@:2}"
