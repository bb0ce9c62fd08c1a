# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
#
# Helpers for tests that run the commands of a page of the manual

# section_titles PAGE UNDERLINE REGEX: the titles, underlined with that character, of the sections
# that have a line matching REGEX
section_titles() {
	awk -v rule="^$2+\$" -v wanted="$3" '$0 ~ rule && last != "" { title = last } { last = $0 }
		title != "" && $0 ~ wanted && !seen[title]++ { print title }' "$1"
}

# section_text PAGE UNDERLINE TITLE
section_text() {
	awk -v rule="^$2+\$" -v title="$3" '$0 ~ rule { inside = last == title } { last = $0 } inside' "$1"
}

# code_blocks: the code blocks of stdin, each as its language, a newline, its text and a NUL
code_blocks() {
	awk '
		inside && /^[^ ]/ { printf "%c", 0; inside = 0 }
		inside && /^   / { printf "\n%s", substr($0, 4) }
		/^\.\. code-block:: / { printf "%s", $3; inside = 1 }
		END { if (inside) printf "%c", 0 }'
}

# console_session BLOCK: the text of a console block of code_blocks, with the prompt of run_session
console_session() { sed '1d; s/^\$ /# /' <<<"$1"; }

# run_session TEXT: calls "step PROMPT COMMAND EXPECTED" for each line "PROMPT# COMMAND". EXPECTED is
# the text below that line, up to the next command or empty line.
run_session() {
	local line prompt='' command='' expected='' next
	while IFS= read -r line; do
		if [[ $command = *\\ ]]; then
			command+=$'\n'$line
		elif [[ $line =~ ^([a-z0-9-]*)#\ (.*)|^$ ]]; then
			next=("${BASH_REMATCH[@]:1}")
			[ -z "$command" ] || step "$prompt" "$command" "$expected"
			prompt=${next[0]} command=${next[1]} expected=
		else
			expected+=${expected:+$'\n'}$line
		fi
	done <<<"$1"$'\n'
}

# output_matches OUTPUT EXPECTED: "..." in EXPECTED matches any text; nothing else is special
output_matches() {
	local pattern=$2 char
	for char in "\\" '[' ']' '*' '?' '('; do
		pattern=${pattern//"$char"/"\\$char"}
	done
	# shellcheck disable=SC2053 # the right side is a pattern
	[[ $1 = ${pattern//.../*} ]]
}

# runs_as_printed COMMAND EXPECTED: runs COMMAND in this shell, and leaves its output in
# $tmp/.output. It must fail if EXPECTED starts with "ringctl:", and succeed otherwise.
# shellcheck disable=SC2154 # tmp is from ktap.sh
runs_as_printed() {
	local failed=no should_fail=no
	# A new file, because background jobs keep the previous one open
	rm -f "$tmp/.output"
	eval "$1" >"$tmp/.output" 2>&1 || failed=yes
	[[ $2 != ringctl:* ]] || should_fail=yes
	[ $failed = $should_fail ] && { [ -z "$2" ] || output_matches "$(<"$tmp/.output")" "$2"; }
}
