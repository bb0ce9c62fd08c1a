# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of topics on one host. Each C file is one program. They run in a guest, as root:
#   selftests/vm/run --load kmod/dmring.ko -- selftests/topic/basic

include ../lib/programs.mk
