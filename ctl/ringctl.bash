# SPDX-License-Identifier: GPL-2.0-or-later
# Bash completion for ringctl(8)
#
# "ringctl --complete" prints the candidates from its verb and option tables: keywords in lower
# case, placeholders in upper case. This script only expands the placeholders.

# Prints the words for one candidate. $netns selects the network namespace.
_ringctl_expand()
{
	case $1 in
	NAME) ringctl proxy show "${netns[@]}" | sed -n 's/^ring \([^ ]*\).*/\1/p' ;;
	SERVICE) ringctl service show "${netns[@]}" | awk 'NR > 1 { print $2 }' | sort -u ;;
	# Only topics that need no quoting: other users choose them.
	TOPIC | PREFIX) ringctl topic show "${netns[@]}" |
		awk 'NR > 1 && NF == 4 && $4 !~ /[^[:alnum:]_.:\/@+,-]/ { print $4 }' | sort -u ;;
	DEVICE) ip -brief link show type wireguard | cut -d' ' -f1 ;;
	NETNS) ip netns list | cut -d' ' -f1 ;;
	NETNS=*) netns=(--netns "${1#*=}") ;;
	FILE | CONF | PATH) compgen -f -- "$cur" ;;
	DIR) compgen -d -- "$cur" ;;
	[[:upper:]]*) ;;
	*) printf '%s\n' "$1" ;;
	esac
}

_ringctl()
{
	local cur=${COMP_WORDS[COMP_CWORD]} netns=() word

	COMPREPLY=()
	while IFS= read -r word; do
		[[ $word != "$cur"* ]] || COMPREPLY+=("$word")
	done < <(
		exec 2>/dev/null
		ringctl --complete "${COMP_WORDS[@]:1:COMP_CWORD}" |
			while read -r word; do _ringctl_expand "$word"; done
	)
}

complete -F _ringctl ringctl
