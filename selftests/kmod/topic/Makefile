# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of topics on one host. Each C file is one program. They run in a guest, as root:
#   selftests/harness/vm/run --load kmod/dmring.ko -- selftests/kmod/topic/basic

include ../../lib/programs.mk
