# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2086,SC2154 # commands are split into arguments; variables of ctl.sh
#
# Cases of ctl.sh: invalid command lines, and requests that the kernel rejects

usage() { reports 2 "$@"; }	# PATTERN ARGUMENT…
invalid() { usage "\"$1\".*\"$2\".*$3" "${@:4}"; }	# VALUE OPTION EXPECTED ARGUMENT…
add_fails() { reports 1 "$1" ring add "${@:2}"; }	# PATTERN ARGUMENT…

about[syntax]='a missing or unknown object, verb, flag or argument is named, with status 2'
t_syntax() {
	local command
	usage 'object is missing.*"ringctl help"'
	usage 'unknown object "rung".*"ringctl help"' rung
	usage 'unknown object "-h"' -- -h
	for command in ring service; do
		usage "verb is missing.*\"ringctl $command help\"" $command
		usage "unknown verb \"make\".*\"ringctl $command help\"" $command make
	done
	usage 'unknown flag "-x".*"ringctl help"' -x ring show
	usage 'unknown flag "-jx"' -jx ring show
	usage 'unexpected.*"-x"' ring show r -x
	usage 'unexpected.*"-j"' ring show r -- -j
	usage 'unknown option "more"' send r service -j more
	usage 'unexpected.*"look"' status r look
	for command in 'ring del r' 'ring show r' 'service show r' 'status r watch'; do
		usage 'unexpected.*"more"' $command more
	done
	for command in 'ring add' call serve; do
		usage 'ring name is missing' $command
	done
	usage 'configuration file is missing' up
	usage 'configuration file is missing' up --configured
	usage '-n needs .*namespace' -j -n
	usage '--netns needs .*namespace' ring show r --netns
	usage '-n is given twice' -n a ring show -n b
	usage '-n is given twice' -n a table get r k -n b
	usage 'unexpected.*"more"' help ring add more
	usage 'unexpected.*"more"' help send more
	usage 'unexpected.*"more"' table help get more
	usage '"a/b" is not a valid name' --netns a/b ring show
	usage '"[.][.]" is not a valid name' -n .. ring show
	for command in '-n nowhere ring show' 'ring show r -n nowhere' 'up --netns nowhere -n x'; do
		reports 1 'namespace "nowhere" does not exist' $command
	done
}

about[help]='every object has a help, also with -h anywhere'
t_help() {
	local word
	for word in ring peer member proxy view service status monitor send recv call serve up down ''; do
		refused 0 "ringctl $word" ringctl $word help
	done
	for word in -h --help; do
		equal "recv r $word" "$(ringctl recv help)" "$(ringctl recv r $word)"
	done
	run 0 --version
}

about[values]='a value that looks like a flag is a value, also in the programs that ringctl starts'
t_values() {
	local word
	for word in -h --help -V -j -n --; do
		invalid $word mode octal ring add r mode $word
		invalid $word 'member evict' 'whole number' member evict r $word
		invalid $word lines 'whole number' logs r f lines $word
		invalid $word timeout seconds run r wait f timeout $word
	done

	new_ring
	for word in -h --help -V -j -n -- label; do
		expect_topics r 0
		start recv recv r topic $word label count 1 timeout 60
		expect_topics r 1
		run 0 send r TOPIC $word header "$word:$word" <<<"$word"
		ended recv
		printed recv "$word\t$word\n"

		serve $word printf %s $word
		answers 0 'x\n' "$word\n" call r service $word
		stops server
	done
}

about[options]='an invalid option of a ring, a peer or a view is named, with status 2'
t_options() {
	local size list fill=(view fill r number 2 attempt 1 prev 1)
	usage 'unknown option "colour"' ring add r colour red
	usage '"scope" needs a value' ring add r scope
	usage '"scope" is given twice' ring add r scope machine scope machine
	invalid galaxy scope 'machine[|]network' ring add r scope galaxy
	invalid lifo order 'fifo[|]total[|]safe' ring add r order lifo
	invalid x node 'whole number' ring add r node x
	invalid -1 node 'whole number' ring add r node -1
	invalid 4294967296 node 'too large.*4294967295' ring add r node 4294967296
	invalid 1k slots 'whole number' ring add r slots 1k
	invalid 1X log 'bytes.*K, M or G' ring add r log 1X
	for size in 99999999999999G 18446744073709551616; do
		invalid $size log 'too large.*18446744073709551615' ring add r log $size
	done
	invalid 0688 mode octal ring add r mode 0688
	usage '"owner".*"no-such-user" does not exist' ring add r owner no-such-user
	usage '"group".*"no-such-group" does not exist' ring add r group no-such-group
	invalid away slow 'evict MS[|]block[|]drop' ring add r slow away
	usage '"slow evict" needs a value' ring add r slow evict
	invalid soon 'slow evict' 'whole number' ring add r slow evict soon
	invalid x timeout 'seconds.*1000000000' ring wait r timeout x
	usage '"node" is missing' peer add r addr 10.0.0.1:1
	usage '"addr" is missing' peer add r node 2
	usage '"node" is missing' peer del r
	invalid x 'member evict' 'whole number' member evict r x
	usage '"attempt" is missing' view prepare r number 2
	usage '"hosts" is missing' "${fill[@]}"
	for list in 1 1: :1 x:1 1:z 1:1:goes 1:1:stays:x 4294967296:1 '1:1,'; do
		usage '"hosts".*ID:INCARNATION' "${fill[@]}" hosts "$list"
	done
	for list in 1 1:a 1:5:bored 1:18446744073709551616; do
		usage '"cut".*ID:MESSAGES' "${fill[@]}" hosts 1:1 cut $list
	done
	usage '"hosts".*too many' "${fill[@]}" hosts "$(printf '1:1,%.0s' {1..1100})"
}

