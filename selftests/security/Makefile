# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of access control. Each C file is one program. They run in a guest, as root:
#   selftests/harness/vm/run --load kmod/dmring.ko -- selftests/security/members

LIBRARIES := services/tables/lib/libdmring-table.a
include ../lib/programs.mk
