# SPDX-License-Identifier: GPL-2.0-only
#
# Copies a suite's output as indented KTAP, and adds the line "PASSED FAILED SKIPPED". The variable
# "status" is the suite's exit status. A result with subtests is not counted itself, unless it
# fails and none of them did. A level, l or k, is the indentation of a line.

function level_end(l) {
	if (l in plan && seen[l] < plan[l]) {
		printf "  # %d of %d results are missing\n", plan[l] - seen[l], plan[l]
		failed += plan[l] - seen[l]
	}
	delete plan[l]
	seen[l] = 0
}

function deeper_end(l,   k) {
	for (k in plan)
		if (k + 0 > l)
			level_end(k)
}

{
	sub(/\r$/, "")
	match($0, /^ */)
	l = RLENGTH
	text = substr($0, l + 1)
}

text ~ /^(KTAP|TAP) version/ {
	level_end(l)
	lacks_plan[l] = 1
}
# a plan may come last, too
text ~ /^1\.\.[0-9]+/ {
	if (l in plan)
		level_end(l)
	plan[l] = substr(text, 4) + 0
	delete lacks_plan[l]
}

text ~ /^(not )?ok( |$)/ {
	deeper_end(l)
	seen[l]++
	bad = text ~ /^not ok/ && text !~ /# *(TODO|XFAIL)/
	sub_results = (l in below) ? below[l] : 0
	if (bad)
		failed += !sub_results || failed == failed_at[l]
	else if (text ~ /# *SKIP/)
		skipped += !sub_results
	else
		passed += !sub_results
	for (k in below)
		if (k + 0 >= l)
			delete below[k]
	for (k = 0; k < l; k++)
		below[k] = 1
	failed_at[l] = failed
	print "  " $0
	next
}

text ~ /^Bail out!/ { failed++ }
text ~ /^#  RUN  |^#  *OK  / { next }
text ~ /^(KTAP|TAP) version|^1\.\.[0-9]+|^#|^Bail out!/ { print "  " $0; next }
{ print "  # " $0 }
END {
	deeper_end(-1)
	if (!passed && !failed && !skipped && !status) {
		print "  # it ended without a single result"
		failed++
	}
	if (status && !failed) {
		printf "  # it ended with status %d\n", status
		failed++
	}
	for (k in lacks_plan) {
		if (failed)
			break
		print "  # it ended before its plan"
		failed++
	}
	print passed + 0, failed + 0, skipped + 0
}
