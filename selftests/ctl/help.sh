#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# ringctl's help and shell completion. Both are generated from the verb and option tables, so the
# independent reference is ringctl(8): all three must have the same commands and keywords.
# Needs neither the module nor root.

set -u
. "$(dirname "$0")/../lib/ktap.sh"
. "$root/ctl/ringctl.bash"
PATH=$root/ctl:$PATH
# An empty directory, so that options with a file name offer nothing
mkdir "$tmp/empty"
cd "$tmp/empty" || exit

# Lines of "COMMAND:KEYWORD", and "COMMAND:" for each command, from the subsection headings of the
# manual. For a heading with [OPTIONS], the keywords are the tags of the subsection.
manual_keywords() {
	sed 's/\\-/-/g' "$root"/Documentation/man/{ringctl,ringctl-table}.8 | awk '
		function bold(text) {
			while (match(text, /\\fB[a-z-]+/)) {
				print command ":" substr(text, RSTART + 3, RLENGTH - 3)
				text = substr(text, RSTART + RLENGTH)
			}
		}
		/^\.SS / {
			command = $2 ($3 ~ /^[a-z]/ ? " " $3 : "")
			tags = /OPTIONS/
			print command ":"
			bold($0)
		}
		tags && previous ~ /^\.T[PQ]/ { bold($0) }
		{ previous = $0 }' | sort -u
}

# One line per command of "ringctl help", without the notes and the commands of ringctl-run
synopses() {
	ringctl help | sed -n '/^Commands:/,/^$/p' | grep -v '^ *(' | tr -d '\n' |
		sed 's/  ringctl /\n/g' | grep -Ev '^(Commands:|run |logs )'
}

# The same format as manual_keywords, from the help
help_keywords() {
	synopses | awk '{
		first = $2 ~ /^[a-z]/ ? 3 : 2
		command = $1 (first == 3 ? " " $2 : "")
		print command ":"
		gsub(/\[:[a-zA-Z]+\]/, "")
		gsub(/[][|]/, " ")
		for (i = first; i <= NF; i++)
			if ($i ~ /^[a-z][a-z-]*$/)
				print command ":" $i
	}' | sort -u
}

# offered ARGUMENT...: the completions of the last argument, on one line
offered() {
	local COMP_WORDS=(ringctl "$@") COMP_CWORD=$# COMPREPLY
	_ringctl
	echo "${COMPREPLY[*]}"
}

# all_offered COMMAND...: every completion after the operands, and after each option
all_offered() {
	local typed=("$@") word
	while [ ${#typed[@]} -lt 6 ] && ringctl --complete "${typed[@]}" "" | has_line '^[A-Z]'; do
		typed+=(x)
	done
	for word in $(offered "${typed[@]}" ""); do
		printf '%s\n' "$word"
		offered "${typed[@]}" "$word" "" | tr ' ' '\n'
	done
}

plan 7

manual_keywords > "$tmp/manual"
help_keywords > "$tmp/help"
matches "the manual's keywords" '^ring add:proxy-timeout$' "$(<"$tmp/manual")"
equal "keywords that differ (< manual, > help)" "" "$(diff "$tmp/manual" "$tmp/help")"
verdict "help has exactly the commands and keywords of the manual"

while read -r object verb; do
	matches "objects" "(^| )$object( |\$)" "$(offered "")"
	[ -z "$verb" ] || matches "verbs of $object" "(^| )$verb( |\$)" "$(offered "$object" "")"
	command=$object${verb:+ $verb}
	equal "keywords of $command" "$(sed -n "s/^$command:\(.\)/\1/p" "$tmp/manual" | sort)" \
		"$(all_offered "$object" ${verb:+"$verb"} | grep '[a-z]' | sort -u)"
done < <(sed -n 's/:$//p' "$tmp/manual")
refused 2 "--complete" ringctl ring --complete
verdict "completion offers every object, verb and keyword of the manual"

equal "a prefix" "scope slots slow" "$(offered ring add r s)"
equal "an enumeration" "fifo total safe" "$(offered ring add r order "")"
equal "a value that equals a keyword" "" "$(offered recv r service count count "")"
equal "flags are skipped" "timeout" "$(offered -j ring --netns a wait -s r "")"
equal "flags" "--json --pretty --stats --help --version --netns" "$(offered ring --)"
equal "an object's own flag" "--dry-run" "$(offered up --d)"
equal "the command of serve" "" "$(offered serve r service s "")"
equal "an unknown verb" "" "$(offered ring make "")"
equal "an unknown object" "" "$(offered rung "")"
equal "a namespace" NETNS "$(ringctl --complete ring -n "")"
verdict "completion depends on the position"

touch "$tmp/a b.conf"
equal "up" "$tmp/a b.conf" "$(offered up -n "$tmp/a")"
equal "table keep" "$tmp/a b.conf" "$(offered table keep t "$tmp/a")"
equal "table export" "$tmp/a b.conf" "$(offered table export t file "$tmp/a")"
verdict "completion of file names"

if [ -x "$root/services/functions/ringctl-run" ]; then
	matches "run help" 'ringctl run NAME rebalance' "$(ringctl run help)"
	matches "logs -h" 'follow' "$(ringctl logs -h)"
	equal "verbs of run" "rebalance" "$(offered run r reb)"
	equal "options of logs" "follow" "$(offered logs r f fo)"
	verdict "ringctl-run provides help and completion for run and logs"
else
	verdict "ringctl-run provides help and completion for run and logs # SKIP not built"
fi

mkdir "$tmp/bin"
cp "$root/ctl/ringctl" "$tmp/bin"
out=$(PATH=$tmp/bin ringctl run help 2> "$tmp/err") || bad "run help: status $?"
matches "run help" '^  ringctl run NAME' "$out"
matches "run help: stderr" 'ringctl-run' "$(<"$tmp/err")"
equal "completion" "" "$(PATH=$tmp/bin offered run r "" 2>&1)"
verdict "help and completion without ringctl-run"

if [ -x "$root/services/functions/ringctl-run" ]; then
	install -D -t "$tmp/services/bin" "$root/ctl/ringctl"
	install -D -t "$tmp/services/sbin" "$root/services/functions/ringctl-run"
	matches "run help" 'ringctl run NAME rebalance' "$("$tmp/services/bin/ringctl" run help 2>&1)"
	verdict "ringctl finds ringctl-run under a prefix named like the source folder"
else
	verdict "ringctl finds ringctl-run under a prefix named like the source folder # SKIP not built"
fi

finish
