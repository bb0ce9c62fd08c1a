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

objects() { ringctl --complete '' | grep -vx help; }

# synopses OBJECT...: one line for each command in the help
synopses() {
	local object
	for object; do
		ringctl help "$object" | sed -En '/^(Options|Examples?):/q; /^(  ringctl |      )/p'
	done | tr -d '\n' | sed 's/$/\n/; s/^  ringctl //; s/  ringctl /\n/g'
}

# explains OBJECT [VERB]: the help has a description, described options and an example
explains() {
	local text
	text=$(ringctl help "$@") || bad "help $*: status $?"
	equal "$* --help" "$text" "$(ringctl "$@" --help)"
	matches "$*: description" '^    [A-Z][a-z]+ ' "$text"
	matches "$*: example" "ringctl $1( fleet)? ${2:-}" "${text#*$'\nExample'}"
	matches "$*: heading" '^Examples?:$' "$text"
	lacks "$*: width" '.{81}' "$text"
	[[ $text != *' ['[a-z]* ]] || matches "$*: options" '^.{24}  [a-z]' "${text#*Options:}"
	[ $# = 1 ] || equal "$*: one synopsis and one example" 2 "$(grep -c '^  ringctl' <<<"$text")"
}

# programs: the paths of all programs that the Makefiles install
programs() {
	local makefile name
	while read -r makefile; do
		while read -r name; do
			echo "${makefile%/*}/$name"
		done < <(sed -En 's/^S?BIN :?= //p' "$makefile" | tr ' ' '\n')
	done < <(find "$root"/{ctl,host,services} -name Makefile)
}

# answers PATTERN COMMAND...: prints PATTERN to stdout and nothing to stderr, with status 0
answers() {
	local text
	text=$(DMRING_HOST=$tmp/none "${@:2}" 2>"$tmp/err" </dev/null) || bad "${*:2}: status $?"
	matches "${*:2}" "$1" "$text"
	equal "${*:2}: stderr" '' "$(<"$tmp/err")"
}

# The same format as manual_keywords, from the help
help_keywords() {
	synopses "${all[@]}" | grep -Ev '^(run|logs) ' | awk '{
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

plan 12
mapfile -t all < <(objects)

manual_keywords > "$tmp/manual"
help_keywords > "$tmp/help"
matches "the manual's keywords" '^ring add:proxy-timeout$' "$(<"$tmp/manual")"
equal "keywords that differ (< manual, > help)" "" "$(diff "$tmp/manual" "$tmp/help")"
verdict "help has exactly the commands and keywords of the manual"

while read -r object verb; do
	matches "objects" "(^| )$object( |\$)" "$(offered "")"
	[ -z "$verb" ] || matches "verbs of $object" "(^| )$verb( |\$)" "$(offered "$object" "")"
	command=$object${verb:+ $verb}
	# An object that is also a command offers its verbs, which have their own lines.
	[ -n "$verb" ] || ! grep -q "^$object " "$tmp/manual" || continue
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
equal "half of a flag" "--json" "$(offered --j)"
equal "flags of another program" "timeout" "$(offered table -j get t -h ti)"
equal "an object's own flag" "--dry-run" "$(offered up --d)"
equal "the command of serve" "" "$(offered serve r service s "")"
equal "an unknown verb" "" "$(offered ring make "")"
equal "an unknown object" "" "$(offered rung "")"
equal "a namespace" NETNS "$(ringctl --complete ring -n "")"
verdict "completion depends on the position"

overview=$(ringctl --help)
succeeds test "$(wc -l <<<"$overview")" -lt 24
lacks width '.{81}' "$overview"
for object in "${all[@]}"; do
	matches overview "^( |.{40}) $object +[a-z]+,? [a-z]" "$overview"
	explains "$object"
done
verdict "the overview fits one screen, and each object explains itself"

synopses "${all[@]}" | sed 's/^run NAME/run/' | tr -s ' ' >"$tmp/synopses"
while read -r object verb _; do
	[[ $verb != [a-z]* ]] || explains "$object" "$verb"
done <"$tmp/synopses"
equal "a verb after the ring" "$(ringctl help run wait)" "$(ringctl run stop wait --help)"
refused 2 'unknown object "rung"' ringctl help rung
refused 2 'unknown verb "make"' ringctl help ring make
refused 2 'unknown verb "make"' ringctl help table make
equal "completion after help" "send serve service wait" "$(offered help se) $(offered help ring w)"
verdict "each verb explains itself"

# Without a host, both verbs fail with the same message after they have parsed their arguments.
export DMRING_HOST=$tmp/none DMRING_RUN_DIR=$tmp/none
while read -r object _; do
	[ "$object" = run ] && words=(run list) || words=("$object")
	equal "$object list" "$(ringctl "${words[@]}" show list 2>&1)" "$(ringctl "${words[@]}" list list 2>&1)"
	equal "completion of $object list" list "$(offered "${words[@]}" lis)"
done < <(grep '^[a-z]* show' "$tmp/synopses")
matches "table list" 'each entry' "$(ringctl help table list)"
refused 2 'function "list" has no command' ringctl run r list count 2
verdict "list means show, and remains a valid name"

# takes_units OPTION COMMAND...: the parser gets past a duration, to the unknown option behind it
takes_units() {
	local option
	read -ra option <<<"$1"
	refused 2 'unknown option "bogus"' "${@:2}" "${option[@]}" 1m30s bogus 1
	refused 2 "\"5x\" for \"$1\".*500ms" "${@:2}" "${option[@]}" 5x
	durations=$((durations + 1))
}

durations=0
while read -r synopsis; do
	# The placeholders serve as operands.
	read -ra words < <(sed -E 's/ \[[a-z].*//; s/[][]//g; s/^run/run NAME/; s/\bID\b/1/' <<<"$synopsis")
	while read -r option; do
		takes_units "$option" ringctl "${words[@]}"
	done < <(grep -oP '\[\K[a-z -]+(?= (SEC|MS))' <<<"$synopsis")
done < <(grep -E 'SEC|MS' "$tmp/synopses")
while read -r option; do
	takes_units "$option" "$root/services/ringapp/ringapp" r
done < <("$root/services/ringapp/ringapp" --help | grep -oP '^  \K\S+(?= (SEC|MS))')
note "$durations durations"
succeeds test $durations -ge 40
verdict "every duration of every command takes units"

version=$(sed -n 's/^#define DMRING_VERSION.*"\(.*\)"/\1/p' "$root/include/uapi/linux/dmring.h")
succeeds test "$(programs | wc -l)" -ge 8
while read -r program; do
	answers '^[Uu]sage: ' "$program" --help
	answers "^${program##*/} $version" "$program" --version
	succeeds fails sh -c '"$@" >/dev/full' - "$program" --version
done < <(programs)
host=$root/host/dmring-host
for verb in $("$host" --help | grep -oP '^  \K[a-z|]+' | tr '|' ' '); do
	answers "^Usage: dmring-host $verb " "$host" "$verb" --help
	answers "^  dmring-host $verb " "$host" help "$verb"
	answers "^dmring-host $version" "$host" "$verb" --version
done
answers '^Usage: dmring-host cluster' "$host" cluster 3 --help
answers '^usage: ringapp' "$root/services/ringapp/ringapp" fleet --help
equal "created files" '' "$(ls -A)"
verdict "every program has --help and --version"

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
