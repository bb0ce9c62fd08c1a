# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of ctl.sh
#
# Cases of ctl.sh: "ringctl group", and "group" lines in "ringctl up"

ROWS='[(g["service"], g["source"], g["prefix"], g["topic"]) for g in a]'

about[group_verbs]='groups are added, shown and deleted, and a failed command changes nothing'
t_group_verbs() {
	run 0 ring add g mode 0666
	holds 'a == []' group show g
	run 0 group add g billing prefix orders. topic 'a b'
	run 0 group add g all prefix '' topic '\x00\x2a\x5c'
	answers 0 '' 'ring  service  source   prefix  topic
g     billing  ringctl  true    orders.
g     billing  ringctl  false   a b
g     all      ringctl  true    \ng     all      ringctl  false   \\x00*\\x5c\n' group show g
	equal 'completion of options' 'topic prefix' "$(completes group add g billing '')"

	reports 1 '"billing" already has this prefix' group add g billing topic new prefix orders.
	reports 1 '"billing" has no such binding' group del g billing topic 'a b' topic orders.
	reports 1 '"other" does not exist' group del g other
	reports 1 'none' group add none billing topic t
	reports 2 'expected "topic TOPIC" or "prefix PREFIX"' group add g billing
	reports 2 'topic is empty' group add g billing topic ''
	reports 2 '256 bytes is too long' group add g billing prefix "$(printf %0256d 0)"
	unprivileged reports 1 'CAP_NET_ADMIN|permitted|root' group add g mine prefix ''

	run 0 group del g all
	run 0 group del g billing topic 'a b'
	holds "$ROWS == [('billing', 'ringctl', True, 'orders.')]" group show
}

about[group_job]='"serve" gets the topic and the headers of a job, also under a long name'
t_group_job() {
	local name=shop.orders.v1.OrderService.CreateInvoice
	run 0 ring add g mode 0666
	run 0 group add g $name prefix orders.
	run 0 send g topic 'orders.50% off' header trace:7 <<<17

	start worker serve g service $name sh -c "{ cat; echo \" \$DMRING_HEADERS\"; } >$tmp/job"
	eventually 60 output_is $'17 dmring-topic: orders.50%25%20off\ntrace: 7' cat "$tmp/job"
}

# sent_jobs: how many jobs this host has created for the only service of ring g
sent_jobs() { ringctl -s service show g | sed -n 's/.* one_way \([0-9]*\) .*/\1/p'; }
has_sent_jobs() { [ "$(sent_jobs)" -ge "$1" ]; }

about[group_backpressure]='a full group delays its publisher within the limit on lag, and loses nothing'
t_group_backpressure() {
	run 0 ring add g lag 600s
	run 0 group add g billing topic t
	start publisher send g topic t count 80 size 1000000
	eventually 60 has_sent_jobs 8
	succeeds kill -0 "${pid[publisher]}"
	succeeds test "$(sent_jobs)" -lt 80

	stdout=/dev/null run 0 recv g service billing count 80 timeout 120
	ended publisher
}

# up_fails PATTERN LINE: that line is rejected after the line "ring g"
up_fails() { reports 1 "stdin:2: .*$1" up - <<<$'ring g\n'"$2"; }
up_rejects() { reports 2 "stdin:2: .*$1" up - <<<$'ring g\n'"$2"; }

about[group_mistakes]='the mistakes in a "group" line have clear messages'
t_group_mistakes() {
	up_rejects 'wildcard.*use "prefix orders\."' 'group g billing topic orders.*'
	up_rejects 'wildcard.*use "prefix orders\."' 'group g billing prefix orders.>'
	up_rejects 'wildcard.*use "prefix orders/"' 'group g billing topic orders/#'
	up_rejects 'remove the quotes' 'group g billing topic "orders"'
	up_rejects 'comma; repeat "topic"' 'group g billing topic a,b'
	up_rejects 'invalid escape' 'group g billing topic a\b'
	up_rejects 'service name is missing' 'group g topic orders'
	up_rejects 'expected "topic TOPIC" or "prefix PREFIX"' 'group g billing orders.'
	up_rejects 'group of users belongs in the "ring" line' 'group staff mode 0660'
	up_fails 'ring "h" of this queue group is not in the file' 'group h billing topic t'
	holds 'a == []' ring show
}

about[group_lines]='"up" adds new bindings before it removes old ones, and keeps those of ringctl'
t_group_lines() {
	printf 'group g billing topic a\nring g group 0 mode 0660\nGROUP g billing Topic a\n' >"$tmp/conf"
	answers 0 '' 'ring g: added\ngroup billing topic a of ring g: added\n' up "$tmp/conf"
	holds 'a[0]["mode"] == "0660"' ring show g
	run 0 group add g billing topic a
	answers 0 '' 'nothing to change\n' up "$tmp/conf"

	printf 'ring g group 0 mode 0660\ngroup g billing prefix ""\n' >"$tmp/conf"
	reports 1 'no longer has "group g billing topic a".*add the line "end"' up "$tmp/conf"
	echo end >>"$tmp/conf"
	answers 0 '' 'group billing prefix "" of ring g: added
group billing topic a of ring g: deleted\n' up "$tmp/conf"
	holds "$ROWS == [('billing', 'ringctl', False, 'a'), ('billing', 'file', True, '')]" group show g

	run 0 group del g billing
	reports 1 'declared in another way' group del g billing
}

# group_lines LETTER COUNT: prints a file with that many bindings of the longest kind
group_lines() {
	echo 'ring g'
	seq -f "group g billing topic $1%0254g" "$2"
	echo end
}

about[group_limit]='a file may have 1,024 bindings, and a reload may replace them all'
t_group_limit() {
	local letter
	for letter in a b; do
		group_lines $letter 1024 >"$tmp/conf"
		run 0 up "$tmp/conf"
		holds "[g['topic'][0] for g in a] == ['$letter'] * 1024" group show g
	done

	group_lines b 1025 >"$tmp/conf"
	reports 2 'conf:1026: .*more than 1024 topics and prefixes' up "$tmp/conf"
}