about[addresses]='the fault of an invalid address is named, with status 2'
t_addresses() {
	local addr pattern
	while read -r addr pattern; do
		usage "\"listen\".*$pattern" ring add r listen "$addr"
		usage "\"addr\".*$pattern" peer add r node 2 addr "$addr"
	done <<-'EOT'
		10.0.0.1            "10.0.0.1" has no port.*ADDR:PORT
		10.0.0.1:           "10.0.0.1:" has no port
		10.0.0.1:x          "x" is not a port
		10.0.0.1:0          port 0 .*1 to 65535
		10.0.0.1:65536      port 65536 .*1 to 65535
		:5                  ":5" has no address
		300.0.0.1:1         "300.0.0.1" is not an IPv4
		10.1:1              "10.1" is not an IPv4
		::1:5000            "::1:5000".*needs brackets
		[::1:5000           ::1:5000" has no closing
		[::1]               ::1]" has no port
		[::z]:1             "::z" is not an IPv6
		[fe80::1]:1         fe80::1]:1" needs an interface
		[fe80::1%eth7]:1    eth7 does not exist
	EOT
}

about[verbs]='an invalid option of send, recv, call or serve is named, with status 2'
t_verbs() {
	local word long
	printf -v long '%0256d' 0
	usage '"count" needs "size"' send r count 1
	usage '"count" needs a value' recv r count
	usage '"size" needs "count"' send r service s size 1
	usage '"each" needs "service"' send r each
	for word in recv call serve; do
		usage '"service" needs a value' $word r service
	done
	usage 'unknown option "each"' recv r service s each
	usage 'unknown option "each"' call r service s each
	usage '"service" is missing' call r
	usage '"service" is given twice' call r service s service s
	invalid -1 timeout 'seconds.*1000000000' call r service s timeout -1
	usage '"service" is missing' serve r
	usage '"service" before "cat"' serve r cat
	usage '"service" before "timeout"' serve r parallel 2 timeout 5 service s cat
	usage 'command is missing' serve r service s
	usage 'command is missing' serve r service s --
	invalid many parallel 'whole number' serve r parallel many service s cat
	usage '"parallel".* 1 to 1024' serve r parallel 0 service s cat
	usage '"parallel".* 1 to 1024' serve r parallel 1025 service s cat
	for word in send recv; do
		usage '"topic" needs a value' $word r topic
		usage 'topic is empty' $word r topic ''
		usage 'topic of 256 bytes.* 255' $word r topic "$long"
		usage '"topic" cannot be combined with "service"' $word r topic a service s
	done
	usage '"topic" is given twice' send r topic a topic b
	usage 'prefix of 256 bytes.* 255' recv r prefix "$long"
	usage '"label" needs "topic" or "prefix"' recv r label
}

about[kernel]="an invalid ring is not created; ringctl prints the kernel's reason, with status 1"
t_kernel() {
	local word option listen=(node 1 listen 127.0.0.1:5000)
	add_fails 'ring name.*empty' ''
	add_fails 'ring name is too long.* 31 ' "$(printf %032d 0)"
	for word in a/b 'a b' $'a\tb' $'a\nb' $'a\x01b' $'a\x7fb'; do
		add_fails 'ring name.*slash, space or control' "$word"
	done
	for word in 100000 32K 2G 0; do
		add_fails 'log.*power of two' r log $word
	done
	add_fails '"slots".* 1 to 4096, not 0' r slots 0
	add_fails '"slots".* 1 to 4096, not 4097' r slots 4097
	add_fails '"slow evict".* 1 to 3600000 ms, not 0' r slow evict 0
	add_fails '"mode".* 0 to 777, not 1000' r mode 1000
	add_fails '"max".* 1 to 1048576 bytes, not 1048577' r max 1048577
	add_fails 'log of 65536 bytes is too small' r log 64K max 1M
	for option in 'node 1' 'listen 127.0.0.1:5000' 'dead 200' insecure coordinated 'rotate 5'; do
		add_fails "\"${option% *}\".*scope network" r $option
	done
	add_fails '"dead".* 30 to 60000 ms, not 5' r "${network[@]}" dead 5
	add_fails 'needs "node"' r "${network[@]}" listen 127.0.0.1:5000
	add_fails '"node".* 1 to 4294967295, not 0' r "${network[@]}" node 0
	add_fails 'needs "listen"' r "${network[@]}" node 1
	add_fails 'TLS.*"insecure"' r scope network "${listen[@]}"
	add_fails '"rotate".* 1 to 86400 s or never, not 0' r "${network[@]}" "${listen[@]}" rotate 0
	add_fails '"proxy-timeout".* 10 to 3600000 ms, not 9' r "${network[@]}" "${listen[@]}" proxy-timeout 9
	holds 'a == []' ring show
}

about[missing]='every command names a ring that does not exist, with status 1'
t_missing() {
	local command place='network namespace'
	! on_daemon || place=
	for command in 'ring '{del,show,wait,set}' r' {peer,member,proxy,view,topic,service}' show r' \
		{status,recv,send}' r' 'status r watch' {recv,send,call}' r service s' 'serve r service s cat' \
		'peer add r node 2 addr 10.0.0.1:1' 'member evict r 1' 'view prepare r number 2 attempt 1' \
		'proxy elect r member 3'; do
		reports 1 "no ring \"r\".*$place" $command
	done
	holds 'a == []' service show
	holds 'a == []' status
}
