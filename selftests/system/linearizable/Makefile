# SPDX-License-Identifier: GPL-2.0-only
#
# The C client of the linearizability checker

LIBRARIES := services/tables/lib/libdmring-table.a
include ../../lib/programs.mk
