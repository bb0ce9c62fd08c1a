# SPDX-License-Identifier: GPL-2.0-only
#
# The script "run" builds worker.c, because that program needs the released library.

PROGS := protocol
include ../../lib/programs.mk
