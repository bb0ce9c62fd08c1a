# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of dmring-host. Each C file is one program:
#   selftests/harness/native/run -- selftests/host/daemon

include ../lib/programs.mk
