# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
#
# The lines of the indented code blocks of the README, or of a guide page's section "Quick start",
# in order. The test takes each one exactly once, so it fails if a page gains, loses or reorders a
# command. The README's fenced blocks need no installation; system/guide runs them.

# shellcheck source=selftests/system/manual.sh
. "${BASH_SOURCE[0]%/*}/../manual.sh"

page='' page_text='' page_lines=() page_at=0

# close_page: every line of the page must have been taken
close_page() {
	[ "$page_at" = ${#page_lines[@]} ] || { echo "Bail out! no test runs '${page_lines[page_at]}' of $page"; exit 1; }
}

# open_page FILE: the functions below read this page from now on
open_page() {
	close_page
	page=$1 page_at=0

	if [ "$page" = README.md ]; then
		# shellcheck disable=SC2016 # Markdown
		page_text=$(sed '/^```/,/^```/d' "$page")
	else
		page_text=$(section_text "$page" = 'Quick start')
	fi
	mapfile -t page_lines < <(sed -n 's/^    //p' <<<"$page_text" | sed ':join; /\\$/ { N; s/\\\n */ /; b join }')
}

# take START: sets "line" to the next line, which must begin with START
take() {
	line=${page_lines[page_at]:-}
	[[ $line = "$1"* ]] || { echo "Bail out! $page continues with '$line', not with '$1'"; exit 1; }
	page_at=$((page_at + 1))
}

# take_all PATTERN: sets "line" to the next lines that match PATTERN; there must be one
take_all() {
	line=''
	while [[ ${page_lines[page_at]:-} =~ $1 ]]; do
		line+=${line:+$'\n'}${page_lines[page_at]}
		page_at=$((page_at + 1))
	done
	must [ -n "$line" ]
}

# quoted START: sets "line" to the first `code` in the page's prose that begins with START
quoted() {
	line=$(grep -o "\`$1[^\`]*\`" <<<"$page_text" | head -n 1 | tr -d '`')
	[ -n "$line" ] || { echo "Bail out! $page does not mention '$1'"; exit 1; }
}
