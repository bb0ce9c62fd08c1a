# SPDX-License-Identifier: GPL-2.0-only
#
# Checks the output of ledger.c, one file for each host, while one host at a time was away.
#
# Once every host has received from a sender, at most one host may miss a confirmed message of that
# sender, and only at a gap. No message comes twice or out of order.

function fail(text) { print text; failed = 1 }

FNR == 1 { reader++ }
$1 == "gap" { gaps[reader]++ }
$1 == "confirmed" { confirmed[$2, $3] }
$1 == "received" {
	if (!last[reader, $2] && $3 > first[$2])
		first[$2] = $3
	if ($3 <= last[reader, $2])
		fail(FILENAME ": message " $2 " " $3 " is repeated or late")

	if (gaps[reader] > gaps_at_last[reader, $2])
		for (n = last[reader, $2] + 1; n < $3; n++)
			excused[reader, $2, n]
	gaps_at_last[reader, $2] = gaps[reader]
	last[reader, $2] = $3
	received[reader, $2, $3]
}

END {
	for (key in confirmed) {
		split(key, id, SUBSEP)
		if (id[2] + 0 < first[id[1]] + 0)
			continue

		checked++
		missed = 0
		for (r = 1; r <= reader; r++)
			if (!((r, key) in received) && (++missed > 1 || !((r, key) in excused)))
				fail("host " r " has lost message " id[1] " " id[2])
	}
	print checked + 0, "confirmed messages"
	exit failed || !checked
}
