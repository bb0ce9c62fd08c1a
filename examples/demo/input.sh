# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables shared with demo
#
# Selection and preparation of the file that the demo sends. Source this file. input_prepare sets:
#
#   what, count, bytes, sum     description, number of lines, size and SHA-256 of the input
#   log                         the log size that its longest line needs
#
# It also creates $out/expected (each receiver's output) and $out/parts/ (the sender's input).

size_of() { stat -L -c %s "$1"; }
lines_of() { wc -l <"$1"; }

# Find a text file larger than 1 MiB. The build tools need perl, so its files are likely to
# exist. The choice is the same on every run.
usable() { [ -f "$1" ] && [ -r "$1" ] && [ "$(size_of "$1")" -gt 1048576 ] && grep -Iq . "$1"; }
find_input() {
	local f
	for f in /usr/share/dict/words /usr/share/dict/* /usr/share/perl/*/unicore/Name.pl \
		/usr/share/perl/*/Unicode/Collate/allkeys.txt /usr/src/linux-headers-*/Module.symvers \
		/usr/share/i18n/locales/iso14651_t1_common; do
		usable "$f" && { input=$f; return; }
	done
	while read -r f; do
		usable "$f" && { input=$f; return; }
	done < <(find /usr/share /usr/src /usr/lib -xdev -type f -size +1024k \
		\( -name '*.txt' -o -name '*.h' -o -name '*.p[lmy]' -o -name '*.xml' \) | sort)
	collect_input
}

collect_input() {
	local f
	input=$out/collection
	find /usr/share/common-licenses /usr/share/doc /usr/share/perl* /etc/mime.types -xdev -type f \
		-readable -size -200k ! -name '*.gz' 2>/dev/null | sort | while read -r f; do
		if grep -Iq . "$f"; then cat "$f"; fi
	done 2>/dev/null | head -c 2000000 >"$input"
	[ "$(size_of "$input")" -gt 1048576 ] ||
		die "cannot find a text file larger than 1 MB on this machine; specify one: make demo INPUT=FILE"
	what='a collection of small text files from this machine'
}

choose_input() {
	if [ -z "${INPUT:-}" ]; then
		find_input
		return
	fi
	[ -e "$INPUT" ] || die "$INPUT does not exist"
	[ ! -d "$INPUT" ] || die "$INPUT is a directory"
	input=$INPUT
}

# Repeat a short input, so that the kill can happen mid-transfer. The last copy is unmodified.
repeat_input() {
	local once=$out/once lines copies=1
	cp "$out/sent" "$once"
	[ "$(tail -c 1 "$once" | wc -l)" = 1 ] || echo >>"$once"
	lines=$(lines_of "$once") count=$lines
	cp "$once" "$out/expected"
	while [ "$count" -lt 10 ] || { [ "$count" -lt 1000 ] && [ "$(size_of "$out/expected")" -lt 1048576 ]; }; do
		cat "$once" >>"$out/expected"
		copies=$((copies + 1)) count=$((count + lines))
	done
	head -c "-$(size_of "$once")" "$out/expected" | cat - "$out/sent" >"$out/all"
	mv "$out/all" "$out/sent"
	rm "$once"
	[ $copies = 1 ] || what="$what, repeated $copies times"
}

input_prepare() {
	local longest
	what=
	choose_input
	cat <"$input" >"$out/sent" || die "cannot read $input"
	[ -s "$out/sent" ] || die "$input is empty; specify a file with at least one line"
	# wc -L counts columns, so first map every byte to a one-column character.
	longest=$(tr -c '\n' x <"$out/sent" | wc -L)
	[ "$longest" -le 1048576 ] || die "$input has a line of $longest bytes; the maximum message size is 1048576 bytes"
	# With three hosts, each window is a quarter of the log and must hold the longest message.
	log=1M
	[ "$longest" -le 200000 ] || log=8M
	what=${what:-$input}
	repeat_input
	bytes=$(size_of "$out/expected")
	sum=$(sha256sum <"$out/expected")
	sum=${sum%% *}
	mkdir "$out/parts"
	split -a 3 -l $(((count + 599) / 600)) "$out/sent" "$out/parts/"
	rm "$out/sent"
}
