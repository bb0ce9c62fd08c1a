# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2154 # variables of lib/netns.sh
#
# A conversation between all hosts on the ring "v"; see workload/converse.c. Source lib/netns.sh
# first. The member on host H is named talkH.

# talk_start BYTES: the least size of the long messages
talk_start() {
	local h options=(-c "$hosts" -g "$tmp/v" -m "$1" -l $(($1 * 2)))
	for ((h = 1; h <= hosts; h++)); do
		member $h talk$h "$workload" converse -s $((h - 1)) -r $h "${options[@]}" v
	done
	for ((h = 1; h <= hosts; h++)); do
		expect_output talk$h '^ready'
	done
	: >"$tmp/v.go"
}

# talk_goes_on HOST: waits until HOST has sent further messages, and has their confirmation
talk_goes_on() {
	eventually 60 has_lines $(($(grep -c ^confirmed "$tmp/talk$1") + 2)) "talk$1" ^confirmed
}

# talk_ends: each host has received every message once, and in causal order
talk_ends() {
	local h
	: >"$tmp/v.end"
	for ((h = 1; h <= hosts; h++)); do
		ended talk$h
	done

	note "$(result talk1)"
	succeeds "$here/causality.py" "$tmp"/talk*
}
