# SPDX-License-Identifier: GPL-2.0-only
#
# The workload program of the multi-host tests; see workload.c

PROGS := workload
include ../../lib/programs.mk

workload: $(patsubst %.c,%.o,$(wildcard *.c))
