# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2016,SC2034,SC2154 # inner shells; variables of ctl.sh
#
# Cases of ctl.sh: the options "header" and "headers"

about[headers]='send adds headers, and recv prints them only on request'
t_headers() {
	run 0 ring add t
	subscribe plain count 2
	subscribe shown headers count 2
	subscribe topic topic a headers label count 1
	expect_members t 3
	expect_topics t 1

	run 0 send t header 'a: 1:2' header b: <<<first
	run 0 send t topic a header a:3 <<<published
	run 0 send t <<<last
	received plain 'first\nlast\n'
	received shown 'a: 1:2\nb: \n\nfirst\n\nlast\n'
	received topic 'a: 3\n\na\tpublished\n'
}

about[invalid_headers]='invalid headers are usage errors, and valid ones count towards the size'
t_invalid_headers() {
	run 0 ring add t max 112
	reports 2 'needs NAME:VALUE' send t header a
	reports 2 'invalid header name' send t header 'a b:1'
	reports 2 'control character' send t header $'a:1\nb: 2'
	reports 2 'at most 4096' send t header "a:$(printf %04096d 0)"
	reports 1 'maximum message size of 96 bytes' send t header a:1 count 1 size 97
}

about[request_headers]='call and send add headers to requests, and serve and recv show them'
t_request_headers() {
	new_ring
	serve env sh -c 'printf "%s|" "$DMRING_HEADERS"; cat'
	answers 0 'x\n' 'a: 1\nb: 2\n|x\n' call r service env header a:1 header b:2
	answers 0 'y\n' '\n|y\n' call r service env headers

	start shown recv r service shown headers count 2 timeout 60
	expect_servers r shown 1
	run 0 send r service shown header a:3 <<<one-way
	run 0 call r service shown header a:4 <<<call
	received shown 'a: 3\n\none-way\na: 4\n\ncall\n'
}
