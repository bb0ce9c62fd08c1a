# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
#
# The lines of the README's code blocks, in order. The test takes each one exactly once, so it fails
# if the README gains, loses or reorders a command.

mapfile -t readme_lines < <(sed -n 's/^    //p' README.md | sed ':join; /\\$/ { N; s/\\\n */ /; b join }')
readme_at=0

# take START: sets "line" to the next line, which must begin with START
take() {
	line=${readme_lines[readme_at]:-}
	[[ $line = "$1"* ]] || { echo "Bail out! the README continues with '$line', not with '$1'"; exit 1; }
	readme_at=$((readme_at + 1))
}

# take_all PATTERN: sets "line" to the next lines that match PATTERN; there must be one
take_all() {
	line=''
	while [[ ${readme_lines[readme_at]:-} =~ $1 ]]; do
		line+=${line:+$'\n'}${readme_lines[readme_at]}
		readme_at=$((readme_at + 1))
	done
	must [ -n "$line" ]
}

# quoted START: sets "line" to the first `code` in the README's prose that begins with START
quoted() {
	line=$(grep -o "\`$1[^\`]*\`" README.md | head -n 1 | tr -d '`')
	[ -n "$line" ] || { echo "Bail out! the README does not mention '$1'"; exit 1; }
}
