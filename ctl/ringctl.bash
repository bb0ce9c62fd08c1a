# SPDX-License-Identifier: GPL-2.0-or-later
# Completion of ringctl(8) for bash

# Names of the rings of this network namespace
_ringctl_rings()
{
	ringctl proxy show "${netns[@]}" 2>/dev/null | sed -n 's/^ring \([^ ]*\).*/\1/p'
}

# Words that may follow "OBJECT VERB NAME" and what they have taken so far
_ringctl_keys()
{
	case "$1" in
	"ring add") echo scope order node listen dev log slots slow owner group mode max dead \
			rotate proxy-timeout identify insecure coordinated resvport ;;
	"ring set") echo slow owner group mode rotate proxy-timeout dev ;;
	"ring wait") echo timeout ;;
	"peer add" | "peer set") echo node addr ;;
	"peer del") echo node ;;
	"proxy elect") echo member ;;
	"host remove") echo node ;;
	"host drain") echo node timeout ;;
	"view prepare") echo number attempt join ;;
	"view fill") echo number attempt prev hosts cut sequencer ordered base quorum ;;
	"view install") echo number attempt ;;
	"table get" | "table show" | "table hold") echo timeout ;;
	"table put" | "table del") echo if timeout ;;
	"table list" | "table edit") echo prefix timeout ;;
	"table watch") echo prefix count ;;
	"table export") echo prefix file timeout ;;
	"table import") echo replace timeout ;;
	"table keep") echo wait ;;
	"run") echo show hosts wait stop restart del rebalance count at health user dir env version \
			table alert memory cpu tasks files start steady grace ;;
	"logs") echo lines follow ;;
	"status") echo watch ;;
	"send") echo service each count size ;;
	"recv") echo service count timeout raw ;;
	"call") echo service timeout ;;
	"serve") echo parallel service ;;
	esac
}

_ringctl_values()
{
	case "$1" in
	service) ringctl service show "${netns[@]}" 2>/dev/null | awk 'NR > 1 { print $2 }' | sort -u ;;
	if) echo absent present ;;
	scope) echo machine network ;;
	order) echo fifo total safe ;;
	slow) echo block evict drop ;;
	dev) ip -brief link show type wireguard 2>/dev/null | cut -d' ' -f1 ;;
	esac
}

# Words before the cursor without flags, in $line; the namespace they are about, in $netns
_ringctl_line()
{
	local i word
	line=() netns=()
	for ((i = 1; i < COMP_CWORD; i++)); do
		word=${COMP_WORDS[i]}
		if [[ $word == --netns || ($word == -n && ${line[0]} != up) ]]; then
			((i++))
			netns=(--netns "${COMP_WORDS[i]}")
		elif [[ $word != -?* ]]; then
			line+=("$word")
		fi
	done
}

# What may stand behind $line
_ringctl_next()
{
	local at=${#line[@]} object=${line[0]} verb=""

	case "$at $object" in
	"0 ") echo ring peer member proxy view host service status monitor send recv call serve \
			table run logs up down key help
		return ;;
	"1 ring") echo add set del show wait help; return ;;
	"1 peer") echo add set del show help; return ;;
	"1 member") echo show evict help; return ;;
	"1 proxy") echo show elect help; return ;;
	"1 view") echo show prepare fill install help; return ;;
	"1 service") echo show help; return ;;
	"1 table") echo get put del list watch show edit export import hold keep up help; return ;;
	"1 host") echo show remove drain help; return ;;
	esac
	case "$object" in
	ring | peer | member | proxy | view | host | service | table)
		verb=" ${line[1]}"
		((at--)) ;;
	esac
	if [[ $at -eq 1 ]]; then
		_ringctl_rings
	else
		_ringctl_values "${line[-1]}" | grep . || _ringctl_keys "$object$verb"
	fi
}

_ringctl()
{
	local cur=${COMP_WORDS[COMP_CWORD]} prev=${COMP_WORDS[COMP_CWORD - 1]} line netns words

	_ringctl_line
	if [[ $prev == --netns || ($prev == -n && ${line[0]} != up) ]]; then
		words=$(ip netns list 2>/dev/null | cut -d' ' -f1)
	elif [[ $cur == -* ]]; then
		words="--json --pretty --stats --netns --help --version"
		[[ ${line[0]} != up ]] || words+=" --dry-run"
	elif [[ ${line[0]} == key ]]; then
		words=""
	elif [[ ${line[0]} == @(up|down) ||
		${line[*]} =~ ^table\ (up|(import|keep)\ [^\ ]+|export\ .+\ file)$ ]]; then
		mapfile -t COMPREPLY < <(compgen -f -- "$cur")
		return
	else
		words=$(_ringctl_next)
	fi
	mapfile -t COMPREPLY < <(compgen -W "$words" -- "$cur")
}

complete -F _ringctl ringctl
