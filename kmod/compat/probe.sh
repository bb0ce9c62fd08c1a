#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-only
#
# Tests for the kernel's features. Version numbers would mislead, because distributions backport.
#
#   probe.sh MODULE.SYMVERS PREPROCESSOR [FLAG...]    prints "#define HAVE_NAME 1" or "0" for each
#
# The tests search the preprocessed headers, so all of them together cost one run of the
# preprocessor. Each test also has a control, which every kernel passes. If a control fails, the
# test has looked in the wrong place, and the build stops.

set -eu
export LC_ALL=C
symbols=$1
shift

headers='crypto/blake2s.h linux/etherdevice.h linux/hrtimer.h linux/lockdep.h linux/mm.h
	linux/net.h linux/rbtree.h linux/sched/isolation.h linux/uio.h linux/vmalloc.h
	net/genetlink.h net/tcp.h'

die() {
	echo "dmring: cannot test the kernel's features: $*" >&2
	exit 1
}

# contains FILE PATTERN: prints 1 or 0. PATTERN is an extended regular expression for whole words.
contains() {
	status=0
	grep -qwE -e "$2" "$1" || status=$?
	[ $status -le 1 ] || die "cannot search $1 for '$2'"
	echo $((status == 0))
}

# probe NAME FILE PATTERN CONTROL
probe() {
	found=$(contains "$2" "$4")
	[ "$found" = 1 ] || die "the test for $1 does not find '$4'; this kernel is not supported"

	found=$(contains "$2" "$3")
	echo "#define HAVE_$1 $found"
}

declares() { probe "$1" "$work/declarations" "$2" "$3"; }
exports() { probe "$1" "$symbols" "$2" "$3"; }

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# shellcheck disable=SC2086 # a list of words
printf '#include <%s>\n' $headers >"$work/headers.c"
"$@" -dD -P "$work/headers.c" >"$work/headers.i" || die "the preprocessor has failed"
# Only a closing brace ends a line, so that a prototype or a flat structure is on one line.
tr '\n\t}' '  \n' <"$work/headers.i" >"$work/declarations"

#	 NAME			PATTERN				CONTROL
declares BLAKE2S_KEY_FIRST	'void blake2s\(const'		'void blake2s'
declares HK_TYPE		HK_TYPE_DOMAIN			housekeeping_cpu
declares HRTIMER_SETUP		hrtimer_setup			hrtimer_cancel
declares ITER_SOURCE		ITER_SOURCE			iov_iter_kvec
declares KERNEL_SENDPAGE	kernel_sendpage			kernel_sendmsg
declares LINUX_UNALIGNED_H	__LINUX_UNALIGNED_H		get_unaligned_le16
declares LOCKDEP_ASSERT		'define lockdep_assert'		'define lockdep_assert_held'
declares LOCKDEP_NOT_HELD	lockdep_assert_not_held		lockdep_assert_held
declares MAY_SPLIT		may_split			page_mkwrite
declares NLA_STRSCPY		nla_strscpy			nla_strcmp
declares RB_ADD			rb_add				rb_link_node
declares SK_USE_TASK_FRAG	sk_use_task_frag		sk_allocation
declares VM_FLAGS_SET		vm_flags_set			vm_insert_page
declares VMALLOC_GFP_SCOPE	memalloc_apply_gfp_scope	vfree_atomic
declares TCP_SEND_ACK_FLAGS	'void __tcp_send_ack\([^,)]*,[^,)]*,[^)]*' 'void __tcp_send_ack'
declares GENL_GROUP_FLAGS	'genl_multicast_group \{.* flags' 'genl_multicast_group \{.* name'
exports	 INT_ACTIVE_MEMCG	int_active_memcg		kfree
