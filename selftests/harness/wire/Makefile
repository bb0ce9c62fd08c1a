# SPDX-License-Identifier: GPL-2.0-only
#
# The network emulator of tests and benchmarks; see main.c

PACKAGES := libmnl
UNINSTALLED := wire
include ../../../tools/rules.mk

wire: $(OBJS)
